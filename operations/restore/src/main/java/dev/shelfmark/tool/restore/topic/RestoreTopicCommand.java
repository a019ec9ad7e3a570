package dev.shelfmark.tool.restore.topic;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.storage.bucket.AivenSettings;
import dev.shelfmark.tool.storage.bucket.S3Bucket;
import dev.shelfmark.tool.storage.bucket.SegmentLayout;
import dev.shelfmark.tool.storage.reader.LogChoice;
import dev.shelfmark.tool.storage.reader.OffsetRange;
import dev.shelfmark.tool.storage.reader.PluginOptions;
import dev.shelfmark.tool.storage.reader.RemoteStorage;
import dev.shelfmark.tool.support.cli.CommandKeys;
import dev.shelfmark.tool.support.cli.ConfigOption;
import dev.shelfmark.tool.support.cli.Confirmation;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.console.Shell;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import dev.shelfmark.tool.support.kafka.KafkaRelease;
import dev.shelfmark.tool.support.listing.CatalogueReader;
import dev.shelfmark.tool.support.listing.InspectCommand;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark restore topic}: copies tiered records that brokers no longer serve into a new topic. */
@Command(
        name = "topic",
        description = {
            "Copies the tiered records of a deleted topic into a new topic. The records keep their"
                    + " partitions, keys, headers and timestamps, but get new offsets. If the topic still"
                    + " exists, the command copies the records that retention has deleted, or the earlier log of"
                    + " partitions that have started again after their disks were lost.",
            "Deleted records come back only if the bucket has kept their objects. On S3 the command can"
                    + " undelete them, and on other storage it lists them for you. Without --yes, it only"
                    + " shows the plan. If the command is interrupted, run it again. See"
                    + " docs/guides/restore-topic.md for the steps."
        },
        footer = {
            "",
            "Example: with a copy of a broker's file that you have reviewed",
            "  shelfmark restore topic --config auditor.properties \\",
            "      --broker-config reviewed.properties --topic orders \\",
            "      --to orders-restored --yes"
        })
public final class RestoreTopicCommand extends InspectCommand {

    private static final int UNDELETERS = 32;

    private static final List<Column<PartitionPlan>> COLUMNS = List.of(
            Column.of("topic", plan -> plan.log().partition().topicName()),
            Column.of(
                    "topicId", plan -> TextualId.of(plan.log().partition().key().topicId()), Form.WIDE),
            Column.of("partition", plan -> plan.log().number()),
            Column.titled("startOffset", "FROM", plan -> plan.log().offsets().start()),
            Column.titled("endOffset", "TO", plan -> plan.log().offsets().end() - 1),
            Column.of("segments", plan -> plan.log().deleted().size(), Form.COUNT),
            Column.of("bytes", plan -> plan.log().bytes(), Form.BYTES),
            Column.of("toUndelete", plan -> plan.missing().size(), Form.COUNT),
            Column.of("offsetsInGaps", PartitionPlan::offsetsInGaps, Form.COUNT));

    @Option(
            names = "--to",
            paramLabel = "TOPIC",
            required = true,
            description = "The topic to copy the records into. Create it first, with as many partitions as the"
                    + " old topic, and make sure that nothing else writes to it.")
    private String to = "";

    @Option(
            names = Sources.DELETED_SINCE,
            paramLabel = "TIME",
            description = "Leave out segments that were deleted before this time, such as 2026-05-03T10:00:00Z. Give"
                    + " the same time in every run, and avoid an age such as 2h, which means a later time in each.")
    private @Nullable Instant deletedSince;

    @Option(
            names = LogChoice.OPTION,
            paramLabel = "TIME",
            description = "If partitions have started again, copy the whole log that each had at this time, such as the"
                    + " time when the disks were lost. If there is a choice, the command prints a time for each log.")
    private @Nullable Instant uploadedBefore;

    @Option(
            names = "--objects",
            paramLabel = "FILE",
            description = "Write the keys of the objects that must be undeleted to FILE, one per line.")
    private @Nullable Path objectsFile;

    @Option(
            names = "--undelete",
            description = "First remove the delete markers of the missing objects, even without --yes. This works"
                    + " for Aiven's plugin on S3, with credentials from the AWS environment.")
    private boolean undelete;

    @Option(
            names = "--layout",
            paramLabel = "NAME",
            description = "How the storage plugin names its objects: aiven (the default), or a layout provided by"
                    + " a jar in lib/.")
    private @Nullable String layout;

    @Option(
            names = "--skip-missing",
            description =
                    "Copy the available records even if others cannot be copied, for example because their objects or rows are missing.")
    private boolean skipMissing;

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Mixin
    private final PluginOptions plugin = new PluginOptions();

    @Mixin
    private final OutputOption output = new OutputOption();

    @Override
    protected boolean canUseMetadataTopic() {
        return false;
    }

    @Override
    protected void run(CatalogueReader catalogue) {
        KafkaConnection connection = brokerOptions().required();
        if (filter().topic() == null) {
            throw CommandException.usage("--topic is missing: give the name or the id of the deleted topic");
        }
        if (mayLackRows() && !skipMissing) {
            throw CommandException.refused(
                    "the copy could miss records whose objects still exist. Resolve the warning above first, or"
                            + " add --skip-missing to copy only the segments that have a row");
        }
        // The operator has accepted that rows may be missing.
        exitWith(ExitCode.OK.code());
        output.require(COLUMNS);
        SegmentLayout names = SegmentLayout.named(
                layout != null
                        ? layout
                        : ConfigOption.of(spec())
                                .setting(CommandKeys.BUCKET_LAYOUT)
                                .orElse("aiven"));
        Optional<ResultFile> objects = Optional.ofNullable(objectsFile).map(file -> new ResultFile("--objects", file));
        try (RemoteStorage storage = plugin.open()) {
            DeletedTopic topic = findDeleted(catalogue);
            List<DeletedLog> logs = topic.logs();
            if (undelete) {
                undelete(missingKeys(probe(logs, storage), names));
            }
            List<PartitionPlan> plans = probe(logs, storage);
            output.print(COLUMNS, plans, out());
            out().flush();
            List<String> missing = missingKeys(plans, names);
            objects.ifPresent(file -> write(missing, file));
            if (objects.isPresent() && !missing.isEmpty() && !confirmation.isGiven() && !skipMissing) {
                progress()
                        .next("undelete the " + Formats.count(missing.size(), "object") + " that " + objectsFile
                                + " lists (docs/guides/restore-topic.md), and run this again");
                return;
            }
            requireComplete(plans, missing);
            if (!skipMissing) {
                requireNothingLeftOut(topic, storage);
            }
            plans.forEach(this::warnOfGaps);
            try (KafkaClients kafka = new KafkaClients(connection, progress())) {
                restore(topic, plans, new TargetTopic(kafka, to, storage, () -> showProgress(storage)));
            }
        }
    }

    private void warnOfGaps(PartitionPlan plan) {
        for (OffsetRange offsets : plan.gaps()) {
            progress()
                    .warning("offsets " + offsets + " of " + plan.log().name()
                            + " are left out, because their objects or rows are missing");
        }
    }

    private DeletedTopic findDeleted(CatalogueReader catalogue) {
        try (Brokers cluster = context().brokers().connect(brokerOptions().required())) {
            KafkaRelease.requireFor("'shelfmark restore topic'", cluster);
            Sources.Wanted wanted = new Sources.Wanted(deletedSince, uploadedBefore);
            Sources sources = DeletedTopic.findSources(catalogue, cluster, filter(), wanted, context(), progress());
            return DeletedTopic.of(sources, spec(), progress());
        }
    }

    private List<PartitionPlan> probe(List<DeletedLog> logs, RemoteStorage storage) {
        return logs.stream()
                .map(log ->
                        PartitionPlan.probe(log, skipMissing, storage, context().stopped()))
                .toList();
    }

    private List<String> missingKeys(List<PartitionPlan> plans, SegmentLayout names) {
        String prefix = new AivenSettings(plugin.file()).prefix();
        return plans.stream().flatMap(plan -> plan.missingKeys(names, prefix)).toList();
    }

    private void undelete(List<String> keys) {
        try (S3Bucket bucket = new AivenSettings(plugin.file())
                        .openS3()
                        .orElseThrow(() -> CommandException.usage("--undelete is for Aiven's plugin on S3;"
                                + " list the objects with --objects FILE, and see docs/guides/restore-topic.md"));
                Workers workers =
                        new Workers(UNDELETERS, 4 * UNDELETERS, context().stopped())) {
            for (String key : keys) {
                workers.start(
                        () -> {
                            bucket.undelete(key);
                            return key;
                        },
                        done -> progress().showStatus(() -> "undeleting " + done));
            }
            workers.finish();
        }
        progress().end();
    }

    private static void write(List<String> keys, ResultFile file) {
        file.write(lines -> {
            for (String key : keys) {
                lines.write((key + "\n").getBytes(StandardCharsets.UTF_8));
            }
        });
    }

    private void requireComplete(List<PartitionPlan> plans, List<String> missingKeys) {
        boolean nothingLeft =
                plans.stream().allMatch(plan -> plan.available().deleted().isEmpty());
        if (!missingKeys.isEmpty() && (!skipMissing || nothingLeft)) {
            throw CommandException.refused(
                    "undelete " + Formats.count(missingKeys.size(), "object") + " first, such as " + missingKeys.get(0)
                            + ". Use --undelete to do so on S3, or --objects FILE to list them"
                            + " (docs/guides/restore-topic.md). If some are gone for good, add --skip-missing"
                            + " to copy the rest");
        }
        List<String> gaps = plans.stream()
                .flatMap(plan -> plan.gaps().stream()
                        .map(offsets ->
                                "offsets " + offsets + " of " + plan.log().name()))
                .toList();
        if (!skipMissing && !gaps.isEmpty()) {
            throw CommandException.refused(Formats.some(gaps) + " are not in any known segment. If you have given them"
                    + " up, or accept their loss now, add --skip-missing to copy the rest");
        }
    }

    private static void requireNothingLeftOut(DeletedTopic topic, RemoteStorage storage) {
        if (topic.hasAbandonedSegments()) {
            throw CommandException.refused(
                    "the records of the warning above would be left out; add --skip-missing to copy the rest");
        }
        for (DeletedLog log : topic.logs()) {
            log.firstUndecided(storage).ifPresent(offset -> {
                throw CommandException.refused("the transaction of " + log.name() + " at offset " + offset
                        + " does not end in the remote storage yet, so its records would be left out even if it was"
                        + " committed. Wait until its end has been uploaded, or add --skip-missing to copy the rest");
            });
        }
    }

    private void restore(DeletedTopic topic, List<PartitionPlan> plans, TargetTopic target) {
        List<DeletedLog> logs = plans.stream().map(PartitionPlan::available).toList();
        Map<Integer, Long> alreadyCopied = target.inspect(
                TargetRules.Needs.of(topic.partitions(), plans, context().now()), logs);
        long before = alreadyCopied.values().stream().mapToLong(Long::longValue).sum();
        if (before > 0) {
            progress()
                    .line(to + " already has the first " + Formats.count(before, "record")
                            + ", so the copy continues from there");
        }
        progress()
                .note(
                        "the records get new offsets, and include those that delete-records had removed from these segments");
        if (!confirmation.isGiven()) {
            progress().line("nothing was copied; add --yes to copy the records into " + to);
            return;
        }
        for (DeletedLog log : logs) {
            TargetTopic.Copied copied = target.copy(log, Objects.requireNonNull(alreadyCopied.get(log.number())));
            progress().line(to + "-" + log.number() + " has " + Formats.count(copied.records(), "record"));
            copied.openTransactions().forEach((producer, offsets) -> warnOfOpenTransaction(log, producer, offsets));
            copied.afterGaps().forEach((producer, offsets) -> warnOfTransactionAfterGap(log, producer, offsets));
        }
        progress()
                .note(
                        "a Streams group needs kafka-streams-groups.sh with --input-topic, and a share group kafka-share-groups.sh");
        progress()
                .next("a group would start at the end of " + to
                        + ", so run for each consumer group: kafka-consumer-groups.sh "
                        + brokerOptions().forKafkasTools()
                        + " --topic " + Shell.quote(to) + " --reset-offsets --to-earliest --execute --group GROUP");
    }

    private void warnOfOpenTransaction(DeletedLog log, long producer, OffsetRange offsets) {
        progress()
                .warning("a transaction of producer " + producer + " within offsets " + offsets + " of partition "
                        + log.number()
                        + " does not end in the remote storage, so it counts as aborted; other producers'"
                        + " records in that range are copied");
        // The producer snapshot of a replica that joined late does not show such a transaction beforehand.
        if (log.isServed() && !skipMissing) {
            exitWith(ExitCode.REFUSED.code());
        }
    }

    private void warnOfTransactionAfterGap(DeletedLog log, long producer, OffsetRange offsets) {
        progress()
                .warning("a transaction of producer " + producer + " within offsets " + offsets + " of partition "
                        + log.number() + " is copied, but it may have begun in the missing offsets before them, so"
                        + " the copy may lack its first records");
    }

    private void showProgress(RemoteStorage storage) {
        context().requireRunning();
        progress().showStatus(() -> "read " + Formats.bytes(storage.bytesRead()));
    }
}

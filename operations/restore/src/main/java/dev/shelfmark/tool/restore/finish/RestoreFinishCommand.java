package dev.shelfmark.tool.restore.finish;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.restore.cluster.RetentionChange;
import dev.shelfmark.tool.restore.cluster.RowTransfer;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.SameCommand;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.groups.GroupGuard;
import dev.shelfmark.tool.support.groups.LostRange;
import dev.shelfmark.tool.support.groups.SkipOption;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.KafkaGroups;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark restore finish}: checks the new cluster once it has started, and resumes its tiered storage. */
@Command(
        name = "finish",
        description = {
            "Completes the restore of a cluster. The command checks that the new cluster started"
                    + " from the restored directories, commits the saved group offsets, writes the saved"
                    + " records, and aborts transactions whose end was lost. It then resumes tiered storage,"
                    + " writes the cutover marker, and reads the first and last tiered record of each partition"
                    + " as a test.",
            "Keep clients away until the command has succeeded. It is safe to run it again, because it"
                    + " writes no record twice, and no offsets or records once the cluster has been ready. Needs"
                    + " the owner's privileges and a Kafka super user."
        },
        footer = {"", "Example:", "  shelfmark restore finish --from restored"})
public final class RestoreFinishCommand extends ToolCommand {
    private static final String RESUME = "--resume-retention";
    private static final String REPLACE = "--replace-records";

    @Option(
            names = "--from",
            required = true,
            paramLabel = "DIR",
            description = "The directory that 'shelfmark restore cluster' wrote.")
    private Path from = Path.of("");

    @Option(
            names = RESUME,
            description = "Restore each topic's saved retention.ms and retention.bytes, unless you have changed"
                    + " them since the restore. Brokers then delete the expired segments, so run the command"
                    + " without this option first to see how much that is. The command refuses if a group has not yet"
                    + " read them.")
    private boolean resumeRetention;

    @Option(
            names = "--keep-retention",
            split = ",",
            paramLabel = "TOPIC",
            description = "Leave the retention of these topics as it is, even if it is unlimited.")
    private Set<String> keepRetention = new TreeSet<>();

    @Option(
            names = REPLACE,
            description = "Write the saved records although a client has written to their topic already. They replace"
                    + " that client's records with the same key.")
    private boolean replaceRecords;

    @Mixin
    private final SkipOption skipping = new SkipOption();

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            defaultValue = "5m",
            description = "How long to wait for the brokers at each step. The default is ${DEFAULT-VALUE}.")
    private Duration timeout = Duration.ZERO;

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Override
    protected void run() {
        RowTransfer catalogue = new RowTransfer(target(), context(), progress());
        Plan plan = JsonFile.read(from.resolve(Plan.FILE), Plan.class, "restore cluster");
        requireKnownTopics(plan);
        ClusterRecord record = catalogue.newCluster(plan);
        boolean isReady = record.state() == ClusterState.READY;
        if (!isReady) {
            requireNeverPrepared(record);
            catalogue.requireCopied(plan);
        }
        try (KafkaClients kafka = new KafkaClients(brokers.required(), progress())) {
            NewCluster cluster =
                    new NewCluster(kafka, timeout, progress(), context().stopped());
            Plan remaining = awaitTopics(cluster, plan, isReady);
            catalogue.requireSoleOwner(plan, plan.clusterId());
            if (!isReady) {
                prepareForClients(cluster, plan);
                catalogue.makeReady(plan);
            }
            report("cluster " + plan.clusterId() + " is ready");
            try (Brokers ready = context().brokers().connect(brokers.required())) {
                // This comes after tiered storage has resumed, so that a problem with it keeps no client from its
                // records.
                if (!new FirstMarker(cluster, plan, ready, target(), this::report).write()) {
                    exitWith(ExitCode.REFUSED.code());
                }
                report("partitions whose first and last tiered record were read: "
                        + Formats.count(new TieredReads(cluster, remaining).readEnds()));
                handleRetention(cluster, remaining, ready);
            }
        }
    }

    /** Refuses a cluster that has been ready before, because the saved records and offsets would replace newer ones. */
    private void requireNeverPrepared(ClusterRecord cluster) {
        if (cluster.condition() != CatalogueCondition.RESTORE_UNFINISHED) {
            throw CommandException.refused(
                    "cluster " + cluster.clusterId() + " is "
                            + StateMeaning.name(cluster.state())
                            + ", but no longer because of its restore, so nothing was"
                            + " changed. Run 'shelfmark state' to see the next step, and run this again once the cluster is ready");
        }
        ClusterStatus status = target().status(cluster.clusterId());
        if (status.refusals().stopsBrokers()) {
            throw CommandException.refused("the brokers refuse the catalogue, so nothing was changed. If this command"
                    + " has made the cluster ready before, the database has gone back in time, and 'shelfmark state'"
                    + " shows how to recover it. Otherwise, stop all nodes, and run 'shelfmark restore cluster' again");
        }
    }

    /**
     * Waits for the topics' leaders, and returns the plan without the topics that no longer exist. All topics must be
     * present until the cluster is ready, but users may delete some afterwards.
     */
    private Plan awaitTopics(NewCluster cluster, Plan plan, boolean isReady) {
        StartedNodes nodes = new StartedNodes(cluster, plan, brokers.forKafkasTools());
        if (!isReady) {
            nodes.requireAllTopics();
        }
        Set<String> deleted = isReady ? nodes.findMissingTopics() : Set.of();
        if (!deleted.isEmpty()) {
            report("skipped, because they were deleted or are hidden from this login: " + Formats.some(deleted));
        }
        Plan remaining = plan.without(deleted);
        new StartedNodes(cluster, remaining, brokers.forKafkasTools()).awaitLeaders();
        return remaining;
    }

    /** Every step can be repeated, because the command may be killed before the cluster is ready. */
    private void prepareForClients(NewCluster cluster, Plan plan) {
        RestoredLogs logs = new RestoredLogs(cluster, plan);
        int logStarts = logs.restoreStarts();
        if (logStarts > 0) {
            report("partitions whose log start offset was set again: " + Formats.count(logStarts));
        }
        logs.requireRestored();
        SavedRecords records = new SavedRecords(cluster, plan, brokers.forKafkasTools());
        List<SavedRecords.Pending> pending = records.pending();
        requireNoEarlyClient(pending);
        for (SavedRecords.Pending each : pending) {
            records.write(each);
            report(each.topic().name() + ": wrote "
                    + Formats.count(each.missing().size(), "saved record"));
        }
        report("groups whose offsets were committed: " + new GroupOffsets(cluster, plan).commit());
        new OpenTransactions(cluster, plan).abortAll(this::report);
        if (plan.minInSyncReplicas() > 0) {
            String key = TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;
            cluster.configure(
                    "set the default of " + key,
                    new ConfigResource(ConfigResource.Type.BROKER, ""),
                    Map.of(key, Integer.toString(plan.minInSyncReplicas())));
            report("set the cluster's default to " + key + "=" + plan.minInSyncReplicas());
        }
    }

    private void requireNoEarlyClient(List<SavedRecords.Pending> pending) {
        List<String> written = pending.stream()
                .filter(each -> each.foreign() > 0)
                .map(each -> Formats.count(each.foreign(), "record") + " to "
                        + each.topic().name())
                .toList();
        if (!written.isEmpty() && !replaceRecords) {
            throw CommandException.refused("a client wrote " + Formats.some(written)
                            + " before the restore had finished, so the saved records were not written")
                    .withSteps(List.of(
                            "Stop that client, and check its records, which may for example have reused a schema id.",
                            "Let the saved records replace those with the same key:\n"
                                    + SameCommand.with(spec(), REPLACE)));
        }
    }

    /** Shows what the saved retention would delete, and applies it if {@code --resume-retention} was given. */
    private void handleRetention(NewCluster cluster, Plan plan, Brokers ready) {
        SuspendedRetention retention = new SuspendedRetention(cluster, plan);
        List<RetentionChange> all = retention.changes();
        showUnchangedRetention(all);
        List<RetentionChange> changes = all.stream()
                .filter(RetentionChange::changesAnything)
                .filter(change -> !keepRetention.contains(change.topic().name()))
                .toList();
        List<RetentionChange> limiting =
                changes.stream().filter(change -> !change.toSet().isEmpty()).toList();
        ResumedRetention resumed = new ResumedRetention(
                ready,
                target().store(),
                limiting.stream()
                        .flatMap(change -> change.topic().partitions().stream())
                        .toList());
        List<LostRange> losses = new ArrayList<>();
        for (RetentionChange change : limiting) {
            cluster.showStep("reading " + change.topic().name());
            ResumedRetention.Forecast expiry = resumed.of(
                    change.topic().partitions(), change.limits(), context().now());
            report(change.topic().name() + ": " + Formats.some(change.toSet().entrySet()) + " " + expiry.describe());
            losses.addAll(expiry.losses());
        }
        if (resumeRetention) {
            Runnable resume = retention.validate(changes);
            giveUp(cluster, losses, () -> {
                resume.run();
                report("resumed the retention of " + Formats.count(limiting.size(), "topic"));
            });
        } else if (!limiting.isEmpty()) {
            report("retention is still suspended; when your groups have caught up, apply these limits with:");
            report("    " + SameCommand.with(spec(), RESUME));
        }
    }

    /**
     * The expiring records can still be read, so a group that has not read them is refused even if it is stopped. Only a
     * group that the operator has accepted is moved to the new log start, from which it would otherwise skip to the end.
     */
    private void giveUp(NewCluster cluster, List<LostRange> losses, Runnable resume) {
        GroupGuard guard = new GroupGuard(new KafkaGroups(cluster.kafka()), skipping, progress());
        guard.check(losses.stream().map(LostRange::asReadable).toList());
        GroupGuard.Recheck groups = guard.clear(losses);
        resume.run();
        if (!groups.isStillClear()) {
            exitWith(ExitCode.REFUSED.code());
        }
    }

    private void showUnchangedRetention(List<RetentionChange> all) {
        List<String> notSaved = new ArrayList<>();
        for (RetentionChange change : all) {
            if (!change.toKeep().isEmpty()) {
                report(change.topic().name() + ": keeps "
                        + Formats.some(change.toKeep().entrySet()) + ", which was set after the restore");
            } else if (change.topic().retention().isEmpty()) {
                notSaved.add(change.topic().name());
            }
        }
        if (!notSaved.isEmpty()) {
            report("no retention was saved, so nothing is deleted until you set it for " + Formats.some(notSaved));
        }
    }

    /**
     * Rejects unknown names in {@code --keep-retention}, because a typo would let retention delete the records that the
     * operator wants to keep.
     */
    private void requireKnownTopics(Plan plan) {
        Set<String> unknown = new TreeSet<>(keepRetention);
        plan.topics().forEach(topic -> unknown.remove(topic.name()));
        if (!unknown.isEmpty()) {
            throw CommandException.usage("--keep-retention: the restore has no topic " + Formats.some(unknown));
        }
    }

    private void report(String line) {
        progress().end();
        out().println(line);
    }
}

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
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.cluster.ExpectedPartitions;
import dev.shelfmark.tool.support.cluster.MarkerStatus;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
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
                    + " writes no offsets or records once the cluster has been ready. Needs"
                    + " the owner's privileges and a Kafka super user."
        },
        footer = {"", "Example:", "  shelfmark restore finish --from restored"})
public final class RestoreFinishCommand extends ToolCommand {
    @Option(
            names = "--from",
            required = true,
            paramLabel = "DIR",
            description = "The directory that 'shelfmark restore cluster' wrote.")
    private Path from = Path.of("");

    @Option(
            names = "--resume-retention",
            description = "Restore each topic's saved retention.ms and retention.bytes, unless you have changed"
                    + " them since the restore. Brokers then delete the expired segments, so run the command"
                    + " without this option first to see how much that is.")
    private boolean resumeRetention;

    @Option(
            names = "--keep-retention",
            split = ",",
            paramLabel = "TOPIC",
            description = "Leave the retention of these topics as it is, even if it is unlimited.")
    private Set<String> keepRetention = new TreeSet<>();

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
            RestoredCluster cluster = new RestoredCluster(
                    kafka, plan, timeout, progress(), context().stopped());
            if (isReady) {
                cluster = withoutDeletedTopics(cluster);
            } else {
                cluster.requireAllTopics();
            }
            cluster.awaitLeaders();
            catalogue.requireSoleOwner(plan, plan.clusterId());
            if (!isReady) {
                prepareForClients(cluster);
                catalogue.makeReady(plan);
            }
            report("cluster " + plan.clusterId() + " is ready");
            writeMarker(plan.clusterId());
            report("partitions whose first and last tiered record were read: " + Formats.count(cluster.readEnds()));
            handleRetention(plan, cluster, catalogue);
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
        ClusterStatus status = ClusterStatus.read(
                target().administration(), cluster.clusterId(), context().now());
        if (status.refusals().stopsBrokers()) {
            throw CommandException.refused("the brokers refuse the catalogue, so nothing was changed. If this command"
                    + " has made the cluster ready before, the database has gone back in time, and 'shelfmark state'"
                    + " shows how to recover it. Otherwise, stop all nodes, and run 'shelfmark restore cluster' again");
        }
    }

    /**
     * Skips the topics that no longer exist. All topics were present when the cluster became ready, but users may have
     * deleted some since.
     */
    private RestoredCluster withoutDeletedTopics(RestoredCluster cluster) {
        Set<String> deleted = cluster.findMissingTopics();
        if (!deleted.isEmpty()) {
            report("skipped, because they were deleted or are hidden from this login: " + Formats.some(deleted));
        }
        return cluster.without(deleted);
    }

    private void prepareForClients(RestoredCluster cluster) {
        int logStarts = cluster.restoreLogStarts();
        if (logStarts > 0) {
            report("partitions whose log start offset was set again: " + Formats.count(logStarts));
        }
        cluster.requireRestoredLogs();
        cluster.writeSavedRecords(this::report);
        report("groups whose offsets were committed: " + cluster.commitOffsets());
        cluster.abortOpenTransactions(this::report);
    }

    /**
     * Gives the new cluster the cutover marker that {@code init} would write. This comes after tiered storage has
     * resumed, so that a problem with the marker does not keep clients from their records.
     */
    private void writeMarker(String clusterId) {
        ClusterRecord cluster = target().clusters().get(clusterId);
        try (Brokers kafka = context().brokers().connect(brokers.required())) {
            MarkerStatus status = MarkerStatus.read(target().administration(), target().listing(), cluster, kafka);
            boolean isMissing = status.kind() == MarkerStatus.Kind.MISSING;
            if (status.kind() == MarkerStatus.Kind.NEVER_WRITTEN || (isMissing && !kafka.hasMetadataTopic())) {
                createMarkedTopic(kafka, cluster);
            } else if (isMissing && !CutoverMarker.topicHasHistory(kafka)) {
                // An earlier run was interrupted after it had created the topic, or the brokers have auto-created it.
                CutoverMarker.expiryWarning(kafka).ifPresent(progress()::warning);
                CutoverMarker.putFirst(kafka, Optional.empty(), target().clusters(), cluster);
                report(CutoverMarker.WRITTEN);
            } else if (status.kind() != MarkerStatus.Kind.FINE) {
                progress().warning(status.text() + ". Run 'shelfmark repair' to see the next step");
                if (status.kind() != MarkerStatus.Kind.NOT_CONFIGURED) {
                    exitWith(ExitCode.REFUSED.code());
                }
            }
        } catch (CommandException e) {
            throw CommandException.as(
                    e,
                    "cluster " + clusterId + " is ready, but has no cutover marker yet: " + e.getMessage()
                            + ". Run this command again");
        }
    }

    private void createMarkedTopic(Brokers kafka, ClusterRecord cluster) {
        Optional<Integer> partitions = ExpectedPartitions.of(kafka);
        if (partitions.isPresent()) {
            CutoverMarker.putFirst(kafka, partitions, target().clusters(), cluster);
            report(CutoverMarker.WRITTEN);
        } else {
            progress()
                    .next("the cutover marker was not written, because the brokers hide the value of their "
                            + MetadataTopic.PARTITIONS_SETTING
                            + ". Run 'shelfmark init --metadata-topic-partitions N' with that value");
            exitWith(ExitCode.REFUSED.code());
        }
    }

    /** Shows what the saved retention would delete, and applies it if {@code --resume-retention} was given. */
    private void handleRetention(Plan plan, RestoredCluster cluster, RowTransfer catalogue) {
        List<RetentionChange> all = cluster.planRetention();
        showUnchangedRetention(all);
        List<RetentionChange> changes = all.stream()
                .filter(RetentionChange::changesAnything)
                .filter(change -> !keepRetention.contains(change.topic().name()))
                .toList();
        List<RetentionChange> limiting =
                changes.stream().filter(change -> !change.toSet().isEmpty()).toList();
        for (RetentionChange change : limiting) {
            RetentionChange.Expiry expiry = catalogue.forecast(plan.clusterId(), change);
            report(change.topic().name() + ": " + Formats.some(change.toSet().entrySet()) + " " + expiry.describe());
        }
        if (resumeRetention) {
            cluster.resumeRetention(changes);
            report("resumed the retention of " + Formats.count(limiting.size(), "topic"));
        } else if (!limiting.isEmpty()) {
            report("retention is still suspended; add --resume-retention to apply these limits");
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

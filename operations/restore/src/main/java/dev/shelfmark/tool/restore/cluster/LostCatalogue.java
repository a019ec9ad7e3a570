package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.audit.status.Problem;
import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.cli.SameCommand;
import dev.shelfmark.tool.support.cli.StoreHandle;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.console.Shell;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** Checks that a lost cluster's catalogue is complete and no longer in use, and reads it. */
final class LostCatalogue {

    private static final int THREADS = 4;
    private static final Duration ASK_EVERY = Duration.ofMillis(200);

    private final StoreHandle target;
    private final CatalogueStore store;
    private final ProgressDisplay progress;
    private final ToolContext context;
    private final ClusterRecord lost;

    /** Reads the cluster's record, or fails. */
    LostCatalogue(StoreHandle target, String clusterId, ToolContext context, ProgressDisplay progress) {
        this.target = target;
        this.store = target.store();
        this.progress = progress;
        this.context = context;
        store.verify();
        this.lost = target.clusters().get(clusterId);
    }

    ClusterRecord cluster() {
        return lost;
    }

    /**
     * Whether {@code repair} has compared the catalogue with the bucket since the cluster last ran. A catalogue that says
     * "ready" may be an old copy of the database, and a later backup shows that the cluster has outlived the comparison.
     */
    boolean isCompared(SettingsBackup backup) {
        return isPausedAfterRepair() && lost.changedAt().toEpochMilli() >= backup.takenAtMs();
    }

    private boolean isPausedAfterRepair() {
        return lost.state() == ClusterState.RECOVERING
                && (lost.condition() == CatalogueCondition.RECOVERED
                        || lost.condition() == CatalogueCondition.REPLACED);
    }

    /**
     * Fails if the catalogue may lack segments, because the new cluster would reuse their offsets for other records.
     *
     * @param vouchedFor whether the operator has confirmed that the catalogue has every segment, which counts unless the
     *     catalogue itself shows otherwise
     * @param bucket the value to advise for {@code repair --bucket}
     */
    void requireComplete(SettingsBackup backup, boolean vouchedFor, String bucket, CommandSpec command) {
        ClusterRecords.requireNoUnfinishedRestore(lost);
        ClusterStatus status = target.status(lost.clusterId());
        List<Problem> refusals = status.refusals().problemsOfCatalogue();
        if (!refusals.isEmpty()) {
            throw CommandException.refused(
                    refusals.get(0).text()
                            + "; if that broker is gone too, run 'shelfmark state forget-broker', then 'shelfmark repair' with the bucket");
        }
        if (isCompared(backup) || (vouchedFor && isPausedAfterRepair())) {
            return;
        }
        if (lost.state().sourceOfTruth() == ClusterState.SourceOfTruth.TOPIC) {
            throw mayLackSegments("the cluster is " + StateMeaning.name(lost.state()), bucket);
        }
        if (lost.condition() == CatalogueCondition.RECOVERY_UNFINISHED) {
            throw mayLackSegments("'shelfmark repair' has not finished", bucket);
        }
        Optional<Problem> quarantine = status.quarantines().problem(store.listing());
        if (quarantine.isPresent()) {
            throw mayLackSegments(quarantine.get().text(), bucket);
        }
        if (!vouchedFor) {
            requirePastDate(backup, command);
            throw mayLackSegments(
                    "it has not been compared with the bucket since the cluster last ran. For a rehearsal without --yes,"
                            + " or if Shelfmark does not know the bucket's layout, add --no-bucket-check",
                    bucket);
        }
    }

    /** Another repair would not help, because it too would seem to precede the backup. */
    private void requirePastDate(SettingsBackup backup, CommandSpec command) {
        Instant takenAt = Instant.ofEpochMilli(backup.takenAtMs());
        if (isPausedAfterRepair() && takenAt.isAfter(context.now())) {
            throw CommandException.refused(
                            "the backup is dated " + Formats.time(takenAt) + ", but it is only "
                                    + Formats.time(context.now())
                                    + ", so this machine's or the timer's clock is wrong, and the"
                                    + " dates cannot show that the catalogue was compared with the bucket after the cluster last ran")
                    .withSteps(List.of("If no broker of the cluster has run since the 'shelfmark repair' of "
                            + Formats.time(lost.changedAt()) + ", confirm that:\n"
                            + SameCommand.with(command, "--no-bucket-check")));
        }
    }

    private CommandException mayLackSegments(String why, String bucket) {
        String id = Shell.quote(lost.clusterId());
        List<String> steps = new ArrayList<>();
        if (lost.state() != ClusterState.RECOVERING) {
            // A cluster id may begin with a hyphen.
            steps.add("Once all of the cluster's brokers are gone, pause its tiered storage:\nshelfmark state set --yes"
                    + " --note restore -- " + id + " recovering");
        }
        steps.add("Compare the catalogue with the bucket, and then run this command again:\nshelfmark repair --cluster="
                + id + " --bucket " + Shell.quote(bucket) + " --unknown-topics --yes");
        return CommandException.refused(
                        "the catalogue of cluster " + lost.clusterId() + " may lack segments, because " + why)
                .withSteps(steps);
    }

    /**
     * Checks that no broker of the cluster is still running. We write a question into each broker's registration, which
     * a running broker answers by overwriting it, and fail if any broker does so within {@code silence}.
     */
    void requireSilence(Duration silence) {
        List<BrokerRecord> asked = registeredBrokers();
        if (asked.isEmpty()) {
            return;
        }
        progress.line("waiting " + Formats.duration(silence.toMillis()) + " to see whether a broker of cluster "
                + lost.clusterId() + " answers");
        asked.forEach(broker -> store.putRegistration(
                lost.clusterId(), broker.brokerId(), broker.registration().withQuestion("shelfmark restore")));
        Deadline.in(silence)
                .await(
                        ASK_EVERY,
                        () -> context.stopped().getAsBoolean()
                                || answeringBroker().isPresent());
        context.requireRunning();
        answeringBroker().ifPresent(broker -> {
            throw CommandException.refused("cluster " + lost.clusterId() + " is still running: broker "
                    + broker.brokerId() + " answers as " + broker.registration().process()
                    + ". Two clusters would delete each other's segments; stop all its brokers first");
        });
    }

    private Optional<BrokerRecord> answeringBroker() {
        return registeredBrokers().stream()
                .filter(broker -> !broker.registration().isAsked())
                .findFirst();
    }

    private List<BrokerRecord> registeredBrokers() {
        return store.coordination(lost.clusterId()).stream()
                .flatMap(found -> found.brokers().stream())
                .filter(broker -> broker.registration().state() != BrokerRegistration.State.NONE)
                .toList();
    }

    /** Reads every partition that is not being deleted. Only a few partitions' segments are in memory at a time. */
    LostTopics read(SettingsBackup backup, @Nullable Instant uploadedBefore) {
        LostTopics topics = new LostTopics(backup, context.now());
        try (Workers workers = new Workers(THREADS, 4 * THREADS, context.stopped())) {
            for (ListedPartition partition : store.listing().partitions(lost.clusterId())) {
                if (partition.deletion() == PartitionDeletion.NONE) {
                    PartitionKey key = partition.key();
                    workers.start(
                            () -> {
                                topics.add(partition, topics.read(store, key, uploadedBefore), () -> allRows(key));
                                return key;
                            },
                            done -> progress.showStatus(() -> "reading " + done));
                }
            }
            workers.finish();
        }
        progress.end();
        return topics;
    }

    private List<SegmentRecord> allRows(PartitionKey key) {
        List<SegmentRecord> rows = new ArrayList<>();
        for (CatalogueListing.Kept kept : CatalogueListing.Kept.values()) {
            store.listing().segments(key, kept).forEach(rows::add);
        }
        return rows;
    }
}

package dev.shelfmark.tool.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.RepairLock;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import dev.shelfmark.tool.Shell;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/** The rows of one partition in the commands' database, as brokers write them and as accidents change them. */
final class ModelCatalogue {

    static final String TOPIC = "orders-1";
    static final PartitionKey KEY = new PartitionKey(Shell.CLUSTER, new UUID(7, 7), 0);

    record Backup(PartitionSummary summary, Map<UUID, SegmentRecord> rows) {
        static final Backup EMPTY = new Backup(PartitionSummary.NEW, Map.of());
    }

    private final Shell shell;
    private final CatalogueStore store;

    ModelCatalogue(Shell shell) {
        this.shell = shell;
        store = shell.store();
        restore(Backup.EMPTY, ClusterState.READY);
    }

    ClusterState state() {
        return store.cluster(Shell.CLUSTER).orElseThrow().state();
    }

    /** Whether brokers refuse the partition, because the cluster is recovering or a repair has locked the partition. */
    boolean isPaused() {
        return state() != ClusterState.READY || !repairLock().partitions().isEmpty();
    }

    /** Leaves the lock of a repair that was killed before its first change. */
    void lock() {
        Quarantine quarantine = Quarantine.underRepair(
                Generations.firstVersionAfter(backup().summary().version()));
        RepairLock lock =
                new RepairLock(repairLock().revision() + 1, List.of(new QuarantinedPartition(KEY, TOPIC, quarantine)));
        assertThat(store.administration().putRepairLock(Shell.CLUSTER, lock)).isTrue();
    }

    private RepairLock repairLock() {
        return store.coordination(Shell.CLUSTER).orElseThrow().repairLock();
    }

    /** Reports that the cluster's only registered broker is running. */
    void heartbeat() {
        ClusterRecord cluster = store.cluster(Shell.CLUSTER).orElseThrow();
        store.heartbeat(new BrokerHeartbeat(
                Shell.CLUSTER,
                1,
                "a start",
                1,
                BrokerHeartbeat.Mode.CATALOGUE,
                "1.0",
                cluster.state(),
                cluster.revision(),
                Duration.ofSeconds(30),
                shell.now,
                "",
                TopicManagerStatus.NOT_REPORTED,
                Map.of()));
    }

    Optional<SegmentRecord> row(UUID id) {
        List<SegmentRecord> found = new ArrayList<>();
        store.read(KEY, new Selection.ById(Set.of(id)), found::add);
        return found.stream().findAny();
    }

    /** Applies a broker's event with the plugin's own rules. */
    void report(MetadataEvent event) {
        Backup now = backup();
        PartitionUpdate update = new PartitionUpdate(now.summary(), now.rows()::get);
        assertThat(update.apply(TOPIC, event)).isInstanceOf(WriteOutcome.Done.class);
        update.withdrawOffsetsIfTieringEnded();
        update.commit().ifPresent(this::commit);
    }

    /** Changes rows, and adjusts the partition summary to them, so that the summary does not give the change away. */
    void edit(Consumer<Map<UUID, SegmentRecord>> change) {
        Backup now = backup();
        change.accept(now.rows());
        LongSummaryStatistics liveSpans = now.rows().values().stream()
                .filter(row -> row.state().live())
                .mapToLong(row -> row.endOffset() - row.startOffset())
                .summaryStatistics();
        PartitionSummary old = now.summary();
        long span = Math.max(old.maxOffsetSpan(), liveSpans.getMax());
        PartitionSummary adjusted = new PartitionSummary(
                old.version(), TOPIC, liveSpans.getCount(), span, old.deletion(), old.storedOffsets());
        restore(new Backup(adjusted, now.rows()), state());
    }

    Backup backup() {
        Map<UUID, SegmentRecord> rows = new LinkedHashMap<>();
        return new Backup(store.read(KEY, new Selection.ChangedSince(0), row -> rows.put(row.segmentId(), row)), rows);
    }

    void restore(Backup backup, ClusterState state) {
        store.administration().deleteCluster(Shell.CLUSTER, deleted -> {});
        shell.registered(state);
        store.initCatalogueId(Shell.CLUSTER, "catalogue");
        if (backup.summary().version() > 0) {
            commit(new PartitionCommit(
                    0, backup.summary(), List.copyOf(backup.rows().values()), List.of()));
        }
    }

    private void commit(PartitionCommit commit) {
        assertThat(store.commit(KEY, commit)).isInstanceOf(CommitResult.Committed.class);
    }
}

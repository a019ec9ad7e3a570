package dev.shelfmark.simulation;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/** A model of {@code shelfmark repair}. Like the command, it knows only the catalogue, the bucket and the leaders' logs. */
final class Operator {

    private final EventLoop loop;
    private final Database database;
    private final Cluster cluster;

    Operator(EventLoop loop, Database database, Cluster cluster) {
        this.loop = loop;
        this.database = database;
        this.cluster = cluster;
    }

    /** Repairs the partitions that brokers name. */
    void repairQuarantinedPartitions() {
        cluster.partitions().stream()
                .filter(partition -> !quarantinesOf(partition).isEmpty())
                .forEach(this::repair);
    }

    /** Returns what {@code shelfmark state} shows of a partition. */
    List<Quarantine> quarantinesOf(Partition partition) {
        return database.coordination().statuses().values().stream()
                .flatMap(status -> status.quarantine().partitions().stream())
                .filter(named -> named.key().equals(partition.key()))
                .map(QuarantinedPartition::quarantine)
                .filter(quarantine -> !quarantine.endsAt(summary(partition).version()))
                .toList();
    }

    PartitionSummary summary(Partition partition) {
        return database.primary().store.read(partition.key(), new Selection.SummaryOnly(), unused -> {});
    }

    /** Returns the live rows of a partition. */
    List<SegmentRecord> rows(Partition partition) {
        List<SegmentRecord> rows = new ArrayList<>();
        database.primary().store.read(partition.key(), new Selection.All(), rows::add);
        return rows;
    }

    /** Deletes a row by hand, so that the summary goes on counting it. */
    void deleteRow(Partition partition, SegmentRecord row) {
        loop.note("somebody deletes the row of " + partition + " from offset " + row.startOffset());
        PartitionSummary summary = summary(partition);
        database.commitKeepingSummary(
                partition.key(), summary, inState(row, SegmentState.DELETE_SEGMENT_FINISHED, summary.version() + 1));
    }

    /** Makes the rows those of the objects that the log needs, in a new generation and without a deletion mark. A partition without a leader is left. */
    void repair(Partition partition) {
        Leadership leadership = cluster.leadershipOf(partition);
        if (leadership == null) {
            return;
        }
        loop.note("the operator repairs " + partition);
        PartitionSummary summary = summary(partition);
        long required = quarantinesOf(partition).stream()
                .mapToLong(Quarantine::requiredVersion)
                .max()
                .orElse(0);
        long version = Math.max(required, Generations.begin(summary.version(), Instant.ofEpochMilli(loop.millis())));
        Map<UUID, SegmentRecord> rows = new LinkedHashMap<>();
        rows(partition)
                .forEach(row -> rows.put(row.segmentId(), inState(row, SegmentState.DELETE_SEGMENT_FINISHED, version)));
        NavigableMap<Integer, Long> highest = new TreeMap<>(summary.storedOffsets());
        highest.replaceAll((epoch, offset) -> PartitionSummary.WITHDRAWN);
        long span = summary.maxOffsetSpan();
        for (RemoteLogSegmentMetadata object : partition.bucket.values()) {
            SegmentRecord row = KafkaMapping.event(object).segment();
            if (partition.isTiered && isNeeded(row, leadership.log)) {
                rows.put(row.segmentId(), inState(row, SegmentState.COPY_SEGMENT_FINISHED, version));
                row.epochRanges().forEach(range -> highest.merge(range.epoch(), range.end(), Math::max));
                span = Math.max(span, row.endOffset() - row.startOffset());
            }
        }
        long live = rows.values().stream().filter(SegmentRecord::finished).count();
        PartitionSummary repaired =
                new PartitionSummary(version, partition.id.topic(), live, span, PartitionDeletion.NONE, highest);
        PartitionCommit commit = new PartitionCommit(
                        summary.lastCommit(), repaired, List.copyOf(rows.values()), List.of())
                .stamped(loop.jitter());
        database.primary().write(loop.nanoTime(), store -> store.commit(partition.key(), commit));
    }

    private static boolean isNeeded(SegmentRecord row, Replica log) {
        return row.endOffset() >= log.logStart
                && log.epochAt(row.startOffset()) == row.leaderEpochs().epoch(0);
    }

    private static SegmentRecord inState(SegmentRecord row, SegmentState state, long version) {
        return row.toBuilder()
                .state(state)
                .version(version)
                .finishedVersion(version)
                .build();
    }
}

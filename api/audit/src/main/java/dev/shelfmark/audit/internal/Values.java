package dev.shelfmark.audit.internal;

import dev.shelfmark.audit.Change;
import dev.shelfmark.audit.Cluster;
import dev.shelfmark.audit.Partition;
import dev.shelfmark.audit.Segment;
import dev.shelfmark.audit.Totals;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StateChange.OfPartition;
import dev.shelfmark.store.StateChange.OfSegment;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.admin.SegmentSum;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;

/** Converts between the store's types and those of the audit API. Enum constants are matched by name. */
public final class Values {

    private Values() {}

    public static PartitionKey key(Partition partition) {
        return new PartitionKey(partition.cluster(), TextualId.parse(partition.topicId()), partition.number());
    }

    static Cluster cluster(ClusterRecord record) {
        return new Cluster(
                record.clusterId(),
                record.state().name().toLowerCase(Locale.ROOT),
                record.changedAt(),
                record.state().sourceOfTruth() == ClusterState.SourceOfTruth.CATALOGUE);
    }

    public static Partition partition(ListedPartition listed) {
        PartitionKey key = listed.key();
        return new Partition(key.clusterId(), listed.topicName(), TextualId.of(key.topicId()), key.partition());
    }

    static Totals totals(SegmentSum sum) {
        return new Totals(
                sum.segments(),
                sum.bytes(),
                sum.newBytes(),
                offset(sum.startOffset()),
                offset(sum.endOffset()),
                time(sum.oldestMs()),
                time(sum.newestMs()));
    }

    static Segment segment(Partition partition, SegmentRecord record) {
        return new Segment(
                partition,
                TextualId.of(record.segmentId()),
                record.startOffset(),
                record.endOffset(),
                Segment.State.valueOf(record.state().name()),
                record.sizeInBytes(),
                time(record.maxTimestampMs()),
                leaderEpochs(record),
                record.txnIndexEmpty(),
                Optional.ofNullable(record.customMetadata()).map(metadata -> ByteBuffer.wrap(metadata.bytes())),
                record.brokerId(),
                Instant.ofEpochMilli(record.eventTimestampMs()),
                record.version(),
                record.finishedVersion());
    }

    private static List<Segment.LeaderEpoch> leaderEpochs(SegmentRecord record) {
        LeaderEpochs epochs = record.leaderEpochs();
        List<Segment.LeaderEpoch> ranges = new ArrayList<>();
        for (int i = 0; i < epochs.size(); i++) {
            ranges.add(new Segment.LeaderEpoch(
                    epochs.epoch(i), epochs.startOffset(i), epochs.endOffset(i, record.endOffset())));
        }
        return ranges;
    }

    static Change change(Partition partition, RecordedChange recorded, Optional<SegmentRecord> segment) {
        StateChange change = recorded.change();
        Optional<OfSegment> ofSegment = change instanceof OfSegment of ? Optional.of(of) : Optional.empty();
        return new Change(
                partition,
                change.version(),
                recorded.recordedAt(),
                time(change.eventTimestampMs()),
                change.brokerId(),
                ofSegment.map(of -> TextualId.of(of.segmentId())),
                segment.map(record -> segment(partition, record)),
                from(change),
                state(change instanceof OfPartition of ? of.to() : ((OfSegment) change).to()),
                ofSegment.map(OfSegment::reason).map(reason -> Change.Reason.valueOf(reason.name())));
    }

    private static Optional<Change.State> from(StateChange change) {
        if (change instanceof OfPartition of) {
            return of.from() == PartitionDeletion.NONE ? Optional.empty() : Optional.of(state(of.from()));
        }
        return Optional.ofNullable(((OfSegment) change).from()).map(Values::state);
    }

    private static Change.State state(Enum<?> stored) {
        if (stored == PartitionDeletion.NONE || stored == PartitionDeletion.ALL_SEGMENTS_IN_DELETION) {
            throw new StoreException.Corrupt(
                    "the history has a change to " + stored + ", which no broker records", null);
        }
        return Change.State.valueOf(stored.name());
    }

    /** Kafka's timestamps are negative if they are unknown. */
    private static Optional<Instant> time(long ms) {
        return ms < 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(ms));
    }

    private static OptionalLong offset(long offset) {
        return offset < 0 ? OptionalLong.empty() : OptionalLong.of(offset);
    }
}

package dev.shelfmark.tool.migrate.exporting;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.metadata.storage.KafkaCaches;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteState;

/**
 * Decides which events the topic lacks, so that Kafka's cache of a partition agrees with the catalogue. There are none
 * if it already does, so a repeated export adds nothing.
 *
 * <ul>
 *   <li>Segments that the cache lacks are added and brought to their state. Segments that are behind are updated. All
 *       this happens in the order in which they were finished, because of two overlapping segments Kafka's cache keeps
 *       the later one.
 *   <li>Segments that the catalogue has deleted are deleted.
 *   <li>A highest offset may be missing because its segment was added and deleted in the catalogue only. A marker
 *       raises it: a segment of one offset, without objects, that is added, finished and deleted at once.
 * </ul>
 */
final class MissingEvents {

    private static final Comparator<SegmentRecord> AS_FINISHED = Comparator.comparingLong((SegmentRecord segment) ->
                    segment.finishedVersion() > 0 ? segment.finishedVersion() : segment.version())
            .thenComparingLong(SegmentRecord::version);

    private final TopicIdPartition partition;
    private final Map<Uuid, RemoteLogSegmentMetadata> theirs = new HashMap<>();
    private final Map<Integer, Long> reached = new HashMap<>();
    private final List<RemoteLogMetadata> events = new ArrayList<>();
    private final KafkaCaches kafka;
    private final boolean known;

    private MissingEvents(TopicIdPartition partition, KafkaCaches kafka) {
        this.partition = partition;
        this.kafka = kafka;
        this.known = kafka.partitions().contains(partition);
    }

    /**
     * Returns the missing events, in order.
     *
     * @param partition the partition, with the topic's name in Kafka
     * @param kafka Kafka's cache of the topic's current content
     * @param head the partition's head in the catalogue
     * @param records all records that the catalogue has of the partition, including deleted segments
     * @throws ToolFailure if the topic has something that the catalogue lacks
     */
    static List<RemoteLogMetadata> events(
            TopicIdPartition partition, KafkaCaches kafka, PartitionHead head, Collection<SegmentRecord> records) {

        MissingEvents plan = new MissingEvents(partition, kafka);
        plan.make(head, records);
        return plan.events;
    }

    private void make(PartitionHead head, Collection<SegmentRecord> records) {
        boolean over = head.deletion() == PartitionDeletion.DELETE_PARTITION_FINISHED;
        if (known && kafka.deleted(partition)) {
            if (!over) {
                throw ahead("the partition as deleted");
            }
            return;
        }
        if (known) {
            kafka.list(partition)
                    .forEach(segment -> theirs.put(segment.remoteLogSegmentId().id(), segment));
        }
        records.stream().sorted(AS_FINISHED).forEach(this::bring);
        for (RemoteLogSegmentMetadata rest : List.copyOf(theirs.values())) {
            // Deleted and purged since an earlier pass wrote it.
            delete(rest, rest.brokerId(), rest.eventTimestampMs());
        }
        head.highestOffsets().forEach(this::raise);
        if (over) {
            events.add(new RemotePartitionDeleteMetadata(
                    partition, RemotePartitionDeleteState.DELETE_PARTITION_FINISHED, latest(records), broker(records)));
        }
    }

    private void bring(SegmentRecord ours) {
        Uuid id = KafkaMapping.uuid(ours.segmentId());
        RemoteLogSegmentMetadata now = theirs.remove(id);
        if (ours.state() == SegmentState.DELETE_SEGMENT_FINISHED) {
            if (now != null) {
                delete(now, ours.brokerId(), ours.eventTimestampMs());
            }
            return;
        }
        RemoteLogSegmentMetadata wanted = KafkaMapping.segment(partition, ours);
        if (now == null) {
            events.add(wanted.createWithUpdates(change(wanted, RemoteLogSegmentState.COPY_SEGMENT_STARTED)));
            if (ours.finishedVersion() > 0) {
                finish(wanted);
            }
            if (ours.state() == SegmentState.DELETE_SEGMENT_STARTED) {
                update(wanted, RemoteLogSegmentState.DELETE_SEGMENT_STARTED);
            }
        } else if (!now.equals(wanted)) {
            if (!now.createWithUpdates(change(wanted, wanted.state())).equals(wanted)) {
                throw ahead("segment " + id + " with other offsets, epochs or sizes");
            }
            bringOn(now, wanted, ours.finishedVersion() > 0);
        }
    }

    /** Adds the events that take a segment from its state in the topic to that in the catalogue. */
    private void bringOn(RemoteLogSegmentMetadata now, RemoteLogSegmentMetadata wanted, boolean finished) {
        if (now.state() != wanted.state() && !RemoteLogSegmentState.isValidTransition(now.state(), wanted.state())) {
            throw ahead("segment " + now.remoteLogSegmentId().id() + " as " + now.state());
        }
        if (wanted.state() == RemoteLogSegmentState.COPY_SEGMENT_STARTED) {
            events.add(wanted);
            return;
        }
        boolean notYet = now.state() == RemoteLogSegmentState.COPY_SEGMENT_STARTED;
        if (wanted.state() == RemoteLogSegmentState.COPY_SEGMENT_FINISHED || (notYet && finished)) {
            finish(wanted);
        }
        if (wanted.state() == RemoteLogSegmentState.DELETE_SEGMENT_STARTED) {
            update(wanted, RemoteLogSegmentState.DELETE_SEGMENT_STARTED);
        }
    }

    private void finish(RemoteLogSegmentMetadata segment) {
        update(segment, RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
        LeaderEpochs epochs = LeaderEpochs.of(segment.segmentLeaderEpochs());
        for (int i = 0; i < epochs.size(); i++) {
            reached.merge(epochs.epoch(i), epochs.endOffset(i, segment.endOffset()), Math::max);
        }
    }

    private void update(RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) {
        events.add(change(segment, state));
    }

    private void delete(RemoteLogSegmentMetadata segment, int broker, long timestamp) {
        if (segment.state() != RemoteLogSegmentState.DELETE_SEGMENT_STARTED) {
            events.add(change(segment, RemoteLogSegmentState.DELETE_SEGMENT_STARTED, broker, timestamp));
        }
        events.add(change(segment, RemoteLogSegmentState.DELETE_SEGMENT_FINISHED, broker, timestamp));
    }

    /** An update to a state, with all other fields that an update can change taken from this segment. */
    private static RemoteLogSegmentMetadataUpdate change(
            RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) {
        return change(segment, state, segment.brokerId(), segment.eventTimestampMs());
    }

    private static RemoteLogSegmentMetadataUpdate change(
            RemoteLogSegmentMetadata segment, RemoteLogSegmentState state, int broker, long timestamp) {
        return new RemoteLogSegmentMetadataUpdate(
                segment.remoteLogSegmentId(), timestamp, segment.customMetadata(), state, broker);
    }

    private void raise(int epoch, long highest) {
        Optional<Long> inTopic = known ? kafka.highestOffset(partition, epoch) : Optional.empty();
        long stands = Math.max(inTopic.orElse(-1L), reached.getOrDefault(epoch, -1L));
        if (stands > highest) {
            throw ahead("offset " + stands + " as the highest of epoch " + epoch + ", the catalogue " + highest);
        }
        if (stands < highest) {
            RemoteLogSegmentMetadata marker = new RemoteLogSegmentMetadata(
                    new RemoteLogSegmentId(partition, Uuid.randomUuid()),
                    highest,
                    highest,
                    0,
                    0,
                    0,
                    0,
                    Optional.empty(),
                    RemoteLogSegmentState.COPY_SEGMENT_STARTED,
                    Map.of(epoch, highest),
                    true);
            events.add(marker);
            update(marker, RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
            delete(marker, 0, 0);
        }
    }

    private static long latest(Collection<SegmentRecord> records) {
        return records.stream().mapToLong(SegmentRecord::eventTimestampMs).max().orElse(0);
    }

    private static int broker(Collection<SegmentRecord> records) {
        return records.stream().max(AS_FINISHED).map(SegmentRecord::brokerId).orElse(0);
    }

    private ToolFailure ahead(String what) {
        return ToolFailure.refused("the topic has something for " + partition + " that the catalogue lacks: " + what
                + ". Someone else writes to the topic; run this again");
    }
}

package dev.shelfmark.tool.rollback;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.metadata.storage.KafkaCache;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteState;
import org.jspecify.annotations.Nullable;

/**
 * Works out which events a rollback must add to the topic, so that Kafka's cache of a partition agrees with the
 * catalogue. If the two already agree, there are no such events, so an export can safely be repeated.
 *
 * <ul>
 *   <li>A segment that the catalogue no longer has is deleted from the cache.
 *   <li>A segment that the cache lacks is added, and one with an outdated state is updated. We go through the segments
 *       in the order in which they were finished, because Kafka's cache keeps the later of two overlapping segments.
 *       A segment in deletion is never reported as finished, because it would evict others on its way.
 *   <li>The cache may lack a highest offset if the segment that set it was added and deleted while the catalogue was in
 *       use. We raise such an offset with a dummy segment that spans one offset and has no objects. The dummy is added,
 *       finished and then immediately deleted.
 * </ul>
 */
final class MissingEvents {

    private static final Comparator<SegmentRecord> AS_FINISHED = Comparator.comparingLong((SegmentRecord segment) ->
                    segment.finishedVersion() > 0 ? segment.finishedVersion() : segment.version())
            .thenComparingLong(SegmentRecord::version);

    private final TopicIdPartition partition;
    private final KafkaCache kafka;
    private final List<RemoteLogMetadata> events = new ArrayList<>();

    /**
     * @param partition the partition, with the topic name that Kafka uses
     * @param kafka Kafka's cache of this partition, built from the metadata topic. The missing events are applied to it
     */
    MissingEvents(TopicIdPartition partition, KafkaCache kafka) {
        this.partition = partition;
        this.kafka = kafka;
    }

    /**
     * Returns the missing events, in order. Call this only once.
     *
     * @param records the live segments of the partition in the catalogue
     * @throws CommandException if the topic contains metadata that the catalogue lacks
     */
    List<RemoteLogMetadata> find(PartitionSummary summary, Collection<SegmentRecord> records) {
        boolean over = summary.deletion() == PartitionDeletion.DELETE_PARTITION_FINISHED;
        if (kafka.deleted()) {
            if (!over) {
                throw ahead("the partition as deleted");
            }
            return List.of();
        }
        Map<Uuid, RemoteLogSegmentMetadata> theirs = kafka.segments();
        Set<Uuid> live = records.stream()
                .map(ours -> KafkaMapping.uuid(ours.segmentId()))
                .collect(Collectors.toSet());
        theirs.values().stream()
                .filter(inTopic -> !live.contains(inTopic.remoteLogSegmentId().id()))
                .forEach(this::delete);
        records.stream()
                .sorted(AS_FINISHED)
                .forEach(ours -> addEventsFor(ours, theirs.get(KafkaMapping.uuid(ours.segmentId()))));
        summary.highestOffsets().forEach(this::raiseHighestOffset);
        if (over) {
            add(new RemotePartitionDeleteMetadata(
                    partition, RemotePartitionDeleteState.DELETE_PARTITION_FINISHED, 0, 0));
        }
        return events;
    }

    /** Adds the events that bring a segment from its state in the topic to its state in the catalogue. */
    private void addEventsFor(SegmentRecord ours, @Nullable RemoteLogSegmentMetadata inTopic) {
        RemoteLogSegmentMetadata wanted = KafkaMapping.segment(partition, ours);
        RemoteLogSegmentMetadata now = inTopic;
        if (now == null) {
            now = wanted.createWithUpdates(update(wanted, RemoteLogSegmentState.COPY_SEGMENT_STARTED));
            add(now);
        }
        if (now.equals(wanted)) {
            return;
        }
        Uuid id = now.remoteLogSegmentId().id();
        if (!now.createWithUpdates(update(wanted, wanted.state())).equals(wanted)) {
            throw ahead("segment " + id + " with other offsets, epochs or sizes");
        } else if (now.state() != wanted.state()
                && !RemoteLogSegmentState.isValidTransition(now.state(), wanted.state())) {
            throw ahead("segment " + id + " as " + now.state());
        }
        add(ours.state() == SegmentState.COPY_SEGMENT_STARTED ? wanted : update(wanted, wanted.state()));
    }

    private void delete(RemoteLogSegmentMetadata segment) {
        if (segment.state() != RemoteLogSegmentState.DELETE_SEGMENT_STARTED) {
            add(update(segment, RemoteLogSegmentState.DELETE_SEGMENT_STARTED));
        }
        add(update(segment, RemoteLogSegmentState.DELETE_SEGMENT_FINISHED));
    }

    /**
     * Creates an update to the given state. The timestamp, custom metadata and broker id are copied from {@code like}.
     */
    private static RemoteLogSegmentMetadataUpdate update(RemoteLogSegmentMetadata like, RemoteLogSegmentState state) {
        return new RemoteLogSegmentMetadataUpdate(
                like.remoteLogSegmentId(), like.eventTimestampMs(), like.customMetadata(), state, like.brokerId());
    }

    private void add(RemoteLogMetadata event) {
        events.add(event);
        kafka.handle(event);
    }

    private void raiseHighestOffset(int epoch, long highest) {
        long stands = kafka.highestOffset(epoch).orElse(-1L);
        if (stands > highest) {
            throw ahead("offset " + stands + " as the highest of epoch " + epoch + ", the catalogue " + highest);
        }
        if (stands < highest) {
            RemoteLogSegmentId id = RemoteLogSegmentId.generateNew(partition);
            var marker = new RemoteLogSegmentMetadata(id, highest, highest, 0, 0, 0, 0, Map.of(epoch, highest), true);
            add(marker);
            add(update(marker, RemoteLogSegmentState.COPY_SEGMENT_FINISHED));
            delete(marker);
        }
    }

    private CommandException ahead(String what) {
        return CommandException.refused("the topic contains metadata for " + partition + " that the catalogue lacks: "
                + what + ". Another process is writing to the topic; run this again");
    }
}

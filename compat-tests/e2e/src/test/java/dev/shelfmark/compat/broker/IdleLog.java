package dev.shelfmark.compat.broker;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicIdPartition;

/** A partition that nobody writes to any more. Its methods name a segment by its position among the original ones. */
public final class IdleLog {
    private final CatalogueServer catalogue;
    public final TieredTopic topic;
    public final List<SegmentRecord> segments;

    public IdleLog(CatalogueServer catalogue, TieredTopic topic) {
        this(catalogue, topic, Set.of());
    }

    public IdleLog(CatalogueServer catalogue, TieredTopic topic, Set<SegmentRecord> abandoned) {
        this.catalogue = catalogue;
        this.topic = topic;
        this.segments =
                liveRows().stream().filter(row -> !abandoned.contains(row)).toList();
    }

    public List<SegmentRecord> liveRows() {
        return catalogue.records(topic.cluster().clusterId(), topic.id(), 0).stream()
                .filter(row -> row.state().live())
                .sorted(Comparator.comparingLong(SegmentRecord::startOffset))
                .toList();
    }

    public TopicIdPartition partition() {
        return new TopicIdPartition(topic.id(), topic.partition(0));
    }

    public void write(MetadataEvent event) {
        catalogue.write(topic.cluster().clusterId(), partition(), List.of(event));
    }

    /** Returns the row with which another leader would begin an upload, in a log of one epoch. It has no objects. */
    public SegmentRecord upload(long start, long end, int bytes) {
        SegmentRecord last = segments.get(segments.size() - 1);
        return SegmentRecord.builder(
                        UUID.randomUUID(),
                        start,
                        end,
                        LeaderEpochs.of(last.leaderEpochs().lastEpoch(), start))
                .state(SegmentState.COPY_SEGMENT_STARTED)
                .maxTimestampMs(last.maxTimestampMs())
                .sizeInBytes(bytes)
                .build();
    }

    /** Returns a second upload of a segment by a replica whose boundaries lie so many records later. */
    public SegmentRecord copyOf(int segment, int shift) {
        SegmentRecord original = segments.get(segment);
        return upload(original.startOffset() + shift, original.endOffset() + shift, original.sizeInBytes());
    }

    public void addFinished(SegmentRecord upload) {
        write(new MetadataEvent.AddSegment(upload));
        finish(upload);
    }

    public void finish(SegmentRecord upload) {
        write(new MetadataEvent.UpdateSegment(upload.segmentId(), SegmentState.COPY_SEGMENT_FINISHED, null, 1, 0));
    }

    public long startOf(int segment) {
        return segments.get(segment).startOffset();
    }

    /** Counts the segments that lie below the log start offset, at least in part. */
    public long segmentsGivenUp() {
        long start = topic.offsets(0).start();
        return segments.stream().filter(row -> row.startOffset() < start).count();
    }

    public long bytesFrom(int segment) {
        Broker broker = topic.leader(0);
        long active = Collections.max(broker.baseOffsets(topic.partition(0)));
        Path file = broker.data().resolve(String.format(Locale.ROOT, "%s/%020d.log", topic.partition(0), active));
        return file.toFile().length()
                + segments.stream()
                        .skip(segment)
                        .mapToLong(SegmentRecord::sizeInBytes)
                        .sum();
    }

    public void limitToSegmentsFrom(int segment) {
        topic.configure("retention.bytes", Long.toString(bytesFrom(segment)));
    }

    /** Gives up the first segment, because a leader's next write shows it the rows that others have added. */
    public void refreshTheLeadersCache() {
        shortenExactlyTo(1);
    }

    /** Sets the lowest limit that keeps a segment, so that Kafka gives it up if it counts a single byte twice. */
    public void shortenExactlyTo(int segment) {
        topic.configure("retention.bytes", Long.toString(bytesFrom(segment + 1) + 1));
        topic.await(0, "shortened", now -> now.start() >= startOf(segment));
        assertStartsAt(segment);
    }

    public void deleteRecordsBefore(int segment) {
        var before = Map.of(topic.partition(0), RecordsToDelete.beforeOffset(startOf(segment)));
        Kafka.answer(topic.cluster().admin().deleteRecords(before).all(), "deleting records");
    }

    /** With Kafka's own manager, each of these cycles would move the log start offset further. */
    public void awaitFailedCycles() {
        int before = failedCycles();
        eventually("four more cycles to fail", () -> assertThat(failedCycles()).isGreaterThanOrEqualTo(before + 4));
    }

    private int failedCycles() {
        return topic.leader(0)
                .logLines(":" + topic.partition(0) + " received error")
                .size();
    }

    public void assertStartsAt(int segment) {
        assertThat(topic.offsets(0).start())
                .as("the log start of %s", topic.name())
                .isEqualTo(startOf(segment));
    }

    public void awaitNoRowsBefore(int segment) {
        eventually(
                "the expired segments of " + topic.name() + " to go",
                () -> assertThat(liveRows()).noneMatch(row -> row.endOffset() < startOf(segment)));
        assertStartsAt(segment);
    }
}

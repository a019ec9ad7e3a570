package dev.shelfmark.tool.migrate.comparison;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.index.IndexEditor;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.metadata.storage.KafkaCache;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The same events can lead Kafka's cache and the catalogue to different answers, which must not stop a migration.
 * A wrong answer must.
 */
final class PartitionComparisonTest {

    private static final TopicIdPartition PARTITION = new TopicIdPartition(new Uuid(7, 7), 0, "orders");

    private final KafkaCache kafka = new KafkaCache(PARTITION);
    private final PartitionUpdate catalogue = new PartitionUpdate(PartitionSummary.NEW, id -> null);

    private RemoteLogSegmentMetadata add(int number, int epoch, long start, long end) {
        RemoteLogSegmentMetadata segment = KafkaMapping.segment(
                PARTITION,
                SegmentRecord.builder(new UUID(number, number), start, end, LeaderEpochs.of(epoch, start))
                        .build());
        kafka.handle(segment);
        catalogue.apply(PARTITION.topic(), KafkaMapping.event(segment));
        return segment;
    }

    private RemoteLogSegmentMetadata upload(int number, int epoch, long start, long end) {
        RemoteLogSegmentMetadata segment = add(number, epoch, start, end);
        update(segment, RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
        return segment;
    }

    private void update(RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) {
        RemoteLogSegmentMetadataUpdate update =
                new RemoteLogSegmentMetadataUpdate(segment.remoteLogSegmentId(), 1, Optional.empty(), state, 1);
        kafka.handle(update);
        catalogue.apply(PARTITION.topic(), KafkaMapping.event(update));
    }

    private PartitionComparison compare() {
        return compare(catalogue.summary());
    }

    private PartitionComparison compare(PartitionSummary summary) {
        IndexEditor rows = new IndexEditor();
        catalogue.segments().forEach(rows::put);
        PartitionComparison comparison =
                new PartitionComparison(kafka, rows.index(summary), PARTITION, KafkaMapping.key("cluster", PARTITION));
        comparison.compare();
        return comparison;
    }

    /** A rollback stops at it, because consumers could no longer read these offsets. */
    @Test
    void anOffsetThatOnlyTheCatalogueFindsIsAReadHole() {
        upload(1, 0, 0, 99);
        upload(2, 0, 10, 19);

        PartitionComparison comparison = compare();

        assertThat(comparison.difference).isNull();
        assertThat(comparison.readHoles).containsExactly(new ReadHole(PARTITION, 0, 20, 100));
    }

    @Test
    void eitherOfTwoSegmentsThatHoldAnOffsetMayAnswer() {
        upload(1, 0, 10, 19);
        upload(2, 0, 0, 14);
        assertThat(kafka.lookup(0, 10).orElseThrow().startOffset())
                .as("Kafka prefers the higher start, and the catalogue the later upload")
                .isEqualTo(10);

        PartitionComparison comparison = compare();

        assertThat(comparison.difference).isNull();
        assertThat(comparison.readHoles).isEmpty();
    }

    @Test
    void kafkaMayStillListASegmentUnderTheEpochOfItsFirstReport() {
        upload(1, 0, 0, 9);
        add(2, 0, 10, 19);
        add(2, 1, 10, 19);
        assertThat(kafka.list(0)).hasSize(2);

        assertThat(compare().difference).isNull();
    }

    /** Epoch 0 has expired, and Kafka has never seen epoch 1. */
    @ParameterizedTest
    @CsvSource({"0, 8, 9", "0, 10, 9", "1, 9, none"})
    void aWrongHighestOffsetOfAnEpochWithoutSegmentsIsADifference(int epoch, long wrong, String right) {
        RemoteLogSegmentMetadata expired = upload(1, 0, 0, 9);
        upload(2, 2, 10, 19);
        update(expired, RemoteLogSegmentState.DELETE_SEGMENT_STARTED);
        update(expired, RemoteLogSegmentState.DELETE_SEGMENT_FINISHED);
        assertThat(compare().difference).isNull();

        PartitionSummary summary = catalogue.summary();
        NavigableMap<Integer, Long> offsets = new TreeMap<>(summary.storedOffsets());
        offsets.put(epoch, wrong);

        assertThat(compare(summary.with(summary.version(), offsets)).difference)
                .endsWith("highest offset of epoch " + epoch + ": Kafka says " + right + ", the catalogue " + wrong);
    }
}

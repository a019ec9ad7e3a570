package dev.shelfmark.bench;

import dev.shelfmark.bench.TopicFiller.Batching;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;

/**
 * A real tiered topic with a made-up past. Each partition has had {@code deleted} segments of one record, of which only
 * the events in Kafka's metadata topic remain. They are followed by a record that the broker has really tiered, and by
 * one on its disk.
 */
record AgedTopic(TieredTopic topic, List<TopicPartition> partitions, int deleted) {

    private static final String NAME = "aged";
    private static final Map<String, String> CONFIG = Map.of(
            "retention.ms", "-1", "local.retention.bytes", "1", "segment.ms", "3600000", "file.delete.delay.ms", "100");

    /** Creates the topic on a single broker that runs Kafka's own manager. */
    static AgedTopic create(TestCluster cluster, int partitions, int deleted) {
        NewTopic wanted = new NewTopic(NAME, partitions, (short) 1).configs(CONFIG);
        Uuid id = Kafka.answer(cluster.admin().createTopics(List.of(wanted)).topicId(NAME), "creating " + NAME);
        TieredTopic topic = new TieredTopic(cluster, NAME, id);
        AgedTopic aged = new AgedTopic(
                topic, IntStream.range(0, partitions).mapToObj(topic::partition).toList(), deleted);
        if (deleted > 0) {
            aged.useUpOffsets();
            aged.writeHistory();
        }
        aged.tierOneRecord();
        return aged;
    }

    /** The offset of each partition's record that is only in the remote tier. */
    long tieredOffset() {
        return deleted;
    }

    /** The offset of each partition's record that is only on the broker's disk. */
    long localOffset() {
        return deleted + 1L;
    }

    static String value(TopicPartition partition, long offset) {
        return "record " + offset + " of " + partition;
    }

    /** Moves the logs past the deleted segments, so that the logs and their history agree. */
    private void useUpOffsets() {
        long time = daysAgo(2);
        try (Producer<String, String> producer = producer()) {
            for (TopicPartition partition : partitions) {
                for (int offset = 0; offset < deleted; offset++) {
                    // If a record is missing, the broker refuses the deletion below.
                    var unused = producer.send(new ProducerRecord<>(NAME, partition.partition(), time, null, ""));
                }
            }
        }
        Map<TopicPartition, RecordsToDelete> all = partitions.stream()
                .collect(Collectors.toMap(partition -> partition, partition -> RecordsToDelete.beforeOffset(deleted)));
        Kafka.answer(topic.cluster().admin().deleteRecords(all).all(), "deleting the old records");
    }

    private void writeHistory() {
        List<TopicIdPartition> withId = partitions.stream()
                .map(partition -> new TopicIdPartition(topic.id(), partition))
                .toList();
        try (TopicFiller filler = new TopicFiller(topic.cluster().bootstrapServers(), Batching.LARGE)) {
            filler.fillWithDeleted(withId, deleted);
        }
    }

    private void tierOneRecord() {
        // Each record begins a new segment, because it is more than segment.ms younger than the one before.
        append(tieredOffset(), daysAgo(1));
        append(localOffset(), daysAgo(0));
        awaitLocalSegments(List.of(tieredOffset(), localOffset()));
        Bench.step("tier a segment of each partition");
        topic.configure("remote.storage.enable", "true");
        awaitLocalSegments(List.of(localOffset()));
    }

    private static long daysAgo(int days) {
        return Instant.now().minus(Duration.ofDays(days)).toEpochMilli();
    }

    private void append(long offset, long time) {
        try (Producer<String, String> producer = producer()) {
            var sent = partitions.stream()
                    .map(partition -> producer.send(
                            new ProducerRecord<>(NAME, partition.partition(), time, null, value(partition, offset))))
                    .toList();
            producer.flush();
            sent.forEach(record -> Kafka.answer(record, "writing record " + offset));
        }
    }

    private void awaitLocalSegments(List<Long> baseOffsets) {
        Awaitility.await("every local log to have the segments " + baseOffsets)
                .atMost(Bench.LIMIT)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> partitions.stream()
                        .map(topic.cluster().broker(1)::baseOffsets)
                        .allMatch(baseOffsets::equals));
    }

    private Producer<String, String> producer() {
        // A broker takes minutes to create thousands of partitions.
        int patienceMs = (int) Bench.LIMIT.toMillis();
        Map<String, Object> config = Map.of(
                ProducerConfig.BOOTSTRAP_SERVERS_CONFIG,
                topic.cluster().bootstrapServers(),
                ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION,
                1,
                ProducerConfig.MAX_BLOCK_MS_CONFIG,
                patienceMs,
                ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG,
                patienceMs);
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }
}

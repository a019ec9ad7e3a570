package dev.shelfmark.bench;

import dev.shelfmark.compat.broker.Kafka;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.server.log.remote.metadata.storage.RemoteLogMetadataTopicPartitioner;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.jspecify.annotations.Nullable;

/** Writes segment events to Kafka's metadata topic, with Kafka's own serialisation and partitioning. */
final class TopicFiller implements AutoCloseable {

    static final String TOPIC = "__remote_log_metadata";
    static final int PARTITIONS = 50;

    private static final List<RemoteLogSegmentState> LATER_STATES = List.of(
            RemoteLogSegmentState.COPY_SEGMENT_FINISHED,
            RemoteLogSegmentState.DELETE_SEGMENT_STARTED,
            RemoteLogSegmentState.DELETE_SEGMENT_FINISHED);

    private final RemoteLogMetadataSerde serde = new RemoteLogMetadataSerde();
    private final RemoteLogMetadataTopicPartitioner partitioner = new RemoteLogMetadataTopicPartitioner(PARTITIONS);
    private final Producer<byte[], byte[]> producer;
    private volatile @Nullable Exception failure;

    /** How records are put into batches. */
    enum Batching {
        /** As brokers write them. */
        ONE_RECORD_EACH,
        /** Much faster to write. The topic is also smaller, and Kafka's default replays it faster. */
        LARGE
    }

    TopicFiller(String bootstrapServers, Batching batching) {
        boolean batched = batching == Batching.LARGE;
        Map<String, Object> config = new HashMap<>();
        config.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers);
        config.put(ProducerConfig.LINGER_MS_CONFIG, batched ? 50 : 0);
        config.put(ProducerConfig.BATCH_SIZE_CONFIG, batched ? 128 * 1024 : 0);
        // One request at a time keeps the order despite retries while a new topic elects its leaders.
        config.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, false);
        config.put(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1);
        producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    }

    /** Creates the topic as Kafka's default does. */
    static void create(Admin admin) {
        NewTopic topic = new NewTopic(TOPIC, PARTITIONS, (short) 1)
                .configs(Map.of("retention.ms", "-1", "cleanup.policy", "delete"));
        Kafka.answer(admin.createTopics(List.of(topic)).all(), "creating " + TOPIC);
    }

    /** Writes all events of a layout, advancing its partitions together. */
    void fill(Layout layout) {
        List<TopicIdPartition> partitions = layout.all();
        for (long segment = 0; segment < (long) layout.deleted() + layout.live(); segment++) {
            for (TopicIdPartition partition : partitions) {
                send(partition, layout.segment(partition, segment, RemoteLogSegmentState.COPY_SEGMENT_STARTED));
                send(partition, layout.update(partition, segment, RemoteLogSegmentState.COPY_SEGMENT_FINISHED));
                long expired = segment - layout.live();
                if (expired >= 0) {
                    send(partition, layout.update(partition, expired, RemoteLogSegmentState.DELETE_SEGMENT_STARTED));
                    send(partition, layout.update(partition, expired, RemoteLogSegmentState.DELETE_SEGMENT_FINISHED));
                }
            }
        }
        flush();
    }

    /** Writes the upload and the deletion of each partition's first offsets, as one segment each in leader epoch 0. */
    void fillWithDeleted(List<TopicIdPartition> partitions, int segments) {
        SplittableRandom random = new SplittableRandom(1);
        for (long offset = 0; offset < segments; offset++) {
            long time = Layout.timestampMs(offset);
            for (TopicIdPartition partition : partitions) {
                var id = new RemoteLogSegmentId(partition, new Uuid(random.nextLong(), random.nextLong()));
                send(
                        partition,
                        new RemoteLogSegmentMetadata(
                                id, offset, offset, time, Layout.BROKER, time, Layout.BYTES, Map.of(0, offset)));
                for (RemoteLogSegmentState state : LATER_STATES) {
                    send(
                            partition,
                            new RemoteLogSegmentMetadataUpdate(id, time, Optional.empty(), state, Layout.BROKER));
                }
            }
        }
        flush();
    }

    private void flush() {
        producer.flush();
        Exception failed = failure;
        if (failed != null) {
            throw new IllegalStateException("writing to " + TOPIC + " failed", failed);
        }
    }

    private void send(TopicIdPartition partition, RemoteLogMetadata event) {
        var unused = producer.send(
                new ProducerRecord<>(TOPIC, partitioner.metadataPartition(partition), null, serde.serialize(event)),
                (written, failed) -> {
                    if (failed != null) {
                        failure = failed;
                    }
                });
    }

    @Override
    public void close() {
        producer.close();
    }
}

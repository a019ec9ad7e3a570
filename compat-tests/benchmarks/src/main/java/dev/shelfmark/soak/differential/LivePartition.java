package dev.shelfmark.soak.differential;

import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.soak.differential.TopicOperations.Delivery;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Writes numbered records to a partition of a real cluster, and finds out which of them a consumer still gets. */
final class LivePartition {

    /** A batch of one record without a key is 70 bytes larger than the record's value. */
    private static final int VALUE_BYTES = TopicOperations.RECORD_BYTES - 70;

    private static final Duration STUCK = Duration.ofSeconds(20);
    private static final Duration POLL = Duration.ofMillis(500);

    /** Stands in the place of the number in a record that an unclean election will discard. */
    private static final int DOOMED = -1;

    /** The settings of a consumer that gets only committed records, and is told if its offset is out of range. */
    private static final Map<String, Object> STRICT = Map.of(
            ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed", ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");

    private final TestCluster cluster;
    private final TopicPartition partition;

    /** The offset of each record. */
    private final List<Long> offsets = new ArrayList<>();

    private final BitSet aborted = new BitSet();
    private final BitSet excused = new BitSet();

    LivePartition(TestCluster cluster, TopicPartition partition) {
        this.cluster = cluster;
        this.partition = partition;
    }

    TopicPartition id() {
        return partition;
    }

    long offsetOf(int record) {
        return offsets.get(record);
    }

    /** Returns the number of records below an offset, which is also the number of the first record from there on. */
    int recordsBelow(long offset) {
        return (int) offsets.stream().filter(each -> each < offset).count();
    }

    int records() {
        return offsets.size();
    }

    /** Returns the numbers of the records in aborted transactions. */
    BitSet aborted() {
        return (BitSet) aborted.clone();
    }

    /** Returns the numbers of the records that were lost before a migration, or whose loss its operator has accepted. */
    BitSet excused() {
        return (BitSet) excused.clone();
    }

    void excuse(long firstOffset, long lastOffset) {
        excused.set(recordsBelow(firstOffset), recordsBelow(lastOffset + 1));
    }

    void excuseWhatIsNotServed() {
        BitSet lost = served(0);
        lost.flip(0, offsets.size());
        excused.or(lost);
    }

    long logStartOffset() {
        return offset(OffsetSpec.earliest());
    }

    long localStartOffset() {
        return offset(OffsetSpec.earliestLocal());
    }

    private long offset(OffsetSpec spec) {
        return Patience.answer(
                        "listing the offsets of " + partition,
                        () -> cluster.admin()
                                .listOffsets(Map.of(partition, spec))
                                .partitionResult(partition))
                .offset();
    }

    void produce(int count, int ageDays, Delivery delivery) {
        int first = offsets.size();
        KafkaProducer<byte[], byte[]> producer = producer(delivery);
        try {
            if (delivery != Delivery.PLAIN) {
                producer.initTransactions();
                producer.beginTransaction();
            }
            offsets.addAll(
                    send(producer, IntStream.range(first, first + count).boxed().toList(), ageDays));
            if (delivery == Delivery.COMMITTED) {
                producer.commitTransaction();
            } else if (delivery == Delivery.ABORTED) {
                producer.abortTransaction();
                aborted.set(first, first + count);
            }
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    void produceDoomed(int count, int ageDays) {
        try (KafkaProducer<byte[], byte[]> producer = producer(Delivery.PLAIN)) {
            send(producer, Collections.nCopies(count, DOOMED), ageDays);
        }
    }

    /** Writes a record with each of the numbers, and returns their offsets. */
    private List<Long> send(KafkaProducer<byte[], byte[]> producer, List<Integer> numbers, int ageDays) {
        long timestamp = System.currentTimeMillis() - Duration.ofDays(ageDays).toMillis();
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (int number : numbers) {
            byte[] value = ByteBuffer.allocate(VALUE_BYTES).putInt(number).array();
            sent.add(producer.send(
                    new ProducerRecord<>(partition.topic(), partition.partition(), timestamp, null, value)));
        }
        return sent.stream()
                .map(each -> Concurrently.result(each, "producing to " + partition, Patience.LIMIT)
                        .offset())
                .toList();
    }

    private KafkaProducer<byte[], byte[]> producer(Delivery delivery) {
        int limit = (int) Patience.LIMIT.toMillis();
        Map<String, Object> config = new HashMap<>();
        config.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, cluster.bootstrapServers());
        // Each record is a batch of its own, so that the size of the log is known.
        config.put(ProducerConfig.BATCH_SIZE_CONFIG, 0);
        config.put(ProducerConfig.LINGER_MS_CONFIG, 0);
        // A broker accepts any sequence number from a producer that it does not know, so retries could overtake.
        config.put(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1);
        config.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, limit);
        config.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, limit);
        config.put(ProducerConfig.ENABLE_METRICS_PUSH_CONFIG, false);
        if (delivery != Delivery.PLAIN) {
            config.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, partition.toString());
            config.put(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG, 2 * limit);
        }
        return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    }

    /**
     * Returns the numbers of the records that a consumer of committed records gets, from this record on. The consumer skips
     * offsets that are out of range, and continues on the broker's disk if it is stuck in the remote tier.
     */
    BitSet served(int firstRecord) {
        BitSet served = new BitSet();
        if (firstRecord >= offsets.size()) {
            return served;
        }
        long last = offsets.get(offsets.size() - 1);
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(STRICT)) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, Math.max(offsets.get(firstRecord), logStartOffset()));
            while (consumer.position(partition) <= last) {
                long position = consumer.position(partition);
                if (!Patience.until(STUCK, Duration.ZERO, () -> advances(consumer, served))) {
                    long localStart = localStartOffset();
                    consumer.seek(partition, localStart > position ? localStart : last + 1);
                }
            }
        }
        return served;
    }

    private boolean advances(KafkaConsumer<byte[], byte[]> consumer, BitSet served) {
        long position = consumer.position(partition);
        try {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                int number = ByteBuffer.wrap(record.value()).getInt();
                if (number != DOOMED) {
                    served.set(number);
                }
            }
        } catch (OffsetOutOfRangeException e) {
            consumer.seek(partition, consumer.position(partition) + 1);
        }
        return consumer.position(partition) > position;
    }

    /** Reads from the log start offset for a while, whatever comes, so that the broker has recently served the partition. */
    void consume(int broker, Duration length) {
        try (KafkaConsumer<byte[], byte[]> consumer = ordinaryConsumer(broker)) {
            Patience.until(length, Duration.ZERO, () -> isAtEnd(consumer.poll(POLL)));
        }
    }

    /**
     * Returns whether an ordinary consumer in a broker's rack gets from the start of the log to its end. The consumer is stuck if
     * it gets no further than before, which includes being sent back to the start again and again.
     */
    boolean reachesEnd(int broker) {
        AtomicLong furthest = new AtomicLong(-1);
        try (KafkaConsumer<byte[], byte[]> consumer = ordinaryConsumer(broker)) {
            while (furthest.get() < offsets.get(offsets.size() - 1)) {
                long before = furthest.get();
                boolean advances = Patience.until(STUCK, Duration.ZERO, () -> {
                    ConsumerRecords<byte[], byte[]> unused = consumer.poll(POLL);
                    return furthest.accumulateAndGet(consumer.position(partition) - 1, Math::max) > before;
                });
                if (!advances) {
                    return false;
                }
            }
        }
        return true;
    }

    private boolean isAtEnd(ConsumerRecords<byte[], byte[]> records) {
        return records.records(partition).stream()
                .anyMatch(record -> record.offset() >= offsets.get(offsets.size() - 1));
    }

    private KafkaConsumer<byte[], byte[]> ordinaryConsumer(int broker) {
        KafkaConsumer<byte[], byte[]> consumer = consumer(Map.of(
                ConsumerConfig.AUTO_OFFSET_RESET_CONFIG,
                "earliest",
                ConsumerConfig.CLIENT_RACK_CONFIG,
                TestCluster.rackOf(broker)));
        consumer.assign(List.of(partition));
        return consumer;
    }

    private KafkaConsumer<byte[], byte[]> consumer(Map<String, Object> settings) {
        Map<String, Object> config = new HashMap<>(settings);
        config.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, cluster.bootstrapServers());
        config.put(ConsumerConfig.ENABLE_METRICS_PUSH_CONFIG, false);
        return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }
}

package dev.shelfmark.compat.broker;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * Writes records to one partition and remembers their offsets. It then verifies that a consumer gets exactly these
 * records, in order, and none that was aborted.
 */
public final class Ledger implements AutoCloseable {

    private static final Duration READ_LIMIT = Duration.ofSeconds(90);
    private static final Duration POLL = Duration.ofMillis(500);
    private static final String PADDING = "·".repeat(20);

    private final TieredTopic topic;
    private final TopicPartition partition;
    private final NavigableMap<Long, Integer> committed = new TreeMap<>();
    private KafkaProducer<String, String> producer;
    private @Nullable KafkaProducer<String, String> transactions;
    private int written;

    /**
     * The result of a verification.
     *
     * @param records the number of records read, all correct
     * @param untilFirst the time from the consumer's start to the first record
     */
    public record Reading(int records, Duration untilFirst) {}

    /** A ledger of one partition of a topic. */
    public Ledger(TieredTopic topic, int partition) {
        this.topic = topic;
        this.partition = topic.partition(partition);
        this.producer = new KafkaProducer<>(producerConfig());
    }

    /** The number of records written and not aborted. */
    public int size() {
        return committed.size();
    }

    /** Writes records and waits until all in-sync replicas have them. */
    public Ledger write(int count) {
        return write(count, null);
    }

    /** Writes records with a timestamp, in milliseconds since the epoch. */
    public Ledger write(int count, @Nullable Long timestamp) {
        committed.putAll(send(producer, count, timestamp));
        return this;
    }

    /** Writes records in a transaction and commits it. */
    public Ledger commit(int count) {
        KafkaProducer<String, String> transactional = transactional();
        transactional.beginTransaction();
        Map<Long, Integer> sent = send(transactional, count, null);
        transactional.commitTransaction();
        committed.putAll(sent);
        return this;
    }

    /** Writes records in a transaction and aborts it. */
    public Ledger abort(int count) {
        KafkaProducer<String, String> transactional = transactional();
        transactional.beginTransaction();
        send(transactional, count, null);
        transactional.abortTransaction();
        return this;
    }

    /** Notes that the cluster has lost all records from an offset on. Starts new producers. */
    public void lost(long from) {
        committed.tailMap(from, true).clear();
        close();
        producer = new KafkaProducer<>(producerConfig());
        transactions = null;
    }

    private KafkaProducer<String, String> transactional() {
        if (transactions == null) {
            Map<String, Object> config = producerConfig();
            config.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, "ledger-of-" + partition);
            transactions = new KafkaProducer<>(config);
            transactions.initTransactions();
        }
        return transactions;
    }

    private Map<Long, Integer> send(KafkaProducer<String, String> through, int count, @Nullable Long timestamp) {
        Map<Integer, Future<RecordMetadata>> sent = new HashMap<>();
        for (int i = 0; i < count; i++, written++) {
            sent.put(
                    written,
                    through.send(new ProducerRecord<>(
                            partition.topic(), partition.partition(), timestamp, key(written), value(written))));
        }
        through.flush();
        Map<Long, Integer> acknowledged = new HashMap<>();
        sent.forEach((number, metadata) -> acknowledged.put(
                Kafka.answer(metadata, "writing record " + number + " to " + partition)
                        .offset(),
                number));
        if (acknowledged.size() != count) {
            throw new IllegalStateException("several records of " + partition + " were acknowledged with one offset");
        }
        return acknowledged;
    }

    /** Reads everything from offset 0 and compares. */
    public Reading verify() {
        return verify(0, "read_uncommitted");
    }

    /** Reads everything that is committed from offset 0 and compares. */
    public Reading verifyCommitted() {
        return verify(0, "read_committed");
    }

    /**
     * Reads everything from an offset on and compares.
     *
     * @throws AssertionError when a record is missing, wrong or not expected
     * @throws org.apache.kafka.clients.consumer.OffsetOutOfRangeException when the broker says that the offset is not there
     */
    public Reading verify(long from, String isolation) {
        long begun = System.nanoTime();
        long first = begun;
        List<Map.Entry<Long, Integer>> expected =
                new ArrayList<>(committed.tailMap(from, true).entrySet());
        int seen = 0;
        try (KafkaConsumer<String, String> consumer = consumer(from, isolation)) {
            long end = consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L);
            while (consumer.position(partition) < end) {
                if (System.nanoTime() - begun > READ_LIMIT.toNanos()) {
                    throw new AssertionError("read " + seen + " of " + expected.size() + " records of " + partition
                            + " within " + READ_LIMIT + "; position " + consumer.position(partition) + " of " + end);
                }
                for (ConsumerRecord<String, String> record : consumer.poll(POLL)) {
                    first = seen == 0 ? System.nanoTime() : first;
                    check(record, expected, seen++);
                }
            }
        }
        if (seen != expected.size()) {
            throw new AssertionError("only " + seen + " of " + expected.size() + " records of " + partition
                    + " are there; the first missing is at offset "
                    + expected.get(seen).getKey());
        }
        return new Reading(seen, Duration.ofNanos(first - begun));
    }

    /**
     * Polls from an offset for a fixed time, whether or not records arrive.
     *
     * @return the number of records read, all correct
     * @throws org.apache.kafka.clients.consumer.OffsetOutOfRangeException if the broker rejects the offset
     */
    public int attempt(long from, Duration duration) {
        long end = System.nanoTime() + duration.toNanos();
        List<Map.Entry<Long, Integer>> expected =
                new ArrayList<>(committed.tailMap(from, true).entrySet());
        int seen = 0;
        try (KafkaConsumer<String, String> consumer = consumer(from, "read_uncommitted")) {
            while (System.nanoTime() < end) {
                for (ConsumerRecord<String, String> record : consumer.poll(POLL)) {
                    check(record, expected, seen++);
                }
            }
        }
        return seen;
    }

    private void check(ConsumerRecord<String, String> record, List<Map.Entry<Long, Integer>> expected, int index) {
        if (index >= expected.size()) {
            throw new AssertionError("unexpected record at offset " + record.offset() + " of " + partition);
        }
        Map.Entry<Long, Integer> next = expected.get(index);
        int number = next.getValue();
        if (record.offset() != next.getKey()
                || !record.key().equals(key(number))
                || !record.value().equals(value(number))) {
            throw new AssertionError("expected record " + number + " at offset " + next.getKey() + " of " + partition
                    + ", got offset " + record.offset() + ", key " + record.key() + ", value " + record.value());
        }
    }

    private static String key(int number) {
        return "key-" + number;
    }

    private String value(int number) {
        return "record " + number + " of " + partition + " " + Integer.toHexString(number * 0x9E3779B1) + PADDING;
    }

    private Map<String, Object> producerConfig() {
        Map<String, Object> config = new HashMap<>();
        config.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, topic.cluster().bootstrapServers());
        config.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, StringSerializer.class);
        config.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, StringSerializer.class);
        config.put(ProducerConfig.ACKS_CONFIG, "all");
        config.put(ProducerConfig.BATCH_SIZE_CONFIG, TopicSpec.SEGMENT_BYTES / 4);
        // A new leader may refuse the first batch and take the second. The first is then out of order for good.
        config.put(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1);
        config.put(ProducerConfig.LINGER_MS_CONFIG, 5);
        config.put(ProducerConfig.RECONNECT_BACKOFF_MAX_MS_CONFIG, 200);
        return config;
    }

    private KafkaConsumer<String, String> consumer(long from, String isolation) {
        Map<String, Object> config = new HashMap<>();
        config.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, topic.cluster().bootstrapServers());
        config.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, StringDeserializer.class);
        config.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, StringDeserializer.class);
        config.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, isolation);
        // An offset reset would hide a loss.
        config.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
        config.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
        config.put(ConsumerConfig.RECONNECT_BACKOFF_MAX_MS_CONFIG, 200);
        KafkaConsumer<String, String> consumer = new KafkaConsumer<>(config);
        consumer.assign(List.of(partition));
        consumer.seek(partition, from);
        return consumer;
    }

    @Override
    public void close() {
        producer.close(Duration.ofSeconds(5));
        if (transactions != null) {
            transactions.close(Duration.ofSeconds(5));
        }
    }
}

package dev.shelfmark.compat.outages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Consumers that wait for the database overflow Kafka's queue of remote reads, unless it has the length that we advise. */
@Tag("long-plugin")
class ReadQueueBrokerTest {

    private static final int PARTITIONS = 48;
    private static final int CONSUMERS = 5;
    private static final String REFUSED = "Error occurred while reading the remote data";
    private static final String OVERFLOWED = "Unable to fetch data from remote storage";

    @Test
    void theAdvisedLengthHasRoomForWaitingConsumers() {
        try (SingleBroker single =
                new SingleBroker(JdbcCatalogue::start, Map.of("remote.log.reader.max.pending.tasks", "2000"))) {
            single.catalogue().register(single.cluster().clusterId());
            single.run(() -> {
                TieredTopic topic = tieredTopic(single);
                single.catalogue().stop();

                // A broker that has restarted has nothing in memory.
                single.cluster().restart(single.broker());
                consumeUntil(topic, () -> single.broker().logLines(REFUSED).size() > 4 * CONSUMERS * PARTITIONS);
                assertThat(single.broker().logLines(OVERFLOWED)).isEmpty();

                single.broker().unset("remote.log.reader.max.pending.tasks");
                single.cluster().restart(single.broker());
                consumeUntil(topic, () -> !single.broker().logLines(OVERFLOWED).isEmpty());
            });
        }
    }

    private static TieredTopic tieredTopic(SingleBroker single) {
        TieredTopic topic = single.cluster().create(TopicSpec.named("wide", 1).partitions(PARTITIONS));
        for (int partition = 0; partition < PARTITIONS; partition++) {
            try (Ledger ledger = new Ledger(topic, partition)) {
                ledger.write(60);
            }
        }
        IntStream.range(0, PARTITIONS).forEach(topic::awaitTiered);
        return topic;
    }

    private static void consumeUntil(TieredTopic topic, BooleanSupplier condition) {
        List<TopicPartition> partitions =
                IntStream.range(0, PARTITIONS).mapToObj(topic::partition).toList();
        List<KafkaConsumer<byte[], byte[]>> consumers = new ArrayList<>();
        try {
            while (consumers.size() < CONSUMERS) {
                KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(
                        Map.<String, Object>copyOf(topic.cluster().clientSettings()),
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer());
                consumers.add(consumer);
                consumer.assign(partitions);
                partitions.forEach(partition -> consumer.seek(partition, 0));
            }
            Awaitility.await().pollInSameThread().atMost(Duration.ofMinutes(3)).until(() -> {
                consumers.forEach(consumer ->
                        assertThat(consumer.poll(Duration.ofMillis(50))).isEmpty());
                return condition.getAsBoolean();
            });
        } finally {
            consumers.forEach(KafkaConsumer::close);
        }
    }
}

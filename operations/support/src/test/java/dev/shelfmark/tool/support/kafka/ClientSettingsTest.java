package dev.shelfmark.tool.support.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Which settings reach Kafka's clients from a file that was written for another application. */
final class ClientSettingsTest {

    /** The settings of each client that the test's thread has created. */
    private static final ThreadLocal<List<Map<String, Object>>> CREATED = ThreadLocal.withInitial(ArrayList::new);

    /** A client shows its settings only to its plugins. */
    public static final class Witness implements MetricsReporter {
        @Override
        public void configure(Map<String, ?> settings) {
            CREATED.get().add(Map.copyOf(settings));
        }

        @Override
        public void init(List<KafkaMetric> metrics) {}

        @Override
        public void metricChange(KafkaMetric metric) {}

        @Override
        public void metricRemoval(KafkaMetric metric) {}

        @Override
        public void close() {}
    }

    @AfterEach
    void forget() {
        CREATED.remove();
    }

    private static KafkaConnection connection(Map<String, String> file) {
        Properties settings = new Properties();
        settings.putAll(file);
        settings.setProperty("metric.reporters", Witness.class.getName());
        return new KafkaConnection("127.0.0.1:1", settings);
    }

    @Test
    void theAdminClientAndTheProducerKeepKafkasRetries() {
        KafkaConnection connection = connection(Map.of("retries", "0"));

        connection.admin().close(Duration.ZERO);
        connection.producer(Duration.ZERO).close(Duration.ZERO);

        assertThat(CREATED.get()).hasSize(2).noneMatch(settings -> settings.containsKey("retries"));
    }

    @Test
    void writesToTheMetadataTopicIgnoreTheFilesTuning() {
        Map<String, String> tuning = Map.of(
                "max.block.ms", "0",
                "max.request.size", "100",
                "buffer.memory", "100",
                "batch.size", "100000000",
                "linger.ms", "600000",
                "compression.type", "gzip");

        try (Brokers brokers = new KafkaBrokers(connection(tuning), line -> {})) {
            CREATED.get().clear();
            brokers.metadataTopic().write(writer -> {});
        }

        assertThat(CREATED.get()).hasSize(1);
        tuning.forEach((key, value) -> assertThat(CREATED.get().get(0)).doesNotContainEntry(key, value));
    }
}

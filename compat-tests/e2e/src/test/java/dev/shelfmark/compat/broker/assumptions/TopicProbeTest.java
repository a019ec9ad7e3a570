package dev.shelfmark.compat.broker.assumptions;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.plugin.bridge.KafkaTopicProbe;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.metrics.JmxReporter;
import org.junit.jupiter.api.Test;

/** The probe needs the configuration class of Kafka's own manager, which the plugin's module lacks. */
final class TopicProbeTest {
    private static final String CLIENT = "remote.log.metadata.common.client.";
    private static final List<Map<String, ?>> CREATED = new ArrayList<>();

    /** Records a client's settings, and stops the client so that the probe does not wait for a broker. */
    public static final class Witness extends JmxReporter {
        @Override
        public void configure(Map<String, ?> settings) {
            CREATED.add(settings);
            throw new IllegalStateException("seen enough");
        }
    }

    @Test
    void theProbeKeepsKafkasRetries() {
        Map<String, Object> broker = Map.ofEntries(
                Map.entry("broker.id", 1),
                Map.entry("log.dir", "unused"),
                Map.entry(CLIENT + "bootstrap.servers", "127.0.0.1:1"),
                Map.entry(CLIENT + "metric.reporters", Witness.class.getName()),
                Map.entry(CLIENT + "retries", "0"));

        new KafkaTopicProbe().probe(broker, TopicProbeTest.class.getClassLoader());

        assertThat(CREATED).hasSize(1).noneMatch(settings -> settings.containsKey("retries"));
    }
}

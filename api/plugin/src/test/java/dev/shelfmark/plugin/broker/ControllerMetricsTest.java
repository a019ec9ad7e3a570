package dev.shelfmark.plugin.broker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.common.metrics.Gauge;
import org.apache.kafka.common.metrics.JmxReporter;
import org.apache.kafka.common.metrics.KafkaMetricsContext;
import org.apache.kafka.common.metrics.MetricConfig;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Time;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Which of Kafka's MBeans are read. Runs alone, because every plugin in this JVM would see them. */
@Isolated
final class ControllerMetricsTest {

    private static final Map<String, String> METADATA_LOG_END =
            Map.of("name", "LogEndOffset", "topic", "__cluster_metadata", "partition", "0");

    private final Metrics server = inJmx("kafka.server");
    private final Metrics logs = inJmx("kafka.log");

    private static Metrics inJmx(String domain) {
        return new Metrics(
                new MetricConfig(), List.of(new JmxReporter()), Time.SYSTEM, new KafkaMetricsContext(domain));
    }

    private static void publish(Metrics domain, String type, Map<String, String> tags, String attribute, long value) {
        domain.addMetric(domain.metricName(attribute, type, tags), (Gauge<Long>) (config, now) -> value);
    }

    @AfterEach
    void unpublish() {
        server.close();
        logs.close();
    }

    @Test
    void countsTheAnswersToHeartbeatsRatherThanTheRequests() {
        publish(server, "heartbeat-metrics", Map.of("BrokerId", "7"), "request-total", 20);
        publish(server, "heartbeat-metrics", Map.of("BrokerId", "7"), "response-total", 12);

        assertThat(ControllerMetrics.read(7).answeredHeartbeats()).hasValue(12);
    }

    @Test
    void prefersAppliedRecordsToFetchedOnes() {
        publish(logs, "Log", METADATA_LOG_END, "Value", 50);
        publish(server, "broker-metadata-metrics", Map.of(), "last-applied-record-offset", 40);

        assertThat(ControllerMetrics.read(7).metadataOffset()).hasValue(40);
    }

    @Test
    void readsTheEndOfTheMetadataLogWithoutKafkasJmxReporter() {
        publish(logs, "Log", METADATA_LOG_END, "Value", 50);

        assertThat(ControllerMetrics.read(7))
                .isEqualTo(new ControllerMetrics(OptionalLong.of(50), OptionalLong.empty(), false));
    }
}

package dev.shelfmark;

import org.apache.kafka.common.metrics.Monitorable;
import org.apache.kafka.common.metrics.PluginMetrics;

/**
 * Also publishes the metrics among the broker's own (KIP-877). It needs Kafka 4.1 or newer, and the plugin on the
 * broker's own class path: with {@code remote.log.metadata.manager.class.path} set, brokers do not pass their metrics
 * to the plugin. The metrics are available through JMX in any case.
 */
public final class MonitorableCatalogueRemoteLogMetadataManager extends CatalogueRemoteLogMetadataManager
        implements Monitorable {

    /** Called by the broker, which then calls {@link #configure}. */
    public MonitorableCatalogueRemoteLogMetadataManager() {}

    @Override
    public void withPluginMetrics(PluginMetrics metrics) {
        plugin().metrics()
                .publishTo((metric, gauge) -> metrics.addMetric(
                        metrics.metricName(metric.name(), metric.description(), metric.tags()), gauge));
    }
}

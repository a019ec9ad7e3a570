package dev.shelfmark;

import org.apache.kafka.common.metrics.Monitorable;
import org.apache.kafka.common.metrics.PluginMetrics;

/**
 * A variant of the plugin that also publishes its metrics among the broker's own (KIP-877). It needs Kafka 4.1 or
 * newer. The plugin must be on the broker's own class path, because brokers do not pass their metrics to a plugin that
 * is loaded from {@code remote.log.metadata.manager.class.path}. The metrics are available through JMX in any case.
 */
public final class MonitorableCatalogueRemoteLogMetadataManager extends CatalogueRemoteLogMetadataManager
        implements Monitorable {

    public MonitorableCatalogueRemoteLogMetadataManager() {}

    @Override
    public void withPluginMetrics(PluginMetrics metrics) {
        plugin().metrics()
                .publishTo((metric, gauge) -> metrics.addMetric(
                        metrics.metricName(metric.name(), metric.description(), metric.tags()), gauge));
    }
}

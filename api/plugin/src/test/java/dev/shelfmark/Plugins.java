package dev.shelfmark;

import dev.shelfmark.plugin.bridge.TopicProbe;
import dev.shelfmark.plugin.config.PluginEnvironment;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.kafka.common.metrics.Gauge;

/** Creates plugins for tests of a migration that have no Kafka cluster. */
public final class Plugins {

    private Plugins() {}

    /** Creates a plugin whose probes of the metadata topic have these results. */
    public static CatalogueRemoteLogMetadataManager probing(Supplier<TopicProbe.Result> results) {
        return probing(results, new DirectReads());
    }

    /** Returns the current metrics, with names such as {@code calls-total[lookup]}. */
    public static Map<String, Double> metrics(CatalogueRemoteLogMetadataManager broker) {
        Map<String, Gauge<?>> gauges = new ConcurrentHashMap<>();
        broker.plugin()
                .metrics()
                .publishTo((metric, gauge) -> gauges.put(
                        metric.name()
                                + (metric.tags().isEmpty() ? "" : metric.tags().values()),
                        gauge));
        Map<String, Double> values = new TreeMap<>();
        gauges.forEach((name, gauge) -> values.put(name, ((Number) gauge.value(null, 0)).doubleValue()));
        return values;
    }

    /** Same as {@link #probing(Supplier)}, in an environment of the test. */
    public static CatalogueRemoteLogMetadataManager probing(
            Supplier<TopicProbe.Result> results, PluginEnvironment environment) {
        return new CatalogueRemoteLogMetadataManager((settings, loader) -> results.get(), environment);
    }
}

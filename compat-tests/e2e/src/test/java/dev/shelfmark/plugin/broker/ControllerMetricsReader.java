package dev.shelfmark.plugin.broker;

import java.util.Map;

/** Lets a test that runs inside a broker read the metrics of its controller with the plugin's own code, which is not public. */
public final class ControllerMetricsReader {
    public static final String OFFSET = "last-applied-record-offset";
    public static final String LOG_END = "metadata-LogEndOffset";
    public static final String ANSWERS = "response-total";

    private ControllerMetricsReader() {}

    /** Returns the metrics by their names, with -1 for a metric that is missing. */
    public static Map<String, Long> read(int brokerId) {
        ControllerMetrics metrics = ControllerMetrics.read(brokerId);
        return Map.of(
                OFFSET,
                // Read directly, because the plugin's fallback would conceal that Kafka has dropped this metric.
                Jmx.read(ControllerMetrics.METADATA_MBEAN, OFFSET).orElse(-1),
                LOG_END,
                ControllerMetrics.METADATA_LOG.logEndOffset().orElse(-1),
                ANSWERS,
                metrics.answeredHeartbeats().orElse(-1));
    }
}

package dev.shelfmark.plugin.broker;

import java.util.OptionalLong;

/**
 * What a broker has heard from its controller so far. A value is empty with ZooKeeper, or if JMX does not show it.
 *
 * @param metadataOffset changes whenever metadata records arrive
 * @param answeredHeartbeats also counts errors, so an answer does not prove that the broker still leads anything
 * @param isStopping whether the broker has been told to stop
 */
public record ControllerMetrics(OptionalLong metadataOffset, OptionalLong answeredHeartbeats, boolean isStopping) {

    static final String METADATA_MBEAN = "kafka.server:type=broker-metadata-metrics";
    static final String HEARTBEAT_MBEAN = "kafka.server:type=heartbeat-metrics";

    /**
     * Unlike the two MBeans above, a log's metrics are there without {@code JmxReporter}. They are only the second choice,
     * because the log also grows while the broker does not act on the records.
     */
    static final LogMetrics METADATA_LOG = new LogMetrics("__cluster_metadata", 0);

    public static ControllerMetrics read(int brokerId) {
        OptionalLong applied = Jmx.read(METADATA_MBEAN, "last-applied-record-offset");
        return new ControllerMetrics(
                applied.isPresent() ? applied : METADATA_LOG.logEndOffset(),
                Jmx.read(HEARTBEAT_MBEAN + ",BrokerId=" + brokerId, "response-total"),
                Jmx.isJvmShuttingDown());
    }

    boolean isAnyMissing() {
        return metadataOffset.isEmpty() || answeredHeartbeats.isEmpty();
    }
}

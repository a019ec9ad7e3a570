package dev.shelfmark.plugin.broker;

import java.util.OptionalLong;

/**
 * What a broker has heard from its controller so far. A value is empty with ZooKeeper, or if a JMX filter hides it.
 *
 * @param appliedOffset the offset of the last metadata record that the broker has acted on
 * @param answeredHeartbeats also counts errors, so an answer does not prove that the broker still leads anything
 */
record ControllerMetrics(OptionalLong appliedOffset, OptionalLong answeredHeartbeats) {

    static final String METADATA_MBEAN = "kafka.server:type=broker-metadata-metrics";

    static ControllerMetrics read(int brokerId) {
        return new ControllerMetrics(
                Jmx.read(METADATA_MBEAN, "last-applied-record-offset"),
                Jmx.read("kafka.server:type=heartbeat-metrics,BrokerId=" + brokerId, "response-total"));
    }
}

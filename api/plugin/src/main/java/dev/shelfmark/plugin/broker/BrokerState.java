package dev.shelfmark.plugin.broker;

/** Reads from Kafka's metrics how far this broker has started. */
public final class BrokerState {
    private static final String MBEAN = "kafka.server:type=KafkaServer,name=BrokerState";
    private static final int STARTING = 1;

    private BrokerState() {}

    /**
     * Whether the broker is still waiting for the controller, which registers no second process under the same id. Kafka
     * announces partitions even then. Returns false if a JMX filter hides the metric.
     */
    public static boolean isStarting() {
        return Jmx.read(MBEAN, "Value").orElse(-1) == STARTING;
    }
}

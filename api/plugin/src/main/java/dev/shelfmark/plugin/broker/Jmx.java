package dev.shelfmark.plugin.broker;

import java.lang.management.ManagementFactory;
import java.util.OptionalLong;
import javax.management.JMException;
import javax.management.ObjectName;

/** Reads the metrics of the broker in this JVM. */
final class Jmx {

    private Jmx() {}

    /** Returns a numeric attribute, or empty if Kafka lacks it or a JMX filter hides it. */
    static OptionalLong read(String mbean, String attribute) {
        try {
            Object value = ManagementFactory.getPlatformMBeanServer().getAttribute(new ObjectName(mbean), attribute);
            return value instanceof Number number ? OptionalLong.of(number.longValue()) : OptionalLong.empty();
        } catch (JMException hidden) {
            return OptionalLong.empty();
        }
    }

    /**
     * Whether a metric may be missing only because the broker is stopping. One of Kafka's shutdown hooks removes the logs'
     * metrics from JMX while another is still stopping the broker.
     */
    static boolean isJvmShuttingDown() {
        try {
            // Java reveals a shutdown only by refusing to change its hooks.
            Runtime.getRuntime().removeShutdownHook(Thread.currentThread());
            return false;
        } catch (IllegalStateException shutdownInProgress) {
            return true;
        }
    }
}

package dev.shelfmark.plugin.broker;

import java.lang.management.ManagementFactory;
import java.util.OptionalLong;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * Kafka's metrics of a log. They carry only the partition's name, and stay with the first log that the broker loaded
 * under that name. That may be the stray or deleted log of an earlier topic, whose values never change again.
 */
record LogMetrics(String topic, int partition) {

    private static final String MBEANS = "kafka.log:type=Log,name=";
    static final String LOG_START_MBEAN = MBEANS + "LogStartOffset";

    /** How much of a log is on the broker's disk. */
    record Size(long segments, long bytes) {}

    /** Returns the log start offset, or empty if a JMX filter hides it. */
    OptionalLong logStartOffset() {
        return read(LOG_START_MBEAN);
    }

    /** Returns the log end offset, or empty if a JMX filter hides it. */
    OptionalLong logEndOffset() {
        return read(MBEANS + "LogEndOffset");
    }

    /** Returns the size, with -1 for a value that a JMX filter hides. */
    Size size() {
        return new Size(
                read(MBEANS + "NumLogSegments").orElse(-1),
                read(MBEANS + "Size").orElse(-1));
    }

    private OptionalLong read(String mbean) {
        try {
            ObjectName name = new ObjectName(mbean + ",topic=" + topic + ",partition=" + partition);
            return ManagementFactory.getPlatformMBeanServer().getAttribute(name, "Value") instanceof Number value
                    ? OptionalLong.of(value.longValue())
                    : OptionalLong.empty();
        } catch (JMException hidden) {
            return OptionalLong.empty();
        }
    }
}

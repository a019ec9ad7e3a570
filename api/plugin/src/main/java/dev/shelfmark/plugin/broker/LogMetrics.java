package dev.shelfmark.plugin.broker;

import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Kafka's metrics of a log. They carry only the partition's name, and stay with the first log that the broker loaded
 * under that name. That may be the stray or deleted log of an earlier topic, whose values never change again.
 */
record LogMetrics(String topic, int partition) {

    static final String MBEANS = "kafka.log:type=Log";

    /** How much of a log is on the broker's disk. */
    record Size(long segments, long bytes) {}

    /** Returns the log start offset, or empty if a JMX filter hides it. */
    OptionalLong logStartOffset() {
        return read("LogStartOffset");
    }

    /** Returns the log end offset, or empty if a JMX filter hides it. */
    OptionalLong logEndOffset() {
        return read("LogEndOffset");
    }

    /** Returns the size, with -1 for a value that a JMX filter hides. */
    Size size() {
        return new Size(read("NumLogSegments").orElse(-1), read("Size").orElse(-1));
    }

    /** Whether a JMX filter hides any of these metrics. We cannot tell once the JVM is shutting down. */
    boolean isAnyHidden() {
        boolean isAnyMissing = Stream.of("LogStartOffset", "LogEndOffset", "NumLogSegments", "Size")
                .map(this::read)
                .anyMatch(OptionalLong::isEmpty);
        return isAnyMissing && !Jmx.isJvmShuttingDown();
    }

    private OptionalLong read(String metric) {
        return Jmx.read(MBEANS + ",name=" + metric + ",topic=" + topic + ",partition=" + partition, "Value");
    }
}

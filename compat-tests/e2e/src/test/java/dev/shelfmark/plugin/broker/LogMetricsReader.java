package dev.shelfmark.plugin.broker;

/** Lets a test that runs inside a broker read a log's metrics with the plugin's own code, which is not public. */
public final class LogMetricsReader {
    private LogMetricsReader() {}

    /** Describes what the plugin finds in the MBeans of this JVM, with -1 for a metric that is missing. */
    public static String read(String topic, int partition) {
        LogMetrics metrics = new LogMetrics(topic, partition);
        LogMetrics.Size size = metrics.size();
        return describe(
                metrics.logStartOffset().orElse(-1), metrics.logEndOffset().orElse(-1), size.segments(), size.bytes());
    }

    public static String describe(long startOffset, long endOffset, long segments, long bytes) {
        return "LogStartOffset=" + startOffset + " LogEndOffset=" + endOffset + " NumLogSegments=" + segments + " Size="
                + bytes;
    }
}

package dev.shelfmark.plugin.bridge;

import dev.shelfmark.store.cluster.TopicManagerStatus;
import java.util.Map;

/** Finds out whether Kafka's own manager could start, without starting it. */
@FunctionalInterface
public interface TopicProbe {

    /**
     * Tests access to the metadata topic with the manager's settings. Changes nothing, and waits for a bounded time.
     *
     * @param loader finds the classes of Kafka's own manager
     */
    Result probe(Map<String, Object> settings, ClassLoader loader);

    /**
     * The result of a probe.
     *
     * @param status {@code STARTABLE} or a failure
     * @param detail the cause of a failure, for the broker's log
     */
    record Result(TopicManagerStatus status, String detail) {
        public static final Result STARTABLE = new Result(TopicManagerStatus.STARTABLE, "");
    }
}

package dev.shelfmark.errors;

import dev.shelfmark.retry.Deadline;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongConsumer;

/**
 * Keeps a recurring failure from flooding the log, by allowing one message of each kind per interval. The caller
 * identifies a kind by any key, such as a topic's id. Thread-safe.
 */
public final class LogThrottle {

    private static final int MAX_KINDS = 1_000;

    private final Duration interval;
    private final Map<Object, Kind> kinds = new HashMap<>();

    private record Kind(Deadline quiet, long omitted) {}

    public LogThrottle(Duration interval) {
        this.interval = interval;
    }

    /**
     * Logs a message unless one of the same kind was logged within the interval, in which case it is only counted.
     *
     * @param message writes the log line, and receives the number of messages of this kind suppressed since the last
     *     one was logged
     */
    public synchronized void log(Object kind, LongConsumer message) {
        Kind last = kinds.get(kind);
        if (last != null && !last.quiet().passed()) {
            kinds.put(kind, new Kind(last.quiet(), last.omitted() + 1));
            return;
        }
        if (kinds.size() >= MAX_KINDS) {
            reset();
        }
        kinds.put(kind, new Kind(Deadline.in(interval), 0));
        message.accept(last == null ? 0 : last.omitted());
    }

    /** Allows the next message of every kind through, for example because an outage is over. */
    public synchronized void reset() {
        kinds.clear();
    }
}

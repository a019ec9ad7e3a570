package dev.shelfmark.bench;

import dev.shelfmark.plugin.broker.BrokerThread;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The durations and failures of the calls that a fleet's brokers make. Thread-safe. */
final class FleetCalls {

    /** A kind of call whose duration is reported. */
    enum Kind {
        COMMIT("commit"),
        LEADER_LOOKUP("lookup of a leader"),
        FOLLOWER_LOOKUP("lookup of a follower");

        private final String row;

        Kind(String row) {
            this.row = row;
        }
    }

    private final Map<Kind, List<Long>> nanos = new EnumMap<>(Kind.class);
    private long failedTasks;
    private long failedLookups;
    private @Nullable Throwable fatalFailure;

    synchronized void recordDuration(Kind kind, long beginNanos) {
        nanos.computeIfAbsent(kind, unused -> new ArrayList<>()).add(System.nanoTime() - beginNanos);
    }

    /** Counts a call that Kafka or a client would repeat, by the kind of the calling thread. */
    synchronized void recordRetriableFailure() {
        if (BrokerThread.named(Thread.currentThread().getName()) == BrokerThread.REMOTE_READER) {
            failedLookups++;
        } else {
            failedTasks++;
        }
    }

    /** Records a wrong answer, or another failure that ends the run. */
    synchronized void recordFatalFailure(Throwable failure) {
        if (fatalFailure == null) {
            fatalFailure = failure;
        }
    }

    synchronized void requireNoFatalFailure() {
        if (fatalFailure != null) {
            throw new IllegalStateException("a broker of the fleet failed", fatalFailure);
        }
    }

    /** Adds the calls since the last {@link #clear}. A kind of which no call has succeeded has no row. */
    synchronized void addTo(Results results) {
        nanos.forEach((kind, durations) -> {
            durations.sort(null);
            results.shelfmark(kind.row + ", p99, ms", durations.get((int) (durations.size() * 0.99)) / 1e6);
        });
        results.shelfmark("calls of Kafka's tasks that failed and are repeated", (double) failedTasks);
        results.shelfmark("lookups that failed and are repeated", (double) failedLookups);
    }

    synchronized void clear() {
        nanos.clear();
        failedTasks = 0;
        failedLookups = 0;
    }
}

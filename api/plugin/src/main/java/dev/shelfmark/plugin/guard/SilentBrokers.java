package dev.shelfmark.plugin.guard;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.CoordinationState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds brokers that were killed and have not come back, so that they can be marked as stopped, and commands no longer
 * wait for them. A running broker increments the <em>beat</em> in its status every minute. Not thread-safe.
 */
final class SilentBrokers {

    /** How long a broker may be silent before it counts as gone. */
    static final Duration LIMIT = Duration.ofMinutes(5);

    private final Ticker ticker;
    private final Map<Integer, Silence> silences = new HashMap<>();

    private record Silence(String process, long beat, Deadline end) {}

    SilentBrokers(Ticker ticker) {
        this.ticker = ticker;
    }

    /** Examines a poll, and returns the brokers that are registered as running but have been silent for too long. */
    List<BrokerRecord> observe(CoordinationState coordination) {
        List<BrokerRecord> silent = new ArrayList<>();
        for (BrokerRecord broker : coordination.brokers()) {
            String process = broker.registration().process();
            long beat = broker.status().beat();
            Silence known = silences.get(broker.brokerId());
            if (known == null || !known.process().equals(process) || known.beat() != beat) {
                silences.put(broker.brokerId(), new Silence(process, beat, Deadline.in(LIMIT, ticker)));
            } else if (known.end().passed() && broker.registration().isRunning()) {
                silent.add(broker);
                silences.remove(broker.brokerId());
            }
        }
        return silent;
    }

    /** Restarts all timers, because an outage may have kept the other brokers from writing. */
    void reset() {
        silences.clear();
    }
}

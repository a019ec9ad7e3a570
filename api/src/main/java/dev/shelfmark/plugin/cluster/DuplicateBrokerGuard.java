package dev.shelfmark.plugin.cluster;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.BrokerProgress.Presence;
import dev.shelfmark.store.cluster.CatalogueProgress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Ensures that one process works as this broker, and that the other brokers use the same database. Processes ask each
 * other by {@link Presence}: one that lives removes the question with its next poll. Not thread-safe, except for
 * {@link #mayWrite}.
 */
final class DuplicateBrokerGuard {

    /** One answer proves little: a question is also gone after a failover to a standby that lagged. */
    private static final int ANSWERS_THAT_PROVE_A_TWIN = 2;

    private final String clusterId;
    private final int brokerId;
    private final String process;
    private final long patienceNanos;
    private final Set<Integer> asked = new HashSet<>();
    private long askedAtNanos;
    private boolean asking;
    private boolean reported;
    private int answers;
    private String rival = "";
    private volatile boolean alone;

    /**
     * @param process names this process
     * @param poll how often brokers read the questions
     */
    DuplicateBrokerGuard(String clusterId, int brokerId, String process, Duration poll) {
        this.clusterId = clusterId;
        this.brokerId = brokerId;
        this.process = process;
        this.patienceNanos = 2 * poll.toNanos();
    }

    /** Whether no other process can be working as this broker. Until that is known, it may read. Thread-safe. */
    boolean mayWrite() {
        return alone;
    }

    /** Whether this process waits for another's answer, and so must not speak for the broker yet. */
    boolean asking() {
        return asking;
    }

    /**
     * Takes this broker's place, or answers whoever wants it. A process that has found a living twin stays out for
     * good, or a copy for tests would take over as soon as the original restarts.
     *
     * @return why another process keeps the place, or empty
     */
    Optional<String> check(CatalogueStore store, CatalogueProgress progress) {
        if (answers < ANSWERS_THAT_PROVE_A_TWIN) {
            Presence found = progress.broker(brokerId).presence();
            boolean unanswered = asking && found.asked();
            if (!found.running()
                    || found.process().equals(process)
                    || (unanswered && System.nanoTime() - askedAtNanos > patienceNanos)) {
                take(store, found);
            } else if (!unanswered) {
                ask(store, found);
            }
        }
        return answers < ANSWERS_THAT_PROVE_A_TWIN
                ? Optional.empty()
                : Optional.of(
                        "another process works as broker " + brokerId + " of cluster " + clusterId + ": "
                                + rival + "; this one is " + process
                                + ". If one of them belongs to another cluster with the same id, such as a copy for tests, give"
                                + " that cluster a catalogue of its own. Otherwise stop the other process, and restart this one");
    }

    private void take(CatalogueStore store, Presence found) {
        if (!found.process().equals(process) || found.asked()) {
            store.putPresence(clusterId, brokerId, new Presence(process, ""));
        }
        asking = false;
        answers = 0;
        alone = true;
    }

    private void ask(CatalogueStore store, Presence found) {
        alone = false;
        if (asking) {
            answers++;
        }
        // If the write fails, the missing question must not count as an answer.
        asking = false;
        rival = found.process();
        store.putPresence(clusterId, brokerId, new Presence(rival, process));
        askedAtNanos = System.nanoTime();
        asking = true;
    }

    /**
     * Tells the command why this process stays closed, or that it no longer does. A heartbeat would replace that of the
     * process that works as this broker.
     */
    void report(CatalogueStore store, CatalogueProgress progress, Optional<String> refusal) {
        Presence found = progress.broker(brokerId).presence();
        if (found.asked() || (asking && answers < ANSWERS_THAT_PROVE_A_TWIN)) {
            // Replacing a question would answer it.
            return;
        }
        Instant now = Instant.now();
        if (refusal.isPresent() && found.refusalSince(now.minusSeconds(60)).isEmpty()) {
            reported = true;
            store.putPresence(
                    clusterId, brokerId, Presence.refusing(alone ? process : found.process(), now, refusal.get()));
        } else if (refusal.isEmpty() && reported && alone) {
            store.putPresence(clusterId, brokerId, new Presence(process, ""));
            reported = false;
        }
    }

    /** Begins the wait for an answer again, because the other process may not have reached the store either. */
    void storeFailed() {
        askedAtNanos = System.nanoTime();
    }

    /**
     * Asks the other brokers whether they use this database. Also those that it lists as stopped: they may have started
     * on the original since it was copied.
     *
     * @return those that have not answered
     */
    List<Integer> missing(CatalogueStore store, CatalogueProgress progress) {
        List<Integer> missing = new ArrayList<>();
        for (BrokerProgress broker : progress.brokers()) {
            Presence other = broker.presence();
            int id = broker.brokerId();
            if (id == brokerId || other.process().isEmpty()) {
                continue;
            }
            if (!asked.contains(id) && !other.asked()) {
                store.putPresence(clusterId, id, new Presence(other.process(), process));
            }
            if (asked.add(id) || other.asked()) {
                missing.add(id);
            }
        }
        return missing;
    }

    /** Gives this broker's place back, so that the next process need not ask. */
    void leave(CatalogueStore store) {
        if (alone) {
            alone = false;
            store.putPresence(clusterId, brokerId, Presence.STOPPED);
        }
    }
}

package dev.shelfmark.plugin.cluster;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.BrokerProgress.Presence;
import dev.shelfmark.store.cluster.CatalogueProgress;
import java.time.Duration;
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
final class SoleProcess {

    private static final long ASK_AGAIN_NANOS = Duration.ofMinutes(1).toNanos();

    private final String clusterId;
    private final int brokerId;
    private final String process;
    private final long patienceNanos;
    private final Set<Integer> asked = new HashSet<>();
    private long askedAtNanos;
    private boolean asking;
    private boolean refused;
    private volatile boolean alone;

    /**
     * @param process names this process
     * @param poll how often brokers read the questions
     */
    SoleProcess(String clusterId, int brokerId, String process, Duration poll) {
        this.clusterId = clusterId;
        this.brokerId = brokerId;
        this.process = process;
        this.patienceNanos = 2 * poll.toNanos();
    }

    /** Whether no other process can be working as this broker. Until that is known, it may read. Thread-safe. */
    boolean mayWrite() {
        return alone;
    }

    /**
     * Takes this broker's place, or answers whoever wants it.
     *
     * @return why another process keeps the place, or empty
     */
    Optional<String> check(CatalogueStore store, CatalogueProgress progress) {
        Presence found = presence(progress, brokerId);
        boolean free = found.process().isEmpty() || found.process().equals(process);
        boolean unanswered = asking && found.askedBy().equals(process);
        long waited = System.nanoTime() - askedAtNanos;
        if (free || (unanswered && waited > patienceNanos)) {
            Presence own = new Presence(process, "");
            if (!found.equals(own)) {
                store.putPresence(clusterId, brokerId, own);
            }
            asking = false;
            refused = false;
            alone = true;
            return Optional.empty();
        }
        refused |= alone || (asking && !unanswered);
        alone = false;
        if (!asking || (!unanswered && waited > ASK_AGAIN_NANOS)) {
            store.putPresence(clusterId, brokerId, new Presence(found.process(), process));
            askedAtNanos = System.nanoTime();
            asking = true;
        }
        return refused
                ? Optional.of("another process works as broker " + brokerId + " of cluster " + clusterId + ": "
                        + found.process() + "; this one is " + process
                        + ". If that is an old process of this broker, stop it. If it belongs to another cluster with the same"
                        + " id, such as a copy for tests, give that cluster a catalogue of its own")
                : Optional.empty();
    }

    /**
     * Asks the other brokers whether they use this database.
     *
     * @return those that have not answered
     */
    List<Integer> missing(CatalogueStore store, CatalogueProgress progress) {
        List<Integer> missing = new ArrayList<>();
        for (BrokerProgress broker : progress.brokers()) {
            Presence other = broker.presence();
            if (broker.brokerId() == brokerId || other.process().isEmpty()) {
                continue;
            }
            boolean first = asked.add(broker.brokerId());
            if (first) {
                store.putPresence(clusterId, broker.brokerId(), new Presence(other.process(), process));
            }
            if (first || !other.askedBy().isEmpty()) {
                missing.add(broker.brokerId());
            }
        }
        return missing;
    }

    private static Presence presence(CatalogueProgress progress, int brokerId) {
        return progress.brokers().stream()
                .filter(broker -> broker.brokerId() == brokerId)
                .findFirst()
                .map(BrokerProgress::presence)
                .orElse(Presence.NONE);
    }

    /** Gives this broker's place back, so that the next process need not ask. */
    void leave(CatalogueStore store) {
        if (alone) {
            alone = false;
            store.putPresence(clusterId, brokerId, Presence.NONE);
        }
    }
}

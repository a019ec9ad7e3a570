package dev.shelfmark.store.cluster;

import java.time.Duration;
import java.time.Instant;

/**
 * A notice in which a process explains why it has paused tiered storage for itself. Unlike a
 * {@link BrokerStatus#pause}, it does not affect brokers that are working.
 *
 * @param process identifies the process and its host
 * @param at when the process last renewed the notice, by the store's clock
 * @param refusal why the process keeps tiered storage paused
 */
public record ProcessRefusal(String process, Instant at, Refusal refusal) {

    /** How often a process renews its notice. */
    public static final Duration RENEWAL = Duration.ofMinutes(1);

    /** If a notice has not been renewed for this long, we assume that its process has ended. */
    public static final Duration EXPIRY = Duration.ofMinutes(5);

    /** Whether the process may still be running at the given time, by the store's clock. */
    public boolean isCurrent(Instant now) {
        return at.plus(EXPIRY).isAfter(now);
    }

    /**
     * Returns a copy of this notice with the kind {@code FOREIGN_PROCESS}, for a process that has turned out not to be the
     * registered broker.
     */
    public ProcessRefusal asOfUnregisteredProcess() {
        return new ProcessRefusal(
                process,
                at,
                new Refusal(Refusal.Kind.FOREIGN_PROCESS, refusal.catalogueId(), refusal.seenIds(), refusal.reason()));
    }
}

package dev.shelfmark.store.cluster;

import java.time.Duration;
import java.time.Instant;

/**
 * The notice with which a process says why it keeps tiered storage paused. Unlike a {@link BrokerStatus#closure}, the notice stops no
 * working broker.
 *
 * @param process the process, with its host; empty if the schema does not keep it
 * @param at when the process last renewed the notice, by the store's clock
 * @param refusal why the process keeps tiered storage paused
 */
public record ProcessRefusal(String process, Instant at, Refusal refusal) {

    /** How often a process renews its notice. */
    public static final Duration RENEWAL = Duration.ofMinutes(1);

    /** After this time without a renewal the process is gone. */
    public static final Duration EXPIRY = Duration.ofMinutes(5);

    /** Whether the process may still be running at this time of the store's clock. */
    public boolean isCurrent(Instant now) {
        return at.plus(EXPIRY).isAfter(now);
    }

    /** Returns the notice of a process that has turned out not to be the broker. */
    public ProcessRefusal asOfUnregisteredProcess() {
        return new ProcessRefusal(
                process,
                at,
                new Refusal(Refusal.Kind.STRANGER, refusal.catalogueId(), refusal.seenIds(), refusal.reason()));
    }
}

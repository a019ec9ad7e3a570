package dev.shelfmark.store.cluster;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The status that a broker publishes to the other brokers and the command.
 *
 * @param catalogueId the catalogue that the status applies to. The status is ignored once the catalogue gets a new id
 * @param beat a counter that rises at least once a minute while the broker is running
 * @param pause why the broker has paused tiered storage in the whole cluster, or null. The pause lasts until a recovery
 *     gives the catalogue a new id
 * @param quarantine the partitions that the broker refuses
 */
public record BrokerStatus(
        String catalogueId, long beat, @Nullable Refusal pause, QuarantineNotice quarantine) {

    /** The status of a broker that has not written one yet. */
    public static final BrokerStatus NONE = of("");

    /** Returns an empty status for a catalogue. */
    public static BrokerStatus of(String catalogueId) {
        return new BrokerStatus(catalogueId, 0, null, QuarantineNotice.NONE);
    }

    /** Returns this status if it applies to the given catalogue, otherwise an empty status. */
    public BrokerStatus about(String id) {
        return id.equals(catalogueId) ? this : of(id);
    }

    /** Returns why the broker has paused tiered storage in the whole cluster, or empty if it has not. */
    public Optional<Refusal> pausedBecause() {
        return Optional.ofNullable(pause);
    }

    /** Returns a copy of this status with its beat raised by one. */
    public BrokerStatus withNextBeat() {
        return new BrokerStatus(catalogueId, beat + 1, pause, quarantine);
    }

    /** Returns a copy of this status with a reason to pause tiered storage in the whole cluster. */
    public BrokerStatus withPause(Refusal next) {
        return new BrokerStatus(catalogueId, beat, next, quarantine);
    }

    /** Returns a copy of this status with the given list of quarantined partitions. */
    public BrokerStatus withQuarantine(QuarantineNotice next) {
        return new BrokerStatus(catalogueId, beat, pause, next);
    }
}

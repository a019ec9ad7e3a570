package dev.shelfmark.plugin.cluster;

import dev.shelfmark.store.cluster.Safeguard;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Finds out which of this broker's safeguards are off, for its heartbeat. The registered parts of the plugin are asked
 * again before each heartbeat, so a warning clears itself once its cause is gone. Thread-safe.
 */
public final class Safeguards {

    private final Map<Safeguard, Supplier<Optional<String>>> watched = new ConcurrentHashMap<>();

    /**
     * Registers the part of the plugin that knows whether a safeguard works.
     *
     * @param whyOff returns the cause and what to do while the safeguard is off, without a full stop, for example "the
     *     journal /data/j cannot be written: No space left on device. Free or replace the disk". It runs on the polling
     *     thread, so it must not block. Keep the text stable, because every change causes an extra heartbeat
     */
    public void watch(Safeguard safeguard, Supplier<Optional<String>> whyOff) {
        watched.put(safeguard, whyOff);
    }

    Map<Safeguard, String> off() {
        Map<Safeguard, String> reasons = new EnumMap<>(Safeguard.class);
        watched.forEach((safeguard, whyOff) -> whyOff.get().ifPresent(reason -> reasons.put(safeguard, reason)));
        return reasons;
    }
}

package dev.shelfmark.tool.check.outcome;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.jspecify.annotations.Nullable;

/**
 * Explains a bad outcome by what is already known about its broker. The explanation becomes the finding's advice, so it
 * is printed once for all of that broker's partitions, and instead of guesses.
 */
public final class KnownCauses {

    private static final String COPY_QUOTA = "remote.log.manager.copy.max.bytes.per.second";

    private final ClusterStatus status;
    private final @Nullable Brokers brokers;
    private final Map<Integer, Optional<String>> quotas = new HashMap<>();

    public KnownCauses(ClusterStatus status, @Nullable Brokers brokers) {
        this.status = status;
        this.brokers = brokers;
    }

    /** Returns why a broker tiers nothing at all; empty if no such reason is known. */
    Optional<String> ofBroker(int broker) {
        return status.problems().stream()
                .filter(problem -> Objects.equals(problem.brokerId(), broker))
                .findFirst()
                .map(problem -> ("The cause is known: " + problem.text() + ". " + problem.advice()).strip());
    }

    /** Names the quota that limits a broker's uploads; empty if it has none, or if this login may not see it. */
    Optional<String> copyQuota(int broker) {
        return quotas.computeIfAbsent(broker, this::readCopyQuota);
    }

    private Optional<String> readCopyQuota(int broker) {
        return Optional.ofNullable(brokers)
                .map(cluster -> cluster.brokerSettings(Set.of(broker)).get(broker))
                .map(settings -> settings.get(COPY_QUOTA))
                .map(ConfigEntry::value)
                .map(Long::valueOf)
                .filter(bytes -> bytes != Long.MAX_VALUE)
                .map(bytes -> "Broker " + broker + " may upload only " + Formats.bytes(bytes) + " a second. Raise its "
                        + COPY_QUOTA + " if that is less than its producers write.");
    }
}

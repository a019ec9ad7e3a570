package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.Safeguard;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads which safeguards the running brokers report as off, for {@code check} and {@code state}. */
public final class BrokerSafeguards {

    /** How much it matters that a safeguard is off. */
    public enum Level {
        /** Records can be lost if the broker stops and the database loses commits. */
        ERROR,
        /** The broker is less well protected than it should be. */
        WARNING,
        /** The operator may well have chosen this, so it leaves the exit code of {@code check} alone. */
        NOTE
    }

    /**
     * A safeguard that is off on one or more brokers for the same reason.
     *
     * @param text names the brokers, the cause and the cure, without a full stop
     */
    public record Notice(Level level, String text) {}

    private BrokerSafeguards() {}

    /** Returns the notices about the brokers that have a recent heartbeat and have not shut down. */
    public static List<Notice> read(StoreAdministration administration, String clusterId, Instant now) {
        List<BrokerHeartbeat> running = Heartbeats.ofRunningBrokers(administration, clusterId, now);
        List<Notice> notices = new ArrayList<>();
        for (Safeguard safeguard : Safeguard.values()) {
            notices.addAll(group(
                    running, levelOf(safeguard), beat -> beat.safeguardsOff().get(safeguard)));
        }
        return notices;
    }

    private static List<Notice> group(
            List<BrokerHeartbeat> beats, Level level, Function<BrokerHeartbeat, @Nullable String> reasonOf) {
        Map<String, List<String>> brokersByReason = new LinkedHashMap<>();
        for (BrokerHeartbeat beat : beats) {
            String reason = reasonOf.apply(beat);
            if (reason != null) {
                brokersByReason
                        .computeIfAbsent(reason, unused -> new ArrayList<>())
                        .add(Integer.toString(beat.brokerId()));
            }
        }
        List<Notice> notices = new ArrayList<>();
        brokersByReason.forEach((reason, ids) -> notices.add(new Notice(
                level, (ids.size() == 1 ? "broker " : "brokers ") + String.join(", ", ids) + ": " + reason)));
        return notices;
    }

    private static Level levelOf(Safeguard safeguard) {
        return switch (safeguard) {
            case JOURNAL, CHECKPOINT -> Level.ERROR;
            case LOG_COMPARISON, THREAD_NAMES, RETENTION, DURABLE_COMMITS, STATEMENT_TIMEOUT, UNKNOWN -> Level.WARNING;
            case PERSISTENT_STATE, TESTED_KAFKA, LEAST_PRIVILEGE -> Level.NOTE;
        };
    }
}

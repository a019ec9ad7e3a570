package dev.shelfmark.tool.check.rules;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.Safeguard;
import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.snapshot.KnownTopic;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Decides whether it is safe to leave expired rows to the brokers, and what to advise. An old backup brings such rows
 * back. A repair never ends them, because the log start offset that it sees may be that of a copy, whereas a broker
 * judges by its own log.
 *
 * <p>Until a broker has deleted the rows, Kafka adds them to the partition's size, unless the plugin hides them. For
 * example, four revived segments in a partition that is at its {@code retention.bytes} would cost four live ones.
 */
public final class ExpiredRows {

    private static final Set<Safeguard> PROTECTION_OF_RETENTION =
            Set.of(Safeguard.RETENTION_PROTECTION, Safeguard.RETENTION, Safeguard.THREAD_NAMES);

    private static final String HOW_TO_SEE = "The rows are gone when 'shelfmark check --topic TOPIC', with the brokers,"
            + " no longer notes that segments are due for deletion, and has no findings other than SAFEGUARD_OFF"
            + " or UNREADABLE_TOPIC at the start of the log";

    private static final String AFTER_A_CRASH = "If a broker had crashed, move or restart the leaders once that note is"
            + " gone, because a GAP or UNREADABLE_TOPIC at the start of the log can remain until you do"
            + " (docs/guides/recovery.md#a-backup-brings-back-deleted-rows).";

    private ExpiredRows() {}

    /** The advice includes the precaution, because the heartbeats of a backup may be too old to show the need for it. */
    static String advice(KnownTopic topic) {
        String precaution = hasSizeLimit(topic)
                ? " Unless the plugin's protection of retention works on every broker, first set retention.bytes=-1 on"
                        + " the topic until the rows are gone, or Kafka counts them and deletes live records. "
                        + Advice.WATCH_THE_DISKS
                : "";
        return "Expired rows are left to the brokers, which delete them once tiered storage has resumed." + precaution
                + " " + HOW_TO_SEE + ". Do not roll back before then. " + AFTER_A_CRASH;
    }

    /**
     * Returns why tiered storage must not resume in topics that have expired rows; empty if no danger is known.
     *
     * @param status is read only if one of the topics has a limit by size
     */
    public static Optional<String> reasonToStayPaused(List<KnownTopic> topics, Supplier<ClusterStatus> status) {
        List<String> limited = topics.stream()
                .filter(ExpiredRows::hasSizeLimit)
                .map(KnownTopic::name)
                .sorted()
                .toList();
        if (limited.isEmpty()) {
            return Optional.empty();
        }
        return unprotectedBroker(status.get())
                .map(broker -> "Kafka would count expired rows towards retention.bytes and delete live records, because"
                        + " broker " + broker + " last reported that its protection of retention is off or impaired."
                        + " Set retention.bytes=-1 on " + String.join(", ", limited) + ", run this again, and restore"
                        + " the limit once the brokers have deleted those rows. " + Advice.WATCH_THE_DISKS + " "
                        + HOW_TO_SEE);
    }

    private static boolean hasSizeLimit(KnownTopic topic) {
        return topic.info() != null && topic.info().retentionBytes() >= 0;
    }

    /** A heartbeat counts however old it is, because a broker that refuses the catalogue writes no newer one. */
    public static Optional<Integer> unprotectedBroker(ClusterStatus status) {
        if (status.whyHeartbeatsAreUnknown().isPresent()) {
            return Optional.empty();
        }
        return status.heartbeats().stream()
                .filter(beat -> !Collections.disjoint(beat.safeguardsOff().keySet(), PROTECTION_OF_RETENTION))
                .map(BrokerHeartbeat::brokerId)
                .findFirst();
    }
}

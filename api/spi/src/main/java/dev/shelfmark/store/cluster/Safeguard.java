package dev.shelfmark.store.cluster;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A protection that can be off without stopping a broker from tiering. The operator would not notice, because no call
 * fails. The broker therefore lists the safeguards that are off in its {@link BrokerHeartbeat}, and {@code shelfmark
 * check} and {@code shelfmark state} show them. The names are stored, so they must not change.
 */
public enum Safeguard {
    /** The journal, from which the broker replays the commits that the database has lost. */
    JOURNAL,
    /** The comparison of the catalogue with Kafka's own files at startup, which detects a missing or stale journal. */
    LOG_COMPARISON,
    /** The checkpoint file, which lets a restarted broker detect an older or a different catalogue. */
    CHECKPOINT,
    /** The journal and the checkpoint have survived the broker's last restart. */
    PERSISTENT_STATE,
    /** The broker recognises Kafka's threads by their names, and so knows which task a call belongs to. */
    THREAD_NAMES,
    /** The broker knows its log start offsets, which it needs to keep retention by size from deleting too much. */
    RETENTION,
    /** The broker runs a version of Kafka that this release was tested with. */
    TESTED_KAFKA,
    /** The database writes each commit to its disk before acknowledging it. */
    DURABLE_COMMITS,
    /** The database cancels statements that take longer than the broker's settings allow. */
    STATEMENT_TIMEOUT,
    /** The broker's login cannot change the cluster's state, the schema or existing history entries. */
    LEAST_PRIVILEGE,
    /** The operator has left the protection of retention by size turned on. */
    RETENTION_PROTECTION,
    /** The broker notices when it is cut off from its controller, and holds back retention for as long as that lasts. */
    CONTROLLER_CONTACT,
    /** Each replica that began to join from the remote tier has its earlier leader epochs, so it can tier if it leads. */
    LEADER_EPOCHS,
    /** The broker's notes of such joins, without which it cannot hold back a replica that lacks those epochs. */
    JOIN_NOTES,
    /** A safeguard that only a newer release knows. Brokers never report this constant. */
    UNKNOWN;

    private static final String SEPARATOR = ": ";

    /** Formats each safeguard and the reason why it is off as one line, such as {@code JOURNAL: the disk is full}. */
    public static List<String> toLines(Map<Safeguard, String> reasons) {
        List<String> lines = new ArrayList<>();
        for (Safeguard safeguard : values()) {
            String reason = reasons.get(safeguard);
            if (reason != null) {
                lines.add(safeguard + SEPARATOR + reason.replaceAll("\\p{Cntrl}", " "));
            }
        }
        return lines;
    }

    /** Reverses {@link #toLines}. Lines that name no known safeguard are kept under {@link #UNKNOWN}. */
    public static Map<Safeguard, String> fromLines(List<String> lines) {
        Map<Safeguard, String> reasons = new EnumMap<>(Safeguard.class);
        for (String line : lines) {
            Safeguard safeguard = Stream.of(values())
                    .filter(known -> line.startsWith(known + SEPARATOR))
                    .findFirst()
                    .orElse(UNKNOWN);
            String reason = line.replaceFirst("^" + safeguard + SEPARATOR, "");
            reasons.merge(safeguard, reason, (first, second) -> first + "; " + second);
        }
        return reasons;
    }
}

package dev.shelfmark.audit.status;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Something that an operator should know about a cluster or its brokers, with the step that ends it.
 *
 * @param text the facts, as a sentence in lower case and without a full stop
 * @param next what to do, in the same form; empty if there is nothing to do, or if the text says it
 * @param brokerId the broker that tiers nothing because of this problem; null if it is not about one such broker
 * @param since when the problem began, or null
 */
public record Problem(
        Kind kind,
        String text,
        String next,
        @Nullable Integer brokerId,
        @Nullable Instant since) {

    /** What is wrong. {@code check} gives each kind its severity. */
    public enum Kind {
        /** Brokers refuse the whole catalogue. */
        REFUSED,
        UNREGISTERED,
        RECOVERING,
        /** The cluster is recovering, and waits for {@code restore finish} rather than for a repair. */
        UNFINISHED_RESTORE,
        /** A cutover or a rollback holds up all uploads. */
        DRAINING,
        PREPARING_ROLLBACK,
        /** The database accepts no changes. */
        READ_ONLY,
        /** A broker of another Kafka cluster with the same id uses the catalogue. */
        FOREIGN_BROKER,
        /** A broker, or another process with its id, says why it does not work. */
        PAUSED_BROKER,
        /** A broker is silent, because it has paused tiered storage, is cut off, or runs another manager. */
        SILENT_BROKER,
        /** One more mishap can lose records, for example if the broker stops and the database loses commits. */
        UNPROTECTED_BROKER,
        /** A broker is less well protected than it should be. */
        DEGRADED_BROKER,
        MISSING_MARKER,
        /** The metadata topic's retention will delete the cutover marker. */
        EXPIRING_MARKER,
        QUARANTINED,
        /** Something could not be found out. */
        NOT_EXAMINED,
        /** The operator may well have chosen this, so it is only mentioned. */
        NOTE;

        /** Whether the catalogue may lack rows that the brokers have written. */
        public boolean mayLackRows() {
            return this == REFUSED
                    || this == RECOVERING
                    || this == UNFINISHED_RESTORE
                    || this == READ_ONLY
                    || this == QUARANTINED;
        }
    }

    /** Creates a problem of the whole cluster. */
    public static Problem of(Kind kind, String text, String next) {
        return new Problem(kind, text, next, null, null);
    }

    /** Returns the next step as whole sentences; empty if there is none. */
    public String advice() {
        return NextSteps.asSentence(next);
    }
}

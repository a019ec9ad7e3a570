package dev.shelfmark.soak.differential;

import java.time.Duration;
import java.util.Locale;

/**
 * Something that happens to the whole cluster during a round.
 *
 * @param broker the broker that is restarted or killed, unless the fault waits for a deletion and so hits its leader
 * @param length how long the fault lasts, not counting the time that brokers need to start
 */
record Fault(Kind kind, int broker, Moment moment, Duration length) {

    /** What happens. An outage of the database has no counterpart in the cluster with Kafka's own manager. */
    enum Kind {
        RESTART,
        KILL,
        KILL_ALL,
        /** The broker is down for the whole round. Then it takes over from the other one, without that one's newest records. */
        UNCLEAN_ELECTION,
        /** Both brokers restart, one after the other, and Shelfmark's cluster migrates. No topic changes meanwhile. */
        MIGRATION,
        DATABASE_OUTAGE,
        REFUSED_UPLOADS,
        UNACKNOWLEDGED_UPLOADS,
        REFUSED_DELETIONS,
        SLOW_STORAGE,
        COPY_QUOTA;

        /** Whether Kafka may give up a deletion of all objects, which it never repeats. */
        boolean interruptsDeletions() {
            return stopsBrokers() || this == DATABASE_OUTAGE || this == REFUSED_DELETIONS;
        }

        /** Whether records may be uploaded twice, by two leaders or after an answer was lost. */
        boolean repeatsUploads() {
            return stopsBrokers() || this == DATABASE_OUTAGE;
        }

        boolean stopsBrokers() {
            return this == RESTART || this == KILL || this == KILL_ALL || this == UNCLEAN_ELECTION || this == MIGRATION;
        }
    }

    /** When a fault begins. */
    sealed interface Moment {}

    /** Some time after the round has begun. */
    record After(Duration delay) implements Moment {
        @Override
        public String toString() {
            return "after " + delay.toMillis() + " ms";
        }
    }

    /** While all objects of a topic are being deleted, as soon as this share of those of partition 0 is left. */
    record AmidDeletion(int topic, int percentLeft) implements Moment {
        @Override
        public String toString() {
            return "when " + percentLeft + "% of the objects of " + Script.topicName(topic) + " are left";
        }
    }

    @Override
    public String toString() {
        boolean hitsOneBroker =
                kind.stopsBrokers() && kind != Kind.KILL_ALL && kind != Kind.MIGRATION && moment instanceof After;
        return kind.name().toLowerCase(Locale.ROOT).replace('_', ' ') + (hitsOneBroker ? " of broker " + broker : "")
                + " " + moment + ", for " + length.toSeconds() + " s";
    }
}

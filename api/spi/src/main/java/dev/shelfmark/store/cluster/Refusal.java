package dev.shelfmark.store.cluster;

import java.util.Set;

/**
 * Why a broker does not use a catalogue at all.
 *
 * @param kind what is wrong
 * @param catalogueId the catalogue that the broker refuses
 * @param seenIds the catalogues that the broker has used before. The broker accepts a catalogue that replaces them
 * @param reason what was expected and what was found; for display only
 */
public record Refusal(Kind kind, String catalogueId, Set<String> seenIds, String reason) {

    public Refusal {
        seenIds = Set.copyOf(seenIds);
    }

    /** What is wrong. The names are stored, so they must not change. */
    public enum Kind {
        /**
         * The database has gone back to a catalogue that was later replaced, or to an earlier state of the cluster.
         */
        OLDER_CATALOGUE,

        /** This catalogue is not the one that the broker last used, and does not replace that one. */
        OTHER_CATALOGUE,

        /** Another process is running with this broker's id. */
        DUPLICATE_BROKER,

        /** The broker is running on an outdated copy of its disks, such as a restored snapshot. */
        OLDER_DISKS,

        /** This broker was pointed at a different database, but some of the other brokers were not. */
        MOVED_ALONE,

        /**
         * The refusal comes from a process that is not the real broker, such as a staging copy. The registered broker
         * with the same id is using the catalogue without problems.
         */
        FOREIGN_PROCESS;

        /**
         * Whether this kind means that the catalogue is at fault, provided that the refusal comes from the real broker.
         */
        public boolean blamesCatalogue() {
            return this == OLDER_CATALOGUE || this == OTHER_CATALOGUE;
        }
    }
}

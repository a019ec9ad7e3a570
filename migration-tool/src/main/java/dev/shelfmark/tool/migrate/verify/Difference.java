package dev.shelfmark.tool.migrate.verify;

import org.apache.kafka.common.TopicPartition;

/**
 * A difference between the catalogue and Kafka's cache.
 *
 * @param kind the kind of difference
 * @param partition where it is
 * @param question what was compared
 * @param kafka the answer of Kafka's cache
 * @param catalogue the answer of the catalogue
 */
record Difference(Kind kind, TopicPartition partition, String question, String kafka, String catalogue) {
    @Override
    public String toString() {
        return kind + " of " + partition + ", " + question + ": Kafka says " + kafka + ", the catalogue " + catalogue;
    }

    /** The kinds of differences. */
    enum Kind {
        /** Only one side has the segment. */
        SEGMENT(false),
        /** Both have the segment, with different values. */
        FIELDS(false),
        /** Kafka's cache finds a segment, and the catalogue finds none or a wrong one. */
        LOOKUP(false),
        /** An epoch's list in the catalogue lacks a segment or is not sorted. */
        LIST(false),
        /** The highest offsets of an epoch differ. */
        HIGHEST_OFFSET(false),
        /** Only one side has the whole partition as deleted. */
        DELETION(false),
        /** The catalogue has changes of a partition that do not come from the topic. */
        PARTITION(false),

        /**
         * Expected: a read hole. Kafka's cache finds nothing although a finished segment holds the offset; the
         * catalogue finds it.
         */
        READ_HOLE_IN_KAFKA(true),
        /**
         * Expected: several finished segments hold the offset, and the catalogue returns the one that finished last.
         */
        NEWER_COPY(true),
        /** Expected: Kafka's cache has lost the segment from the epoch's list, but not from the partition's. */
        LEAKED_FROM_KAFKAS_LIST(true);

        private final boolean expected;

        Kind(boolean expected) {
            this.expected = expected;
        }

        /** Whether the difference is intended. docs/differences.md explains these. */
        boolean expected() {
            return expected;
        }
    }
}

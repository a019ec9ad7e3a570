package dev.shelfmark.tool.kafka;

/** Why an event of the topic was skipped. */
public enum SkipReason {
    /** Not an event: a fence, or a record that the operator has named. */
    UNREADABLE("cannot be read"),
    /** Deletes a segment that the topic never added, or that is deleted already. */
    DELETION_OF_UNKNOWN("deletes a segment that is deleted already, or whose beginning is not in the topic"),
    /**
     * Finishes a segment whose first record is gone. That record had the segment's offsets, so it cannot be imported.
     */
    FINISHED_WITHOUT_START("finishes a segment whose beginning is not in the topic"),
    /** Kafka does not allow the transition, and its own cache drops the event too. */
    ILLEGAL_TRANSITION("is a transition that Kafka drops too"),
    /** A record without a value. */
    TOMBSTONE("has no value"),
    /** Kafka's snapshot record does not name a partition. Kafka itself never writes it. */
    SNAPSHOT("is a snapshot record, which names no partition");

    private final String meaning;

    SkipReason(String meaning) {
        this.meaning = meaning;
    }

    /** Completes the sentence "The event ...". */
    public String meaning() {
        return meaning;
    }
}

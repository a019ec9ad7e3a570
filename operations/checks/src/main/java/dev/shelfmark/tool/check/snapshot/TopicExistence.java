package dev.shelfmark.tool.check.snapshot;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.log.Actor;
import java.time.Instant;

/** Whether a topic exists, and whether it belongs to this cluster. */
public enum TopicExistence {
    /** The brokers have the topic. */
    PRESENT,
    /**
     * The brokers have not confirmed the topic, but it is in the catalogue, or the operator has said that it belongs to
     * this cluster.
     */
    ASSUMED,
    /** The catalogue has the topic, the brokers do not, and no broker has changed its rows within {@code --age}. */
    DELETED,
    /**
     * The brokers do not have the topic, but its rows have changed recently. Its deletion may still be in progress, or
     * a clone of the cluster may be using it.
     */
    RECENTLY_DELETED,
    /** Like {@link #RECENTLY_DELETED}, but the deletion has made no progress for {@code --stalled-after}. */
    DELETION_ABANDONED,
    /** The brokers hide the topic from this login. */
    UNCERTAIN,
    /** Only the bucket has the topic. */
    UNKNOWN;

    /** Judges the progress of a topic's deletion by the last time that a broker changed one of its rows. */
    static TopicExistence ofDeletedTopic(Iterable<SegmentRecord> rows, CheckOptions options, Instant now) {
        long changedMs = -1;
        for (SegmentRecord row : rows) {
            if (!Actor.isRepair(row.brokerId())) {
                changedMs = Math.max(changedMs, row.eventTimestampMs());
            }
        }
        if (changedMs < now.minus(options.age).toEpochMilli()) {
            return DELETED;
        }
        return changedMs < now.minus(options.stalledAfter).toEpochMilli() ? DELETION_ABANDONED : RECENTLY_DELETED;
    }

    public boolean isDeleted() {
        return this == DELETED || isRecentlyDeleted();
    }

    /** Whether the topic is deleted, but a broker has changed its rows within {@code --age}, so they are left alone. */
    boolean isRecentlyDeleted() {
        return this == RECENTLY_DELETED || this == DELETION_ABANDONED;
    }

    public boolean exists() {
        return this == PRESENT || this == ASSUMED;
    }
}

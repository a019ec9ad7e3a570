package dev.shelfmark.store;

import java.time.Duration;

/**
 * How long a store keeps records that are needed only for audits.
 *
 * @param deletedSegments how long the records of deleted segments are kept after their deletion
 * @param history how long a commit stays in the history. If zero, no history is recorded
 */
public record Retention(Duration deletedSegments, Duration history) {

    /** The name of the setting for {@link #deletedSegments}. */
    public static final String DELETED_SEGMENTS_SETTING = "deleted.segments.retention.ms";

    /** The name of the setting for {@link #history}. */
    public static final String HISTORY_SETTING = "history.retention.ms";

    /** Keeps nothing. Use it if you only read, or if your commits must not appear in the history. */
    public static final Retention NONE = new Retention(Duration.ZERO, Duration.ZERO);

    /** Whether commits record history. */
    public boolean keepsHistory() {
        return history.compareTo(Duration.ZERO) > 0;
    }
}

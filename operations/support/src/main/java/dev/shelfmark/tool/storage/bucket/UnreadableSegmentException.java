package dev.shelfmark.tool.storage.bucket;

import org.jspecify.annotations.Nullable;

/** Thrown when a segment's metadata cannot be read from its objects. The message says why, without a full stop. */
public final class UnreadableSegmentException extends Exception {

    /** Messages are truncated to this length, because they may quote an object's content. */
    private static final int LONGEST = 1_000;

    public UnreadableSegmentException(String message) {
        this(message, null);
    }

    public UnreadableSegmentException(String message, @Nullable Throwable cause) {
        super(message.length() > LONGEST ? message.substring(0, LONGEST) + "..." : message, cause);
    }
}

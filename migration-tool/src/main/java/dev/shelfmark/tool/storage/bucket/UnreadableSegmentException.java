package dev.shelfmark.tool.storage.bucket;

import org.jspecify.annotations.Nullable;

/** A segment cannot be described from its objects. The message says why, without a full stop. */
public final class UnreadableSegmentException extends Exception {

    /** A message may quote an object's content, which can have any length. */
    private static final int LONGEST = 1_000;

    public UnreadableSegmentException(String message) {
        this(message, null);
    }

    public UnreadableSegmentException(String message, @Nullable Throwable cause) {
        super(message.length() > LONGEST ? message.substring(0, LONGEST) + "..." : message, cause);
    }
}

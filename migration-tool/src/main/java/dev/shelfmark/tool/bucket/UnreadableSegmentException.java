package dev.shelfmark.tool.bucket;

import org.jspecify.annotations.Nullable;

/** A segment cannot be described from its objects. The message says why, without a full stop. */
public final class UnreadableSegmentException extends Exception {

    public UnreadableSegmentException(String message) {
        super(message);
    }

    public UnreadableSegmentException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}

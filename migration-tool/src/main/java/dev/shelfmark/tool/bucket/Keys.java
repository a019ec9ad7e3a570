package dev.shelfmark.tool.bucket;

import dev.shelfmark.store.ZeroPadded;

/** Parts of object keys. */
public final class Keys {

    private static final int OFFSET_DIGITS = 20;

    private Keys() {}

    /** Formats an offset as in the names of Kafka's log files. */
    public static String offset(long offset) {
        return ZeroPadded.of(offset, OFFSET_DIGITS);
    }
}

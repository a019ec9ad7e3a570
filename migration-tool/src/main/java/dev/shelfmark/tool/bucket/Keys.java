package dev.shelfmark.tool.bucket;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.ZeroPadded;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parts of object keys. */
public final class Keys {

    private static final int OFFSET_DIGITS = 20;

    private Keys() {}

    /** Formats an offset as in the names of Kafka's log files. */
    public static String offset(long offset) {
        return ZeroPadded.of(offset, OFFSET_DIGITS);
    }

    /**
     * Prepares to match the end of a key, after whatever prefix. A pattern that skips the prefix by itself takes several
     * times as long.
     *
     * @param parts the number of parts to match, separated by slashes
     */
    static Matcher lastParts(Pattern pattern, String key, int parts) {
        int before = key.length();
        for (int i = 0; i < parts; i++) {
            before = key.lastIndexOf('/', before - 1);
        }
        return pattern.matcher(key).region(before + 1, key.length());
    }

    /** Returns the object's name; empty if an id or the partition is invalid. */
    static Optional<ObjectName> name(String topicId, String partition, String segmentId, String file) {
        try {
            SegmentName segment =
                    new SegmentName(TextualId.parse(topicId), Integer.parseInt(partition), TextualId.parse(segmentId));
            return Optional.of(new ObjectName(segment, file));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}

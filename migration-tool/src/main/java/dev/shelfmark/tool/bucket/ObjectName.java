package dev.shelfmark.tool.bucket;

import dev.shelfmark.store.TextualId;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What an object's key says.
 *
 * @param folder the folders that come before the layout's own, with a final slash; empty if there are none
 * @param segment the segment that it belongs to
 * @param file which of the segment's files it is
 */
public record ObjectName(String folder, SegmentName segment, String file) {

    /** A regular expression with one group, for an id as Kafka prints it. */
    public static final String ID = "([A-Za-z0-9_-]{22})";

    /**
     * Matches the end of a key. A pattern that skips the folders before it by itself takes several times as long.
     *
     * @param pattern has groups for the topic's id, the partition of at most nine digits, the segment's id and the file
     * @param parts the number of parts that it matches, separated by slashes
     */
    static Optional<ObjectName> match(Pattern pattern, int parts, String key) {
        int slash = key.length();
        for (int i = 0; i < parts; i++) {
            slash = key.lastIndexOf('/', slash - 1);
        }
        Matcher matcher = pattern.matcher(key).region(slash + 1, key.length());
        if (!matcher.matches()) {
            return Optional.empty();
        }
        SegmentName segment = new SegmentName(
                TextualId.parse(matcher.group(1)),
                Integer.parseInt(matcher.group(2)),
                TextualId.parse(matcher.group(3)));
        return Optional.of(new ObjectName(key.substring(0, slash + 1), segment, matcher.group(4)));
    }
}

package dev.shelfmark.tool.storage.bucket;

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

    /** Returns what the keys of all the segment's objects begin with, given this object's full key. */
    String segmentPath(String key) {
        return key.substring(0, key.length() - file.length());
    }
}

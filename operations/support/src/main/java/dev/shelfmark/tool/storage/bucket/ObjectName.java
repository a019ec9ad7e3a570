package dev.shelfmark.tool.storage.bucket;

/**
 * The parts of an object's key.
 *
 * @param folder the folders in front of the layout's own path, with a trailing slash, or empty if there are none
 * @param segment the segment that the object belongs to
 * @param file which of the segment's files the object is, such as {@code log}
 */
public record ObjectName(String folder, SegmentName segment, String file) {

    /** A regular expression with one group, for an id as Kafka prints it. */
    public static final String ID = "([A-Za-z0-9_-]{22})";

    /** Returns the prefix that the keys of all the segment's objects share, given this object's full key. */
    public String segmentPath(String key) {
        return key.substring(0, key.length() - file.length());
    }
}

package dev.shelfmark.tool.kafka;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Reads the metadata topic from given offsets, each partition in order. Not thread-safe. */
public interface MetadataReader extends AutoCloseable {

    /** Assigns these partitions, in place of all others, and moves each to its offset. */
    void seek(Map<Integer, Long> offsets);

    /** Returns the next records, or none if none arrive within this time. */
    List<MetadataRecord> poll(Duration wait);

    /** The next offset to read in each assigned partition. It moves past offsets without records. */
    Map<Integer, Long> positions();

    @Override
    void close();
}

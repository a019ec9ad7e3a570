package dev.shelfmark.tool.audit;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.util.List;

/** Where {@code explain} finds a topic's segments: in the catalogue, or in a copy of Kafka's metadata topic. */
public interface SegmentSource {

    /** Returns the partitions and their segments. */
    CatalogueListing listing();

    /** Brings in what brokers have reported since the last call. The catalogue is always current. */
    default void catchUp() {}

    /** Returns a partition's deleted segments: at least its failed uploads since the last one that finished. */
    default Iterable<SegmentRecord> deletedSegments(PartitionKey key) {
        return listing().segments(key, Kept.DELETED);
    }

    /** Returns what is wrong with the source itself, in sentences without the last full stop. */
    default List<String> problems() {
        return List.of();
    }

    /** Implemented by the top command, so that this package need not depend on the {@code migrate} package. */
    interface Importer {
        /** Reads the whole metadata topic into memory. Writes nothing to Kafka. */
        SegmentSource copyMetadataTopic(Brokers kafka, ProgressDisplay progress);
    }
}

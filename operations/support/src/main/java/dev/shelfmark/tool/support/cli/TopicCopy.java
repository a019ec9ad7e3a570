package dev.shelfmark.tool.support.cli;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * An in-memory copy of Kafka's metadata topic, which stands in for the catalogue when a command runs without a
 * database. Like a catalogue, it includes everything that brokers had written by the time of a request, so commands can
 * treat both alike. However, it has no history, and only keeps those deleted segments that the checks need.
 */
public interface TopicCopy extends CatalogueListing {

    /** Returns the in-memory store that holds the copy. Unlike this listing, the store does not look for new events. */
    CatalogueStore store();

    /** Imports the records that are not in the copy yet. The first call imports the whole topic. */
    void catchUp();

    /**
     * Brings what the copy knows about the topic itself up to date, such as its settings. Returns false if the topic was
     * recreated or cut at either end, so that a new copy is needed.
     */
    boolean refresh();

    /** Returns the reasons why the copy may be incomplete, as sentences without the last full stop. */
    List<String> problems();

    /** Returns the {@link #problems} that are known so far, without asking the brokers. */
    List<String> problemsSoFar();

    /**
     * Returns when Kafka first tried to delete each segment whose deletion has not finished, in milliseconds since the
     * epoch by segment id. A real catalogue has this information in its history.
     */
    Map<UUID, Long> firstDeletionAttemptsMs();

    /**
     * Drops most of the segments that were deleted since the copy was made, so that a long-lived copy does not keep
     * growing. Do not compare the copy with an earlier listing of the bucket afterwards, because the objects of those
     * segments would look like orphans.
     */
    void forgetDeletions(Instant now);

    /** Implemented by the top-level command, so that this package need not depend on the {@code migrate} package. */
    interface Opener {
        /**
         * Checks that the topic can be read, and returns a copy that reads it on the first request for segments or
         * partitions.
         */
        TopicCopy copyMetadataTopic(Brokers kafka, ProgressDisplay progress);
    }
}

package dev.shelfmark.tool.support.cli;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A copy of Kafka's metadata topic in memory, which stands in for the catalogue when a command works without a database.
 * Like a catalogue, it answers with everything that brokers had reported when it was asked, so commands can treat both
 * alike. It has no history, and of the deleted segments only those that the checks need.
 */
public interface TopicCopy extends CatalogueListing {

    /** Returns the listing as a copy of the metadata topic; empty if it is a catalogue's. */
    static Optional<TopicCopy> of(CatalogueListing listing) {
        return listing instanceof TopicCopy copy ? Optional.of(copy) : Optional.empty();
    }

    /** Returns the store in memory that holds the copy. Unlike this listing, it does not look for new events. */
    CatalogueStore store();

    /** Imports the records that are not in the copy yet. The first call imports the whole topic. */
    void catchUp();

    /** Returns the reasons why the copy may be incomplete, as sentences without the last full stop. */
    List<String> problems();

    /** Returns the {@link #problems} of what has been read, without asking the brokers. */
    List<String> problemsSoFar();

    /**
     * Returns when Kafka first tried to delete each segment whose deletion has not finished, in milliseconds since 1970
     * by segment id. A catalogue has this in its history.
     */
    Map<UUID, Long> firstDeletionAttemptsMs();

    /**
     * Keeps a copy that lives long from growing, by dropping most of the segments that were deleted since it was made.
     * A comparison with an earlier listing of the bucket would then take their objects for orphans.
     */
    void forgetDeletions(Instant now);

    /** Implemented by the top command, so that this package need not depend on the {@code migrate} package. */
    interface Opener {
        /** Checks that the topic can be read. The first request for segments or partitions then reads it. */
        TopicCopy copyMetadataTopic(Brokers kafka, ProgressDisplay progress);
    }
}

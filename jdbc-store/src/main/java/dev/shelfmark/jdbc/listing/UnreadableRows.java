package dev.shelfmark.jdbc.listing;

import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Removes a partition's unreadable rows in one statement, so that {@code repair} can rebuild them. */
public final class UnreadableRows {

    private static final String DISCARD = """
            with summary as (
              update <schema>.topic_partition
              set live_segments = greatest(live_segments, 0), max_offset_span = greatest(max_offset_span, 0),
                  deletion = case when deletion between 0 and 3 then deletion end
              where cluster_id = :clusterId and topic_id = :topicId and partition = :partition
              returning partition_id as id
            )
            delete from <schema>.segment where partition_id = (select id from summary) and segment_id = any (:segmentIds)""";

    private final Database database;
    private final CatalogueListing listing;

    public UnreadableRows(Database database, CatalogueListing listing) {
        this.database = database;
        this.listing = listing;
    }

    /** Deletes the partition's unreadable segment rows, and resets any invalid values in its summary. */
    public void discard(PartitionKey key) {
        List<UUID> ids = new ArrayList<>();
        for (Kept kept : Kept.values()) {
            listing.segments(key, kept)
                    .onUnreadable(row -> ids.add(TextualId.parse(row.id())))
                    .forEach(readable -> {});
        }
        database.update(
                Request.ownersChange("discard", key),
                session -> session.update(DISCARD, key).bind("segmentIds", ids.toArray(UUID[]::new)));
    }
}

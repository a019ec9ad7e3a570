package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.tool.support.log.Actor;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Applies a partition's {@link DeletionMark} to listed rows, and lifts the mark when a command cannot wait for a broker
 * to do so.
 */
public final class DeletionMarks {
    private DeletionMarks() {}

    /**
     * Lifts a partition's mark, if it has one. This can be interrupted and repeated at any point.
     *
     * @param beforeCommit called before each commit, and may throw to stop
     * @throws StoreException.Unavailable if the store is unavailable, or a broker is writing to the partition
     */
    public static void lift(CatalogueStore store, PartitionKey key, Runnable beforeCommit) {
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        PartitionSummary summary = store.read(key, new Selection.All(), row -> rows.put(row.segmentId(), row));
        if (DeletionMark.isOn(summary)) {
            DeletionMark.lift(
                    summary,
                    rows,
                    Actor.REPAIR_OF_DELETION,
                    store.maxSegmentsPerCommit(),
                    Integer.MAX_VALUE,
                    update -> {
                        beforeCommit.run();
                        return commit(store, key, update);
                    });
        }
    }

    private static PartitionSummary commit(CatalogueStore store, PartitionKey key, PartitionUpdate update) {
        PartitionCommit commit = update.commit().orElseThrow().stamped(ThreadLocalRandom.current());
        if (store.commit(key, commit) instanceof CommitResult.VersionConflict) {
            throw new StoreException.Unavailable(
                    "a broker is recording the deletion of partition " + key
                            + "; run the same command again in a few minutes",
                    null);
        }
        return commit.summary().after(update.base());
    }
}

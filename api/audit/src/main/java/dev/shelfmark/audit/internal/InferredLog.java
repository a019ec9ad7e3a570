package dev.shelfmark.audit.internal;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.CatalogueListing;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Infers the log from the catalogue, for want of a leader to ask. After a clean election, a later epoch begins only after
 * the last offset that an earlier leader has uploaded. So a record was abandoned if a later epoch began at or before it.
 *
 * <p>A few rows are enough to see that. Either the later epoch has been tiered up to the offset, and a segment that holds
 * the offset shows where it began, or its highest offset is still lower.
 */
final class InferredLog implements CurrentLog {

    private final CatalogueListing listing;
    private final PartitionKey key;

    InferredLog(CatalogueListing listing, PartitionKey key) {
        this.listing = listing;
        this.key = key;
    }

    @Override
    public Optional<String> whyAbsent(int epoch, long offset) {
        NavigableMap<Integer, Long> begunBy = new TreeMap<>();
        listing.read(
                key,
                new Selection.Holding(offset),
                segment ->
                        segment.leaderEpochs().toMap().forEach((each, start) -> begunBy.merge(each, start, Math::min)));
        listing.summary(key).highestOffsets().forEach((each, highest) -> {
            if (highest != PartitionSummary.WITHDRAWN) {
                // An epoch without records has the highest offset before its start.
                begunBy.merge(each, highest + 1, Math::min);
            }
        });
        return begunBy.tailMap(epoch, false).entrySet().stream()
                .filter(later -> later.getValue() <= offset)
                .findFirst()
                .map(later -> "probably abandoned by an unclean election, because epoch " + later.getKey()
                        + " began at offset " + later.getValue() + " or earlier");
    }
}

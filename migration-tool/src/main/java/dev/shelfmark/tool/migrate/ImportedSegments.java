package dev.shelfmark.tool.migrate;

import dev.shelfmark.store.BatchVersionReader;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Provides the state to which an import applies its next events. An import writes in <em>steps</em>, each with at most
 * one <em>load</em> (a batch of changes) per partition. The last step may still be in progress, so this class returns
 * what the store will contain once that step has been written.
 *
 * <p>Many events add a new segment, and we try to avoid looking up these new ids in the store. If a partition was empty
 * when we first saw it, it can contain only what we have loaded since, and we remember those ids in a Bloom filter with
 * a single hash function. A false positive only costs a read. If someone else changes such a partition, the store
 * rejects our next load.
 *
 * <p>Not thread-safe. Discard it after a failed load.
 */
final class ImportedSegments {

    /**
     * The filter has 2^24 bits, or two megabytes. After a million segments, about one new id in 17 is a false positive.
     */
    private static final int HASH_BITS = 24;

    /** 2^64 divided by the golden ratio (Fibonacci hashing), which spreads even non-random ids over the bitmap. */
    private static final long HASH_MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final CatalogueStore store;
    private final BitSet loadedIds = new BitSet();

    /**
     * The current summaries of the partitions that started out empty. All segments of these partitions are recorded in
     * {@link #loadedIds}.
     */
    private final Map<PartitionKey, PartitionSummary> summaries = new HashMap<>();

    /** The loads of the last step, each of which the store may or may not have yet. */
    private final Map<PartitionKey, PartitionLoad> lastStep = new HashMap<>();

    ImportedSegments(CatalogueStore store) {
        this.store = store;
    }

    /**
     * Uses a few batched requests to find out which of these partitions are empty, so that we need not read them one by
     * one. Does nothing if the store cannot check many partitions at once.
     */
    void findEmpty(String clusterId, Collection<PartitionKey> partitions) {
        if (!(store instanceof BatchVersionReader reader)) {
            return;
        }
        List<PartitionKey> unknown = partitions.stream()
                .filter(key -> !summaries.containsKey(key) && !lastStep.containsKey(key))
                .toList();
        for (List<PartitionKey> batch : KafkaClients.batches(unknown, BatchVersionReader.MAX_PARTITIONS)) {
            Set<PartitionKey> written = reader.versions(clusterId, batch).keySet();
            batch.stream()
                    .filter(key -> !written.contains(key))
                    .forEach(key -> summaries.put(key, PartitionSummary.NEW));
        }
    }

    /**
     * Looks up segments by id, passes those that exist to the consumer, and returns the partition's summary.
     *
     * @throws CommandException if the store shows that someone else is changing the partition
     */
    PartitionSummary read(PartitionKey key, Collection<UUID> ids, Consumer<SegmentRecord> segments) {
        PartitionSummary known = summaries.get(key);
        if (known != null && known.version() == 0) {
            return known;
        }
        Set<UUID> wanted = ids.stream()
                .filter(id -> known == null || loadedIds.get(bit(id)))
                .collect(Collectors.toCollection(HashSet::new));
        PartitionLoad last = lastStep.get(key);
        if (last != null && !wanted.isEmpty()) {
            last.removed().forEach(wanted::remove);
            for (SegmentRecord segment : last.written()) {
                if (wanted.remove(segment.segmentId())) {
                    segments.accept(segment);
                }
            }
        }
        if (known != null && wanted.isEmpty()) {
            return known;
        }
        PartitionSummary summary = readFromStore(key, List.copyOf(wanted), segments);
        if (known != null) {
            requireVersion(key, summary, known.version());
        } else if (summary.version() == 0) {
            summaries.put(key, summary);
        }
        return summary;
    }

    /**
     * Records a step that may not be written yet. All earlier steps must be in the store before the next call of
     * {@link #findEmpty} or {@link #read}.
     */
    void record(List<PartitionLoad> step) {
        lastStep.clear();
        for (PartitionLoad load : step) {
            lastStep.put(load.key(), load);
            if (summaries.computeIfPresent(
                            load.key(), (key, before) -> load.summary().after(before))
                    != null) {
                load.added().forEach(segment -> loadedIds.set(bit(segment.segmentId())));
            }
        }
    }

    /**
     * Forgets the partitions seen so far, to free memory once no more events are expected for them. They can still be
     * read from the store.
     */
    void forgetPartitions() {
        summaries.clear();
        loadedIds.clear();
    }

    private PartitionSummary readFromStore(PartitionKey key, List<UUID> ids, Consumer<SegmentRecord> segments) {
        int most = store.maxSegmentsPerCommit();
        PartitionSummary first = afterLastStep(key, store.read(key, page(ids, 0, most), segments));
        for (int from = most; first.version() > 0 && from < ids.size(); from += most) {
            requireVersion(key, afterLastStep(key, store.read(key, page(ids, from, most), segments)), first.version());
        }
        return first;
    }

    private PartitionSummary afterLastStep(PartitionKey key, PartitionSummary stored) {
        PartitionLoad last = lastStep.get(key);
        if (last == null) {
            return stored;
        }
        PartitionSummary summary =
                stored.version() == last.expectedVersion() ? last.summary().after(stored) : stored;
        requireVersion(key, summary, last.summary().version());
        return summary;
    }

    private static Selection page(List<UUID> ids, int from, int size) {
        return new Selection.ById(Set.copyOf(ids.subList(from, Math.min(ids.size(), from + size))));
    }

    private static void requireVersion(PartitionKey key, PartitionSummary summary, long expected) {
        if (summary.version() != expected) {
            throw CommandException.refused("another process is changing partition " + key
                    + " during the import. Find out what is writing to this catalogue, then run the"
                    + " same command again");
        }
    }

    private static int bit(UUID id) {
        long hash = (id.getMostSignificantBits() * HASH_MULTIPLIER + id.getLeastSignificantBits()) * HASH_MULTIPLIER;
        return (int) (hash >>> (Long.SIZE - HASH_BITS));
    }
}

package dev.shelfmark.tool.migrate.importing;

import dev.shelfmark.catalogue.rules.MetadataEvent.AddSegment;
import dev.shelfmark.catalogue.rules.MetadataEvent.UpdateSegment;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.Checkpoint;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.tool.kafka.SkipReason;
import dev.shelfmark.tool.kafka.TopicEvent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Loads windows of records of one metadata partition each. No event is applied twice: each partition's load records how
 * far it has come, so after a kill the rest of the window is applied to what is already loaded. Used by one thread at a
 * time.
 */
final class WindowLoader {

    private static final int SEGMENTS_PER_STEP = 20_000;

    private final CatalogueStore store;
    private final BulkLoader loader;
    private final String clusterId;
    private final String sourceId;
    private final SkippedEvents skipped;
    private final Map<Integer, Checkpoint> checkpoints = new TreeMap<>();
    private final Map<Integer, Map<PartitionKey, Long>> interrupted = new HashMap<>();

    WindowLoader(CatalogueStore store, BulkLoader loader, String clusterId, String sourceId, SkippedEvents skipped) {

        this.store = store;
        this.loader = loader;
        this.clusterId = clusterId;
        this.sourceId = sourceId;

        this.skipped = skipped;
        checkpoints.putAll(loader.checkpoints());
    }

    /** Where to continue in each metadata partition that was begun. */
    Map<Integer, Checkpoint> checkpoints() {
        return checkpoints;
    }

    /**
     * Loads a window and moves the metadata partition's checkpoint to its end. Throws if the store refuses.
     *
     * @param events all events between the checkpoint and {@code nextOffset}, in order
     */
    void load(int source, List<TopicEvent> events, long nextOffset) {
        Map<PartitionKey, Long> before =
                interrupted.computeIfAbsent(source, unused -> new HashMap<>(loader.progress(source)));

        Map<PartitionKey, List<TopicEvent.Change>> changes = new LinkedHashMap<>();
        for (TopicEvent event : events) {
            if (event instanceof TopicEvent.Change change) {
                changes.computeIfAbsent(KafkaMapping.key(clusterId, change.partition()), unused -> new ArrayList<>())
                        .add(change);
            } else if (event instanceof TopicEvent.Unusable unusable && unusable.reason() != SkipReason.UNREADABLE) {

                skipped.add(event.record(), null, unusable.reason(), "");
            }
        }

        load(source, changes, before);

        Checkpoint next = new Checkpoint(sourceId, nextOffset);
        TopicImport.require(loader.checkpoint(source, next));
        checkpoints.put(source, next);
        before.values().removeIf(reached -> reached <= nextOffset);
    }

    private void load(int source, Map<PartitionKey, List<TopicEvent.Change>> changes, Map<PartitionKey, Long> before) {
        List<PartitionLoad> step = new ArrayList<>();
        int segments = 0;
        for (Map.Entry<PartitionKey, List<TopicEvent.Change>> entry : changes.entrySet()) {
            PartitionKey key = entry.getKey();
            long done = before.getOrDefault(key, 0L);

            List<TopicEvent.Change> rest = entry.getValue().stream()
                    .filter(change -> change.record().offset() >= done)
                    .toList();
            List<List<TopicEvent.Change>> chunks = chunks(rest);
            for (int i = 0; i < chunks.size(); i++) {
                if (i > 0) {
                    // The next chunk is decided on the result of this one, which must be in the store by then.
                    load(step);
                    segments = 0;
                }
                PartitionLoad load = new PartitionReplay(store, key, chunks.get(i))
                        .fold(source, skipped)
                        .orElse(null);
                if (load != null) {
                    step.add(load);
                    segments += load.size();
                }
            }

            if (segments >= SEGMENTS_PER_STEP) {
                load(step);
                segments = 0;
            }
        }
        load(step);
    }

    private void load(List<PartitionLoad> step) {
        skipped.flush();
        TopicImport.require(step.isEmpty() ? loader.renew() : loader.load(step));
        step.clear();
    }

    /**
     * Divides events into chunks that the store can load in one step each, by the number of segments named and the size
     * of their metadata.
     */
    private List<List<TopicEvent.Change>> chunks(List<TopicEvent.Change> events) {
        int most = loader.maxSegmentsPerLoad();
        long mostBytes = loader.maxBytesPerLoad();
        // Events name at most one segment each, so there is no need to count distinct ones.
        boolean few = events.size() <= most
                && events.stream().mapToLong(WindowLoader::bytes).sum() <= mostBytes;
        List<List<TopicEvent.Change>> chunks = new ArrayList<>();
        int from = 0;
        Set<UUID> named = new HashSet<>();
        long bytes = 0;
        for (int i = 0; i < events.size() && !few; i++) {
            UUID id = PartitionReplay.segmentId(events.get(i)).orElse(null);
            long more = bytes(events.get(i));
            boolean oneTooMany = id != null && !named.contains(id) && named.size() == most;
            if (oneTooMany || (i > from && bytes + more > mostBytes)) {
                chunks.add(events.subList(from, i));
                from = i;
                named.clear();
                bytes = 0;
            }
            if (id != null) {
                named.add(id);
            }
            bytes += more;
        }
        if (from < events.size()) {
            chunks.add(events.subList(from, events.size()));
        }
        return chunks;
    }

    /**
     * The size that an event adds to {@link BulkLoader#maxBytesPerLoad}. A segment's metadata counts again with each of
     * its events.
     */
    private static long bytes(TopicEvent.Change change) {
        if (change.event() instanceof AddSegment add) {
            SegmentRecord segment = add.segment();
            return bytes(segment.customMetadata())
                    + (long) BulkLoader.EPOCH_BYTES * segment.leaderEpochs().size();
        }
        return change.event() instanceof UpdateSegment update ? bytes(update.customMetadata()) : 0;
    }

    private static long bytes(@Nullable CustomMetadata metadata) {
        return metadata == null ? 0 : metadata.size();
    }
}

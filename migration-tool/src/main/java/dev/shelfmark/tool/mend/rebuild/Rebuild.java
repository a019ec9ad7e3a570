package dev.shelfmark.tool.mend.rebuild;

import static java.util.Comparator.comparing;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.audit.walk.SegmentGrouping;
import dev.shelfmark.tool.bucket.ObjectSource;
import dev.shelfmark.tool.bucket.SegmentDescription;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.bucket.SegmentName;
import dev.shelfmark.tool.bucket.SpillFiles;
import dev.shelfmark.tool.kafka.LogRange;
import dev.shelfmark.tool.mend.rebuild.plan.FoundSegment;
import dev.shelfmark.tool.mend.rebuild.plan.KnownTopics;
import dev.shelfmark.tool.mend.rebuild.plan.PartitionPlan;
import dev.shelfmark.tool.mend.rebuild.plan.PlannedSegment;
import dev.shelfmark.tool.mend.rebuild.plan.RebuildSettings;
import dev.shelfmark.tool.mend.rebuild.read.FoundObjects;
import dev.shelfmark.tool.mend.rebuild.read.FoundSegmentCodec;
import dev.shelfmark.tool.mend.rebuild.read.Pace;
import dev.shelfmark.tool.mend.rebuild.read.ParallelTasks;
import dev.shelfmark.tool.mend.rebuild.read.SegmentListing;
import dev.shelfmark.tool.mend.rebuild.read.SegmentReader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Adds the segments in a remote storage to a catalogue. Memory holds about as many segments as the largest partition
 * has, or some thousands; everything else is in temporary files.
 */
final class Rebuild {

    private static final long MIX = 0x9E3779B97F4A7C15L;
    private static final int PARTITIONS_AT_ONCE = 4;
    private static final Comparator<PartitionKey> ORDER =
            comparing(PartitionKey::topicId).thenComparingInt(PartitionKey::partition);

    private final RebuildSettings settings;
    private final SegmentLayout layout;
    private final KnownTopics topics;
    private final CatalogueStore store;
    private final PartitionPlan plan;
    private final @Nullable CatalogueWriter writer;
    private final RebuildListener listener;

    /** @param writer makes the changes; null for a dry run */
    Rebuild(
            RebuildSettings settings,
            SegmentLayout layout,
            KnownTopics topics,
            CatalogueStore store,
            @Nullable CatalogueWriter writer,
            RebuildListener listener) {
        this.settings = settings;
        this.layout = layout;
        this.topics = topics;
        this.store = store;
        this.plan = new PartitionPlan(topics, settings);
        this.writer = writer;
        this.listener = listener;
    }

    /** Lists the objects, reads the segments, decides on each and, unless it is a dry run, changes the catalogue. */
    void run(ObjectSource source, BooleanSupplier stopped) {
        try (SpillFiles found = new SpillFiles(settings.workDirectory(), "found")) {
            if (!read(source, found, stopped)) {
                return;
            }
            Set<PartitionKey> others = new HashSet<>(topics.partitions());
            found.forEachPiece(piece -> bringIn(partitions(piece), others, stopped));
            Map<PartitionKey, Map<UUID, FoundSegment>> objectless = new TreeMap<>(ORDER);
            others.forEach(key -> objectless.put(key, Map.of()));
            bringIn(objectless, others, stopped);
        }
    }

    /** Reads all segments. Returns false if no object matches the layout, as another --prefix may have all of them. */
    private boolean read(ObjectSource source, SpillFiles found, BooleanSupplier stopped) {
        SegmentReader reader = new SegmentReader(layout, source, settings.latest());
        AtomicLong read = new AtomicLong();
        try (SegmentGrouping scattered = new SegmentGrouping(settings.workDirectory());
                ParallelTasks reads =
                        new ParallelTasks(settings.requests(), new Pace(settings.requestsPerSecond()), stopped)) {
            Consumer<FoundObjects> reading = objects -> reads.run(() -> {
                FoundSegment segment = reader.read(objects);
                synchronized (found) {
                    found.add(partitionId(segment.name()), out -> FoundSegmentCodec.write(segment, out));
                }
                read.incrementAndGet();
            });
            SegmentListing listing =
                    new SegmentListing(layout, source, objects -> listener.read(objects, read.get()), reading);
            scattered.list(
                    listing, key -> layout.parse(key).map(name -> name.segment().segmentId()), unused -> {});
            if (scattered.foreignObjects() > 0) {
                listener.notice(scattered.foreignObjects() + " of " + listing.objects()
                        + " objects do not match the layout '" + layout.name()
                        + "' and were skipped");
            }
            scattered.forEach((id, rows, all) -> FoundObjects.of(layout, all)
                    .values()
                    .forEach(objects -> {
                        reading.accept(objects);
                        listener.read(listing.objects(), read.get());
                    }));
            reads.finish();
            listener.read(listing.objects(), read.get());
            return scattered.foreignObjects() < listing.objects();
        }
    }

    /** Combines topic and partition into one id, so that all segments of a partition are in one file. */
    private static UUID partitionId(SegmentName name) {
        return new UUID(
                name.topicId().getMostSignificantBits() ^ (name.partition() + 1) * MIX,
                name.topicId().getLeastSignificantBits());
    }

    /** The segments of each partition, by id: reads end in any order, and the plan of the same objects should be the same. */
    private Map<PartitionKey, Map<UUID, FoundSegment>> partitions(SpillFiles.Piece piece) {
        Map<PartitionKey, Map<UUID, FoundSegment>> partitions = new TreeMap<>(ORDER);
        piece.read(unused -> in -> {
            FoundSegment segment = FoundSegmentCodec.read(in);
            SegmentName name = segment.name();
            partitions
                    .computeIfAbsent(
                            new PartitionKey(settings.clusterId(), name.topicId(), name.partition()),
                            key -> new TreeMap<>())
                    .merge(name.segmentId(), segment, (one, other) -> SegmentReader.twice(name));
        });
        return partitions;
    }

    /** @param others the partitions that are still to come; these are taken from them */
    private void bringIn(
            Map<PartitionKey, Map<UUID, FoundSegment>> partitions, Set<PartitionKey> others, BooleanSupplier stopped) {
        Map<TopicPartition, LogRange> logRanges = logRanges(partitions.keySet());
        Map<PartitionKey, Decided> decided = new ConcurrentSkipListMap<>(ORDER);
        try (ParallelTasks tasks = new ParallelTasks(PARTITIONS_AT_ONCE, new Pace(0), stopped)) {
            partitions.forEach((key, found) ->
                    tasks.run(() -> decided.put(key, bringIn(key, List.copyOf(found.values()), logRanges))));
            tasks.finish();
        } finally {
            decided.values()
                    .forEach(partition ->
                            partition.segments().forEach(segment -> listener.planned(partition.topic(), segment)));
        }
        others.removeAll(partitions.keySet());
    }

    /** What was decided on the segments of a partition, and done. */
    private record Decided(String topic, List<PlannedSegment> segments) {}

    private Map<TopicPartition, LogRange> logRanges(Set<PartitionKey> partitions) {
        Set<TopicPartition> asked = new HashSet<>();
        for (PartitionKey partition : partitions) {
            String name = topics.name(partition.topicId());
            if (name != null) {
                asked.add(new TopicPartition(name, partition.partition()));
            }
        }
        return asked.isEmpty() ? Map.of() : topics.logRanges().of(asked);
    }

    private Decided bringIn(PartitionKey key, List<FoundSegment> found, Map<TopicPartition, LogRange> logRanges) {
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        PartitionHead head = store.read(key, new Selection.ChangedSince(0), row -> rows.put(row.segmentId(), row));
        String topic = topic(key, found, head);
        // By its id: another topic may have its name since.
        String name = topics.name(key.topicId());
        LogRange log = name == null
                ? LogRange.UNKNOWN
                : logRanges.getOrDefault(new TopicPartition(name, key.partition()), LogRange.UNKNOWN);
        List<PlannedSegment> decided = new ArrayList<>();
        List<PlannedSegment> changes = new ArrayList<>();
        for (PlannedSegment planned : plan.of(key, found, rows, log, head.highestOffsets())) {
            (planned.action().changes() ? changes : decided).add(planned);
        }
        decided.addAll(writer == null || changes.isEmpty() ? changes : writer.write(key, topic, changes));
        return new Decided(topic, decided);
    }

    /**
     * The topic's name according to the brokers, or the segments' objects, or the catalogue; its id if none of them
     * knows the name.
     */
    private String topic(PartitionKey key, List<FoundSegment> found, PartitionHead head) {
        String known = topics.name(key.topicId());
        if (known != null) {
            return known;
        }
        for (FoundSegment segment : found) {
            SegmentDescription description = segment.description();
            if (description != null && description.topic() != null) {
                return description.topic();
            }
        }
        return head.topicName().isEmpty() ? TextualId.of(key.topicId()) : head.topicName();
    }
}

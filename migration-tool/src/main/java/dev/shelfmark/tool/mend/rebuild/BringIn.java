package dev.shelfmark.tool.mend.rebuild;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.tool.bucket.ObjectContents;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.bucket.SegmentName;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.LogRange;
import dev.shelfmark.tool.mend.rebuild.plan.FoundSegment;
import dev.shelfmark.tool.mend.rebuild.plan.KnownTopics;
import dev.shelfmark.tool.mend.rebuild.plan.OffsetCover;
import dev.shelfmark.tool.mend.rebuild.plan.PartitionPlan;
import dev.shelfmark.tool.mend.rebuild.plan.PlannedSegment;
import dev.shelfmark.tool.mend.rebuild.plan.RebuildSettings;
import dev.shelfmark.tool.mend.rebuild.plan.RecordCover;
import dev.shelfmark.tool.mend.rebuild.plan.SegmentAction;
import dev.shelfmark.tool.mend.rebuild.read.FoundObjects;
import dev.shelfmark.tool.mend.rebuild.read.SegmentReader;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;

/**
 * Adds single segments to the catalogue by the rules of a rebuild, while brokers work. So it adds only segments that
 * have no offset in common with any other live segment. {@link #judge} caches what it reads of a partition;
 * {@link #bringIn} reads it again.
 */
public final class BringIn {

    private final SegmentReader reader;
    private final CatalogueStore store;
    private final Brokers brokers;
    private final RebuildSettings settings;
    private final CatalogueWriter writer;
    private final Set<UUID> lost;
    private final Map<PartitionKey, Known> known = new HashMap<>();

    /**
     * Creates an instance; nothing is read yet.
     *
     * @param clusterId the cluster of these brokers
     * @param latest objects written after this time count as written in the future
     * @param lost finished segments of which objects are missing, so that others may have the only copy of their records
     */
    public BringIn(
            SegmentLayout layout,
            ObjectContents contents,
            CatalogueStore store,
            Brokers brokers,
            String clusterId,
            Instant latest,
            Set<UUID> lost) {
        this.reader = new SegmentReader(layout, contents, latest);
        this.store = store;
        this.brokers = brokers;
        this.settings = new RebuildSettings(clusterId, 1, 0, false, true, latest, Path.of("."));
        this.writer = new CatalogueWriter(store, Clock.systemUTC(), () -> {});
        this.lost = lost;
    }

    /** What to do with a segment's objects. */
    public enum Verdict {
        /** Add the segment to the catalogue. */
        BRING_IN,
        /**
         * The segment will never be needed: it ends below the log start offset, or other segments have all its records.
         */
        OF_NO_USE,
        /** Some objects are missing. */
        INCOMPLETE,
        /** An operator has to decide. */
        UNCLEAR
    }

    /**
     * A verdict with its reason.
     *
     * @param reason without a full stop
     */
    public record Judgement(Verdict verdict, String reason) {}

    /**
     * What is known of a partition.
     *
     * @param offsets those of all live segments but unfinished uploads
     * @param records those of segments in COPY_SEGMENT_FINISHED that have their objects
     */
    private record Known(OffsetCover offsets, RecordCover records, PartitionHead head, LogRange log) {}

    /**
     * Judges a segment whose topic the cluster has.
     *
     * @param topic the topic's name
     */
    public Judgement judge(String topic, FoundObjects objects) {
        return judgement(topic, objects.name(), reader.read(objects)).judgement();
    }

    private record Judged(Judgement judgement, List<PlannedSegment> planned) {}

    private Judged judgement(String topic, SegmentName name, FoundSegment found) {
        PartitionKey key = new PartitionKey(settings.clusterId(), name.topicId(), name.partition());
        Known partition = known.computeIfAbsent(key, unused -> read(key, topic));
        KnownTopics topics =
                new KnownTopics(Map.of(name.topicId(), topic), Set.of(), Set.of(), true, KnownTopics.LogRanges.UNKNOWN);
        // Without rows, because only segments that have none are judged.
        List<PlannedSegment> planned = new PartitionPlan(topics, settings)
                .of(
                        key,
                        List.of(found),
                        Map.of(),
                        partition.log(),
                        partition.head().highestOffsets());
        PlannedSegment segment = planned.get(0);
        return new Judged(
                switch (segment.action()) {
                    case ADD -> uncovered(partition, segment);
                    case BELOW_LOG_START -> new Judgement(Verdict.OF_NO_USE, segment.reason());
                    case INCOMPLETE -> new Judgement(Verdict.INCOMPLETE, segment.reason());
                    default -> new Judgement(Verdict.UNCLEAR, segment.reason());
                },
                planned);
    }

    private static Judgement uncovered(Known partition, PlannedSegment segment) {
        var description = PartitionPlan.description(segment);
        String offsets = description.startOffset() + " to " + description.endOffset();
        if (!partition.offsets().touches(description.startOffset(), description.endOffset())) {
            return new Judgement(Verdict.BRING_IN, "the catalogue has no row of it; offsets " + offsets);
        }
        return partition
                        .records()
                        .covers(
                                description.leaderEpochs(),
                                description.endOffset(),
                                partition.log().start())
                ? new Judgement(Verdict.OF_NO_USE, "other segments have all its records, offsets " + offsets)
                : new Judgement(
                        Verdict.UNCLEAR,
                        "other segments have some of its offsets " + offsets
                                + ", but not all its records: 'shelfmark rebuild' adds it while the cluster is restoring");
    }

    /** Keeps only ranges of the rows, because a partition may have very many. */
    private Known read(PartitionKey key, String topic) {
        OffsetCover offsets = new OffsetCover();
        RecordCover records = new RecordCover();
        PartitionHead head = store.read(key, new Selection.All(), row -> {
            if (row.state() != SegmentState.COPY_SEGMENT_STARTED) {
                offsets.add(row.startOffset(), row.endOffset());
            }
            if (row.state() == SegmentState.COPY_SEGMENT_FINISHED && !lost.contains(row.segmentId())) {
                records.add(row);
            }
        });
        TopicPartition partition = new TopicPartition(topic, key.partition());
        LogRange log = brokers.logRanges(Set.of(partition)).getOrDefault(partition, LogRange.UNKNOWN);
        return new Known(offsets, records, head, log);
    }

    /**
     * Judges the segment again on current data, and adds it to the catalogue.
     *
     * @return empty if it was added, otherwise the reason why not
     */
    public Optional<String> bringIn(String topic, SegmentName name, Map<String, StoredObject> files) {
        PartitionKey key = new PartitionKey(settings.clusterId(), name.topicId(), name.partition());
        known.remove(key);
        Judged judged = judgement(topic, name, reader.read(name, files));
        if (judged.judgement().verdict() != Verdict.BRING_IN) {
            return Optional.of(judged.judgement().reason());
        }
        PlannedSegment done = writer.write(key, topic, judged.planned()).get(0);
        return done.action() == SegmentAction.ADD ? Optional.empty() : Optional.of(done.reason());
    }
}

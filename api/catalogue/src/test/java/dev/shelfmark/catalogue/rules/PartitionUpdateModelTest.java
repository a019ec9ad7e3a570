package dev.shelfmark.catalogue.rules;

import static dev.shelfmark.catalogue.Segments.TOPIC;
import static dev.shelfmark.catalogue.Segments.id;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.Segments;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StateChangeReason;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Random group commits against a naive model, in which the deletion mark simply changes the state of every segment. A
 * partition has few segments, so that it is often marked, emptied, and tiered again.
 */
final class PartitionUpdateModelTest {

    private static final long FIRST_OFFSET = (1L << 32) - 50;
    private static final long FIRST_MS = 1_800_000_000_000L;

    private final Random random = new Random();
    private final Map<UUID, SegmentRecord> stored = new LinkedHashMap<>();
    private PartitionSummary summary = PartitionSummary.NEW;
    private long nowMs = FIRST_MS;
    private int segments;

    // The model.
    private final Map<UUID, SegmentState> states = new LinkedHashMap<>();
    private final Map<UUID, SegmentRecord> added = new HashMap<>();
    private final Map<Integer, Long> highest = new HashMap<>();
    private long span;
    private boolean marked;

    // What the model expects of the current commit.
    private final List<UUID> finishedUploads = new ArrayList<>();
    private final List<UUID> partitionDeletions = new ArrayList<>();
    private long tieringEndedMs;
    private long emptiedByTopicDeletionMs;

    private final Set<String> reached = new TreeSet<>();

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void everyCommitAgreesWithTheModel(long seed) {
        random.setSeed(seed);
        for (int commits = 0; commits < 600; commits++) {
            if (marked && random.nextInt(3) == 0) {
                lift();
            } else {
                commitSomeEvents();
            }
            assertSameState();
        }
        assertThat(reached)
                .containsExactlyInAnyOrder(
                        "marked", "refused mark", "emptied under the mark", "lifted", "partly lifted", "ended");
    }

    private void commitSomeEvents() {
        PartitionUpdate update = new PartitionUpdate(summary, stored::get);
        boolean wasMarked = marked;
        finishedUploads.clear();
        partitionDeletions.clear();
        tieringEndedMs = 0;
        emptiedByTopicDeletionMs = 0;
        for (int events = 1 + random.nextInt(4); events > 0; events--) {
            MetadataEvent event = anyEvent();
            assertThat(update.apply(TOPIC, event)).as("%s", event).isInstanceOf(applyToModel(event));
        }
        update.withdrawOffsetsIfTieringEnded();
        if (emptiedByTopicDeletionMs > 0 && !wasMarked) {
            reached.add("ended");
            endTiering(emptiedByTopicDeletionMs);
        }

        assertThat(update.finishedUploads()).map(SegmentRecord::segmentId).isEqualTo(finishedUploads);
        assertThat(update.partitionDeletions())
                .allMatch(segment -> segment.state().inDeletion())
                .map(SegmentRecord::segmentId)
                .isEqualTo(partitionDeletions);
        long generation = Generations.of(summary.version());
        store(update);
        if (tieringEndedMs == 0) {
            assertThat(Generations.of(summary.version())).isEqualTo(generation);
        } else {
            assertThat(Generations.of(summary.version())).isEqualTo(tieringEndedMs / 1_000 + 1);
        }
    }

    private void lift() {
        long covered = stored.values().stream()
                .filter(row -> !row.state().inDeletion())
                .count();
        int perCommit = 1 + random.nextInt(2);
        int commits = 1 + random.nextInt(2);
        Map<UUID, SegmentRecord> live = new LinkedHashMap<>(stored);
        live.values().removeIf(row -> !row.state().live());
        PartitionSummary before = summary;

        assertThat(DeletionMark.lift(summary, live, 7, perCommit, commits, update -> {
                    assertThat(update.segments()).hasSizeLessThanOrEqualTo(perCommit);
                    return store(update);
                }))
                .isEqualTo(summary);

        marked = covered > (long) perCommit * commits;
        reached.add(marked ? "partly lifted" : "lifted");
        live.forEach((id, row) -> assertThat(DeletionMark.applyTo(Objects.requireNonNull(stored.get(id)), summary))
                .as("a lift changes nothing that a reader sees")
                .usingRecursiveComparison()
                .ignoringFields("version", "brokerId")
                .isEqualTo(DeletionMark.applyTo(row, before)));
    }

    /** Keeps a commit as a store would, and checks that its history leads from the old rows to the new ones. */
    private PartitionSummary store(PartitionUpdate update) {
        update.commit().ifPresent(commit -> {
            assertThat(commit.expectedVersion()).isEqualTo(summary.version());
            Map<UUID, SegmentState> told = new HashMap<>();
            stored.forEach((id, row) -> told.put(id, row.state()));
            for (StateChange change : commit.changes()) {
                StateChange.OfSegment step = (StateChange.OfSegment) change;
                assertThat(told.put(step.segmentId(), step.to())).isEqualTo(step.from());
            }
            for (SegmentRecord row : commit.segments()) {
                assertThat(row.version())
                        .isBetween(summary.version() + 1, commit.summary().version());
                stored.put(row.segmentId(), row);
            }
            assertThat(stored.values()).allMatch(row -> row.state() == told.get(row.segmentId()));
            summary = commit.summary().after(summary);
        });
        assertThat(update.summary()).isEqualTo(summary);
        return summary;
    }

    private void assertSameState() {
        assertThat(DeletionMark.isOn(summary)).isEqualTo(marked);
        assertThat(summary.highestOffsets()).isEqualTo(highest);
        assertThat(summary.liveSegments()).isEqualTo(live().size());
        assertThat(summary.maxOffsetSpan()).isEqualTo(span);
        Map<UUID, SegmentState> seen = new HashMap<>();
        stored.forEach(
                (id, row) -> seen.put(id, DeletionMark.applyTo(row, summary).state()));
        assertThat(seen).isEqualTo(states);
    }

    private List<UUID> live() {
        return states.keySet().stream()
                .filter(id -> states.get(id) != DELETE_SEGMENT_FINISHED)
                .toList();
    }

    private MetadataEvent anyEvent() {
        nowMs += 3_000 + random.nextInt(1_000);
        List<UUID> live = live();
        int dice = random.nextInt(20);
        if (dice < (live.isEmpty() ? 15 : 2)) {
            long start = FIRST_OFFSET + random.nextInt(100);
            long end = start + random.nextLong(1L << random.nextInt(35));
            int epoch = random.nextInt(4);
            return Segments.add(
                    ++segments,
                    start,
                    end,
                    random.nextBoolean() ? Map.of(epoch, start) : Map.of(epoch, start, epoch + 1, end));
        }
        if (dice < 4 || live.isEmpty()) {
            List<UUID> named = new ArrayList<>(live);
            named.add(id(random.nextInt(segments + 2)));
            Collections.shuffle(named, random);
            return new MetadataEvent.MarkSegments(named.subList(random.nextInt(2), named.size()), nowMs);
        }
        return new MetadataEvent.UpdateSegment(
                dice < 6 ? id(random.nextInt(segments + 2)) : live.get(random.nextInt(live.size())),
                List.of(COPY_SEGMENT_FINISHED, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED)
                        .get(random.nextInt(3)),
                CustomMetadata.of(new byte[] {(byte) dice}),
                1,
                nowMs,
                random.nextBoolean() ? StateChangeReason.TOPIC_DELETION : StateChangeReason.EXPIRATION);
    }

    private Class<? extends WriteOutcome> applyToModel(MetadataEvent event) {
        if (event instanceof MetadataEvent.UpdateSegment update) {
            return update.state() == COPY_SEGMENT_FINISHED ? finish(update.segmentId()) : delete(update);
        }
        if (event instanceof MetadataEvent.MarkSegments mark) {
            return mark(mark);
        }
        if (marked) {
            return WriteOutcome.Refused.class;
        }
        SegmentRecord segment = ((MetadataEvent.AddSegment) event).segment();
        states.put(segment.segmentId(), COPY_SEGMENT_STARTED);
        added.put(segment.segmentId(), segment);
        span = Math.max(span, segment.endOffset() - segment.startOffset());
        emptiedByTopicDeletionMs = 0;
        return WriteOutcome.Done.class;
    }

    private Class<? extends WriteOutcome> finish(UUID id) {
        if (states.get(id) != COPY_SEGMENT_STARTED && states.get(id) != COPY_SEGMENT_FINISHED) {
            return WriteOutcome.Refused.class;
        }
        states.put(id, COPY_SEGMENT_FINISHED);
        finishedUploads.add(id);
        SegmentRecord segment = Objects.requireNonNull(added.get(id));
        NavigableMap<Integer, Long> starts = segment.leaderEpochs().toMap();
        for (int epoch : starts.keySet()) {
            highest.merge(epoch, starts.getOrDefault(epoch + 1, segment.endOffset() + 1) - 1, Math::max);
        }
        return WriteOutcome.Done.class;
    }

    private Class<? extends WriteOutcome> delete(MetadataEvent.UpdateSegment update) {
        SegmentState from = states.get(update.segmentId());
        if (from == null || (from == DELETE_SEGMENT_FINISHED && update.state() == DELETE_SEGMENT_STARTED)) {
            return WriteOutcome.Ignored.class;
        }
        if (update.state() == DELETE_SEGMENT_FINISHED && !from.inDeletion()) {
            return WriteOutcome.Refused.class;
        }
        states.put(update.segmentId(), update.state());
        boolean ofTopic = update.reason() == StateChangeReason.TOPIC_DELETION;
        if (ofTopic) {
            partitionDeletions.add(update.segmentId());
        }
        if (from.live() && live().isEmpty()) {
            if (marked) {
                reached.add("emptied under the mark");
            }
            marked = false;
            emptiedByTopicDeletionMs = ofTopic ? update.eventTimestampMs() : 0;
        }
        return WriteOutcome.Done.class;
    }

    private Class<? extends WriteOutcome> mark(MetadataEvent.MarkSegments mark) {
        List<UUID> live = live();
        if (marked || live.isEmpty() || !mark.segmentIds().containsAll(live)) {
            reached.add("refused mark");
            return WriteOutcome.Refused.class;
        }
        reached.add("marked");
        marked = true;
        live.forEach(id -> states.put(id, DELETE_SEGMENT_STARTED));
        mark.segmentIds().stream().filter(live::contains).forEach(partitionDeletions::add);
        endTiering(mark.eventTimestampMs());
        return WriteOutcome.Done.class;
    }

    private void endTiering(long timeMs) {
        highest.clear();
        tieringEndedMs = timeMs;
    }
}

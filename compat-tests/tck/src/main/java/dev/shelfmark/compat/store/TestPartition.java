package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A partition accessed through one store. It writes as the catalogue does: it reads, computes the new summary, and commits
 * with the version that it read.
 */
public record TestPartition(CatalogueStore store, PartitionKey key) {

    public static final String TOPIC = "orders";

    /** A partition of a new topic. */
    public static TestPartition of(CatalogueStore store, String clusterId) {
        return new TestPartition(store, new PartitionKey(clusterId, UUID.randomUUID(), 0));
    }

    /** The same partition as seen through another store. */
    public TestPartition through(CatalogueStore other) {
        return new TestPartition(other, key);
    }

    /** The result of one read, with its segments in the order of delivery. */
    public record Snapshot(PartitionSummary summary, List<SegmentRecord> segments) {
        static final Snapshot NEW = new Snapshot(PartitionSummary.NEW, List.of());
    }

    /** A store may deliver a segment more than once: the last record counts, and a deleted one cancels the others. */
    public Snapshot read(Selection selection) {
        List<SegmentRecord> delivered = new ArrayList<>();
        PartitionSummary summary = store.read(key, selection, delivered::add);
        return snapshot(selection, summary, delivered);
    }

    /** Reads a set of partitions, and asserts that the segments arrive on the calling thread. */
    public static Map<PartitionKey, Snapshot> readSet(
            CatalogueStore store, Map<PartitionKey, Selection.InSet> selections) {
        Thread caller = Thread.currentThread();
        Map<PartitionKey, List<SegmentRecord>> delivered = new HashMap<>();
        Map<PartitionKey, PartitionSummary> summaries = store.readSet(selections, (key, segment) -> {
            assertThat(Thread.currentThread()).isSameAs(caller);
            delivered.computeIfAbsent(key, unused -> new ArrayList<>()).add(segment);
        });
        assertThat(selections.keySet()).containsAll(summaries.keySet()).containsAll(delivered.keySet());
        Map<PartitionKey, Snapshot> snapshots = new HashMap<>();
        selections.forEach((key, selection) -> {
            PartitionSummary summary = summaries.get(key);
            if (summary != null) {
                snapshots.put(key, snapshot(selection, summary, delivered.getOrDefault(key, List.of())));
            }
        });
        return snapshots;
    }

    private static Snapshot snapshot(Selection selection, PartitionSummary summary, List<SegmentRecord> delivered) {
        Map<UUID, SegmentRecord> taken = new LinkedHashMap<>();
        for (SegmentRecord segment : delivered) {
            taken.remove(segment.segmentId());
            taken.put(segment.segmentId(), segment);
        }
        if (!(selection instanceof Selection.ChangedSince || selection instanceof Selection.ById)) {
            taken.values().removeIf(segment -> !segment.state().live());
        }
        return new Snapshot(summary, List.copyOf(taken.values()));
    }

    /** Reads the selected segments. */
    public List<SegmentRecord> select(Selection selection) {
        return read(selection).segments();
    }

    /** Reads the summary. */
    public PartitionSummary summary() {
        return read(new Selection.SummaryOnly()).summary();
    }

    /** Reads all live segments. */
    public List<SegmentRecord> all() {
        return read(new Selection.All()).segments();
    }

    /** Writes these records in as many commits as needed, and asserts that none conflicts. */
    public List<SegmentRecord> put(SegmentRecord... changes) {
        List<SegmentRecord> written = new ArrayList<>();
        int most = store.maxSegmentsPerCommit();
        for (int from = 0; from < changes.length; from += most) {
            PartitionCommit next = next(Arrays.copyOfRange(changes, from, Math.min(from + most, changes.length)));
            apply(next);
            written.addAll(next.segments());
        }
        return written;
    }

    /** Commits one record, and expects no conflict. */
    public SegmentRecord putOne(SegmentRecord change) {
        return put(change).get(0);
    }

    /** Commits, and asserts that there is no conflict. */
    public void apply(PartitionCommit commit) {
        assertThat(commit(commit)).isEqualTo(StoreContract.COMMITTED);
    }

    /** Commits, and returns the result, which may be a conflict. */
    public CommitResult commit(PartitionCommit commit) {
        return store.commit(key, commit);
    }

    /** Builds the commit that applies these changes to the current state, each with its own version. */
    public PartitionCommit next(SegmentRecord... changes) {
        return next(Map.of(), changes);
    }

    /** Builds such a commit that also sets these highest offsets. */
    public PartitionCommit next(Map<Integer, Long> highestOffsets, SegmentRecord... changes) {
        Set<UUID> ids = Arrays.stream(changes).map(SegmentRecord::segmentId).collect(Collectors.toSet());
        Snapshot now = read(new Selection.ById(ids));
        Map<UUID, SegmentRecord> before =
                now.segments().stream().collect(Collectors.toMap(SegmentRecord::segmentId, Function.identity()));
        PartitionSummary summary = now.summary();
        long version = summary.version();
        long live = summary.liveSegments();
        long span = summary.maxOffsetSpan();
        List<SegmentRecord> stamped = new ArrayList<>();
        List<StateChange> steps = new ArrayList<>();
        for (SegmentRecord change : changes) {
            SegmentRecord next = Segments.at(++version, change);
            stamped.add(next);
            SegmentRecord old = before.get(change.segmentId());
            steps.add(new StateChange.OfSegment(
                    version,
                    next.segmentId(),
                    old == null ? null : old.state(),
                    next.state(),
                    next.brokerId(),
                    next.eventTimestampMs()));
            live += (change.state().live() ? 1 : 0)
                    - (old != null && old.state().live() ? 1 : 0);
            span = Math.max(span, change.endOffset() - change.startOffset());
        }
        NavigableMap<Integer, Long> raised = new TreeMap<>(highestOffsets);
        long after = Math.max(version, summary.version() + 1);
        return new PartitionCommit(
                summary.version(),
                new PartitionSummary(after, TOPIC, live, span, PartitionDeletion.NONE, raised),
                stamped,
                steps);
    }
}

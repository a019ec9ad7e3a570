package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.store.TestPartition.Snapshot;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link CatalogueStore#commit}. */
@DisplayName("Committing: a commit applies atomically, and only at the expected version")
public abstract class CommittingContract extends StoreContract {

    @Test
    @DisplayName("A commit stores the summary, the raised highest offsets and every segment")
    void appliesEverything() {
        PartitionCommit commit =
                partition.next(Map.of(1, 9L, 2, 19L), Segments.finished(0, 9), Segments.started(10, 19));
        partition.apply(commit);
        Snapshot read = partition.through(open()).read(new Selection.All());
        assertThat(read.summary()).isEqualTo(commit.summary());
        assertThat(read.segments()).containsExactlyInAnyOrderElementsOf(commit.segments());
    }

    @Test
    @DisplayName("Highest offsets that a full commit has raised can be withdrawn")
    void withdrawalAfterFullCommit() {
        partition.apply(partition.next(distantEpochs(9), Segments.finished(open().maxSegmentsPerCommit())));

        partition.apply(partition.next(distantEpochs(PartitionSummary.WITHDRAWN)));

        assertWithdrawn();
    }

    @Test
    @DisplayName("A full commit that withdraws highest offsets either takes effect, or is refused as Unsupported")
    void withdrawalInFullCommit() {
        partition.apply(partition.next(distantEpochs(9)));
        Map<Integer, Long> withdrawn = distantEpochs(PartitionSummary.WITHDRAWN);

        try {
            partition.apply(partition.next(withdrawn, Segments.finished(open().maxSegmentsPerCommit())));
        } catch (StoreException.Unsupported refused) {
            assertThat(partition.summary().highestOffsets()).isEqualTo(distantEpochs(9));
            partition.apply(partition.next(withdrawn, Segments.finished(0, 9)));
        }

        assertWithdrawn();
    }

    @Test
    @DisplayName("A withdrawal with a single segment is never refused, because that would block a topic's deletion")
    void withdrawalOfVeryManyEpochs() {
        Map<Integer, Long> withdrawn = new HashMap<>();
        for (int epoch = 0; epoch < 20_000; epoch += 100) {
            withdrawn.put(epoch, PartitionSummary.WITHDRAWN);
        }

        partition.apply(partition.next(withdrawn, Segments.finished(0, 9)));

        assertThat(partition.all()).hasSize(1);
    }

    @ParameterizedTest(name = "earlier offset: {0}")
    @ValueSource(longs = {PartitionSummary.WITHDRAWN, 4})
    @DisplayName("Highest offsets that a full commit has raised stay when a neighbouring epoch is raised")
    void neighbourOfFullCommit(long earlier) {
        partition.apply(partition.next(distantEpochs(earlier)));
        partition.apply(partition.next(distantEpochs(9), Segments.finished(open().maxSegmentsPerCommit())));

        assertChangesOnly(401, 19);
    }

    @Test
    @DisplayName("Withdrawing one highest offset of a full commit does not bring back its outdated ones")
    void partialWithdrawalAfterFullCommit() {
        partition.apply(partition.next(distantEpochs(9), Segments.finished(open().maxSegmentsPerCommit())));
        partition.apply(partition.next(Map.of(400, 19L)));

        assertChangesOnly(0, PartitionSummary.WITHDRAWN);
    }

    /** Commits one highest offset. Each read uses a new store, because a store may take shortcuts after its first read. */
    private void assertChangesOnly(int epoch, long offset) {
        PartitionSummary before = partition.summary();
        PartitionCommit commit = partition.next(Map.of(epoch, offset));
        partition.apply(commit);
        PartitionSummary expected = commit.summary().after(before);

        for (Selection selection : ReadingContract.everySelection(UUID.randomUUID())) {
            try (CatalogueStore fresh = harness().open(LONG_RETENTION, StoreListener.NONE)) {
                assertThat(partition.through(fresh).read(selection).summary())
                        .as("%s", selection)
                        .isEqualTo(expected);
            }
        }
        Snapshot changes = partition.read(new Selection.ChangedSince(before.version()));
        assertThat(changes.summary().after(before)).as("after the changes").isEqualTo(expected);
    }

    /** Gives the same offset to epochs that lie so far apart that a store is unlikely to keep them together. */
    private static Map<Integer, Long> distantEpochs(long offset) {
        return Map.of(0, offset, 100, offset, 200, offset, 300, offset, 400, offset);
    }

    /** The old offsets are gone, and stay gone when one epoch gets a lower offset than it had. */
    private void assertWithdrawn() {
        assertThat(partition.through(open()).summary().highestOffsets()).isEmpty();
        partition.apply(partition.next(Map.of(0, 4L)));
        assertThat(partition.through(open()).summary().highestOffsets()).isEqualTo(Map.of(0, 4L));
    }

    /** This test and the next two vary the size, because a store may write a single segment in a cheaper way. */
    @ParameterizedTest(name = "segments: {0}")
    @ValueSource(ints = {1, 2})
    @DisplayName("A commit for a lower or a higher version changes nothing, even in a new partition")
    void wrongVersion(int size) {
        assertThat(partition.commit(moved(partition.next(Map.of(1, 5L), Segments.finished(size)), 1)))
                .isEqualTo(CONFLICT);
        assertThat(partition.summary()).isEqualTo(PartitionSummary.NEW);
        assertThat(listing().partitions(cluster, null, 10).items()).isEmpty();
        SegmentRecord kept = partition.putOne(Segments.finished(0, 9));
        partition.putOne(Segments.finished(10, 19));
        Snapshot before = partition.read(new Selection.ChangedSince(0));
        SegmentRecord[] changes = {Segments.in(SegmentState.DELETE_SEGMENT_STARTED, kept), Segments.finished(20, 29)};
        PartitionCommit next = partition.next(Map.of(3, 500L), Arrays.copyOf(changes, size));
        for (long expected : new long[] {0, 1, 3, 4}) {
            assertThat(partition.commit(moved(next, expected))).isEqualTo(CONFLICT);
            assertThat(partition.read(new Selection.ChangedSince(0))).isEqualTo(before);
        }
        partition.apply(next);
    }

    @ParameterizedTest(name = "segments: {0}")
    @ValueSource(ints = {0, 1, 2})
    @DisplayName("A commit that was decided on another commit with the same version changes nothing")
    void wrongStamp(int size) {
        partition.apply(stamped(partition.next(Map.of(1, 9L), Segments.finished(0, 9)), CommitId.NO_STAMP, 7));
        Snapshot before = partition.read(new Selection.All());
        assertThat(before.summary().stamp()).isEqualTo(7);
        PartitionCommit next = partition.next(Map.of(1, 19L), Segments.finished(size));

        for (long expected : new long[] {6, 8}) {
            assertThat(partition.commit(stamped(next, expected, 9))).isEqualTo(CONFLICT);
            assertThat(partition.read(new Selection.All())).isEqualTo(before);
        }

        partition.apply(stamped(next, 7, Long.MAX_VALUE - 1));
        assertThat(partition.read(new Selection.ChangedSince(2)).summary().stamp())
                .isEqualTo(Long.MAX_VALUE - 1);
    }

    @ParameterizedTest(name = "segments: {0}")
    @ValueSource(ints = {1, 2})
    @DisplayName("Where the summary or the commit has no stamp, the version decides")
    void noStamp(int size) {
        partition.putOne(Segments.finished(0, 9));
        partition.apply(stamped(partition.next(Segments.finished(size)), 7, 8));
        partition.apply(stamped(partition.next(Segments.finished(size)), CommitId.NO_STAMP, 9));

        assertThat(partition.summary().lastCommit()).isEqualTo(new CommitId(1 + 2L * size, 9));
    }

    private static PartitionCommit stamped(PartitionCommit commit, long expectedStamp, long stamp) {
        CommitId expected = new CommitId(commit.expectedVersion(), expectedStamp);
        return new PartitionCommit(expected, commit.summary().withStamp(stamp), commit.segments(), commit.changes());
    }

    /** Returns a commit of the same segments, as a writer would make it who had read another version. */
    private static PartitionCommit moved(PartitionCommit commit, long expectedVersion) {
        List<SegmentRecord> segments = new ArrayList<>();
        List<StateChange> changes = new ArrayList<>();
        long version = expectedVersion;
        for (SegmentRecord segment : commit.segments()) {
            StateChange.OfSegment change =
                    (StateChange.OfSegment) commit.changes().get(changes.size());
            segments.add(Segments.at(++version, segment));
            changes.add(new StateChange.OfSegment(version, segment.segmentId(), change.from(), change.to(), 1, 1));
        }
        PartitionSummary summary = commit.summary();
        return new PartitionCommit(expectedVersion, summary.with(version, summary.storedOffsets()), segments, changes);
    }

    @Test
    @DisplayName("Repeating an applied commit is a conflict")
    void repeat() {
        for (int i = 0; i < 3; i++) {
            PartitionCommit commit = partition.next(Map.of(i, 9L), Segments.finished(i, i));
            partition.apply(commit);
            Snapshot after = partition.read(new Selection.All());
            assertThat(partition.commit(commit)).isEqualTo(CONFLICT);
            assertThat(partition.through(open()).commit(commit)).isEqualTo(CONFLICT);
            assertThat(partition.read(new Selection.All())).isEqualTo(after);
        }
    }

    @Test
    @DisplayName("Exactly one of several commits for a version is applied, across processes")
    void oneConcurrentCommitWins() throws Exception {
        List<CatalogueStore> processes = List.of(open(), open());
        for (int round = 0; round < 6; round++) {
            partition = newPartition();
            // The first round is the race to create the partition.
            for (int step = 0; step < 3; step++) {
                List<PartitionCommit> rivals = new ArrayList<>();
                for (int i = 0; i < 8; i++) {
                    rivals.add(partition.next(Map.of(step, (long) i), Segments.finished(step, step + i)));
                }
                List<CommitResult> results = Concurrently.run(IntStream.range(0, rivals.size())
                        .<Callable<CommitResult>>mapToObj(i ->
                                () -> partition.through(processes.get(i % 2)).commit(rivals.get(i)))
                        .toList());
                assertThat(results).containsOnlyOnce(COMMITTED).containsOnly(COMMITTED, CONFLICT);
                PartitionCommit winner = rivals.get(results.indexOf(COMMITTED));
                Snapshot read = partition.read(new Selection.ChangedSince(step));
                assertThat(read.segments()).isEqualTo(winner.segments());
                assertThat(read.summary().version()).isEqualTo(step + 1);
                assertThat(read.summary().highestOffsets())
                        .containsEntry(step, winner.summary().highestOffsets().get(step));
            }
        }
    }

    @Test
    @DisplayName("A segment declared new conflicts with any existing record of it, even a deleted one")
    void declaredNewButExists() {
        List<SegmentRecord> live = partition.put(Segments.finished(0, 9), Segments.finished(10, 19));
        partition.put(Segments.in(SegmentState.DELETE_SEGMENT_FINISHED, live.get(1)));
        Snapshot before = partition.read(new Selection.ChangedSince(0));
        for (SegmentRecord known : live) {
            PartitionCommit alone = partition.next(Map.of(1, 99L), known);
            assertThat(partition.commit(declaredNew(alone, known))).isEqualTo(CONFLICT);
            PartitionCommit many = partition.next(Map.of(1, 99L), Segments.finished(20, 29), known);
            assertThat(partition.commit(declaredNew(many, many.segments().get(0), known)))
                    .isEqualTo(CONFLICT);
            assertThat(partition.read(new Selection.ChangedSince(0))).isEqualTo(before);
        }
    }

    @Test
    @DisplayName("A segment is new even if another partition has one with the same id")
    void sameIdInAnotherPartition() {
        SegmentRecord first = Segments.finished(0, 9);
        SegmentRecord second = Segments.finished(10, 19);
        for (TestPartition partition : List.of(newPartition(), newPartition())) {
            for (SegmentRecord segment : List.of(first, second)) {
                PartitionCommit commit = partition.next(Map.of(1, segment.endOffset()), segment);
                partition.apply(declaredNew(commit, segment));
            }
            PartitionCommit many = partition.next(Segments.finished(3));
            partition.apply(declaredNew(many, many.segments().toArray(SegmentRecord[]::new)));
            assertThat(partition.all()).hasSize(5);
        }
    }

    private static PartitionCommit declaredNew(PartitionCommit commit, SegmentRecord... segments) {
        List<StateChange> changes = new ArrayList<>();
        for (SegmentRecord segment : segments) {
            changes.add(new StateChange.OfSegment(
                    commit.expectedVersion() + 1 + changes.size(), segment.segmentId(), null, segment.state(), 1, 1));
        }
        return new PartitionCommit(commit.expectedVersion(), commit.summary(), commit.segments(), changes);
    }

    @Test
    @DisplayName("A commit of maxSegmentsPerCommit succeeds; a larger one throws Unsupported and changes nothing")
    void largestCommit() {
        int most = open().maxSegmentsPerCommit();
        PartitionCommit tooLarge = partition.next(Segments.finished(most + 1));
        assertThatThrownBy(() -> partition.commit(tooLarge)).isInstanceOf(StoreException.Unsupported.class);
        assertThat(partition.read(new Selection.All())).isEqualTo(Snapshot.NEW);

        PartitionCommit commit = partition.next(Segments.finished(most));
        partition.apply(commit);
        assertThat(partition.all()).containsExactlyInAnyOrderElementsOf(commit.segments());
        assertThat(partition.summary().version()).isEqualTo(most);
        assertThat(store().maxSegmentsPerCommit()).isPositive().isEqualTo(most);
    }

    @Test
    @DisplayName("Highest offsets survive commits for other epochs, and the deletion of every segment")
    void highestOffsetsStay() {
        SegmentRecord segment = Segments.started(0, 9);
        partition.apply(partition.next(Map.of(1, 10L, 2, 20L, 3, -1L), segment));
        partition.apply(partition.next(Map.of(2, 25L), Segments.in(SegmentState.COPY_SEGMENT_FINISHED, segment)));
        partition.apply(partition.next(Map.of(4, 40L)));
        partition.put(Segments.in(SegmentState.DELETE_SEGMENT_FINISHED, segment));
        assertThat(partition.all()).isEmpty();
        assertThat(partition.summary().highestOffsets()).isEqualTo(Map.of(1, 10L, 2, 25L, 3, -1L, 4, 40L));
    }

    @Test
    @DisplayName("A commit may change only the summary, including the topic's name")
    void summaryAlone() {
        List<SegmentRecord> written = partition.put(Segments.finished(0, 9));
        for (PartitionDeletion deletion : PartitionDeletion.values()) {
            PartitionSummary summary = partition.summary();
            String topic = "t" + summary.version();
            PartitionSummary next = new PartitionSummary(
                    summary.version() + 1,
                    topic,
                    summary.liveSegments(),
                    summary.maxOffsetSpan(),
                    deletion,
                    new TreeMap<>());
            partition.apply(new PartitionCommit(summary.version(), next, List.of(), List.of()));
            assertThat(partition.summary()).isEqualTo(next);
            assertThat(partition.all()).isEqualTo(written);
            assertThat(partition.select(new Selection.ChangedSince(summary.version())))
                    .isEmpty();
        }
    }

    @Test
    @DisplayName("The caller sets the versions, which may rise by any amount")
    void callerSetsVersions() {
        PartitionSummary far = new PartitionSummary(7_000_000_000L, "t", 1, 9, PartitionDeletion.NONE, new TreeMap<>());
        SegmentRecord segment = Segments.at(6_999_999_999L, Segments.finished(0, 9));
        partition.apply(new PartitionCommit(0, far, List.of(segment), List.of()));
        assertThat(partition.select(new Selection.ChangedSince(6_999_999_998L))).containsExactly(segment);
        assertThat(partition.select(new Selection.ChangedSince(6_999_999_999L))).isEmpty();
        assertThat(partition.summary()).isEqualTo(far);
    }
}

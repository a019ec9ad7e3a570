package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.store.TestPartition.Snapshot;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Many threads and several stores on one partition. */
@DisplayName("Races: every method may be called by many threads at once")
public abstract class RacesContract extends StoreContract {

    private static final int WRITERS = 4;
    private static final int CHANGES = 20;

    /** Reads and commits again until the commit is applied. */
    private static PartitionCommit commitWithRetries(TestPartition partition, SegmentRecord... changes) {
        for (int attempt = 0; attempt < 2_000; attempt++) {
            PartitionCommit commit = partition.next(changes);
            if (partition.commit(commit).equals(COMMITTED)) {
                return commit;
            }
        }
        throw new AssertionError("no commit in 2000 attempts");
    }

    @Test
    @DisplayName("Writers that read, decide and commit on one partition or segment lose no change and repeat none")
    void writersOnOnePartition() {
        List<CatalogueStore> processes = List.of(open(), open());
        SegmentRecord contested = Segments.started(0, 9);
        Map<Long, PartitionCommit> applied = new ConcurrentSkipListMap<>();
        Concurrently.run(WRITERS, thread -> {
            TestPartition mine = partition.through(processes.get(thread % 2));
            for (int i = 0; i < 2 * CHANGES; i++) {
                PartitionCommit commit = commitWithRetries(mine, i < CHANGES ? Segments.finished(i, i) : contested);
                applied.put(commit.expectedVersion(), commit);
            }
        });
        Map<UUID, SegmentRecord> latest = new HashMap<>();
        List<StateChange> changes = new ArrayList<>();
        for (PartitionCommit commit : applied.values()) {
            commit.segments().forEach(segment -> latest.put(segment.segmentId(), segment));
            changes.addAll(commit.changes());
        }
        assertThat(partition.summary().version()).isEqualTo(2L * WRITERS * CHANGES);
        assertThat(partition.all()).containsExactlyInAnyOrderElementsOf(latest.values());
        assertThat(history(partition)).isEqualTo(changes);
    }

    @Test
    @DisplayName("Writers of different partitions do not conflict")
    void writersOnDifferentPartitions() throws Exception {
        Concurrently.run(WRITERS, thread -> {
            TestPartition mine = TestPartition.of(store(), cluster);
            for (int change = 0; change < CHANGES; change++) {
                mine.put(Segments.finished(change, change));
            }
            assertThat(mine.all()).hasSize(CHANGES);
            assertThat(mine.summary().version()).isEqualTo(CHANGES);
        });
    }

    @Test
    @DisplayName("During writes, readers always see a summary and segments of the same version")
    void readersDuringWrites() throws Exception {
        TestPartition elsewhere = partition.through(open());
        partition.put(Segments.finished(80));
        AtomicInteger writing = new AtomicInteger(2);
        Concurrently.run(5, thread -> {
            TestPartition mine = thread % 2 == 0 ? partition : elsewhere;
            if (thread < 2) {
                try {
                    for (int i = 0; i < CHANGES; i++) {
                        SegmentRecord segment = Segments.finished(i, i + 5);
                        commitWithRetries(mine, segment, Segments.started(i, i));
                        commitWithRetries(mine, Segments.in(SegmentState.DELETE_SEGMENT_FINISHED, segment));
                    }
                } finally {
                    writing.decrementAndGet();
                }
            }
            do {
                assertTogether(mine);
            } while (writing.get() > 0);
        });
        assertThat(partition.summary().version()).isEqualTo(80L + 2 * 3 * CHANGES);
    }

    private static void assertTogether(TestPartition partition) {
        Snapshot all = partition.read(new Selection.All());
        assertThat((long) all.segments().size()).isEqualTo(all.summary().liveSegments());
        assertThat(all.segments())
                .allSatisfy(segment -> assertThat(segment.version())
                        .isLessThanOrEqualTo(all.summary().version()));
        long since = all.summary().version();
        Snapshot changes = partition.read(new Selection.ChangedSince(since));
        long passed = changes.summary().version() - since;
        // Each change has its own version and a segment changes at most twice, which bounds the count.
        assertThat(changes.segments()).hasSizeBetween((int) (passed + 1) / 2, (int) passed);
        assertThat(changes.segments())
                .allSatisfy(segment -> assertThat(segment.version())
                        .isBetween(since + 1, changes.summary().version()));
        assertLiveCountAdvances(all, changes);
    }

    /** Applying the changes to the earlier snapshot must give the later summary's number of live segments. */
    private static void assertLiveCountAdvances(Snapshot all, Snapshot changes) {
        List<UUID> live = new ArrayList<>(
                all.segments().stream().map(SegmentRecord::segmentId).toList());
        for (SegmentRecord change : changes.segments()) {
            live.remove(change.segmentId());
            if (change.state().live()) {
                live.add(change.segmentId());
            }
        }
        assertThat((long) live.size()).isEqualTo(changes.summary().liveSegments());
    }

    @Test
    @DisplayName("More concurrent calls than connections all succeed")
    void manyCalls() throws Exception {
        List<SegmentRecord> written = partition.put(Segments.finished(20));
        Concurrently.run(40, thread -> {
            for (int i = 0; i < 5; i++) {
                assertThat(partition.all()).containsExactlyInAnyOrderElementsOf(written);
                assertThat(store().cluster(cluster)).isPresent();
                store().verify();
            }
        });
    }
}

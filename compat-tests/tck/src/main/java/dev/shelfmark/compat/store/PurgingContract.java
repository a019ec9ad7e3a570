package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.store.TestPartition.Snapshot;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link CatalogueStore#purgeDeleted}. A store whose records expire by themselves must return 0. */
@DisplayName("Purging: records of deleted segments are removed after the retention")
public abstract class PurgingContract extends StoreContract {

    private static final SegmentState GONE = SegmentState.DELETE_SEGMENT_FINISHED;

    /** The expected result of a purge when this many records are due. */
    private int purged(int due) {
        return harness().recordsExpireByThemselves() ? 0 : due;
    }

    private CatalogueStore purger(Duration retention) {
        return open(new Retention(retention, LONG_RETENTION.history()), StoreListener.NONE);
    }

    private static SegmentRecord[] deleted(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> Segments.deleted(i * 10L, i * 10L + 9))
                .toArray(SegmentRecord[]::new);
    }

    @Test
    @DisplayName("Only the named cluster's expired records are removed; summaries and live segments do not change")
    void removes() {
        partition.put(deleted(3));
        partition.put(
                Segments.started(0, 9),
                Segments.finished(0, 9),
                Segments.in(SegmentState.DELETE_SEGMENT_STARTED, Segments.started(0, 9)));
        partition.commit(partition.next(Map.of(7, 70L)));
        Snapshot before = partition.read(new Selection.All());
        assertThat(purger(Duration.ofHours(1)).purgeDeleted(cluster, 100)).isZero();
        assertThat(purger(Duration.ZERO).purgeDeleted(newCluster(), 100)).isZero();
        assertThat(partition.select(new Selection.ChangedSince(0))).hasSize(6);

        assertThat(purger(Duration.ZERO).purgeDeleted(cluster, 100)).isEqualTo(purged(3));
        assertThat(partition.read(new Selection.All()).summary()).isEqualTo(before.summary());
        assertThat(partition.all()).containsExactlyInAnyOrderElementsOf(before.segments());
        if (!harness().recordsExpireByThemselves()) {
            assertThat(partition.select(new Selection.ChangedSince(0)))
                    .containsExactlyInAnyOrderElementsOf(before.segments());
        }
        assertThat(purger(Duration.ZERO).purgeDeleted(cluster, 100)).isZero();
    }

    @Test
    @DisplayName("The retention counts from the deletion, by the store's clock, and not from the segment's own times")
    void countsFromTheDeletion() {
        CatalogueStore purger = purger(Duration.ofMillis(700));
        SegmentRecord first = partition.putOne(Segments.finished(0, 9));
        long deletedAt = System.nanoTime();
        partition.putOne(Segments.in(GONE, first));
        Awaitility.await()
                .pollInterval(Duration.ofMillis(50))
                .atMost(Duration.ofSeconds(20))
                .until(() -> purger.purgeDeleted(cluster, 100) == purged(1));
        if (!harness().recordsExpireByThemselves()) {
            assertThat(Duration.ofNanos(System.nanoTime() - deletedAt)).isGreaterThan(Duration.ofMillis(650));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @DisplayName("The record of a given-up gap stays until it is replaced, and the retention counts from then")
    void keepsGivenUpGaps(int inOneCommit) {
        SegmentRecord[] gaps = Stream.of(deleted(inOneCommit))
                .map(row -> row.toBuilder().brokerId(SegmentRecord.GIVEN_UP_GAP).build())
                .toArray(SegmentRecord[]::new);
        List<SegmentRecord> stored = partition.put(gaps);
        // Once this later deletion has been purged, the records of the gaps are older than the retention.
        CatalogueStore purger = purger(Duration.ofSeconds(2));
        partition.put(Segments.deleted(50, 59));
        Awaitility.await()
                .pollInterval(Duration.ofMillis(50))
                .atMost(Duration.ofSeconds(20))
                .until(() -> purger.purgeDeleted(cluster, 100) == purged(1));

        assertThat(purger(Duration.ZERO).purgeDeleted(cluster, 100)).isZero();
        assertThat(store().listing().segments(partition.key(), CatalogueListing.Kept.DELETED))
                .containsAll(stored);
        assertThat(partition.all()).isEmpty();

        long endedAt = System.nanoTime();
        partition.put(
                Stream.of(gaps).map(row -> row.toBuilder().brokerId(-5).build()).toArray(SegmentRecord[]::new));
        Awaitility.await()
                .pollInterval(Duration.ofMillis(50))
                .atMost(Duration.ofSeconds(20))
                .until(() -> purger.purgeDeleted(cluster, 100) == purged(inOneCommit));
        if (!harness().recordsExpireByThemselves()) {
            assertThat(Duration.ofNanos(System.nanoTime() - endedAt)).isGreaterThan(Duration.ofMillis(1_900));
        }
    }

    @Test
    @DisplayName("A purge removes as many records as its limit, or all that are due")
    void limit() {
        partition.put(deleted(5));
        TestPartition.of(store(), cluster).put(deleted(2));
        CatalogueStore purger = purger(Duration.ZERO);
        assertThat(purger.purgeDeleted(cluster, 3)).isEqualTo(purged(3));
        assertThat(purger.purgeDeleted(cluster, 3)).isEqualTo(purged(3));
        assertThat(purger.purgeDeleted(cluster, 3)).isEqualTo(purged(1));
        assertThat(purger.purgeDeleted(cluster, 3)).isZero();
    }

    @Test
    @DisplayName("Concurrent purges count each record once, and never fail or lose a commit")
    void concurrentPurges() {
        partition.put(deleted(60));
        List<CatalogueStore> purgers =
                Stream.generate(() -> purger(Duration.ZERO)).limit(4).toList();
        AtomicInteger total = new AtomicInteger();
        Concurrently.run(purgers.size() + 1, thread -> {
            for (int i = 0; i < 30; i++) {
                if (thread < purgers.size()) {
                    total.addAndGet(purgers.get(thread).purgeDeleted(cluster, 5));
                } else {
                    SegmentRecord segment = partition.putOne(Segments.finished(i, i));
                    partition.put(Segments.in(i % 2 == 0 ? GONE : SegmentState.DELETE_SEGMENT_STARTED, segment));
                }
            }
        });
        assertThat(total.get()).isGreaterThanOrEqualTo(purged(60));
        assertThat(total.get() + purgers.get(0).purgeDeleted(cluster, 100)).isEqualTo(purged(75));
        assertThat(partition.all()).hasSize(15);
        assertThat(partition.summary().version()).isEqualTo(120);
        assertThat(partition.summary().liveSegments()).isEqualTo(15);
    }
}

package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.store.TestPartition.Snapshot;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The cost of calls, as the store reports it to its {@link dev.shelfmark.store.StoreListener}. */
@DisplayName("Costs: frequent calls do not get more expensive as the catalogue grows")
public abstract class CostsContract extends StoreContract {

    private static final int FEW = 10;
    private static final int MANY = 600;
    /** Rows that a page or a boundary may add. */
    private static final long EXTRA_ROWS = 4;

    private final CountingListener counted = new CountingListener();
    private CatalogueStore store;

    @BeforeEach
    final void countRequests() {
        store = open(LONG_RETENTION, counted);
        partition = partition.through(store);
    }

    @Test
    @DisplayName("verify changes nothing, and its cost does not depend on the number of segments")
    void verifyCost() {
        store.verify();
        CountingListener.Cost before = counted.costOf(store::verify);
        partition.put(Segments.finished(MANY));
        Snapshot untouched = partition.read(new Selection.All());
        assertThat(counted.costOf(store::verify)).isEqualTo(before);
        assertThat(partition.read(new Selection.All())).isEqualTo(untouched);
    }

    @Test
    @DisplayName("Holding and WithTxnIndex must not cost more when the partition is large")
    void boundedReads() {
        TestPartition small = newPartition().through(store);
        small.put(Segments.finished(FEW));
        partition.put(Segments.finished(MANY));
        for (long offset : new long[] {5, 55, MANY * 10L + 1}) {
            for (Selection selection :
                    List.of(new Selection.Holding(offset), new Selection.WithTxnIndex(offset, 2, null))) {
                CountingListener.Cost few = counted.costOf(() -> small.read(selection));
                CountingListener.Cost many = counted.costOf(() -> partition.read(selection));
                assertThat(many.requests()).as("requests of %s", selection).isLessThanOrEqualTo(few.requests());
                assertThat(many.rows()).as("rows of %s", selection).isLessThanOrEqualTo(few.rows() + EXTRA_ROWS);
            }
        }
    }

    @Test
    @DisplayName("A lookup reads no unfinished uploads, however many have the same offsets")
    void failedUploads() {
        partition.put(Stream.generate(() -> Segments.started(0, 9)).limit(MANY).toArray(SegmentRecord[]::new));
        SegmentRecord expired = partition.putOne(Segments.finished(0, 9));
        partition.put(Segments.in(SegmentState.DELETE_SEGMENT_STARTED, expired));
        SegmentRecord finished = partition.putOne(Segments.finished(0, 9));
        for (Selection selection : List.of(new Selection.Holding(5, true), new Selection.WithTxnIndex(5, 2, null))) {
            CountingListener.Cost cost = counted.costOf(
                    () -> assertThat(partition.read(selection).segments()).containsExactly(finished));
            assertThat(cost.rows()).as("rows of %s", selection).isLessThanOrEqualTo(1 + EXTRA_ROWS);
        }
    }

    @Test
    @DisplayName("The cost of ChangedSince depends on the number of changes, not of segments")
    void followingChanges() {
        partition.put(Segments.finished(MANY));
        long version = partition.summary().version();
        CountingListener.Cost nothing = counted.costOf(() -> partition.read(new Selection.ChangedSince(version)));
        assertThat(nothing.rows()).isLessThanOrEqualTo(EXTRA_ROWS);
        SegmentRecord change = partition.putOne(Segments.started(0, 9));
        CountingListener.Cost one =
                counted.costOf(() -> assertThat(partition.select(new Selection.ChangedSince(version)))
                        .containsExactly(change));
        assertThat(one.rows()).isLessThanOrEqualTo(1 + EXTRA_ROWS);
        // A store may read the summary first, and the changes only if there are any.
        assertThat(one.requests()).isLessThanOrEqualTo(nothing.requests() + 1);
    }

    @Test
    @DisplayName("Each request is reported to the listener, under a name from a small fixed set")
    void reportsRequests() {
        assertThat(counted.costOf(() -> store.cluster("none")).requests()).isPositive();
        assertThat(counted.costOf(() -> partition.put(Segments.finished(0, 9))).requests())
                .isPositive();
        assertThat(counted.costOf(() -> store.purgeDeleted(cluster, 1)).requests())
                .isLessThanOrEqualTo(2);
        for (int i = 0; i < 20; i++) {
            TestPartition another = newPartition().through(store);
            another.put(Segments.finished(i, i));
            another.all();
        }
        assertThat(counted.operations())
                .hasSizeLessThan(20)
                .allSatisfy(name -> assertThat(name).matches("[a-z][a-z.-]*"));
    }
}

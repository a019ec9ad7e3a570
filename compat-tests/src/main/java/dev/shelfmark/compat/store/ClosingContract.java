package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.harness.FaultyStore;
import dev.shelfmark.compat.store.CommitAttempt.Outcome;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** {@link CatalogueStore#close}, and threads that are interrupted. */
@DisplayName("Closing: close with calls in flight, and calls on interrupted threads")
public abstract class ClosingContract extends StoreContract {

    @Test
    @DisplayName("close may be called twice, even on an unused store")
    void closeTwice() {
        CatalogueStore unused = open();
        unused.close();
        unused.close();
        TestPartition partition = newPartition();
        CatalogueStore used = open();
        assertThat(partition.through(used).all()).isEmpty();
        used.close();
        used.close();
    }

    @Test
    @DisplayName("After close, every call throws Unavailable and changes nothing")
    void callsAfterClose() {
        TestPartition partition = newPartition();
        CatalogueStore closed = open();
        closed.close();
        TestPartition late = partition.through(closed);
        PartitionCommit commit = partition.next(Segments.finished(0, 9));
        assertUnavailable(closed::verify);
        assertUnavailable(late::all);
        assertUnavailable(() -> late.commit(commit));
        assertUnavailable(() -> closed.cluster(partition.key().clusterId()));
        assertUnavailable(() -> closed.purgeDeleted(partition.key().clusterId(), 1));
        assertThat(partition.all()).isEmpty();
    }

    @Test
    @DisplayName("Closing a store does not affect another on the same database")
    void otherStoresUnaffected() {
        TestPartition partition = newPartition();
        CatalogueStore closed = open();
        assertThat(partition.through(closed).all()).isEmpty();
        closed.close();
        partition.put(Segments.finished(0, 9));
    }

    @Test
    @DisplayName("close returns in bounded time; calls in flight throw Unavailable or, for a commit, OutcomeUnknown")
    void closeWithCallsUnderWay() throws Exception {
        FaultyStore faulty = openFaulty();
        TestPartition partition = partitionWithSegment();
        TestPartition disturbed = partition.through(faulty.store());
        assertThat(disturbed.all()).hasSize(1);
        PartitionCommit commit = partition.next(Segments.finished(10, 19));
        faulty.faults().blackHole();
        CountDownLatch begun = new CountDownLatch(2);
        FutureTask<CommitAttempt> committing = new FutureTask<>(() -> {
            begun.countDown();
            return CommitAttempt.of(disturbed, commit);
        });
        FutureTask<List<SegmentRecord>> reading = new FutureTask<>(() -> {
            begun.countDown();
            return disturbed.all();
        });
        start(committing);
        start(reading);
        assertThat(begun.await(10, TimeUnit.SECONDS)).isTrue();
        long start = System.nanoTime();
        faulty.store().close();
        Duration limit = harness().callLimit().plus(SLACK);
        assertThat(Duration.ofNanos(System.nanoTime() - start)).as("close").isLessThan(limit);
        assertThatThrownBy(() -> reading.get(limit.toMillis(), TimeUnit.MILLISECONDS))
                .hasCauseInstanceOf(StoreException.Unavailable.class);
        CommitAttempt attempt = committing.get(limit.toMillis(), TimeUnit.MILLISECONDS);
        assertThat(attempt.outcome()).isIn(Outcome.UNAVAILABLE, Outcome.UNKNOWN);
        faulty.faults().heal();
        assertStaysTrue(() -> attempt.applied(partition));
    }

    private static Thread start(Runnable body) {
        Thread thread = new Thread(body, "caller");
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    @Test
    @DisplayName("close releases the store's threads")
    void threadsEnd() throws Exception {
        TestPartition partition = newPartition();
        openUseAndClose(partition);
        int stores = 30;
        // Threads inherit their creator's group, so those of concurrent tests are not counted.
        ThreadGroup group = new ThreadGroup("stores");
        FutureTask<Boolean> body = new FutureTask<>(() -> {
            for (int i = 0; i < stores; i++) {
                openUseAndClose(partition);
            }
            return true;
        });
        new Thread(group, body, "opens and closes").start();
        assertThat(body.get(2, TimeUnit.MINUTES)).isTrue();
        // A driver may keep a thread that all stores share, but not one per store.
        Awaitility.await()
                .atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(group.activeCount()).isLessThan(stores / 2));
    }

    private void openUseAndClose(TestPartition partition) {
        CatalogueStore store = harness().open(LONG_RETENTION, StoreListener.NONE);
        partition.through(store).putOne(Segments.finished(0, 9));
        store.close();
    }

    @Test
    @DisplayName("A call on an interrupted thread either succeeds, or fails and leaves the interrupt flag set")
    void interruptedBefore() throws Exception {
        TestPartition partition = newPartition();
        List<SegmentRecord> written = partition.put(Segments.finished(0, 9));
        PartitionCommit commit = partition.next(Segments.finished(10, 19));
        CatalogueStore store = open();
        FutureTask<Boolean> interrupted = new FutureTask<>(() -> {
            TestPartition mine = partition.through(store);
            Thread.currentThread().interrupt();
            try {
                assertThat(mine.all()).isEqualTo(written);
            } catch (StoreException.Unavailable e) {
                assertThat(Thread.currentThread().isInterrupted())
                        .as("after a read")
                        .isTrue();
            }
            Thread.currentThread().interrupt();
            CommitAttempt attempt = CommitAttempt.of(mine, commit);
            boolean flag = Thread.interrupted();
            if (attempt.outcome() != Outcome.COMMITTED) {
                assertThat(flag).as("after a commit").isTrue();
            }
            return attempt.applied(partition);
        });
        start(interrupted);
        interrupted.get(30, TimeUnit.SECONDS);
        assertThat(partition.through(store).select(new Selection.All())).containsAll(written);
    }

    @Test
    @DisplayName("A call interrupted while waiting fails in bounded time and leaves the interrupt flag set")
    void interruptedMeanwhile() throws Exception {
        FaultyStore faulty = openFaulty();
        TestPartition partition = partitionWithSegment();
        TestPartition disturbed = partition.through(faulty.store());
        assertThat(disturbed.all()).hasSize(1);
        faulty.faults().blackHole();
        AtomicReference<Boolean> flag = new AtomicReference<>();
        CountDownLatch begun = new CountDownLatch(1);
        FutureTask<List<SegmentRecord>> reading = new FutureTask<>(() -> {
            begun.countDown();
            try {
                return disturbed.all();
            } finally {
                flag.set(Thread.currentThread().isInterrupted());
            }
        });
        Thread thread = start(reading);
        assertThat(begun.await(10, TimeUnit.SECONDS)).isTrue();
        thread.interrupt();
        assertThatThrownBy(() -> reading.get(harness().callLimit().plus(SLACK).toMillis(), TimeUnit.MILLISECONDS))
                .hasCauseInstanceOf(StoreException.Unavailable.class);
        assertThat(flag.get()).isTrue();
    }
}

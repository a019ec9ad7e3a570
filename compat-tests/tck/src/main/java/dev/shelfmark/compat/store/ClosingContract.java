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
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** {@link CatalogueStore#close}, and threads that are interrupted. */
@DisplayName("Closing: close with calls in flight, and calls on interrupted threads")
public abstract class ClosingContract extends StoreContract {

    @Test
    @DisplayName("close may be called twice; later calls throw Unavailable, and other stores are not affected")
    void callsAfterClose() {
        CatalogueStore unused = open();
        CatalogueStore used = open();
        assertThat(partition.through(used).all()).isEmpty();
        for (CatalogueStore store : List.of(unused, used)) {
            store.close();
            store.close();
            assertEveryCallThrows(StoreException.Unavailable.class, store);
            assertUnavailable(() -> store.purgeDeleted(cluster, 1));
        }
        partition.put(Segments.finished(0, 9));
    }

    @Test
    @DisplayName("close returns in bounded time; calls in flight throw Unavailable or, for a commit, OutcomeUnknown")
    void closeWithCallsInFlight() throws Exception {
        FaultyStore faulty = openFaulty();
        TestPartition disturbed = partition.through(faulty.store());
        disturbed.put(Segments.finished(0, 9));
        PartitionCommit commit = partition.next(Segments.finished(10, 19));
        faulty.faults().blackHole();
        Future<CommitAttempt> committing = begin(() -> CommitAttempt.of(disturbed, commit));
        Future<?> reading = begin(disturbed::all);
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

    /** Starts a call on another thread, and returns once that thread runs. */
    private static <T> Future<T> begin(Callable<T> call) throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(1);
        FutureTask<T> task = new FutureTask<>(() -> {
            begun.countDown();
            return call.call();
        });
        new Thread(task, "caller").start();
        assertThat(begun.await(10, TimeUnit.SECONDS)).isTrue();
        return task;
    }

    @Test
    @DisplayName("close releases the store's threads")
    void threadsEnd() throws Exception {
        partition.put(Segments.finished(0, 9));
        int stores = 30;
        // Threads inherit their creator's group, so those of concurrent tests are not counted.
        ThreadGroup group = new ThreadGroup("stores");
        FutureTask<Boolean> body = new FutureTask<>(() -> {
            for (int i = 0; i < stores; i++) {
                try (CatalogueStore store = open()) {
                    partition.through(store).put(Segments.finished(0, 9));
                }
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

    @Test
    @DisplayName("A call on an interrupted thread either succeeds, or fails and leaves the interrupt flag set")
    void interruptedBefore() throws Exception {
        List<SegmentRecord> written = partition.put(Segments.finished(0, 9));
        PartitionCommit commit = partition.next(Segments.finished(10, 19));
        CatalogueStore store = open();
        Future<Boolean> interrupted = begin(() -> {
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
        interrupted.get(30, TimeUnit.SECONDS);
        assertThat(partition.through(store).select(new Selection.All())).containsAll(written);
    }

    @Test
    @DisplayName("A call interrupted while waiting fails in bounded time and leaves the interrupt flag set")
    void interruptedWhileWaiting() throws Exception {
        FaultyStore faulty = openFaulty();
        TestPartition disturbed = partition.through(faulty.store());
        disturbed.put(Segments.finished(0, 9));
        faulty.faults().blackHole();
        CompletableFuture<Thread> caller = new CompletableFuture<>();
        Future<Boolean> flagAfterRead = begin(() -> {
            caller.complete(Thread.currentThread());
            assertUnavailable(disturbed::all);
            return Thread.interrupted();
        });
        caller.get(10, TimeUnit.SECONDS).interrupt();
        assertThat(flagAfterRead)
                .succeedsWithin(harness().callLimit().plus(SLACK))
                .isEqualTo(true);
    }
}

package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.harness.Faults;
import dev.shelfmark.compat.harness.FaultyStore;
import dev.shelfmark.compat.store.CommitAttempt.Outcome;
import dev.shelfmark.compat.store.TestPartition.Snapshot;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.assertj.core.api.ThrowingConsumer;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** A store's behaviour when its server or the network fails. */
@DisplayName("Faults: a failure is never an empty answer, and an unknown outcome is reported as unknown")
public abstract class FaultsContract extends StoreContract {

    private static final Duration RECOVERY = SLACK.multipliedBy(2);
    /** More requests than any call needs. A sweep ends as soon as its fault is not reached. */
    private static final int SWEEP = 25;

    private CountingListener listener;
    private Faults faults;
    /** The test's partition, which has one segment, as seen through the faults. */
    private TestPartition disturbed;

    @BeforeEach
    final void connectThroughFaults() {
        partition.put(Segments.finished(0, 9));
        listener = new CountingListener();
        FaultyStore faulty = openFaulty(listener);
        faults = faulty.faults();
        disturbed = partition.through(faulty.store());
    }

    private Stream<Named<Runnable>> everyFault() {
        return Stream.of(
                Named.of("refused", faults::refuse),
                Named.of("cut while idle", faults::cut),
                Named.of("cut before the request", () -> faults.cutBeforeRequest(1)),
                Named.of("answer swallowed", () -> faults.swallowAnswer(1)),
                Named.of("no answer", faults::blackHole),
                Named.of("slow", () -> faults.delay(Duration.ofMillis(20))));
    }

    /** Every kind of read, by name. */
    private Map<String, Callable<Object>> everyRead(TestPartition through) {
        CatalogueStore store = through.store();
        UUID id = partition.all().get(0).segmentId();
        Map<String, Callable<Object>> reads = new LinkedHashMap<>();
        reads.put("cluster", () -> store.cluster(cluster));
        for (Selection selection : ReadingContract.everySelection(id)) {
            reads.put(selection.getClass().getSimpleName(), () -> {
                Snapshot read = through.read(selection);
                return List.of(read.summary(), Set.copyOf(read.segments()));
            });
        }
        reads.put("verify", () -> {
            store.verify();
            return true;
        });
        return reads;
    }

    /** Reads only the summary, because a busy machine may never send hundreds of segments within the short timeouts. */
    private void awaitRecovery() {
        Awaitility.await("the store recovers without being reopened")
                .atMost(RECOVERY)
                .pollInterval(Duration.ofMillis(20))
                .ignoreExceptionsMatching(StoreException.Unavailable.class::isInstance)
                .untilAsserted(
                        () -> assertThat(disturbed.summary().liveSegments()).isPositive());
    }

    @TestFactory
    @DisplayName("Every read under every fault gives the right answer or Unavailable, in bounded time")
    @Tag("integration")
    Stream<DynamicTest> readsUnderFaults() {
        partition.put(Segments.started(10, 19), Segments.finished(20, 29));
        return DynamicTest.stream(everyFault(), fault -> {
            Map<String, Callable<Object>> reads = everyRead(disturbed);
            Map<String, Object> right = answers(everyRead(partition));
            awaitRecovery();
            for (Map.Entry<String, Callable<Object>> read : reads.entrySet()) {
                fault.run();
                long start = System.nanoTime();
                assertRightOrUnavailable(read.getKey(), read.getValue(), right.get(read.getKey()));
                assertWithinCallLimit(start, 1, read.getKey());
                faults.heal();
                awaitRecovery();
            }
        });
    }

    private static void assertRightOrUnavailable(String call, Callable<Object> read, @Nullable Object right)
            throws Exception {
        Object answer;
        try {
            answer = read.call();
        } catch (StoreException.Unavailable expected) {
            return;
        }
        assertThat(answer).as(call).isEqualTo(right);
    }

    @Test
    @DisplayName("A fault at any request of a read gives the complete answer or Unavailable")
    void readsSwept() {
        partition.put(Segments.finished(400));
        Set<SegmentRecord> right = Set.copyOf(partition.all());
        for (IntConsumer fault : List.<IntConsumer>of(faults::cutBeforeRequest, faults::swallowAnswer)) {
            sweep(
                    fault,
                    request -> assertRightOrUnavailable(
                            "All, disturbed at request " + request, () -> Set.copyOf(disturbed.all()), right));
        }
    }

    /** Makes a call again and again, with the fault at each of its requests in turn, and last without a fault. */
    private void sweep(IntConsumer fault, ThrowingConsumer<Integer> call) {
        int request = 0;
        do {
            assertThat(request).as("the sweep ends").isLessThan(SWEEP);
            awaitRecovery();
            fault.accept(++request);
            call.accept(request);
            faults.heal();
        } while (faults.happened());
        assertThat(request - 1).as("faults injected").isPositive();
    }

    @Test
    @DisplayName("A read that loses its connection while streaming gives all segments or Unavailable")
    void cutInTheMiddle() {
        partition.put(Segments.finished(1_000));
        Set<SegmentRecord> right = Set.copyOf(partition.all());
        for (int at : new int[] {1, 50, 500}) {
            awaitRecovery();
            List<SegmentRecord> taken = new ArrayList<>();
            try {
                PartitionSummary summary = disturbed.store().read(partition.key(), new Selection.All(), segment -> {
                    taken.add(segment);
                    if (taken.size() == at) {
                        faults.cut();
                    }
                });
                assertThat(summary.liveSegments()).isEqualTo(right.size());
                assertThat(Set.copyOf(taken)).isEqualTo(right);
            } catch (StoreException.Unavailable e) {
                assertThat(taken.size()).isLessThanOrEqualTo(right.size());
            }
        }
    }

    @Test
    @DisplayName("Until the server is up, calls throw Unavailable and name the partition, the cluster or the server")
    void downAtStart() {
        faults.refuse();
        assertEveryCallThrows(StoreException.Unavailable.class, disturbed.store());
        String topicId = TextualId.of(partition.key().topicId());
        assertErrorNames(topicId, disturbed::all);
        assertErrorNames(topicId, () -> disturbed.commit(partition.next(Segments.finished(0, 9))));
        assertErrorNames(cluster, () -> disturbed.store().cluster(cluster));

        faults.heal();
        awaitRecovery();
        disturbed.store().verify();
        disturbed.put(Segments.finished(10, 19));
    }

    private static void assertErrorNames(String subject, ThrowingCallable call) {
        assertThatThrownBy(call).message().containsAnyOf(subject, "cannot connect to ");
    }

    @Test
    @DisplayName("A connection lost before a commit never applies part of it, and nothing after Unavailable")
    void cutBeforeCommit() {
        sweepCommits(faults::cutBeforeRequest);
    }

    @Test
    @DisplayName("A lost response to a commit gives OutcomeUnknown, unless the store retries and confirms it")
    void lostResponse() {
        List<Outcome> outcomes = sweepCommits(faults::swallowAnswer);
        assertThat(outcomes.contains(Outcome.UNKNOWN) || listener.retries() > 0)
                .as("after a lost response: outcomes %s, %s retries", outcomes, listener.retries())
                .isTrue();
    }

    /** Returns the reported outcomes. The history must have the changes of exactly the commits that were applied. */
    private List<Outcome> sweepCommits(IntConsumer fault) {
        List<Outcome> outcomes = new ArrayList<>();
        List<StateChange> applied = new ArrayList<>(history(partition));
        sweep(fault, request -> {
            PartitionCommit commit = partition.next(
                    Map.of(1, (long) request), Segments.finished(request, request), Segments.started(0, 1));
            CommitAttempt attempt = CommitAttempt.of(disturbed, commit);
            faults.heal();
            outcomes.add(attempt.outcome());
            if (attempt.applied(partition)) {
                applied.addAll(commit.changes());
            }
        });
        assertThat(outcomes).doesNotContain(Outcome.CONFLICT).endsWith(Outcome.COMMITTED);
        assertThat(history(partition)).isEqualTo(applied);
        return outcomes;
    }

    @Test
    @DisplayName("A commit without a response fails in bounded time, and its outcome holds if it arrives late")
    void blackHole() {
        awaitRecovery();
        faults.blackHole();
        long start = System.nanoTime();
        CommitAttempt attempt =
                CommitAttempt.of(disturbed, partition.next(Segments.finished(10, 19), Segments.finished(20, 29)));
        assertWithinCallLimit(start, 1, "commit");
        assertThat(attempt.outcome()).isIn(Outcome.UNAVAILABLE, Outcome.UNKNOWN);
        attempt.applied(partition);
        faults.heal();
        assertStaysTrue(() -> attempt.applied(partition));
        awaitRecovery();
        disturbed.put(Segments.finished(30, 39));
    }

    @Test
    @DisplayName("A delayed commit is fenced by the version of a later one")
    void lateCommitIsFenced() {
        awaitRecovery();
        faults.blackHole();
        var late = partition.next(Segments.finished(10, 19));
        CommitAttempt attempt = CommitAttempt.of(disturbed, late);
        assertThat(attempt.outcome()).isIn(Outcome.UNAVAILABLE, Outcome.UNKNOWN);
        SegmentRecord decided = partition.putOne(Segments.finished(10, 25));
        Snapshot after = partition.read(new Selection.All());
        faults.heal();
        assertStaysTrue(() -> assertThat(partition.read(new Selection.All())).isEqualTo(after));
        assertThat(after.segments()).contains(decided).doesNotContainAnyElementsOf(late.segments());
    }

    @Test
    @DisplayName("Every call ends in bounded time, even if many wait at once")
    void manyCallsInAnOutage() throws Exception {
        awaitRecovery();
        faults.blackHole();
        Concurrently.run(24, thread -> {
            long start = System.nanoTime();
            assertUnavailable(disturbed::all);
            assertWithinCallLimit(start, 1, "read");
        });
        faults.heal();
        awaitRecovery();
    }
}

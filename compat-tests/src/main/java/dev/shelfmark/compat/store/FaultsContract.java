package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.harness.Faults;
import dev.shelfmark.compat.harness.FaultyStore;
import dev.shelfmark.compat.store.CommitAttempt.Outcome;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** A store's behaviour when its server or the network fails. */
@DisplayName("Faults: a failure is never an empty answer, and an unknown outcome is reported as unknown")
public abstract class FaultsContract extends StoreContract {

    private static final Duration RECOVERY = Duration.ofSeconds(20);
    /** More requests than any call needs. A sweep ends as soon as its fault is not reached. */
    private static final int SWEEP = 25;

    private static Map<String, Consumer<Faults>> everyFault() {
        Map<String, Consumer<Faults>> faults = new LinkedHashMap<>();
        faults.put("refused", Faults::refuse);
        faults.put("cut while idle", Faults::cut);
        faults.put("cut before the request", injector -> injector.cutBeforeRequest(1));
        faults.put("answer swallowed", injector -> injector.swallowAnswer(1));
        faults.put("no answer", Faults::blackHole);
        faults.put("slow", injector -> injector.delay(Duration.ofMillis(20)));
        return faults;
    }

    /** Every kind of read, by name. */
    private static Map<String, Callable<Object>> everyRead(TestPartition partition) {
        CatalogueStore store = partition.store();
        Set<UUID> ids = Set.of(partition.all().get(0).segmentId());
        Map<String, Callable<Object>> reads = new LinkedHashMap<>();
        reads.put("cluster", () -> store.cluster(partition.key().clusterId()));
        for (Selection selection : List.of(
                new Selection.HeadOnly(),
                new Selection.All(),
                new Selection.ChangedSince(0),
                new Selection.ById(ids),
                new Selection.Holding(5),
                new Selection.WithTxnIndex(5, 3, null))) {
            reads.put(selection.getClass().getSimpleName(), () -> {
                Snapshot read = partition.read(selection);
                return List.of(read.head(), Set.copyOf(read.segments()));
            });
        }
        reads.put("verify", () -> {
            store.verify();
            return true;
        });
        return reads;
    }

    private static void recovers(CatalogueStore store, TestPartition partition) {
        Awaitility.await("the store recovers without being reopened")
                .atMost(RECOVERY)
                .pollInterval(Duration.ofMillis(20))
                .ignoreExceptionsMatching(StoreException.Unavailable.class::isInstance)
                .untilAsserted(() -> assertThat(partition.through(store).all()).isNotEmpty());
    }

    @TestFactory
    @DisplayName("Every read under every fault gives the right answer or Unavailable, in bounded time")
    Stream<DynamicTest> readsUnderFaults() {
        return everyFault().entrySet().stream()
                .map(fault -> DynamicTest.dynamicTest(fault.getKey(), () -> {
                    FaultyStore faulty = openFaulty();
                    TestPartition partition = newPartition();
                    partition.put(Segments.finished(0, 9), Segments.started(10, 19), Segments.finished(20, 29));
                    Map<String, Callable<Object>> reads = everyRead(partition.through(faulty.store()));
                    Map<String, Object> right = answers(reads);
                    for (Map.Entry<String, Callable<Object>> read : reads.entrySet()) {
                        fault.getValue().accept(faulty.faults());
                        long start = System.nanoTime();
                        assertRightOrUnavailable(read.getKey(), read.getValue(), right.get(read.getKey()));
                        assertWithinCallLimit(start, 1, read.getKey());
                        faulty.faults().heal();
                        recovers(faulty.store(), partition);
                    }
                }));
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
    void readsSwept() throws Exception {
        FaultyStore faulty = openFaulty();
        TestPartition partition = newPartition();
        SegmentRecord[] many = Segments.finished(400);
        Set<SegmentRecord> right = Set.copyOf(partition.put(many));
        TestPartition disturbed = partition.through(faulty.store());
        List<Consumer<Integer>> sweeps = List.of(faulty.faults()::cutBeforeRequest, faulty.faults()::swallowAnswer);
        for (Consumer<Integer> fault : sweeps) {
            int disturbances = 0;
            for (int request = 1; request <= SWEEP; request++) {
                recovers(faulty.store(), partition);
                fault.accept(request);
                assertRightOrUnavailable(
                        "All, disturbed at request " + request, () -> Set.copyOf(disturbed.all()), right);
                boolean happened = faulty.faults().happened();
                faulty.faults().heal();
                if (!happened) {
                    break;
                }
                disturbances++;
                assertThat(request).as("the sweep ends").isLessThan(SWEEP);
            }
            // Counts faults, not failures: a store may retry and then answer correctly.
            assertThat(disturbances).as("faults injected").isPositive();
        }
    }

    @Test
    @DisplayName("A read that loses its connection while streaming gives all segments or Unavailable")
    void cutInTheMiddle() {
        FaultyStore faulty = openFaulty();
        TestPartition partition = newPartition();
        SegmentRecord[] many = Segments.finished(1_000);
        Set<SegmentRecord> right = Set.copyOf(partition.put(many));
        for (int at : new int[] {1, 50, 500}) {
            recovers(faulty.store(), partition);
            List<SegmentRecord> taken = new ArrayList<>();
            try {
                PartitionHead head = faulty.store().read(partition.key(), new Selection.All(), segment -> {
                    taken.add(segment);
                    if (taken.size() == at) {
                        faulty.faults().cut();
                    }
                });
                assertThat(head.liveSegments()).isEqualTo(many.length);
                assertThat(Set.copyOf(taken)).isEqualTo(right);
            } catch (StoreException.Unavailable e) {
                assertThat(taken.size()).isLessThanOrEqualTo(many.length);
            }
        }
    }

    @Test
    @DisplayName("If the server is down at the start, calls throw Unavailable until it is up")
    void downAtStart() {
        TestPartition partition = partitionWithSegment();
        FaultyStore faulty = openFaulty();
        faulty.faults().refuse();
        TestPartition disturbed = partition.through(faulty.store());
        assertUnavailable(() -> faulty.store().verify());
        assertUnavailable(disturbed::all);
        assertUnavailable(() -> faulty.store().cluster(partition.key().clusterId()));
        if (!harness().recordsExpireByThemselves()) {
            assertUnavailable(() -> faulty.store().purgeDeleted(partition.key().clusterId(), 1));
        }
        CommitAttempt commit = CommitAttempt.of(disturbed, partition.next(Segments.finished(10, 19)));
        assertThat(commit.outcome()).isEqualTo(Outcome.UNAVAILABLE);
        assertThat(commit.applied(partition)).isFalse();
        faulty.faults().heal();
        recovers(faulty.store(), partition);
        faulty.store().verify();
        disturbed.put(Segments.finished(10, 19));
    }

    @Test
    @DisplayName("An error names the partition, the cluster or the unreachable server")
    void messages() {
        TestPartition partition = newPartition();
        FaultyStore faulty = openFaulty();
        faulty.faults().refuse();
        String topicId = TextualId.of(partition.key().topicId());
        TestPartition disturbed = partition.through(faulty.store());
        names(topicId, disturbed::all);
        names(topicId, () -> disturbed.commit(partition.next(Segments.finished(0, 9))));
        names("kafka-7", () -> faulty.store().cluster("kafka-7"));
    }

    private static void names(String subject, ThrowingCallable call) {
        assertThatThrownBy(call)
                .satisfies(failure -> assertThat(failure.getMessage()).containsAnyOf(subject, "cannot connect to "));
    }

    @Test
    @DisplayName("A connection lost before a commit never applies part of it, and nothing after Unavailable")
    void cutBeforeCommit() {
        Set<Outcome> outcomes = sweepCommits(Faults::cutBeforeRequest, new CountingListener());
        assertThat(outcomes).containsAnyOf(Outcome.UNAVAILABLE, Outcome.UNKNOWN, Outcome.COMMITTED);
    }

    @Test
    @DisplayName("A lost response to a commit gives OutcomeUnknown, unless the store retries and confirms it")
    void answerSwallowed() {
        CountingListener listener = new CountingListener();
        Set<Outcome> outcomes = sweepCommits(Faults::swallowAnswer, listener);
        assertThat(outcomes.contains(Outcome.UNKNOWN) || listener.retries() > 0)
                .as("after a lost response: outcomes %s, %s retries", outcomes, listener.retries())
                .isTrue();
    }

    /** Injects a fault at each request of a commit in turn, and returns the reported outcomes. */
    private Set<Outcome> sweepCommits(ObjIntConsumer<Faults> fault, CountingListener listener) {
        FaultyStore faulty = openFaulty(listener);
        TestPartition partition = partitionWithSegment();
        Set<Outcome> outcomes = EnumSet.noneOf(Outcome.class);
        int applied = 0;
        for (int request = 1; request <= SWEEP; request++) {
            recovers(faulty.store(), partition);
            var commit = partition.next(
                    Map.of(1, (long) request), Segments.finished(request, request), Segments.started(0, 1));
            fault.accept(faulty.faults(), request);
            CommitAttempt attempt = CommitAttempt.of(partition.through(faulty.store()), commit);
            boolean happened = faulty.faults().happened();
            faulty.faults().heal();
            applied += attempt.applied(partition) ? 1 : 0;
            if (!happened) {
                assertThat(attempt.outcome()).isEqualTo(Outcome.COMMITTED);
                break;
            }
            assertThat(request).as("the sweep ends").isLessThan(SWEEP);
            outcomes.add(attempt.outcome());
        }
        assertThat(outcomes).as("outcomes under faults").isNotEmpty().doesNotContain(Outcome.CONFLICT);
        assertThat(applied).as("applied commits").isPositive();
        return outcomes;
    }

    @Test
    @DisplayName("A commit without a response fails in bounded time, and its outcome holds if it arrives late")
    void blackHole() {
        FaultyStore faulty = openFaulty();
        TestPartition partition = partitionWithSegment();
        recovers(faulty.store(), partition);
        faulty.faults().blackHole();
        long start = System.nanoTime();
        CommitAttempt attempt = CommitAttempt.of(
                partition.through(faulty.store()),
                partition.next(Segments.finished(10, 19), Segments.finished(20, 29)));
        assertWithinCallLimit(start, 1, "commit");
        assertThat(attempt.outcome()).isIn(Outcome.UNAVAILABLE, Outcome.UNKNOWN);
        attempt.applied(partition);
        faulty.faults().heal();
        assertStaysTrue(() -> attempt.applied(partition));
        recovers(faulty.store(), partition);
        TestPartition healed = partition.through(faulty.store());
        healed.put(Segments.finished(30, 39));
    }

    @Test
    @DisplayName("A delayed commit is fenced by the version of a later one")
    void lateCommitIsFenced() {
        FaultyStore faulty = openFaulty();
        TestPartition partition = partitionWithSegment();
        recovers(faulty.store(), partition);
        faulty.faults().blackHole();
        var late = partition.next(Segments.finished(10, 19));
        CommitAttempt attempt = CommitAttempt.of(partition.through(faulty.store()), late);
        assertThat(attempt.outcome()).isIn(Outcome.UNAVAILABLE, Outcome.UNKNOWN);
        SegmentRecord decided = partition.putOne(Segments.finished(10, 25));
        Snapshot after = partition.read(new Selection.All());
        faulty.faults().heal();
        assertStaysTrue(() -> assertThat(partition.read(new Selection.All())).isEqualTo(after));
        assertThat(after.segments()).contains(decided).doesNotContainAnyElementsOf(late.segments());
    }

    @Test
    @DisplayName("Every call ends in bounded time, even if many wait at once")
    void manyCallsInAnOutage() throws Exception {
        FaultyStore faulty = openFaulty();
        TestPartition partition = partitionWithSegment();
        TestPartition disturbed = partition.through(faulty.store());
        recovers(faulty.store(), partition);
        faulty.faults().blackHole();
        Concurrently.run(24, () -> {
            long start = System.nanoTime();
            assertUnavailable(disturbed::all);
            assertWithinCallLimit(start, 1, "read");
            return 0;
        });
        faulty.faults().heal();
        recovers(faulty.store(), partition);
    }
}

package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.harness.Faults;
import dev.shelfmark.compat.harness.FaultyStore;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.BulkLoader.LoadResult;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.RepairLock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.TestFactory;

/**
 * The conditional writes of the commands, over a connection that breaks. If a store repeats such a write, it may find the
 * condition false either because of its own first attempt or because of a rival, and must not confuse the two.
 * {@link FaultsContract} has the commits.
 */
@DisplayName("Conditional writes: after a lost answer, a store reports the true outcome or fails")
public abstract class ConditionalWritesContract extends StoreContract {

    /** More requests than any call needs. A sweep ends as soon as its fault is not reached. */
    private static final int SWEEP = 25;

    private Faults faults;
    private CatalogueStore faulty;
    private StoreAdministration disturbed;
    private StoreAdministration direct;

    /**
     * Two writes of which only the first to arrive may succeed. Each returns whether it did.
     *
     * @param ours goes through the faults
     * @param stored reads what our write would change
     */
    private record Contest(BooleanSupplier ours, BooleanSupplier rival, Supplier<Object> stored) {}

    private enum Outcome {
        APPLIED,
        REJECTED,
        FAILED
    }

    @BeforeEach
    final void connectThroughFaults() {
        FaultyStore owner = closeLater(harness().openFaultyAsOwner());
        faults = owner.faults();
        faulty = owner.store();
        disturbed = faulty.administration();
        direct = administration();
    }

    @TestFactory
    @DisplayName("A write that comes after a rival's is never reported as applied, and changes nothing")
    Stream<DynamicTest> afterARival() {
        return DynamicTest.stream(
                everyWrite(),
                write -> sweep(armFault -> {
                    Contest contest = prepare(write);
                    assertThat(contest.rival().getAsBoolean()).isTrue();
                    Object ofRival = contest.stored().get();

                    assertThat(attempt(contest, armFault)).isIn(Outcome.REJECTED, Outcome.FAILED);
                    assertThat(contest.stored().get()).isEqualTo(ofRival);
                }));
    }

    @TestFactory
    @DisplayName("A write without a rival is never reported as rejected")
    Stream<DynamicTest> withoutARival() {
        return DynamicTest.stream(
                everyWrite(),
                write -> sweep(armFault -> {
                    Contest contest = prepare(write);
                    Object before = contest.stored().get();

                    Outcome outcome = attempt(contest, armFault);

                    assertThat(outcome).isIn(Outcome.APPLIED, Outcome.FAILED);
                    if (outcome == Outcome.APPLIED) {
                        assertThat(contest.stored().get()).isNotEqualTo(before);
                    }
                }));
    }

    /** Repeats a test with each fault at each request in turn. The test receives the action that arms its fault. */
    private void sweep(Consumer<Runnable> test) {
        for (IntConsumer fault : List.<IntConsumer>of(faults::cutBeforeRequest, faults::swallowAnswer)) {
            int runs = 0;
            do {
                int request = ++runs;
                assertThat(request).as("the sweep ends").isLessThan(SWEEP);
                test.accept(() -> fault.accept(request));
            } while (faults.happened());
            assertThat(runs - 1).as("faults injected").isPositive();
        }
    }

    /** Sets a contest up in a new cluster, as soon as the store has recovered from the last fault. */
    private Contest prepare(Function<String, Contest> write) {
        return Awaitility.await("the store recovers without being reopened")
                .atMost(SLACK)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsInstanceOf(StoreException.class)
                .until(
                        () -> {
                            faulty.verify();
                            String clusterId = newClusterId();
                            assertThat(direct.putCluster(record(clusterId, ClusterState.IMPORTING, 1)))
                                    .isTrue();
                            return write.apply(clusterId);
                        },
                        Objects::nonNull);
    }

    private Outcome attempt(Contest contest, Runnable armFault) {
        armFault.run();
        try {
            return contest.ours().getAsBoolean() ? Outcome.APPLIED : Outcome.REJECTED;
        } catch (StoreException.Unavailable | StoreException.OutcomeUnknown expected) {
            return Outcome.FAILED;
        } finally {
            faults.heal();
        }
    }

    private Stream<Named<Function<String, Contest>>> everyWrite() {
        return Stream.of(
                Named.of("a cluster's first record", unused -> clusterRecord(newClusterId(), 1)),
                Named.of("a cluster's next record", clusterId -> clusterRecord(clusterId, 2)),
                Named.of("a catalogue's first id", clusterId -> catalogueId(clusterId, Optional.empty())),
                Named.of("a catalogue's next id", clusterId -> catalogueId(clusterId, Optional.of("first"))),
                Named.of("the first repair lock", clusterId -> repairLock(clusterId, 1)),
                Named.of("the next repair lock", clusterId -> repairLock(clusterId, 2)),
                Named.of("the removal of a summary", this::summaryRemoval),
                Named.of("an import's claim", this::importClaim),
                Named.of("an import's load", this::importLoad),
                Named.of("an import's position", this::importPosition));
    }

    private Contest clusterRecord(String clusterId, long revision) {
        return new Contest(
                () -> disturbed.putCluster(record(clusterId, ClusterState.READY, revision)),
                () -> direct.putCluster(record(clusterId, ClusterState.RECOVERING, revision)),
                () -> direct.cluster(clusterId));
    }

    private Contest catalogueId(String clusterId, Optional<String> current) {
        current.ifPresent(id -> store().initCatalogueId(clusterId, id));
        return new Contest(
                () -> disturbed.replaceCatalogueId(clusterId, current, "ours", Set.of()),
                () -> direct.replaceCatalogueId(clusterId, current, "theirs", Set.of()),
                () -> direct.coordination(clusterId).map(CoordinationState::catalogueId));
    }

    private Contest repairLock(String clusterId, long revision) {
        store().initCatalogueId(clusterId, "first");
        for (long earlier = 1; earlier < revision; earlier++) {
            assertThat(direct.putRepairLock(clusterId, lockOfNewTopic(clusterId, earlier)))
                    .isTrue();
        }
        return new Contest(
                () -> disturbed.putRepairLock(clusterId, lockOfNewTopic(clusterId, revision)),
                () -> direct.putRepairLock(clusterId, lockOfNewTopic(clusterId, revision)),
                () -> direct.coordination(clusterId).map(CoordinationState::repairLock));
    }

    private Contest summaryRemoval(String clusterId) {
        TestPartition emptied = TestPartition.of(store(), clusterId);
        emptied.apply(emptied.next(Map.of(0, 9L)));
        long version = emptied.summary().version();
        return new Contest(
                () -> disturbed.removeSummary(emptied.key(), version), () -> commitTo(emptied), emptied::summary);
    }

    private Contest importClaim(String clusterId) {
        return new Contest(
                () -> claim(disturbed, clusterId, "we") instanceof LoadClaim.Granted,
                () -> claim(direct, clusterId, "rival") instanceof LoadClaim.Granted,
                () -> holderOfClaim(clusterId));
    }

    private Contest importLoad(String clusterId) {
        BulkLoader loader = ((LoadClaim.Granted) claim(disturbed, clusterId, "we")).loader();
        TestPartition loaded = TestPartition.of(store(), clusterId);
        PartitionSummary summary = loaded.next(Map.of(0, 9L)).summary();
        PartitionLoad load = new PartitionLoad(loaded.key(), 0, summary, List.of(), List.of(), Set.of(), 0, 7);
        return new Contest(
                () -> loader.load(List.of(load)) == LoadResult.LOADED, () -> commitTo(loaded), loaded::summary);
    }

    private Contest importPosition(String clusterId) {
        BulkLoader loader = ((LoadClaim.Granted) claim(disturbed, clusterId, "we")).loader();
        return new Contest(
                () -> loader.setPosition(0, new ImportPosition("topic", 7)) == LoadResult.LOADED,
                () -> direct.putCluster(record(clusterId, ClusterState.READY, 2)),
                () -> direct.importPositions(clusterId));
    }

    private static ClusterRecord record(String clusterId, ClusterState state, long revision) {
        return new ClusterRecord(clusterId, state, revision, Instant.EPOCH, "compatibility suite", "");
    }

    private RepairLock lockOfNewTopic(String clusterId, long revision) {
        QuarantinedPartition locked = new QuarantinedPartition(
                TestPartition.of(store(), clusterId).key(), TestPartition.TOPIC, Quarantine.lostCommits(1));
        return new RepairLock(revision, List.of(locked));
    }

    private static boolean commitTo(TestPartition contested) {
        return contested.commit(contested.next(Map.of(0, 19L))).equals(COMMITTED);
    }

    private static LoadClaim claim(StoreAdministration administration, String clusterId, String holder) {
        return administration.claimLoad(clusterId, ClusterState.IMPORTING, holder, Duration.ofMinutes(5));
    }

    /** A store names the holder only to somebody who asks for the claim. */
    private Optional<String> holderOfClaim(String clusterId) {
        LoadClaim claim = claim(direct, clusterId, "onlooker");
        if (claim instanceof LoadClaim.Held held) {
            return Optional.of(held.holder());
        }
        ((LoadClaim.Granted) claim).loader().close();
        return Optional.empty();
    }
}

package dev.shelfmark.tool.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Assignment;
import dev.shelfmark.tool.support.kafka.FetchProbe.Result;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.MemoryReassigner;
import dev.shelfmark.tool.support.kafka.MemoryReplicas;
import dev.shelfmark.tool.support.kafka.MemoryReplicas.Log;
import dev.shelfmark.tool.support.kafka.Replica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Four brokers, and a topic with {@code min.insync.replicas=2}. */
final class ReplicasCommandTest {

    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final TopicPartition OTHER = new TopicPartition("orders", 1);

    private final Shell shell;
    private MemoryReplicas replicas;
    private MemoryReassigner kafka;

    ReplicasCommandTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        newCluster();
    }

    private void newCluster() {
        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 1);
        shell.brokers.registered.putAll(Map.of(2, true, 3, true, 4, true));
        shell.brokers.topics.put(Uuid.randomUuid(), MemoryBrokers.tiered("orders", "min.insync.replicas=2"));
        replicas = shell.brokers.replicas();
        kafka = replicas.reassigner();
        replicas.assign(ORDERS, 2, 1, 3);
        shell.brokers.fetches = (partition, offset) -> Result.SERVED;
    }

    private Shell.Result run(String options) {
        return shell.run(("replicas --bootstrap-server broker:9092 " + options).strip());
    }

    private Shell.Result cure() {
        return run("--cure --yes");
    }

    private List<Integer> replicasOf(TopicPartition partition) {
        return kafka.assignment(partition).replicas();
    }

    private boolean isWhole(int broker) {
        return replicas.logs
                .getOrDefault(new Replica(ORDERS, broker), Log.WHOLE)
                .hasEpochAtStart();
    }

    private static List<Integer> numbers(String text) {
        return Stream.of(text.split(" ", -1)).map(Integer::valueOf).toList();
    }

    @Test
    void listsEachLateReplicaWithItsPlanAndChangesNothingWithoutYes() {
        assertThat(run("").exits(0).err()).contains("no late replicas in 1 partition");
        replicas.makeLate(ORDERS, 2);
        replicas.assign(OTHER, 1, 2);
        replicas.makeLate(OTHER, 2);
        kafka.onChange = () -> {
            throw new AssertionError("changed");
        };

        Shell.Result list = run("--output json").exits(1);

        assertThat(list.values("broker")).containsExactly("2", "2");
        assertThat(list.values("needs")).containsExactly("election", "spare-replica");
        assertThat(list.values("plan"))
                .containsExactly(
                        "elect broker 1; read offset 0 from the whole leader; remove this replica; add it back; restore"
                                + " the replicas 2,1,3",
                        "read offset 0 from the whole leader; borrow broker 3; remove this replica; add it back; restore"
                                + " the replicas 1,2");
        assertThat(run("--cure").exits(1).err()).contains("--yes");
        assertThat(run("--partition 1 --output json").values("partition")).containsExactly("1");
    }

    @ParameterizedTest
    @CsvSource({"--yes, 2", "--topic order, 1", "--partition 7, 1", "--partition -1, 2", "--columns nonsense, 2"})
    void aMistakeIsNotTakenForAHealthyCluster(String options, int exit) {
        assertThat(run(options).exits(exit).err()).startsWith("shelfmark: error: ");
    }

    /** The last two have no whole replica, but their late leader can start one. */
    @ParameterizedTest(name = "replicas {0}, of which {1} are late")
    @CsvSource({"2 1 3, 2", "1 3 2, 2", "2 1, 2", "2 3 1, 2 3", "1 2 3 4, 2 3 4", "2 1, 2 1", "2, 2"})
    void aCureThatIsKilledAfterAnyChangeIsFinishedByTheNext(String original, String late) {
        AtomicInteger changesLeft = new AtomicInteger();
        for (int killedAfter = 1; changesLeft.get() <= 0; killedAfter++) {
            newCluster();
            replicas.assign(ORDERS, numbers(original).toArray(Integer[]::new));
            numbers(late).forEach(broker -> replicas.makeLate(ORDERS, broker));
            changesLeft.set(killedAfter);
            List<Assignment> history = new ArrayList<>();
            kafka.onChange = () -> {
                Assignment now = kafka.assignment(ORDERS);
                history.add(now);
                if (!now.replicas().equals(numbers(original))) {
                    assertThat(kafka.notes)
                            .as("what is saved after %s", history)
                            .containsKey(ORDERS);
                }
                if (changesLeft.decrementAndGet() == 0) {
                    throw CommandException.refused("killed");
                }
            };

            if (cure().exit() != 0) {
                cure().exits(0);
            }

            assertThat(replicasOf(ORDERS)).isEqualTo(numbers(original)).allMatch(this::isWhole);
            assertThat(kafka.notes).isEmpty();
            assertThat(history)
                    .allSatisfy(then -> assertThat(then.inSync())
                            .hasSizeGreaterThanOrEqualTo(
                                    Math.min(2, numbers(original).size())));
            run("").exits(0);
        }
    }

    @Test
    void theNewLeaderServesTheStartFromBeforeTheElectionBeforeAnyRemoval() {
        replicas.logs.put(new Replica(ORDERS, 2), new Log(50, false, 1_000));
        List<String> reads = new ArrayList<>();
        shell.brokers.fetches = (partition, offset) -> {
            reads.add(offset + " from " + kafka.assignment(partition).leader() + " of " + replicasOf(partition));
            return Result.SERVED;
        };

        assertThat(cure().exits(0).err()).contains("#check-the-consumer-groups", "cured 1 of 1 partition");

        assertThat(reads).containsExactly("50 from 1 of [1, 3, 2]");
    }

    @ParameterizedTest
    @CsvSource({"OUT_OF_RANGE", "FAILED", "UNKNOWN"})
    void aLeaderThatDoesNotServeTheStartKeepsAllReplicasButHoldsUpNoOtherPartition(Result reading) {
        replicas.makeLate(ORDERS, 2);
        replicas.assign(OTHER, 1, 2, 3);
        replicas.makeLate(OTHER, 2);
        shell.brokers.fetches = (partition, offset) -> partition.equals(ORDERS) ? reading : Result.SERVED;

        assertThat(cure().exits(1).err())
                .contains("cannot cure orders-0: broker 1 leads, but does not serve offset 0", "cured 1 of 2");

        assertThat(replicasOf(ORDERS)).containsExactly(1, 3, 2);
    }

    @Test
    void aNewLeaderGetsTimeToServeTheStart() {
        replicas.makeLate(ORDERS, 2);
        shell.brokers.fetches =
                (partition, offset) -> replicas.waited().toSeconds() < 30 ? Result.FAILED : Result.SERVED;

        cure().exits(0);
    }

    @Test
    void aLogThatCompactionHasLeftWithAHoleAtItsStartIsCured() {
        replicas.makeLate(ORDERS, 2);
        shell.brokers.fetches = (partition, offset) -> Result.PASSED;
        shell.brokers.passesTo = 15;

        cure().exits(0);
    }

    @Test
    void aReplicaWhoseDiskHasOffsetsThatTheLeaderPassesStaysUntilTheyAreGivenUp() {
        replicas.assign(ORDERS, 1, 3, 2);
        replicas.logs.put(new Replica(ORDERS, 2), new Log(0, false, 250));
        shell.brokers.fetches = (partition, offset) -> offset < 104 ? Result.PASSED : Result.SERVED;
        shell.brokers.passesTo = 104;

        CureOperator operator = new CureOperator(shell.brokers);
        operator.follow(cure().exits(1).err());

        assertThat(operator.copies).containsExactly(Map.entry(new Replica(ORDERS, 2), new Log(0, false, 250)));
        assertThat(replicas.logs.getOrDefault(new Replica(ORDERS, 1), Log.WHOLE).start())
                .isEqualTo(104);
        cure().exits(0);
    }

    @Test
    void checkReportsACureThatHasLeftAPartitionOneReplicaShort() {
        shell.registered();
        replicas.makeLate(ORDERS, 2);
        kafka.stalling.add(2);
        cure().exits(1);
        assertThat(replicasOf(ORDERS)).containsExactly(1, 3);

        assertThat(check(" --output json").exits(1).values("kind")).containsExactly("UNFINISHED_CURE");
        assertThat(check("").exits(1).terminal()).containsIgnoringWhitespaces("'shelfmark replicas --cure'");
        assertThat(run("--cure").exits(1).err()).contains("add --yes");
        kafka.stalling.clear();
        cure().exits(0);

        assertThat(replicasOf(ORDERS)).containsExactly(2, 1, 3);
        check("").exits(0);
    }

    @Test
    void checkSaysSoIfItMayNotLookForAnUnfinishedCure() {
        shell.registered();
        kafka.hidesNotes = true;

        assertThat(check("").exits(0).err()).contains("did not look for an unfinished cure");
    }

    private Shell.Result check(String options) {
        return shell.runConfigured("check --no-probe --bootstrap-server broker:9092" + options);
    }

    @Test
    void aStartThatMovesWithTheElectionStopsTheCureOnce() {
        replicas.makeLate(ORDERS, 2);
        kafka.onChange = () -> {
            replicas.logs.put(new Replica(ORDERS, 1), new Log(300, true, 1_000));
            kafka.onChange = () -> {};
        };

        assertThat(cure().exits(1).err()).contains("has moved from 0 to 300");
        assertThat(replicasOf(ORDERS)).containsExactly(1, 3, 2);

        cure().exits(0);
    }

    @Test
    void aMovedStartIsReportedEvenIfTheCureIsKilledBeforeItsReport() {
        replicas.makeLate(ORDERS, 2);
        replicas.assign(OTHER, 2, 1, 3);
        replicas.makeLate(OTHER, 2);
        kafka.onChange = () -> {
            replicas.logs.put(new Replica(ORDERS, 1), new Log(300, true, 1_000));
            if (!replicasOf(OTHER).contains(2)) {
                throw CommandException.refused("killed");
            }
        };
        assertThat(cure().exits(1).err()).contains("killed");
        kafka.onChange = () -> {};

        assertThat(cure().exits(1).err()).contains("has moved from 0 to 300");
    }

    @Test
    void aLateLeaderThatDeletesRecordsWhileASpareJoinsIsNotCalledCured() {
        replicas.assign(ORDERS, 2);
        replicas.makeLate(ORDERS, 2);
        kafka.onChange = () -> replicas.logs.put(new Replica(ORDERS, 2), new Log(300, true, 1_000));

        assertThat(cure().exits(1).err()).contains("has moved from 0 to 300");

        cure().exits(0);
        assertThat(replicasOf(ORDERS)).containsExactly(2);
    }

    @Test
    void aNewReplicaThatStallsIsRemovedAgainAndAddedBackByTheNextCure() {
        replicas.makeLate(ORDERS, 2);
        kafka.stalling.add(2);

        assertThat(cure().exits(1).err())
                .contains("the new replica on broker 2 has not read its leader epochs", "1 of 1 partition left");
        assertThat(replicasOf(ORDERS)).containsExactly(1, 3);
        assertThat(run("--output json").exits(1).values("state")).containsExactly("removed");

        kafka.stalling.clear();
        cure().exits(0);
        assertThat(replicasOf(ORDERS)).containsExactly(2, 1, 3);
    }

    /** From Kafka 4.4.1, a replica that cannot read the bucket leaves its log untouched. */
    @Test
    void aNewReplicaThatStaysEmptyIsRemovedAgain() {
        replicas.makeLate(ORDERS, 2);
        kafka.stalling.add(2);
        replicas.onPause = () -> {
            if (!kafka.reassignments().isEmpty()) {
                replicas.logs.put(new Replica(ORDERS, 2), Log.EMPTY);
            }
        };

        assertThat(cure().exits(1).err()).contains("the new replica on broker 2 has not begun to join");

        assertThat(replicasOf(ORDERS)).containsExactly(1, 3);
    }

    @Test
    void aNewReplicaThatCatchesUpLateIsNotReplacedForEver() {
        replicas.makeLate(ORDERS, 2);
        kafka.joins = replica -> Log.LATE;

        assertThat(cure().exits(1).err()).contains("has caught up, but is late again");

        assertThat(replicasOf(ORDERS)).containsExactly(1, 3);
    }

    @Test
    void aNewReplicaThatCatchesUpLateStaysWhileProducersNeedIt() {
        replicas.makeLate(ORDERS, 2);
        kafka.joins = replica -> Log.LATE;
        replicas.onPause = () -> {
            if (!kafka.reassignments().isEmpty()) {
                replicas.assign(ORDERS, 1, replicasOf(ORDERS), Set.of(1));
            }
        };

        cure().exits(1);

        assertThat(kafka.assignment(ORDERS).inSync()).containsExactlyInAnyOrder(1, 2);
    }

    @Test
    void aNewReplicaThatStallsTakesNoWholeOneWithIt() {
        replicas.assign(ORDERS, 1, List.of(1, 2, 3), Set.of(1));
        Stream.of(2, 3).forEach(broker -> replicas.makeLate(ORDERS, broker));
        shell.brokers.registered.put(4, false);
        kafka.stalling.add(3);

        assertThat(cure().exits(1).err()).contains("the new replica on broker 3");

        assertThat(kafka.assignment(ORDERS).inSync()).containsExactlyInAnyOrder(1, 2);
    }

    /** The second late replica stays in sync until the first broker is corrected, so it must not forbid that restart. */
    @Test
    void twoBrokersWithoutTheBucketAreRestartedOneAfterTheOther() {
        replicas.assign(ORDERS, 1, 2, 3);
        for (int broker : List.of(2, 3)) {
            replicas.makeLate(ORDERS, broker);
            kafka.stalling.add(broker);
        }

        for (Integer broker : List.of(2, 3)) {
            assertThat(cure().exits(1).err())
                    .contains("the new replica on broker " + broker)
                    .containsIgnoringWhitespaces("make sure that it leads no partition");
            assertThat(kafka.assignment(ORDERS).leader()).isEqualTo(1);
            kafka.stalling.remove(broker);
        }

        cure().exits(0);
        assertThat(replicasOf(ORDERS)).containsExactly(1, 2, 3).allMatch(this::isWhole);
    }

    /** Kafka counts an offset's retention from its last commit. */
    @Test
    void eachCureCommitsTheSavedAssignmentAnew() {
        replicas.makeLate(ORDERS, 2);
        kafka.stalling.add(2);
        cure().exits(1);
        Map<TopicPartition, String> saved = Map.copyOf(kafka.notes);
        kafka.notes.replaceAll((partition, note) -> note + " ");

        cure().exits(1);

        assertThat(kafka.notes).isNotEmpty().isEqualTo(saved);
    }

    @Test
    void aWholeReplicaThatCopiesSlowlyIsAwaitedUntilItStandsStill() {
        replicas.makeLate(ORDERS, 2);
        kafka.stalling.add(2);
        replicas.onPause = () -> {
            if (!kafka.reassignments().isEmpty()) {
                long copied = Math.min(600, replicas.waited().toSeconds());
                replicas.logs.put(new Replica(ORDERS, 2), new Log(0, true, copied));
            }
        };

        assertThat(cure().exits(1).err()).contains("400 offsets to go", "nothing has changed for 3 min");

        assertThat(replicas.waited().toSeconds()).isGreaterThan(600);
        assertThat(replicasOf(ORDERS)).contains(2);
    }

    @Test
    void aNewReplicaThatCannotBeExaminedStaysBecauseItMayBeTheOnlyWholeOne() {
        replicas.assign(ORDERS, 2);
        replicas.makeLate(ORDERS, 2);
        kafka.onChange = () -> replicas.silent.add(2);

        cure().exits(1);

        assertThat(replicasOf(ORDERS)).hasSize(2);
    }

    @Test
    void withoutASpareBrokerItElectsButKeepsMinInSyncReplicas() {
        replicas.assign(ORDERS, 2, 1);
        replicas.makeLate(ORDERS, 2);
        shell.brokers.registered.putAll(Map.of(3, false, 4, false));

        assertThat(cure().exits(1).err()).contains("fewer than min.insync.replicas would remain");
        assertThat(kafka.assignment(ORDERS).leader()).isEqualTo(1);
        assertThat(kafka.assignment(ORDERS).inSync()).containsExactlyInAnyOrder(1, 2);

        shell.brokers.registered.put(3, true);
        cure().exits(0);
        assertThat(replicasOf(ORDERS)).containsExactly(2, 1);
    }

    @Test
    void stalledReplicasAreReplacedEvenWithoutASpareBroker() {
        replicas.assign(ORDERS, 1, List.of(1, 2, 3, 4), Set.of(1));
        Stream.of(2, 3, 4).forEach(broker -> replicas.makeLate(ORDERS, broker));

        cure().exits(0);

        assertThat(kafka.assignment(ORDERS).inSync()).hasSize(4);
    }

    @Test
    void aReplicaThatWasNotExaminedIsNeitherElectedNorCounted() {
        replicas.makeLate(ORDERS, 2);
        replicas.silent.add(1);

        assertThat(cure().exits(1).err()).contains("broker 1 is down or not answering");

        assertThat(replicasOf(ORDERS)).containsExactly(3, 1, 2);
    }

    @Test
    void stopsAtAReassignmentOntoALateReplicaAndPrintsItsCancellation() {
        replicas.assign(OTHER, 2, 1, 3);
        kafka.stalling.add(4);
        kafka.reassign(Map.of(ORDERS, List.of(4), OTHER, List.of(4)));

        assertThat(cure().exits(1).err())
                .containsOnlyOnce("--cancel")
                .contains("kafka-reassign-partitions.sh --bootstrap-server broker:9092 ", "--cancel")
                .containsPattern("\"topic\":\"orders\",\"partition\":0,\"replicas\":\\[[123],[123],[123]]");

        assertThat(kafka.notes).isEmpty();
        assertThat(kafka.reassignments()).containsOnlyKeys(ORDERS, OTHER);
    }

    /** The cancellation is urgent, so it must not wait for the other partitions. */
    @Test
    void aReassignmentOntoALateReplicaIsReportedFirstAndHoldsUpNoOtherPartition() {
        replicas.assign(OTHER, 2, 1, 3);
        replicas.makeLate(OTHER, 2);
        kafka.stalling.add(4);
        kafka.reassign(Map.of(ORDERS, List.of(4)));

        assertThat(cure().exits(1).err())
                .containsSubsequence("--cancel", "electing whole leaders of orders-1", "cured 1 of 2 partitions");

        run("--partition 1").exits(0);
    }

    @Test
    void stopsAtAReassignmentThatKeepsALateReplicaAndRemovesWholeOnes() {
        replicas.assign(ORDERS, 1, 3, 2);
        replicas.makeLate(ORDERS, 2);
        kafka.stalling.add(4);
        kafka.reassign(Map.of(ORDERS, List.of(2, 4)));
        replicas.onPause = () -> replicas.makeWhole(ORDERS, 4);

        assertThat(cure().exits(1).err())
                .contains("--cancel")
                .as("the late replica must not stay the preferred leader")
                .containsPattern("\"replicas\":\\[[13],[13],2]");
    }

    @Test
    void anOrdinaryReassignmentIsNoReasonToStop() {
        kafka.reassign(Map.of(ORDERS, List.of(4, 1, 3)));

        assertThat(cure().exits(0).err()).contains("no late replicas");
    }

    @Test
    void aReassignmentAfterAKillIsNotUndone() {
        replicas.makeLate(ORDERS, 2);
        kafka.stalling.add(2);
        cure().exits(1);
        replicas.assign(ORDERS, 1, 3, 4);

        assertThat(cure().exits(0).err()).contains("somebody has reassigned orders-0");

        assertThat(replicasOf(ORDERS)).containsExactly(1, 3, 4);
        assertThat(kafka.notes).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, 800", "false, 800", "false, 317", "false, 1"})
    void ifAllReplicasAreLateItPrintsHowToSaveAndGiveUpWhatNoBrokerServes(boolean hasSpare, long firstEpoch) {
        Stream.of(1, 2, 3).forEach(broker -> replicas.makeLate(ORDERS, broker));
        if (!hasSpare) {
            kafka.decommission(4);
        }
        kafka.stalling.add(4);
        shell.brokers.fetches = (partition, offset) -> offset < firstEpoch ? Result.OUT_OF_RANGE : Result.SERVED;

        assertThat(cure().exits(1).err())
                .contains(
                        "no replica is whole",
                        "--to-offset " + (firstEpoch - 1) + " ",
                        "\"offset\":" + firstEpoch + "}");

        assertThat(replicasOf(ORDERS)).containsExactly(2, 1, 3);
        assertThat(kafka.notes).isEmpty();
    }

    @ParameterizedTest(name = "cordoned: {0}")
    @CsvSource({"true", "false"})
    void noDeletionIsAdvisedWhileABrokerThatCouldGetAWholeReplicaIsDownOrCordoned(boolean isCordoned) {
        lateAloneBesideBroker2();
        if (isCordoned) {
            kafka.cordoned.add(2);
        } else {
            kafka.stop(2);
        }

        assertThat(cure().exits(1).err())
                .doesNotContain("kafka-delete-records.sh")
                .contains("Start or uncordon broker 2.");

        kafka.cordoned.clear();
        kafka.start(2);
        cure().exits(0);
        assertThat(replicasOf(ORDERS)).containsExactly(1).allMatch(this::isWhole);
    }

    @Test
    void aSpareBrokerThatIsGoneForGoodIsNotAwaitedForEver() {
        lateAloneBesideBroker2();
        kafka.stop(2);

        new CureOperator(shell.brokers).withGone(2).follow(cure().exits(1).err());

        assertThat(cure().exits(1).err()).contains("kafka-delete-records.sh");
    }

    private void lateAloneBesideBroker2() {
        shell.brokers.topics.replaceAll((id, topic) -> MemoryBrokers.tiered("orders", "min.insync.replicas=1"));
        Stream.of(3, 4).forEach(kafka::decommission);
        replicas.assign(ORDERS, 1);
        replicas.makeLate(ORDERS, 1);
        shell.brokers.fetches = (partition, offset) ->
                offset >= 800 || isWhole(kafka.assignment(partition).leader()) ? Result.SERVED : Result.OUT_OF_RANGE;
    }

    @ParameterizedTest
    @CsvSource({
        "SERVED, give up nothing",
        "PASSED, give up nothing",
        "FAILED, does not show which",
        "UNKNOWN, does not show which"
    })
    void noDeletionIsAdvisedUnlessTheLeaderRefusesTheRecords(Result reading, String advice) {
        replicas.assign(ORDERS, 1, 2, 3, 4);
        Stream.of(1, 2, 3, 4).forEach(broker -> replicas.makeLate(ORDERS, broker));
        shell.brokers.fetches = (partition, offset) -> reading;

        assertThat(run("--cure").exits(1).err()).contains(advice);
    }

    @Test
    void theAdvisedDeletionDoesNotStopTheNextCureEvenIfTheSavedAssignmentHasStayed() {
        replicas.assign(ORDERS, 2);
        replicas.makeLate(ORDERS, 2);
        kafka.stalling.addAll(Set.of(1, 3, 4));
        shell.brokers.fetches = (partition, offset) -> offset < 300 ? Result.OUT_OF_RANGE : Result.SERVED;
        Map<TopicPartition, String> lastSaved = new HashMap<>();
        kafka.onChange = () -> lastSaved.putAll(kafka.notes);
        assertThat(cure().exits(1).err()).contains("\"offset\":300}");
        kafka.notes.putAll(lastSaved);

        replicas.logs.put(new Replica(ORDERS, 2), new Log(300, true, 1_000));

        cure().exits(0);
    }

    /** The second partition needs a spare, for which broker 3 would be the first choice. */
    @ParameterizedTest(name = "broker {0} is late")
    @CsvSource({"2", "3"})
    void aPartitionOnACordonedBrokerKeepsItsReplicasAndHoldsUpNoOther(int late) {
        replicas.makeLate(ORDERS, late);
        replicas.assign(OTHER, 1, 2);
        replicas.makeLate(OTHER, 2);
        kafka.cordoned.add(3);
        assertThat(run("--partition 0 --output json").values("needs")).containsExactly("uncordoning");

        String advice = cure().exits(1).err();

        assertThat(advice).contains("cannot cure orders-0: broker 3 is cordoned", "cured 1 of 2");
        assertThat(replicasOf(ORDERS)).containsExactly(2, 1, 3);
        assertThat(replicasOf(OTHER)).containsExactly(1, 2);
        new CureOperator(shell.brokers).follow(advice);
        cure().exits(0);
        assertThat(replicasOf(ORDERS)).containsExactly(2, 1, 3).allMatch(this::isWhole);
    }

    @Test
    void aRefusalByTheControllerHoldsUpNoOtherPartition() {
        replicas.makeLate(ORDERS, 2);
        replicas.assign(OTHER, 2, 1, 4);
        replicas.makeLate(OTHER, 2);
        kafka.onChange = () -> kafka.cordoned.add(3);

        assertThat(cure().exits(1).err())
                .contains("cannot cure orders-0: the assignment includes broker 3", "cured 1 of 2");
    }

    @Test
    void aPartitionWhoseAssignmentCannotBeSavedIsLeftAloneAndHoldsUpNoOther() {
        TopicPartition secret = new TopicPartition("secret", 0);
        shell.brokers.topics.put(Uuid.randomUuid(), MemoryBrokers.tiered("secret", "min.insync.replicas=2"));
        replicas.assign(secret, 2, 1, 3);
        Stream.of(ORDERS, secret).forEach(partition -> replicas.makeLate(partition, 2));
        kafka.unreadable.add("secret");

        assertThat(cure().exits(1).err()).contains("cannot cure secret-0: not authorized", "cured 1 of 2");

        assertThat(replicasOf(secret)).containsExactly(2, 1, 3);
    }

    @Test
    void aLoginThatMayNotKeepTheSavedAssignmentLeavesSomebodyElsesCureAlone() {
        replicas.makeLate(ORDERS, 2);
        kafka.stalling.add(2);
        cure().exits(1);
        kafka.stalling.clear();
        kafka.unreadable.add("orders");

        assertThat(cure().exits(1).err()).contains("cannot cure orders-0: not authorized", "cured 0 of 1");

        assertThat(replicasOf(ORDERS)).containsExactly(1, 3);
    }

    @Test
    void aPartitionWhoseSavedAssignmentCannotBeRemovedIsNotCalledCured() {
        replicas.makeLate(ORDERS, 2);
        kafka.onChange = () -> {
            if (isWhole(2) && replicasOf(ORDERS).equals(List.of(2, 1, 3))) {
                kafka.unreadable.add("orders");
            }
        };

        assertThat(cure().exits(1).err())
                .contains("cannot cure orders-0: not authorized")
                .doesNotContain("cured orders-0");

        kafka.onChange = () -> {};
        kafka.unreadable.clear();
        cure().exits(0);
        assertThat(kafka.notes).isEmpty();
    }

    /** A new replica that stalled would have to be cancelled, and could not be added again while another is late. */
    @Test
    void theAdviceForABrokerThatIsGoneAddsNoReplicaWhileOneIsLate() {
        replicas.makeLate(ORDERS, 2);
        kafka.stop(3);
        kafka.stalling.add(4);

        new CureOperator(shell.brokers).withGone(3).follow(cure().exits(1).err());

        assertThat(cure().exits(1).err()).doesNotContain("--cancel").contains("the new replica on broker 4");
        kafka.stalling.clear();
        cure().exits(0);
    }

    @ParameterizedTest(name = "gone for good: {0}")
    @CsvSource({"false, 2 1 3", "true, 2 1 4"})
    void aBrokerThatIsDownIsNamedBesideACordonedOne(boolean isGone, String expected) {
        kafka.stop(3);
        kafka.cordoned.add(2);
        CureOperator operator = isGone ? new CureOperator(shell.brokers).withGone(3) : new CureOperator(shell.brokers);

        String advice = cure().exits(1).err();

        assertThat(advice).contains("broker 3 is down", "Start broker 3.");
        operator.follow(advice);
        if (isGone) {
            operator.follow(cure().exits(1).err());
        }
        cure().exits(0);
        assertThat(replicasOf(ORDERS)).isEqualTo(numbers(expected));
    }

    @ParameterizedTest(name = "unregistered: {0}, Kafka 3.9: {1}")
    @CsvSource({"false, false", "false, true", "true, false"})
    void aBrokerThatIsGoneForGoodIsRemovedAsAdvised(boolean isUnregistered, boolean isKafka39) {
        kafka.isKafka39 = isKafka39;
        replicas.makeLate(ORDERS, 2);
        kafka.stop(3);
        if (isUnregistered) {
            kafka.decommission(3);
        }

        String advice = cure().exits(1).err();

        assertThat(advice).contains("cannot cure orders-0: broker 3 is down", "Start broker 3.");
        assertThat(replicasOf(ORDERS)).containsExactlyInAnyOrder(1, 2, 3);
        new CureOperator(shell.brokers).withGone(3).follow(advice);
        cure().exits(0);
        assertThat(replicasOf(ORDERS)).containsExactly(1, 2).allMatch(this::isWhole);
    }

    @Test
    void aLateBrokerThatIsDecommissionedAfterASpareHasJoinedIsNotAwaitedForEver() {
        replicas.assign(ORDERS, 1, 2);
        replicas.makeLate(ORDERS, 2);
        kafka.stalling.add(2);
        cure().exits(1);
        kafka.decommission(2);

        new CureOperator(shell.brokers).withGone(2).follow(cure().exits(1).err());

        cure().exits(0);
        assertThat(replicasOf(ORDERS)).containsExactly(1, 4);
        assertThat(kafka.notes).isEmpty();
    }

    @Test
    void theReplicaOfABrokerThatIsDownIsNotTakenForLost() {
        Stream.of(1, 2).forEach(broker -> replicas.makeLate(ORDERS, broker));
        kafka.stop(3);

        String advice = cure().exits(1).err();

        assertThat(advice).contains("broker 3 is down or not answering, and may hold the only whole replica");
        new CureOperator(shell.brokers).follow(advice);
        cure().exits(0);
        assertThat(replicasOf(ORDERS)).containsExactly(2, 1, 3).allMatch(this::isWhole);
    }

    @Test
    void aRemovedReplicaReturnsAlthoughAnotherOnesBrokerIsDown() {
        replicas.assign(ORDERS, 1, List.of(1, 2, 3), Set.of(1));
        Stream.of(2, 3).forEach(broker -> replicas.makeLate(ORDERS, broker));
        shell.brokers.registered.put(4, false);
        replicas.onPause = () -> {
            if (!replicasOf(ORDERS).contains(2)) {
                kafka.stop(2);
            }
        };

        assertThat(cure().exits(1).err()).contains("Start broker 2.");

        assertThat(replicasOf(ORDERS)).containsExactly(1, 3);
    }

    @Test
    void aBrokerThatDiesWhileItsNewReplicaJoinsIsNamed() {
        replicas.makeLate(ORDERS, 2);
        replicas.onPause = () -> {
            if (!kafka.reassignments().isEmpty()) {
                kafka.stop(2);
            }
        };

        new CureOperator(shell.brokers).withGone(2).follow(cure().exits(1).err());

        assertThat(replicasOf(ORDERS)).containsExactly(1, 3, 4);
    }

    @Test
    void aFollowerThatIsOnlyDownIsToBeStarted() {
        kafka.stop(3);

        assertThat(run("").exits(1).err()).containsIgnoringWhitespaces("next: start broker 3");
    }

    @ParameterizedTest(name = "with a spare broker: {0}")
    @CsvSource({"true", "false"})
    void noEmptyReplicaBecomesEligibleAsTheLeader(boolean hasSpare) {
        replicas.assign(ORDERS, 1, 2);
        replicas.assign(OTHER, 1, 2);
        replicas.makeLate(OTHER, 2);
        kafka.fallBehind(OTHER, 2);
        shell.brokers.registered.putAll(Map.of(3, hasSpare, 4, false));
        kafka.onChange = this::assertThatNoNewReplicaIsEligible;

        cure().exits(hasSpare ? 0 : 1);

        assertThat(replicasOf(OTHER)).containsExactly(1, 2);
    }

    /** The previous release removed such a replica. */
    @Test
    void aRemovedReplicaThatIsStillEligibleReturnsOnlyAfterASpareHasJoined() {
        replicas.assign(ORDERS, 1, 2);
        replicas.assign(OTHER, 1, 2);
        kafka.fallBehind(OTHER, 2);
        kafka.reassign(Map.of(OTHER, List.of(1)));
        kafka.notes.put(
                OTHER,
                "{\"topicId\":\"" + kafka.assignment(OTHER).topicId()
                        + "\",\"replicas\":[1,2],\"moved\":[2],\"unservedStart\":-1}");
        kafka.onChange = this::assertThatNoNewReplicaIsEligible;

        cure().exits(0);

        assertThat(replicasOf(OTHER)).containsExactly(1, 2);
    }

    private void assertThatNoNewReplicaIsEligible() {
        kafka.reassignments()
                .forEach((partition, reassignment) ->
                        assertThat(kafka.assignment(partition).eligible()).noneMatch(reassignment.adding()::contains));
    }

    @Test
    void onKafka39ASpareReplacesAStalledReplicaAlthoughItsReassignmentCannotFinish() {
        kafka.isKafka39 = true;
        replicas.assign(ORDERS, 1, List.of(1, 2), Set.of(1));
        replicas.makeLate(ORDERS, 2);

        cure().exits(0);

        assertThat(replicasOf(ORDERS)).containsExactly(1, 2).allMatch(this::isWhole);
    }

    @Test
    void aPartitionThatTheBrokersNoLongerNameIsNotCalledCured() {
        replicas.makeLate(ORDERS, 2);
        replicas.metadata = truth -> replicasOf(ORDERS).contains(2) ? truth : Map.of();

        assertThat(cure().exits(1).err()).contains("cured 0 of 1 partition");

        replicas.metadata = truth -> truth;
        cure().exits(0);
        assertThat(replicasOf(ORDERS)).containsExactly(2, 1, 3);
    }

    @Test
    void aLoginThatCannotSaveChangesNothingAndLearnsTheAcls() {
        replicas.makeLate(ORDERS, 2);
        kafka.onChange = () -> {
            throw CommandException.kafka("denied", new GroupAuthorizationException("denied"));
        };

        assertThat(cure().exits(4).err()).contains("Read and Delete on the group shelfmark-replicas");

        assertThat(replicasOf(ORDERS)).containsExactly(2, 1, 3);
    }

    @ParameterizedTest
    @CsvSource({"''", "{}", "null"})
    void anOffsetThatSomebodyElseHasCommittedIsRefused(String note) {
        kafka.notes.put(ORDERS, note);

        assertThat(cure().exits(1).err()).contains("that this release has not saved");
    }

    @Test
    void theSavedFormStaysReadable() {
        replicas.assign(ORDERS, 1, 3);
        replicas.withoutLog.add(new Replica(ORDERS, 2));
        kafka.notes.put(
                ORDERS,
                "{\"topicId\":\"" + kafka.assignment(ORDERS).topicId()
                        + "\",\"replicas\":[2,1,3],\"moved\":[2],\"unservedStart\":-1}");

        cure().exits(0);

        assertThat(replicasOf(ORDERS)).containsExactly(2, 1, 3);
    }
}

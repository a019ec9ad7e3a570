package dev.shelfmark.tool.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.cluster.BrokerHeartbeat.Mode;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.BridgedBrokers;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.Tampering;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.TopicInfo;
import dev.shelfmark.tool.migrate.importing.RandomHistory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Cutover and rollback, with brokers that only acknowledge. Each test has brokers and a database of its own. */
@Execution(ExecutionMode.CONCURRENT)
@Timeout(60)
class CutoverCommandTest {

    private final Shell shell;
    private final Path directory;
    private final RandomHistory history;

    @AutoClose
    private BridgedBrokers brokers;

    private String deadline = "20";

    CutoverCommandTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        shell = new Shell(directory);
        shell.provider.schemaVersion = 2;
        history = new RandomHistory(11, shell.brokers, 2, 2).withoutRepeatedAdds();
        history.write(200);
        serving(1, 2, 3);
        brokers = new BridgedBrokers(shell.provider.database, 1, 2, 3);
        run("import", "--skipped-events", directory.resolve("skipped").toString())
                .exits(0);
        brokers.awaitAll(Shell.CLUSTER);
    }

    private void serving(Integer... ids) {
        shell.brokers.registered = new TreeMap<>();
        for (Integer id : ids) {
            shell.brokers.registered.put(id, true);
        }
    }

    private Result run(String... arguments) {
        return shell.runConfigured(List.of(arguments), "--bootstrap-server", "broker:9092");
    }

    private Result ready(String... more) {
        return shell.runConfigured(
                List.of("cutover --bootstrap-server broker:9092 --skipped-events " + directory.resolve("skipped")
                        + " --deadline " + deadline),
                more);
    }

    private ClusterRecord now() {
        return shell.provider.database.clusters().get(0);
    }

    private void assertUntouched() {
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
        assertThat(now().revision()).isEqualTo(1);
    }

    @Test
    void bringsInWhatCameSinceAndBecomesReady() {
        history.write(50);

        assertThat(ready().exits(0).err())
                .contains("the import is up to date", "every broker is in bridge mode", "no broker writes")
                .contains("verified to the end", "ready (revision 3)", "every broker acts on it")
                .doesNotContain("waiting: ");
        assertThat(now().state()).isEqualTo(ClusterState.READY);
        run("verify").exits(0);
        assertThat(ready().err()).contains("is ready since");
        assertThat(now().revision()).isEqualTo(3);
    }

    @Test
    void aBrokerThatNeverAcknowledgesIsNamedAndAllIsAsBefore() {
        brokers.deaf.add(2);
        deadline = "2";

        Result result = ready().exits(1);

        String error = result.err().substring(result.err().indexOf("shelfmark: error:"));
        assertThat(error)
                .contains("given up; the cluster is importing again", "broker 2 has not acknowledged draining_to_ready")
                .contains("waits for 2 writes that are under way")
                .doesNotContain("broker 1", "broker 3");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
        assertThat(now().note()).contains("given up");
        brokers.deaf.clear();
        ready().exits(0);
    }

    @Test
    void nothingIsChangedUntilEveryBrokerIsOnTheBridge() {
        brokers.modes.put(2, Mode.CATALOGUE);
        brokers.modes.remove(3);
        shell.brokers.registered.put(4, true);
        shell.brokers.registered.put(5, false);

        assertThat(ready().exits(1).err())
                .contains("broker 2 runs the plugin without rlmm.config.migration.mode=bridge")
                .contains("broker 3 was in bridge mode, but it has stopped sending heartbeats")
                .contains("broker 4 has never written a heartbeat")
                .contains("broker 5 is registered but down", "--absent 5");
        assertUntouched();
        brokers.modes.put(2, Mode.BRIDGE);
        serving(1, 2);
        shell.brokers.registered.put(5, false);
        ready("--absent", "5").exits(0);
    }

    @Test
    void anAcknowledgementThatABrokerLeftBehindDoesNotCount() {
        move(ClusterState.DRAINING_TO_READY);
        brokers.awaitAll(Shell.CLUSTER);
        brokers.modes.remove(2);
        deadline = "3";

        assertThat(ready().exits(1).err()).contains("broker 2 has acknowledged", "started again without bridge mode");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void aBrokerThatLeavesBridgeModeWhileTheRestIsImportedIsNoticed() {
        deadline = "3";
        shell.brokers.onPoll = () -> {
            if (now().state() == ClusterState.DRAINING_TO_READY && brokers.modes.containsKey(2)) {
                brokers.stopAfterNextBeat(Shell.CLUSTER, 2);
            }
        };

        assertThat(ready().exits(1).err()).contains("broker 2 has acknowledged", "started again without bridge mode");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void aBrokerWhoseEndIsConfirmedIsNotWaitedFor() {
        brokers.deaf.add(3);
        shell.brokers.registered.put(3, false);

        assertThat(ready("--absent", "3").exits(0).err()).doesNotContain("its lease may last");
    }

    @Test
    void aBrokerThatIsGoneIsWaitedForUntilItsLeaseIsOver() {
        brokers.deaf.add(3);
        shell.brokers.registered.put(3, false);

        assertThat(ready().exits(0).err()).contains("broker 3 is gone; its lease may last");
    }

    @Test
    void aCatalogueThatSomebodyElseWroteToIsRefused() {
        Tampering.withSegment(
                shell.provider.database, Shell.CLUSTER, history.partitions().get(0));

        Result result = ready().exits(1);

        assertThat(result.err()).contains("the catalogue differs from Kafka's cache", "shelfmark verify");
        assertThat(result.err()).contains("given up; the cluster is importing again");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void aPartitionThatOnlyTheCatalogueHasIsRefusedBeforeAnythingWaits() {
        Tampering.withSegment(
                shell.provider.database,
                Shell.CLUSTER,
                new TopicIdPartition(Uuid.randomUuid(), new TopicPartition("stranger", 4)));

        assertThat(ready().exits(1).err()).contains("PARTITION of stranger-4", "1 segments");
        assertUntouched();
    }

    @Test
    void aRunThatWasKilledIsFinishedByTheNext() {
        move(ClusterState.DRAINING_TO_READY);
        history.write(20);
        Result state = shell.runConfigured("state");
        assertThat(state.out()).contains("draining_to_ready");
        assertThat(state.err()).contains("run it again", "state set " + Shell.CLUSTER + " importing");

        assertThat(ready().exits(0).err()).contains("continuing it", "ready (revision 3)");
        run("verify").exits(0);
    }

    @Test
    void aRunThatWasKilledIsGivenUpByHand() {
        move(ClusterState.DRAINING_TO_READY);
        shell.runConfigured("state set " + Shell.CLUSTER + " importing --note later")
                .exits(0);
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void stoppedItGoesBack() {
        brokers.deaf.add(1);
        Thread stopper = new Thread(() -> {
            while (now().state() != ClusterState.DRAINING_TO_READY) {
                Thread.onSpinWait();
            }
            shell.stopped = true;
        });
        stopper.start();

        assertThat(ready().exits(1).err()).contains("stopped while waiting", "importing again");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void offlineOnlyWhenNothingIsCopied() {
        ready("--force").exits(2);
        assertThat(ready("--offline").exits(1).err()).contains("the brokers [1, 2, 3] are in bridge mode");
        serving();

        assertThat(ready("--offline").exits(1).err())
                .contains("2 tiered topics are still copied", "remote.log.copy.disable", "--force");
        assertUntouched();

        shell.brokers.topics.replaceAll(
                (id, topic) -> new TopicInfo(topic.name(), topic.tiered(), topic.retentionMs(), true));
        history.write(10);
        ready("--offline").exits(0);
        assertThat(now().state()).isEqualTo(ClusterState.READY);
        run("verify").exits(0);
    }

    @Test
    void offlineATopicThatComesInWithTheLastRecordsMustBeSeenToo() {
        serving();
        shell.brokers.topics.replaceAll(
                (id, topic) -> new TopicInfo(topic.name(), topic.tiered(), topic.retentionMs(), true));
        TopicIdPartition hidden = new TopicIdPartition(Uuid.randomUuid(), new TopicPartition("hidden", 0));
        shell.brokers.write(added(hidden, 0));
        shell.brokers.topics.remove(hidden.topicId());

        assertThat(ready("--offline").exits(1).err())
                .contains("1 topics with segments in the catalogue are hidden from this login", "hidden");
        assertUntouched();
        ready("--offline", "--force").exits(0);
    }

    @Test
    void offlineATopicThatIsCopiedAgainWhileTheLastRecordsComeInIsRefused() {
        serving();
        shell.brokers.topics.replaceAll(
                (id, topic) -> new TopicInfo(topic.name(), topic.tiered(), topic.retentionMs(), true));
        history.write(10);
        shell.brokers.onPoll = () -> shell.brokers.topics.replaceAll(
                (id, topic) -> new TopicInfo(topic.name(), topic.tiered(), topic.retentionMs(), false));

        assertThat(ready("--offline").exits(1).err()).contains("2 tiered topics are still copied");
        assertUntouched();
    }

    @Test
    void aTopicThatIsCompactedSinceTheImportMayLackItsLastRecords() {
        history.write(10);
        shell.brokers.cleanupPolicy = "compact";

        assertThat(ready().exits(1).err()).contains("is compacted", "set its cleanup.policy to delete");
        assertUntouched();
        ready("--accept-truncated-history").exits(0);
    }

    private static RemoteLogSegmentMetadata added(TopicIdPartition partition, long start) {
        return new RemoteLogSegmentMetadata(
                new RemoteLogSegmentId(partition, Uuid.randomUuid()), start, start + 9, 5, 1, 6, 7, Map.of(0, start));
    }

    @Test
    void whatAnotherImportBroughtInSinceTheTopicWasAskedForIsNotLost() {
        history.write(20);
        shell.brokers.onDescribed = () -> {
            shell.brokers.onDescribed = () -> {};
            history.write(20);
            run("import", "--skipped-events", directory.resolve("skipped").toString())
                    .exits(0);
        };

        ready().exits(0);

        assertThat(now().state()).isEqualTo(ClusterState.READY);
    }

    @Test
    void backToTheTopic() {
        ready().exits(0);
        Tampering.withSegment(
                shell.provider.database, Shell.CLUSTER, history.partitions().get(0));
        long records = shell.brokers.size();

        assertThat(run("rollback", "--deadline", "20").exits(0).err())
                .contains("the topic holds what the catalogue holds", "bridged (revision 5)");
        assertThat(now().state()).isEqualTo(ClusterState.BRIDGED);
        assertThat(shell.brokers.size()).isGreaterThan(records);
        assertThat(run("export").err()).contains("bridged", "not complete");
        assertThat(ready().err()).contains("'shelfmark cutover' is for one that is importing");
        assertThat(shell.runConfigured("state", "--brokers").out()).contains("bridge", "bridged");

        // And once more to the catalogue, which holds what it held.
        shell.runConfigured("state set " + Shell.CLUSTER + " importing --note again")
                .exits(0);
        history.write(30);
        ready().exits(0);
        run("verify").exits(0);
    }

    @Test
    void aLoginThatMayNotRollBackWritesNothingToTheTopic() {
        ready().exits(0);
        Tampering.withSegment(
                shell.provider.database, Shell.CLUSTER, history.partitions().get(0));
        long records = shell.brokers.size();
        shell.provider.readOnly = true;

        assertThat(run("rollback", "--deadline", "20").exits(3).err())
                .contains("may not change a cluster's state. Nothing was changed");
        assertThat(shell.brokers.size()).isEqualTo(records);
    }

    @Test
    void onTheWayBackABrokerThatNeverAcknowledgesIsNamed() {
        ready().exits(0);
        brokers.deaf.add(3);

        assertThat(run("rollback", "--deadline", "3").exits(1).err())
                .contains("given up; the cluster is ready again", "broker 3 has not acknowledged");
        assertThat(now().state()).isEqualTo(ClusterState.READY);
    }

    @Test
    void ofAClusterThatIsReadyItSaysAtOnceWhoActsOnIt() {
        ready().exits(0);
        brokers.modes.put(2, Mode.CATALOGUE);
        brokers.modes.put(3, Mode.CATALOGUE);
        brokers.awaitAll(Shell.CLUSTER);

        assertThat(ready().exits(0).err())
                .contains("is ready since", "every broker acts on it")
                .doesNotContain("stands still");

        deadline = "50";
        brokers.modes.remove(1);
        shell.brokers.registered.put(4, true);
        assertThat(ready().exits(0).err())
                .contains(
                        "not every broker has acted on it yet: broker 1 has acknowledged ready, but has sent no heartbeat since")
                .contains("broker 4 has never written a heartbeat")
                .doesNotContain("every broker acts on it\n", "the deadline passed", "broker 2", "broker 3");
    }

    @Test
    void ofAClusterThatIsBridgedItSaysAtOnceWhoIsLeftWithoutAnswers() {
        ready().exits(0);
        run("rollback", "--deadline", "20").exits(0);
        brokers.modes.put(2, Mode.CATALOGUE);
        brokers.modes.remove(1);
        brokers.awaitAll(Shell.CLUSTER);

        assertThat(run("rollback", "--deadline", "50").exits(0).err())
                .contains("not every broker has acted on it yet: broker 2 runs the plugin without")
                .doesNotContain("the deadline passed", "broker 1", "broker 3");
    }

    @Test
    void itSaysThatItWaitsForAnotherImport() {
        history.write(20);
        LoadClaim claim = shell.provider.database.claimLoad(Shell.CLUSTER, "bob", Duration.ofSeconds(60));
        assertThat(claim).isInstanceOf(LoadClaim.Granted.class);
        shell.stopped = true;

        assertThat(ready().exits(1).err())
                .contains("waiting: the import is ", "the import of bob is still running", "error: stopped while");
        assertUntouched();
    }

    @Test
    void ofTwoAtOnceTheSlowerSaysThatTheOtherWasFaster() {
        // As soon as this one has compared everything, another is through; this one's objection is old.
        shell.brokers.registered.put(4, true);
        shell.brokers.onRegistered = () -> {
            shell.brokers.onRegistered = () -> {};
            move(ClusterState.DRAINING_TO_READY);
            move(ClusterState.READY);
            brokers.awaitAll(Shell.CLUSTER);
        };

        assertThat(ready().exits(1).err()).contains("someone else moved cluster", "it is ready since");
        assertThat(now().state()).isEqualTo(ClusterState.READY);
    }

    @Test
    void aStoreThatFailsWhileWritesWaitIsToldAsSuch() {
        shell.brokers.onRegistered = () -> {
            // Nobody can look at the brokers' heartbeats any more, but the record can be moved.
            if (now().state() == ClusterState.DRAINING_TO_READY) {
                shell.provider.failureOfHeartbeats = new StoreException.AccessDenied("the right is gone", null);
            }
        };

        assertThat(ready().exits(3).err()).contains("given up; the cluster is importing again", "the right is gone");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void aStoreThatStaysAwayWhileWritesWaitLeavesTheNextStep() {
        shell.brokers.onRegistered = () -> {
            if (now().state() == ClusterState.DRAINING_TO_READY) {
                shell.fail(new StoreException.Unavailable("the database went away", null));
            }
        };
        deadline = "1";

        assertThat(ready().exits(3).err())
                .contains("given up", "the database went away", "run 'shelfmark cutover' again")
                .contains("While 'shelfmark state' shows draining_to_ready");
        assertThat(now().state()).isEqualTo(ClusterState.DRAINING_TO_READY);
    }

    @Test
    void aStoreThatDoesNotAnswerUntilTheDeadlineIsNoRefusal() {
        shell.brokers.onRegistered = () -> {
            if (now().state() == ClusterState.DRAINING_TO_READY) {
                shell.provider.failureOfHeartbeats = new StoreException.Unavailable("too busy", null);
            }
        };
        brokers.deaf.add(2);
        deadline = "4";

        assertThat(ready().exits(3).err()).contains("given up; the cluster is importing again", "too busy");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void brokersThatFailWhileWritesWaitAreToldAsSuch() {
        shell.brokers.onRegistered = () -> {
            if (now().state() == ClusterState.DRAINING_TO_READY) {
                throw ToolFailure.kafka("no answer from the brokers", new TimeoutException("late"));
            }
        };
        deadline = "2";

        assertThat(ready().exits(4).err())
                .contains("given up; the cluster is importing again", "no answer from the brokers");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void aFaultOfTheCommandWhileWritesWaitIsNoRefusal() {
        shell.brokers.onRegistered = () -> {
            if (now().state() == ClusterState.DRAINING_TO_READY) {
                throw new IllegalStateException("a fault");
            }
        };

        assertThat(ready().exits(5).err()).contains("given up; the cluster is importing again: internal error");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void anImportThatTakesLongerThanWritesMayWaitIsGivenUp() {
        shell.brokers.onRegistered = () -> {
            if (now().state() == ClusterState.DRAINING_TO_READY) {
                shell.brokers.onRegistered = () -> {};
                history.write(500);
                shell.brokers.onPoll =
                        () -> LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
            }
        };
        deadline = "2";

        assertThat(ready("--verify-once").exits(1).err())
                .contains(
                        "given up; the cluster is importing again",
                        "before the last records were imported",
                        "--deadline")
                .doesNotContain("the topic's last records are imported");
        shell.brokers.onPoll = () -> {};
        deadline = "20";
        ready().exits(0);
    }

    private void move(ClusterState state) {
        ClusterRecord before = now();
        assertThat(shell.provider.database.putCluster(
                        new ClusterRecord(Shell.CLUSTER, state, before.revision() + 1, Shell.NOW, "killed", "")))
                .isTrue();
    }
}

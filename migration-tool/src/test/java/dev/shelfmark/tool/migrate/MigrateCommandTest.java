package dev.shelfmark.tool.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.cluster.BrokerHeartbeat.Mode;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import dev.shelfmark.store.memory.InMemoryAdministration;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.Tampering;
import dev.shelfmark.tool.support.failure.CommandException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cutover of a cluster whose history is imported. */
class MigrateCommandTest extends MigratingCluster {
    MigrateCommandTest(@TempDir Path directory) throws IOException {
        super(directory);
        migrate("--import-only").exits(0);
        brokers.awaitAll(Shell.CLUSTER);
    }

    @Test
    void waitsForTheLastBrokerThenCutsOverAndWritesTheMarker() {
        brokers.modes.put(2, Mode.CATALOGUE);
        brokers.beat();
        whileWaitingForBrokers(() -> {
            history.write(50);
            brokers.modes.put(2, Mode.BRIDGE);
            throw CommandException.kafka("the broker restarts", new TimeoutException("late"));
        });

        assertThat(migrate().exits(0).err())
                .containsSubsequence(
                        "verified",
                        "waiting: the broker restarts",
                        "verified",
                        "all brokers have stopped writing",
                        "verified",
                        "marked as out of date",
                        "every running broker uses the catalogue");

        assertThat(now().state()).isEqualTo(ClusterState.READY);
        assertThat(marked()).containsExactly(0, 1, 2);
        long records = shell.brokers.size();
        migrate().exits(0);
        assertThat(shell.brokers.size()).isEqualTo(records);
        assertThat(now().revision()).isEqualTo(4);
    }

    @Test
    void eventsWrittenJustBeforeTheMarkerAreImported() {
        atChange(ClusterState.DRAINING_TO_READY, 1, () -> history.write(20));

        migrate().exits(0);

        assertThat(shell.provider.administration().importPositions(Shell.CLUSTER).values().stream()
                        .mapToLong(ImportPosition::nextOffset)
                        .sum())
                .isEqualTo(shell.brokers.size());
    }

    @Test
    void cutoverKilledWithAPartialMarkerOnlyGoesForward() {
        killAtChange(ClusterState.DRAINING_TO_READY, 2, this::migrate);
        assertThat(shell.runConfigured("state").err()).contains("draining_to_ready", "shelfmark migrate");
        rollback().exits(1);

        brokers.deaf.add(2);
        deadline = "1";
        assertThat(migrate().exits(1).err()).contains("run 'shelfmark migrate' again");
        assertThat(now().state()).isEqualTo(ClusterState.DRAINING_TO_READY);

        brokers.deaf.clear();
        deadline = "60";
        migrate().exits(0);
        assertThat(now().state()).isEqualTo(ClusterState.READY);
        assertThat(marked()).hasSize(3);
    }

    @Test
    void aMarkerWhoseWriteTimesOutKeepsTheClusterDraining() {
        atChange(ClusterState.DRAINING_TO_READY, 2, () -> {
            throw CommandException.kafka("no answer from the brokers", new TimeoutException("late"));
        });

        assertThat(migrate().exits(4).err()).contains("run 'shelfmark migrate' again");

        assertThat(marked()).hasSize(1);
        assertThat(now().state()).isEqualTo(ClusterState.DRAINING_TO_READY);
        migrate().exits(0);
    }

    @Test
    void aDeadlineThatPassesWhileAKilledRunHoldsTheLockNamesThatCause() {
        move(ClusterState.DRAINING_TO_READY);
        shell.provider
                .administration()
                .claimLoad(Shell.CLUSTER, ClusterState.DRAINING_TO_READY, "eve", Duration.ofHours(1));
        deadline = "5";

        assertThat(migrate().exits(1).err()).contains("passed while waiting: a command started by eve");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void runSuspendedDuringACutoverAndARollbackWritesNoMarker() {
        // The second description while draining is the one for the marker.
        AtomicInteger described = new AtomicInteger();
        shell.brokers.onDescribed = () -> {
            if (now().state() == ClusterState.DRAINING_TO_READY && described.incrementAndGet() == 2) {
                migrate().exits(0);
                rollback().exits(0);
            }
        };

        assertThat(migrate().exits(1).err()).contains("another process has changed", "is bridged");
        assertThat(marked()).isEmpty();
    }

    @Test
    void aBrokerThatIsBackOnItsOldSettingsIsNamed() {
        migrate().exits(0);
        brokers.modes.put(2, Mode.CATALOGUE);
        brokers.awaitAll(Shell.CLUSTER);
        brokers.stopAfterNextBeat(Shell.CLUSTER, 2);
        deadline = "1";

        assertThat(migrate().exits(1).err())
                .contains("not every broker uses the catalogue", "broker 2", "#the-cutover-marker");
    }

    @Test
    void recoveredClusterGetsTheMarkerUnlessABrokerUsesTheTopic() {
        shell.runConfigured("state set " + Shell.CLUSTER + " recovering --yes --note missing")
                .exits(0);
        brokers.time = Shell.NOW;

        // The random history has gaps, and epochs that the leaders lack.
        shell.runConfigured(
                        "repair --bootstrap-server broker:9092 --no-bucket-check --retire * --trust-bucket --yes",
                        "--accept-data-loss",
                        Shell.CLUSTER)
                .exits(0);
        assertThat(marked()).hasSize(3);

        shell.brokers.deleteMetadataTopic();
        shell.brokers.registered.put(4, true);
        migrate("--metadata-topic-partitions", "3").exits(1);
        assertThat(marked()).isEmpty();

        shell.brokers.registered.remove(4);
        migrate("--metadata-topic-partitions", "3").exits(0);
        assertThat(marked()).hasSize(3);
    }

    @Test
    void aDatabaseFromBeforeTheCutoverIsNotMigratedAgain() {
        byte[] marker = "Shelfmark fence: ".getBytes(StandardCharsets.US_ASCII);
        shell.brokers.write(1, marker);
        String record =
                "1:" + (shell.brokers.upTo(Long.MAX_VALUE).partitions().get(1).end() - 1);

        assertThat(migrate("--skip-record", record).exits(1).err()).contains("older copy", "shelfmark repair --yes");
        assertThat(rollback().exits(1).err()).contains("older copy");
        assertThat(now().revision()).isEqualTo(1);
    }

    /** Kafka 3.9 does not list a broker that is down. */
    @Test
    void theOldHeartbeatOfABrokerThatIsDownDoesNotCount() {
        brokers.modes.keySet().removeAll(Set.of(2, 3));
        shell.brokers.registered.put(2, false);
        shell.brokers.registered.remove(3);
        minutes = "0";

        assertThat(migrate().exits(1).err()).contains("broker 2 is down", "broker 3 is down", "--absent 3");
        assertUntouched();
    }

    @Test
    void aBrokerThatDiesWhileWritesWaitIsWaitedForUntilItsLeaseIsOver() {
        brokers.deaf.add(3);
        shell.brokers.onRegistered = () -> shell.brokers.registered.put(3, now().state() == ClusterState.IMPORTING);

        assertThat(migrate().exits(0).err()).containsPattern("uploads were paused for ([3-9]|\\d\\d+)\\.");
    }

    @Test
    void thePauseIncludesTheWaitForItsFirstWrite() {
        shell.provider.beforeRecord = next -> {
            if (next.state() == ClusterState.DRAINING_TO_READY && now().state() == ClusterState.IMPORTING) {
                Deadline.in(Duration.ofSeconds(5)).await(() -> false);
            }
        };

        assertThat(migrate().exits(0).err()).containsPattern("uploads were paused for ([5-9]|\\d\\d+)\\.");
    }

    @Test
    void aResumedCutoverSaysThatThePauseBeganEarlier() {
        move(ClusterState.DRAINING_TO_READY);

        assertThat(migrate().exits(0).err()).contains(" s of this run, and since an earlier run began the pause");
    }

    @Test
    void aCallToKafkaThatTheDeadlineEndsSaysSoAndSucceedsWithALongerOne() {
        deadline = "2";
        shell.brokers.onDescribed = () -> {
            if (now().state() == ClusterState.DRAINING_TO_READY && deadline.equals("2")) {
                Deadline.in(Duration.ofSeconds(2)).await(() -> false);
                throw CommandException.kafka("no answer from the brokers", new TimeoutException("late"));
            }
        };

        assertThat(migrate().err()).contains("earlier state (importing)", "give a longer --deadline");

        deadline = "60";
        migrate().exits(0);
    }

    @Test
    void aCatalogueThatSomebodyWroteToSinceItWasComparedIsRefused() {
        whileWaitingForBrokers(this::tier);

        assertThat(migrate().exits(1).err()).contains("earlier state (importing)", "differs from Kafka's cache");
        assertThat(marked()).isEmpty();
    }

    @Test
    void brokerThatNeverAcknowledgesIsNamedAndNothingChanges() {
        brokers.deaf.add(2);
        deadline = "2";
        Set<ClusterState> readIn = ConcurrentHashMap.newKeySet();
        shell.brokers.onPoll = () -> readIn.add(now().state());

        Result result = migrate().exits(1);

        String error = result.err().substring(result.err().indexOf("shelfmark: error:"));
        assertThat(error)
                .contains(
                        "did not cut over, so the cluster is back in its earlier state (importing)",
                        "broker 2 has not acknowledged draining_to_ready")
                .contains("is waiting for 2 writes that are under way");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
        assertThat(now().note()).contains("gave up");
        assertThat(readIn).as("the last comparison waits for every writer").containsExactly(ClusterState.IMPORTING);
        brokers.deaf.clear();
        deadline = "60";
        migrate().exits(0);
    }

    @Test
    void nothingIsChangedUntilEveryBrokerRunsThePlugin() {
        brokers.modes.put(2, Mode.CATALOGUE);
        brokers.modes.remove(3);
        brokers.beat();
        minutes = "0";
        shell.brokers.registered.put(4, true);
        shell.brokers.registered.put(5, false);
        // Any earlier, and the checks before the import would refuse broker 1 on its own.
        whileWaitingForBrokers(() -> {
            brokers.topicManagers.put(1, Map.of(ClusterState.IMPORTING, TopicManagerStatus.WRONG_PARTITION_COUNT));
            brokers.beat();
        });

        assertThat(migrate().exits(1).err())
                .contains("broker 1 cannot start Kafka's own manager", "topic.num.partitions")
                .contains("broker 2 has not switched to the short lease")
                .contains("broker 3 was running the plugin, but it has stopped sending heartbeats")
                .contains("broker 4 has never written a heartbeat")
                .contains("broker 5 is down", "--absent 5");
        assertUntouched();
    }

    @Test
    void anAcknowledgementThatABrokerLeftBehindDoesNotCount() {
        move(ClusterState.DRAINING_TO_READY);
        brokers.awaitAll(Shell.CLUSTER);
        brokers.stopAfterNextBeat(Shell.CLUSTER, 2);
        deadline = "1";

        assertThat(migrate().exits(1).err()).contains("broker 2 has not acknowledged");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void aBrokerThatDropsThePluginWhileTheRestIsImportedIsNoticed() {
        deadline = "8";
        shell.brokers.onPoll = () -> {
            if (now().state() == ClusterState.DRAINING_TO_READY && brokers.modes.containsKey(2)) {
                brokers.stopAfterNextBeat(Shell.CLUSTER, 2);
            }
        };

        assertThat(migrate().exits(1).err()).contains("broker 2 has acknowledged", "restarted without the plugin");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void theFirstHeartbeatAfterTheCutoverConfirmsIt() {
        brokers.quietWhenReady = true;
        deadline = "5";
        shell.provider.afterRecord = brokers::beat;

        assertThat(migrate().exits(0).err()).contains("every running broker uses the catalogue");
    }

    @Test
    void aBrokerWhoseEndIsConfirmedIsNotWaitedFor() {
        brokers.deaf.add(3);
        shell.brokers.registered.put(3, false);

        assertThat(migrate("--absent", "3").exits(0).err())
                .containsOnlyOnce("broker 3 is down")
                .contains("broker 3 is down or frozen, so it could not confirm");
    }

    @Test
    void aPartitionThatOnlyTheCatalogueHasIsRefusedBeforeAnythingWaits() {
        Tampering.withSegment(
                shell.provider.database,
                Shell.CLUSTER,
                new TopicIdPartition(Uuid.randomUuid(), new TopicPartition("stranger", 4)));

        assertThat(migrate().exits(1).err()).contains("stranger-4", "1 segment but");
        assertUntouched();
    }

    @Test
    void stoppedCutoverRestoresTheEarlierState() {
        brokers.deaf.add(1);
        shell.brokers.onRegistered = () -> shell.stopped = now().state() == ClusterState.DRAINING_TO_READY;

        assertThat(migrate().exits(1).err()).contains("stopped while waiting", "earlier state (importing)");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void waitingForAnotherImportIsReported() {
        history.write(20);
        LoadClaim claim = new InMemoryAdministration(shell.provider.database)
                .claimLoad(Shell.CLUSTER, ClusterState.IMPORTING, "bob", Duration.ofSeconds(60));
        assertThat(claim).isInstanceOf(LoadClaim.Granted.class);
        shell.stopped = true;

        assertThat(migrate().exits(1).err()).contains("waiting: a command started by bob", "error: stopped");
        assertUntouched();
    }

    @Test
    void slowerOfTwoConcurrentRunsReportsTheOther() {
        // As soon as this one has compared everything, another is through; this one's objection is old.
        shell.brokers.registered.put(4, true);
        whileWaitingForBrokers(() -> {
            move(ClusterState.DRAINING_TO_READY);
            move(ClusterState.READY);
            brokers.awaitAll(Shell.CLUSTER);
        });

        assertThat(migrate().exits(1).err()).contains("another process has changed", "is ready since");
        assertThat(now().state()).isEqualTo(ClusterState.READY);
    }

    @Test
    void storeFailureDuringTheCutoverIsReportedAsAStoreError() {
        shell.brokers.onRegistered = () -> {
            // Nobody can look at the brokers' heartbeats any more, but the record can be moved.
            if (now().state() == ClusterState.DRAINING_TO_READY) {
                shell.provider.failureOfHeartbeats = new StoreException.AccessDenied("the right is gone", null);
            }
        };

        assertThat(migrate().exits(3).err())
                .contains(
                        "did not cut over, so the cluster is back in its earlier state (importing)",
                        "the right is gone");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void storeOutageDuringTheCutoverPrintsTheNextStep() {
        shell.brokers.onRegistered = () -> {
            if (now().state() == ClusterState.DRAINING_TO_READY) {
                shell.fail(new StoreException.Unavailable("the database went away", null));
            }
        };
        deadline = "1";

        assertThat(migrate().exits(3).err())
                .contains("gave up", "the database went away", "run 'shelfmark migrate' again")
                .contains("as long as 'shelfmark state' shows draining_to_ready");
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

        assertThat(migrate().exits(3).err())
                .contains("did not cut over, so the cluster is back in its earlier state (importing)", "too busy");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void brokerFailureDuringTheCutoverIsReportedAsAKafkaError() {
        shell.brokers.onRegistered = () -> {
            if (now().state() == ClusterState.DRAINING_TO_READY) {
                throw CommandException.kafka("no answer from the brokers", new TimeoutException("late"));
            }
        };
        deadline = "2";

        assertThat(migrate().exits(4).err())
                .contains(
                        "did not cut over, so the cluster is back in its earlier state (importing)",
                        "no answer from the brokers");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void internalErrorDuringTheCutoverIsNoRefusal() {
        shell.brokers.onRegistered = () -> {
            if (now().state() == ClusterState.DRAINING_TO_READY) {
                throw new IllegalStateException("a fault");
            }
        };

        assertThat(migrate().exits(5).err())
                .contains("did not cut over, so the cluster is back in its earlier state (importing): internal error");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    /** Kafka 3.9 stops listing it, and it has no heartbeat. If it is only frozen, it wakes up with an outdated cache. */
    @Test
    void aBrokerThatVanishesBeforeItRanThePluginIsStillWaitedFor() {
        shell.brokers.registered.put(4, true);
        whileWaitingForBrokers(() -> shell.brokers.onRegistered = () -> shell.brokers.registered.remove(4));
        minutes = "0";

        assertThat(migrate().exits(1).err()).contains("broker 4 is down");
        assertUntouched();
    }

    /** Kafka 3.9 does not list a frozen broker, and it has never run the plugin. */
    @Test
    void aBrokerThatOnlyTheReplicaAssignmentsNameIsWaitedFor() {
        shell.brokers.replicas = List.of(1, 4);
        minutes = "0";

        assertThat(migrate().exits(1).err()).contains("broker 4 is down or frozen");
        assertUntouched();
    }

    @Test
    void aFrozenBrokerIsNamedWhenKafkaOnlyTimesOut() {
        deadline = "7";
        shell.brokers.onRegistered = () -> {
            if (now().state() == ClusterState.DRAINING_TO_READY) {
                brokers.modes.remove(2);
                throw CommandException.kafka("no answer from the brokers", new TimeoutException("late"));
            }
        };

        assertThat(migrate().exits(4).err()).contains("Broker 2 is not sending heartbeats");
    }

    @Test
    void cutoverWaitsForTheOperatorsConfirmation() {
        assertThat(migrate("--prepare-only").exits(0).err()).contains("shelfmark migrate --yes");
        for (String answer : List.of("no\n", "\n", "")) {
            shell.typed = answer;
            assertThat(migrate().exits(1).err()).contains("Type 'yes' to cut over", "still importing");
        }
        assertUntouched();

        shell.typed = "yes\n";
        migrate().exits(0);
        assertThat(now().state()).isEqualTo(ClusterState.READY);

        shell.typed = "no\n";
        assertThat(rollback().exits(1).err()).contains("Type 'yes' to roll back");
        assertThat(rollback("--prepare-only").exits(0).nextSteps())
                .singleElement()
                .asString()
                .endsWith("and then 'shelfmark rollback --yes'");
        assertThat(now().state()).isEqualTo(ClusterState.READY);
        long records = shell.brokers.size();
        migrate().exits(0);
        assertThat(shell.brokers.size())
                .as("the marker is still at each partition's end")
                .isEqualTo(records);

        // A question would be answered with "no".
        rollback("--yes").exits(0);
        assertThat(now().state()).isEqualTo(ClusterState.BRIDGED);
    }

    @Test
    void aScriptMustSayWhetherToTakeTheLastStep() {
        for (String command : List.of("migrate", "rollback")) {
            assertThat(shell.runConfigured(command, "--bootstrap-server", "broker:9092")
                            .exits(2)
                            .err())
                    .contains("no terminal", "--yes", "--prepare-only");
        }
        assertUntouched();
    }

    @Test
    void aRetentionThatWasSetDuringTheRestartsStopsTheCutover() {
        whileWaitingForBrokers(() -> shell.brokers.retentionMs = 1_000);

        assertThat(migrate().exits(1).err()).contains("retention.ms=1000");
        assertUntouched();
    }

    @Test
    void aRollbackEndsARunThatWaitsInAnotherTerminal() {
        whileWaitingForBrokers(() -> {
            assertThat(rollback().exits(0).err()).contains("remove the plugin's settings");
        });

        assertThat(migrate().exits(1).err()).contains("another process has changed");
        assertThat(marked()).isEmpty();
    }

    /** Runs an action once, when the command has compared the import and first asks which brokers there are. */
    private void whileWaitingForBrokers(Runnable action) {
        shell.brokers.onRegistered = () -> {
            if (shell.latestErr.toString().contains("verified")) {
                shell.brokers.onRegistered = () -> {};
                action.run();
            }
        };
    }

    @Test
    void aResumedCutoverThatCannotCreateItsProducerEndsThePause() {
        move(ClusterState.DRAINING_TO_READY);
        shell.brokers.rejectsProducer = true;

        assertThat(migrate().exits(2).err()).contains("back in its earlier state");
        assertThat(now().state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void aResumedCutoverThatCannotCreateItsProducerKeepsDrainingBehindAMarker() {
        killAtChange(ClusterState.DRAINING_TO_READY, 2, this::migrate);
        shell.brokers.rejectsProducer = true;

        assertThat(migrate().exits(2).err()).contains("Uploads remain paused");
        assertThat(now().state()).isEqualTo(ClusterState.DRAINING_TO_READY);
    }
}

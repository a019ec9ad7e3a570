package dev.shelfmark.tool.rollback;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Tampering;
import dev.shelfmark.tool.migrate.MigratingCluster;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The rollback of a migrated cluster that has tiered since. */
class RollbackCommandTest extends MigratingCluster {
    RollbackCommandTest(@TempDir Path directory) throws IOException {
        super(directory);
        migrate().exits(0);
        tier();
    }

    private void assertRolledBack() {
        assertThat(now().state()).isEqualTo(ClusterState.BRIDGED);
        assertThat(marked()).isEmpty();
        assertThat(shell.brokers.records().stream().map(record -> Arrays.toString(record.value())))
                .doesNotHaveDuplicates();
        // Compares the topic, as a broker reads it, with the catalogue.
        assertThat(migrate("--import-only").exits(0).err()).contains("reading 0 records", "4 partitions match");
    }

    @Test
    void rewritesTheTopicAndCanBeMigratedAgain() {
        shell.brokers.onRegistered = () -> {
            if (now().state() == ClusterState.READY) {
                tier();
            }
        };
        rollback().exits(0);
        rollback().exits(0);
        assertRolledBack();

        history.write(30);
        migrate().exits(0);
        assertThat(marked()).hasSize(3);
    }

    @Test
    void aMigrationIntoANewCatalogueNamesTheRollbackAsACauseOfDeletedRecords() {
        rollback().exits(0);
        shell.provider.administration().deleteCluster(Shell.CLUSTER, deleted -> {});

        assertThat(migrate("--import-only").exits(0).err())
                .contains("records of the topic were deleted. That is harmless if 'shelfmark rollback' deleted them");
    }

    @Test
    void partitionsThatKeepChangingAreComparedOnceUploadsPause() {
        shell.brokers.onPoll = () -> {
            if (now().state() == ClusterState.READY) {
                history.partitions()
                        .forEach(partition -> Tampering.withSegment(shell.provider.database, Shell.CLUSTER, partition));
            }
        };

        assertThat(rollback().exits(0).err())
                .contains("4 partitions changed during the export", "verified: 4 partitions match")
                .containsOnlyOnce("partitions match");
    }

    @Test
    void theNextMigrationPrintsTheBrokersSettingsOnlyIfThePluginWasRemoved() {
        String setting = "remote.log.metadata.manager.class.name=";
        brokers.time = Shell.NOW;
        rollback().exits(0);

        assertThat(migrate("--import-only").exits(0).out()).doesNotContain(setting);

        // The operator has removed the plugin since, so the last heartbeats are old.
        brokers.time = Shell.NOW.minus(Duration.ofHours(1));
        brokers.beat();
        assertThat(migrate("--import-only").exits(0).out()).contains(setting);
    }

    /** While it puts its marker, while it writes, and before and while it lifts the marker. */
    @ParameterizedTest
    @CsvSource({"READY,3,3", "READY,20,3", "DRAINING_TO_BRIDGED,1,3", "DRAINING_TO_BRIDGED,3,1"})
    void rollbackKilledAtAnyStepIsFinishedByTheNextRun(ClusterState state, int change, int stillMarked) {
        killAtChange(state, change, this::rollback);
        assertThat(marked()).hasSize(stillMarked);
        shell.brokers.onRegistered = () -> {
            if (now().state() == ClusterState.READY) {
                assertThat(marked()).hasSize(3);
            }
        };

        rollback().exits(0);

        assertRolledBack();
    }

    @Test
    void partlyRemovedMarkerKeepsWritesPaused() {
        atChange(ClusterState.DRAINING_TO_BRIDGED, 2, () -> {
            throw CommandException.kafka("no leader", null);
        });

        assertThat(rollback().exits(4).err()).contains("run 'shelfmark rollback' again");
        assertThat(now().state()).isEqualTo(ClusterState.DRAINING_TO_BRIDGED);
    }

    @Test
    void aRunThatWasSuspendedWritesNothingAfterAnotherHasFinished() {
        AtomicLong records = new AtomicLong();
        atChange(
                ClusterState.READY,
                5,
                () -> shell.brokers.onDescribed = () -> {
                    shell.brokers.onDescribed = () -> {};
                    tier();
                    rollback().exits(0);
                    records.set(shell.brokers.size());
                });

        // The other run has deleted the records that this one was about to read.
        assertThat(rollback().exits(4).err())
                .contains("another process has changed", "is bridged", "no longer has offset");

        assertThat(shell.brokers.size()).isEqualTo(records.get());
        assertRolledBack();
    }

    @Test
    void aBrokerThatStopsBeforeItHasComparedItsJournalIsWaitedFor() {
        shell.provider.beforeRecord = next -> {
            if (next.state() == ClusterState.DRAINING_TO_BRIDGED) {
                brokers.stopAfterNextBeat(Shell.CLUSTER, 3);
                shell.brokers.registered.put(3, false);
            }
        };
        deadline = "3";

        assertThat(rollback().exits(1).err())
                .contains("broker 3 is down or frozen; start it, because only its journal can show");
        assertThat(now().state()).isEqualTo(ClusterState.READY);
    }

    @Test
    void markerStaysIfAllBrokersAreBackOnKafkasManager() {
        brokers.modes.clear();
        minutes = "0";
        long records = shell.brokers.size();

        assertThat(rollback().exits(1).err()).contains("broker 1", "broker 3", "still ready");

        assertThat(marked()).hasSize(3);
        assertThat(shell.brokers.size()).isEqualTo(records);
    }

    @Test
    void brokersThatCannotStartKafkasManagerAreNamedAndGetTheLongLeaseBack() {
        brokers.topicManagers.put(2, Map.of(ClusterState.READY, TopicManagerStatus.LOGIN_FAILED));
        brokers.topicManagers.put(3, Map.of(ClusterState.READY, TopicManagerStatus.NOT_ENOUGH_HEAP));
        long records = shell.brokers.size();

        assertThat(rollback().exits(1).err())
                .contains(
                        "error: broker 2 cannot start Kafka's own manager: its SASL login",
                        "broker 3 cannot",
                        "free heap");
        assertThat(now().migrating()).isFalse();
        assertThat(shell.brokers.size()).isEqualTo(records);
    }

    /** The lease of these brokers is one second, and has long passed when the command gives up. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aBrokerThatKeepsTheLongLeaseIsNeverWaitedOut(boolean listedByKafka) {
        brokers.awaitAll(Shell.CLUSTER);
        brokers.deaf.add(3);
        shell.brokers.registered.put(3, listedByKafka);
        minutes = "0";
        List<ClusterState> states = new ArrayList<>();
        shell.provider.beforeRecord = next -> states.add(next.state());

        assertThat(rollback().exits(1).err()).contains(listedByKafka ? "broker 3 has not acknowledged" : "--absent 3");
        assertThat(states).doesNotContain(ClusterState.DRAINING_TO_BRIDGED);
        assertThat(now().migrating()).isFalse();

        shell.brokers.registered.put(3, false);
        rollback("--absent", "3").exits(0);
    }

    /** As a broker does that writes the rows of a topic that was deleted during the export. */
    @Test
    void aBrokerThatBeginsToWaitDuringTheExportIsWaitedForBeforeTheDrain() {
        deadline = "10";
        atChange(ClusterState.READY, 5, () -> {
            brokers.deaf.add(2);
            brokers.beat();
        });
        AtomicInteger polls = new AtomicInteger();
        shell.brokers.onRegistered = () -> {
            if (now().state() == ClusterState.READY && brokers.deaf.contains(2) && polls.incrementAndGet() == 5) {
                brokers.deaf.clear();
            }
        };

        rollback().exits(0);

        assertThat(polls).hasValue(5);
        assertRolledBack();
    }

    @Test
    void aRehearsalEndsWithTheLongLease() {
        rollback("--prepare-only").exits(0);

        assertThat(now().migrating()).isFalse();
    }

    @Test
    void aKilledRollbackIsShownAndMigrateRestoresTheLongLease() {
        killAtChange(ClusterState.READY, 5, this::rollback);
        assertThat(shell.runConfigured("state").err()).contains("a rollback is being prepared", "shelfmark migrate");
        assertThat(shell.runConfigured("check").terminal()).contains("UNFINISHED_ROLLBACK");

        migrate().exits(0);

        assertThat(now().migrating()).isFalse();
        assertThat(marked()).hasSize(3);
    }

    @Test
    void aBrokerThatStopsAfterItHasAcknowledgedTheDrainIsNotWaitedFor() {
        deadline = "10";
        shell.brokers.onPoll = () -> {
            if (now().state() == ClusterState.DRAINING_TO_BRIDGED && brokers.modes.containsKey(3)) {
                brokers.stopAfterNextBeat(Shell.CLUSTER, 3);
                shell.brokers.registered.put(3, false);
            }
        };

        assertThat(rollback().exits(0).err()).contains("broker 3 is down or frozen, so it could not confirm");
        assertThat(now().state()).isEqualTo(ClusterState.BRIDGED);
    }

    @Test
    void aManagerThatFailsItsLastProbeKeepsTheMarker() {
        brokers.topicManagers.put(2, Map.of(ClusterState.DRAINING_TO_BRIDGED, TopicManagerStatus.NOT_AUTHORIZED));
        deadline = "2";

        assertThat(rollback().exits(1).err()).contains("earlier state (ready)", "broker 2 cannot start");
        assertThat(marked()).hasSize(3);
    }

    @Test
    void rollbackSucceedsOnlyOnceKafkasManagersRun() {
        brokers.topicManagers.put(2, Map.of(ClusterState.BRIDGED, TopicManagerStatus.LOADING));
        deadline = "2";

        assertThat(rollback().exits(1).err()).contains("is bridged", "broker 2 has started", "is still reading");
        assertThat(rollback().exits(1).err())
                .contains("is still reading")
                .hasLineCount(1)
                .endsWith("Then run 'shelfmark rollback' again\n");

        brokers.topicManagers.clear();
        rollback().exits(0);
    }

    @Test
    void catalogueWithAGapDoesNotReplaceTheTopic() {
        shell.localStart(UUID.randomUUID(), "orders", 0, 208);

        assertThat(rollback().exits(1).err()).contains("208 tiered offsets", "shelfmark check");
        assertThat(now().revision()).isEqualTo(4);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLostDatabaseLeadsToTheRecovery(boolean isUnreachable) {
        if (isUnreachable) {
            shell.fail(new StoreException.Unavailable("connection refused", null));
        } else {
            shell.provider.schemaVersion = 0;
        }
        String guide = "recovery.md#the-database-is-older-or-lost";

        assertThat(rollback().exits(3).err()).contains(guide);
        assertThat(rollback("--dry-run").exits(3).err()).contains(guide);
        assertThat(marked()).hasSize(3);
    }

    @Test
    void theSchemaIsToBeUpgradedOnlyAfterAllBrokers() {
        shell.provider.schemaVersion = 1;

        assertThat(rollback().exits(3).err()).contains("'shelfmark upgrade-schema' once all brokers run this release");
    }

    @Test
    void aLoginThatMayNotRollBackWritesNothingToTheTopic() {
        long records = shell.brokers.size();
        shell.provider.readOnly = true;

        assertThat(rollback().exits(3).err()).contains("may not change a cluster's state");
        assertThat(shell.brokers.size()).isEqualTo(records);
    }

    @Test
    void afterTheDeadlineTheClusterIsReadyAndKeepsItsMarker() {
        deadline = "1";
        AtomicInteger polls = new AtomicInteger();
        shell.brokers.onPoll = () -> {
            if (now().state() == ClusterState.DRAINING_TO_BRIDGED) {
                polls.incrementAndGet();
                LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
            }
        };

        assertThat(rollback().exits(1).err())
                .contains("did not roll back, so the cluster is back in its earlier state (ready)", "deadline");
        assertThat(polls).hasValueLessThan(3);
        assertThat(marked()).hasSize(3);
    }

    @Test
    void createsTheTopicOnlyWithItsNumberOfPartitions() {
        MemoryBrokers before = shell.brokers;
        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 5);
        shell.brokers.topics.putAll(before.topics);
        shell.brokers.registered = before.registered;

        assertThat(rollback().exits(1).err()).contains("--metadata-topic-partitions");
        shell.brokers.denied.add(AclOperation.CREATE);
        assertThat(rollback("--dry-run", "--metadata-topic-partitions", "5")
                        .exits(1)
                        .terminal())
                .contains("lacks Create");
        assertThat(shell.brokers.metadataTopic().exists()).isFalse();

        shell.brokers.denied.clear();
        shell.brokers.denied.add(AclOperation.DELETE);
        assertThat(rollback("--metadata-topic-partitions", "5").exits(4).err())
                .contains("lacks Delete", "The topic exists now");
        assertThat(marked()).hasSize(5);

        shell.brokers.denied.clear();
        rollback("--metadata-topic-partitions", "5").exits(0);

        assertRolledBack();
    }

    @Test
    void noTopicIsCreatedWithAnotherNumberThanTheBrokersDefault() {
        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 5);
        shell.brokers.settings.put(1, Map.of("log.dirs", "/data"));

        assertThat(rollback("--metadata-topic-partitions", "5").exits(2).err()).contains("expect 50");

        assertThat(shell.brokers.metadataTopic().exists()).isFalse();
    }

    /** The topic may have been created for the cutover marker, while the cluster had a single broker. */
    @Test
    void warnsOfATopicWithASingleReplica() {
        assertThat(rollback("--dry-run", "--output=json").exits(0).out()).contains("TOPIC_NOT_REPLICATED");
    }

    /** Its lease of five minutes would outlast the deadline. */
    @Test
    void aBrokerThatIsDownIsNamedBeforeWritesWait() {
        shell.brokers.registered.put(3, false);
        minutes = "0";

        List<ClusterState> states = new ArrayList<>();
        shell.provider.beforeRecord = next -> states.add(next.state());

        assertThat(rollback().exits(1).err()).contains("--absent 3");

        assertThat(states).doesNotContain(ClusterState.DRAINING_TO_BRIDGED);
    }

    @Test
    void newTopicGetsTheMarkerBeforeAnyBrokerIsRestarted() {
        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 5);
        shell.brokers.onRegistered =
                () -> shell.stopped = shell.brokers.metadataTopic().exists();

        rollback("--metadata-topic-partitions", "5").exits(1);

        assertThat(marked()).hasSize(5);
    }

    @Test
    void aRefusalThatBeginsDuringTheRollbackIsNamedOnceWithTheStepThatEndsIt() {
        shell.store().initCatalogueId(Shell.CLUSTER, "older");
        String id = shell.store().coordination(Shell.CLUSTER).orElseThrow().catalogueId();
        Refusal refusal = new Refusal(
                Refusal.Kind.OLDER_CATALOGUE, id, Set.of(), "the database has gone back to an earlier state");
        deadline = "2";
        shell.brokers.onRegistered = () -> {
            if (now().state() == ClusterState.DRAINING_TO_BRIDGED) {
                for (int broker = 1; broker <= 3; broker++) {
                    brokers.claimedStates.put(broker, ClusterState.READY);
                    shell.store()
                            .putBrokerRecord(
                                    Shell.CLUSTER,
                                    new BrokerRecord(
                                            broker, 0, BrokerStatus.of(id).withPause(refusal)));
                }
            }
        };

        assertThat(rollback().exits(1).err().lines().filter(line -> line.startsWith("shelfmark: error")))
                .singleElement()
                .asString()
                .containsOnlyOnce("brokers 1, 2, 3")
                .containsOnlyOnce("'shelfmark repair'");
    }

    @Test
    void aDatabaseThatBrokersRefuseIsLeftAlone() {
        shell.store().initCatalogueId(Shell.CLUSTER, "older");
        var notice = BrokerStatus.of("older")
                .withPause(new Refusal(
                        Refusal.Kind.OLDER_CATALOGUE,
                        "older",
                        Set.of(),
                        "the database has gone back to an earlier state"));
        shell.store().putBrokerRecord(Shell.CLUSTER, new BrokerRecord(3, 0, notice));

        assertThat(rollback().exits(1).err()).contains("has gone back to an earlier state", "recovery.md");
        assertThat(migrate().exits(1).err()).contains("has gone back to an earlier state", "recovery.md");
        assertThat(now().revision()).isEqualTo(4);
    }
}

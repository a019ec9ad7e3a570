package dev.shelfmark.tool.setup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.servers.S3Server;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.BridgedBrokers;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.MetadataTopic.Offsets;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@ResourceLock(Resources.SYSTEM_PROPERTIES)
class InitCommandTest {

    private static final String INIT = "init --bootstrap-server broker:9092";
    private static final Map<String, String> PLUGIN =
            Map.of(BrokerInstructions.CLASS_NAME, BrokerInstructions.PLUGIN_CLASS);

    private final Shell shell;

    InitCommandTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 50);
    }

    @Test
    void preparesTheSchemaAndRegistersANewCluster() {
        assertThat(shell.runConfigured("init", "--bootstrap-server", "broker:9092")
                        .exits(0)
                        .out())
                .contains("V1 segments", "the schema is at version 2", "there is no topic __remote_log_metadata")
                .contains("cluster " + Shell.CLUSTER + " is registered as ready");
        assertThat(shell.provider.database.clusters())
                .containsExactly(new ClusterRecord(
                        Shell.CLUSTER,
                        ClusterState.READY,
                        1,
                        Shell.NOW,
                        "ada",
                        "registered as new; checked: there is no topic __remote_log_metadata",
                        CatalogueCondition.REGISTERED_AS_NEW));
    }

    @Test
    void theBrokersSettingsArePrintedUntilEveryBrokerHasThePlugin() {
        shell.brokers.registered = Map.of(1, true, 2, true);
        shell.brokers.settings.put(1, PLUGIN);
        assertThat(shell.runConfigured("init --bootstrap-server broker:9092")
                        .exits(0)
                        .out())
                .contains("rlmm.config.store=memory", "remote.log.reader.max.pending.tasks=2000");

        shell.brokers.settings.put(2, PLUGIN);
        assertThat(shell.runConfigured("init --bootstrap-server broker:9092")
                        .exits(0)
                        .out()
                        .lines())
                .last()
                .isEqualTo("every broker runs the plugin already");
    }

    @Test
    void aClusterWithZooKeeperIsRefusedUnlessItIsRegisteredAlready() {
        Map<String, String> zooKeeper = Map.of("zookeeper.connect", "zk:2181", "process.roles", "");
        shell.brokers.settings.put(1, zooKeeper);

        assertThat(shell.runConfigured(INIT).exits(1).err()).contains("broker 1", "ZooKeeper", "KRaft first");
        assertThat(shell.provider.schemaVersion).isZero();
        assertThat(shell.brokers.metadataTopic().exists()).isFalse();

        // A broker that has just moved to KRaft may still have the old line in its file.
        shell.brokers.settings.put(1, Map.of("zookeeper.connect", "zk:2181", "process.roles", "broker"));
        shell.runConfigured(INIT).exits(0);

        shell.brokers.settings.put(1, zooKeeper);
        shell.runConfigured(INIT).exits(0);
    }

    @Test
    void aBrokerThatHidesItsRolesIsNotTakenForOneWithZooKeeper() {
        shell.brokers.settings.put(1, Map.of("zookeeper.connect", "zk:2181"));

        shell.runConfigured(INIT).exits(0);
    }

    @Test
    void aNewClusterGetsTheCutoverMarkerOnce() {
        assertThat(shell.runConfigured(INIT).exits(0).err()).isEmpty();
        assertMarked(50);

        assertThat(shell.runConfigured(INIT).exits(0).err()).isEmpty();
        assertMarked(50);
    }

    @Test
    void aClusterThatWasRegisteredWithoutBrokersIsMarkedByASecondRun() {
        String cure = "'shelfmark init'";
        assertThat(shell.runConfigured("init --no-broker-check --cluster " + Shell.CLUSTER)
                        .exits(0)
                        .err())
                .isEqualToIgnoringWhitespace(
                        "next: the cutover marker was not written, because no broker was contacted."
                                + " Once the brokers run the plugin, run 'shelfmark init' again with their address");
        assertThat(shell.runConfigured("state --bootstrap-server broker:9092").err())
                .contains("there is no cutover marker", cure);
        shell.localStart(UUID.randomUUID(), "orders", 2, 300);

        shell.runConfigured(INIT).exits(0);

        assertMarked(50);
        assertThat(shell.runConfigured("state --bootstrap-server broker:9092").err())
                .isEmpty();
    }

    @Test
    void aMarkerThatIsLostWithItsTopicIsReportedAndRepaired() {
        shell.runConfigured(INIT).exits(0);
        AuditFixture orders = AuditFixture.of(shell.store(), "orders", 0).put(AuditFixture.finished(0, 0, 99));
        shell.topic(orders.key().topicId(), "orders", -1);
        shell.brokers.deleteMetadataTopic();
        String repair = "repair --yes --bootstrap-server broker:9092";

        try (BridgedBrokers running = new BridgedBrokers(shell.provider.database, 1)) {
            running.time = Shell.NOW;
            running.awaitAll(Shell.CLUSTER);
            assertThat(shell.runConfigured("check --bootstrap-server broker:9092")
                            .exits(1)
                            .out())
                    .contains("SAFEGUARD_OFF", "the cutover marker is missing");

            assertThat(shell.runConfigured(repair).exits(1).err())
                    .contains("'shelfmark init --metadata-topic-partitions N'");
            shell.runConfigured(INIT + " --metadata-topic-partitions 50").exits(0);
            assertMarked(50);

            shell.brokers.deleteMetadataTopic();
            shell.brokers.settings.put(1, PLUGIN);
            shell.runConfigured(repair).exits(0);
            assertMarked(50);
        }
    }

    @Test
    void theNumberOfPartitionsIsNotGuessedIfABrokerSetsIt() {
        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 5);
        shell.brokers.settings.put(1, Map.of("rlmm.config.remote.log.metadata.topic.num.partitions", "hidden"));

        assertThat(shell.runConfigured(INIT).exits(2).err()).contains("--metadata-topic-partitions");
        shell.runConfigured(INIT + " --metadata-topic-partitions 0").exits(2);
        assertThat(shell.provider.schemaVersion).isZero();

        shell.runConfigured(INIT + " --metadata-topic-partitions 5").exits(0);
        assertMarked(5);
        shell.runConfigured(INIT).exits(0);
    }

    @Test
    void aMarkerThatCouldNotBeWrittenFailsTheCommandUntilItIsComplete() {
        shell.brokers.settings.put(1, PLUGIN);
        shell.brokers.denied.add(AclOperation.CREATE);
        assertThat(shell.runConfigured(INIT).exits(1).err()).contains("is registered", "no cutover marker");

        shell.brokers.denied.clear();
        shell.brokers.onChange = () -> {
            if (shell.brokers.size() == 20) {
                throw CommandException.kafka("no answer", null);
            }
        };
        shell.runConfigured(INIT).exits(4);

        shell.brokers.onChange = () -> {};
        shell.runConfigured(INIT).exits(0);
        assertThat(CutoverMarker.count(
                        shell.brokers, shell.brokers.metadataTopic().describe().orElseThrow()))
                .isEqualTo(50);
    }

    @Test
    void anEmptyTopicIsMarkedOnlyWhenNoBrokerRunsKafkasManager() {
        shell.brokers.metadataTopic().create(50, (short) 1);

        assertThat(shell.runConfigured(INIT).exits(0).err())
                .contains("cutover marker", "'shelfmark init'", "hiding their settings");
        assertThat(shell.brokers.records()).isEmpty();

        shell.brokers.settings.put(1, PLUGIN);
        shell.runConfigured(INIT).exits(0);
        assertMarked(50);
    }

    @Test
    void aTopicWithRetentionIsMarkedWithAWarning() {
        shell.brokers.metadataTopic().create(50, (short) 1);
        shell.brokers.retentionMs = 604_800_000;
        shell.brokers.settings.put(1, PLUGIN);

        assertThat(shell.runConfigured(INIT).exits(0).err())
                .contains("warning: the cutover marker will not last", "retention.ms=604800000");
        assertMarked(50);
    }

    /** The first run was a mistake, or the database is a copy from before a rollback. */
    @Test
    void aSecondRunLeavesATopicWithMetadataAlone() {
        shell.brokers.settings.put(1, PLUGIN);
        shell.brokers.write(7, new byte[] {1});
        shell.registered(Shell.CLUSTER);

        assertThat(shell.runConfigured(INIT).exits(0).err()).contains("cutover marker", "shelfmark repair");

        assertThat(shell.brokers.records()).hasSize(1);
    }

    private void assertMarked(int partitions) {
        assertThat(shell.brokers.records()).hasSize(partitions).allMatch(CutoverMarker::is);
    }

    @Test
    void secondInitChangesNothing() {
        shell.runConfigured("init", "--bootstrap-server", "broker:9092");
        List<ClusterRecord> before = shell.provider.database.clusters();

        assertThat(shell.runConfigured("init", "--bootstrap-server", "broker:9092")
                        .exits(0)
                        .out())
                .contains("already registered as ready", "policy of a broker");
        assertThat(shell.provider.database.clusters()).isEqualTo(before);
    }

    @Test
    void refusesAClusterWithHistory() {
        shell.brokers.described = Optional.of(topic(new Offsets(0, 0, 40), new Offsets(1, 3, 5)));

        assertThat(shell.runConfigured("init", "--bootstrap-server", "broker:9092")
                        .exits(1)
                        .err())
                .contains("__remote_log_metadata holds 42 records in 2 partitions", "shelfmark migrate");
        assertThat(shell.provider.database.clusters()).isEmpty();
    }

    /** Its catalogue was lost, and somebody follows the steps for a new cluster again. */
    @Test
    void refusesAClusterThatHasRecordsInTheRemoteStorageOnly() {
        shell.localStart(UUID.randomUUID(), "orders", 2, 300);

        assertThat(shell.runConfigured("init", "--bootstrap-server", "broker:9092")
                        .exits(1)
                        .err())
                .contains("have tiered records: orders-2 (offsets 0 to 299)", "shelfmark repair");
        assertThat(shell.provider.database.clusters()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void doesNotTakeASilentPartitionForAnEmptyOne(OffsetKind missing) {
        shell.localStart(UUID.randomUUID(), "orders", 2, 300);
        shell.brokers.unanswered.put(new TopicPartition("orders", 2), missing);

        shell.runConfigured("init", "--bootstrap-server", "broker:9092").exits(4);

        assertThat(shell.provider.database.clusters()).isEmpty();
    }

    @Test
    void refusesAClusterWhoseHistoryWasRemoved() {
        shell.brokers.described = Optional.of(topic(new Offsets(0, 7, 7)));

        assertThat(shell.runConfigured("init", "--bootstrap-server", "broker:9092")
                        .exits(1)
                        .err())
                .contains("used to contain 7 records");
        assertThat(shell.provider.database.clusters()).isEmpty();
    }

    @Test
    void aRegistrationWhoseAnswerIsLostIsReadBack() {
        shell.provider.losesNextAnswer = true;

        Result result = shell.runConfigured("init", "--cluster", "c1", "--no-broker-check")
                .exits(0);

        assertThat(result.out()).contains("cluster c1 is registered as ready");
    }

    @Test
    void discardsHistoryOnlyWhenConfirmed() {
        shell.brokers.write(0, new byte[] {1});

        String[] unconfirmed = {"init", "--bootstrap-server", "broker:9092"};

        Result refused = shell.runConfigured(unconfirmed);
        assertThat(refused.exit()).isNotZero();
        assertThat(refused.err()).contains("holds 1 record in", "permanently", "--accept-data-loss " + Shell.CLUSTER);
        assertThat(shell.provider.schemaVersion).isZero();

        String[] confirmed = Arrays.copyOf(unconfirmed, unconfirmed.length + 2);
        confirmed[unconfirmed.length] = "--accept-data-loss";
        confirmed[unconfirmed.length + 1] = "another-cluster";
        assertThat(shell.runConfigured(confirmed).exit()).isNotZero();
        assertThat(shell.provider.database.clusters()).isEmpty();

        confirmed[unconfirmed.length + 1] = Shell.CLUSTER;
        assertThat(shell.runConfigured(confirmed).exits(0).out())
                .contains(Shell.CLUSTER + " loses all of its tiered data", "holds 1 record in");
        assertThat(shell.provider.database.clusters().get(0).note()).contains("given up", "holds 1 record in");
        assertThat(shell.provider.database.clusters().get(0).registeredAsNew())
                .as("brokers with tiered logs would stay closed")
                .isFalse();
    }

    /** Tiers offsets 0 to 299 of a partition, and gives the group billing an offset among them. */
    private TopicPartition tierUnreadRecords() {
        TopicPartition orders = new TopicPartition("orders", 2);
        shell.localStart(UUID.randomUUID(), "orders", 2, 300);
        shell.brokers.logRanges.put(orders, new LogRange(0, 0, 400));
        shell.brokers.groups.commit("billing", orders, 100);
        shell.brokers.groups.commit("prompt", orders, 350);
        return orders;
    }

    private Result giveUp(String more) {
        return shell.runConfigured("init --bootstrap-server broker:9092 --accept-data-loss " + Shell.CLUSTER + more);
    }

    @Test
    void aGroupMustReadWhatKafkasOwnManagerStillServesUnlessItIsAccepted() {
        TopicPartition orders = tierUnreadRecords();

        assertThat(giveUp("").exits(1).err()).contains("must read up to offset 300", "Let billing read up to");
        assertThat(shell.provider.schemaVersion).isZero();
        assertThat(shell.brokers.groups.offset("billing", orders)).isEqualTo(100);

        giveUp(" --accept-skipping billing").exits(0);
        assertThat(shell.brokers.groups.offset("billing", orders)).isEqualTo(300);
    }

    @Test
    void aGroupThatWaitsForThePluginIsMovedOnceItIsStopped() {
        TopicPartition orders = tierUnreadRecords();
        shell.brokers.settings.put(1, PLUGIN);
        shell.brokers.groups.running.add("billing");

        assertThat(giveUp("").exits(1).err()).contains("Stop billing now");
        assertThat(shell.provider.schemaVersion).isZero();

        shell.brokers.groups.running.clear();
        giveUp("").exits(0);
        assertThat(shell.brokers.groups.offset("billing", orders)).isEqualTo(300);
        assertThat(shell.brokers.groups.offset("prompt", orders)).isEqualTo(350);
    }

    @Test
    void noGroupIsMovedIfTheRolesCannotBeCreated(@TempDir Path directory) {
        TopicPartition orders = tierUnreadRecords();
        shell.brokers.settings.put(1, PLUGIN);

        assertThat(giveUp(" --create-roles " + directory.resolve("passwords"))
                        .exits(3)
                        .err())
                .contains("no roles to create");

        assertThat(shell.brokers.groups.offset("billing", orders)).isEqualTo(100);
    }

    @Test
    void refusesWhileTheDirectoryHoldsSegmentsAtAnyDepth(@TempDir Path directory) throws IOException {
        Path partition = Files.createDirectories(directory.resolve("deeper/orders-MWJ6FHTfRYy67jzwZdeqSQ/7"));
        Files.writeString(partition.resolve("00000000000000000000-tqimKeZwStOEOwRzT3L5oQ.log"), "12345");
        String[] command = {"init", "--cluster", "c1", "--no-broker-check", "--bucket", directory.toString()};
        refused(command, "contains segments");
        assertThat(shell.runConfigured(List.of(command), "--layout", "unheard-of")
                        .err())
                .contains("there is no layout 'unheard-of'");
        shell.runConfigured(List.of(command), "--prefix", "of-another-cluster/").exits(0);
        assertThat(shell.runConfigured(command).out()).contains("already registered as ready");
    }

    @Test
    void refusesWhileTheBucketHoldsSegments(@TempDir Path directory) throws IOException {
        try (S3Server s3 = new S3Server(directory.resolve("bucket"))) {
            String key = "orders-MWJ6FHTfRYy67jzwZdeqSQ/7/00000000000000001234-tqimKeZwStOEOwRzT3L5oQ.rsm-manifest";
            s3.put(key, "7 bytes", Shell.NOW);
            String[] command = {
                "init",
                "--cluster",
                "c1",
                "--no-broker-check",
                "--bucket",
                "bucket",
                "--s3-region",
                "eu-central-1",
                "--bucket-endpoint",
                s3.endpoint().toString()
            };
            refused(command, "contains segments");
            s3.denying = true;
            refused(command, "s3:ListBucket");
            s3.denying = false;
            Files.delete(s3.file(key));
            shell.runConfigured(command).exits(0);
        }
    }

    private void refused(String[] command, String why) {
        Result refused = shell.runConfigured(command);
        assertThat(refused.exit()).isNotZero();
        assertThat(refused.err()).contains(why);
        assertThat(shell.provider.schemaVersion).as("nothing was changed").isZero();
    }

    @Test
    void withoutBrokersTheOperatorMustConfirm() {
        assertThat(shell.runConfigured("init", "--cluster", "c1").exits(2).err())
                .contains("--no-broker-check");
        assertThat(shell.provider.schemaVersion).isZero();

        Result sure = shell.runConfigured("init", "--cluster", "c1", "--no-broker-check")
                .exits(0);
        assertThat(sure.out()).contains("no broker was asked", "cluster c1 is registered as ready");
    }

    @Test
    void aDifferentClusterIsRefused() {
        Result result = shell.runConfigured("init --bootstrap-server broker:9092 --cluster other")
                .exits(1);

        assertThat(result.err()).contains(Shell.CLUSTER, "not other");
        assertThat(shell.provider.schemaVersion).isZero();
    }

    @Test
    void aClusterThatIsBeingImportedIsNotNew() {
        shell.provider.schemaVersion = 2;
        shell.provider.database.putCluster(
                new ClusterRecord(Shell.CLUSTER, ClusterState.IMPORTING, 1, Shell.NOW, "bob", ""));

        assertThat(shell.runConfigured("init", "--bootstrap-server", "broker:9092")
                        .exits(1)
                        .err())
                .contains("registered as importing", "by bob");
        assertThat(shell.provider.database.clusters().get(0).state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void unreachableBrokersRegisterNothing() {
        shell.brokers.away = true;

        shell.runConfigured("init", "--bootstrap-server", "nowhere:1").exits(4);

        assertThat(shell.provider.schemaVersion).isZero();
    }

    private static MetadataTopic topic(Offsets... offsets) {
        return new MetadataTopic(
                Uuid.randomUuid(),
                List.of(offsets),
                MemoryBrokers.tiered(MetadataTopic.NAME, "remote.storage.enable=false"));
    }

    @Test
    void aCarriageReturnAfterTheClustersIdIsNoPartOfIt() {
        shell.runConfigured("init", "--no-broker-check", "--cluster", Shell.CLUSTER + "\r")
                .exits(0);
        shell.runConfigured("init", "--no-broker-check", "--cluster", "one\ntwo")
                .exits(2);

        assertThat(shell.provider.database.clusters())
                .extracting(ClusterRecord::clusterId)
                .containsExactly(Shell.CLUSTER);
    }
}

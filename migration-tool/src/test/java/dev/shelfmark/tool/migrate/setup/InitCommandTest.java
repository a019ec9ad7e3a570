package dev.shelfmark.tool.migrate.setup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.servers.S3Server;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.MetadataTopic.Offsets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;

@ResourceLock(Resources.SYSTEM_PROPERTIES)
class InitCommandTest {

    private final Shell shell;

    InitCommandTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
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
        Map<String, String> plugin = Map.of(BrokerInstructions.CLASS_NAME, BrokerInstructions.PLUGIN_CLASS);
        shell.brokers.registered = Map.of(1, true, 2, true);
        shell.brokers.settings.put(1, plugin);
        assertThat(shell.runConfigured("init --bootstrap-server broker:9092")
                        .exits(0)
                        .out())
                .contains("rlmm.config.store=memory");

        shell.brokers.settings.put(2, plugin);
        assertThat(shell.runConfigured("init --bootstrap-server broker:9092")
                        .exits(0)
                        .out()
                        .lines())
                .last()
                .isEqualTo("every broker runs the plugin already");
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
    void anEmptyMetadataTopicIsNoHistory() {
        shell.brokers.described = Optional.of(topic(new Offsets(0, 0, 0)));

        shell.runConfigured("init", "--bootstrap-server", "broker:9092").exits(0);
    }

    @Test
    void discardsHistoryOnlyWhenConfirmed() {
        shell.brokers.described = Optional.of(topic(new Offsets(0, 0, 1)));

        String[] unconfirmed = {"init", "--bootstrap-server", "broker:9092"};

        Result refused = shell.runConfigured(unconfirmed);
        assertThat(refused.exit()).isNotZero();
        assertThat(refused.err())
                .contains("holds 1 record in", "permanently", "--yes-lose-history-of " + Shell.CLUSTER);
        assertThat(shell.provider.schemaVersion).isZero();

        String[] confirmed = Arrays.copyOf(unconfirmed, unconfirmed.length + 2);
        confirmed[unconfirmed.length] = "--yes-lose-history-of";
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
}

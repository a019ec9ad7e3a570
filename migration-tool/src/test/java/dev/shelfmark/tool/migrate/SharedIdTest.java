package dev.shelfmark.tool.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The catalogue belongs to production, and the commands are given the brokers of a second cluster with the same id. */
class SharedIdTest extends MigratingCluster {
    private static final String SHARED = "Two clusters may share this id";
    private static final String BROKERS = " --bootstrap-server broker:9092";

    private final MemoryBrokers production = shell.brokers;
    private final MemoryBrokers other = new MemoryBrokers(Shell.CLUSTER, 3);
    private final TopicIdPartition ofOther = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");
    private final Path directory;

    SharedIdTest(@TempDir Path directory) throws IOException {
        super(directory);
        this.directory = directory;
        other.registered = new TreeMap<>(production.registered);
        other.topics.put(ofOther.topicId(), MemoryBrokers.tiered("orders"));
        brokers.time = Shell.NOW;
    }

    private void writeMetadataInOther() {
        SegmentRecord segment = AuditFixture.finished(0, 0, 99);
        other.report(ofOther, segment, SegmentState.COPY_SEGMENT_STARTED, SegmentState.COPY_SEGMENT_FINISHED);
    }

    private void tierInOther() {
        writeMetadataInOther();
        other.localStarts.put(ofOther, 100L);
    }

    private void initProduction() {
        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 3);
        shell.runConfigured("init --metadata-topic-partitions 3" + BROKERS).exits(0);
        brokers.awaitAll(Shell.CLUSTER);
    }

    private List<ListedPartition> partitions() {
        List<ListedPartition> all = new ArrayList<>();
        shell.store().listing().partitions(Shell.CLUSTER).forEach(all::add);
        return all;
    }

    private void assertRefused(String... commands) {
        shell.brokers = other;
        ClusterRecord record = now();
        List<ListedPartition> partitions = partitions();
        long records = other.size();
        for (String command : commands) {
            Result result = shell.runConfigured(command + BROKERS);

            assertThat(result.exits(1).terminal()).as(command).containsIgnoringWhitespaces(SHARED);
            assertThat(now()).as(command).isEqualTo(record);
            assertThat(partitions()).as(command).isEqualTo(partitions);
            assertThat(other.size()).as(command).isEqualTo(records);
        }
    }

    private void assertEveryCommandIsRefused() throws IOException {
        Path bucket = Files.createDirectory(directory.resolve("bucket"));
        assertRefused(
                "migrate --dry-run",
                "migrate --import-only",
                "migrate --yes --wait 0s",
                "rollback --dry-run",
                "rollback --yes --wait 0s",
                "init",
                "repair --yes --wait 0s --no-bucket-check --retire *",
                "clean --plan " + directory.resolve("plan") + " --bucket " + bucket,
                "state forget-broker " + Shell.CLUSTER + " 4 --yes");
    }

    @ParameterizedTest
    @EnumSource(ClusterState.class)
    void aClusterWithTieredSegmentsOfItsOwnIsRefusedInEveryState(ClusterState state) throws IOException {
        migrate().exits(0);
        move(state);
        tierInOther();

        assertEveryCommandIsRefused();
    }

    /** On DynamoDB, for example, a step is pending whenever the table's deletion protection is off. */
    @Test
    void initRefusesEvenIfAStepOfTheSchemaIsPending() {
        migrate().exits(0);
        tierInOther();
        shell.provider.schemaVersion = 1;

        assertRefused("init");
    }

    /** The login may not be allowed to read it, and that failure would hide the refusal. */
    @Test
    void aDryRunDoesNotReadTheOtherClustersMetadataTopic() {
        migrate().exits(0);
        tierInOther();
        other.hidden.add("payments");
        other.registered = new TreeMap<>(Map.of(0, true));
        other.replicas = List.of(0);

        assertRefused("migrate --dry-run");
        assertThat(other.polled.get()).isZero();
    }

    @Test
    void aPausedCatalogueIsNotVerifiedWithTheOtherCluster() {
        migrate().exits(0);
        move(ClusterState.RECOVERING);
        tierInOther();

        assertRefused("state set " + Shell.CLUSTER + " ready --yes --note x --accept-data-loss " + Shell.CLUSTER);
    }

    @Test
    void aProductionThatBeganWithInitIsRecognisedByItsSegments() throws IOException {
        initProduction();
        tier();
        tierInOther();

        assertEveryCommandIsRefused();
    }

    /** The other cluster looks as if somebody had run {@code init} on it by mistake. */
    @Test
    void aProductionThatHasTieredNothingIsRecognisedByItsHeartbeats() throws IOException {
        initProduction();
        tierInOther();
        other.settings.put(
                1, Map.of(BrokerInstructions.CLASS_NAME, TopicBasedRemoteLogMetadataManager.class.getName()));

        assertThat(now().condition()).isEqualTo(CatalogueCondition.REGISTERED_AS_NEW);
        assertEveryCommandIsRefused();
    }

    @Test
    void brokersWithOtherIdsAreRecognisedEvenByALoginThatSeesOnlySomeTopics() throws IOException {
        initProduction();
        tierInOther();
        other.registered = new TreeMap<>(Map.of(0, true));
        other.replicas = List.of(0);
        other.hidden.add("payments");

        assertEveryCommandIsRefused();
    }

    @Test
    void aClusterWhoseSegmentsHaveExpiredIsRecognisedByItsMetadataTopic() throws IOException {
        migrate().exits(0);
        writeMetadataInOther();

        assertEveryCommandIsRefused();
    }

    @Test
    void anotherMetadataTopicThatCannotBeReadIsNotTakenForAReplacement() {
        migrate().exits(0);
        writeMetadataInOther();
        other.metadataLeader = null;

        assertRefused(
                "migrate --dry-run",
                "migrate --yes --wait 0s",
                "rollback --yes --wait 0s",
                "repair --yes --wait 0s --no-bucket-check --retire *",
                "state forget-broker " + Shell.CLUSTER + " 4 --yes");
    }

    @Test
    void aClusterThatHasTieredNothingIsRecognisedByItsRefusedBroker() throws IOException {
        migrate().exits(0);
        shell.store().initCatalogueId(Shell.CLUSTER, "catalogue");
        shell.store().putRegistration(Shell.CLUSTER, 1, Shell.refusing(Shell.NOW, "another process is running"));

        assertEveryCommandIsRefused();
    }

    /** The clusters have the same topics, so only the metadata topic differs. */
    @ParameterizedTest
    @EnumSource(names = {"IMPORTING", "DRAINING_TO_READY", "READY", "DRAINING_TO_BRIDGED", "BRIDGED"})
    void aMetadataTopicThatWasNeverImportedGetsNoMarker(ClusterState state) {
        migrate().exits(0);
        move(state);
        other.topics.putAll(production.topics);
        writeMetadataInOther();

        assertRefused("migrate --dry-run", "migrate --yes", "rollback --dry-run");
        if (state == ClusterState.READY) {
            assertThat(shell.runConfigured("repair --yes --wait 0s" + BROKERS)
                            .exits(1)
                            .err())
                    .contains(SHARED);
            assertThat(marked()).isEmpty();
        }
        if (state == ClusterState.READY || state == ClusterState.DRAINING_TO_BRIDGED) {
            assertRefused("rollback --yes");
        }
    }

    @Test
    void noRowIsRetiredWhileACopyOfABrokerIsRefused() {
        migrate().exits(0);
        other.topics.putAll(production.topics);
        other.topics.remove(history.partitions().get(0).topicId());
        shell.store().initCatalogueId(Shell.CLUSTER, "catalogue");
        shell.store().putRegistration(Shell.CLUSTER, 1, Shell.refusing(Shell.NOW, "another process is running"));

        assertRefused("repair --retire *", "repair --yes --retire *");
    }

    @Test
    void aClusterThatHasLostItsDisksGetsTheMarkerAndRetiresItsRows() {
        migrate().exits(0);
        shell.brokers = other;

        migrate("--metadata-topic-partitions", "3").exits(0);
        migrate().exits(0);
        shell.runConfigured("repair --yes --age 0s --retire * --trust-bucket" + BROKERS)
                .exits(0);

        assertThat(marked()).hasSize(3);
        assertThat(partitions()).allMatch(partition -> partition.liveSegments() == 0);
    }

    /** The way out that docs/guides/lifecycle.md gives a cluster that came back with Kafka's own manager. */
    @Test
    void aClusterThatHasLostItsDisksCanBeginAgainInAnEmptyDatabase() throws IOException {
        Path bucket = Files.createDirectory(directory.resolve("bucket"));
        shell.brokers = other;
        writeMetadataInOther();

        shell.runConfigured("upgrade-schema").exits(0);
        shell.runConfigured("repair --yes --trust-bucket --bucket " + bucket + BROKERS)
                .exits(0);

        assertThat(now().state()).isEqualTo(ClusterState.READY);
        assertThat(marked()).hasSize(3);
    }

    @Test
    void aTopicThatWasReplacedOutlastsAnInterruptedRollback() {
        migrate().exits(0);
        other.topics.putAll(production.topics);
        shell.brokers = other;
        migrate("--metadata-topic-partitions", "3").exits(0);
        // As if the export had reached every partition.
        for (int partition = 0; partition < 3; partition++) {
            other.write(partition, new byte[] {1});
        }

        migrate().exits(0);
        rollback().exits(0);

        assertThat(now().state()).isEqualTo(ClusterState.BRIDGED);
    }
}

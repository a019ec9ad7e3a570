package dev.shelfmark.plugin.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.Plugins;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Safeguard;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a whole plugin does with the directories that it is given. */
class BrokerDisksTest {

    private static final Duration SOON = Duration.ofSeconds(30);
    private static final String JOURNAL = "shelfmark-journal";

    private final String cluster = UUID.randomUUID().toString();
    private final SwitchableProvider.Server server = SwitchableProvider.server(cluster);
    private final TopicIdPartition partition = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");

    @AutoClose
    private final CatalogueRemoteLogMetadataManager broker = Plugins.probing(() -> TopicProbe.Result.STARTABLE);

    @TempDir
    Path disks;

    @BeforeEach
    void createLogDirectoriesAndCluster() throws IOException {
        for (String name : new String[] {"first", "second"}) {
            Path logs = Files.createDirectory(disks.resolve(name));
            Files.writeString(logs.resolve("meta.properties"), "node.id=1");
            Files.createFile(logs.resolve("recovery-point-offset-checkpoint"));
        }
        server.database.putCluster(new ClusterRecord(cluster, ClusterState.READY, 1, Instant.EPOCH, "test", ""));
    }

    private void start(String stateDirectory) {
        broker.configure(Map.of(
                "store",
                "switchable",
                "switchable.server",
                cluster,
                "cluster.id",
                cluster,
                "broker.id",
                1,
                "log.dir",
                disks.resolve("first").toString(),
                "state.directory",
                disks.resolve(stateDirectory).toString(),
                "cluster.state.poll.ms",
                "100"));
        Awaitility.await().atMost(SOON).until(() -> broker.isReady(partition));
    }

    private void awaitJournalIn(String directory) {
        Awaitility.await()
                .atMost(SOON)
                .until(() -> Files.exists(disks.resolve(directory).resolve(JOURNAL)));
    }

    @Test
    void aMissingStateDirectoryIsCreated() {
        start("shelfmark/state");

        awaitJournalIn("shelfmark/state");
    }

    @ParameterizedTest
    @ValueSource(strings = {"first/state", "second/shelfmark/state", "link/state", "first/../second/state"})
    void aStateDirectoryInsideALogDirectoryIsRefused(String inside) throws IOException {
        Files.createSymbolicLink(disks.resolve("link"), disks.resolve("second"));

        assertThatThrownBy(() -> start(inside))
                .isInstanceOf(ConfigException.class)
                .hasMessageContainingAll("state.directory", "is inside the log directory");
        assertThat(disks.resolve(inside)).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"second", "second/.", "first/../beside"})
    void aLogDirectoryItselfOrItsNeighbourMayBeTheStateDirectory(String allowed) {
        start(allowed);

        awaitJournalIn(allowed);
    }

    @Test
    void aStateDirectoryThatCannotBeCreatedIsTriedAgainEvenWhileTheDatabaseIsDown() throws IOException {
        Path obstacle = Files.createFile(disks.resolve("shelfmark"));
        start("shelfmark/state");
        Awaitility.await().atMost(SOON).until(() -> reasonsFor(Safeguard.JOURNAL), why -> why.contains(JOURNAL));
        server.down = true;

        Files.delete(obstacle);

        awaitJournalIn("shelfmark/state");
        server.down = false;
        Awaitility.await().atMost(SOON).until(() -> reasonsFor(Safeguard.JOURNAL), String::isEmpty);
    }

    /** A link to itself stands in for missing permissions, which do not stop a test that runs as root. */
    @Test
    void aJournalThatCouldNotBeReachedAtTheStartIsNotReplaced() throws IOException {
        Path volume = Files.createSymbolicLink(disks.resolve("volume"), disks.resolve("volume"));
        Path earlier = Files.createDirectories(disks.resolve("earlier/state"));
        Files.writeString(earlier.resolve(JOURNAL), "of the last process");
        start("volume/state");
        Awaitility.await().atMost(SOON).until(() -> reasonsFor(Safeguard.JOURNAL), why -> why.contains(JOURNAL));

        Path corrected = Files.createSymbolicLink(disks.resolve("corrected"), earlier.getParent());
        Files.move(corrected, volume, StandardCopyOption.ATOMIC_MOVE);

        Awaitility.await().atMost(SOON).until(() -> reasonsFor(Safeguard.JOURNAL), why -> why.contains("restart"));
        Awaitility.await().atMost(SOON).until(() -> reasonsFor(Safeguard.CHECKPOINT), String::isEmpty);
        assertThat(earlier.resolve(JOURNAL)).hasContent("of the last process");
    }

    @Test
    void aKnownBrokerWithoutItsFilesGetsANote() {
        try (CatalogueStore store = new InMemoryCatalogueStore(server.database, Retention.NONE, StoreListener.NONE)) {
            store.initCatalogueId(cluster, "catalogue");
            store.putBrokerRecord(cluster, new BrokerRecord(1, 5, BrokerStatus.of("catalogue")));
        }

        start("empty");

        Awaitility.await()
                .atMost(SOON)
                .until(() -> reasonsFor(Safeguard.PERSISTENT_STATE), why -> why.contains("survives a restart"));
    }

    @Test
    void aPartitionWhoseFolderIsNotFoundIsServedAndReportedUntilItIsStopped() throws Exception {
        start("first");
        broker.onPartitionLeadershipChanges(Set.of(partition), Set.of());

        assertThat(broker.highestOffsetForEpoch(partition, 0)).isEmpty();

        Awaitility.await()
                .atMost(SOON)
                .until(() -> reasonsFor(Safeguard.LOG_COMPARISON), why -> why.contains("orders-0"));
        broker.onStopPartitions(Set.of(partition));
        Awaitility.await().atMost(SOON).until(() -> reasonsFor(Safeguard.LOG_COMPARISON), String::isEmpty);
    }

    private String reasonsFor(Safeguard safeguard) {
        return server.database.heartbeats(cluster).stream()
                .map(beat -> beat.safeguardsOff().getOrDefault(safeguard, ""))
                .collect(Collectors.joining());
    }
}

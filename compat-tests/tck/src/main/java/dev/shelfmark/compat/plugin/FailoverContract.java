package dev.shelfmark.compat.plugin;

import static org.apache.kafka.common.utils.Utils.toList;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.harness.StoreHarness;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real database loses commits, unnoticed, as behind a pooler or after the restore of a backup. */
@DisplayName("Failovers: a broker refuses a partition that lacks acknowledged writes, and replays them when it leads")
public abstract class FailoverContract extends PluginContract {

    private static final Duration SOON = SLACK.multipliedBy(2);
    private static final String JOURNAL = "shelfmark-journal";

    private Path disks;
    private StoreHarness promoted;
    private LaggingStandby standby;

    @BeforeEach
    final void startStandby(@TempDir Path directory) {
        disks = directory;
        promoted = closeLater(another());
        setState(promoted, cluster, ClusterState.READY, 1);
        standby = new LaggingStandby(harness(), promoted);
    }

    private Path diskOf(int brokerId) throws IOException {
        return Files.createDirectories(disks.resolve("broker-" + brokerId));
    }

    private CatalogueRemoteLogMetadataManager startOnItsDisk(int brokerId) throws IOException {
        Map<String, String> settings = new HashMap<>(NO_STALENESS);
        settings.put("log.dir", diskOf(brokerId).toString());
        return start(standby::open, brokerId, settings);
    }

    private CatalogueRemoteLogMetadataManager leader(int brokerId) throws IOException {
        CatalogueRemoteLogMetadataManager manager = awaitReady(startOnItsDisk(brokerId));
        manager.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        return manager;
    }

    private CatalogueRemoteLogMetadataManager follower(int brokerId) throws IOException {
        CatalogueRemoteLogMetadataManager manager = awaitReady(startOnItsDisk(brokerId));
        manager.onPartitionLeadershipChanges(Set.of(), Set.of(orders));
        return manager;
    }

    /** Until its replay, the leader may refuse, but its first answer must be right. */
    private List<RemoteLogSegmentMetadata> firstList(CatalogueRemoteLogMetadataManager leader) {
        return Awaitility.await("the leader answers")
                .atMost(SOON)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsInstanceOf(RetriableException.class)
                .until(() -> toList(leader.listRemoteLogSegments(orders, 0)), unused -> true);
    }

    private PartitionSummary promotedSummary() {
        return closeLater(promoted.open(Retention.NONE, StoreListener.NONE))
                .read(KafkaMapping.key(cluster, orders), new Selection.SummaryOnly(), unused -> {});
    }

    @Test
    @DisplayName(
            "A broker that stops together with the database replays its uploads at its next start, value for value")
    void replaysAtTheNextStart() throws Exception {
        CatalogueRemoteLogMetadataManager leader = leader(1);
        RemoteLogSegmentMetadata kept = copy(leader, started(orders, 0, 9));
        RemoteLogSegmentMetadata onlyFinishLost = started(orders, 10, 19);
        done(leader.addRemoteLogSegmentMetadata(onlyFinishLost));
        standby.stopReplication();
        RemoteLogSegmentMetadataUpdate finish = new RemoteLogSegmentMetadataUpdate(
                onlyFinishLost.remoteLogSegmentId(),
                17,
                Optional.of(new RemoteLogSegmentMetadata.CustomMetadata(new byte[] {0, ' ', '\n', -1})),
                COPY_SEGMENT_FINISHED,
                1);
        done(leader.updateRemoteLogSegmentMetadata(finish));
        RemoteLogSegmentMetadata lost = copy(
                leader,
                new RemoteLogSegmentMetadata(
                        RemoteLogSegmentId.generateNew(orders),
                        20,
                        29,
                        -1,
                        1,
                        18,
                        4_096,
                        Map.of(0, 20L, 2, 25L, 3, 25L),
                        true));
        leader.close();
        standby.promote();

        assertThat(firstList(leader(1))).containsExactly(kept, onlyFinishLost.createWithUpdates(finish), lost);
        assertThat(promotedSummary().highestOffsets()).containsEntry(0, 24L).containsEntry(3, 29L);
    }

    @Test
    @DisplayName("A follower that is behind answers what it can, changes nothing, and replays once it leads")
    void followerTakesOver() throws Exception {
        CatalogueRemoteLogMetadataManager leader = leader(1);
        CatalogueRemoteLogMetadataManager follower = follower(2);
        RemoteLogSegmentMetadata kept = copy(leader, started(orders, 0, 9));
        assertThat(follower.highestOffsetForEpoch(orders, 0)).contains(9L);
        standby.stopReplication();
        RemoteLogSegmentMetadata lost = copy(leader, started(orders, 10, 19));
        assertThat(follower.highestOffsetForEpoch(orders, 0)).contains(19L);
        leader.close();
        standby.promote();

        assertThat(follower.isReady(orders)).isTrue();
        assertThat(follower.highestOffsetForEpoch(orders, 0)).contains(9L);
        assertThat(follower.remoteLogSegmentMetadata(orders, 0, 5)).contains(kept);
        assertThatThrownBy(() -> follower.remoteLogSegmentMetadata(orders, 0, 15))
                .isInstanceOf(RetriableException.class)
                .hasMessageContaining(
                        "its highest offset in each leader epoch is {0=9}, but this broker has seen {0=19}");
        assertThatThrownBy(() -> follower.nextSegmentWithTxnIndex(orders, 0, 15))
                .isInstanceOf(RetriableException.class);
        assertThat(follower.addRemoteLogSegmentMetadata(started(orders, 20, 29)))
                .failsWithin(SOON);
        assertThat(promotedSummary().version()).isEqualTo(2);

        follower.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        assertThat(firstList(follower)).containsExactly(kept, lost);
    }

    @Test
    @DisplayName("Another leader's commits that reach the lost version again hide nothing")
    void reusedVersionHidesNoLoss() throws Exception {
        CatalogueRemoteLogMetadataManager first = leader(1);
        copy(first, started(orders, 0, 9));
        standby.stopReplication();
        RemoteLogSegmentMetadata lost = copy(first, started(orders, 10, 19));
        assertThat(firstList(first)).hasSize(2);
        first.onPartitionLeadershipChanges(Set.of(), Set.of(orders));
        standby.promote();
        CatalogueRemoteLogMetadataManager second = leader(2);
        RemoteLogSegmentMetadata failed = started(orders, 10, 19);
        done(second.addRemoteLogSegmentMetadata(failed));
        done(second.updateRemoteLogSegmentMetadata(update(failed, DELETE_SEGMENT_STARTED)));
        assertThat(promotedSummary().version()).isEqualTo(4);

        first.onPartitionLeadershipChanges(Set.of(orders), Set.of());

        assertThat(firstList(first)).contains(lost);
        assertThat(promotedSummary().highestOffsets()).containsEntry(0, 19L);
    }

    @Test
    @DisplayName("A replica's first lookup is journalled, and a consumer's is not")
    void lookups() throws Exception {
        CatalogueRemoteLogMetadataManager follower = follower(2);
        standby.stopReplication();
        RemoteLogSegmentMetadata lost = copy(leader(1), started(orders, 0, 9));

        assertThat(onThread("remote-log-reader-0", () -> lookUpPatiently(follower)))
                .contains(lost);
        assertThat(diskOf(2).resolve(JOURNAL))
                .content()
                .doesNotContain(orders.topicId().toString());
        assertThat(onThread("ReplicaFetcherThread-0-1", () -> lookUpPatiently(follower)))
                .contains(lost);
        assertThat(diskOf(2).resolve(JOURNAL))
                .content()
                .contains(lost.remoteLogSegmentId().id().toString());
    }

    /** These threads wait only half a second for the store, which a busy machine exceeds. */
    private Optional<RemoteLogSegmentMetadata> lookUpPatiently(CatalogueRemoteLogMetadataManager manager) {
        return Awaitility.await()
                .atMost(SOON)
                .pollInSameThread()
                .ignoreExceptionsInstanceOf(RetriableException.class)
                .until(() -> manager.remoteLogSegmentMetadata(orders, 0, 5), unused -> true);
    }

    @Test
    @DisplayName("A leader that cannot replay quarantines that partition alone, until a repair begins a new generation")
    void quarantine() throws Exception {
        CatalogueRemoteLogMetadataManager before = leader(1);
        TopicIdPartition whole = anotherPartition();
        copy(before, started(whole, 0, 9));
        standby.stopReplication();
        copy(before, started(orders, 0, 9));
        copy(before, started(orders, 10, 19));
        before.close();
        standby.promote();
        Path journal = diskOf(1).resolve(JOURNAL);
        Files.write(
                journal,
                Files.readAllLines(journal).stream()
                        .filter(line -> !line.contains(",0,9,"))
                        .toList());

        CatalogueRemoteLogMetadataManager leader = leader(1);
        assertThatThrownBy(() -> leader.highestOffsetForEpoch(orders, 0)).isInstanceOf(RetriableException.class);
        StoreAdministration administration = closeLater(promoted.administration());
        QuarantinedPartition named = Awaitility.await("the command can see it")
                .atMost(SOON)
                .until(
                        () -> administration
                                .coordination(cluster)
                                .orElseThrow()
                                .statusOf(1)
                                .quarantine()
                                .partitions(),
                        all -> all.size() == 1)
                .get(0);
        assertThat(named.key()).isEqualTo(KafkaMapping.key(cluster, orders));
        assertThat(leader.isReady(orders)).isFalse();
        assertReadsRetriable(leader, orders, "run 'shelfmark repair'");
        assertThat(promotedSummary()).as("no row is replayed above the hole").isEqualTo(PartitionSummary.NEW);
        assertThat(leader.remoteLogSegmentMetadata(whole, 0, 5)).isPresent();

        PartitionSummary repaired = PartitionSummary.NEW.with(named.quarantine().requiredVersion(), new TreeMap<>());
        closeLater(promoted.open(Retention.NONE, StoreListener.NONE))
                .commit(KafkaMapping.key(cluster, orders), new PartitionCommit(0, repaired, List.of(), List.of()));
        Awaitility.await("the quarantine ends").atMost(SOON).until(() -> leader.isReady(orders));
        copy(leader, started(orders, 0, 4));
    }

    @Test
    @DisplayName("Kafka's own files reveal a lost upload that an outdated journal does not know")
    void outdatedJournal() throws Exception {
        CatalogueRemoteLogMetadataManager before = leader(1);
        copy(before, started(orders, 0, 9));
        byte[] outdated = Files.readAllBytes(diskOf(1).resolve(JOURNAL));
        standby.stopReplication();
        copy(before, started(orders, 10, 19));
        before.close();
        standby.promote();
        Files.write(diskOf(1).resolve(JOURNAL), outdated);
        Path log =
                Files.createDirectory(diskOf(1).resolve(orders.topicPartition().toString()));
        Files.write(log.resolve("partition.metadata"), List.of("version: 0", "topic_id: " + orders.topicId()));
        Files.write(log.resolve("leader-epoch-checkpoint"), List.of("0", "1", "0 0"));
        Files.createFile(log.resolve("00000000000000000020.log"));

        // A consumer's lookup may come before Kafka has announced the partition.
        CatalogueRemoteLogMetadataManager restarted = awaitReady(startOnItsDisk(1));

        Awaitility.await()
                .atMost(SOON)
                .untilAsserted(() -> assertThatThrownBy(() -> restarted.remoteLogSegmentMetadata(orders, 0, 15))
                        .isInstanceOf(RetriableException.class)
                        .hasMessageContaining(
                                "its highest offset in each leader epoch is {0=9}, but this broker has seen {0=19}"));
    }

    @Test
    @DisplayName("A broker replays its deletion of a whole partition, although it no longer has the partition")
    void lostDeletion() throws Exception {
        CatalogueRemoteLogMetadataManager leader = leader(1);
        RemoteLogSegmentMetadata segment = copy(leader, started(orders, 0, 9));
        standby.stopReplication();
        for (RemoteLogSegmentState state : List.of(DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED)) {
            done(onThread(
                    "kafka-1-metadata-loader-event-handler",
                    () -> leader.updateRemoteLogSegmentMetadata(update(segment, state))));
        }
        leader.onStopPartitions(Set.of(orders));
        leader.close();
        standby.promote();
        assertThat(promotedSummary().liveSegments()).isOne();

        startOnItsDisk(1);

        Awaitility.await("the offsets are withdrawn")
                .atMost(SOON)
                .until(() -> promotedSummary().highestOffsets().isEmpty());
        assertThat(promotedSummary().liveSegments()).isZero();
    }

    @Test
    @DisplayName("Another broker's journal keeps the plugin closed until it is removed")
    void journalOfAnotherBroker() throws Exception {
        leader(1).close();
        Path copied = Files.copy(diskOf(1).resolve(JOURNAL), diskOf(2).resolve(JOURNAL));

        CatalogueRemoteLogMetadataManager other = startOnItsDisk(2);

        Awaitility.await()
                .atMost(SOON)
                .untilAsserted(() -> assertReadsRetriable(
                        other,
                        orders,
                        "it belongs to broker 1 in cluster " + cluster + ", so it was copied from elsewhere"));
        Files.delete(copied);
        awaitReady(other);
    }
}

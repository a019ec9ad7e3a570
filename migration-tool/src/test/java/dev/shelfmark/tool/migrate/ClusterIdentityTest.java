package dev.shelfmark.tool.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.server.log.remote.storage.RemoteLogManagerConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Three brokers work with a catalogue of three partitions. Whichever of them gives a second cluster away, it is noticed. */
final class ClusterIdentityTest {
    private static final String MANAGER = RemoteLogManagerConfig.REMOTE_LOG_METADATA_MANAGER_CLASS_NAME_PROP;
    private static final List<Integer> THREE = List.of(1, 2, 3);
    private static final Instant EXPIRED = Shell.NOW.minus(ClusterStatus.SILENCE);

    private final InMemoryCatalogueStore.Database database =
            new InMemoryCatalogueStore.Database(Clock.fixed(Shell.NOW, ZoneOffset.UTC));
    private final CatalogueStore store = new InMemoryCatalogueStore(database, Retention.NONE, StoreListener.NONE);
    private final MemoryBrokers kafka = new MemoryBrokers(Shell.CLUSTER, 3);
    private final ClusterIdentity identity = new ClusterIdentity(store, kafka);

    ClusterIdentityTest() {
        database.putCluster(new ClusterRecord(Shell.CLUSTER, ClusterState.READY, 1, Shell.NOW, "ada", ""));
        store.initCatalogueId(Shell.CLUSTER, "catalogue");
        kafka.registered = new TreeMap<>();
        kafka.replicas = List.of();
        for (int id : THREE) {
            kafka.registered.put(id, true);
            kafka.settings.put(id, Map.of(MANAGER, "dev.shelfmark.CatalogueRemoteLogMetadataManager"));
            store.putRegistration(Shell.CLUSTER, id, BrokerRegistration.running("original-" + id, ""));
            beat(id, "original-" + id, Shell.NOW);
        }
    }

    private void beat(int id, String process, Instant at) {
        store.heartbeat(new BrokerHeartbeat(
                Shell.CLUSTER,
                id,
                process,
                1,
                BrokerHeartbeat.Mode.CATALOGUE,
                "1.0",
                ClusterState.READY,
                1,
                Duration.ofMinutes(1),
                at,
                ""));
    }

    private void pause(int id, String process, Refusal.Kind kind, Instant at) {
        ProcessRefusal notice = new ProcessRefusal(process, at, new Refusal(kind, "catalogue", Set.of(), "paused"));
        store.putRegistration(
                Shell.CLUSTER,
                id,
                BrokerRegistration.running("original-" + id, "").withRefusal(notice));
    }

    private Optional<String> sign() {
        return identity.signOfSecondCluster(Shell.NOW);
    }

    private static PartitionKey partitionOfTopic(int topic) {
        return new PartitionKey(Shell.CLUSTER, new UUID(topic, topic), 0);
    }

    /** The topics are listed in the order of their numbers, and only one of them has a live segment. */
    private void fillCatalogue(int topicWithSegment) {
        for (int topic : THREE) {
            SegmentState state = topic == topicWithSegment
                    ? SegmentState.COPY_SEGMENT_FINISHED
                    : SegmentState.DELETE_SEGMENT_FINISHED;
            new AuditFixture(store, partitionOfTopic(topic), "topic-" + topic)
                    .put(AuditFixture.segment(state, 0, 99, Map.of(0, 0L), Duration.ofDays(1)));
        }
    }

    private void tierInKafka(Uuid topicId) {
        kafka.topics.put(topicId, MemoryBrokers.tiered("orders"));
        kafka.localStarts.put(new TopicIdPartition(topicId, 0, "orders"), 100L);
    }

    @Test
    void oneClusterLeavesNoSign() {
        assertThat(sign()).isEmpty();
        assertThat(identity.whyCopyMayGoUnnoticed(Shell.NOW)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"1, OLDER_DISKS", "2, DUPLICATE_BROKER", "3, FOREIGN_PROCESS"})
    void aPausedCopyOfAnyBrokerIsNamed(int id, Refusal.Kind kind) {
        pause(id, "copy", kind, EXPIRED.plusSeconds(1));

        assertThat(sign().orElseThrow()).contains("process copy", "broker " + id, "process original-" + id);
    }

    /** During a rollback a paused process writes heartbeats too, so the broker's last one may be the copy's. */
    @Test
    void aCopyCannotHideBehindItsOwnHeartbeat() {
        pause(2, "copy", Refusal.Kind.OLDER_DISKS, Shell.NOW);
        beat(2, "copy", Shell.NOW);

        assertThat(sign()).isPresent();
    }

    @Test
    void aPauseWithAnotherCauseOrWithoutARunningRivalIsNoSign() {
        pause(1, "restarted", Refusal.Kind.MOVED_ALONE, Shell.NOW);
        pause(2, "original-2", Refusal.Kind.DUPLICATE_BROKER, Shell.NOW);
        pause(3, "copy", Refusal.Kind.OLDER_DISKS, EXPIRED);
        assertThat(sign()).isEmpty();

        pause(3, "restored", Refusal.Kind.OLDER_DISKS, Shell.NOW);
        beat(3, "original-3", EXPIRED);
        assertThat(sign()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void anyBrokerThatKafkaDoesNotKnowIsNamedUntilItsHeartbeatExpires(int id) {
        kafka.registered.remove(id);
        assertThat(sign().orElseThrow()).contains("process original-" + id, "no such broker");

        beat(id, "original-" + id, EXPIRED);
        assertThat(sign()).isEmpty();
    }

    /** Kafka 3.9 does not list such a broker. */
    @Test
    void aBrokerThatIsDownIsKnownByItsReplicas() {
        tierInKafka(Uuid.randomUuid());
        kafka.replicas = THREE;
        kafka.registered.remove(2);

        assertThat(sign()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void anyBrokerThatRunsWithoutThePluginHereIsNamed(int id) {
        kafka.settings.put(id, Map.of(MANAGER, RemoteLogManagerConfig.DEFAULT_REMOTE_LOG_METADATA_MANAGER_CLASS_NAME));

        assertThat(sign().orElseThrow()).contains("process original-" + id, "without the plugin");
    }

    @Test
    void settingsThatCannotBeReadAreMentioned() {
        kafka.settings.remove(2);

        assertThat(sign()).isEmpty();
        assertThat(identity.whyCopyMayGoUnnoticed(Shell.NOW)).isPresent();
    }

    @Test
    void aProcessCannotForgeALineOfTheRefusal() {
        pause(1, "copy\nnext: run this", Refusal.Kind.OLDER_DISKS, Shell.NOW);

        assertThat(sign().orElseThrow()).hasLineCount(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aSegmentInAnyPartitionTellsTheCatalogueFromAnotherTieredCluster(int topicWithSegment) {
        fillCatalogue(topicWithSegment);
        tierInKafka(Uuid.randomUuid());

        assertThat(identity.whyOtherCluster(Shell.NOW).orElseThrow()).endsWith("both have tiered segments");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void anySharedTopicIsEnough(int sharedTopic) {
        fillCatalogue(2);
        tierInKafka(KafkaMapping.uuid(partitionOfTopic(sharedTopic).topicId()));

        assertThat(identity.whyOtherCluster(Shell.NOW)).isEmpty();
    }

    @Test
    void aCatalogueWhoseSegmentsAreAllDeletedMayBelongToAClusterWithNewTopics() {
        fillCatalogue(0);
        tierInKafka(Uuid.randomUuid());

        assertThat(identity.whyOtherCluster(Shell.NOW)).isEmpty();
    }

    @Test
    void aBrokerThatHasNeverFollowedTheCatalogueDoesNotMakeThisAnotherCluster() {
        store.heartbeat(new BrokerHeartbeat(
                Shell.CLUSTER,
                9,
                "stray",
                1,
                BrokerHeartbeat.Mode.CATALOGUE,
                "1.0",
                null,
                0,
                Duration.ofMinutes(1),
                Shell.NOW,
                ""));
        assertThat(identity.whyOtherCluster(Shell.NOW)).isEmpty();

        beat(9, "stray", Shell.NOW);
        assertThat(identity.whyOtherCluster(Shell.NOW).orElseThrow()).contains("broker 9");
    }

    @Test
    void aMetadataTopicWithoutALeaderProvesNothingIfNoTopicWasImported() {
        kafka.write(0, new byte[1]);
        kafka.metadataLeader = null;

        assertThat(identity.whyOtherCluster(Shell.NOW)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"READ", "DESCRIBE_CONFIGS"})
    void aMetadataTopicThatTheLoginMayNotExamineProvesNothing(AclOperation denied) {
        try (BulkLoader loader = ((LoadClaim.Granted) store.administration()
                        .claimLoad(Shell.CLUSTER, ClusterState.READY, "ada", Duration.ofMinutes(1)))
                .loader()) {
            loader.setPosition(
                    0, new BulkLoader.ImportPosition(Uuid.randomUuid().toString(), 1));
        }
        kafka.write(0, new byte[1]);
        assertThat(identity.whyOtherCluster(Shell.NOW).orElseThrow()).contains("imported from a topic with another id");

        kafka.denied.add(denied);

        assertThat(identity.whyOtherCluster(Shell.NOW)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void oneBrokerThatDoesNotShowItsSettingsDoesNotHideACopyWithoutThePlugin(int silent) {
        THREE.forEach(id -> kafka.settings.put(
                id, Map.of(MANAGER, RemoteLogManagerConfig.DEFAULT_REMOTE_LOG_METADATA_MANAGER_CLASS_NAME)));
        kafka.settings.remove(silent);

        assertThat(identity.signThatOnlyOthersUseTheCatalogue(Shell.NOW)).isPresent();
    }

    @Test
    void aForgottenCopyDoesNotLookLikeTheOnlyUserToALoginThatSeesNoSettings() {
        beat(9, "copy", Shell.NOW);
        kafka.settings.clear();

        assertThat(sign()).isPresent();
        assertThat(identity.signThatOnlyOthersUseTheCatalogue(Shell.NOW)).isEmpty();
    }
}

package dev.shelfmark.tool.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.Tampering;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Production runs on the catalogue, and so does a second cluster that shares topics with it, such as a copy of its disks.
 * {@link SharedIdTest} has the clusters that share none.
 */
class CopiedClusterTest extends MigratingCluster {
    private static final String BROKERS = " --bootstrap-server broker:9092";
    private static final String CATALOGUE = "catalogue";
    private static final String ORIGINAL = "start";
    private static final String COPY = "77@staging";
    private static final Map<String, String> KAFKAS_OWN_MANAGER =
            Map.of(BrokerInstructions.CLASS_NAME, TopicBasedRemoteLogMetadataManager.class.getName());
    private static final String RETIRE = "repair --yes --wait 0s --no-bucket-check --retire *";
    private static final List<String> GUARDED_COMMANDS = List.of(
            "init",
            "migrate --dry-run",
            "migrate --import-only",
            "migrate --yes --wait 0s",
            "rollback --dry-run",
            "rollback --yes --wait 0s",
            "rollback --yes --wait 0s --absent 1,2,3",
            "repair --retire *",
            RETIRE);

    /** What the second cluster is, and which process the refusal must name. */
    enum Pair {
        OLDER_DISKS(COPY, test -> test.pauseCopy(Refusal.Kind.OLDER_DISKS)),
        SAME_DISKS(COPY, test -> test.pauseCopy(Refusal.Kind.DUPLICATE_BROKER)),
        DISKS_FROM_BEFORE_A_RECOVERY(COPY, test -> test.pauseCopy(Refusal.Kind.FOREIGN_PROCESS)),
        WITHOUT_THE_PLUGIN(ORIGINAL, CopiedClusterTest::startCopyWithoutThePlugin),
        OTHER_BROKER_THAT_HAS_TIERED(ORIGINAL, CopiedClusterTest::tierOnOtherBroker),
        OTHER_BROKER_WITH_A_QUARANTINE(ORIGINAL, CopiedClusterTest::quarantineOnOtherBroker);

        private final String process;

        @SuppressWarnings("ImmutableEnumChecker")
        private final Consumer<CopiedClusterTest> start;

        Pair(String process, Consumer<CopiedClusterTest> start) {
            this.process = process;
            this.start = start;
        }
    }

    private final TopicIdPartition ofOther = new TopicIdPartition(Uuid.randomUuid(), 0, "staging");

    CopiedClusterTest(@TempDir Path directory) throws IOException {
        super(directory);
        brokers.time = Shell.NOW;
        for (int id = 1; id <= 3; id++) {
            shell.brokers.settings.put(
                    id, Map.of(BrokerInstructions.CLASS_NAME, "dev.shelfmark.CatalogueRemoteLogMetadataManager"));
        }
    }

    @BeforeEach
    void migrateProduction() {
        migrate().exits(0);
        shell.store().initCatalogueId(Shell.CLUSTER, CATALOGUE);
    }

    /** To the command, a copy of the disks is the same Kafka as the original. */
    private void pauseCopy(Refusal.Kind kind) {
        ProcessRefusal notice = new ProcessRefusal(COPY, Shell.NOW, new Refusal(kind, CATALOGUE, Set.of(), "paused"));
        shell.store()
                .putRegistration(
                        Shell.CLUSTER,
                        2,
                        BrokerRegistration.running(ORIGINAL, "").withRefusal(notice));
    }

    private void startCopyWithoutThePlugin() {
        shell.brokers.settings.put(3, KAFKAS_OWN_MANAGER);
    }

    private void startOtherBroker() {
        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 3);
        shell.brokers.registered = new TreeMap<>(Map.of(9, true));
        shell.brokers.replicas = List.of(9);
        shell.brokers.leader = 9;
        shell.brokers.topics.put(ofOther.topicId(), MemoryBrokers.tiered(ofOther.topic()));
        shell.brokers.localStarts.put(ofOther, 100L);
        beatAsOtherBroker();
    }

    private void beatAsOtherBroker() {
        shell.store()
                .heartbeat(new BrokerHeartbeat(
                        Shell.CLUSTER,
                        9,
                        COPY,
                        1,
                        BrokerHeartbeat.Mode.CATALOGUE,
                        "1.0",
                        now().state(),
                        now().revision(),
                        Duration.ofSeconds(1),
                        Shell.NOW,
                        ""));
    }

    private void tierOnOtherBroker() {
        startOtherBroker();
        Tampering.withSegment(shell.provider.database, Shell.CLUSTER, ofOther);
    }

    private void quarantineOnOtherBroker() {
        startOtherBroker();
        QuarantinedPartition own = new QuarantinedPartition(
                KafkaMapping.key(Shell.CLUSTER, ofOther), ofOther.topic(), Quarantine.lostCommits(1));
        shell.store().putRegistration(Shell.CLUSTER, 9, BrokerRegistration.running(COPY, ""));
        BrokerStatus status = BrokerStatus.of(CATALOGUE).withQuarantine(QuarantineNotice.of(List.of(own), 0));
        shell.store().putBrokerRecord(Shell.CLUSTER, new BrokerRecord(9, 0, status));
    }

    /** Lets the notices expire, and the heartbeats of all brokers that have stopped. */
    private void waitForExpiry() {
        shell.now = Shell.NOW.plus(ClusterStatus.SILENCE);
        brokers.time = shell.now;
        brokers.beat();
    }

    private Result run(String command) {
        return shell.runConfigured(command + BROKERS);
    }

    private List<ListedPartition> partitions() {
        List<ListedPartition> all = new ArrayList<>();
        shell.store().listing().partitions(Shell.CLUSTER).forEach(all::add);
        return all;
    }

    private static void assertNamesSecondCluster(Result result, String process) {
        assertThat(result.exits(1).terminal())
                .containsIgnoringWhitespaces("process " + process)
                .containsIgnoringWhitespaces(ClusterIdentity.ADVICE_FOR_RUNNING_CLUSTERS);
    }

    private void assertEveryCommandIsRefused(String process) {
        ClusterRecord record = now();
        List<ListedPartition> partitions = partitions();
        long records = shell.brokers.size();
        for (String command : GUARDED_COMMANDS) {
            assertNamesSecondCluster(run(command), process);

            assertThat(now()).as(command).isEqualTo(record);
            assertThat(partitions()).as(command).isEqualTo(partitions);
            assertThat(shell.brokers.size()).as(command).isEqualTo(records);
        }
    }

    @ParameterizedTest
    @EnumSource(Pair.class)
    void noCommandChangesTheOriginal(Pair pair) {
        pair.start.accept(this);

        assertEveryCommandIsRefused(pair.process);
    }

    @ParameterizedTest
    @EnumSource(names = {"IMPORTING", "BRIDGED", "RECOVERING"})
    void aCopyIsRefusedInOtherStatesToo(ClusterState state) {
        move(state);
        startCopyWithoutThePlugin();

        assertEveryCommandIsRefused(ORIGINAL);
    }

    @Test
    void afterARollbackAndThePluginsRemovalTheFirstAdviceIsToWait() {
        rollback().exits(0);
        shell.brokers.settings.replaceAll((id, withPlugin) -> KAFKAS_OWN_MANAGER);

        assertThat(run("migrate --dry-run --output json").exits(1).values("cure"))
                .singleElement()
                .asString()
                .containsSubsequence("after a rollback", "wait five minutes", "clone");

        shell.now = Shell.NOW.plus(ClusterStatus.SILENCE);
        run("migrate --dry-run").exits(0);
    }

    /** Every further obstacle would come with advice, such as {@code --absent}, that is meant for a single cluster. */
    @ParameterizedTest
    @EnumSource(Pair.class)
    void theSecondClusterIsTheOnlyObstacle(Pair pair) {
        pair.start.accept(this);
        shell.brokers.registered.put(4, false);

        assertThat(run("rollback --dry-run --output json").exits(1).values("cure"))
                .containsExactly(ClusterIdentity.ADVICE_FOR_RUNNING_CLUSTERS);
    }

    @Test
    void aQuarantineIsNoSharedTopicEvenWhileTheOriginalIsStopped() {
        quarantineOnOtherBroker();
        shell.now = Shell.NOW.plus(Duration.ofDays(1));

        for (String command : GUARDED_COMMANDS) {
            assertThat(run(command).exits(1).terminal())
                    .as(command)
                    .containsIgnoringWhitespaces("both have tiered segments");
        }
    }

    /** The copy's broker cannot acknowledge the rollback, so the command is still waiting when the original comes back. */
    @Test
    void aWaitingRollbackIsRefusedWhenTheOriginalComesBack() {
        shell.brokers.onRegistered = () -> {
            if (now().preparingRollback()) {
                pauseCopy(Refusal.Kind.OLDER_DISKS);
            }
        };

        assertNamesSecondCluster(rollback(), COPY);

        assertThat(now().state()).isEqualTo(ClusterState.READY);
        assertThat(now().preparingRollback()).isFalse();
        assertThat(marked()).hasSize(3);
    }

    @Test
    void aWaitingRollbackNamesTheSecondClusterInsteadOfABrokerThatIsDown() {
        shell.brokers.registered.put(4, false);
        shell.brokers.onRegistered = () -> {
            if (now().preparingRollback()) {
                beatAsOtherBroker();
            }
        };

        assertThat(run("rollback --yes --wait 0s").exits(1).err().lines())
                .filteredOn(line -> line.startsWith("waiting"))
                .singleElement()
                .asString()
                .contains("process " + COPY, ClusterIdentity.ADVICE_FOR_RUNNING_CLUSTERS);
    }

    @Test
    void aLoginThatCannotSeeACopyWithoutThePluginIsToldSo() {
        assertThat(run("rollback --dry-run --output json").exits(0).values("kind"))
                .containsExactly("TOPIC_NOT_REPLICATED", "NOT_IN_BRIDGE_MODE");
        shell.brokers.settings.clear();

        assertThat(run("rollback --dry-run --output json").exits(0).values("kind"))
                .containsExactlyInAnyOrder("TOPIC_NOT_REPLICATED", "NOT_IN_BRIDGE_MODE", "NOT_TRIED");
        assertThat(run("repair --retire *").exits(1).err())
                .contains("hides its settings from this login", "--trust-bucket");
        assertThat(run("repair --retire * --trust-bucket").err()).contains("would repair");
    }

    @Test
    void aForgottenCopyDoesNotHoldUpOtherRepairs() {
        pauseCopy(Refusal.Kind.OLDER_DISKS);
        shell.brokers.deleteMetadataTopic();
        shell.brokers.settings.replaceAll((id, settings) -> Map.of(MetadataTopic.PARTITIONS_SETTING, "3"));

        run("repair --yes");

        assertThat(marked()).hasSize(3);
    }

    @Test
    void aForgottenCopyDoesNotHoldUpAPauseOrItsEnd() {
        pauseCopy(Refusal.Kind.OLDER_DISKS);
        shell.connections.clear();

        run("state set " + Shell.CLUSTER + " recovering --yes --note emergency").exits(0);
        assertThat(shell.connections).isEmpty();
        run("state set " + Shell.CLUSTER + " ready --yes --note over").exits(0);

        assertThat(now().state()).isEqualTo(ClusterState.READY);
    }

    @Test
    void anInterruptedRollbackIsUndoneButNotRepeated() {
        killAtChange(ClusterState.DRAINING_TO_BRIDGED, 2, this::rollback);
        pauseCopy(Refusal.Kind.OLDER_DISKS);

        assertNamesSecondCluster(rollback(), COPY);

        assertThat(now().state()).isEqualTo(ClusterState.READY);
        assertThat(marked()).hasSize(3);
    }

    @Test
    void anAbandonedRollbackReturnsTheBrokersToTheLongLease() {
        interruptPreparation();
        pauseCopy(Refusal.Kind.OLDER_DISKS);

        assertNamesSecondCluster(migrate(), COPY);

        assertThat(now().preparingRollback()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void anInterruptedCutoverIsFinishedBesideAForgottenCopy(int killedAtMarker) {
        rollback().exits(0);
        killAtChange(ClusterState.DRAINING_TO_READY, killedAtMarker, this::migrate);
        beatAsOtherBroker();

        migrate().exits(0);

        assertThat(now().state()).isEqualTo(ClusterState.READY);
        assertThat(marked()).hasSize(3);
    }

    /** The copy's topic says nothing about how far the original's run has got with the marker. */
    @ParameterizedTest
    @EnumSource(names = {"DRAINING_TO_READY", "DRAINING_TO_BRIDGED"})
    void aDrainIsNotEndedWithBrokersThatDoNotUseTheCatalogue(ClusterState state) {
        move(state);
        shell.brokers.registered.put(1, false);
        shell.brokers.settings.replaceAll((id, settings) -> KAFKAS_OWN_MANAGER);
        assertEveryCommandIsRefused(ORIGINAL);

        tierOnOtherBroker();
        waitForExpiry();
        assertEveryCommandIsRefused(ORIGINAL);
    }

    @Test
    void aCopyWithoutThePluginDoesNotAbandonTheOriginalsRollback() {
        interruptPreparation();
        shell.brokers.settings.replaceAll((id, settings) -> KAFKAS_OWN_MANAGER);

        assertEveryCommandIsRefused(ORIGINAL);
    }

    private void interruptPreparation() {
        killAtChange(ClusterState.READY, 1, this::rollback);
        assertThat(now().preparingRollback()).isTrue();
    }

    @Test
    void aClusterThatWasRestoredOnOtherBrokersWaitsOnlyForTheOldHeartbeats() {
        List.of(1, 2, 3).forEach(id -> brokers.stopAfterNextBeat(Shell.CLUSTER, id));
        shell.brokers.registered = new TreeMap<>(Map.of(9, true));
        shell.brokers.replicas = List.of(9);
        assertNamesSecondCluster(run("rollback --dry-run"), ORIGINAL);

        waitForExpiry();

        run("init").exits(0);
        run("rollback --dry-run").exits(0);
    }

    @Test
    void theRefusalEndsFiveMinutesAfterTheCopyHasStopped() {
        pauseCopy(Refusal.Kind.OLDER_DISKS);
        waitForExpiry();

        rollback().exits(0);
    }

    @Test
    void aRollbackNeedNotWaitForTheHeartbeatOfADeadBroker() {
        brokers.stopAfterNextBeat(Shell.CLUSTER, 3);
        shell.brokers.registered.put(3, false);

        rollback("--absent", "3").exits(0);
    }

    @Test
    void aBrokerThatWasRemovedStopsCountingWhenItsHeartbeatExpires() {
        brokers.stopAfterNextBeat(Shell.CLUSTER, 3);
        shell.brokers.registered.remove(3);
        assertNamesSecondCluster(run("init"), ORIGINAL);

        waitForExpiry();

        run("init").exits(0);
        rollback("--absent", "3").exits(0);
    }

    /** The broker's last process was killed, so the registration goes on naming that process. */
    @Test
    void aBrokerThatWasRestoredFromASnapshotStopsCountingWhenTheOldHeartbeatExpires() {
        brokers.stopAfterNextBeat(Shell.CLUSTER, 2);
        waitForExpiry();
        Refusal older = new Refusal(Refusal.Kind.OLDER_DISKS, CATALOGUE, Set.of(), "paused");
        shell.store()
                .putRegistration(
                        Shell.CLUSTER,
                        2,
                        BrokerRegistration.running(ORIGINAL, "")
                                .withRefusal(new ProcessRefusal("restored", shell.now, older)));

        run("init").exits(0);
        run("rollback --dry-run").exits(0);
    }
}

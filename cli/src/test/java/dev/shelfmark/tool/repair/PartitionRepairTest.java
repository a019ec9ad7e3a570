package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.cluster.RepairLock;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands on a catalogue whose brokers quarantine single partitions. */
final class PartitionRepairTest extends TieredCluster {

    private static final String ID = "catalogue";

    private static final Quarantine BEHIND = Quarantine.lostCommits(3_000_000_000L);

    /** What broker 1 refuses. It names those that their versions have not ended. */
    private final List<QuarantinedPartition> refused = new ArrayList<>();

    /** The partitions that it has found in the repair lock. */
    private final Set<PartitionKey> everLocked = new HashSet<>();

    PartitionRepairTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        shell.store().initCatalogueId(Shell.CLUSTER, ID);
        shell.store().putRegistration(Shell.CLUSTER, 1, BrokerRegistration.running("1@prod", ""));
        shell.brokers.onRegistered = this::poll;
        whole(segment(0, 99));
        localStart(100);
    }

    /** The pauses that leave a database's capacity to brokers would take most of these tests' time. */
    @Override
    protected Result offline(String command) {
        return super.offline(command + " --rows-per-second 1e9");
    }

    private CoordinationState coordination() {
        return shell.store().coordination(Shell.CLUSTER).orElseThrow();
    }

    private long version(PartitionKey key) {
        return shell.store().listing().summary(key).version();
    }

    /** Broker 1 reads the repair lock, and writes its notice. */
    private void poll() {
        RepairLock repairLock = coordination().repairLock();
        assertThat(repairLock.partitions()).hasSizeLessThanOrEqualTo(QuarantineNotice.MAX_NAMED);
        repairLock.partitions().forEach(partition -> everLocked.add(partition.key()));
        refused.removeIf(partition -> partition.quarantine().endsAt(version(partition.key())));
        int named = Math.min(refused.size(), QuarantineNotice.MAX_NAMED);
        QuarantineNotice notice =
                new QuarantineNotice(refused.subList(0, named), refused.size() - named, repairLock.revision());
        BrokerStatus status = BrokerStatus.of(ID).withQuarantine(notice);
        shell.store().putBrokerRecord(Shell.CLUSTER, new BrokerRecord(1, 0, status));
    }

    private void quarantine(AuditFixture partition, Quarantine why) {
        refused.add(new QuarantinedPartition(partition.key(), partition.topic(), why));

        poll();
    }

    /** Adds a tiered topic with one segment. */
    private AuditFixture topic(String name) {
        AuditFixture partition = AuditFixture.of(shell.store(), name, 0);
        shell.topic(partition.key().topicId(), name, -1);
        shell.localStart(partition.key().topicId(), name, 0, 100);
        return partition.put(upload(partition, segment(0, 99)));
    }

    private void failOver() {
        shell.provider.server = new DatabaseServer("promoted");
    }

    @Test
    void oneRunEndsAQuarantineAndNeverLocksAnotherPartition() {
        topic("payments");
        SegmentRecord revived = whole(segment(100, 199));
        SegmentRecord lost = upload(segment(200, 299));
        shell.logStart(TOPIC, 7, 200, 2);
        latestTiered(299);
        // The broker's clock is ahead of the command's.
        long required = Generations.begin(0, Shell.NOW.plusSeconds(3_600));
        quarantine(orders, Quarantine.lostCommits(required));

        assertThat(kinds()).containsExactly("QUARANTINED", "OUTDATED_ROWS", "OUTDATED_ROWS");
        for (String command : List.of("state", "explain orders", "check", "rollback --dry-run" + BROKERS)) {
            assertThat(shell.runConfigured(command).terminal()).contains("cannot replay", "shelfmark repair");
        }
        assertThat(repair("").exits(0).err()).contains("would repair 1", "the command locks 1 partition");
        assertThat(coordination().repairLock()).isEqualTo(RepairLock.NONE);

        assertThat(repair(" --yes --output json").exits(0).out()).containsOnlyOnce("\"kind\" : \"QUARANTINED\"");

        assertThat(version(orders.key())).isEqualTo(required);
        assertThat(Stream.of(revived, lost).map(this::state)).containsOnly(COPY_SEGMENT_FINISHED);
        assertThat(everLocked).containsExactly(orders.key());
        assertThat(coordination().repairLock().partitions()).isEmpty();
        assertThat(shell.store().cluster(Shell.CLUSTER).orElseThrow().revision())
                .isEqualTo(1);
        check("").exits(0);
        assertThat(shell.runConfigured("state").warnings()).isEmpty();
    }

    @Test
    void unprovablePartitionDoesNotHoldUpOthers() {
        AuditFixture scratch = topic("scratch");
        shell.brokers.leaderless.add("scratch");
        AuditFixture gapped = topic("gapped");
        shell.localStart(gapped.key().topicId(), "gapped", 0, 150);
        Stream.of(scratch, gapped, orders).forEach(partition -> quarantine(partition, BEHIND));

        assertThat(repair(" --yes").exits(1).err())
                .contains(
                        "scratch-0 stays quarantined: " + CheckSummary.NO_LEADER + "\n",
                        "gapped-0 stays quarantined: records",
                        LOSE);
        assertThat(Stream.of(scratch, gapped, orders).map(each -> BEHIND.endsAt(version(each.key()))))
                .containsExactly(false, false, true);

        repair(" --yes" + LOSE).exits(1);
        assertThat(Stream.of(scratch, gapped).map(each -> BEHIND.endsAt(version(each.key()))))
                .containsExactly(false, true);
    }

    @Test
    void servedPartitionIsLockedOnlyIfItWillOpen() {
        SegmentRecord lost = upload(segment(100, 199));
        localStart(300);

        assertThat(repair(" --yes").exits(1).err()).contains("orders-7 is left as it is", LOSE);
        assertThat(coordination().repairLock()).isEqualTo(RepairLock.NONE);

        upload(segment(200, 299));
        repair(" --yes").exits(0);
        assertThat(everLocked).containsExactly(orders.key());
        assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);
    }

    @Test
    void stoppedRepairIsFinishedByTheNextRun() {
        upload(segment(100, 199));
        shell.brokers.onRegistered =
                () -> shell.stopped = !coordination().repairLock().partitions().isEmpty();
        repair(" --yes").exits(1);
        shell.stopped = false;
        shell.brokers.onRegistered = this::poll;

        assertThat(check("").exits(1).out()).contains("QUARANTINED", "its repair has not finished");
        repair(" --yes").exits(0);
        check("").exits(0);
    }

    @Test
    void changesToALockedPartitionAreProvedAgain() {
        quarantine(orders, BEHIND);
        shell.brokers.onRegistered = () -> {
            poll();
            latestTiered(everLocked.isEmpty() ? 99 : 199);
        };

        assertThat(repair(" --yes").exits(1).err()).contains("orders-7 stays quarantined", "ONLY_LOCAL");
        assertThat(BEHIND.endsAt(version(orders.key()))).isFalse();
    }

    @Test
    void aCommitDuringTheProofOpensNothing() {
        quarantine(orders, BEHIND);
        shell.brokers.onLogRanges = () -> {
            if (!everLocked.isEmpty()) {
                orders.summaryOf(1, 99, Map.of());
            }
        };

        assertThat(repair(" --yes").exits(1).err()).contains("changed while it was being verified");
        assertThat(BEHIND.endsAt(version(orders.key()))).isFalse();
    }

    @Test
    void aFailoverDuringTheRunOpensNothing() {
        quarantine(orders, BEHIND);
        shell.brokers.onRegistered = () -> {
            poll();
            if (!everLocked.isEmpty()) {
                failOver();
            }
        };

        assertThat(repair(" --yes").exits(1).err()).contains("failed over during the repair");
        assertThat(Generations.of(version(orders.key()))).isZero();
    }

    @Test
    void aBrokerThatIsDownIsNotWaitedFor() {
        quarantine(orders, BEHIND);
        shell.store().putRegistration(Shell.CLUSTER, 2, BrokerRegistration.running("2@dead", ""));
        shell.brokers.registered.put(2, false);

        assertThat(repair(" --yes").exits(0).warnings()).isEmpty();
        assertThat(Generations.of(version(orders.key())))
                .as("a generation is numbered by the clock")
                .isEqualTo(Shell.NOW.getEpochSecond());
    }

    @Test
    void oneRunRepairsMoreQuarantinesThanABrokerCanList() {
        UUID deleted = UUID.randomUUID();
        IntStream.range(0, QuarantineNotice.MAX_NAMED + 5)
                .forEach(number -> refused.add(
                        new QuarantinedPartition(new PartitionKey(Shell.CLUSTER, deleted, number), "gone", BEHIND)));
        quarantine(orders, BEHIND);
        shell.provider.onProgress = this::poll;

        repair(" --yes").exits(0);

        poll();
        assertThat(refused).isEmpty();
        check("").exits(0);
    }

    @Test
    void topicWhoseDeletionAFailoverHasLostNeedsNoDecision() {
        shell.writeCutoverMarker();
        AuditFixture deleted = AuditFixture.of(shell.store(), "deleted", 0);
        deleted.put(segment(0, 99), at(Shell.NOW, segment(200, 299)));
        quarantine(deleted, BEHIND);
        quarantine(orders, BEHIND);

        assertThat(repair(" --yes").exits(0).err().lines())
                .map(line -> line.split("[:;]", -1)[0])
                .containsExactly(
                        "locked 2 partitions for repair", "2 x QUARANTINED", "repaired 0", "verified 2 partitions");

        check("").exits(0);
    }

    @Test
    void aRecoveryLeavesNoQuarantine() {
        quarantine(orders, BEHIND);
        shell.brokers.onRegistered = () -> {};
        shell.registered(ClusterState.RECOVERING);

        repair(" --yes").exits(0);

        check("").exits(0);
    }

    @Test
    void cleanLeavesAQuarantinedPartitionAlone() {
        AuditFixture payments = topic("payments");
        SegmentRecord expired = upload(payments, segment(0, 49));
        SegmentRecord doubtful = upload(segment(0, 49));
        shell.logStart("payments", 0, 50, 2);
        shell.logStart(TOPIC, 7, 50, 2);
        clean("").exits(0);
        upload(segment(100, 199));
        quarantine(orders, BEHIND);

        assertThat(clean(" --yes").exits(1).err()).contains("left out 1 quarantined partition");

        assertThat(object(payments, expired, "log")).doesNotExist();
        assertThat(object(orders, doubtful, "log")).exists();
    }

    private void refuseAlone(int broker, Refusal.Kind kind, String seenId) {
        ProcessRefusal notice = new ProcessRefusal(
                "7@" + seenId, Shell.NOW, new Refusal(kind, ID, Set.of(seenId), "it is another one"));
        shell.store()
                .putRegistration(
                        Shell.CLUSTER,
                        broker,
                        coordination().broker(broker).registration().withRefusal(notice));
    }

    @Test
    void unregisteredProcessIsReportedButNeitherPausesTheCatalogueNorIsAccepted() {
        refuseAlone(1, Refusal.Kind.FOREIGN_PROCESS, "staging");
        refuseAlone(9, Refusal.Kind.OTHER_CATALOGUE, "laptop");

        assertThat(kinds()).containsExactly("BROKER_NOT_TIERING", "BROKER_NOT_TIERING");
        assertThat(check("").out()).contains("7@staging", "7@laptop");
        repair(" --yes").exits(0);
        assertThat(coordination().catalogueId()).isEqualTo(ID);

        shell.brokers.registered.put(2, true);
        refuseAlone(2, Refusal.Kind.OTHER_CATALOGUE, "production");
        repair(" --yes").exits(0);
        assertThat(coordination().replaces()).containsExactlyInAnyOrder(ID, "production");
    }

    @Test
    void repairWaitsForABrokerToIdentifyAnUnregisteredProcessWithItsId() {
        refuseAlone(1, Refusal.Kind.OTHER_CATALOGUE, "staging");
        AtomicInteger questions = new AtomicInteger();
        shell.brokers.onRegistered = () -> {
            if (questions.incrementAndGet() == 3) {
                refuseAlone(1, Refusal.Kind.FOREIGN_PROCESS, "staging");
            }
        };

        offline("repair --yes" + BROKERS).exits(0);

        assertThat(coordination().catalogueId()).isEqualTo(ID);
    }

    /** Kafka 3.9 lists only the brokers that are running. */
    @Test
    void aKilledBrokerThatHasReplicasIsNotForeign() {
        heartbeat(3, 1);
        shell.store().putRegistration(Shell.CLUSTER, 3, BrokerRegistration.running("3@killed", ""));
        shell.brokers.replicas = List.of(1, 3);

        assertThat(kinds()).isEmpty();
        repair(" --yes").exits(0);
    }

    @Test
    void aScaleDownLeavesNoForeignBroker() {
        heartbeat(3, 1);
        shell.store().putRegistration(Shell.CLUSTER, 3, BrokerRegistration.running("3@copy", ""));
        assertThat(kinds()).containsExactly("FOREIGN_BROKER");

        shell.store().putRegistration(Shell.CLUSTER, 3, BrokerRegistration.stopped(""));
        check("").exits(0);
    }

    @Test
    void explainDoesNotCallTheRecordsOfAQuarantinedPartitionLost() {
        upload(segment(100, 199));
        TopicPartition partition = new TopicPartition(TOPIC, 7);
        shell.brokers.putLog(
                new TopicIdPartition(KafkaMapping.uuid(orders.key().topicId()), partition),
                new PartitionLog(
                        partition,
                        MemoryBrokers.tiered(TOPIC),
                        1,
                        0,
                        200,
                        210,
                        210,
                        OptionalLong.of(100),
                        OptionalLong.of(0)));
        String explain = "explain orders --output json" + BROKERS;
        assertThat(shell.runConfigured(explain).values("kind")).contains("GAP");

        quarantine(orders, BEHIND);

        Shell.Result quarantined = shell.runConfigured(explain);
        assertThat(quarantined.out()).contains("Rows may be missing", "shelfmark repair");
        assertThat(quarantined.values("kind")).doesNotContain("GAP");
    }

    @Test
    void interruptedRepairReportsItsChanges() {
        SegmentRecord lost = upload(segment(100, 199));
        shell.brokers.onLogRanges = () -> {
            if (state(lost) != null) {
                failOver();
            }
        };

        assertThat(repair(" --yes").exits(1).err()).contains("failed over", "stopped after 1 change");
    }
}

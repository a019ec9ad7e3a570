package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.ReadProbe;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import org.apache.kafka.common.TopicIdPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The bucket has a segment that the catalogue lacks, which may be a lost row or the upload of a copy. */
final class CopyProbeTest extends TieredCluster {

    private static final String REFUSAL = "these brokers use another catalogue";

    private final SegmentRecord withoutRow = segment(100, 199);

    /** The broker that acknowledges locks and pauses in the catalogue. Broker 1 is the leader. */
    private int acknowledging = 1;

    CopyProbeTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        shell.store().initCatalogueId(Shell.CLUSTER, "id");
        whole(segment(0, 99));
        upload(withoutRow);
        putLog(7, 200);
        shell.brokers.onRegistered = this::acknowledge;
    }

    private void putLog(int partition, long localStart) {
        TopicIdPartition id =
                new TopicIdPartition(KafkaMapping.uuid(orders.key().topicId()), partition, TOPIC);
        shell.brokers.putLog(
                id,
                new PartitionLog(
                        id.topicPartition(),
                        MemoryBrokers.tiered(TOPIC),
                        1,
                        0,
                        localStart,
                        210,
                        210,
                        OptionalLong.of(100),
                        OptionalLong.of(0)));
    }

    private void acknowledge() {
        QuarantineNotice notice = QuarantineNotice.of(List.of(), repairLock().revision());
        BrokerStatus status = BrokerStatus.of("id").withQuarantine(notice);
        shell.store().putBrokerRecord(Shell.CLUSTER, new BrokerRecord(acknowledging, 0, status));
        heartbeat(
                acknowledging,
                shell.store().cluster(Shell.CLUSTER).orElseThrow().revision());
    }

    @ParameterizedTest
    @EnumSource(names = {"THE_PARTITION", "THE_CLUSTER"})
    void aLeaderThatStillReadsStopsTheRepairBeforeAnyWrite(Paused paused) {
        makeTheRepairPause(paused);
        long version = orders.summary().version();
        ClusterState before = state();

        for (String options : List.of(" --yes", " --yes --trust-bucket --retire * --rewrite" + LOSE)) {
            assertThat(repair(options).exits(1).err()).contains(REFUSAL, "orders-7");
            assertThat(orders.summary().version()).isEqualTo(version);
            assertThat(repairLock().partitions()).isEmpty();
            assertThat(state()).isEqualTo(before);
        }
    }

    @Test
    void theLockOfAnEarlierRunStays() {
        shell.brokers.onRegistered =
                () -> shell.stopped = !repairLock().partitions().isEmpty();
        repair(" --yes").exits(1);
        shell.stopped = false;
        shell.brokers.onRegistered = this::acknowledge;

        assertThat(repair(" --yes").exits(1).err()).contains(REFUSAL);
        assertThat(repairLock().partitions()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {7, 8})
    void oneUnreadablePartitionDoesNotHideACopy(int unreadable) {
        putLog(8, 200);
        shell.brokers.probeResults =
                partition -> partition.partition() == unreadable ? ReadProbe.Result.FAILED : ReadProbe.Result.READ;
        makeTheRepairPause(Paused.THE_CLUSTER);

        assertThat(repair(" --yes").exits(1).err()).contains(REFUSAL);
    }

    @ParameterizedTest
    @EnumSource(names = {"FAILED", "NOT_READY"})
    void aLeaderThatObeysTheLockIsRepairedWhileItsOtherPartitionsWork(ReadProbe.Result refused) {
        putLog(8, 100);
        AuditFixture other = new AuditFixture(
                shell.store(), new PartitionKey(Shell.CLUSTER, orders.key().topicId(), 8), TOPIC);
        other.put(upload(other, segment(0, 99)));
        shell.brokers.probeResults = partition -> partition.partition() == 7 ? refused : ReadProbe.Result.READ;

        assertThat(repair(" --yes --aiven-custom-metadata REMOTE_SIZE").exits(0).warnings())
                .isEmpty();
        assertThat(state(withoutRow)).isEqualTo(COPY_SEGMENT_FINISHED);
    }

    @ParameterizedTest
    @EnumSource(names = {"TIMED_OUT", "LEADER_LOST", "NOT_FOUND", "NOTHING_TO_READ"})
    void aProbeWithoutAnAnswerStopsNothing(ReadProbe.Result result) {
        shell.brokers.probeResults = partition -> result;

        assertRepairedWithAWarning();
    }

    @Test
    void aFailedRequestStopsTheRepairUnlessTheOperatorVouches() {
        shell.brokers.probeResults = partition -> {
            throw CommandException.kafka("no answer from the brokers", null);
        };

        assertThat(repair(" --yes").exits(1).err()).contains("no answer from the brokers", "--trust-bucket");
        assertThat(state(withoutRow)).isNull();
        assertThat(repairLock().partitions()).isEmpty();

        repair(" --yes --trust-bucket").exits(0);
        assertThat(state(withoutRow)).isEqualTo(COPY_SEGMENT_FINISHED);
    }

    @Test
    void aLackOfTieredRecordsStopsNothing() {
        putLog(7, 0);

        assertRepairedWithAWarning();
    }

    /** A leader that is cut off from the database still reads by its cache. */
    @ParameterizedTest
    @EnumSource(names = {"THE_PARTITION", "THE_CLUSTER"})
    void aLeaderThatHasFallenSilentStopsNothing(Paused paused) {
        acknowledge();
        acknowledging = 2;
        shell.brokers.registered.put(2, true);
        makeTheRepairPause(paused);

        assertRepairedWithAWarning();
    }

    private void assertRepairedWithAWarning() {
        assertThat(repair(" --yes").exits(0).warnings()).anyMatch(line -> line.contains("from those of a clone"));
        assertThat(state(withoutRow)).isEqualTo(COPY_SEGMENT_FINISHED);
    }
}

package dev.shelfmark.tool.explain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.explain.Statement.Situation;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each partition has three segments of 64 MiB, which are 20, 10 and 5 days old, and 1 MiB that is not tiered. */
final class ExplainCommandTest {

    private static final long MIB = 1 << 20;
    private static final long DAY = 86_400_000;
    private static final long NOW = Shell.NOW.toEpochMilli();

    private final Shell shell;
    private long localBytes = 65 * MIB;
    private long newestMs = NOW;
    private long stableOffset = 310;
    private String setting = "unclean.leader.election.enable=false";

    ExplainCommandTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        shell.registered();
        heartbeat(Shell.NOW);
    }

    @Test
    void manyPartitionsFitOneScreen() {
        for (int i = 0; i < 50; i++) {
            partition(i, 20);
        }
        assertThat(shell.runConfigured("explain orders --bootstrap-server b:1").out())
                .satisfies(screen -> assertThat(screen.lines()).hasSizeLessThan(20));
        assertThat(explain(""))
                .contains(
                        "the active segment (1.0 MiB) has not rolled",
                        "segment.ms with the first record that arrives in 3 d",
                        "8 and 41 more",
                        "4 d of data remain on disk only because",
                        "9.4 GiB in 150 segments",
                        "of which 50.0 MiB is not tiered",
                        "(offsets 0 to 99) will be deleted in 9 d 23 h");
    }

    @Test
    void aTopicThatTheBrokersDoNotListIsNotTakenForDeleted() {
        partition(0, 20);
        // Like an internal topic, which a lookup by name still finds.
        shell.brokers.unlisted.add("orders");
        shell.topic(UUID.randomUUID(), "payments", -1);

        assertThat(explain("")).contains("on the leaders' disks");
    }

    @Test
    void segmentsThatWereClosedByTimeAreNotTakenForTheActiveOne() {
        setting = "segment.ms=60000";
        TreeSet<Long> recent = new TreeSet<>(Set.of(NOW - 240_000, NOW - 120_000, NOW));
        partition(0, 20);
        shell.brokers.timestamps.put(new TopicPartition("orders", 0), recent);
        stableOffset = 300;
        partition(1, 20);
        shell.brokers.timestamps.put(new TopicPartition("orders", 1), recent);

        assertThat(explain("")).contains("partly in closed segments", "a transaction is open at offset 300");
        assertThat(values("situation")).doesNotContain(Situation.ACTIVE_SEGMENT.name());
    }

    @Test
    void aPreviewDeletesWhatKafkaWould() {
        partition(0, 20);
        assertThat(explain("--retention 7d")).contains("would delete 128.0 MiB");
        assertThat(explain("--output csv --retention-bytes " + 129 * MIB)).contains("0,1,67108864,134217728,100,true");
        assertThat(explain("--output csv --retention-bytes " + (129 * MIB + 1))).contains("0,0,0,201326592,0,true");
    }

    @Test
    void aRecordFromTheFutureKeepsAllLaterSegments() {
        partition(0, -1_000);
        assertThat(explain("--retention 1d"))
                .contains("prevents all later segments from expiring", "with offset 100", "would delete 0 B");
    }

    @Test
    void aSilentLeaderIsNamedInsteadOfItsSegment() {
        partition(0, 40);
        heartbeat(Shell.NOW.minusSeconds(600));
        assertThat(explain(""))
                .contains(
                        "BROKER_NOT_TIERING: broker 1 has sent no heartbeat since",
                        "restart it with the plugin",
                        "are due for deletion");
        assertThat(values("situation")).doesNotContain(Situation.ACTIVE_SEGMENT.name());
    }

    @Test
    void aPartitionThatLostRowsDoesNotLookHealthy() {
        partition(0, 20);
        assertThat(values("kind")).doesNotContain(FindingType.DAMAGED_ROW.name(), FindingType.OUTDATED_ROWS.name());

        AuditFixture.of(shell.store(), "orders", 0).summaryOf(4, 99, Map.of());
        assertThat(explain("")).contains("Partition 0: OUTDATED_ROWS", "shelfmark check");
        assertThat(values("situation")).doesNotContain(Situation.ACTIVE_SEGMENT.name());
    }

    @Test
    void explainWithoutBrokersSaysWhatIsUnknown() {
        partition(0, 20);
        assertThat(shell.runConfigured("explain orders --output json").exits(0).out())
                .contains("192.0 MiB in 3 segments", "Without the brokers, the command cannot show");
        assertThat(shell.runConfigured("explain ordres").exits(1).err())
                .contains("add --bootstrap-server", "did you mean 'orders'?");
    }

    @Test
    void aPausedCatalogueIsAnnouncedAndNotDiagnosed() {
        partition(0, 40);
        shell.registered(ClusterState.RECOVERING);
        String explain = "explain orders --bootstrap-server b:1";
        assertThat(shell.runConfigured(explain + " --output json").exits(1).values("situation"))
                .containsSubsequence(Situation.NOT_SOURCE_OF_TRUTH.name(), Situation.IDENTITY.name())
                .endsWith(
                        Situation.REMOTE_SIZE.name(), Situation.LOCAL_SIZE.name(), Situation.RETENTION_SETTINGS.name());
        assertThat(shell.runConfigured(explain + " --retention 7d --output csv")
                        .exits(1)
                        .out())
                .contains(",false,", "rows may be incomplete");
    }

    @Test
    void anUnknownLocalSizeMakesAPreviewBySizeALowerBound() {
        localBytes = -1;
        partition(0, 20);
        assertThat(explain("--retention-bytes " + 128 * MIB)).contains("would delete at least 64.0 MiB");
        assertThat(explain("--output json --retention-bytes " + 128 * MIB))
                .contains("\"exact\" : false", "size on disk is not known");
        assertThat(explain("--output json --retention 7d")).contains("\"exact\" : true");
    }

    @Test
    void aLocalRecordFromTheFutureIsTheCauseAndNoRollByTimeIsPromised() {
        newestMs = NOW + 365 * DAY;
        partition(0, 20);
        assertThat(explain("")).contains("2027-05-03 10:15:30 UTC, which is in the future");
        assertThat(values("situation"))
                .contains(Situation.LOCAL_FUTURE_TIMESTAMP.name())
                .doesNotContain(Situation.ACTIVE_SEGMENT.name());
    }

    @Test
    void uncleanElectionsAreNoted() {
        partition(0, 20);
        assertThat(values("situation")).doesNotContain(Situation.UNCLEAN_ELECTION_ENABLED.name());
        setting = "unclean.leader.election.enable=true";
        shell.brokers.logs.clear();
        partition(1, 20);
        assertThat(explain("")).contains("unclean.leader.election.enable is true");
    }

    @Test
    void recordsThatTheLeaderWronglyCountsAsTieredAreNamedWhileTheyExist() {
        partition(0, 20);
        assertThat(values("kind")).doesNotContain(FindingType.ONLY_LOCAL.name(), FindingType.GAP.name());

        shell.brokers.latestTiered.put(new TopicPartition("orders", 0), 305L);

        assertThat(explain(""))
                .contains("ONLY_LOCAL: no readable segment holds offsets 300 to 305", "local.retention.bytes to -2");
    }

    @Test
    void segmentsOfATopicWhoseTieringIsOffAreNamed() {
        setting = "remote.storage.enable=false";
        partition(0, 20);

        assertThat(explain("")).contains("LEFTOVER_SEGMENT: ", "and 2 more like it", "local.retention.bytes to -2");
    }

    private String explain(String options) {
        return shell.runConfigured(("explain orders --bootstrap-server b:1 " + options).strip())
                .exits(0)
                .out()
                .replaceAll("\\s+", " ")
                .strip();
    }

    private List<String> values(String field) {
        return shell.runConfigured("explain orders --bootstrap-server b:1 --output json")
                .exits(0)
                .values(field);
    }

    private void heartbeat(Instant at) {
        shell.store()
                .heartbeat(new BrokerHeartbeat(
                        Shell.CLUSTER,
                        1,
                        "i",
                        1,
                        BrokerHeartbeat.Mode.CATALOGUE,
                        "1",
                        ClusterState.READY,
                        1,
                        Duration.ZERO,
                        at,
                        ""));
    }

    private void partition(int number, int oldestDays) {
        AuditFixture orders = AuditFixture.of(shell.store(), "orders", number);
        long start = 0;
        for (int days : List.of(oldestDays, 10, 5)) {
            orders.put(AuditFixture.segment(
                    SegmentState.COPY_SEGMENT_FINISHED, start, start + 99, Map.of(0, start), Duration.ofDays(days)));
            start += 100;
        }
        TopicInfo topic = MemoryBrokers.tiered(
                "orders",
                "retention.ms=" + 30 * DAY,
                "segment.bytes=" + 64 * MIB,
                "local.retention.ms=" + DAY,
                setting);
        TopicPartition partition = new TopicPartition("orders", number);
        shell.brokers.putLog(
                new TopicIdPartition(KafkaMapping.uuid(orders.key().topicId()), partition),
                new PartitionLog(
                        partition,
                        topic,
                        1,
                        0,
                        200,
                        stableOffset,
                        310,
                        localBytes < 0 ? OptionalLong.empty() : OptionalLong.of(localBytes),
                        OptionalLong.of(newestMs)));
        shell.brokers.timestamps.put(partition, new TreeSet<>(Set.of(NOW - 4 * DAY, NOW)));
    }
}

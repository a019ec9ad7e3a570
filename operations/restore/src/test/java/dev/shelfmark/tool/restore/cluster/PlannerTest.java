package dev.shelfmark.tool.restore.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.storage.reader.ReconstructedLog;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Which log, settings, replicas and offsets a restored cluster begins with. */
class PlannerTest {
    private static final UUID ORDERS = new UUID(1, 1);
    private static final Instant NOW = Instant.parse("2026-05-03T10:15:30Z");
    private static final long BACKUP_MS = 1_000;

    private static SegmentRecord segment(long start, long end, Map<Integer, Long> epochs) {
        return SegmentRecord.builder(UUID.randomUUID(), start, end, LeaderEpochs.of(new TreeMap<>(epochs)))
                .state(SegmentState.COPY_SEGMENT_FINISHED)
                .build();
    }

    private static TieredLog tiered(long logStart, SegmentRecord... rows) {
        return new TieredLog(PartitionSummary.NEW, new ReconstructedLog(List.of(rows), logStart));
    }

    @Test
    void logFollowsTheNewestLeaderEvenIfAStaleLeaderUploadedMore() {
        SegmentRecord first = segment(0, 99, Map.of(3, 0L));
        SegmentRecord stale = segment(100, 400, Map.of(3, 100L, 4, 110L));
        SegmentRecord staleOnly = segment(401, 500, Map.of(4, 401L));
        SegmentRecord newest = segment(100, 199, Map.of(3, 100L, 5, 150L));

        TieredLog log = tiered(0, staleOnly, newest, stale, first);

        assertThat(log.plan().epochs()).isEqualTo(Map.of(3, 0L, 5, 150L));
        assertThat(log.plan().end()).isEqualTo(200);
        assertThat(log.lineage().segments()).containsExactlyInAnyOrder(first, newest);
        assertThat(log.lineage().last()).contains(newest);
        assertThat(log.lineage().gaps()).isEmpty();
    }

    @Test
    void aSegmentWithAStaleTailStaysIfNoOtherHasItsFirstRecords() {
        TieredLog log = tiered(0, segment(0, 120, Map.of(3, 0L)), segment(90, 110, Map.of(3, 90L, 5, 100L)));

        assertThat(log.lineage().segments()).hasSize(2);
        assertThat(log.plan().end()).isEqualTo(111);
    }

    @Test
    void uploadsOfAStaleLeaderAfterItsEpochAreNoGap() {
        SegmentRecord valid = segment(0, 199, Map.of(3, 0L, 5, 100L));
        TieredLog log = tiered(0, valid, segment(150, 300, Map.of(3, 150L)));

        assertThat(log.lineage().segments()).containsExactly(valid);
        assertThat(log.lineage().gaps()).isEmpty();
    }

    @Test
    void anEpochThatBeginsWithASegmentFollowsTheOneThatEndsThere() {
        TieredLog log = tiered(
                0,
                segment(0, 99, Map.of(3, 0L)),
                segment(80, 130, Map.of(4, 80L)),
                segment(100, 199, Map.of(5, 100L, 6, 100L)));

        assertThat(log.plan().epochs()).isEqualTo(Map.of(3, 0L, 6, 100L));
    }

    @Test
    void deletedRecordsAndUnfinishedUploadsDoNotComeBack() {
        SegmentRecord kept = segment(100, 199, Map.of(0, 120L, 1, 140L));
        SegmentRecord begun = segment(200, 299, Map.of(1, 200L)).toBuilder()
                .state(SegmentState.COPY_SEGMENT_STARTED)
                .build();
        TieredLog log = tiered(150, segment(0, 99, Map.of(0, 0L)), kept, begun);

        assertThat(log.lineage().segments()).containsExactly(kept);
        assertThat(log.plan().epochs()).isEqualTo(Map.of(1, 150L));
        assertThat(tiered(0, kept).plan().start()).isEqualTo(120);
    }

    @Test
    void offsetsAndEpochsContinueAboveTheRestoredLog() {
        var expired =
                new PartitionSummary(9, "orders", 0, 0, PartitionDeletion.NONE, new TreeMap<>(Map.of(5_000, 99L)));
        Plan.Log log = new TieredLog(expired, new ReconstructedLog(List.of(), 0)).plan();

        assertThat(log.end()).isEqualTo(100);
        assertThat(log.leaderEpoch()).isGreaterThan(5_000);
        assertThat(tiered(0, segment(0, 9, Map.of(7_000, 0L))).plan().leaderEpoch())
                .isGreaterThan(7_000);
    }

    /** Plans for six brokers in three racks, with a backup of "orders" and of a group at offset 500. */
    private static LostTopics backedUp(Map<String, String> config) {
        return backedUp(config, Set.of());
    }

    private static LostTopics backedUp(Map<String, String> config, Set<String> inherited) {
        var topic = new SettingsBackup.Topic(
                "orders",
                TextualId.of(ORDERS),
                3,
                config,
                inherited,
                Collections.nCopies(60, new SettingsBackup.Log(0, 0)),
                List.of());
        var groups = Map.of("readers", List.of(new SettingsBackup.Position("orders", 0, 500, 9, "")));
        return new LostTopics(
                new SettingsBackup(
                        1,
                        "lost",
                        "",
                        BACKUP_MS,
                        List.of(topic),
                        List.of(),
                        List.of(),
                        groups,
                        Map.of(),
                        Map.of(),
                        List.of()),
                NOW);
    }

    private static Proposal propose(LostTopics lost, Choices choices, Instant now) {
        List<Node> brokers = IntStream.range(0, 6)
                .mapToObj(id -> new Node(
                        "", Map.of("node.id", "" + id, "process.roles", "broker", "broker.rack", "rack-" + id / 2)))
                .toList();
        return Planner.propose("lost", lost, brokers, choices, now);
    }

    private static Plan plan(LostTopics lost, UUID topicId, long uploadedMs) {
        return propose(lost, topicId, uploadedMs).plan();
    }

    private static Proposal propose(LostTopics lost, UUID topicId, long uploadedMs) {
        add(lost, new PartitionKey("lost", topicId, 0), uploadedMs);
        return propose(lost, new Choices(), NOW);
    }

    private static void add(LostTopics lost, PartitionKey key, long uploadedMs) {
        lost.add(
                new ListedPartition(key, "orders", 2, 1, PartitionDeletion.NONE),
                tiered(
                        0,
                        segment(0, 99, Map.of(0, 0L)).toBuilder()
                                .eventTimestampMs(uploadedMs)
                                .build()),
                List::of);
    }

    @Test
    void nothingExpiresAtFirstAndSettingsThatKafkaWouldRefuseAreDropped() {
        LostTopics lost = backedUp(Map.of(
                "retention.ms", "5", "message.format.version", "2.8", "segment.bytes", "100", "segment.ms", "7"));

        Proposal proposal = propose(lost, ORDERS, 0);
        Plan.Topic topic = proposal.plan().topics().get(0);

        assertThat(topic.config())
                .containsEntry("retention.ms", "-1")
                .containsEntry("retention.bytes", "-1")
                .containsEntry("remote.storage.enable", "true")
                .containsEntry("segment.ms", "7")
                .doesNotContainKeys("message.format.version", "segment.bytes");
        assertThat(topic.retention()).isEqualTo(Map.of("retention.ms", "5"));
        assertThat(proposal.notes()).anyMatch(note -> note.contains("segment.bytes=100"));
    }

    @Test
    void anInheritedSettingStaysInheritedWhereTheNewBrokersAgree() {
        Map<String, String> saved = Map.of(
                "cleanup.policy", "delete",
                "local.retention.bytes", "-2",
                "local.retention.ms", "86400000",
                "retention.bytes", "-1",
                "retention.ms", "604800000");

        Plan.Topic topic =
                plan(backedUp(saved, saved.keySet()), ORDERS, 0).topics().get(0);

        assertThat(topic.config())
                .isEqualTo(Map.of(
                        "remote.storage.enable", "true",
                        "local.retention.ms", "86400000",
                        "retention.bytes", "-1",
                        "retention.ms", "-1"));
    }

    @Test
    void aLimitIsInheritedOnlyIfEveryBrokerGivesItInWhateverUnit() {
        Map<String, String> day = Map.of("log.retention.hours", "24");
        Map<String, String> alsoDay = Map.of("log.retention.hours", "1", "log.retention.ms", "86400000");

        assertThat(new BrokerDefaults(List.of(day, alsoDay)).allGive("retention.ms", "86400000"))
                .isTrue();
        assertThat(new BrokerDefaults(List.of(day, Map.of())).allGive("retention.ms", "86400000"))
                .isFalse();
    }

    @Test
    void replicasAreSpreadOverRacksAndBrokers() {
        List<List<Integer>> replicas = plan(backedUp(Map.of()), ORDERS, 0).partitions().stream()
                .map(Plan.Partition::replicas)
                .toList();

        assertThat(replicas)
                .allSatisfy(ids -> assertThat(ids.stream().map(id -> id / 2)).containsExactlyInAnyOrder(0, 1, 2));
        IntStream.range(0, 6).forEach(id -> {
            assertThat(replicas).filteredOn(ids -> ids.get(0) == id).hasSize(10);
            assertThat(replicas).filteredOn(ids -> ids.contains(id)).hasSizeBetween(29, 31);
        });
    }

    @Test
    void aTopicThatWasCreatedAgainIsReadFromItsBeginning() {
        UUID other = new UUID(2, 2);
        LostTopics lost = backedUp(Map.of());
        add(lost, new PartitionKey("lost", other, 0), BACKUP_MS + 1);
        var choices = new Choices();
        choices.included.add(TextualId.of(other));

        Plan plan = propose(lost, choices, NOW).plan();

        assertThat(plan.topics()).map(Plan.Topic::id).containsExactly(TextualId.of(other));
        assertThat(plan.groups().get("readers")).containsExactly(new SettingsBackup.Position("orders", 0, 0, -1, ""));
    }

    @Test
    void groupBeyondTheLogEndContinuesWithTheFirstNewRecord() {
        assertThat(plan(backedUp(Map.of()), ORDERS, 0).groups().get("readers"))
                .startsWith(new SettingsBackup.Position("orders", 0, 100, -1, ""));
    }

    @Test
    void groupInAGapContinuesWithTheFirstRecordAfterIt() {
        LostTopics lost = backedUp(Map.of());
        lost.add(
                new ListedPartition(new PartitionKey("lost", ORDERS, 0), "orders", 2, 2, PartitionDeletion.NONE),
                tiered(0, segment(0, 99, Map.of(0, 0L)), segment(9_000, 9_099, Map.of(0, 9_000L))),
                List::of);

        assertThat(propose(lost, new Choices(), NOW).plan().groups().get("readers"))
                .startsWith(new SettingsBackup.Position("orders", 0, 9_000, -1, ""));
    }

    @Test
    void aSecondRestoreBeginsAboveTheProducerIdsOfTheFirst() {
        long first = propose(backedUp(Map.of()), new Choices(), NOW).plan().firstProducerId();

        assertThat(propose(backedUp(Map.of()), new Choices(), NOW.plusSeconds(60))
                        .plan()
                        .firstProducerId())
                .isGreaterThan(first + 1_000_000);
    }
}

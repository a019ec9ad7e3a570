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
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.restore.files.SettingsBackup.Log;
import dev.shelfmark.tool.restore.files.SettingsBackup.Position;
import dev.shelfmark.tool.restore.files.SettingsBackup.SavedRecord;
import dev.shelfmark.tool.storage.reader.ReconstructedLog;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a plan keeps of the lost cluster's promises to its applications, and what it says about the others. */
class PlannedPromisesTest {
    private static final UUID ORDERS = new UUID(1, 1);
    private static final String MIN_ISR = "min.insync.replicas";
    private static final SavedRecord RECORD = new SavedRecord(0, 0, new byte[1], new byte[1], List.of());

    private final Map<String, String> config =
            new HashMap<>(Map.of(MIN_ISR, "1", "message.timestamp.type", "CreateTime"));
    private final Set<String> inherited = new HashSet<>(Set.of(MIN_ISR));
    private final List<Log> logs = new ArrayList<>(List.of(new Log(0, 300)));
    private final List<SavedRecord> records = new ArrayList<>();
    private final List<Position> positions = new ArrayList<>();
    private final Map<String, String> brokerFile = new HashMap<>();
    private final Map<String, String> controllerFile = new HashMap<>();
    private final Map<String, Integer> partitionCounts = new HashMap<>();

    /** The first offset of each partition's only segment, which has 100 records. */
    private final Map<Integer, Long> segments = new HashMap<>(Map.of(0, 0L));

    private final List<Position> sharePositions = new ArrayList<>();
    private final Set<String> shareGroups = new HashSet<>();

    private Proposal propose() {
        var topic = new SettingsBackup.Topic("orders", TextualId.of(ORDERS), 3, config, inherited, logs, records);
        var backup = new SettingsBackup(
                JsonFile.VERSION,
                "lost",
                "",
                1,
                List.of(topic),
                List.of(),
                List.of(),
                Map.of("billing", positions),
                Map.of("workers", sharePositions),
                Map.of(),
                List.of());
        List<Node> nodes = new ArrayList<>(List.of(node("controller", 9, controllerFile)));
        for (int id = 1; id <= 3; id++) {
            nodes.add(node("broker", id, brokerFile));
        }
        LostTopics lost = new LostTopics(backup, Instant.EPOCH);
        segments.forEach((partition, start) -> {
            SegmentRecord row = SegmentRecord.builder(UUID.randomUUID(), start, start + 99, LeaderEpochs.of(0, start))
                    .state(SegmentState.COPY_SEGMENT_FINISHED)
                    .build();
            lost.add(
                    new ListedPartition(
                            new PartitionKey("lost", ORDERS, partition), "orders", 2, 1, PartitionDeletion.NONE),
                    new TieredLog(PartitionSummary.NEW, new ReconstructedLog(List.of(row), 0)),
                    List::of);
        });
        Choices choices = new Choices();
        choices.partitionCounts = partitionCounts;
        choices.shareGroups = shareGroups;
        return Planner.propose("lost", lost, nodes, choices, Instant.EPOCH);
    }

    private static Node node(String role, int id, Map<String, String> file) {
        Map<String, String> settings = new HashMap<>(file);
        settings.putAll(Map.of("node.id", Integer.toString(id), "process.roles", role));
        return new Node(role + ".properties", settings);
    }

    private Map<String, String> plannedSettings() {
        return propose().plan().topics().get(0).config();
    }

    private static Position at(int partition, long offset) {
        return new Position("orders", partition, offset, -1, "");
    }

    private void assertNote(String pattern) {
        assertThat(propose().notes()).anySatisfy(note -> assertThat(note).containsPattern(pattern));
    }

    @Test
    void aGroupStartsAtTheBeginningOfPartitionsThatWereEmptyUnknownOrAbsentInTheBackup() {
        logs.addAll(List.of(new Log(40, 40), Log.UNKNOWN));
        segments.putAll(Map.of(1, 40L, 2, 0L, 3, 0L));
        partitionCounts.put("orders", 5);
        positions.add(at(0, 17));

        assertThat(propose().plan().groups().get("billing"))
                .containsExactly(at(0, 17), at(1, 40), at(2, 0), at(3, 0), at(4, 0));
        assertNote("start at the beginning.*: billing");
    }

    /** The lost cluster would not have given it those records either. */
    @Test
    void aGroupGetsNoPositionInAPartitionWhoseRecordsItHadLeftAlone() {
        logs.addAll(List.of(new Log(0, 1), new Log(0, 50), new Log(0, 50)));
        segments.putAll(Map.of(1, 0L, 2, 50L));
        positions.add(at(0, 17));

        assertThat(propose().plan().groups().get("billing")).containsExactly(at(0, 17), at(2, 50), at(3, 0));
        assertNote("auto.offset.reset.*: billing");
    }

    @Test
    void aGroupGetsNoPositionInATopicThatItDidNotRead() {
        logs.set(0, new Log(0, 0));
        positions.add(new Position("payments", 0, 17, -1, ""));

        assertThat(propose().plan().groups()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"5, 10, ''", "10, 10, done", "109, 109, done", "110, 110, ''", "200, 110, ''"})
    void metadataStaysOnlyWithAnOffsetThatStillMeansTheSameRecord(long saved, long planned, String metadata) {
        segments.put(0, 10L);
        positions.add(new Position("orders", 0, saved, -1, "done"));

        assertThat(propose().plan().groups().get("billing"))
                .containsExactly(new Position("orders", 0, planned, -1, metadata));
    }

    @Test
    void missingFirstSegmentsCountAlthoughTheBackupLacksTheEndOrThePartition() {
        logs.set(0, Log.withoutEnd(0));
        segments.putAll(Map.of(0, 208L, 1, 104L));

        assertThat(propose().decisions())
                .anyMatch(stop -> stop.contains("orders-0 (offsets 0 to 207), orders-1 (offsets 0 to 103)"));
    }

    @Test
    void savedRecordsAreNoMissingStartAndAreReadAgain() {
        logs.set(0, new Log(50, 300));
        segments.clear();
        records.add(RECORD);
        config.put("cleanup.policy", "compact");
        positions.add(at(0, 300));

        assertThat(propose().decisions()).isEmpty();
        assertThat(propose().plan().groups().get("billing")).containsExactly(at(0, 50));
    }

    @Test
    void aShareGroupContinuesAtItsOffsetAndBeginsANewPartitionAtItsStart() {
        segments.put(1, 0L);
        sharePositions.add(at(0, 17));

        assertThat(propose().plan().shareGroups()).isEqualTo(Map.of("workers", List.of(at(0, 17), at(1, 0))));
    }

    @Test
    void aShareGroupThatTheBackupLacksReceivesEveryRecord() {
        shareGroups.add("mailers");

        assertThat(propose().plan().shareGroupSettings())
                .isEqualTo(Map.of("mailers", Map.of("share.auto.offset.reset", "earliest")));
    }

    @Test
    void aCompactedTopicGetsItsSavedRecordsAndNotItsOldSegments() {
        config.put("cleanup.policy", "compact");
        records.add(RECORD);

        Proposal proposal = propose();

        assertThat(proposal.decisions()).isEmpty();
        assertThat(proposal.lastSegments()).isEmpty();
        assertThat(proposal.plan().tiered()).isEmpty();
        assertThat(proposal.plan().topics().get(0).records()).containsExactly(RECORD);
        assertThat(plannedSettings())
                .containsEntry("cleanup.policy", "compact")
                .doesNotContainKey("remote.storage.enable");
    }

    @ParameterizedTest
    @CsvSource({"'', 50", "7, 7", "${env:COUNT}, 0"})
    void theMetadataTopicsPartitionsComeFromTheBrokersFiles(String value, int planned) {
        brokerFile.put("remote.log.metadata.manager.impl.prefix", "ours.");
        brokerFile.put("ours.remote.log.metadata.topic.num.partitions", value);

        assertThat(propose().plan().metadataTopicPartitions()).isEqualTo(planned);
    }

    @Test
    void minInSyncReplicasIsInheritedOnlyFromTheControllersFiles() {
        config.put(MIN_ISR, "2");
        brokerFile.put(MIN_ISR, "2");
        assertThat(plannedSettings()).containsEntry(MIN_ISR, "2");

        controllerFile.put(MIN_ISR, "2");
        assertThat(plannedSettings()).doesNotContainKey(MIN_ISR);
        assertThat(propose().plan().minInSyncReplicas()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"2, 1", "1, 2"})
    void theDefaultOfMinInSyncReplicasDoesNotFall(String saved, String inBrokersFiles) {
        config.put(MIN_ISR, saved);
        brokerFile.put(MIN_ISR, inBrokersFiles);

        assertThat(propose().plan().minInSyncReplicas()).isEqualTo(2);
        assertThat(plannedSettings()).containsEntry(MIN_ISR, saved);
    }
}

package dev.shelfmark.tool.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.memory.InMemoryAdministration;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import dev.shelfmark.tool.check.BucketIndex;
import dev.shelfmark.tool.check.BucketOwnership;
import dev.shelfmark.tool.check.CatalogueMode;
import dev.shelfmark.tool.check.CheckOptions;
import dev.shelfmark.tool.check.CheckScope;
import dev.shelfmark.tool.check.ConsistencyChecker;
import dev.shelfmark.tool.check.FindingCause;
import dev.shelfmark.tool.check.FindingCause.Remedy;
import dev.shelfmark.tool.check.Sources;
import dev.shelfmark.tool.storage.bucket.AivenCustomMetadata;
import dev.shelfmark.tool.storage.bucket.AivenLayout;
import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What is rebuilt from the bucket of a random history against what the catalogue had, field by field. The exceptions are those of docs/reference/restore.md:
 * uploads that were whole but never reported and deletions that had only begun count as finished, times are the objects', versions
 * are new.
 */
@Tag("integration")
final class RandomHistoryTest {

    private static final int STEPS = 40;

    @TempDir
    private Path directory;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, 100);
    }

    private final Map<CatalogueStore, StoreAdministration> administrations = new HashMap<>();

    private CatalogueStore store() {
        InMemoryCatalogueStore.Database database = new InMemoryCatalogueStore.Database(Clock.systemUTC());
        database.putCluster(
                new ClusterRecord(RandomHistory.CLUSTER, ClusterState.RESTORING, 1, Instant.EPOCH, "ada", ""));
        CatalogueStore store = new InMemoryCatalogueStore(database, Retention.NONE, StoreListener.NONE);
        administrations.put(store, new InMemoryAdministration(database));
        return store;
    }

    /** Recovers a catalogue without brokers, and returns the kinds that it found. */
    private Set<FindingCause> rebuild(RandomHistory history, CatalogueStore into) {
        CheckOptions options = new CheckOptions();

        ConsistencyChecker checker = new ConsistencyChecker(
                new Sources(
                        RandomHistory.CLUSTER,
                        PartitionFilter.ALL,
                        into.listing(),
                        Objects.requireNonNull(administrations.get(into)),
                        null,
                        BucketOwnership.ALL_TOPICS),
                options,
                new ToolContext(
                        List.of(),
                        connection -> new MemoryBrokers("unused", 1),
                        Clock.systemUTC(),
                        Map.of(),
                        "ada",
                        false,
                        () -> false),
                new ProgressDisplay(new PrintWriter(Writer.nullWriter()), false, System::nanoTime));
        Bucket bucket = new Bucket(
                history,
                "",
                new AivenLayout(),
                history.customMetadata().stream()
                        .map(AivenCustomMetadata::valueOf)
                        .collect(Collectors.toSet()),
                null);
        RepairExecutor executor = new RepairExecutor(into, () -> {});
        Set<FindingCause> kinds = EnumSet.noneOf(FindingCause.class);
        try (Workers requests = new Workers(4, 100, () -> false);
                BucketIndex index = new BucketIndex(
                        bucket, RandomHistory.CLUSTER, requests, BucketIndex.Depth.EVERY_SEGMENT, directory)) {
            checker.listBucket(index);
            checker.checkPartitions(
                    CheckScope.all(CatalogueMode.PAUSED),
                    findings -> findings.forEach(finding -> {
                        kinds.add(finding.cause());
                        if (finding.cause().remedy() == Remedy.RECOVER) {
                            assertThat(executor.apply(List.of(finding))).isEmpty();
                        }
                    }));
        }
        return kinds;
    }

    private static PartitionSummary read(
            RandomHistory history, CatalogueStore store, int partition, Map<UUID, SegmentRecord> rows) {
        return store.read(history.key(partition), new Selection.ChangedSince(0), row -> rows.put(row.segmentId(), row));
    }

    private static List<SegmentRecord> finished(Map<UUID, SegmentRecord> rows) {
        return rows.values().stream()
                .filter(row -> row.state() == SegmentState.COPY_SEGMENT_FINISHED)
                .sorted(Comparator.comparingLong(SegmentRecord::finishedVersion))
                .toList();
    }

    /** All but versions and the time of the last change. */
    private static List<Object> fields(SegmentRecord row) {
        List<Object> fields = new ArrayList<>(List.of(
                row.segmentId(),
                row.startOffset(),
                row.endOffset(),
                row.leaderEpochs(),
                row.maxTimestampMs(),
                row.sizeInBytes(),
                row.txnIndexEmpty(),
                row.brokerId()));
        fields.add(String.valueOf(
                row.customMetadata() == null ? null : row.customMetadata().hashCode()));
        return fields;
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void lostCatalogueIsRebuiltToItsOriginalRows(long seed) {
        CatalogueStore original = store();
        RandomHistory history = new RandomHistory(seed, original).play(STEPS);
        CatalogueStore rebuilt = store();
        rebuild(history, rebuilt);
        for (int partition = 0; partition < 2; partition++) {
            Map<UUID, SegmentRecord> before = new HashMap<>();
            Map<UUID, SegmentRecord> after = new HashMap<>();
            PartitionSummary summaryBefore = read(history, original, partition, before);
            PartitionSummary summaryAfter = read(history, rebuilt, partition, after);
            List<List<Object>> expected =
                    finished(before).stream().map(RandomHistoryTest::fields).toList();
            List<List<Object>> found = finished(after).stream()
                    .filter(row -> !history.givenUpWhole.contains(row.segmentId())
                            && !history.deletionBegun.contains(row.segmentId()))
                    .map(RandomHistoryTest::fields)
                    .toList();
            assertThat(found)
                    .as("segments in the order in which they were finished")
                    .isEqualTo(expected);
            assertThat(after.keySet()).doesNotContainAnyElementsOf(history.gone);
            assertThat(after.values()).allMatch(row -> row.state() == SegmentState.COPY_SEGMENT_FINISHED);
            assertThat(summaryAfter.liveSegments()).isEqualTo(after.size());
            summaryAfter
                    .highestOffsets()
                    .forEach((epoch, highest) -> assertThat(
                                    summaryBefore.highestOffsets().get(epoch))
                            .as("of epoch %s", epoch)
                            .satisfiesAnyOf(
                                    known -> assertThat(known).isNotNull().isGreaterThanOrEqualTo(highest),
                                    known -> assertThat(givenUp(history, after, epoch))
                                            .isTrue()));
        }
        assertThat(rebuild(history, rebuilt))
                .as("a second run")
                .doesNotContain(FindingCause.MISSING_ROW, FindingCause.CONTRADICTION, FindingCause.HEAD_MISMATCH);
    }

    private static boolean givenUp(RandomHistory history, Map<UUID, SegmentRecord> rows, int epoch) {
        return history.givenUpWhole.stream()
                .map(rows::get)
                .anyMatch(row -> row != null && row.leaderEpochs().position(epoch) >= 0);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aCompleteCatalogueStaysAsItIs(long seed) {
        CatalogueStore original = store();
        RandomHistory history = new RandomHistory(seed, original).play(STEPS);
        Map<UUID, SegmentRecord> before = new HashMap<>();
        List<PartitionSummary> summaries =
                List.of(read(history, original, 0, before), read(history, original, 1, before));
        Set<FindingCause> kinds = rebuild(history, original);
        Map<UUID, SegmentRecord> after = new HashMap<>();
        assertThat(List.of(read(history, original, 0, after), read(history, original, 1, after)))
                .isEqualTo(summaries);
        assertThat(after).isEqualTo(before);
        assertThat(kinds)
                .doesNotContain(
                        FindingCause.CONTRADICTION,
                        FindingCause.ROW_WITHOUT_OBJECT,
                        FindingCause.MISSING_CUSTOM_METADATA);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void olderCatalogueGetsItsMissingRows(long seed) {
        CatalogueStore older = store();
        new RandomHistory(seed, older).play(STEPS / 2);
        CatalogueStore original = store();
        // The same seed; what follows of each partition is other, as its random numbers are.
        RandomHistory history = new RandomHistory(seed, original).play(STEPS / 2);
        Map<UUID, SegmentRecord> known = new HashMap<>();
        read(history, older, 0, known);
        read(history, older, 1, known);
        history.playOn(STEPS / 2);
        rebuild(history, older);
        for (int partition = 0; partition < 2; partition++) {
            Map<UUID, SegmentRecord> before = new HashMap<>();
            Map<UUID, SegmentRecord> after = new HashMap<>();
            read(history, original, partition, before);
            read(history, older, partition, after);
            assertThat(finished(after).stream().map(RandomHistoryTest::fields))
                    .containsAll(finished(before).stream()
                            .map(RandomHistoryTest::fields)
                            .toList());
            after.forEach((id, row) -> {
                SegmentRecord was = known.get(id);
                if (was != null && was.state() != SegmentState.COPY_SEGMENT_STARTED) {
                    assertThat(row).as("a row that was there").isEqualTo(was);
                }
            });
        }
    }
}

package dev.shelfmark.compat;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.compat.dynamodb.DynamoDbBackEnd;
import dev.shelfmark.compat.dynamodb.TableItems;
import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.harness.CorruptibleHarness;
import dev.shelfmark.compat.store.StoreContract;
import dev.shelfmark.compat.store.TestPartition;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.TopicPattern;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shelfmark;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cluster.StaleOffsets;
import dev.shelfmark.tool.support.log.Actor;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.kafka.common.config.ConfigDef;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code shelfmark repair} on every store: with lost summaries, lost responses, a concurrent broker and kills. */
@DisplayName("Repair: repairs rows and summaries, with the same result wherever it is interrupted")
abstract class RepairContract extends StoreContract {

    private static final String TOPIC = "orders";

    private Path directory;
    private PartitionKey key;
    private Runnable beforeCommit;
    private Runnable afterCommit;

    @BeforeEach
    void newWorld(@TempDir Path temporary) throws IOException {
        directory = Files.createTempDirectory(temporary, "world");
        Files.writeString(directory.resolve("config"), "store=harness\n");
        key = new PartitionKey(newCluster(), UUID.randomUUID(), 0);
        beforeCommit = () -> {};
        afterCommit = () -> {};
    }

    private static SegmentRecord segment(long start) {
        return SegmentRecord.builder(UUID.randomUUID(), start, start + 99, LeaderEpochs.of(2, start))
                .maxTimestampMs(5)
                .sizeInBytes(1000)
                .txnIndexEmpty(true)
                .build();
    }

    /** Reports a segment's upload as a broker does. */
    private SegmentRecord row(SegmentRecord segment) {
        report(new MetadataEvent.AddSegment(segment), update(segment, COPY_SEGMENT_FINISHED));
        return segment;
    }

    private static MetadataEvent update(SegmentRecord segment, SegmentState state) {
        return new MetadataEvent.UpdateSegment(segment.segmentId(), state, null, 1, segment.startOffset());
    }

    private void report(MetadataEvent... events) {
        assertThat(catalogue().writer().write(key, TOPIC, List.of(events), Deadline.in(Duration.ofSeconds(60))))
                .allMatch(WriteOutcome.Done.class::isInstance);
    }

    private SegmentCatalogue catalogue() {
        return new SegmentCatalogue(store(), CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run);
    }

    private SegmentRecord upload(SegmentRecord segment) throws IOException {
        String topicId = TextualId.of(key.topicId());
        String id = TextualId.of(segment.segmentId());
        String manifest = """
                {"version":"1","chunkIndex":{"originalFileSize":1000},"segmentIndexes":{"transaction":null},
                 "remoteLogSegmentMetadata":{"remoteLogSegmentId":{"id":"%s",
                   "topicIdPartition":{"topicId":"%s","topicPartition":{"topic":"orders","partition":0}}},
                  "startOffset":%3$s,"endOffset":%4$s,"maxTimestampMs":5,"brokerId":7,"eventTimestampMs":6,
                  "segmentLeaderEpochs":{"2":%3$s}}}""".formatted(id, topicId, segment.startOffset(), segment.endOffset());
        Path folder = Files.createDirectories(directory.resolve("bucket/" + TOPIC + "-" + topicId + "/0"));
        for (String file : List.of("log", "indexes", "rsm-manifest")) {
            Files.writeString(
                    folder.resolve(String.format(Locale.ROOT, "%020d-%s.%s", segment.startOffset(), id, file)),
                    manifest);
        }
        return segment;
    }

    /** The start offsets of the segments that a broker lists. It refuses a summary that does not fit them. */
    private List<Long> listed() {
        List<Long> starts = new ArrayList<>();
        catalogue().list(key, Function.identity()).forEachRemaining(row -> starts.add(row.startOffset()));
        return starts;
    }

    private String run(int exit, String command) {
        ToolContext context = new ToolContext(
                List.of(new HarnessProvider()),
                connection -> {
                    throw new AssertionError("no broker is named");
                },
                Clock.systemUTC(),
                Map.of(),
                "ada",
                false,
                () -> false,
                Optional.empty());
        StringWriter output = new StringWriter();
        PrintWriter printer = new PrintWriter(output);
        int code = Shelfmark.commandLine(context, printer, printer)
                .execute(command.replace("CONFIG", "--config " + directory.resolve("config"))
                        .split(" ", -1));
        assertThat(code).as(output.toString()).isEqualTo(exit);
        return output.toString();
    }

    private String repair(int exit, String... more) {
        return repair(key, directory.resolve("bucket"), exit, more);
    }

    private String repair(PartitionKey partition, Path bucket, int exit, String... more) {
        return run(
                exit,
                "repair CONFIG --yes --unknown-topics --retire orders --cluster=" + partition.clusterId() + " --bucket "
                        + bucket + String.join("", more));
    }

    private void close() {
        run(0, "state set CONFIG --yes --note test " + key.clusterId() + " recovering");
    }

    /** A partition without its summary, and with a segment that has no row. */
    private void partitionWithoutSummary() throws IOException {
        row(upload(segment(0)));
        upload(segment(100));
        row(upload(segment(200)));
        harness().loseSummary(key);
        close();
    }

    @Test
    void aLostSummaryIsRebuiltWhereverTheRunIsKilled() throws IOException {
        partitionWithoutSummary();
        AtomicInteger commits = new AtomicInteger();
        afterCommit = commits::incrementAndGet;
        repair(0);
        assertThat(listed()).containsExactly(0L, 100L, 200L);

        for (int kill = commits.get(); kill > 0; kill--) {
            newWorld(directory);
            partitionWithoutSummary();
            AtomicInteger left = new AtomicInteger(kill);
            afterCommit = () -> {
                if (left.decrementAndGet() == 0) {
                    throw new IllegalStateException("killed");
                }
            };
            repair(5);
            repair(0);
            row(segment(300));
            assertThat(listed()).as("killed after commit %d", kill).containsExactly(0L, 100L, 200L, 300L);
        }
    }

    @Test
    void thePreviewDoesNotCallALostSummaryALossOfRecords() throws IOException {
        partitionWithoutSummary();

        assertThat(run(
                        0,
                        "repair CONFIG --unknown-topics --cluster=" + key.clusterId() + " --bucket "
                                + directory.resolve("bucket")))
                .contains("OUTDATED_ROWS", "but has no row")
                .doesNotContain(FindingType.DAMAGED_ROW.name());
    }

    /** Offsets 100 to 299 were given up, and the segment from 100 to 199 has got its row back. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void theRestOfAGivenUpGapStaysOnRecordWhereverTheRunIsKilled(int kill) {
        administration()
                .putCluster(new ClusterRecord(key.clusterId(), ClusterState.READY, 1, Instant.now(), "test", ""));
        row(segment(0));
        row(segment(300));
        TestPartition partition = new TestPartition(store(), key);
        partition.put(SegmentRecord.builder(UUID.randomUUID(), 100, 299, LeaderEpochs.of(2, 100))
                .state(SegmentState.DELETE_SEGMENT_FINISHED)
                .brokerId(SegmentRecord.GIVEN_UP_GAP)
                .build());
        row(segment(100));
        String repair = "repair CONFIG --yes --cluster=" + key.clusterId();
        AtomicInteger left = new AtomicInteger(kill);
        afterCommit = () -> {
            if (left.decrementAndGet() == 0) {
                throw new IllegalStateException("killed");
            }
        };

        run(5, repair);
        run(0, repair);

        assertThat(partition.select(new Selection.ChangedSince(0)))
                .filteredOn(SegmentRecord::isGivenUpGap)
                .map(row -> row.startOffset() + " to " + row.endOffset())
                .containsExactly("200 to 299");
        row(segment(400));
        assertThat(listed()).containsExactly(0L, 100L, 300L, 400L);
    }

    /** For stores whose harness can remove a row. */
    final void repairsACommitThatWasCutInHalf() throws IOException {
        row(upload(segment(0)));
        ((CorruptibleHarness) harness())
                .loseSegment(key, row(upload(segment(100))).segmentId());
        PartitionKey torn = key;
        key = new PartitionKey(key.clusterId(), UUID.randomUUID(), 0);
        upload(segment(0));
        assertThat(run(1, "check CONFIG --output csv --cluster=" + key.clusterId()))
                .contains("OUTDATED_ROWS", TextualId.of(torn.topicId()))
                .containsAnyOf("the partition summary counts", "the last commit is only partly visible");
        close();

        assertThat(repair(0)).contains("3 x OUTDATED_ROWS");
        assertThat(listed()).containsExactly(0L);
        key = torn;
        assertThat(listed()).containsExactly(0L, 100L);
    }

    /** The commits that write different kinds of items on DynamoDB. */
    private enum Commit {
        FIRST_OF_PARTITION,
        START_OF_UPLOAD,
        END_OF_UPLOAD,
        END_OF_DELETION,
        END_OF_TIERING
    }

    /** A cluster of its own, whose last commit lacks some items. */
    private record PartialCommit(Commit kind, PartitionKey key, Path bucket, List<String> reverted) {}

    /**
     * For DynamoDB. Tries every part of a transaction that a restored table can have, from one item to all but one. The
     * repairs run side by side, because the store waits for seconds before it takes a commit for incomplete.
     */
    final void repairsEveryPartOfEveryCommit() throws IOException {
        List<PartialCommit> commits = new ArrayList<>();
        for (Commit kind : Commit.values()) {
            commits.addAll(everyPartOf(kind));
        }
        Concurrently.run(commits.size(), thread -> {
            PartialCommit commit = commits.get(thread);
            assertThatCode(() -> assertRepaired(commit))
                    .as("%s without %s", commit.kind(), commit.reverted())
                    .doesNotThrowAnyException();
        });
    }

    private List<PartialCommit> everyPartOf(Commit kind) throws IOException {
        List<PartialCommit> commits = new ArrayList<>();
        int parts = 2;
        for (int lost = 1; lost < parts; lost++) {
            newWorld(directory);
            Runnable commit = prepare(kind);
            TableItems before = DynamoDbBackEnd.items(harness(), key.clusterId());
            commit.run();
            TableItems after = DynamoDbBackEnd.items(harness(), key.clusterId());
            // Nothing depends on the history, which may have gaps anyway.
            List<String> written = after.writtenSince(before).stream()
                    .filter(name -> !name.startsWith("history#"))
                    .toList();
            parts = (1 << written.size()) - 1;
            assertThat(parts).isGreaterThan(2);
            List<String> reverted = BitSet.valueOf(new long[] {lost}).stream()
                    .mapToObj(written::get)
                    .toList();
            reverted.forEach(name -> after.revert(name, before));
            close();
            commits.add(new PartialCommit(kind, key, directory.resolve("bucket"), reverted));
        }
        return commits;
    }

    private void assertRepaired(PartialCommit commit) {
        Commit kind = commit.kind();
        PartitionKey partition = commit.key();
        repair(partition, commit.bucket(), 0, " --trust-bucket");
        List<Long> finished = new ArrayList<>();
        CatalogueStore restarted = open();
        new SegmentCatalogue(restarted, CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run)
                .list(partition, row -> row.finished() ? List.of(row.startOffset()) : List.<Long>of())
                .forEachRemaining(finished::addAll);
        assertThat(finished).isEqualTo(kind == Commit.END_OF_TIERING ? List.of() : List.of(100L));
        assertThat(restarted.listing().partitions(partition.clusterId(), new TopicPattern(TOPIC)))
                .extracting(ListedPartition::key)
                .containsExactly(partition);
        if (kind != Commit.END_OF_TIERING) {
            assertThat(restarted.listing().summary(partition).highestOffsets()).isEqualTo(Map.of(2, 199L));
        }
    }

    /** Writes what comes before a commit, and returns that commit. The bucket is as the broker has left it afterwards. */
    private Runnable prepare(Commit kind) throws IOException {
        Files.createDirectories(directory.resolve("bucket"));
        SegmentRecord old = segment(0);
        SegmentRecord kept = kind == Commit.END_OF_TIERING ? segment(100) : upload(segment(100));
        if (kind != Commit.FIRST_OF_PARTITION) {
            row(old);
            report(update(old, DELETE_SEGMENT_STARTED));
        }
        MetadataEvent deleted = update(old, SegmentState.DELETE_SEGMENT_FINISHED);
        MetadataEvent started = new MetadataEvent.AddSegment(kept);
        return switch (kind) {
            case FIRST_OF_PARTITION -> () -> report(started);
            case START_OF_UPLOAD -> {
                report(deleted);
                yield () -> report(started);
            }
            case END_OF_UPLOAD -> {
                report(deleted, started);
                yield () -> report(update(kept, COPY_SEGMENT_FINISHED));
            }
            case END_OF_DELETION -> {
                row(kept);
                yield () -> report(deleted);
            }
            case END_OF_TIERING ->
                () -> report(new MetadataEvent.UpdateSegment(
                        old.segmentId(),
                        SegmentState.DELETE_SEGMENT_FINISHED,
                        null,
                        1,
                        System.currentTimeMillis(),
                        StateChangeReason.TOPIC_DELETION));
        };
    }

    /** For stores whose harness can damage a row. */
    final void rewritesWrongRows() throws IOException {
        row(upload(segment(0)).toBuilder().sizeInBytes(1).build());
        for (SegmentRecord row : List.of(row(upload(segment(100))), row(upload(segment(200))))) {
            ((CorruptibleHarness) harness()).corruptSegmentState(key, row.segmentId());
        }
        close();
        assertThat(repair(1)).contains("2 x DAMAGED_ROW", "--rewrite");

        repair(0, " --rewrite");

        assertThat(listed()).containsExactly(0L, 100L, 200L);
        assertThat(store().listing().segments(key, Kept.LIVE)).allMatch(row -> row.sizeInBytes() == 1000);
    }

    enum Damage {
        UNREADABLE_ROW,
        UNREADABLE_SUMMARY,
        LOST_SUMMARY
    }

    /** For stores whose harness can damage a row. The bucket is a copy's, which has another segment at offset 100. */
    final void findsAMissingObjectDespite(Damage damage) throws IOException {
        SegmentRecord first = row(upload(segment(0)));
        row(segment(100));
        SegmentRecord ofCopy = upload(segment(100));
        CorruptibleHarness harness = (CorruptibleHarness) harness();
        switch (damage) {
            case UNREADABLE_ROW -> harness.corruptSegmentState(key, first.segmentId());
            case UNREADABLE_SUMMARY -> harness.corruptSummary(key);
            case LOST_SUMMARY -> harness.loseSummary(key);
        }
        close();
        AtomicInteger commits = new AtomicInteger();
        afterCommit = commits::incrementAndGet;

        String refusal = run(
                1,
                "repair CONFIG --yes --unknown-topics --rewrite --trust-bucket --cluster=" + key.clusterId()
                        + " --bucket " + directory.resolve("bucket"));

        assertThat(commits).hasValue(0);
        assertThat(refusal).contains("add --retire", "No row was changed");
        repair(0, " --rewrite --trust-bucket");
        assertThat(catalogue().lookupOr(key, 2, 100, Optional::empty).map(SegmentRecord::segmentId))
                .contains(ofCopy.segmentId());
    }

    /** For stores whose harness can damage a summary. The first partition has no objects. */
    final void rewritesUnreadableSummaries() throws IOException {
        SegmentRecord expired = row(segment(0));
        report(update(expired, DELETE_SEGMENT_STARTED), update(expired, SegmentState.DELETE_SEGMENT_FINISHED));
        ((CorruptibleHarness) harness()).corruptSummary(key);
        key = new PartitionKey(key.clusterId(), UUID.randomUUID(), 0);
        row(upload(segment(0)).toBuilder().sizeInBytes(1).build());
        upload(segment(100));
        row(upload(segment(200)));
        ((CorruptibleHarness) harness()).corruptSummary(key);
        var cluster = store().cluster(key.clusterId());
        assertThat(repair(1)).contains("3 x DAMAGED_ROW", "--rewrite");
        assertThat(store().cluster(key.clusterId()))
                .as("tiered storage was never paused")
                .isEqualTo(cluster);

        repair(0, " --rewrite");

        row(segment(300));
        assertThat(listed()).containsExactly(0L, 100L, 200L, 300L);
        assertThat(catalogue().lookupOr(key, 2, 99, Optional::empty).map(SegmentRecord::sizeInBytes))
                .contains(1000);
        assertThat(store().listing().partitions(key.clusterId()))
                .hasSize(2)
                .allMatch(partition -> partition.topicName().equals(TOPIC));
    }

    @Test
    void lostResponsesAreReadBackAndLargePartitionsTakeSeveralCommits() throws IOException {
        partitionWithoutSummary();
        int segments = store().maxSegmentsPerCommit() + 3;
        for (int i = 3; i < segments; i++) {
            upload(segment(100L * i));
        }
        afterCommit = () -> {
            throw new StoreException.OutcomeUnknown("the answer was lost", null);
        };

        repair(0);

        assertThat(listed()).hasSize(segments);
    }

    @Test
    void aRetiredRowIsRestoredAndNotPurged() throws IOException {
        SegmentRecord lost = row(segment(0));
        row(upload(segment(100)));
        close();
        repair(0);
        assertThat(listed()).containsExactly(100L);
        assertThat(store().listing().history(key))
                .filteredOn(entry -> entry.change().brokerId() == Actor.REPAIR)
                .hasSize(2);

        upload(lost);
        repair(0);

        open(Retention.NONE, StoreListener.NONE).purgeDeleted(key.clusterId(), 100);
        assertThat(listed()).containsExactly(0L, 100L);
        assertThat(store().listing().segments(key, Kept.DELETED)).isEmpty();
    }

    @Test
    void aConcurrentCommitIsNotOverwritten() throws IOException {
        SegmentRecord contested = row(segment(0));
        row(segment(100));
        row(upload(segment(200)));
        close();
        beforeCommit = () -> {
            beforeCommit = () -> {};
            report(update(contested, DELETE_SEGMENT_STARTED));
            row(segment(300));
        };

        assertThat(repair(1)).contains("repaired 1; 1 had changed");
        assertThat(listed()).containsExactly(0L, 200L, 300L);
    }

    /** On DynamoDB, these offsets are in more items than one transaction can change. */
    @Test
    void staleOffsetsOfThousandsOfEpochsAreWithdrawnEvenIfTheRunIsKilled() {
        for (int first = 0; first < 12_800; first += 3_200) {
            TreeMap<Integer, Long> epochs = new TreeMap<>();
            for (int epoch = first; epoch < first + 3_200; epoch += 64) {
                epochs.put(epoch, (long) epoch);
            }
            SegmentRecord segment =
                    row(SegmentRecord.builder(UUID.randomUUID(), first, first + 3_199, LeaderEpochs.of(epochs))
                            .build());
            report(update(segment, DELETE_SEGMENT_STARTED), update(segment, SegmentState.DELETE_SEGMENT_FINISHED));
        }
        assertThat(store().listing().summary(key).highestOffsets()).hasSize(200);

        AtomicInteger commits = new AtomicInteger();
        Runnable killAtTheFourthCommit = () -> {
            if (commits.incrementAndGet() == 4) {
                throw new IllegalStateException("killed");
            }
        };
        Throwable unused =
                catchThrowable(() -> StaleOffsets.withdraw(store(), key, Instant.now(), killAtTheFourthCommit));
        StaleOffsets.withdraw(store(), key, Instant.now(), () -> {});

        assertThat(store().listing().summary(key).highestOffsets()).isEmpty();
        row(segment(0));
        assertThat(store().listing().summary(key).highestOffsets()).isEqualTo(Map.of(2, 99L));
    }

    /** Gives the command the harness's database, and runs the test's steps around each commit. */
    private final class HarnessProvider implements StoreProvider {

        @Override
        public String name() {
            return "harness";
        }

        @Override
        public ConfigDef configDef() {
            return new ConfigDef();
        }

        @Override
        public CatalogueStore open(StoreContext context) {
            CatalogueStore store = harness().open(context.retention(), StoreListener.NONE);
            return (CatalogueStore) Proxy.newProxyInstance(
                    CatalogueStore.class.getClassLoader(),
                    new Class<?>[] {CatalogueStore.class},
                    (proxy, method, arguments) -> {
                        if (method.getName().equals("administration")) {
                            // The harness opens stores with a broker's login.
                            return closeLater(harness().administration());
                        }
                        if (method.getName().equals("commit")) {
                            beforeCommit.run();
                        }
                        try {
                            Object result = method.invoke(store, arguments);
                            if (result instanceof CommitResult.Committed) {
                                afterCommit.run();
                            }
                            return result;
                        } catch (InvocationTargetException e) {
                            throw e.getCause();
                        }
                    });
        }
    }
}

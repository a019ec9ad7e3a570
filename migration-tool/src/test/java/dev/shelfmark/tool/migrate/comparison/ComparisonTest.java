package dev.shelfmark.tool.migrate.comparison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.shelfmark.compat.dynamodb.DynamoDbServer;
import dev.shelfmark.compat.postgres.PostgresDatabase;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.servers.PostgresServer;
import dev.shelfmark.servers.StoreProviders;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.migrate.ImportFixture;
import dev.shelfmark.tool.migrate.RandomHistory;
import dev.shelfmark.tool.migrate.importer.EventDecoder;
import dev.shelfmark.tool.rollback.Rollbacks;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.log.CatalogueGaps;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code migrate} and {@code rollback} compare partitions in sets, and miss no partition's difference in a set. */
public final class ComparisonTest {

    private static final Uuid TOPIC = new Uuid(7, 7);

    private final MemoryBrokers topic = new MemoryBrokers(ImportFixture.CLUSTER, 1);

    @TempDir
    private Path directory = Path.of("");

    /** Writes finished segments for the partitions from {@code first} up to, but without, {@code end}. */
    private void tier(int first, int end, int segments) {
        for (int number = first; number < end; number++) {
            for (long start = 0; start < 10L * segments; start += 10) {
                RemoteLogSegmentId id = RemoteLogSegmentId.generateNew(new TopicIdPartition(TOPIC, number, "orders"));
                topic.write(new RemoteLogSegmentMetadata(id, start, start + 9, 1, 1, 1, 300, Map.of(0, start)));
                topic.write(new RemoteLogSegmentMetadataUpdate(
                        id, 2, Optional.empty(), RemoteLogSegmentState.COPY_SEGMENT_FINISHED, 1));
            }
        }
    }

    /** Makes a pass of a rollback over a topic that has all events. Returns whether the pass found the topic complete. */
    private boolean rollbackPass(ImportFixture catalogue) {
        return Rollbacks.of(catalogue.migration(topic)).exportAndCompare(catalogue.verification(topic));
    }

    /** The claim's renewal is not thread-safe, and the check of a migration renews the claim. */
    @Test
    void theNextMetadataPartitionIsReplayedMeanwhileAndOnlyTheCallerChecks() {
        MemoryBrokers wide = new MemoryBrokers(ImportFixture.CLUSTER, 3);
        new RandomHistory(1, wide, 8, 4).write(300);
        Set<Thread> checking = ConcurrentHashMap.newKeySet();
        Verification verification = new Verification(
                new ImportFixture(wide, directory).migration(wide),
                new EventDecoder(unreadable -> false),
                () -> checking.add(Thread.currentThread()));
        MetadataTopic all = wide.upTo(Long.MAX_VALUE);
        long ofTheFirstTwo =
                all.partitions().get(0).end() + all.partitions().get(1).end();
        List<Integer> order = new ArrayList<>();

        verification.replay(all, (caches, partition) -> {
            if (partition == 0) {
                Deadline.in(Duration.ofSeconds(20)).await(() -> wide.polled.get() >= ofTheFirstTwo);
                assertThat(wide.polled).hasValue(ofTheFirstTwo);
            }
            assertThat(caches.keySet()).isNotEmpty().allMatch(each -> all.partitionOf(each) == partition);
            order.add(partition);
        });

        assertThat(order).containsExactly(0, 1, 2);
        assertThat(checking).containsExactly(Thread.currentThread());
    }

    /** Only partition 1 differs. */
    @Nested
    final class Strictness {

        private final TamperedStore tampered = new TamperedStore();

        private ImportFixture imported(TamperedStore.Tampering afterImport) {
            tier(0, 3, 2);
            ImportFixture catalogue = new ImportFixture(topic, directory, tampered.store);
            catalogue.runAll(100);
            assertThat(catalogue.verify()).startsWith("3 partitions match");
            tampered.tamper(1, afterImport);
            return catalogue;
        }

        @Test
        void aSegmentWithAnotherSizeIsADifference() {
            ImportFixture catalogue = imported((summary, rows) -> {
                rows.replaceAll(row -> row.toBuilder().sizeInBytes(1).build());
                return summary;
            });

            assertThatThrownBy(catalogue::verify)
                    .hasMessageContaining("in 1 partition, for example orders-1, a segment");
            assertThatThrownBy(() -> rollbackPass(catalogue)).hasMessageContaining("other offsets, epochs or sizes");
        }

        @Test
        void aPartitionThatTheCatalogueLacksIsADifference() {
            ImportFixture catalogue = imported((summary, rows) -> {
                rows.clear();
                return PartitionSummary.NEW;
            });

            assertThatThrownBy(catalogue::verify).hasMessageContaining("orders-1");
        }

        @Test
        void aHighestOffsetBeyondTheTopicsIsADifference() {
            ImportFixture catalogue =
                    imported((summary, rows) -> summary.with(summary.version(), new TreeMap<>(Map.of(0, 99L))));

            assertThatThrownBy(catalogue::verify).hasMessageContaining("orders-1, highest offset of epoch 0");
        }

        @Test
        void aSummaryThatCountsOtherSegmentsFails() {
            ImportFixture catalogue = imported((summary, rows) -> new PartitionSummary(
                    summary.version(),
                    "orders",
                    3,
                    summary.maxOffsetSpan(),
                    summary.deletion(),
                    summary.storedOffsets()));

            assertThatThrownBy(catalogue::verify).hasMessageContaining("has 2 live segments, but its summary counts 3");
            assertThatThrownBy(() -> rollbackPass(catalogue)).hasMessageContaining("its summary counts 3");
        }

        @Test
        void aDeletionMarkIsADifference() {
            ImportFixture catalogue = imported((summary, rows) -> new PartitionSummary(
                    summary.version(),
                    "orders",
                    summary.liveSegments(),
                    summary.maxOffsetSpan(),
                    PartitionDeletion.ALL_SEGMENTS_IN_DELETION,
                    new TreeMap<>()));

            assertThatThrownBy(catalogue::verify).hasMessageContaining("orders-1, all segments in deletion");
        }

        @Test
        void aLostSummaryFails() {
            ImportFixture catalogue = imported((summary, rows) -> summary.with(0, summary.storedOffsets()));

            assertThatThrownBy(catalogue::verify).hasMessageContaining("has segments, but no partition summary");
        }

        @Test
        void anUnreadableRowFails() {
            ImportFixture catalogue = imported((summary, rows) -> {
                if (!rows.isEmpty()) {
                    throw new StoreException.Corrupt("a row is inconsistent", null);
                }
                return summary;
            });

            assertThatThrownBy(catalogue::verify).hasMessage("a row is inconsistent");
            assertThatThrownBy(() -> rollbackPass(catalogue)).hasMessage("a row is inconsistent");
        }

        @Test
        void aWriteAfterTheSegmentsWereReadIsNoticed() {
            AtomicLong writes = new AtomicLong();
            ImportFixture catalogue = imported((summary, rows) -> summary.with(
                    summary.version() + writes.getAndAdd(rows.isEmpty() ? 0 : 1), summary.storedOffsets()));

            assertThatThrownBy(catalogue::verify).hasMessageContaining("orders-1, which another process is writing to");
            assertThat(rollbackPass(catalogue)).isFalse();
        }

        @Test
        void highestOffsetsWithoutEventsAreADifference() {
            tier(0, 1, 1);
            RemoteLogSegmentId id = RemoteLogSegmentId.generateNew(new TopicIdPartition(TOPIC, 1, "orders"));
            topic.write(new RemoteLogSegmentMetadata(id, 0, 9, 1, 1, 1, 300, Map.of(0, 0L)));
            for (RemoteLogSegmentState state : List.of(
                    RemoteLogSegmentState.COPY_SEGMENT_FINISHED,
                    RemoteLogSegmentState.DELETE_SEGMENT_STARTED,
                    RemoteLogSegmentState.DELETE_SEGMENT_FINISHED)) {
                topic.write(new RemoteLogSegmentMetadataUpdate(id, 2, Optional.empty(), state, 1));
            }
            ImportFixture catalogue = new ImportFixture(topic, directory);
            catalogue.runAll(100);
            Verification ofFirstPartition = catalogue.verification(topic);

            ofFirstPartition.compareAll(topic.upTo(2));

            assertThatThrownBy(() -> ofFirstPartition.result(""))
                    .hasMessageContaining("in 1 partition, for example orders-1, which has 0 segments but no events");
        }
    }

    @Nested
    @Tag("long-commands")
    final class Requests implements StoreListener {

        private final AtomicInteger requests = new AtomicInteger();
        private final AtomicInteger requestsOfThisThread = new AtomicInteger();
        private final Thread testThread = Thread.currentThread();

        @Override
        public void requested(String operation, long rows, long nanos) {
            requests.incrementAndGet();
            if (Thread.currentThread().equals(testThread)) {
                requestsOfThisThread.incrementAndGet();
            }
        }

        @Override
        public void retried(String operation, String reason) {}

        private CatalogueStore open(String name, Map<String, String> settings) {
            StoreProvider provider = StoreProviders.named(name);
            CatalogueStore store =
                    provider.open(new StoreContext(provider.configDef().parse(settings), Retention.NONE, "test", this));
            store.administration().migrate();
            return store;
        }

        /** Imports the topic, and returns by how much the comparisons of migrate and of rollback each raise a counter. */
        private List<Integer> costOfComparisons(ImportFixture catalogue, int partitions, AtomicInteger counter) {
            catalogue.runAll(10_000);
            counter.set(0);
            assertThat(catalogue.verify().replace(",", "")).startsWith(partitions + " partitions match");
            int ofMigrate = counter.getAndSet(0);
            assertThat(rollbackPass(catalogue)).isTrue();
            return List.of(ofMigrate, counter.get());
        }

        /** The four are a page of the list of partitions, their summaries, their segments, and their summaries again. */
        @Test
        void onPostgresAThousandSmallPartitionsCostFourStatements() {
            assumeNotSkipped("postgres");
            try (PostgresServer server = PostgresServer.find();
                    PostgresDatabase database = new PostgresDatabase(server);
                    CatalogueStore store = open("jdbc", database.ownerSettings())) {
                ImportFixture catalogue = new ImportFixture(topic, directory, store);
                tier(0, 100, 2);
                assertThat(costOfComparisons(catalogue, 100, requests)).containsExactly(4, 4);
                tier(100, 3_000, 2);
                assertThat(costOfComparisons(catalogue, 3_000, requests)).containsExactly(12, 12);

                for (int number = 0; number < 3_000; number++) {
                    topic.localStarts.put(new TopicIdPartition(TOPIC, number, "orders"), 20L);
                }
                requests.set(0);
                assertThat(CatalogueGaps.find(topic, store, all -> true)).isEmpty();
                assertThat(requests)
                        .as("the search for missing offsets reads sets too")
                        .hasValueLessThan(100);

                MemoryBrokers emptyTopic = new MemoryBrokers(ImportFixture.CLUSTER, 1);
                emptyTopic.metadataTopic().create(1, (short) 1);
                requests.set(0);
                Rollbacks.of(catalogue.migration(emptyTopic)).exportAndCompare(catalogue.verification(emptyTopic));
                assertThat(emptyTopic.size()).isEqualTo(topic.size());
                assertThat(requests)
                        .as("an export does not read the cluster's record for each partition")
                        .hasValueLessThan(1_000);

                tier(3_000, 3_001, 10_001);
                assertThat(costOfComparisons(catalogue, 3_001, requests))
                        .as("with a partition that is too large for a set, and may split one")
                        .allSatisfy(statements -> assertThat(statements).isBetween(16, 18));
            }
        }

        /** A query of DynamoDB cannot span partitions, so the store reads a set on threads of its own. */
        @Test
        void onDynamoDbOnlyTheListOfPartitionsIsReadOneRequestAfterTheOther() {
            assumeNotSkipped("dynamodb");
            try (DynamoDbServer server = DynamoDbServer.start();
                    CatalogueStore store = open("dynamodb", patient(server))) {
                ImportFixture catalogue = new ImportFixture(topic, directory, store);
                tier(0, 10, 2);
                assertThat(costOfComparisons(catalogue, 10, requestsOfThisThread))
                        .containsExactly(2, 2);
                tier(10, 50, 2);
                assertThat(costOfComparisons(catalogue, 50, requestsOfThisThread))
                        .containsExactly(2, 2);
            }
        }
    }

    /** An emulator on a busy machine is slower than DynamoDB. */
    public static Map<String, String> patient(DynamoDbServer server) {
        Map<String, String> settings = new HashMap<>(server.settings("shelfmark-" + UUID.randomUUID()));
        settings.putAll(Map.of("dynamodb.request.timeout.ms", "15000", "dynamodb.call.timeout.ms", "45000"));
        return settings;
    }

    public static void assumeNotSkipped(String backEnd) {
        assumeFalse(
                List.of(System.getProperty("compat.skip", "").split(",", -1)).contains(backEnd));
    }
}

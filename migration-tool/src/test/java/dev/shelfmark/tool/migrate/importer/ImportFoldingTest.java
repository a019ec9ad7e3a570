package dev.shelfmark.tool.migrate.importer;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.dynamodb.DynamoDbServer;
import dev.shelfmark.compat.postgres.PostgresDatabase;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.servers.PostgresServer;
import dev.shelfmark.servers.StoreProviders;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.tool.migrate.ImportFixture;
import dev.shelfmark.tool.migrate.comparison.ComparisonTest;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An import writes what is left of a history, however much was deleted on the way. */
class ImportFoldingTest {

    private static final int LIVE = 300;
    private static final int WINDOW = 200;
    private static final List<TopicIdPartition> PARTITIONS = IntStream.range(0, 2)
            .mapToObj(number -> new TopicIdPartition(new Uuid(1, 1), number, "orders"))
            .toList();

    @TempDir
    private Path directory = Path.of("");

    private final MemoryBrokers brokers = new MemoryBrokers(ImportFixture.CLUSTER, 1);
    private long rows;
    private long renewals;
    private long killedAfterRows = Long.MAX_VALUE;

    private static final class Killed extends RuntimeException {}

    /** Has DynamoDB's limit, and counts the rows that it writes or removes. */
    private final class Counting extends WatchedLoader {
        Counting(BulkLoader loader) {
            super(loader);
        }

        @Override
        public int maxSegmentsPerLoad() {
            return 90;
        }

        @Override
        public LoadResult load(List<PartitionLoad> loads) {
            if (rows >= killedAfterRows) {
                throw new Killed();
            }
            loads.forEach(load -> load.requireAtMost(maxSegmentsPerLoad()));
            rows += loads.stream().mapToLong(PartitionLoad::size).sum();
            return super.load(loads);
        }

        @Override
        public LoadResult renew() {
            renewals++;
            return super.renew();
        }
    }

    private static SegmentRecord segment(long number) {
        return SegmentRecord.builder(
                        new UUID(2, number),
                        number * 10,
                        number * 10 + 9,
                        LeaderEpochs.of((int) (number / 10), number * 10))
                .sizeInBytes(1)
                .build();
    }

    /** Uploads segments, and deletes the oldest one after each upload once a partition is full, as retention does. */
    private void upload(int from, int to) {
        for (int number = from; number < to; number++) {
            for (TopicIdPartition partition : PARTITIONS) {
                brokers.report(partition, segment(number), COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
                if (number >= LIVE) {
                    brokers.report(partition, segment(number - LIVE), DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED);
                }
            }
        }
    }

    private void run(ImportFixture fixture) {
        fixture.run(brokers.upTo(Long.MAX_VALUE), WINDOW, Counting::new);
    }

    @Test
    void withNineDeletedSegmentsForEachLiveOneOnlyTheLiveOnesAreWritten() {
        upload(0, 10 * LIVE);
        ImportFixture fixture = new ImportFixture(brokers, directory);

        run(fixture);

        assertThat(rows).isEqualTo(2 * LIVE);
        assertThat(fixture.verify()).startsWith("2 partitions match");
        assertThat(renewals).as("renewals of the claim while reading").isPositive();
        assertThat(fixture.progress).allMatch(records -> records <= 2 * WINDOW);
        assertThat(fixture.progress.stream().mapToLong(Long::longValue).sum()).isEqualTo(brokers.size());
    }

    @Test
    void aKilledImportWritesNoRowTwiceUnlessItHasChanged() {
        killAndResume(new ImportFixture(brokers, directory));
    }

    @Test
    @Tag("integration")
    void aKilledImportResumesOnPostgres() {
        ComparisonTest.assumeNotSkipped("postgres");
        try (PostgresServer server = PostgresServer.find();
                PostgresDatabase database = new PostgresDatabase(server)) {
            killAndResume("jdbc", database.ownerSettings());
        }
    }

    @Test
    @Tag("dynamodb")
    void aKilledImportResumesOnDynamoDb() {
        ComparisonTest.assumeNotSkipped("dynamodb");
        try (DynamoDbServer server = DynamoDbServer.start()) {
            killAndResume("dynamodb", ComparisonTest.patient(server));
        }
    }

    private void killAndResume(String name, Map<String, String> settings) {
        StoreProvider provider = StoreProviders.named(name);
        try (CatalogueStore store = provider.open(
                new StoreContext(provider.configDef().parse(settings), Retention.NONE, "test", StoreListener.NONE))) {
            store.administration().migrate();
            killAndResume(new ImportFixture(brokers, directory, store));
        }
    }

    private void killAndResume(ImportFixture fixture) {
        upload(0, 10 * LIVE);
        killedAfterRows = LIVE / 2;
        assertThatThrownBy(() -> run(fixture)).isInstanceOf(Killed.class);
        assertThat(fixture.store.administration().importPositions(ImportFixture.CLUSTER))
                .as("the proof that the rows come from an import of this topic")
                .containsOnlyKeys(0);
        upload(10 * LIVE, 10 * LIVE + 5);
        killedAfterRows = Long.MAX_VALUE;

        run(fixture);

        assertThat(rows).as("five rows were written and removed again").isEqualTo(2 * LIVE + 2 * 5);
        assertThat(fixture.verify()).startsWith("2 partitions match");
    }

    /** A partition has events in two metadata partitions if their number was raised. */
    @Test
    void aPartitionThatIsNotWrittenYetIsNotEmptyForTheNextMetadataPartition() {
        MemoryBrokers widened = new MemoryBrokers(ImportFixture.CLUSTER, 2);
        TopicIdPartition partition = PARTITIONS.get(0);
        for (int source = 0; source < 2; source++) {
            widened.write(
                    source, new RemoteLogMetadataSerde().serialize(KafkaMapping.segment(partition, segment(source))));
        }
        ImportFixture fixture = new ImportFixture(widened, directory);

        fixture.run(widened.upTo(Long.MAX_VALUE), WINDOW, ImportOverlapTest.Late::new);

        PartitionKey key = KafkaMapping.key(ImportFixture.CLUSTER, partition);
        assertThat(fixture.store.listing().summary(key).liveSegments()).isEqualTo(2);
    }
}

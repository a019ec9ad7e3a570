package dev.shelfmark.tool.rollback;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.migrate.ImportFixture;
import dev.shelfmark.tool.migrate.RandomHistory;
import dev.shelfmark.tool.migrate.comparison.Verification;
import dev.shelfmark.tool.support.cluster.DeletionMarks;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class RollbackTest {
    static LongStream seeds() {
        return LongStream.range(0, Integer.getInteger("shelfmark.seeds", 24));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void kafkasCacheFollowsACatalogueThatChangesBetweenPasses(long seed, @TempDir Path directory) {
        MemoryBrokers source = new MemoryBrokers(ImportFixture.CLUSTER, 3);
        MemoryBrokers topic = new MemoryBrokers(ImportFixture.CLUSTER, 3);
        topic.metadataTopic().create(3, (short) 1);
        RandomHistory history = new RandomHistory(seed, source, 3, 2);
        ImportFixture catalogue = new ImportFixture(source, directory);

        for (int round = 0; round < 3; round++) {
            history.write(200);
            history.withoutRepeatedAdds();
            catalogue.runAll(200);
            topic.topics.putAll(source.topics);

            assertThat(pass(catalogue, topic, catalogue.verification(topic))).isFalse();
            Verification proof = catalogue.verification(topic);
            assertThat(pass(catalogue, topic, proof))
                    .as("nothing was left to write")
                    .isTrue();
            assertThat(proof.result("")).startsWith("6 partitions match");
        }
    }

    @Test
    void markedSegmentsReachTheTopicInDeletion(@TempDir Path directory) {
        MemoryBrokers topic = new MemoryBrokers(ImportFixture.CLUSTER, 3);
        topic.metadataTopic().create(3, (short) 1);
        ImportFixture catalogue = new ImportFixture(topic, directory);
        PartitionKey key = new PartitionKey(ImportFixture.CLUSTER, UUID.randomUUID(), 0);
        AuditFixture orders = new AuditFixture(catalogue.store, key, "orders");
        orders.put(AuditFixture.finished(1, 0, 99), AuditFixture.finished(1, 100, 199))
                .markForDeletion(Shell.NOW);

        assertThat(pass(catalogue, topic, catalogue.verification(topic))).isFalse();
        Verification proof = catalogue.verification(topic);
        assertThat(pass(catalogue, topic, proof)).isTrue();

        assertThat(proof.result("")).startsWith("1 partition matches");
        assertThat(catalogue.store.listing().segments(key, CatalogueListing.Kept.LIVE))
                .extracting(SegmentRecord::state)
                .containsExactly(SegmentState.DELETE_SEGMENT_STARTED, SegmentState.DELETE_SEGMENT_STARTED);
    }

    @Test
    void anExportGoesOnIfABrokerWritesTheRowsOfAMarkedPartitionFirst(@TempDir Path directory) {
        MemoryBrokers topic = new MemoryBrokers(ImportFixture.CLUSTER, 3);
        topic.metadataTopic().create(3, (short) 1);
        CatalogueStore store = ImportFixture.storeInMemory();
        PartitionKey key = new PartitionKey(ImportFixture.CLUSTER, UUID.randomUUID(), 0);
        new AuditFixture(store, key, "orders")
                .put(AuditFixture.finished(1, 0, 99))
                .markForDeletion(Shell.NOW);
        CatalogueStore overtaken = (CatalogueStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {CatalogueStore.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("commit")) {
                        DeletionMarks.lift(store, key, () -> {});
                    }
                    return method.invoke(store, arguments);
                });
        ImportFixture catalogue = new ImportFixture(topic, directory, overtaken);

        assertThat(pass(catalogue, topic, catalogue.verification(topic))).isFalse();
        assertThat(pass(catalogue, topic, catalogue.verification(topic))).isTrue();
    }

    private static boolean pass(ImportFixture catalogue, MemoryBrokers topic, Verification verification) {
        return Rollbacks.of(catalogue.migration(topic)).exportAndCompare(verification);
    }
}

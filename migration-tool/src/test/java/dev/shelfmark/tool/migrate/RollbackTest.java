package dev.shelfmark.tool.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.LongStream;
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
        topic.createMetadataTopic(3, (short) 1);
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

    private static boolean pass(ImportFixture catalogue, MemoryBrokers topic, Verification verification) {
        return new Rollback(catalogue.migration(topic), Map.of()).exportAndCompare(verification);
    }
}

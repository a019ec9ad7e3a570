package dev.shelfmark.tool.migrate.importer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.migrate.ImportFixture;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What real brokers of every supported version have left in the topic comes in whole, and is answered as Kafka's cache does. */
class GoldenTopicTest {

    @TempDir
    private Path directory = Path.of("");

    @ParameterizedTest
    @ValueSource(strings = {"4.0.2", "4.1.2", "4.2.1", "4.3.1", "4.4.0"})
    void recordedTopicIsImportedCompletely(String version) {
        MemoryBrokers brokers = new MemoryBrokers(ImportFixture.CLUSTER, 3);
        List<String> records = lines("/golden/kafka-" + version + ".txt");
        for (String record : records) {
            String[] fields = record.split(" ", -1);
            brokers.write(Integer.parseInt(fields[0]), Base64.getDecoder().decode(fields[3]));
        }
        ImportFixture catalogue = new ImportFixture(brokers, directory);

        assertThat(catalogue.runAll(100)).as("skipped").isEmpty();

        Map<String, Long> live = new HashMap<>();
        catalogue
                .store
                .listing()
                .partitions(ImportFixture.CLUSTER)
                .forEach(partition -> live.merge(partition.topicName(), partition.liveSegments(), Long::sum));
        assertThat(live.get("kept")).isGreaterThan(8);
        assertThat(live.get("limited")).isBetween(2L, 6L);
        assertThat(live.get("gone")).isZero();
        assertThat(catalogue.verify()).startsWith("4 partitions match");
    }

    /** In the order of the offsets of each metadata partition. */
    private static List<String> lines(String resource) {
        try (BufferedReader reader = new BufferedReader(new InputStreamReader(
                Objects.requireNonNull(GoldenTopicTest.class.getResourceAsStream(resource), resource),
                StandardCharsets.UTF_8))) {
            return reader.lines().filter(line -> !line.startsWith("#")).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

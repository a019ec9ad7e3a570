package dev.shelfmark.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The import and the commands that need no database read an old topic in a small heap. Only 1% of its events belong to
 * live segments. For 20 million events, add {@code -Dcompat.import.deleted=5000000 -Dcompat.import.heap=-Xmx256m}.
 */
@Tag("long-commands")
@Timeout(3600)
final class ImportHeapTest {

    private static final int PARTITIONS = 100;
    private static final int DELETED = Integer.getInteger("compat.import.deleted", 300_000);

    /** A live segment has two events, and a deleted one has four. */
    private static final int LIVE = DELETED / 50;

    /** 300,000 segments that were kept would not fit. */
    private static final String HEAP = System.getProperty("compat.import.heap", "-Xmx96m");

    @TempDir
    private Path directory = Path.of("");

    @BeforeAll
    static void skip() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    @Test
    void theHeapDoesNotGrowWithTheHistory() throws Exception {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        // The broker's own manager does not read the topic.
                        .brokerConfig("remote.log.storage.system.enable", "false")
                        .start();
                TopicFiller topic = filler(cluster)) {
            topic.fill(new Layout("old", PARTITIONS, DELETED / PARTITIONS, LIVE / PARTITIONS));
            String live = String.format(Locale.ROOT, "%,d", LIVE);

            ShelfmarkCommand withoutStore =
                    ShelfmarkCommand.in(directory.resolve("none"), Map.of(), cluster.bootstrapServers());
            assertThat(inSmallHeap(withoutStore, "assess").exits(0).output()).contains(live + " live segments");
            assertThat(inSmallHeap(withoutStore, "topics").exits(0).output()).contains("old", live);
            // The brokers have no such topics, so every segment is a finding.
            assertThat(inSmallHeap(withoutStore, "check").exits(1).output()).contains(live + " x LEFTOVER_SEGMENT");

            ShelfmarkCommand withStore = command(catalogue, cluster, "imported");
            assertThat(inSmallHeap(withStore, "migrate", "--import-only")
                            .exits(0)
                            .output())
                    .contains("verified: " + PARTITIONS + " partitions match");
        }
    }

    private static TopicFiller filler(TestCluster cluster) {
        TopicFiller.create(cluster.admin());
        return new TopicFiller(cluster.bootstrapServers(), TopicFiller.Batching.LARGE);
    }

    private ShelfmarkCommand command(JdbcCatalogue catalogue, TestCluster cluster, String name) {
        catalogue.addEmpty(name);
        return ShelfmarkCommand.in(directory.resolve(name), catalogue.ownerSettings(name), cluster.bootstrapServers());
    }

    private static ShelfmarkCommand.Result inSmallHeap(ShelfmarkCommand command, String... arguments) {
        return command.withJavaOptions(HEAP + " -XX:+ExitOnOutOfMemoryError")
                .start(arguments)
                .await(Duration.ofMinutes(15));
    }
}

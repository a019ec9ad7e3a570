package dev.shelfmark.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The heap in which a short history is imported and verified is enough for a long one, most of whose segments were deleted, also for the commands that read the topic without a database. {@code
 * -Dcompat.import.deleted=3000000} makes it longer; the heap stays the same.
 */
@Tag("long")
@Timeout(900)
final class ImportHeapTest {

    private static final int LIVE = 20_000;
    private static final int DELETED = Integer.getInteger("compat.import.deleted", 300_000);
    /** 300,000 segments that were kept would not fit beside the short history. */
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
            topic.fill(new Layout("short", 1, 0, LIVE));
            runImport(command(catalogue, cluster, "short"), LIVE);

            topic.fill(new Layout("long", 1, DELETED, LIVE));
            runImport(command(catalogue, cluster, "long"), 2 * LIVE);

            ShelfmarkCommand withoutStore =
                    ShelfmarkCommand.in(directory.resolve("none"), Map.of(), cluster.bootstrapServers());
            assertThat(inSmallHeap(withoutStore, "assess").exits(0).output()).contains("40,000 live segments");
            assertThat(inSmallHeap(withoutStore, "topics").exits(0).output()).contains("long", "20,000");
            // The brokers have no such topics, so every segment is a finding.
            assertThat(inSmallHeap(withoutStore, "check").exits(1).output()).contains("40,000 x LEFTOVER_SEGMENT");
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
                .await(Duration.ofMinutes(8));
    }

    private static void runImport(ShelfmarkCommand command, int live) {
        ShelfmarkCommand.Result result = inSmallHeap(command, "migrate", "--import-only");
        assertThat(result.exits(0).output()).contains("verified: " + live / LIVE + " partitions match");
    }
}

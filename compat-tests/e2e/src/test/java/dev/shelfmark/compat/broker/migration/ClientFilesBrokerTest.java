package dev.shelfmark.compat.broker.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.ShelfmarkCommand.Result;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A client file that was written for another application either works, or is refused before uploads pause. */
@Tag("long-commands")
@Timeout(900)
final class ClientFilesBrokerTest {
    /** Each of these would keep our producer from being created, or from writing in time. */
    private static final String OVERRIDDEN = """
            acks=1
            retries=0
            max.in.flight.requests.per.connection=10
            transactional.id=payments
            max.block.ms=0
            max.request.size=100
            buffer.memory=100
            batch.size=100000000
            linger.ms=600000
            compression.type=zstd
            """;

    private static final String NO_PRODUCER = "delivery.timeout.ms=1000";

    private static final List<String> REFUSED =
            List.of(NO_PRODUCER, "metadata.max.idle.ms=1", "isolation.level=serializable");

    @Test
    void noFileLeavesUploadsPaused() throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder().start()) {
            TieredTopic topic = cluster.create(TopicSpec.named("keep", 1));
            // With these two names, an admin client without retries has failed even on a healthy cluster.
            cluster.create(TopicSpec.named("size", 1));
            ShelfmarkCommand shelfmark = ShelfmarkCommand.in(
                            cluster.directory().resolve("tool"), catalogue.ownerSettings(), cluster.bootstrapServers())
                    .withJavaOptions("-DZstdNativePath=/missing");
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(150);
                topic.awaitTiered(0);
                run(shelfmark, "migrate", "--import-only", NO_PRODUCER).exits(0);
                cluster.broker(1).useCatalogue(MigrationBrokerTest.withPlugin(catalogue, TestCluster.KAFKAS_CATALOGUE));
                cluster.restart(cluster.broker(1));

                for (String command : List.of("migrate", "rollback")) {
                    long revision = revision(catalogue);
                    for (String setting : REFUSED) {
                        String key = setting.substring(0, setting.indexOf('='));
                        assertThat(run(shelfmark, command, "--yes", setting)
                                        .exits(2)
                                        .output())
                                .contains(key);
                        assertThat(revision(catalogue)).as(setting).isEqualTo(revision);
                        assertThat(run(shelfmark, command, "--dry-run", setting)
                                        .exits(2)
                                        .output())
                                .contains(key);
                    }

                    run(shelfmark, command, "--dry-run", OVERRIDDEN).exits(0);
                    run(shelfmark, command, "--yes", OVERRIDDEN).exits(0);

                    ledger.write(150);
                    topic.awaitTiered(0);
                    assertThat(ledger.verify().records()).isEqualTo(ledger.size());
                }
            }
        }
    }

    private static long revision(JdbcCatalogue catalogue) {
        return (long) catalogue.server().number(JdbcCatalogue.DATABASE, "select revision from shelfmark.cluster");
    }

    private static Result run(ShelfmarkCommand shelfmark, String command, String option, String settings)
            throws IOException {
        Path file = Files.writeString(shelfmark.directory().resolve("client.properties"), settings);
        return shelfmark.run(command, option, "--command-config", file.toString());
    }
}

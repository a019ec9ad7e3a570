package dev.shelfmark.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.servers.PostgresServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An import that is killed half-way, within the transaction of a window, ends with the same rows as an uninterrupted import. */
@Tag("long-commands")
@Timeout(600)
final class ImportKilledTest {

    private static final Layout LAYOUT = new Layout("history", 100, 2, 5);

    /** Every column of every row but the numbers that the database gives out itself. */
    private static final String ROWS = """
            select ('x' || substr(md5(string_agg(concat_ws(' ', p.*, s.*), E'\\n' order by p.topic_id, p.partition, s.segment_id)), 1, 12))::bit(48)::bigint
            from (select cluster_id, topic_id, partition, topic_name, version, live_segments, max_offset_span, deletion, partition_id
                  from shelfmark.topic_partition) q
            cross join lateral (select q.cluster_id, q.topic_id, q.partition, q.topic_name, q.version, q.live_segments,
                                       q.max_offset_span, q.deletion) p
            left join lateral (select segment_id, start_offset, end_offset, max_timestamp_ms, event_timestamp_ms, version,
                                      finished_version, size_in_bytes, broker_id, state, txn_index_empty, leader_epochs,
                                      epoch_start_offsets, custom_metadata, deleted_at
                               from shelfmark.segment where partition_id = q.partition_id) s on true
            """;

    private static final String MIDDLE_SOURCE =
            "select percentile_disc(0.5) within group (order by source) from shelfmark.import_position";

    @TempDir
    private Path directory = Path.of("");

    @BeforeAll
    static void skip() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    @Test
    void aKilledImportResumesToTheSameResult() throws Exception {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        // The broker itself keeps out of it.
                        .brokerConfig("remote.log.storage.system.enable", "false")
                        .start()) {
            TopicFiller.create(cluster.admin());
            try (TopicFiller topic = new TopicFiller(cluster.bootstrapServers(), TopicFiller.Batching.LARGE)) {
                topic.fill(LAYOUT);
            }
            catalogue.addEmpty("whole");
            ShelfmarkCommand.in(
                            directory.resolve("whole"), catalogue.ownerSettings("whole"), cluster.bootstrapServers())
                    .run("migrate", "--import-only")
                    .exits(0);
            assertThat(catalogue.server().number("whole", "select count(*) from shelfmark.segment"))
                    .isEqualTo((double) LAYOUT.liveSegments());

            catalogue.addEmpty("parts");
            ShelfmarkCommand parts = ShelfmarkCommand.in(
                    directory.resolve("parts"), catalogue.ownerSettings("parts"), cluster.bootstrapServers());
            int halfWay = (int) catalogue.server().number("whole", MIDDLE_SOURCE);
            killBeforeCheckpoint(catalogue.server(), parts, cluster.clusterId(), halfWay);
            assertThat(catalogue.server().number("parts", "select count(*) from shelfmark.segment"))
                    .isStrictlyBetween(0.0, (double) LAYOUT.liveSegments());

            parts.run("migrate", "--import-only").exits(0);

            assertThat(catalogue.server().number("parts", ROWS))
                    .isEqualTo(catalogue.server().number("whole", ROWS));
            assertThat(catalogue.server().number("parts", "select count(*) from shelfmark.import_progress"))
                    .isZero();
        }
    }

    /** Kills the command when it has written the rows of a metadata partition, and is about to write its checkpoint. */
    private static void killBeforeCheckpoint(
            PostgresServer server, ShelfmarkCommand command, String clusterId, int source) throws SQLException {
        String waiting = " from pg_locks where not granted";
        try (Connection holder = server.connect("parts");
                Statement statement = holder.createStatement()) {
            holder.setAutoCommit(false);
            // Never committed. The command's own checkpoint has the same key, and waits for this transaction.
            statement.execute("insert into shelfmark.import_position (cluster_id, source, source_id, next_offset)"
                    + " values ('" + clusterId + "', " + source + ", 'held', 0)");
            ShelfmarkCommand.Run run = command.start("migrate", "--import-only");
            try {
                Awaitility.await()
                        .atMost(Duration.ofMinutes(3))
                        .untilAsserted(() -> assertThat(server.number("parts", "select count(*)" + waiting))
                                .as(run.output())
                                .isPositive());
            } finally {
                run.kill();
            }
            statement.execute("select pg_terminate_backend(pid)" + waiting);
        }
        // Expire the claim.
        server.execute("parts", "delete from shelfmark.import_claim");
    }
}

package dev.shelfmark.compat;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.audit.Catalogue;
import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.Segment;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.postgres.PostgresDatabase;
import dev.shelfmark.compat.store.Segments;
import dev.shelfmark.compat.store.TestPartition;
import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.servers.PostgresServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shelfmark;
import dev.shelfmark.tool.support.cli.ToolContext;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The audit API, the command and the views give the same answers, to an auditor whose login is read-only. */
@Tag("integration")
final class AuditApiAgreesTest {

    private static final Instant DATE = Instant.parse("2026-01-01T00:00:00Z");

    private final JdbcStoreProvider provider = new JdbcStoreProvider();
    private final Random random = new Random(42);

    @Test
    void onSegmentsAndTotals(@TempDir Path directory) throws IOException, SQLException {
        SkippedBackEnds.abortIfNamed("postgres");
        try (PostgresServer server = PostgresServer.find();
                PostgresDatabase database = new PostgresDatabase(server)) {
            fill(database);
            Map<String, String> login = database.settings(PostgresDatabase.AUDITOR);
            Path file = write(directory.resolve("auditor.properties"), login);

            assertThat(command(file, "state")).hasSize(1);
            try (Catalogue catalogue = Catalogue.open(file)) {
                assertThat(catalogue
                                .segments(Filter.all().olderThan(DATE))
                                .map(segment -> segment.id() + "," + segment.state()))
                        .hasSizeGreaterThan(20)
                        .containsExactlyElementsOf(
                                command(file, "segments --older-than " + DATE + " --columns segmentId,state"))
                        .containsExactlyInAnyOrderElementsOf(query(
                                login,
                                "select segment_id || ',' || state from shelfmark_audit.segments"
                                        + " where deleted_at is null and max_timestamp < '" + DATE + "'"));
                assertThat(totals(catalogue, Filter.all()))
                        .hasSize(6)
                        .containsExactlyInAnyOrderElementsOf(command(file, "topics --columns topicId,segments,bytes"))
                        .containsExactlyInAnyOrderElementsOf(query(
                                login, "select concat_ws(',', topic_id, segments, bytes) from shelfmark_audit.topics"));
                assertThat(catalogue.topics(Filter.all().states(Segment.State.DELETE_SEGMENT_STARTED)))
                        .extracting(topic -> topic.id() + "," + topic.totals().segments())
                        .containsExactlyInAnyOrderElementsOf(
                                query(login, "select topic_id || ',' || delete_started from shelfmark_audit.topics"));
            }
        }
    }

    /** Six topics with segments in all states. Two of them have the deletion mark. */
    private void fill(PostgresDatabase database) {
        StoreContext context = new StoreContext(
                provider.configDef().parse(database.ownerSettings()),
                new Retention(Duration.ofDays(1), Duration.ZERO),
                "test",
                StoreListener.NONE);
        try (CatalogueStore owner = provider.open(context)) {
            owner.administration().migrate();
            owner.administration().putCluster(new ClusterRecord("c", ClusterState.READY, 1, DATE, "test", ""));
            for (int topic = 0; topic < 6; topic++) {
                TestPartition.of(owner, "c")
                        .put(IntStream.range(0, 20).mapToObj(this::segment).toArray(SegmentRecord[]::new));
            }
        }
        database.execute("""
                update shelfmark.topic_partition set deletion = 3
                where partition_id in (select partition_id from shelfmark.topic_partition limit 2);
                do $$ begin
                  execute format('alter role AUDITOR in database %I set default_transaction_read_only = on', current_database());
                end $$""".replace("AUDITOR", PostgresDatabase.AUDITOR));
    }

    private SegmentRecord segment(int index) {
        return Segments.started(10L * index, 10L * index + 9).toBuilder()
                .state(SegmentState.ofCode(random.nextInt(4)))
                .sizeInBytes(random.nextInt(Integer.MAX_VALUE))
                .maxTimestampMs(DATE.toEpochMilli() - 2 + random.nextInt(4))
                .build();
    }

    private static Path write(Path file, Map<String, String> login) throws IOException {
        Properties settings = new Properties();
        settings.putAll(login);
        settings.setProperty("store", "jdbc");
        try (Writer writer = Files.newBufferedWriter(file)) {
            settings.store(writer, null);
        }
        return file;
    }

    private static List<String> totals(Catalogue catalogue, Filter filter) {
        return catalogue.topics(filter).stream()
                .map(topic -> topic.id() + "," + topic.totals().segments() + ","
                        + topic.totals().bytes())
                .toList();
    }

    private List<String> command(Path file, String line) {
        ToolContext context = new ToolContext(
                List.of(provider),
                connection -> {
                    throw new AssertionError("no broker is named");
                },
                Clock.systemUTC(),
                Map.of(),
                "ada",
                false,
                () -> false,
                Optional.empty());
        List<String> arguments = new ArrayList<>(List.of(line.split(" ")));
        arguments.addAll(List.of("--output", "csv", "--config", file.toString()));
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exit = Shelfmark.commandLine(context, new PrintWriter(out), new PrintWriter(err))
                .execute(arguments.toArray(String[]::new));
        assertThat(exit).as(err::toString).isZero();
        return out.toString().lines().skip(1).toList();
    }

    private static List<String> query(Map<String, String> login, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(
                        login.get("jdbc.url"), login.get("jdbc.user"), login.get("jdbc.password"));
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            List<String> all = new ArrayList<>();
            while (rows.next()) {
                all.add(rows.getString(1));
            }
            return all;
        }
    }
}

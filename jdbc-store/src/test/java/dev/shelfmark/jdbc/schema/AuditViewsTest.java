package dev.shelfmark.jdbc.schema;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The views for SQL users: the queries of the README and docs/guides/audit.md, run as an auditor. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("integration")
final class AuditViewsTest {

    private static final Pattern QUERY = Pattern.compile("### ([^\\n]*)\\n```sql\\n(.*?)```", Pattern.DOTALL);
    private static final Pattern QUERY_AND_RESULT = Pattern.compile("(?s)```sql\\n(.*?)```\\s*```text\\n(.*?)```");
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final TestDatabase database = TestServer.shared().database();

    @AutoClose
    private final CatalogueStore store = database.store();

    private final UUID ordersId = UUID.randomUUID();
    private final SegmentRecord answering =
            AuditFixture.segment(COPY_SEGMENT_FINISHED, 84_000, 84_999, Map.of(3, 84_000L, 4, 84_100L), MINUTE);
    private final SegmentRecord gone = AuditFixture.segment(DELETE_SEGMENT_FINISHED, 0, 81_999, Map.of(3, 0L), MINUTE);
    private final SegmentRecord inTheReadme = AuditFixture.finished(3, 83_000, 83_999);

    @BeforeAll
    void fill() {
        AuditFixture.of(store, ordersId, 7, "orders")
                .put(
                        gone,
                        AuditFixture.segment(DELETE_SEGMENT_STARTED, 82_000, 82_999, Map.of(3, 82_000L), MINUTE),
                        inTheReadme,
                        AuditFixture.finished(4, 84_100, 84_999),
                        answering,
                        AuditFixture.segment(COPY_SEGMENT_STARTED, 85_000, 85_999, Map.of(4, 85_000L), MINUTE));
        AuditFixture.of(store, UUID.randomUUID(), 0, "orders").put(AuditFixture.finished(1, 0, 99));
    }

    @Test
    void segmentsUnderTheDeletionMarkAreInDeletion() {
        TestDatabase other = TestServer.shared().database();
        try (CatalogueStore there = other.store()) {
            AuditFixture.of(there, UUID.randomUUID(), 0, "marked").put(AuditFixture.finished(1, 0, 99));
        }
        other.execute("update shelfmark.topic_partition set deletion = 3");
        other.execute("update shelfmark.epoch_highest_offset set highest_offset = -2");

        assertThat(other.query("select state from shelfmark_audit.segments")).containsExactly("DELETE_SEGMENT_STARTED");
        assertThat(other.query(
                        "select segments || ' ' || delete_started || ' ' || deletion from shelfmark_audit.partitions"))
                .containsExactly("0 1 ALL_SEGMENTS_IN_DELETION");
    }

    /** For example from a producer that sends nanoseconds instead of milliseconds. */
    @Test
    void aTimestampOutOfPostgresRangeFailsNoQuery() {
        TestDatabase other = TestServer.shared().database();
        try (CatalogueStore there = other.store()) {
            AuditFixture.of(there, UUID.randomUUID(), 0, "odd").put(AuditFixture.finished(1, 0, 99));
        }
        for (long odd :
                new long[] {1_700_000_000_000_000L, 1_700_000_000_000_000_000L, Long.MAX_VALUE, Long.MIN_VALUE}) {
            other.execute("update shelfmark.segment set max_timestamp_ms = " + odd);
            for (String view : List.of(
                    "shelfmark_audit.segments",
                    "shelfmark_audit.partitions",
                    "shelfmark_audit.topics",
                    "shelfmark_audit.epoch_coverage")) {
                other.query("select * from " + view);
            }
            assertThat(
                            other.query(
                                    "select coalesce(to_char(newest at time zone 'UTC', 'YYYY-MM-DD'), 'unknown') from shelfmark_audit.topics"))
                    .containsExactly(odd > 0 ? "9999-12-30" : "unknown");
        }
        // PostgreSQL could show these years, but many clients could not read them.
        other.execute("update shelfmark.segment set max_timestamp_ms = 9224318015999999,"
                + " event_timestamp_ms = -210866803200000");
        assertThat(other.query("select concat_ws(' ', extract(year from max_timestamp at time zone 'UTC'),"
                        + " extract(year from changed_at at time zone 'UTC')) from shelfmark_audit.segments"))
                .containsExactly("9999 1");
    }

    private List<Map<String, String>> ask(String sql) {
        try (Connection connection = DriverManager.getConnection(database.url(), "auditor", "auditor");
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            List<Map<String, String>> all = new ArrayList<>();
            while (rows.next()) {
                Map<String, String> row = new LinkedHashMap<>();
                for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                    row.put(rows.getMetaData().getColumnLabel(i), String.valueOf(rows.getString(i)));
                }
                all.add(row);
            }
            return all;
        } catch (SQLException e) {
            throw new AssertionError(sql, e);
        }
    }

    @Test
    void theReadmesQueryGivesThePrintedResult() throws IOException {
        Matcher example = QUERY_AND_RESULT.matcher(Files.readString(Path.of("..", "README.md")));
        assertThat(example.find()).isTrue();
        List<List<String>> printed = example.group(2)
                .replace("Xq3vT0mKQ9aZ7cLw1RbNpA", TextualId.of(inTheReadme.segmentId()))
                .lines()
                .filter(line -> line.contains("|"))
                .map(line -> List.of(line.strip().split(" *\\| *", -1)))
                .toList();

        assertThat(ask(example.group(1)))
                .singleElement()
                .satisfies(row ->
                        assertThat(printed).containsExactly(List.copyOf(row.keySet()), List.copyOf(row.values())));
    }

    @Test
    void theDocumentedQueriesAnswerTheirQuestions() throws IOException {
        Map<String, List<Map<String, String>>> answers = new LinkedHashMap<>();
        Matcher queries = QUERY.matcher(Files.readString(Path.of("..", "docs", "guides", "audit.md")));
        while (queries.find()) {
            answers.put(queries.group(1), ask(queries.group(2)));
        }
        assertThat(answers).hasSize(10);
        String answer = TextualId.of(answering.segmentId());
        assertThat(answers.get("Which objects hold offset 84213 of orders-7?"))
                .hasSize(2)
                .anySatisfy(row -> assertThat(row).containsEntry("segment_id", answer));
        assertThat(answers.get("Which segment answers for offset 84213 of epoch 4?"))
                .singleElement()
                .satisfies(row -> assertThat(row).containsEntry("segment_id", answer));
        assertThat(answers.get("What does each topic cost, the most expensive first?"))
                .hasSizeGreaterThanOrEqualTo(2)
                .element(0)
                .satisfies(row -> assertThat(row)
                        .containsEntry("topic_id", TextualId.of(ordersId))
                        .containsEntry("segments", "3")
                        .containsEntry("size", "192 MB"));
        assertThat(answers.get("How much was uploaded on each of the last days?"))
                .singleElement()
                .satisfies(row -> assertThat(row).containsEntry("segments", "1").containsEntry("bytes", "67108864"));
        assertThat(answers.get("Which uploads and deletions have not finished?"))
                .extracting(row -> row.get("state"))
                .containsExactlyInAnyOrder("COPY_SEGMENT_STARTED", "DELETE_SEGMENT_STARTED");
        assertThat(answers.get("Which broker deleted segments of orders, and when?"))
                .singleElement()
                .satisfies(row -> assertThat(row)
                        .containsEntry("segment_id", TextualId.of(gone.segmentId()))
                        .containsEntry("broker_id", "7"));
        assertThat(answers.get("What happened to each segment of orders-7 during the last day?"))
                .hasSize(6)
                .element(0)
                .satisfies(row -> assertThat(row)
                        .containsEntry("version", "1")
                        .containsEntry("broker_id", "7")
                        .containsEntry("segment_id", TextualId.of(gone.segmentId()))
                        .containsEntry("end_offset", "81999")
                        .containsEntry("from_state", "null")
                        .containsEntry("to_state", "DELETE_SEGMENT_FINISHED"));
        assertThat(answers.get("Which names belong to more than one topic id?"))
                .singleElement()
                .satisfies(
                        row -> assertThat(row).containsEntry("topic", "orders").containsEntry("ids", "2"));
        assertThat(answers.get("Which leader epochs does each partition span?"))
                .filteredOn(row -> "7".equals(row.get("partition")))
                .extracting(
                        row -> row.get("leader_epoch") + ":" + row.get("start_offset") + "-" + row.get("end_offset"))
                .containsExactly("3:83000-84099", "4:84100-84999");
        assertThat(answers.get("Which partitions have many small segments?")).isEmpty();
    }
}

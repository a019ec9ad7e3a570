package dev.shelfmark.jdbc.schema;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Runs the queries of the README and of docs/guides/audit.md as an auditor. The catalogue has a second cluster with the same
 * topics, a topic that was created again, a retried upload and expired segments.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
@Tag("integration")
final class DocumentedQueriesTest {

    private static final Pattern QUERY =
            Pattern.compile("(?ms)^#+ ([^\\n]*)\\n(?:[^#`\\n][^\\n]*\\n|\\n)*```sql\\n(.*?)```");
    private static final Pattern QUERY_AND_RESULT = Pattern.compile("(?s)```sql\\n(.*?)```\\s*```text\\n(.*?)```");
    private static final Path GUIDE = Path.of("..", "docs", "guides", "audit.md");
    private static final int SIZE = 1024 * 1024;

    private final TestDatabase database = TestServer.shared().database();

    @AutoClose
    private final CatalogueStore store = database.store();

    /** The expected answers call topics and segments by these names instead of their ids. */
    private final Map<String, String> names = new HashMap<>();

    private final Map<String, String> queries = new LinkedHashMap<>();

    /** Changes a partition as a broker does. */
    private final class Log {
        private final PartitionKey key;
        private final String topic;
        private int deletingBroker = 2;
        private Instant now = Instant.now();

        Log(String cluster, String topic, String nameOfId) {
            this.key = new PartitionKey(cluster, newId(nameOfId), 7);
            this.topic = topic;
        }

        void upload(String name, long start, Map<Integer, Long> epochs, SegmentState... states) {
            SegmentRecord segment = SegmentRecord.builder(
                            newId(name), start, start / 1000 * 1000 + 999, LeaderEpochs.of(new TreeMap<>(epochs)))
                    .state(COPY_SEGMENT_STARTED)
                    .sizeInBytes(SIZE)
                    .brokerId(1)
                    .eventTimestampMs(now.toEpochMilli())
                    .build();
            List<MetadataEvent> events = new ArrayList<>(List.of(new MetadataEvent.AddSegment(segment)));
            for (SegmentState state : states) {
                int broker = state == COPY_SEGMENT_FINISHED ? 1 : deletingBroker;
                events.add(
                        new MetadataEvent.UpdateSegment(segment.segmentId(), state, null, broker, now.toEpochMilli()));
            }
            new SegmentCatalogue(store, CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run)
                    .writer()
                    .write(key, topic, events, Deadline.in(Duration.ofMinutes(1)));
        }

        void upload(String name, long start, int epoch, SegmentState... states) {
            upload(name, start, Map.of(epoch, start), states);
        }
    }

    private UUID newId(String name) {
        UUID id = UUID.randomUUID();
        names.put(TextualId.of(id), name);
        return id;
    }

    @BeforeAll
    void fill() throws IOException {
        QUERY.matcher(Files.readString(GUIDE)).results().forEach(each -> queries.put(each.group(1), each.group(2)));
        try (StoreAdministration administration = database.administration()) {
            administration.putCluster(new ClusterRecord("a", ClusterState.READY, 1, Instant.now(), "test", ""));
            administration.putCluster(new ClusterRecord("b", ClusterState.READY, 1, Instant.now(), "test", ""));
        }
        SegmentState[] expired = {COPY_SEGMENT_FINISHED, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED};

        Log orders = new Log("a", "orders", "new");
        orders.upload("expired", 81_000, 3, expired);
        orders.upload("expiring", 82_000, 3, COPY_SEGMENT_FINISHED, DELETE_SEGMENT_STARTED);
        orders.upload("failed", 83_000, 3, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED);
        orders.upload("retried", 83_000, 3, COPY_SEGMENT_FINISHED);
        orders.upload("first-copy", 84_100, 4, COPY_SEGMENT_FINISHED);
        orders.upload("second-copy", 84_000, Map.of(3, 84_000L, 4, 84_100L), COPY_SEGMENT_FINISHED);
        orders.upload("uploading", 85_000, 4);

        Log deleted = new Log("a", "orders", "old");
        deleted.upload("deleted", 83_000, 4, expired);
        deleted.upload("left-behind", 84_000, 4, COPY_SEGMENT_FINISHED);
        // A repair signs with a negative id, and deletes no objects.
        deleted.deletingBroker = -1;
        deleted.upload("retired", 84_000, 4, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED);

        Log namesake = new Log("b", "orders", "other");
        namesake.upload("deleted-copy", 83_000, 4, expired);
        namesake.upload("other-83", 83_000, 4, COPY_SEGMENT_FINISHED);
        namesake.upload("other-84", 84_000, 4, COPY_SEGMENT_FINISHED);
        // The views see no more of a gap's record than its state and its broker id.
        namesake.deletingBroker = SegmentRecord.GIVEN_UP_GAP;
        namesake.upload("gap", 82_000, 3, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED);

        for (String cluster : List.of("a", "b")) {
            Log clicks = new Log(cluster, "clicks", "clicks");
            for (int i = 0; i < 100; i++) {
                clicks.upload("click", 1000L * i, 0, COPY_SEGMENT_FINISHED);
            }
            // A recovery writes the row of an old upload today.
            clicks.now = Instant.now().minus(Duration.ofDays(30));
            clicks.upload("rebuilt", 100_000, 0, COPY_SEGMENT_FINISHED);
        }
    }

    private List<Map<String, String>> ask(String sql) {
        try (Connection connection = DriverManager.getConnection(database.url(), "auditor", "auditor");
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            List<Map<String, String>> all = new ArrayList<>();
            while (rows.next()) {
                Map<String, String> row = new LinkedHashMap<>();
                for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                    String value = String.valueOf(rows.getString(i));
                    row.put(rows.getMetaData().getColumnLabel(i), names.getOrDefault(value, value));
                }
                all.add(row);
            }
            return all;
        } catch (SQLException e) {
            throw new AssertionError(sql, e);
        }
    }

    /** Runs the query whose heading begins with these words. */
    private List<Map<String, String>> answerTo(String question) {
        List<String> headings = queries.keySet().stream()
                .filter(heading -> heading.startsWith(question))
                .toList();
        assertThat(headings).as(question).hasSize(1);
        return ask(queries.getOrDefault(headings.get(0), ""));
    }

    private List<String> answerTo(String question, String columns) {
        return project(answerTo(question), columns);
    }

    private static List<String> project(List<Map<String, String>> rows, String columns) {
        return rows.stream()
                .map(row -> Stream.of(columns.split(" "))
                        .map(column -> row.getOrDefault(column, "?"))
                        .collect(Collectors.joining(" ")))
                .toList();
    }

    @Test
    void everyQueryOfTheGuideShowsTheCluster() throws IOException {
        assertThat(queries).hasSize(Files.readString(GUIDE).split("```sql", -1).length - 1);
        assertThat(queries.values())
                .allSatisfy(sql -> assertThat(ask(sql)).isNotEmpty().allMatch(row -> row.containsKey("cluster_id")));
    }

    @Test
    void theReadmeFindsTheReadableSegmentOfEachCluster() throws IOException {
        Matcher example = QUERY_AND_RESULT.matcher(Files.readString(Path.of("..", "README.md")));
        assertThat(example.find()).isTrue();
        List<Map<String, String>> rows = ask(example.group(1));

        assertThat(project(rows, "cluster_id topic_id segment_id start_offset end_offset"))
                .containsExactlyInAnyOrder("a new retried 83000 83999", "b other other-83 83000 83999");
        assertThat(example.group(2).lines().findFirst().orElseThrow().strip().split(" *\\| *", -1))
                .containsExactlyElementsOf(rows.get(0).keySet());
    }

    @Test
    void noQueryAnswersAsIfAnOutdatedClusterWereCurrent() {
        database.execute("update shelfmark.cluster set state = 'bridged' where cluster_id = 'b'");
        try {
            queries.forEach((question, sql) -> {
                if (sql.contains("from shelfmark_audit.clusters")) {
                    assertThat(project(ask(sql), "cluster_id source_of_truth"))
                            .as(question)
                            .contains("a t")
                            .containsOnlyOnce("b f");
                } else {
                    assertThatThrownBy(() -> ask(sql), question).rootCause().hasMessageContaining("cluster b");
                }
            });
        } finally {
            database.execute("update shelfmark.cluster set state = 'ready'");
        }
    }

    @Test
    void theObjectsOfAnOffset() {
        assertThat(answerTo("Which objects", "cluster_id topic_id segment_id"))
                .containsExactlyInAnyOrder(
                        "a new first-copy",
                        "a new second-copy",
                        "a old left-behind",
                        "a old retired",
                        "b other other-84");
    }

    @Test
    void theCostsOfEachNamesake() {
        assertThat(answerTo("What does each topic cost", "cluster_id topic_id segments size"))
                .containsExactly(
                        "a clicks 101 101 MB",
                        "b clicks 101 101 MB",
                        "a new 3 3072 kB",
                        "b other 2 2048 kB",
                        "a old 1 1024 kB");
    }

    /** The days are added up, because the test may run at midnight. */
    @Test
    void uploadsIncludeThoseThatHaveExpiredButNeitherFailedOnesNorRebuiltRows() {
        List<Map<String, String>> days = answerTo("How much was uploaded");

        assertThat(sumByCluster(days, "segments")).isEqualTo(Map.of("a", 107L, "b", 103L));
        assertThat(sumByCluster(days, "bytes")).isEqualTo(Map.of("a", 107L * SIZE, "b", 103L * SIZE));
    }

    private static Map<String, Long> sumByCluster(List<Map<String, String>> rows, String column) {
        return rows.stream()
                .collect(Collectors.groupingBy(
                        row -> row.getOrDefault("cluster_id", "?"),
                        Collectors.summingLong(row -> Long.parseLong(row.getOrDefault(column, "?")))));
    }

    @Test
    void givenUpGaps() {
        assertThat(answerTo("Which offsets were given up", "cluster_id topic_id start_offset end_offset"))
                .containsExactlyInAnyOrder("a null null null", "b other 82000 82999");
    }

    @Test
    void unfinishedUploadsAndDeletions() {
        assertThat(answerTo("Which uploads and deletions", "cluster_id topic_id segment_id state"))
                .containsExactlyInAnyOrder(
                        "a new expiring DELETE_SEGMENT_STARTED",
                        "a new uploading COPY_SEGMENT_STARTED",
                        "b null null null");
    }

    @Test
    void deletionsLeaveOutFailedUploadsAndRevealAnotherCopy() {
        assertThat(answerTo(
                        "Which broker deleted",
                        "cluster_id topic_id segment_id broker_id end_offset still_tiered_from"))
                .containsExactlyInAnyOrder(
                        "a new expired 2 81999 82000",
                        "a old deleted 2 83999 84000",
                        "b other deleted-copy 2 83999 83000");
    }

    @Test
    void theHistoryOfEachNamesakeIsInOrder() {
        assertThat(answerTo("What happened to each segment", "cluster_id topic_id version segment_id to_state"))
                .hasSize(17 + 9 + 11)
                .containsSequence(
                        "a old 1 deleted COPY_SEGMENT_STARTED",
                        "a old 2 deleted COPY_SEGMENT_FINISHED",
                        "a old 3 deleted DELETE_SEGMENT_STARTED",
                        "a old 4 deleted DELETE_SEGMENT_FINISHED")
                .containsSequence("a new 9 failed DELETE_SEGMENT_STARTED", "a new 10 failed DELETE_SEGMENT_FINISHED");
    }

    @Test
    void theEpochsOfEachPartition() {
        assertThat(answerTo("Which leader epochs", "cluster_id topic_id leader_epoch start_offset end_offset"))
                .containsExactlyInAnyOrder(
                        "a clicks 0 0 100999",
                        "a new 3 83000 84099",
                        "a new 4 84100 84999",
                        "a old 4 84000 84999",
                        "b clicks 0 0 100999",
                        "b other 4 83000 84999");
    }
}

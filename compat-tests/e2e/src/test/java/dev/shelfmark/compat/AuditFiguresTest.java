package dev.shelfmark.compat;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.ShelfmarkCommand.Result;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.postgres.PostgresDatabase;
import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.plugin.metrics.LedPartitionsMXBean;
import dev.shelfmark.servers.PostgresServer;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.StoreAdministration;
import java.lang.management.ManagementFactory;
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
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.management.JMX;
import javax.management.ObjectName;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.assertj.core.api.SoftAssertions;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Commands, views, report and metric on one catalogue, which the plugin has written. Each partition of orders has one
 * finished segment of 400 bytes; around them lie failed uploads, an unfinished deletion and a deleted topic.
 */
@Timeout(180)
@Tag("integration")
final class AuditFiguresTest {

    private static final int BROKER = 3902;
    private static final int OBJECT_BYTES = 100;

    private final TopicIdPartition first = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");
    private final TopicIdPartition second = new TopicIdPartition(first.topicId(), 1, "orders");
    private final TopicIdPartition gone = new TopicIdPartition(Uuid.randomUuid(), 0, "gone");
    private final CatalogueRemoteLogMetadataManager plugin = new CatalogueRemoteLogMetadataManager();
    private final PostgresServer server = PostgresServer.find();
    private final PostgresDatabase database = new PostgresDatabase(server);

    @TempDir
    private Path directory;

    @BeforeAll
    static void skip() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    @BeforeEach
    void fill() throws Exception {
        startPlugin();
        upload(first, 0, Duration.ofDays(9), COPY_SEGMENT_FINISHED, DELETE_SEGMENT_STARTED);
        upload(first, 10, Duration.ofDays(8), COPY_SEGMENT_FINISHED);
        for (int attempt = 0; attempt < 12; attempt++) {
            upload(first, 20, Duration.ZERO);
        }
        upload(second, 0, Duration.ZERO, COPY_SEGMENT_FINISHED);
        upload(gone, 0, Duration.ZERO, COPY_SEGMENT_FINISHED, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED);
        plugin.onStopPartitions(Set.of(gone));

        Map<String, String> auditor = database.settings(PostgresDatabase.AUDITOR);
        auditor.put("store", "jdbc");
        Files.write(
                directory.resolve("auditor.properties"),
                auditor.entrySet().stream().map(Object::toString).toList());
    }

    @AfterEach
    void close() {
        plugin.close();
        database.close();
        server.close();
    }

    @Test
    void everyFigureCountsTheFinishedSegmentsThatTheFiltersSelect() throws Exception {
        SoftAssertions all = new SoftAssertions();
        // At this price a byte costs 1.
        String topics =
                "topics --columns topic,segments,bytes,storedBytes,costPerMonth --price 1073741824 --layout aiven --bucket "
                        + directory.resolve("bucket");
        all.assertThat(csv(topics)).containsExactly("orders,2,800,200,200.0", "gone,0,0,0,0.0");
        for (String filter :
                List.of("--partition 0", "--older-than 7d", "--since 1h", "--state delete_segment_started")) {
            all.assertThat(csv(topics + " --topic orders " + filter))
                    .as(filter)
                    .containsExactly("orders,1,400,100,100.0");
        }
        all.assertThat(query("select concat_ws(',', topic, segments, bytes) from shelfmark_audit.topics"))
                .containsExactlyInAnyOrder("orders,2,800", "gone,0,0");
        all.assertThat(csv("topics --by-partition --topic orders --columns segments,bytes,startOffset,endOffset"))
                .containsExactly("1,400,10,19", "1,400,0,9")
                .isEqualTo(query(
                        "select concat_ws(',', segments, bytes, start_offset, end_offset) from shelfmark_audit.partitions"
                                + " where topic = 'orders' order by partition"));
        all.assertThat(csv("segments --state copy_segment_finished --columns sizeInBytes"))
                .containsExactly("400", "400");
        all.assertThat(run("explain orders").output()).contains("800 B in 2 segments");
        run("report --file " + directory.resolve("report.html"));
        all.assertThat(Files.readString(directory.resolve("report.html")).contains("<dt>size</dt><dd>800 B</dd>"))
                .as("the report's size")
                .isTrue();
        all.assertThat(Files.readString(directory.resolve("report.html")).contains("<dt>segments</dt><dd>2</dd>"))
                .as("the report's segments")
                .isTrue();
        all.assertThat(remoteBytesMetric()).isEqualTo(Map.of("orders", 800L));
        all.assertAll();
    }

    @Test
    void anUnreadableRowMakesEveryListingIncomplete() {
        SoftAssertions all = new SoftAssertions();
        for (String damage : List.of(
                "update shelfmark.segment set state = 9 where start_offset = 10",
                "update shelfmark.topic_partition set deletion = 9 where topic_name = 'orders' and partition = 0")) {
            database.execute(damage);
            for (String command :
                    List.of("topics", "segments", "history", "report --file " + directory.resolve("r.html"))) {
                Result result = run(command);
                all.assertThat(result.exit()).as("%s after %s", command, damage).isEqualTo(1);
                all.assertThat(result.output().lines()).last().asString().contains("incomplete", "shelfmark check");
            }
        }
        all.assertAll();
    }

    private void startPlugin() {
        JdbcStoreProvider provider = new JdbcStoreProvider();
        StoreContext owner = new StoreContext(
                provider.configDef().parse(database.ownerSettings()), Retention.NONE, "test", StoreListener.NONE);
        try (StoreAdministration administration = provider.open(owner).administration()) {
            administration.migrate();
        }
        database.execute(
                "insert into shelfmark.cluster values ('c', 'ready', 1, now(), 'test', '', 'registered_as_new')");
        Map<String, Object> settings = new HashMap<>(database.settings(PostgresDatabase.BROKER));
        settings.putAll(
                Map.of("store", "jdbc", "cluster.id", "c", "broker.id", BROKER, "log.dir", directory.toString()));
        plugin.configure(settings);
        plugin.onPartitionLeadershipChanges(Set.of(first, second, gone), Set.of());
        Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> plugin.isReady(first));
    }

    private void upload(TopicIdPartition partition, long start, Duration ago, RemoteLogSegmentState... states)
            throws Exception {
        RemoteLogSegmentId id = RemoteLogSegmentId.generateNew(partition);
        long ms = Instant.now().minus(ago).toEpochMilli();
        plugin.addRemoteLogSegmentMetadata(
                        new RemoteLogSegmentMetadata(id, start, start + 9, ms, BROKER, ms, 400, Map.of(0, start)))
                .get();
        for (RemoteLogSegmentState state : states) {
            plugin.updateRemoteLogSegmentMetadata(
                            new RemoteLogSegmentMetadataUpdate(id, ms, Optional.empty(), state, BROKER))
                    .get();
        }
        Path folder = Files.createDirectories(directory.resolve(
                "bucket/" + partition.topic() + "-" + partition.topicId() + "/" + partition.partition()));
        Files.write(folder.resolve(String.format(Locale.ROOT, "%020d-%s.log", start, id.id())), new byte[OBJECT_BYTES]);
    }

    /** The plugin measures a partition when Kafka's retention lists it. */
    private Map<String, Long> remoteBytesMetric() throws Exception {
        for (TopicIdPartition partition : List.of(first, second)) {
            Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .ignoreExceptions()
                    .untilAsserted(() -> plugin.listRemoteLogSegments(partition).forEachRemaining(segment -> {}));
        }
        ObjectName name = new ObjectName("dev.shelfmark:type=partitions,broker=" + BROKER);
        return JMX.newMXBeanProxy(ManagementFactory.getPlatformMBeanServer(), name, LedPartitionsMXBean.class)
                .getRemoteBytes();
    }

    private Result run(String command) {
        return ShelfmarkCommand.inProcess(
                Clock.systemUTC(), (command + " --config " + directory.resolve("auditor.properties")).split(" ", -1));
    }

    /** Returns the rows without the heading. Only notes and progress have spaces. */
    private List<String> csv(String command) {
        return run(command + " --output csv")
                .output()
                .lines()
                .filter(line -> !line.contains(" "))
                .skip(1)
                .toList();
    }

    private List<String> query(String sql) throws SQLException {
        String url = database.url(server.host(), server.port());
        try (Connection connection =
                        DriverManager.getConnection(url, PostgresDatabase.AUDITOR, PostgresDatabase.AUDITOR);
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            List<String> values = new ArrayList<>();
            while (rows.next()) {
                values.add(rows.getString(1));
            }
            return values;
        }
    }
}

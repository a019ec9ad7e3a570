package dev.shelfmark.tool.assess;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.migrate.MigratingCluster;
import dev.shelfmark.tool.support.console.Json;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code assess} on a cluster that knows nothing of Shelfmark. */
class AssessCommandTest extends MigratingCluster {
    private static final TopicIdPartition ORDERS = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");
    private static final long TWO_DAYS_AGO = Shell.NOW.minus(Duration.ofDays(2)).toEpochMilli();

    private final Path directory;

    AssessCommandTest(@TempDir Path directory) throws IOException {
        super(directory);
        this.directory = directory;
    }

    private Result assess(String... more) {
        List<String> arguments = new ArrayList<>(List.of("assess --bootstrap-server broker:9092"));
        arguments.addAll(List.of(more));
        return shell.run(arguments.toArray(String[]::new));
    }

    private JsonNode json(int exit) throws IOException {
        return Json.MAPPER.readTree(assess("--output", "json").exits(exit).out());
    }

    private void upload(long start, RemoteLogSegmentState... later) {
        RemoteLogSegmentId id = RemoteLogSegmentId.generateNew(ORDERS);
        shell.brokers.write(
                new RemoteLogSegmentMetadata(id, start, start + 9, 5, 1, TWO_DAYS_AGO, 1_000, Map.of(0, start)));
        for (RemoteLogSegmentState state : later) {
            shell.brokers.write(new RemoteLogSegmentMetadataUpdate(id, TWO_DAYS_AGO, Optional.empty(), state, 1));
        }
    }

    /** One deleted segment, two finished ones, and an upload that was given up. */
    private void smallCluster() {
        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 3);
        shell.brokers.registered.put(2, true);
        shell.brokers.replicas = List.of(1, 2);
        upload(
                0,
                RemoteLogSegmentState.COPY_SEGMENT_FINISHED,
                RemoteLogSegmentState.DELETE_SEGMENT_STARTED,
                RemoteLogSegmentState.DELETE_SEGMENT_FINISHED);
        upload(10, RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
        upload(20);
        upload(20, RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
        shell.logStart("orders", 0, 10, 0);
    }

    @Test
    void countsEstimatesAndFindsWithoutAStoreOrAWrite() throws IOException {
        smallCluster();
        shell.brokers.denied.addAll(List.of(AclOperation.WRITE, AclOperation.DELETE));

        JsonNode found = json(0);

        JsonNode counts = found.get("counts");
        assertThat(List.of("events", "liveSegments", "finishedSegments", "finishedBytes", "deadSegments"))
                .map(field -> counts.get(field).asLong())
                .containsExactly(9L, 3L, 2L, 2_000L, 1L);
        assertThat(found.findValues("defaultHeapBytes")).map(JsonNode::asLong).containsExactly(3 * 583L, 3 * 583L);
        assertThat(found.findValues("shelfmarkHeapBytes")).map(JsonNode::asLong).containsExactly(3 * 88L, 0L);
        assertThat(found.at("/catalogue/segmentsPerDay").asLong()).isEqualTo(2);
        // By the formula of docs/guides/dynamodb.md: 0.42 for two brokers, 0.11 for their records, and 0.35 for the
        // rest.
        assertThat(found.at("/catalogue/dynamoDbDollarsPerMonth").asDouble()).isEqualTo(0.89);
        assertThat(found.get("findings").findValuesAsText("kind")).containsExactly("INCOMPLETE_ROW");
        assertThat(found.get("obstacles")).isEmpty();
        assertThat(shell.brokers.size()).isEqualTo(9);
        assertThat(shell.provider.database.clusters()).isEmpty();

        Path report = directory.resolve("report.html");
        String screen = assess("--report", report.toString()).exits(0).out();
        assertThat(screen)
                .contains("orders: 2.0 KiB in 2 segments", "1 INCOMPLETE_ROW", "Kafka's own manager is sufficient");
        assertThat(screen.lines()).hasSizeLessThan(25);
        assertThat(report).content().contains("INCOMPLETE_ROW", "shelfmark assess");
        assertThat(report)
                .content()
                .contains("manager is sufficient", "broker 1: about", "a month on demand", "no obstacles in Kafka");
    }

    @Test
    void namesEveryLateReplica() throws IOException {
        smallCluster();
        for (int partition = 0; partition < 2; partition++) {
            shell.brokers.replicas().makeLate(new TopicPartition("orders", partition), 2);
        }

        assertThat(assess().out()).contains("2 LATE_REPLICA", "late on broker 2: orders-0, orders-1");
        assertThat(Json.MAPPER.readTree(assess("--output", "json").out()).at("/lateReplicas/1"))
                .hasToString("{\"topic\":\"orders\",\"partition\":1,\"broker\":2}");
    }

    @Test
    void retentionBySizeIsARiskEvenIfTheDefaultWillDo() throws IOException {
        smallCluster();
        shell.brokers.topics.put(
                Uuid.randomUuid(),
                MemoryBrokers.tiered("local", "retention.bytes=1000", "remote.storage.enable=false"));
        assertThat(json(0).get("topicsWithRetentionBytes").asLong()).isZero();
        long linesWithoutRisk = assess().exits(0).out().lines().count();

        shell.brokers.topics.put(ORDERS.topicId(), MemoryBrokers.tiered("orders", "retention.bytes=1000000"));
        assertThat(assess().exits(0).out())
                .contains("Kafka's own manager is sufficient", "Risk: retention.bytes is set on 1 tiered topic")
                .satisfies(report -> assertThat(report.lines().count()).isGreaterThan(linesWithoutRisk));
        assertThat(json(0).get("topicsWithRetentionBytes").asLong()).isEqualTo(1);
    }

    @Test
    void countsEqualThoseAfterAMigration() throws IOException {
        JsonNode counts = json(0).get("counts");
        migrate().exits(0);

        JsonNode topics = Json.MAPPER.readTree(
                shell.runConfigured("topics --output json").exits(0).out());
        assertThat(counts.get("finishedSegments").asLong())
                .isPositive()
                .isEqualTo(topics.findValues("segments").stream()
                        .mapToLong(JsonNode::asLong)
                        .sum());
        assertThat(counts.get("liveSegments").asInt())
                .isEqualTo(Json.MAPPER
                        .readTree(shell.runConfigured("segments --output json")
                                .exits(0)
                                .out())
                        .size());
        assertThat(assess().exits(1).err())
                .contains("has already been migrated")
                .hasLineCount(1);
    }

    @Test
    void listsAllObstacles() throws IOException {
        smallCluster();
        shell.brokers.retentionMs = 1_000;
        shell.brokers.registered.remove(2);
        shell.brokers.write(1, "hello".getBytes(StandardCharsets.UTF_8));
        shell.brokers.localStarts.put(ORDERS, 50L);

        assertThat(json(1).get("obstacles").findValuesAsText("kind"))
                .containsExactlyInAnyOrder("TOPIC_RETENTION", "BROKER_DOWN", "MISSING_OFFSETS", "UNREADABLE_RECORDS");
    }

    @Test
    void concurrentUploadsAreNoFinding() throws IOException {
        smallCluster();
        shell.brokers.localStarts.put(ORDERS, 30L);
        shell.brokers.onDescribed = () -> {
            long start = shell.brokers.localStarts.getOrDefault(ORDERS, 0L);
            upload(start, RemoteLogSegmentState.COPY_SEGMENT_FINISHED);
            shell.brokers.localStarts.put(ORDERS, start + 10);
        };

        assertThat(json(0).get("findings").findValuesAsText("kind")).containsExactly("INCOMPLETE_ROW");
    }

    @Test
    void aClusterThatCannotBeAssessedGetsOneLine() {
        shell.brokers.denied.add(AclOperation.READ);
        assertThat(assess().exits(4).err()).contains("lacks Read").hasLineCount(1);

        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 3);
        assertThat(assess().exits(1).err()).contains("does not tier").hasLineCount(1);
    }

    @Test
    void everyFieldOfItsJsonIsDocumented() throws IOException {
        smallCluster();
        shell.brokers.retentionMs = 1_000;
        String page = Files.readString(Path.of("../docs/reference/output.md"))
                .split("## What `assess` prints|## The SQL", -1)[1];

        assertThat(Pattern.compile("\"(\\w+)\":").matcher(json(1).toString()).results())
                .isNotEmpty()
                .allSatisfy(field -> assertThat(page).contains("`" + field.group(1) + "`"));
    }

    @Test
    void afterARollbackTheRateIsThatOfTheSegmentsThatAreLeft() throws IOException {
        shell.brokers = new MemoryBrokers(Shell.CLUSTER, 1);
        shell.brokers.write(0, new byte[1]);
        shell.brokers.truncate(0, 1);
        // One topic keeps its segments for two hours, the other for long.
        TopicIdPartition archive = new TopicIdPartition(Uuid.randomUuid(), 0, "archive");
        began(archive, 0, Shell.NOW.minus(Duration.ofDays(30)).toEpochMilli());
        for (int i = 0; i < 20; i++) {
            began(ORDERS, 1_000 + i, Shell.NOW.minusSeconds(7_200 - 360 * i).toEpochMilli());
        }
        // What a rollback writes to keep a highest offset has no time.
        began(ORDERS, 999, 0);

        assertThat(json(0).at("/catalogue/segmentsPerDay").asLong()).isEqualTo(240);
    }

    private void began(TopicIdPartition partition, long offset, long timeMs) {
        shell.brokers.write(new RemoteLogSegmentMetadata(
                RemoteLogSegmentId.generateNew(partition), offset, offset, 5, 1, timeMs, 0, Map.of(0, offset)));
    }
}

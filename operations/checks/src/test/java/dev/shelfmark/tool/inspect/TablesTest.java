package dev.shelfmark.tool.inspect;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the audit's commands print fits a terminal, and their JSON needs no second parser. */
final class TablesTest {

    private static final String LONG = "prod.eu-west-1.payments.transaction-authorisations.v2";
    private static final String OTHER = "prod.eu-west-1.payments.transaction-settlements.v11";
    private static final Duration WEEK = Duration.ofDays(7);

    private final Path directory;
    private final Shell shell;
    private final SegmentRecord twoEpochs = withMetadata(
            AuditFixture.segment(
                    COPY_SEGMENT_FINISHED,
                    12_345_000_000L,
                    12_346_000_000L,
                    Map.of(3, 12_345_000_000L, 4, 12_345_500_000L),
                    WEEK),
            (byte) 1,
            (byte) 2,
            (byte) 3);

    TablesTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        shell = new Shell(directory);
    }

    @BeforeEach
    void fill() {
        shell.registered();
        AuditFixture.of(shell.store(), LONG, 117)
                .put(
                        AuditFixture.segment(DELETE_SEGMENT_STARTED, 0, 99, Map.of(3, 0L), WEEK),
                        twoEpochs,
                        AuditFixture.segment(
                                COPY_SEGMENT_STARTED,
                                12_346_000_001L,
                                12_347_000_000L,
                                Map.of(4, 12_346_000_001L),
                                WEEK));
        AuditFixture.of(shell.store(), OTHER, 0).put(AuditFixture.finished(1, 5_000_000_000L, 5_000_000_100L));
        AuditFixture.of(shell.store(), OTHER, 1)
                .put(AuditFixture.finished(1, 0, 99), AuditFixture.finished(1, 200, 299));
    }

    private static SegmentRecord withMetadata(SegmentRecord segment, byte... metadata) {
        return new SegmentRecord(
                segment.segmentId(),
                segment.startOffset(),
                segment.endOffset(),
                segment.leaderEpochs(),
                segment.state(),
                segment.maxTimestampMs(),
                segment.sizeInBytes(),
                segment.txnIndexEmpty(),
                CustomMetadata.of(metadata),
                segment.brokerId(),
                segment.eventTimestampMs(),
                segment.version(),
                segment.finishedVersion());
    }

    @ParameterizedTest
    @ValueSource(strings = {"topics", "topics --by-partition", "segments", "check", "history"})
    void aTableFitsATerminal(String command) {
        Result result = shell.runConfigured(command);

        assertThat(result.out().lines())
                .as(result.out())
                .allSatisfy(line -> assertThat(line.length()).as(line).isLessThanOrEqualTo(120));
        assertThat(result.out()).doesNotContain("…");
    }

    @Test
    void theReasonsOfARepairAreNeverCut() {
        assertThat(shell.runConfigured("repair").out())
                .contains(LONG, "started by broker 7; it may still be running, because the leader is unknown");
    }

    @Test
    void theObjectKeysOfALookupAreNeverCut() {
        Result result = shell.runConfigured(
                "segments --topic " + LONG + " --partition 117 --offset 12345000007 --layout aiven");

        assertThat(result.out().lines().filter(line -> !line.contains(LONG)))
                .allSatisfy(line -> assertThat(line.length()).as(line).isLessThanOrEqualTo(120));
        assertThat(result.out())
                .contains("00000000012345000000-" + TextualId.of(twoEpochs.segmentId()) + ".log")
                .doesNotContain("…");
    }

    @Test
    void valuesSharedByAllRowsArePrintedOnce() {
        String out = shell.runConfigured("topics").out();

        assertThat(out.lines().findFirst())
                .hasValueSatisfying(line -> assertThat(line).contains("cluster: " + Shell.CLUSTER));
        assertThat(out.split(Shell.CLUSTER, -1)).hasSize(2);
        assertThat(shell.runConfigured("topics", "--wide").out().split(Shell.CLUSTER, -1))
                .hasSize(3);
    }

    @Test
    void theBiggestComesFirst() {
        assertThat(shell.runConfigured("topics", "--columns", "topic").out().lines())
                .containsExactly("TOPIC", OTHER, LONG);
        assertThat(shell.runConfigured("topics", "--by-partition", "--columns", "partition,bytes")
                        .out()
                        .lines())
                .containsExactly(
                        "PARTITION       SIZE", "        1  128.0 MiB", "      117   64.0 MiB", "        0   64.0 MiB");
    }

    @Test
    void segmentsComeByTopicPartitionAndOffset() {
        assertThat(shell.runConfigured("segments", "--columns", "partition,startOffset")
                        .out()
                        .lines())
                .containsExactly(
                        "PARTITION  START OFFSET",
                        "      117             0",
                        "      117   12345000000",
                        "      117   12346000001",
                        "        0    5000000000",
                        "        1             0",
                        "        1           200");
    }

    @Test
    void unknownColumnGetsASuggestion() {
        assertThat(shell.runConfigured("topics", "--columns", "topics").exits(2).err())
                .contains("there is no column 'topics'; did you mean 'topic'? The columns are cluster, topic, topicId")
                .hasLineCount(1);
        shell.runConfigured("topics", "--columns", "topic", "--wide").exits(2);
    }

    @Test
    void storedSizeAndCostComeFromTheMetadataOrTheBucket() throws IOException {
        // What Aiven's plugin keeps: one tagged field, number 0, a zigzag varlong.
        byte[] oneGib = {1, 0, 5, (byte) 0x80, (byte) 0x80, (byte) 0x80, (byte) 0x80, 8};
        SegmentRecord segment = withMetadata(AuditFixture.finished(1, 0, 9), oneGib);
        AuditFixture sized = AuditFixture.of(shell.store(), "sized", 0)
                .put(segment, AuditFixture.segment(COPY_SEGMENT_STARTED, 10, 19, Map.of(1, 10L), Duration.ZERO));

        Result result = shell.runConfigured(
                "topics --stored-size=metadata --price 0.02 --columns topic,storedBytes,costPerMonth");

        assertThat(result.out().lines().map(line -> line.replaceAll(" +", " ").strip()))
                .contains("sized 1.0 GiB 0.02", LONG);
        assertThat(result.err()).contains("STORED is unknown in 2 rows, because some segments have no REMOTE_SIZE");
        Path folder = Files.createDirectories(
                directory.resolve("bucket/sized-" + TextualId.of(sized.key().topicId()) + "/0"));
        Files.write(
                folder.resolve("00000000000000000000-" + TextualId.of(segment.segmentId()) + ".log"), new byte[1024]);
        assertThat(shell.runConfigured("topics --topic sized --bucket " + directory.resolve("bucket")
                                + " --layout aiven --price 1 --output csv --columns bytes,storedBytes,costPerMonth")
                        .out()
                        .lines())
                .containsExactly("bytes,storedBytes,costPerMonth", "67108864,1024," + 1024.0 / (1 << 30));
        assertThat(result.err()).contains("total cost per month: at least 0.02");

        // The other topics have no object in this bucket, which does not make them free.
        Result all = shell.runConfigured("topics --price 1048576 --output json --bucket " + directory.resolve("bucket"))
                .exits(1);
        assertThat(all.values("costPerMonth")).containsExactlyInAnyOrder("1.0", "null", "null");
        assertThat(all.err()).contains("STORED is unknown for", "total cost per month: at least 1.00");
        assertThat(shell.runConfigured("topics --price 16 --topic sized")
                        .exits(0)
                        .err())
                .contains("total cost per month: 1.00");
    }

    @Test
    void anEpochWithoutRecordsIsOneItemOfACsvList() {
        AuditFixture.of(shell.store(), "elected", 0)
                .put(AuditFixture.segment(COPY_SEGMENT_FINISHED, 0, 99, Map.of(3, 0L, 4, 50L, 5, 50L), WEEK));

        Result result = shell.runConfigured("segments --topic elected --output csv --columns leaderEpochs");

        assertThat(result.exits(0).out().lines()).containsExactly("leaderEpochs", "3:0-49 4:50-49 5:50-99");
    }

    @Test
    void jsonHasListsObjectsAndNumbers() throws IOException {
        String out = shell.runConfigured("segments --topic " + LONG
                        + " --state copy_segment_finished --show-custom-metadata --output json --layout aiven")
                .out();
        JsonNode segment = new ObjectMapper().readTree(out).get(0);

        assertThat(segment.get("leaderEpochs")).isEqualTo(new ObjectMapper().readTree("""
                [{"epoch": 3, "startOffset": 12345000000, "endOffset": 12345499999},
                 {"epoch": 4, "startOffset": 12345500000, "endOffset": 12346000000}]"""));
        assertThat(segment.get("objectKeys").isArray()).isTrue();
        assertThat(segment.get("objectKeys")).hasSize(3);
        assertThat(segment.get("sizeInBytes").isNumber()).isTrue();
        assertThat(segment.get("customMetadata").asText()).isEqualTo("AQID");
        assertThat(segment.get("customMetadataSize").asInt()).isEqualTo(3);
        assertThat(segment.get("changedAt").asText()).isEqualTo("2026-04-26T10:15:30.000Z");
        JsonNode lookup = new ObjectMapper()
                .readTree(shell.runConfigured("segments --topic " + LONG
                                + " --partition 117 --offset 12345000007 --output json --layout aiven")
                        .out())
                .get(0);
        assertThat(lookup.get("answer").isBoolean()).isTrue();
        assertThat(lookup.get("objectKeys").isArray()).isTrue();
    }
}

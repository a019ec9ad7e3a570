package dev.shelfmark.tool.storage.reader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.BridgedBrokers;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.support.console.Json;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.commons.io.input.NullInputStream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code dump} on segments that Kafka's own classes wrote. */
@Tag("integration")
final class DumpTest {

    private static final String BROKERS = "--bootstrap-server broker:9092";

    private final TieredPartition orders;

    DumpTest(@TempDir Path directory) throws IOException {
        orders = new TieredPartition(directory);
    }

    private Shell.Result dump(String options) {
        orders.plugin.fetches.clear();
        String brokers = options.contains("--bootstrap-server") ? "" : "--bootstrap-server none ";
        return orders.run(("dump --topic orders " + brokers + options).strip());
    }

    private static List<Integer> offsets(Shell.Result result) {
        return Pattern.compile("\"offset\":(\\d+)")
                .matcher(result.out())
                .results()
                .map(offset -> Integer.valueOf(offset.group(1)))
                .toList();
    }

    @Test
    void printsEveryPartOfARecordExactly() throws IOException {
        Header[] headers = {new RecordHeader("a", new byte[] {'1'}), new RecordHeader("a", null)};
        orders.write(new SimpleRecord(77, "k\u00e4\n".getBytes(StandardCharsets.UTF_8), null, headers));
        orders.write(new SimpleRecord(78, null, new byte[] {-1})).upload();

        Shell.Result text = dump("").exits(2);
        assertThat(text.out())
                .isEqualTo(
                        "{\"topic\":\"orders\",\"partition\":0,\"offset\":0,\"timestamp\":77,\"key\":\"k\\u00E4\\n\","
                                + "\"value\":null,\"headers\":[{\"key\":\"a\",\"value\":\"1\"},{\"key\":\"a\",\"value\":null}]}\n");
        assertThat(text.err()).contains("offset 1 of orders-0 is not valid UTF-8; use --encoding base64");
        assertThat(dump("--encoding base64").exits(0).out()).contains("\"key\":null,\"value\":\"/w==\"");
    }

    @Test
    void hidesATransactionWhoseAbortIsInALaterSegment() throws IOException {
        orders.transactional(7).transactional(8).write(1).upload();
        orders.transactional(7).upload(row -> row.txnIndexEmpty(false));
        orders.abort(7).commit(8).transactional(7).commit(7).upload();
        orders.write(1).upload();

        assertThat(offsets(dump("").exits(0))).containsExactly(1, 2, 3, 7, 9, 10);
        assertThat(offsets(dump("--isolation-level read_uncommitted"))).containsExactly(0, 1, 2, 3, 4, 7, 9, 10);
        assertThat(offsets(dump("--to-offset 2"))).containsExactly(1, 2);
        assertThat(orders.plugin.fetches).noneMatch(fetch -> fetch.startsWith("9.") || fetch.startsWith("5.log"));
    }

    @Test
    void anUndecidedTransactionHoldsBackOnlyItsOwnRecords() throws IOException {
        orders.transactional(7).commit(7).write(1).transactional(7).upload();
        orders.write(1).transactional(8).commit(8).transactional(7).upload();

        Shell.Result result = dump("").exits(1);

        assertThat(offsets(result)).containsExactly(0, 2, 3, 5, 6, 7);
        assertThat(result.err()).contains("producer 7 within offsets 4 to 9 of orders-0 are left out");
        dump("--to-offset 3").exits(0);
        dump("--from-offset 5 --to-offset 8").exits(0);
        assertThat(offsets(dump("--isolation-level read_uncommitted").exits(0))).contains(4, 9);
    }

    @Test
    void eachUndecidedTransactionOfAProducerIsNamedByItself() throws IOException {
        orders.transactional(7).transactional(7).upload();
        orders.commit(7).upload(row -> row.state(SegmentState.DELETE_SEGMENT_FINISHED));
        orders.transactional(7).commit(7).transactional(7).upload();

        Shell.Result result = dump("").exits(1);

        assertThat(offsets(result)).containsExactly(3);
        assertThat(result.err()).contains("producer 7 within offsets 0 to 1 of", "producer 7 within offsets 5 to 5 of");
    }

    @Test
    void withoutBrokersTheOperatorHasToSaySo() throws IOException {
        orders.write(1).upload();

        Shell.Result result = orders.run("dump --topic orders").exits(2);

        assertThat(result.out()).isEmpty();
        assertThat(result.err()).contains("--bootstrap-server none");
        assertThat(offsets(dump("--bootstrap-server none").exits(0))).containsExactly(0, 1);
    }

    @Test
    void noConsumerGetsTheRecordsOfADeletedTopic() throws IOException {
        orders.write(1).upload();

        Shell.Result result = dump(BROKERS).exits(1);

        assertThat(offsets(result)).containsExactly(0, 1);
        assertThat(result.err()).contains("the brokers do not show this topic");
    }

    @Test
    void leavesOutWhatAnUncleanElectionHasCutFromTheLeadersLog() throws IOException {
        orders.write(2).upload();
        orders.write(2).upload();
        leaderReports(0, 0);
        orders.shell.brokers.epochEnds.put(0, 2L);

        assertThat(offsets(dump(BROKERS).exits(0))).containsExactly(0, 1);
    }

    @Test
    void leavesOutAnEpochThatTheLeaderNeverHad() throws IOException {
        orders.write(3).upload();
        orders.elect(2, 2).write(1).upload();
        leaderReports(0, 0);

        orders.shell.brokers.epochEnds.put(0, 2L);
        assertThat(offsets(dump(BROKERS).exits(0))).containsExactly(0, 1, 2, 3);

        // The first leader has come back. Kafka answers for a missing epoch with the end of the one before.
        orders.shell.brokers.epochEnds.putAll(Map.of(0, 6L, 1, 6L));
        assertThat(offsets(dump(BROKERS).exits(0))).containsExactly(0, 1, 2, 3, 4, 5);
    }

    @Test
    void notesTheEarlierLogOfAPartitionThatHasStartedAgain() throws IOException {
        orders.write(3).upload();
        leaderReports(0, 0);
        orders.shell.logStart("orders", 0, 0, 1);
        String[] note = {"orders-0 has started again", "offsets 0 to 5", "shelfmark restore topic"};

        Shell.Result idle = dump(BROKERS).exits(0);

        assertThat(offsets(idle)).isEmpty();
        assertThat(idle.notes()).singleElement().asString().contains(note);

        orders.elect(0, 0).write(1).upload();
        for (String brokers : List.of(BROKERS, "")) {
            Shell.Result busy = dump(brokers).exits(0);

            assertThat(offsets(busy)).containsExactly(0, 1);
            assertThat(busy.notes()).last().asString().contains(note);
        }
    }

    @Test
    void aLeaderWithoutAnEpochForItsStartShowsAnEarlierLogAsItDoesToCheck() throws IOException {
        orders.write(2).upload();
        leaderReports(0, 0);
        orders.shell.logStart("orders", 0, 0, -1);
        orders.shell.brokers.epochEnds.put(0, 1L);
        assertThat(dump(BROKERS).notes())
                .as("a segment that is only cut")
                .allMatch(note -> note.contains("not tiered"));

        orders.write(1).upload();

        assertThat(dump(BROKERS).notes()).anyMatch(note -> note.contains("of an earlier log are not printed"));
    }

    @Test
    void anOldUncleanElectionLeavesNoEarlierLog() throws IOException {
        orders.write(3).upload();
        orders.elect(2, 0)
                .write(1)
                .upload(row -> row.state(SegmentState.DELETE_SEGMENT_FINISHED).finishedVersion(1));
        leaderReports(4, 4);
        orders.shell.logStart("orders", 0, 4, 1);

        assertThat(dump(BROKERS).exits(0).notes()).allMatch(note -> note.contains("not tiered"));
    }

    @Test
    void printsTheRecordsWhoseEpochsALateLeaderLacks() throws IOException {
        orders.elect(0, 0).write(2).upload();
        leaderReports(0, 4);
        orders.shell.logStart("orders", 0, 0, -1);

        Shell.Result result = dump(BROKERS).exits(0);

        assertThat(offsets(result)).containsExactly(0, 1, 2, 3);
        assertThat(result.notes()).isEmpty();
    }

    @Test
    void aPartitionWhoseEpochsTheLeaderDoesNotConfirmIsLeftOut() throws IOException {
        orders.write(1).upload();
        leaderReports(0, 2);
        orders.shell.brokers.onEpochEnds = () -> orders.shell.brokers.hang(new TopicPartition("orders", 0));

        Shell.Result result = dump(BROKERS).exits(1);

        assertThat(offsets(result)).isEmpty();
        assertThat(result.err()).contains("left out orders-0, because broker 1 does not answer");
    }

    @Test
    void reportsAPartitionThatTheCatalogueDoesNotList() throws IOException {
        orders.write(1).upload();
        leaderReports(0, 2);
        orders.shell.localStart(orders.rows.key().topicId(), "orders", 1, 10);

        assertThat(dump(BROKERS).exits(1).err()).contains("no segment holds offsets 0 to 9 of orders-1");
        dump(BROKERS + " --partition 0").exits(0);
    }

    @Test
    void refusesAnEndlessIndexAtOnce() throws IOException {
        orders.transactional(7).abort(7).upload();
        orders.plugin.fault =
                (fetch, content) -> fetch.endsWith("TRANSACTION") ? new NullInputStream(Long.MAX_VALUE) : content;

        assertThat(dump("").exits(6).err()).contains("TRANSACTION index is larger than the limit of");
        assertThat(orders.plugin.fetches).containsOnlyOnce("0.TRANSACTION");
    }

    @Test
    void takesNoOutcomeFromBeyondAGap() throws IOException {
        orders.write(1).transactional(7).upload();
        orders.abort(7).upload(row -> row.state(SegmentState.DELETE_SEGMENT_FINISHED));
        orders.write(1).upload();

        Shell.Result result = dump("").exits(1);

        assertThat(offsets(result)).containsExactly(0, 1, 4, 5);
        assertThat(result.err()).contains("offsets 2 to 2 of orders-0 are left out", "no segment holds offsets 3 to 3");
        dump("--from-offset 4").exits(0);
    }

    /** Uploads a segment of two records whose row no longer counts. */
    private void uploadDeleted() throws IOException {
        orders.write(1).upload(row -> row.state(SegmentState.DELETE_SEGMENT_FINISHED));
    }

    private void leaderReports(long logStart, long localStart) {
        orders.shell.topic(orders.rows.key().topicId(), "orders", -1);
        orders.shell.logStart("orders", 0, logStart, 0);
        orders.shell.localStart(orders.rows.key().topicId(), "orders", 0, localStart);
    }

    @Test
    void reportsAGapAtTheStartOfTheLog() throws IOException {
        uploadDeleted();
        orders.write(1).upload();
        orders.write(1).upload();
        leaderReports(0, 6);

        Shell.Result result = dump(BROKERS).exits(1);

        assertThat(offsets(result)).containsExactly(2, 3, 4, 5);
        assertThat(result.err()).contains("no segment holds offsets 0 to 1 of orders-0");
        dump(BROKERS + " --from-offset 2").exits(0);
        dump(BROKERS + " --since 1970-01-01T00:00:04Z").exits(0);
        dump("--bootstrap-server none").exits(0);
    }

    @Test
    void offsetsThatAnotherLogHasGivenUpExcuseNoGap() throws IOException {
        orders.write(1).upload();
        uploadDeleted();
        orders.write(1).upload();
        orders.rows.put(AuditFixture.givenUp(5, 2, 3));
        leaderReports(0, 6);

        dump(BROKERS).exits(1);
        dump("--bootstrap-server none").exits(1);
    }

    @Test
    void aGivenUpGapIsOnlyANoteIfASegmentFollowsIt() throws IOException {
        orders.write(1).upload();
        uploadDeleted();
        orders.rows.put(AuditFixture.givenUp(0, 2, 3));
        leaderReports(0, 4);
        dump(BROKERS).exits(1);

        orders.write(1).upload();
        dump("--bootstrap-server none").exits(0);

        assertThat(dump(BROKERS).exits(0).notes()).anyMatch(note -> note.contains("2 to 3 of orders-0 were given up"));
    }

    @Test
    void reportsAGapBeforeTheLocalLogButNotTheUntieredEnd() throws IOException {
        orders.write(1).upload();
        uploadDeleted();
        leaderReports(0, 4);

        assertThat(dump(BROKERS).exits(1).err()).contains("no segment holds offsets 2 to 3 of orders-0");
        dump(BROKERS + " --to-offset 1").exits(0);
        dump(BROKERS + " --until 1970-01-01T00:00:01Z").exits(0);

        leaderReports(0, 2);
        assertThat(offsets(dump(BROKERS).exits(0))).containsExactly(0, 1);
    }

    @Test
    void namesTheRecordWhoseTimestampHasEndedTheOutput() throws IOException {
        for (int second : List.of(1, 3_000, 20, 21, 40)) {
            orders.write(new SimpleRecord(second * 1_000L, null, new byte[1]));
        }
        orders.upload();
        String times = "--since 1970-01-01T00:00:10Z --until 1970-01-01T00:00:30Z";

        Shell.Result result = dump(times).exits(0);

        assertThat(offsets(result)).isEmpty();
        assertThat(result.err())
                .contains("orders-0 ends before offset 1, which is dated 1970-01-01 00:50:00", "--from-offset 2");
        assertThat(offsets(dump(times + " --from-offset 2").exits(0))).containsExactly(2, 3);
    }

    @Test
    void notesWhereTheSelectionGoesBeyondTheTieredRecords() throws IOException {
        orders.write(2).upload();
        leaderReports(0, 4);

        Shell.Result result = dump(BROKERS + " --from-offset 2 --to-offset 4").exits(0);

        assertThat(offsets(result)).containsExactly(2, 3);
        assertThat(result.notes()).singleElement().asString().contains("orders-0 from offset 4", "not tiered");
        assertThat(dump(BROKERS + " --from-offset 9").exits(0).err()).contains("from offset 9");
        assertThat(dump("--until 1970-01-02T00:00:00Z").exits(0).err()).contains("from offset 4");
        assertThat(dump(BROKERS + " --partition 0 --to-offset 3").exits(0).notes())
                .isEmpty();
        assertThat(dump(BROKERS + " --partition 0 --to-offset 2").exits(0).notes())
                .isEmpty();
    }

    @Test
    void reportsAPartitionThatHasLostAllOfItsSegments() throws IOException {
        orders.write(1).upload();
        leaderReports(0, 2);
        AuditFixture.of(orders.shell.store(), "orders", 1).summaryOf(0, 0, Map.of());
        orders.shell.localStart(orders.rows.key().topicId(), "orders", 1, 10);

        assertThat(dump(BROKERS).exits(1).err()).contains("no segment holds offsets 0 to 9 of orders-1");

        orders.shell.logStart("orders", 1, 10, 0);
        dump(BROKERS).exits(0);
    }

    @Test
    void retentionDuringTheDumpIsNoGap() throws IOException {
        uploadDeleted();
        orders.write(1).upload();
        leaderReports(0, 4);
        afterTheFirstLogStart(() -> orders.shell.logStart("orders", 0, 2, 0));

        Shell.Result result = dump(BROKERS).exits(0);

        assertThat(offsets(result)).containsExactly(2, 3);
        assertThat(result.err().lines()).containsExactly("printed 2 records");
    }

    @Test
    void aGapThatTheLeaderCannotRuleOutFailsTheDump() throws IOException {
        uploadDeleted();
        orders.write(1).upload();
        leaderReports(0, 4);
        orders.plugin.fault = (fetch, content) -> {
            orders.shell.brokers.hang(new TopicPartition("orders", 0));
            return content;
        };

        assertThat(dump(BROKERS).exits(1).err()).contains("cannot tell whether segments are missing", "orders-0");
    }

    /** Changes something between the leader's first and second answer about its log start. */
    private void afterTheFirstLogStart(Runnable change) {
        orders.shell.brokers.onLogRanges = () -> orders.shell.brokers.onLogRanges = change;
    }

    @Test
    void aMissingTransactionIndexDoesNotPassForAnEmptyOne() throws IOException {
        orders.transactional(7).upload();
        SegmentRecord lost = orders.abort(7).upload();
        Files.delete(orders.object(lost, "TRANSACTION"));
        assertThat(dump("").exits(6).err()).contains("lacks the abort at offset 1");

        Files.delete(orders.object(lost, "LEADER_EPOCH"));
        Shell.Result result = dump("").exits(6);
        assertThat(result.out()).isEmpty();
        assertThat(result.err()).contains("(offsets 1 to 1) was not found");
    }

    @Test
    void followsTheLogThroughOverlapsAndAnUncleanElection() throws IOException {
        orders.write(2).upload();
        orders.write(1).elect(6, 2).write(1).transactional(7).commit(7).write(1).upload();
        // The next leader lacks the commit, and aborts.
        orders.elect(9, 9).write(1).abort(7).transactional(8).commit(8).upload();

        assertThat(offsets(dump("").exits(0))).containsExactly(0, 1, 2, 3, 4, 5, 6, 7, 9, 10, 12);
    }

    @Test
    void ignoresAnAbortThatWasTruncated() throws IOException {
        orders.transactional(7).abort(7).upload();
        orders.elect(1, 1).commit(7).upload();

        assertThat(offsets(dump("").exits(0))).containsExactly(0);
    }

    @Test
    void dumpReadsOnlyTheNeededBytes() throws IOException {
        orders.write(10).upload();
        SegmentRecord middle = orders.write(10).upload();
        orders.write(10).upload();

        assertThat(offsets(dump("--from-offset 35 --to-offset 39"))).containsExactly(35, 36, 37, 38, 39);
        assertThat(orders.plugin.fetches)
                .allMatch(fetch -> fetch.startsWith("20."))
                .doesNotContain("20.log@0");

        assertThat(offsets(dump("--since 1970-01-01T00:00:23Z --until 1970-01-01T00:00:26Z")))
                .containsExactly(23, 24, 25);
        assertThat(orders.plugin.fetches).containsExactly("20.log@0");

        for (int wrong : List.of(orders.position(middle, 38), 33)) {
            orders.damage(middle, "OFFSET", index -> index.limit(8).putInt(4, wrong));
            assertThat(offsets(dump("--from-offset 35 --to-offset 36"))).containsExactly(35, 36);
        }
    }

    @Test
    void batchesMayLieAcrossTheBlocksOfADownload() throws IOException {
        List<String> values = new ArrayList<>();
        // The first batch fills the window. The next two together have exactly the size of a block.
        for (int size : List.of(4_500_000, 3, (4 << 20) - 145, 3, 400_000)) {
            values.add(Integer.toString(values.size()).repeat(size));
            // After a hole the reader looks ahead, and that must not move the bytes of the batch.
            orders.write(new SimpleRecord(1, values.get(values.size() - 1).getBytes(StandardCharsets.UTF_8)));
            orders.skip(values.size() < 5 ? 1 : 0);
        }
        orders.upload();

        List<String> printed = new ArrayList<>();
        for (String line : dump("").exits(0).out().lines().toList()) {
            printed.add(Json.MAPPER.readTree(line).get("value").asText());
        }

        assertThat(printed.equals(values)).as("the values are equal").isTrue();
        assertThat(orders.plugin.fetches).containsExactly("0.log@0");
    }

    @Test
    void printsNoRecordUnderAWrongOffset() throws IOException {
        SegmentRecord row = orders.write(3).upload();
        orders.damage(row, "log", log -> log.putLong(orders.position(row, 2), 3));

        Shell.Result result = dump("").exits(6);

        assertThat(offsets(result)).containsExactly(0, 1);
        assertThat(result.err()).contains("is damaged");
    }

    @Test
    void beginsAtTheLogStartThatBrokersReport() throws IOException {
        orders.write(3).upload();
        assertThat(dump("").err()).contains("may include records that were removed with delete-records");

        orders.shell.topic(orders.rows.key().topicId(), "orders", -1);
        orders.shell.logStart("orders", 0, 3, 0);
        Shell.Result result = dump("--bootstrap-server broker:9092").exits(0);

        assertThat(offsets(result)).containsExactly(3, 4, 5);
        assertThat(result.notes()).isEmpty();
    }

    @Test
    void needsOnlyTheLogStartOffsetAndSaysIfThatIsMissing() throws IOException {
        orders.write(3).upload();
        orders.shell.topic(orders.rows.key().topicId(), "orders", -1);
        orders.shell.logStart("orders", 0, 3, 0);
        orders.shell.brokers.unanswered.put(new TopicPartition("orders", 0), OffsetKind.END);
        assertThat(offsets(dump(BROKERS).exits(0))).containsExactly(3, 4, 5);
        orders.shell.brokers.hang(new TopicPartition("orders", 0));
        Shell.Result result = dump("--bootstrap-server broker:9092").exits(1);

        assertThat(offsets(result)).isEmpty();
        assertThat(result.err())
                .contains("left out orders-0, because broker 1 does not answer", "--bootstrap-server none");
        assertThat(offsets(dump("--bootstrap-server none").exits(0))).containsExactly(0, 1, 2, 3, 4, 5);
    }

    @Test
    void theRecordsAreTheSameBeforeAndAfterAMigration(@TempDir Path other) throws IOException {
        TopicIdPartition partition =
                new TopicIdPartition(KafkaMapping.uuid(orders.rows.key().topicId()), 0, "orders");
        SegmentRecord segment = orders.write(3).upload();
        orders.shell.brokers.report(
                partition, segment, SegmentState.COPY_SEGMENT_STARTED, SegmentState.COPY_SEGMENT_FINISHED);

        Shell shell = new Shell(other);
        shell.brokers = orders.shell.brokers;
        String dump = "dump --topic orders --bootstrap-server b:1 --broker-config " + orders.brokerFile;

        Shell.Result before = shell.run(dump).exits(0);
        try (BridgedBrokers plugins = new BridgedBrokers(shell.provider.database, 1)) {
            shell.runConfigured("migrate --yes --bootstrap-server b:1").exits(0);
            plugins.awaitAll(Shell.CLUSTER);
        }

        assertThat(offsets(before)).hasSize(6);
        assertThat(shell.runConfigured(dump).exits(0).out()).isEqualTo(before.out());
    }

    @Test
    void refusesANameThatTwoTopicsHad() throws IOException {
        orders.write(1).upload();
        new AuditFixture(orders.shell.store(), new PartitionKey(Shell.CLUSTER, new UUID(5, 5), 0), "orders")
                .put(AuditFixture.finished(0, 0, 9));

        assertThat(dump("").exits(2).err()).contains("several topics match", "--topic ID");
    }

    @Test
    void aQuarantinedPartitionMayLackRowsEvenIfItHasNone() throws IOException {
        orders.write(1).upload();
        orders.quarantine(1);

        Shell.Result result = dump("").exits(1);

        assertThat(offsets(result)).containsExactly(0, 1);
        assertThat(result.err()).contains("rows may be missing", "orders-1", "shelfmark repair");
        assertThat(dump("--partition 0").exits(0).err().lines())
                .satisfiesExactly(
                        line -> assertThat(line).contains("delete-records"),
                        line -> assertThat(line).isEqualTo("printed 2 records"));
        assertThat(orders.shell.runConfigured("segments").exits(1).err()).contains("rows may be missing");
    }
}

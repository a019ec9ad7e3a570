package dev.shelfmark.tool.inspect.age;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.AivenObjects;
import dev.shelfmark.tool.storage.reader.TieredPartition;
import dev.shelfmark.tool.support.kafka.DatedOffset;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code topics --any-older-than}, with a cut-off at 1,000 seconds after 1970. */
final class OldRecordsTest {
    private static final String ASK = "topics --any-older-than 1970-01-01T00:16:40Z --output json --bootstrap-server ";
    private static final long OLD = 999_999;
    private static final long NEW = 1_000_000;
    private static final long MICROSECONDS = Shell.NOW.toEpochMilli() * 1_000;

    private final TieredPartition orders;
    private final MemoryBrokers brokers;
    private final TopicIdPartition id;
    private final Path bucket;

    OldRecordsTest(@TempDir Path directory) throws IOException {
        orders = new TieredPartition(directory);
        brokers = orders.shell.brokers;
        id = new TopicIdPartition(KafkaMapping.uuid(orders.rows.key().topicId()), 0, "orders");
        bucket = Files.createDirectory(directory.resolve("listed"));
    }

    /** Uploads a segment with these timestamps, and gives it objects in the bucket that the command lists. */
    private SegmentRecord upload(SegmentState state, long... timestamps) throws IOException {
        LongStream.of(timestamps).forEach(time -> orders.write(new SimpleRecord(time, null, new byte[1])));
        SegmentRecord row = orders.upload(builder -> builder.state(state));
        store("orders", orders.rows.key().topicId(), row);
        return row;
    }

    private SegmentRecord upload(long... timestamps) throws IOException {
        return upload(SegmentState.COPY_SEGMENT_FINISHED, timestamps);
    }

    private void store(String topic, UUID topicId, SegmentRecord row) throws IOException {
        Path log = bucket.resolve(AivenObjects.key(topic, topicId, 0, row, "log"));
        Files.createDirectories(log.getParent());
        Files.write(log, new byte[row.sizeInBytes()]);
        Files.write(
                bucket.resolve(AivenObjects.key(topic, topicId, 0, row, "indexes")),
                new byte[AivenObjects.INDEX_BYTES]);
        Files.write(
                bucket.resolve(AivenObjects.key(topic, topicId, 0, row, "rsm-manifest")),
                AivenObjects.manifest(topic, topicId, 0, row, true, row.sizeInBytes()));
    }

    private void delete(SegmentRecord row, String... files) throws IOException {
        for (String file : files) {
            Files.delete(
                    bucket.resolve(AivenObjects.key("orders", orders.rows.key().topicId(), 0, row, file)));
        }
    }

    private void log(long start, long localStart) {
        brokers.putLog(
                id,
                new PartitionLog(
                        id.topicPartition(),
                        MemoryBrokers.tiered("orders"),
                        1,
                        start,
                        localStart,
                        50,
                        50,
                        OptionalLong.of(100),
                        OptionalLong.of(NEW)));
    }

    private Shell.Result read(String options) {
        return orders.run(ASK + options + " --read-data --bucket " + bucket);
    }

    private void assertAnswer(String answer, String why) {
        assertAnswer(read("b:1"), answer, why);
    }

    private static void assertAnswer(Shell.Result result, String answer, String why) {
        assertThat(result.values("olderRecords")).as(result.terminal()).containsExactly(answer);
        assertThat(result.values("why").get(0)).contains(why);
        assertThat(result.exit())
                .isEqualTo(Map.of("yes", 7, "no", 0, "unknown", 1).get(answer));
    }

    @Test
    void noNeedsARead() throws IOException {
        upload(NEW, NEW);
        log(0, 2);

        assertAnswer(orders.run(ASK + "b:1"), "unknown", "add --read-data");
        assertAnswer(read("none"), "unknown", "--bootstrap-server");
        assertThat(orders.run(ASK + "b:1 --read-data").exits(2).err()).contains("needs --bucket");
        assertAnswer("no", "every stored record is newer");
    }

    @Test
    void aSegmentThatEndsBeforeTheTimeNeedsNoRead() throws IOException {
        upload(OLD, OLD);

        assertAnswer(orders.run(ASK + "none"), "yes", "even the newest record");
        assertThat(orders.plugin.fetches).isEmpty();
    }

    @Test
    void aSegmentThatWasUploadedBeforeTheTimeIsOldWhateverItsTimestampsSay() throws IOException {
        orders.write(new SimpleRecord(MICROSECONDS, null, new byte[1]));
        store("orders", orders.rows.key().topicId(), orders.upload(row -> row.eventTimestampMs(OLD)));
        log(0, 1);

        assertAnswer(orders.run(ASK + "none"), "yes", "were uploaded by 1970-01-01 00:16:39");
        assertAnswer("yes", "were uploaded by");
    }

    @Test
    void aTimestampInTheFutureRulesOutNo() throws IOException {
        upload(NEW, Shell.NOW.plusSeconds(30).toEpochMilli());
        log(0, 2);
        assertAnswer("no", "every stored record is newer");

        brokers.localRecords.put(id.topicPartition(), new DatedOffset(17, MICROSECONDS));
        assertAnswer("unknown", "offset 17 on the leader's disk is dated");

        brokers.localRecords.put(id.topicPartition(), new DatedOffset(18, OLD));
        assertAnswer("yes", "offset 18 on the leader's disk");

        brokers.localRecords.clear();
        upload(NEW, MICROSECONDS, MICROSECONDS);
        log(0, 5);
        assertAnswer("unknown", "the record at offset 3 in segment");

        upload(MICROSECONDS, OLD);
        assertAnswer("yes", "the record at offset 6 in segment");
    }

    @Test
    void aRowWhoseObjectsAreGoneIsNoProof() throws IOException {
        SegmentRecord lost = upload(OLD);
        upload(NEW);
        log(0, 2);
        delete(lost, "log", "indexes", "rsm-manifest");
        Files.delete(orders.object(lost, "log"));

        assertAnswer("unknown", "lacks the records in segment");
    }

    @Test
    void theBrokersOfAnotherClusterSayNothingAboutTheLocalLog() throws IOException {
        upload(NEW);
        orders.shell.brokers = new MemoryBrokers("another", 1);

        assertAnswer(read("b:1 --cluster all"), "unknown", "the local log was not read");
    }

    @Test
    void anOldRecordCanHideInTheMiddleOfAnySegment() throws IOException {
        upload(NEW, NEW);
        upload(NEW, OLD, NEW);
        log(0, 5);

        assertAnswer("yes", "the record at offset 3 in segment");
    }

    @Test
    void recordsBelowTheLogStartOffsetAreStillStored() throws IOException {
        upload(OLD, NEW, NEW);
        log(2, 3);

        assertAnswer("yes", "offset 0");
    }

    @Test
    void abortedRecordsCountButMarkersDoNot() throws IOException {
        orders.abort(7);
        upload(NEW);
        log(0, 2);
        assertAnswer("no", "");

        orders.transactional(7).abort(7);
        upload(NEW);
        assertAnswer("yes", "offset 2");
    }

    @ParameterizedTest
    @EnumSource(names = {"COPY_SEGMENT_STARTED", "DELETE_SEGMENT_STARTED", "DELETE_SEGMENT_FINISHED"})
    void objectsCountUntilTheyAreGoneWhateverTheirRowSays(SegmentState state) throws IOException {
        SegmentRecord left = upload(state, OLD, NEW);
        upload(NEW);
        log(2, 3);
        assertAnswer("yes", "left behind in the bucket");

        delete(left, "rsm-manifest");
        assertAnswer("unknown", "it lacks its rsm-manifest");

        delete(left, "log", "indexes");
        assertAnswer("no", "");
    }

    @Test
    void findsATopicThatOnlyTheBucketKnows() throws IOException {
        upload(NEW);
        log(0, 1);
        SegmentRecord old = AuditFixture.finished(0, 0, 9).toBuilder()
                .sizeInBytes(10)
                .maxTimestampMs(OLD)
                .build();
        store("deleted", new UUID(4, 4), old);

        assertThat(read("b:1").exits(7).values("olderRecords")).containsExactly("yes", "no");
        assertAnswer(read("b:1 --topic deleted"), "yes", "left behind");
        assertAnswer(read("b:1 --topic orders"), "no", "");

        Files.delete(bucket.resolve(AivenObjects.key("deleted", new UUID(4, 4), 0, old, "rsm-manifest")));
        assertAnswer(read("b:1 --topic del*"), "unknown", "it lacks its rsm-manifest");
        assertAnswer(read("b:1 --topic orders"), "no", "");
    }

    @Test
    void searchesTheLocalLogOfAPartitionThatHasTieredNothing() {
        log(0, 0);
        assertAnswer("no", "");
        assertThat(read("b:1 --topic ordres").exits(1).err()).contains("no partition");

        brokers.localRecords.put(id.topicPartition(), new DatedOffset(17, OLD));
        assertAnswer("yes", "offset 17 on the leader's disk");

        brokers.denied.add(AclOperation.READ);
        assertAnswer("unknown", "may not read orders-0");
    }

    @Test
    void aTopicThatWasCreatedAgainWithoutTieringIsSearchedToo() throws IOException {
        delete(upload(SegmentState.DELETE_SEGMENT_FINISHED, NEW), "log", "indexes", "rsm-manifest");
        TopicIdPartition again = new TopicIdPartition(KafkaMapping.uuid(new UUID(5, 5)), 0, "orders");
        putUntiered(again);
        assertThat(read("b:1 --topic orders").exits(0).values("olderRecords")).containsExactly("no", "no");

        brokers.localRecords.put(again.topicPartition(), new DatedOffset(17, OLD));
        assertThat(read("b:1 --topic orders").exits(7).values("olderRecords")).containsExactlyInAnyOrder("no", "yes");
    }

    @Test
    void aTopicWhoseTieringWasTurnedOffIsSearchedInEveryPartition() throws IOException {
        delete(upload(SegmentState.DELETE_SEGMENT_FINISHED, NEW), "log", "indexes", "rsm-manifest");
        TopicIdPartition neverTiered = new TopicIdPartition(id.topicId(), 1, "orders");
        putUntiered(id);
        putUntiered(neverTiered);
        brokers.localRecords.put(neverTiered.topicPartition(), new DatedOffset(17, OLD));

        assertThat(read("b:1 --topic orders").exits(7).values("olderRecords")).containsExactly("no", "yes");
        assertAnswer(read("b:1 --topic orders --partition 0"), "no", "");
    }

    private void putUntiered(TopicIdPartition partition) {
        TopicInfo topic = MemoryBrokers.tiered(partition.topic(), "remote.storage.enable=false");
        brokers.putLog(
                partition,
                new PartitionLog(
                        partition.topicPartition(),
                        topic,
                        1,
                        0,
                        0,
                        50,
                        50,
                        OptionalLong.of(100),
                        OptionalLong.of(NEW)));
    }

    @Test
    void deleteRecordsCanHideRecordsInALocalSegment() throws IOException {
        delete(upload(NEW, NEW), "log", "indexes", "rsm-manifest");
        List<SegmentRecord> rows = new ArrayList<>();
        orders.shell.store().read(orders.rows.key(), new Selection.All(), rows::add);
        orders.rows.put(rows.get(0).toBuilder()
                .state(SegmentState.DELETE_SEGMENT_FINISHED)
                .build());
        log(2, 2);
        assertAnswer("no", "");

        log(3, 3);
        assertAnswer("unknown", "below the log start offset 3");

        upload(NEW, NEW);
        assertAnswer("no", "");
    }

    @Test
    void offsetsThatWereGivenUpLeaveNoDoubtUnlessTheirObjectsRemain() throws IOException {
        upload(NEW);
        SegmentRecord lost = upload(SegmentState.DELETE_SEGMENT_FINISHED, OLD);
        upload(NEW);
        log(0, 3);
        delete(lost, "log", "indexes", "rsm-manifest");
        orders.rows.put(AuditFixture.givenUp(5, 1, 1));
        assertAnswer("unknown", "in no known segment");

        orders.rows.put(AuditFixture.givenUp(0, 1, 1));
        assertAnswer("no", "");

        store("orders", orders.rows.key().topicId(), lost);
        assertAnswer("yes", "left behind in the bucket");
    }

    @Test
    void whatCannotBeReadIsUnknown() throws IOException {
        SegmentRecord first = upload(NEW);
        SegmentRecord second = upload(NEW);
        log(0, 3);
        assertAnswer("unknown", "in no known segment");

        log(0, 2);
        brokers.hang(id.topicPartition());
        assertAnswer("unknown", "does not answer");

        brokers.unanswered.clear();
        brokers.hidden.add("orders");
        assertAnswer("unknown", "do not show the partition");

        brokers.hidden.clear();
        Files.delete(orders.object(second, "log"));
        assertAnswer("unknown", "was not found");

        delete(second, "log", "indexes", "rsm-manifest");
        assertAnswer("unknown", "lacks the records in segment");

        delete(first, "log", "indexes", "rsm-manifest");
        assertAnswer("unknown", "has none of the cluster's segments");
    }

    @Test
    void aCatalogueThatMayLackRowsProvesNothing() throws IOException {
        upload(NEW);
        log(0, 1);
        orders.quarantine(0);

        assertAnswer("unknown", "may lack rows");
    }

    @Test
    void anUploadOrADeletionDuringTheSearchLeavesNoDoubt() throws IOException {
        SegmentRecord expiring = upload(NEW);
        upload(NEW);
        SegmentRecord uploading = upload(SegmentState.COPY_SEGMENT_STARTED, NEW);
        delete(uploading, "rsm-manifest");
        orders.shell.now = Instant.ofEpochMilli(uploading.eventTimestampMs());
        log(0, 2);
        orders.plugin.fault = (fetch, content) -> {
            if (fetch.startsWith("0.log")) {
                orders.rows.put(expiring.toBuilder()
                        .state(SegmentState.DELETE_SEGMENT_FINISHED)
                        .build());
                delete(expiring, "log", "indexes", "rsm-manifest");
                Files.delete(orders.object(expiring, "log"));
                throw new NoSuchFileException(fetch);
            }
            return content;
        };

        assertAnswer("no", "");
    }
}

package dev.shelfmark.tool.storage.reader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.servers.VersionedS3Server;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The plan of {@code restore topic}, as far as it needs no real brokers. */
@ResourceLock(Resources.SYSTEM_PROPERTIES)
final class RestoreTopicPlanTest {

    private static final int PASSED = 2;

    private final TieredPartition orders;
    private final Path objects;

    RestoreTopicPlanTest(@TempDir Path directory) throws IOException {
        orders = new TieredPartition(directory);
        objects = directory.resolve("objects.txt");
        Files.writeString(orders.brokerFile, "rsm.config.key.prefix=kafka/\n", StandardOpenOption.APPEND);
    }

    /** Uploads a segment of two records, and deletes it as a broker does. */
    private SegmentRecord deleted(Duration ago) throws IOException {
        SegmentRecord row = orders.write(1)
                .upload(builder -> builder.state(SegmentState.DELETE_SEGMENT_FINISHED)
                        .finishedVersion(1)
                        .eventTimestampMs(Shell.NOW.minus(ago).toEpochMilli()));
        Files.delete(orders.object(row, "log"));
        return row;
    }

    private Shell.Result plan(String options) {
        return orders.run("restore topic --topic orders --to new --bootstrap-server broker:9092 --output csv"
                + " --columns startOffset,endOffset,toUndelete,offsetsInGaps --objects " + objects + options);
    }

    @Test
    void existingTopicYieldsTheSegmentsThatRetentionHasDeleted() throws IOException {
        deleted(Duration.ofDays(3));
        SegmentRecord byMistake = deleted(Duration.ofHours(1));
        orders.write(1).upload();
        orders.shell.topic(orders.rows.key().topicId(), "orders", -1);
        orders.shell.logStart("orders", 0, 4, 0);

        assertThat(plan("").exits(0).out().lines()).contains("0,3,2,0");
        assertThat(plan(" --deleted-since 2h").exits(0).out().lines()).contains("2,3,1,0");
        String path = "kafka/orders-" + TextualId.of(orders.rows.key().topicId()) + "/0/00000000000000000002-"
                + TextualId.of(byMistake.segmentId());
        assertThat(Files.readAllLines(objects))
                .containsExactlyInAnyOrder(path + ".log", path + ".indexes", path + ".rsm-manifest");
    }

    /** All rows of a deleted topic would be restored, including those of records that are still live. */
    @Test
    void aSilentLeaderIsNotTakenForADeletedTopic() throws IOException {
        deleted(Duration.ofHours(1));
        orders.write(1).upload();
        orders.shell.topic(orders.rows.key().topicId(), "orders", -1);
        orders.shell.brokers.hang(new TopicPartition("orders", 0));

        assertThat(plan("").exits(4).err()).contains("cannot list the offsets of");
        assertThat(objects).doesNotExist();
    }

    @Test
    void aHiddenTopicIsNotTakenForADeletedOne() throws IOException {
        deleted(Duration.ofHours(1));
        orders.write(1).upload();
        orders.shell.topic(orders.rows.key().topicId(), "orders", -1);
        orders.shell.logStart("orders", 0, 2, 0);
        orders.shell.brokers.hidden.add("orders");

        assertThat(plan("").exits(1).err()).contains("Grant the login Describe on the literal name orders");
        assertThat(objects).doesNotExist();

        orders.shell.brokers.hidden.clear();
        assertThat(plan("").exits(0).out().lines()).contains("0,1,1,0");
    }

    /** Uploads a segment of two records for each of these times. */
    private void uploaded(int... hoursAgo) throws IOException {
        for (int hours : hoursAgo) {
            long timeMs = Shell.NOW.minus(Duration.ofHours(hours)).toEpochMilli();
            orders.write(1).upload(row -> row.finishedVersion(1).eventTimestampMs(timeMs));
        }
    }

    private void leaderStartsAt(long offset, int epoch) {
        orders.shell.topic(orders.rows.key().topicId(), "orders", -1);
        orders.shell.logStart("orders", 0, offset, epoch);
    }

    /** Runs each command that a refusal has printed, and returns the row of each plan. */
    private List<String> follow(Shell.Result refusal) {
        return refusal.exits(1)
                .err()
                .lines()
                .map(String::strip)
                .filter(line -> line.startsWith("shelfmark restore topic"))
                .map(line ->
                        orders.shell.run(line.substring("shelfmark ".length()).split(" ", -1)))
                .map(result -> result.out().lines().skip(1).findFirst().orElseGet(result::err))
                .toList();
    }

    @Test
    void theEarlierLogNeedsNoOptionWhetherOrNotTheNewOneIsTiered() throws IOException {
        uploaded(9, 8, 7);
        leaderStartsAt(0, 1);

        assertThat(plan(withoutKafka()).exits(PASSED).out().lines()).contains("0,5,0,0");

        orders.elect(0, 0);
        uploaded(2);
        Shell.Result result = plan(withoutKafka()).exits(PASSED);

        assertThat(result.out().lines()).contains("0,5,0,0");
        assertThat(result.notes()).singleElement().asString().contains("orders-0 started again", "lost-disks.md");
    }

    @Test
    void aKillThatSetsTheNewLogsStartBackDoesNotHideTheEarlierLog() throws IOException {
        uploaded(9, 8, 7);
        leaderStartsAt(0, -1);
        orders.shell.brokers.epochEnds.put(0, 1L);

        assertThat(orders.shell
                        .runConfigured("check --bootstrap-server broker:9092")
                        .err())
                .contains("shelfmark restore topic --topic orders");
        assertThat(plan(withoutKafka()).exits(PASSED).out().lines()).contains("0,5,0,0");
    }

    @Test
    void anOldUncleanElectionOffersNoSecondLog() throws IOException {
        orders.write(3).upload(row -> row.finishedVersion(1));
        orders.elect(2, 0);
        deleted(Duration.ofHours(1));
        uploaded(1);
        leaderStartsAt(4, 1);

        assertThat(plan("").exits(0).out().lines()).contains("0,3,1,0");
    }

    @Test
    void onceTheOldDisksAreBackTheLogOfTheMeantimeIsCopied() throws IOException {
        uploaded(9, 8, 7);
        orders.elect(0, 0);
        uploaded(2);
        leaderStartsAt(0, 0);

        assertThat(plan(withoutKafka()).exits(PASSED).out().lines()).contains("0,1,0,0");
    }

    @Test
    void whatHadExpiredOfTheEarlierLogIsCopiedOnlyOnRequest() throws IOException {
        deleted(Duration.ofDays(2));
        uploaded(9, 8);
        leaderStartsAt(0, 1);

        Shell.Result result = plan(withoutKafka()).exits(PASSED);

        assertThat(result.out().lines()).contains("2,5,0,0");
        assertThat(result.notes()).anyMatch(note -> note.contains("add --deleted-since"));
        assertThat(plan(" --deleted-since 3d").exits(0).out().lines()).contains("0,5,1,0");
    }

    @Test
    void eachOfSeveralLogsGetsItsCommand() throws IOException {
        uploaded(9, 8, 7);
        orders.elect(0, 0);
        uploaded(5, 4);
        leaderStartsAt(0, 2);

        assertThat(follow(plan(withoutKafka()))).containsExactly("0,5,0,0", "0,3,0,0");

        orders.elect(0, 0);
        deleted(Duration.ofMinutes(1));
        uploaded(1);
        leaderStartsAt(2, 2);

        assertThat(follow(plan(withoutKafka()))).containsExactly("0,5,0,0", "0,3,0,0", "0,1,1,0");
        assertThat(plan(withoutKafka() + " --uploaded-before 6h").out().lines()).contains("0,5,0,0");
        assertThat(plan(withoutKafka() + " --uploaded-before 3h").out().lines()).contains("0,3,0,0");
        assertThat(plan(" --uploaded-before 10h").exits(1).err()).contains("Leave out --uploaded-before");
        assertThat(plan(" --deleted-since 1h").exits(0).notes())
                .singleElement()
                .asString()
                .contains("the earlier log of orders-0 is not copied");
    }

    /** Brokers with an older plugin have deleted it, or the operator has retired it too early. */
    @Test
    void anEarlierLogThatWasDeletedCanBeUndeleted() throws IOException {
        deleted(Duration.ofHours(2));
        deleted(Duration.ofHours(2));
        leaderStartsAt(0, 1);

        assertThat(plan("").exits(0).out().lines()).contains("0,3,2,0");

        orders.elect(0, 0);
        deleted(Duration.ofMinutes(1));
        orders.shell.brokers.topics.clear();

        assertThat(follow(plan(""))).containsExactly("0,3,2,0", "0,1,1,0");
    }

    /** Kafka deletes the segments of a topic whose tiering is turned off, even if their records are still on disk. */
    @Test
    void secondCopiesAndRecordsThatAreStillServedAreNotLost() throws IOException {
        deleted(Duration.ofHours(1));
        orders.elect(2, 0);
        deleted(Duration.ofHours(1));
        deleted(Duration.ofHours(1));
        orders.shell.topic(orders.rows.key().topicId(), "orders", -1);
        orders.shell.logStart("orders", 0, 4, 1);

        assertThat(plan("").exits(0).err().lines()).singleElement().asString().contains("undelete the 6 objects");
    }

    @Test
    void retentionWhileTheCommandRunsLosesNothing() throws IOException {
        deleted(Duration.ofHours(1));
        SegmentRecord expiring = orders.write(1).upload();
        orders.shell.topic(orders.rows.key().topicId(), "orders", -1);
        orders.shell.logStart("orders", 0, 2, -1);
        // The segment expires just after the leader has answered, so the answer still has the old log start.
        orders.shell.brokers.onLogRanges = () -> orders.rows.put(expiring.toBuilder()
                .state(SegmentState.DELETE_SEGMENT_FINISHED)
                .finishedVersion(2)
                .build());

        assertThat(plan("").exits(0).err().lines()).singleElement().asString().contains("undelete the 3 objects");
    }

    @Test
    void namesTheOffsetsThatItSkips() throws IOException {
        deleted(Duration.ofHours(1));
        orders.write(1).upload();
        deleted(Duration.ofHours(1));
        orders.write(1).upload(row -> row.state(SegmentState.DELETE_SEGMENT_FINISHED));
        orders.write(1).upload();

        Shell.Result result = plan(" --skip-missing" + withoutKafka()).exits(PASSED);

        assertThat(result.out().lines()).contains("0,9,2,6");
        assertThat(result.err())
                .contains("offsets 0 to 1 of orders-0 are left out", "offsets 4 to 7 of orders-0 are left out");
    }

    @Test
    void onlyTheMissingObjectsAreUndeletedOnS3() throws IOException {
        deleted(Duration.ofHours(1));
        assertThat(plan("").exits(0).err()).contains("next: undelete the 3 objects");
        assertThat(plan(" --undelete").exits(2).err()).contains("on S3");
        List<String> keys = Files.readAllLines(objects);
        try (VersionedS3Server s3 = new VersionedS3Server("tiered")) {
            for (String key : keys) {
                s3.putAndDelete(key);
                s3.putAndDelete(key + ".other");
            }
            // As when Kafka repeats a deletion.
            s3.delete(keys.get(0));
            Files.write(
                    orders.brokerFile,
                    List.of(
                            "rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.s3.S3Storage",
                            "rsm.config.storage.s3.bucket.name=tiered",
                            "rsm.config.storage.s3.endpoint.url=" + s3.endpoint(),
                            "rsm.config.storage.s3.path.style.access.enabled=true"),
                    StandardOpenOption.APPEND);
            assertThat(s3.keys()).isEmpty();

            plan(" --undelete").exits(0);

            assertThat(s3.keys()).containsExactlyInAnyOrderElementsOf(keys);
        }
    }

    @Test
    void aTopicThatWasLostWithTheDisksCanBeRestoredAsCheckAdvises() throws IOException {
        orders.write(1).upload(builder -> builder.finishedVersion(1).eventTimestampMs(0));
        orders.shell.topic(new UUID(5, 5), "orders", -1);
        // A missing object ends the command after its plan, before it needs real brokers.
        deleted(Duration.ofDays(3));

        assertThat(orders.shell
                        .runConfigured("check --bootstrap-server broker:9092")
                        .exits(1)
                        .err())
                .containsSubsequence("lost with the brokers' disks", "'shelfmark restore topic'", "'shelfmark clean'");
        assertThat(plan("").exits(0).out().lines()).contains("0,3,1,0");
    }

    @Test
    void recreatedTopicDoesNotHideTheDeletedOne() throws IOException {
        deleted(Duration.ofHours(1));
        UUID newId = new UUID(5, 5);
        new AuditFixture(orders.shell.store(), new PartitionKey(Shell.CLUSTER, newId, 0), "orders")
                .put(AuditFixture.finished(0, 0, 9));
        orders.shell.topic(newId, "orders", -1);
        orders.shell.logStart("orders", 0, 0, 0);

        assertThat(plan(" --skip-missing").exits(1).err()).contains("undelete 3 objects first");
    }

    @Test
    void anUploadThatNeverFinishedIsAGap() throws IOException {
        orders.write(1).upload();
        orders.write(1).upload(row -> row.state(SegmentState.DELETE_SEGMENT_FINISHED));
        orders.write(1).upload();

        Shell.Result result = plan("").exits(1);

        assertThat(result.out().lines()).contains("0,5,0,2");
        assertThat(result.err()).contains("offsets 2 to 3 of orders-0 are not in any known segment");
    }

    @Test
    void aCatalogueThatARollbackHasFrozenIsNotTakenForComplete() throws IOException {
        deleted(Duration.ofHours(1));
        orders.shell.registered(ClusterState.BRIDGED);

        assertThat(plan("").exits(1).err()).contains("lacks the latest changes", "--skip-missing to copy");
        assertThat(objects).doesNotExist();
    }

    /** Without s3:ListBucket, S3 denies the request for a missing object. */
    @ParameterizedTest
    @CsvSource({
        "'User: ada is not authorized to perform: s3:ListBucket on resource: tiered', 0, undelete the 3 objects",
        "'User: ada is not authorized to perform: s3:GetObject on resource: tiered/key', 6, could not be read",
        "Access Denied, 6, unless the plugin has s3:ListBucket"
    })
    void aDenialCountsAsAMissingObjectOnlyIfItNamesTheListing(String denial, int exit, String said) throws IOException {
        orders.write(1).upload(row -> row.finishedVersion(1));
        orders.plugin.fault = (fetch, content) -> {
            content.close();
            throw new IOException(denial + " (Service: S3, Status Code: 403, Request ID: 1)");
        };

        assertThat(plan("").exits(exit).err()).contains(said);
    }

    @Test
    void segmentsThatCannotBeCopiedStopTheCopyOfTheOthers() throws IOException {
        orders.write(2).upload(row -> row.finishedVersion(1));
        orders.elect(2, 2).write(1).upload(row -> row.finishedVersion(2));

        assertThat(plan(withoutKafka()).exits(1).err()).contains("1 segment of orders-0", "add --skip-missing");
        plan(withoutKafka() + " --skip-missing").exits(PASSED);
    }

    @Test
    void aTransactionOfALiveTopicThatMayStillBeCommittedStopsTheCopy() throws IOException {
        orders.transactional(7).write(1).upload(row -> row.finishedVersion(1));
        orders.shell.topic(orders.rows.key().topicId(), "orders", -1);
        orders.shell.logStart("orders", 0, 3, 0);

        assertThat(plan(withoutKafka()).exits(1).err()).contains("orders-0 at offset 0", "add --skip-missing");
        plan(withoutKafka() + " --skip-missing").exits(PASSED);

        // A transaction among the records that are still served is not ours to copy.
        orders.commit(7).transactional(7).upload(row -> row.finishedVersion(2));
        plan(withoutKafka()).exits(PASSED);
    }

    /** An invalid setting ends the command with {@link #PASSED} after its plan, before it needs real brokers. */
    private String withoutKafka() throws IOException {
        return " --command-config "
                + Files.writeString(objects.resolveSibling("client.properties"), "request.timeout.ms=never");
    }

    @Test
    void aQuarantinedPartitionIsNotTakenForComplete() throws IOException {
        orders.write(1).upload();
        orders.quarantine(0);

        assertThat(plan("").exits(1).err())
                .contains("rows may be missing", "orders-0", "shelfmark repair", "--skip-missing to copy");
    }
}

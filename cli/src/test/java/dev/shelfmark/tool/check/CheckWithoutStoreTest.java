package dev.shelfmark.tool.check;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code check} on a cluster that runs Kafka's own manager, and has no database. */
final class CheckWithoutStoreTest extends TieredCluster {
    private final TopicIdPartition partition;

    CheckWithoutStoreTest(@TempDir Path directory) throws IOException {
        super(directory);
        partition = new TopicIdPartition(KafkaMapping.uuid(orders.key().topicId()), 7, TOPIC);
    }

    private Result checkTopic(String more) {
        return shell.run("check" + BROKERS + " --prefix prod --bucket " + bucket + more);
    }

    private SegmentRecord tier(long start) {
        SegmentRecord segment = upload(segment(start, start + 99));
        shell.brokers.report(partition, segment, COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
        return segment;
    }

    /** Deletes a segment as retention does. */
    private void expire(SegmentRecord segment) {
        shell.logStart(TOPIC, 7, segment.endOffset() + 1, 2);
        shell.brokers.report(partition, at(Shell.NOW, segment), DELETE_SEGMENT_STARTED);
        for (String file : List.of("log", "indexes", "rsm-manifest")) {
            try {
                Files.delete(object(orders, segment, file));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        shell.brokers.report(partition, at(Shell.NOW, segment), DELETE_SEGMENT_FINISHED);
    }

    private void failUpload(long start, Duration ago) {
        SegmentState[] states = {COPY_SEGMENT_STARTED, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED};
        shell.brokers.report(partition, at(Shell.NOW.minus(ago), segment(start, start + 99)), states);
    }

    @Test
    void aHealthyClusterHasNoFindingsAndOneLineNamesTheSource() {
        failUpload(0, Duration.ofDays(30));
        tier(0);
        shell.brokers.denied.addAll(List.of(AclOperation.WRITE, AclOperation.DELETE));

        assertThat(checkTopic("").exits(0).err().lines())
                .containsExactly(
                        "note: working without a database, so the segments come from __remote_log_metadata (5 records)",
                        "no findings: 1 partition, 1 segment");
    }

    @Test
    void kafkasOwnManagerPassesNoGapSoTheGroupsMustBeMoved() {
        tier(0);
        tier(200);
        localStart(300);

        assertThat(checkTopic("").exits(1).err())
                .contains("skip ahead or keep starting over", SKIP + " --to-offset 200");
    }

    @Test
    void stalledUploadsAndLeakedObjectsBecomeMetrics() throws IOException {
        shell.topic(orders.key().topicId(), TOPIC, Duration.ofDays(90).toMillis());
        upload(segment(0, 99));
        tier(100);
        shell.logStart(TOPIC, 7, 100, 2);
        // Far more failures than the copy keeps, of which the latest hundreds are younger than --stalled-after.
        for (int seconds = 700; seconds > 0; seconds--) {
            failUpload(200, Duration.ofSeconds(seconds));
        }

        Result result = checkTopic(" --wide").exits(1);

        assertThat(result.err().lines().filter(line -> line.matches("\\d+ x .*")))
                .map(line -> line.replaceFirst(":.*", ""))
                .containsExactly("1 x STALLED_UPLOAD", "1 x ORPHAN");
        assertThat(result.terminal())
                .contains("has failed at least 10 times", "your storage's own tools")
                .doesNotContain(FindingCause.ORPHAN.command());
    }

    @Test
    void noAdviceNeedsACatalogue() {
        List<String> terms = List.of("catalogue", "retire", "shelfmark repair", "shelfmark clean");
        String restoreCommand = "shelfmark restore";

        assertThat(adviceAboutSegments(Advice.WITH_CATALOGUE))
                .as("the terms are still in use")
                .contains(terms);
        assertThat(adviceAboutSegments(Advice.WITHOUT_CATALOGUE))
                .doesNotContain(terms)
                .doesNotContain(restoreCommand);
    }

    private static String adviceAboutSegments(Advice advice) {
        Set<FindingType> ofSegments = EnumSet.range(FindingType.DAMAGED_ROW, FindingType.OBJECT_OF_UNKNOWN_TOPIC);
        return Stream.of(FindingCause.values())
                .filter(cause -> ofSegments.contains(cause.kind()))
                .map(cause -> advice.meaning(cause.kind()) + advice.nextStep(cause.kind()) + advice.command(cause))
                .toList()
                .toString();
    }

    @Test
    void uploadsAndDeletionsDuringTheCheckAreNoFindings() {
        AtomicInteger next = new AtomicInteger();
        List<SegmentRecord> old = List.of(tier(0), tier(100), tier(200), tier(300), tier(400), tier(500));
        // By now the topic has been read, and the bucket listed.
        shell.brokers.onTieredOffsets = () -> {
            int round = next.getAndIncrement();
            expire(old.get(round));
            tier(600 + 100L * round);
            localStart(700 + 100L * round);
        };

        assertThat(checkTopic(" --compare").exits(0).err()).contains("no findings");
        assertThat(next).hasPositiveValue();
    }

    @Test
    void aTopicThatIsDeletedDuringTheCheckLeavesNothingBehind() {
        SegmentRecord only = tier(0);
        AtomicInteger questions = new AtomicInteger();
        shell.brokers.onTopicStatuses = () -> {
            if (questions.incrementAndGet() == 2) {
                expire(only);
                shell.topic(UUID.randomUUID(), "other", -1);
                shell.brokers.topics.remove(partition.topicId());
            }
        };

        assertThat(checkTopic("").exits(0).err()).contains("no findings");
        assertThat(questions).hasValueGreaterThan(1);
    }

    @Test
    void aLogStartThatAKillHasSetBackIsNoGap() {
        List<SegmentRecord> all = List.of(tier(0), tier(100), tier(200));
        localStart(300);
        expire(all.get(0));
        expire(all.get(1));
        shell.logStart(TOPIC, 7, 0, 2);
        assertThat(checkTopic("").exits(0).err()).contains("no findings: 1 partition, 1 segment");

        // With no segment left, only the age of each segment since the log start shows that retention deleted them.
        expire(all.get(2));
        shell.logStart(TOPIC, 7, 0, 2);
        assertThat(checkTopic("").exits(1).out()).contains("offsets 0 to 299");
        shell.topic(orders.key().topicId(), TOPIC, Duration.ofDays(1).toMillis());
        checkTopic("").exits(0);
    }

    @Test
    void expiredSegmentsExplainNoOffsetsThatTheyDidNotHold() {
        List.of(tier(0), tier(200)).forEach(this::expire);
        shell.topic(orders.key().topicId(), TOPIC, Duration.ofDays(1).toMillis());
        localStart(300);
        shell.logStart(TOPIC, 7, 100, 2);

        assertThat(checkTopic("").exits(1).out()).contains("offsets 100 to 299");
    }

    @Test
    void segmentsThatWereDeletedAfterTheInventoryHaveNotLeaked() throws IOException {
        SegmentRecord leaked = upload(segment(0, 99));
        SegmentRecord deleted = tier(100);
        SegmentRecord kept = tier(200);
        List<String> lines = new ArrayList<>();
        try (Stream<Path> files = Files.walk(bucket)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                lines.add("\"b\",\"%s\",\"%s\",\"%s\"".formatted(bucket.relativize(file), Files.size(file), MONTH_AGO));
            }
        }
        String inventory = " --each --wide --inventory " + Files.write(directory.resolve("inventory.csv"), lines);
        expire(deleted);
        String before = checkTopic(inventory + " --output csv").exits(1).out();

        assertThat(before).hasLineCount(2).contains("ORPHAN", TextualId.of(leaked.segmentId()));

        // A catalogue remembers the deletion, and would take the listed objects for undeleted ones.
        row(at(Shell.NOW.minus(Duration.ofDays(1)), in(DELETE_SEGMENT_FINISHED, row(deleted))));
        row(kept);
        assertThat(check(inventory).exits(1).out())
                .contains(TextualId.of(leaked.segmentId()))
                .doesNotContain(TextualId.of(deleted.segmentId()));
    }

    @Test
    void aTopicWithoutItsBeginningIsIncompleteIfTieredOffsetsLackSegments() {
        tier(0);
        tier(100);
        localStart(200);
        shell.brokers.truncate(metadataPartition(), 2);
        String lost = "has lost its oldest records";

        assertThat(checkTopic(" --wide").exits(1).out()).contains("NOT_EXAMINED", lost);
        assertThat(shell.run("topics" + BROKERS).exits(1).err()).contains(lost);
        assertThat(shell.run("explain orders" + BROKERS).out().replaceAll("\\s+", " "))
                .contains(lost);
        Result assessment = shell.run("assess --output json" + BROKERS).exits(1);
        assertThat(assessment.out()).contains(lost);
        assertThat(assessment.values("cure"))
                .singleElement()
                .asString()
                .contains("Keep any objects", "#records-are-missing");

        // As after a rollback, the deleted records describe nothing that is still needed.
        shell.logStart(TOPIC, 7, 100, 2);
        assertThat(shell.run("topics" + BROKERS).exits(0).err())
                .contains("Older records were deleted")
                .hasLineCount(1);
    }

    @Test
    void aReaderThatRetentionOvertakesContinuesAndWarns() {
        for (int start = 0; start < 1000; start += 100) {
            tier(start);
        }
        int holding = metadataPartition();
        shell.brokers.onPoll = () -> {
            if (shell.brokers.polled.get() > 5) {
                shell.brokers.truncate(holding, 16);
            }
        };

        Result result = shell.run("segments --output csv" + BROKERS).exits(1);

        assertThat(result.out()).contains(",800,899,", ",900,999,");
        assertThat(result.err()).contains("may be incomplete", "were deleted while this command was reading them");
    }

    private int metadataPartition() {
        return shell.brokers.metadataTopic().describe().orElseThrow().partitionOf(partition);
    }

    @Test
    void anErrorStillWarnsThatTheCopyIsIncomplete() {
        tier(0);
        shell.brokers.write(1, "hello".getBytes(StandardCharsets.UTF_8));

        for (String command : List.of("segments --topic gone", "check --topic gone", "explain gone")) {
            assertThat(shell.run(command + BROKERS).err()).contains("the result may be incomplete", "gone");
        }
    }

    @Test
    void theEmptyPartitionsOfDeletedTopicsAreForgottenOnceThereAreMany() {
        expire(tier(0));
        Uuid deleted = Uuid.randomUuid();
        SegmentRecord segment = at(Shell.NOW, segment(0, 99));
        for (int number = 0; number < 10_000; number++) {
            shell.brokers.report(new TopicIdPartition(deleted, number, "old"), segment, SegmentState.values());
        }
        shell.brokers.report(new TopicIdPartition(deleted, 10_000, "old"), segment, COPY_SEGMENT_STARTED);
        shell.brokers.topics.remove(deleted);

        assertThat(shell.run("topics --by-partition --output csv" + BROKERS)
                        .exits(0)
                        .out()
                        .lines())
                .as("partitions that have a segment, or whose topic exists, are kept")
                .hasSizeLessThan(100)
                .anyMatch(line -> line.contains("old") && line.contains("10000"))
                .anyMatch(line -> line.contains(TOPIC));
        assertThat(shell.run("assess --output json" + BROKERS).out())
                .containsPattern("\"partitions\" ?: 10002,")
                .containsPattern("\"segmentsPerDay\" ?: 1429,");
    }

    @Test
    void anUnreadableRecordMakesEveryAnswerIncomplete() {
        tier(0);
        shell.brokers.write(1, "hello".getBytes(StandardCharsets.UTF_8));

        assertThat(checkTopic("").exits(1).out()).contains("NOT_EXAMINED", "cannot be read (partition:offset): 1:");
        assertThat(shell.run("topics" + BROKERS).exits(1).err()).contains("the result may be incomplete");
    }
}

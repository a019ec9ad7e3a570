package dev.shelfmark.tool.check;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.console.Json;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.TopicIdPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Accidents that must be reported once they have lasted ten minutes, and the healthy situations that resemble them. */
final class AccidentsTest extends TieredCluster {

    private final TopicIdPartition partition;

    AccidentsTest(@TempDir Path directory) throws IOException {
        super(directory);
        partition = new TopicIdPartition(KafkaMapping.uuid(orders.key().topicId()), 7, TOPIC);
        shell.registered();
        heartbeat(1, 1);
        heartbeat(3, 1);
        shell.brokers.registered.put(3, true);
    }

    /** Reports changes of a segment to both managers. */
    private SegmentRecord report(SegmentRecord segment, long secondsAgo, SegmentState... states) {
        SegmentRecord dated = at(Shell.NOW.minusSeconds(secondsAgo), segment);
        shell.brokers.report(partition, dated, states);
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        PartitionUpdate update = new PartitionUpdate(
                shell.store().read(orders.key(), new Selection.All(), row -> rows.put(row.segmentId(), row)),
                rows::get);
        for (SegmentState state : states) {
            update.apply(
                    TOPIC,
                    state == COPY_SEGMENT_STARTED
                            ? new MetadataEvent.AddSegment(in(state, dated))
                            : new MetadataEvent.UpdateSegment(
                                    dated.segmentId(), state, null, 3, dated.eventTimestampMs()));
        }
        shell.store().commit(orders.key(), update.commit().orElseThrow());
        return segment;
    }

    private void withdrawOffsets() {
        PartitionUpdate update =
                new PartitionUpdate(shell.store().read(orders.key(), new Selection.All(), row -> {}), id -> null);
        update.withdrawOffsets(update.base().version() + 1);
        shell.store().commit(orders.key(), update.commit().orElseThrow());
    }

    private SegmentRecord tier(long start) {
        return report(segment(start, start + 99), 86_400, COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
    }

    private void logStartsAt(long start, String... settings) {
        shell.logStart(TOPIC, 7, start, 2);
        TopicInfo topic = MemoryBrokers.tiered(TOPIC, settings);
        shell.brokers.logs.put(
                partition,
                new PartitionLog(
                        partition.topicPartition(),
                        topic,
                        3,
                        start,
                        100,
                        300,
                        300,
                        OptionalLong.of(0),
                        OptionalLong.of(-1)));
    }

    /** Returns the kinds that {@code check} reports, after making sure that the managers, {@code assess} and {@code explain} agree. */
    private List<String> agreedKinds() throws IOException {
        String options = " --output json" + BROKERS;
        List<String> kinds = Json.MAPPER
                .readTree(shell.runConfigured("check" + options).out())
                .findValuesAsText("kind");
        // A real cluster would have either a catalogue or a metadata topic without the cutover marker.
        kinds.removeIf("SAFEGUARD_OFF"::equals);
        assertThat(Json.MAPPER.readTree(shell.run("check" + options).out()).findValuesAsText("kind"))
                .as("with Kafka's own manager")
                .isEqualTo(kinds);
        assertThat(Json.MAPPER
                        .readTree(shell.run("assess" + options).out())
                        .get("findings")
                        .findValuesAsText("kind"))
                .as("assess")
                .isEqualTo(kinds);
        for (Result explained :
                List.of(shell.runConfigured("explain orders" + options), shell.run("explain orders" + options))) {
            assertThat(Json.MAPPER.readTree(explained.exits(0).out()).findValues("kind"))
                    .filteredOn(JsonNode::isTextual)
                    .map(JsonNode::asText)
                    .as("explain")
                    .isEqualTo(kinds);
        }
        return kinds;
    }

    @Test
    void aDeletionThatKeepsFailingIsDatedByItsFirstAttempt() throws IOException {
        SegmentRecord first = tier(0);
        SegmentRecord second = tier(100);
        tier(200);
        logStartsAt(200, "retention.bytes=4000");
        report(first, 601, DELETE_SEGMENT_STARTED);
        report(first, 1, DELETE_SEGMENT_STARTED);

        assertThat(agreedKinds()).containsExactly("STALLED_DELETION");
        assertThat(shell.run("check --output csv" + BROKERS).exits(1).out()).contains("2 segments", "DANGER");
        assertThat(shell.run("explain orders" + BROKERS).out()).containsOnlyOnce("retention.bytes=-1");

        assertThat(shell.run("explain orders" + BROKERS).out())
                .containsIgnoringWhitespaces(
                        "4.6 KiB in 1 segment, going back", "no longer readable: 4.6 KiB in 1 segment");

        assertThat(shell.run("topics" + BROKERS).err())
                .containsIgnoringWhitespaces("include 4.6 KiB in 1 segment below");
        Path report = directory.resolve("report.html");
        shell.run("assess --report " + report + BROKERS);
        assertThat(report).content().contains("leave out 4.6 KiB in 1 segment below");

        report(first, 0, DELETE_SEGMENT_FINISHED);
        report(second, 0, DELETE_SEGMENT_STARTED);
        assertThat(agreedKinds()).isEmpty();
    }

    @Test
    void aDeletionMayFailForNineMinutes() throws IOException {
        SegmentRecord first = tier(0);
        tier(100);
        logStartsAt(100);
        report(first, 540, DELETE_SEGMENT_STARTED);
        report(first, 20, DELETE_SEGMENT_STARTED);

        assertThat(agreedKinds()).isEmpty();
    }

    @Test
    void theTimeThatACheckWaitsDoesNotCountTowardsAStall() {
        report(tier(0), 540, DELETE_SEGMENT_STARTED);
        tier(100);
        logStartsAt(100);
        shell.brokers.onLogRanges = () -> shell.now = Shell.NOW.plusSeconds(120);

        shell.run("check" + BROKERS).exits(0);
        shell.run("check" + BROKERS).exits(1);
    }

    @Test
    void aDeletionThatHangsIsStalled() throws IOException {
        report(tier(0), 601, DELETE_SEGMENT_STARTED);
        tier(100);
        logStartsAt(100);

        assertThat(agreedKinds()).containsExactly("STALLED_DELETION");
    }

    @Test
    void withoutAHistoryAFailedAttemptIsEnough() {
        SegmentRecord first = whole(segment(0, 99));
        whole(segment(100, 199));
        logStartsAt(100);
        row(at(
                Shell.NOW,
                in(DELETE_SEGMENT_STARTED, first).toBuilder().finishedVersion(1).build()));
        assertThat(kinds()).isEmpty();

        row(at(
                Shell.NOW.minusSeconds(20),
                in(DELETE_SEGMENT_STARTED, first).toBuilder().finishedVersion(1).build()));
        assertThat(kinds()).containsExactly("STALLED_DELETION");
    }

    private void failUpload(long secondsAgo) {
        report(segment(100, 199), secondsAgo, COPY_SEGMENT_STARTED, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED);
    }

    @Test
    void uploadsThatKeepFailingAreReportedAtOnceAndCountAsNoSegments() throws IOException {
        logStartsAt(0);
        tier(0);
        List.of(90L, 60L, 30L).forEach(this::failUpload);
        report(segment(100, 199), 0, COPY_SEGMENT_STARTED);

        assertThat(agreedKinds()).containsExactly("STALLED_UPLOAD");
        for (Result checked : List.of(
                shell.run("check" + BROKERS),
                shell.runConfigured("check" + BROKERS),
                shell.runConfigured("check --quick" + BROKERS))) {
            assertThat(checked.exits(1).terminal())
                    .containsIgnoringWhitespaces("has failed at least 3 times", "1 partition, 1 segment");
        }

        report(segment(100, 199), 0, COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
        assertThat(agreedKinds()).isEmpty();
    }

    /** Each replica rolls its segments at other offsets, so the new leader may not have passed the failed one yet. */
    @Test
    void failuresAreOverOnceANewLeaderHasUploaded() throws IOException {
        logStartsAt(0);
        tier(0);
        List.of(900L, 90L, 60L).forEach(this::failUpload);
        assertThat(agreedKinds()).containsExactly("STALLED_UPLOAD");

        report(segment(100, 149).toBuilder().brokerId(1).build(), 10, COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
        assertThat(agreedKinds()).isEmpty();
    }

    @Test
    void aRetryAndWhatFormerLeadersHaveLeftAreNoFinding() throws IOException {
        logStartsAt(0);
        tier(0);
        report(segment(100, 199).toBuilder().brokerId(1).build(), 120, COPY_SEGMENT_STARTED);
        report(segment(100, 199).toBuilder().brokerId(2).build(), 90, COPY_SEGMENT_STARTED);
        failUpload(60);
        failUpload(30);
        assertThat(agreedKinds()).isEmpty();

        report(segment(100, 199), 0, COPY_SEGMENT_STARTED);
        assertThat(agreedKinds()).isEmpty();
    }

    @Test
    void assessBeginsWithAStalledUpload() throws IOException {
        logStartsAt(0);
        tier(0);
        List.of(2_940L, 60L, 30L).forEach(this::failUpload);

        assertThat(agreedKinds()).containsExactly("STALLED_UPLOAD");
        assertThat(shell.run("assess" + BROKERS).out())
                .startsWith("Findings      error: 1 STALLED_UPLOAD in orders")
                .contains("Next: " + FindingType.STALLED_UPLOAD.advice())
                .containsPattern("Verdict +Tiered storage needs attention");
    }

    @Test
    void theSegmentsOfADeletedTopicShowOnceItsDeletionHasStopped() throws IOException {
        SegmentRecord only = report(tier(0), 601, DELETE_SEGMENT_STARTED);
        shell.topic(UUID.randomUUID(), "other", -1);
        shell.brokers.topics.remove(partition.topicId());
        assertThat(agreedKinds()).containsExactly("LEFTOVER_SEGMENT");

        report(only, 540, DELETE_SEGMENT_STARTED);
        shell.brokers.topics.remove(partition.topicId());
        assertThat(agreedKinds()).isEmpty();
    }

    @Test
    void offsetsThatOnlyAnAbandonedEpochHoldsAreAGap() throws IOException {
        tier(0);
        logStartsAt(0);
        localStart(100);
        shell.brokers.epochEnds.put(2, 100L);
        assertThat(agreedKinds()).isEmpty();

        shell.brokers.epochEnds.put(2, 88L);
        assertThat(agreedKinds()).containsExactly("GAP");
        assertThat(shell.run("check --output csv" + BROKERS).out())
                .contains("offsets 88 to 99", "offset 88 in leader epoch 2");

        SegmentRecord again = SegmentRecord.builder(UUID.randomUUID(), 88, 120, LeaderEpochs.of(3, 88))
                .build();
        report(again, 3_600, COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
        assertThat(agreedKinds()).isEmpty();
    }

    @Test
    void aTopicMayBeDeletedWhileItsLeaderIsAskedAboutEpochs() {
        tier(0);
        logStartsAt(0);
        localStart(100);
        shell.brokers.onEpochEnds = () -> shell.brokers.topics.remove(partition.topicId());

        shell.run("check" + BROKERS).exits(0);

        assertThat(shell.brokers.topics).doesNotContainKey(partition.topicId());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTopicThatEndsDuringTheCheckHasLostNothing(boolean deleted) {
        SegmentRecord only = tier(0);
        localStart(100);
        logStartsAt(0);
        shell.topic(UUID.randomUUID(), "other", -1);
        AtomicBoolean ended = new AtomicBoolean();
        shell.brokers.onLogRanges = () -> {
            if (!ended.getAndSet(true)) {
                report(only, 0, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED);
                logStartsAt(0, "remote.storage.enable=" + deleted);
                if (deleted) {
                    shell.brokers.topics.remove(partition.topicId());
                }
            }
        };

        assertThat(shell.runConfigured("check --output json" + BROKERS).values("kind"))
                .doesNotContain(FindingType.GAP.name());
        assertThat(ended).isTrue();
    }

    /** Without the highest offsets, yesterday's failure looks like an upload that has never been repeated. */
    @Test
    void aTopicWhoseTieringEndsDuringTheCheckHasNoStalledUpload() {
        logStartsAt(0);
        failUpload(86_400);
        SegmentRecord repeated = tier(100);
        AtomicBoolean ended = new AtomicBoolean();
        shell.brokers.onLogRanges = () -> {
            if (!ended.getAndSet(true)) {
                report(repeated, 0, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED);
                withdrawOffsets();
                logStartsAt(200, "remote.storage.enable=false");
            }
        };

        assertThat(shell.runConfigured("check --output json" + BROKERS).values("kind"))
                .doesNotContain("STALLED_UPLOAD");
        assertThat(ended).isTrue();
    }

    @Test
    void aCheckThatCannotSeeABacklogSaysSo() {
        whole(segment(0, 99));
        shell.brokers.logs.put(
                partition,
                new PartitionLog(
                        partition.topicPartition(),
                        MemoryBrokers.tiered(TOPIC),
                        3,
                        0,
                        100,
                        100,
                        9_000,
                        OptionalLong.empty(),
                        OptionalLong.of(0)));

        assertThat(kinds()).containsExactly("NOT_EXAMINED");
    }

    @Test
    void aClusterThatHasTheMarkerButIsNotRegisteredHasLostItsCatalogue() {
        shell.brokers.metadataTopic().create(3, (short) 1);
        CutoverMarker.put(
                shell.brokers, shell.brokers.metadataTopic().describe().orElseThrow(), () -> {});
        shell.topic(UUID.randomUUID(), MetadataTopic.NAME, -1);
        shell.store().administration().deleteCluster(Shell.CLUSTER, partitions -> {});

        assertThat(shell.runConfigured("check --output json" + BROKERS).values("kind"))
                .contains("CLUSTER_PAUSED");
    }

    @Test
    void aLostObjectIsReportedOnce() {
        whole(segment(0, 99));
        row(segment(100, 199));
        whole(segment(200, 299));
        whole(segment(400, 499));

        assertThat(kinds()).containsExactly("MISSING_OBJECT", "GAP");
        assertThat(check("").out()).contains("offsets 300 to 399");
    }

    @Test
    void explainAndTheReportFindALostObjectInTheBucketOfTheConfigurationFile() throws IOException {
        logStartsAt(0);
        upload(tier(0));
        tier(100);
        upload(tier(200));
        Path report = directory.resolve("report.html");
        assertThat(explainedKinds()).isEmpty();

        shell.configure("bucket=" + bucket, "bucket.prefix=prod");

        assertThat(explainedKinds()).containsExactly("MISSING_OBJECT");
        shell.runConfigured("report --file " + report + BROKERS).exits(0);
        assertThat(report).content().contains("MISSING_OBJECT");
    }

    @Test
    void explainFindsTheLossOfAllObjectsAndSaysThatAWrongBucketLooksTheSame() throws IOException {
        logStartsAt(0);
        shell.configure("bucket=" + bucket, "bucket.prefix=prod");
        SegmentRecord first = report(segment(0, 99), 1, COPY_SEGMENT_STARTED);
        assertThat(explainedKinds()).as("during the first upload").isEmpty();

        report(first, 0, COPY_SEGMENT_FINISHED);

        assertThat(explainedKinds()).containsExactly("MISSING_OBJECT", "NOT_EXAMINED");
        Path report = directory.resolve("report.html");
        shell.runConfigured("report --topic orders --file " + report + BROKERS);
        assertThat(report).content().contains("MISSING_OBJECT", "as a wrong bucket or an old copy would");
    }

    @Test
    void explainAndTheReportSayWhenTheyHadToDoWithoutTheBucket() throws IOException {
        logStartsAt(0);
        tier(0);
        tier(200);
        localStart(300);
        shell.brokers.logs.computeIfPresent(
                partition,
                (id, log) -> new PartitionLog(
                        log.partition(), log.topic(), 3, 0, 300, 300, 300, OptionalLong.of(0), OptionalLong.of(-1)));
        Path report = directory.resolve("report.html");

        shell.configure("bucket=" + directory.resolve("missing"));

        assertThat(explainedKinds()).containsExactly("GAP", "NOT_EXAMINED");
        shell.runConfigured("report --file " + report + BROKERS).exits(1);
        assertThat(report).content().contains("GAP", "did not look for missing or orphaned objects");
    }

    private List<String> explainedKinds() throws IOException {
        Result explained =
                shell.runConfigured("explain orders --output json" + BROKERS).exits(0);
        return Json.MAPPER.readTree(explained.out()).findValues("kind").stream()
                .filter(JsonNode::isTextual)
                .map(JsonNode::asText)
                .toList();
    }

    @Test
    void theLeftoversOfADeletedTopicHaveWholeKeysAndASizeUntilTheyAreGone() throws IOException {
        SegmentRecord only = upload(report(tier(0), 601, DELETE_SEGMENT_STARTED));
        shell.topic(UUID.randomUUID(), "other", -1);
        shell.brokers.topics.remove(partition.topicId());
        String withBucket = BROKERS + " --prefix prod --bucket " + bucket + " --output json";
        String key = bucket.relativize(object(orders, only, "indexes")).toString();
        Path file = Files.writeString(
                directory.resolve("bucket.properties"), "bucket=" + bucket + "\nbucket.prefix=prod\n");

        assertThat(shell.run("check" + withBucket).exits(1).out()).contains(key);
        assertThat(shell.run("segments --layout aiven --output json --config " + file + BROKERS)
                        .out())
                .contains('"' + key + '"');
        assertThat(Long.parseLong(
                        shell.run("topics" + withBucket).values("storedBytes").get(0)))
                .isGreaterThan(4711);

        for (String suffix : List.of("log", "indexes", "rsm-manifest")) {
            Files.delete(object(orders, only, suffix));
        }
        shell.run("check --trust-bucket" + withBucket).exits(0);
    }
}

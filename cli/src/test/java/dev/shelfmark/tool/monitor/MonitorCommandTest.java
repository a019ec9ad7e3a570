package dev.shelfmark.tool.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What the monitor serves, what it reads for that, and how it gets through outages. */
final class MonitorCommandTest extends WatchedTopic {

    private final List<String> calls = shell.provider.listingCalls;

    MonitorCommandTest(@TempDir Path directory) throws IOException {
        super(directory);
    }

    @Test
    void servesItsMetricsUntilItIsStopped() throws Exception {
        partition.tier(30);
        CompletableFuture<Shell.Result> command = CompletableFuture.supplyAsync(
                () -> once(Manager.KAFKA, "monitor --listen 127.0.0.1:0"), task -> new Thread(task).start());
        try {
            String first = Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .until(this::log, text -> text.contains("/metrics"));
            URI address = URI.create(first.lines().findFirst().orElseThrow().replace("serving ", ""));
            String labels = "{cluster=\"" + Shell.CLUSTER + "\",topic=\"orders\"} ";
            Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(get(address).lines())
                            .contains(
                                    "shelfmark_topic_readable" + labels + "1.0",
                                    "shelfmark_topic_upload_lag_seconds" + labels + "0.0",
                                    "shelfmark_topic_remote_size_bytes" + labels + 30.0 * SEGMENT,
                                    "shelfmark_monitor_success{scope=\"round\"} 1.0",
                                    "shelfmark_monitor_success{scope=\"full\"} 1.0"));
            assertThat(once(Manager.KAFKA, "monitor --listen " + address.getAuthority())
                            .exits(2)
                            .err())
                    .contains("cannot listen at " + address.getAuthority());
        } finally {
            shell.stopped = true;
        }
        command.get().exits(0);
    }

    private static String get(URI address) throws IOException {
        try (InputStream body = address.toURL().openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void aServerThatIsNotVerifiedGetsOneWarningHoweverManyRoundsConnect() throws IOException {
        shell.providers.add(new JdbcStoreProvider());
        shell.configure(
                "rlmm.config.store=jdbc",
                "rlmm.config.jdbc.url=jdbc:postgresql://0.0.0.0:1/kafka?sslmode=require",
                "rlmm.config.jdbc.pool.wait.timeout.ms=250");

        watch(Manager.SHELFMARK, "");
        rounds(1);

        assertThat(log()).containsOnlyOnce("is not verified");
    }

    @Test
    void mistakesInItsOptionsEndIt() {
        shell.run("monitor").exits(2);
        once(Manager.KAFKA, "monitor --listen 9468").exits(2);
        once(Manager.KAFKA, "monitor --interval 0s").exits(2);
        assertThat(once(Manager.SHELFMARK, "monitor --listen 127.0.0.1:0 --password-file " + directory.resolve("none"))
                        .exits(2)
                        .err())
                .contains("cannot be read");
    }

    @Test
    void aRoundReadsOnlyThePartitionsThatHaveChanged() {
        partition.tier(100);
        watch(Manager.SHELFMARK, "");
        assertThat(gauge("topic_remote_size_bytes", TOPIC)).isEmpty();

        calls.clear();
        rounds(1);
        assertThat(rowReads()).isEmpty();
        assertThat(gauge("topic_remote_size_bytes", TOPIC)).contains(100.0 * SEGMENT);

        partition.tier(2);
        partition.startAt(100);
        partition.delete(0);
        rounds(1);
        assertThat(rowReads()).containsExactly("excerpts");
        assertThat(gauge("topic_remote_size_bytes", TOPIC)).contains(101.0 * SEGMENT);
    }

    @Test
    void theSizeFollowsMoreChangesThanThePartitionsEndsShow() {
        partition.tier(100);
        watch(Manager.SHELFMARK, "");
        for (int i = 0; i < 20; i++) {
            partition.delete(i);
        }
        partition.startAt(2_000);
        partition.tier(30);

        calls.clear();
        rounds(1);

        assertThat(rowReads()).containsExactly("excerpts", "read");
        assertThat(gauge("topic_remote_size_bytes", TOPIC)).contains(110.0 * SEGMENT);
    }

    @Test
    void anUploadDuringARoundDoesNotMakeItReadTheWholePartition() {
        partition.tier(100);
        watch(Manager.SHELFMARK, "");
        shell.brokers.onTieredOffsets = () -> partition.tier(1);

        calls.clear();
        rounds(1);

        assertThat(rowReads()).containsExactly("excerpts");
        assertThat(findings()).isEmpty();
    }

    private List<String> rowReads() {
        return calls.stream()
                .filter(List.of("excerpts", "segments", "prefetch", "read", "totals", "history")::contains)
                .toList();
    }

    @Test
    void onKafkasManagerItFollowsTheMetadataTopic() {
        partition.tier(50);
        watch(Manager.KAFKA, "");
        long polled = shell.brokers.polled.get();

        partition.tier(1);
        rounds(1);
        pass(Duration.ofDays(1));

        assertThat(shell.brokers.polled.get() - polled).isEqualTo(2);
        assertThat(gauge("topic_remote_size_bytes", TOPIC)).contains(51.0 * SEGMENT);
    }

    @Test
    void aMetadataTopicThatHasLostItsEndIsReadAgain() {
        partition.tier(50);
        watch(Manager.KAFKA, "");

        shell.brokers.deleteMetadataTopic();
        partition.tier(1);
        rounds(1);

        assertThat(findings()).contains("GAP orders");
    }

    @Test
    void aChangedSettingOfTheMetadataTopicIsNoticed() {
        partition.tier(1);
        watch(Manager.KAFKA, "");

        shell.brokers.retentionMs = 86_400_000;
        rounds(1);
        assertThat(findings()).containsExactly("NOT_EXAMINED");

        shell.brokers.retentionMs = -1;
        rounds(1);
        assertThat(findings()).isEmpty();
    }

    @Test
    void aMetadataTopicThatHasLostItsBeginningIsReadAgain() {
        partition.tier(50);
        watch(Manager.KAFKA, "");

        shell.brokers.truncate(shell.brokers.records().get(0).partition(), 20);
        partition.size = 2 * SEGMENT;
        partition.tier(10);
        rounds(2);

        assertThat(kindsOf(Manager.KAFKA, "check --quick")).contains("GAP");
        assertThat(findings()).contains("GAP orders");
        assertThat(gauge("topic_remote_size_bytes", TOPIC)).contains(60.0 * SEGMENT);
    }

    @Test
    void theMetadataTopicIsReadAgainAfterTwoFailedRounds() {
        partition.tier(50);
        watch(Manager.KAFKA, "");

        for (int failures = 1; failures <= 2; failures++) {
            shell.brokers.polled.set(0);
            shell.brokers.onDescribed = () -> {
                throw CommandException.kafka("the certificate has expired", null);
            };
            rounds(failures);
            shell.brokers.onDescribed = () -> {};
            rounds(2);
            assertThat(shell.brokers.polled.get() >= 100).isEqualTo(failures == 2);
        }
        assertThat(gauge("topic_remote_size_bytes", TOPIC)).contains(50.0 * SEGMENT);
    }

    @ParameterizedTest
    @EnumSource
    void valuesThatCouldNotBeRefreshedAreLeftOutButFindingsStay(Manager manager) {
        partition.tier(1);
        partition.produce(5);
        watch(manager, "");
        rounds(3);

        shell.brokers.away = true;
        rounds(3);
        assertThat(gauge("monitor_success", "round")).contains(0.0);
        assertThat(gauge("topic_upload_lag_seconds", TOPIC)).isEmpty();
        assertThat(gauge("topic_readable", TOPIC)).isEmpty();
        assertThat(findings()).containsExactly("STALLED_UPLOAD orders");
        assertThat(log()).contains("the round failed: no answer from the brokers");

        shell.brokers.away = false;
        pass(Duration.ofMinutes(1));
        assertThat(gauge("monitor_success", "round")).contains(1.0);
        assertThat(gauge("topic_upload_lag_seconds", TOPIC)).contains(31 * 60.0);
    }

    @Test
    void aRoundThatNeverEndsDoesNotLookLikeASuccess() {
        watch(Manager.SHELFMARK, "");
        shell.now = shell.now.plus(Duration.ofMinutes(12));

        assertThat(gauge("monitor_success", "round")).contains(0.0);
        assertThat(gauge("topic_upload_lag_seconds", TOPIC)).isEmpty();
    }

    @Test
    void aRotatedPasswordFileIsPickedUp() throws IOException {
        Path file = Files.writeString(directory.resolve("password"), "the old one");
        watch(Manager.SHELFMARK, " --password-file " + file);
        assertThat(gauge("monitor_success", "round")).contains(0.0);

        Files.writeString(file, shell.environment.get("SHELFMARK_PASSWORD"));
        pass(Duration.ofMinutes(1));

        assertThat(gauge("monitor_success", "round")).contains(1.0);
    }

    @Test
    void aFindingOfTheFullCheckEndsSoonAfterItsCure() throws IOException {
        partition.tier(30);
        partition.segments.forEach(this::upload);
        SegmentRecord lost = partition.segments.get(15);
        Files.delete(object(orders, lost, "log"));
        watch(Manager.SHELFMARK, " --bucket " + bucket + " --prefix prod");
        rounds(2);
        assertThat(findings()).containsExactly("MISSING_OBJECT orders");

        upload(lost);
        rounds(1);
        assertThat(findings()).isEmpty();

        calls.clear();
        rounds(3);
        assertThat(rowReads()).as("nothing is left to recheck").isEmpty();
    }

    @Test
    void aBucketThatIsAwayCuresNothingAndHoldsUpNoRound() throws IOException {
        partition.tier(30);
        partition.segments.forEach(this::upload);
        Files.delete(object(orders, partition.segments.get(15), "log"));
        watch(Manager.SHELFMARK, " --bucket " + bucket + " --prefix prod --full-check-interval 1h");

        Path away = Files.move(bucket, directory.resolve("away"));
        rounds(13);
        assertThat(findings()).containsExactly("MISSING_OBJECT orders");
        assertThat(gauge("monitor_success", "full")).contains(0.0);
        assertThat(gauge("monitor_success", "round")).contains(1.0);

        Files.move(away, bucket);
        rounds(2);
        assertThat(gauge("monitor_success", "full")).contains(1.0);
    }

    @Test
    void aRecheckDoesNotTakeAWrongPrefixForALoss() {
        partition.tier(30);
        partition.segments.forEach(this::upload);
        partition.delete(15);
        watch(Manager.SHELFMARK, " --bucket " + bucket + " --prefix wrong --full-check-interval 1h");

        for (int round = 0; round < 4; round++) {
            seconds(1);
            assertThat(findings()).containsExactlyInAnyOrder("GAP orders", "NOT_EXAMINED");
            rounds(1);
        }

        for (int i = 0; i < 15; i++) {
            partition.delete(i);
        }
        partition.startAt(1_600);
        rounds(2);
        assertThat(findings()).containsExactly("NOT_EXAMINED");
    }

    @Test
    void aCheckThatLeavesTheBucketOutEndsNoneOfItsFindings() throws IOException {
        partition.tier(30);
        partition.segments.stream().filter(row -> row.startOffset() != 1_000).forEach(this::upload);
        partition.delete(10);
        Files.delete(object(orders, partition.segments.get(15), "log"));
        watch(Manager.SHELFMARK, " --bucket " + bucket + " --prefix prod --full-check-interval 1h");
        assertThat(findings()).containsExactlyInAnyOrder("GAP orders", "MISSING_OBJECT orders");

        Files.move(bucket, directory.resolve("away"));
        Files.createDirectory(bucket);
        rounds(15);

        assertThat(findings()).containsExactlyInAnyOrder("GAP orders", "MISSING_OBJECT orders", "NOT_EXAMINED");
    }

    @Test
    void roundsStopLookingUpTimestampsOnceTheLeaderHasReadATieredSegmentForThat() {
        partition.configure("remote.copy.lag.ms=3600000");
        Instant future = shell.now.plus(Duration.ofDays(365));
        partition.produce(105);
        for (int i = 0; i < 100; i++) {
            partition.upload(i == 50 ? future : shell.now.minus(Duration.ofHours(2)));
        }
        shell.brokers.offsetsByTimestamp.put(future.toEpochMilli(), 5_000L);
        partition.newestMs = shell.now.toEpochMilli();
        partition.publish();

        watch(Manager.SHELFMARK, "");
        rounds(6);

        assertThat(shell.brokers.offsetLookups).isEqualTo(1);
    }

    @Test
    void aBrokerThatUploadsElsewhereIsNamedAndHidesNoOtherFinding() throws IOException {
        Partition other = new Partition(TOPIC, 0, 4);
        partition.tier(3);
        other.tier(1);
        partition.segments.forEach(this::upload);
        AuditFixture ofOther = AuditFixture.of(shell.store(), TOPIC, 0);
        upload(ofOther, other.segments.get(0));
        upload(segment(0, 49));
        for (Partition next : List.of(other, partition, other)) {
            shell.now = shell.now.plusSeconds(60);
            next.tier(1);
        }
        upload(partition.segments.get(3));

        Shell.Result check = once(Manager.SHELFMARK, "check --output json --prefix prod --bucket " + bucket);

        assertThat(check.values("kind")).contains("UPLOADS_NOT_IN_BUCKET", "MISSING_OBJECT", "ORPHAN");
        assertThat(check.out()).contains("segments that broker 4 has uploaded");
    }

    @Test
    void aBucketThatMayBeAnOldCopyIsLeftOutOfTheCheck() {
        partition.configure("cleanup.policy=", "retention.ms=86400000");
        partition.tier(1);
        upload(partition.segments.get(0));
        shell.now = shell.now.plusSeconds(60);
        partition.tier(1);
        String check = "check --prefix prod --bucket " + bucket;

        assertThat(kindsOf(Manager.SHELFMARK, check))
                .containsExactlyInAnyOrder("UPLOADS_NOT_IN_BUCKET", "EMPTY_CLEANUP_POLICY", "NOT_EXAMINED");
        assertThat(kindsOf(Manager.SHELFMARK, check + " --trust-bucket")).contains("MISSING_OBJECT");
    }

    @Test
    void aTopicThatIsDeletedDuringTheCheckIsNoSilentLeader() {
        Partition gone = new Partition("payments", 0, 4);
        gone.tier(1);
        shell.brokers.unanswered.put(gone.id.topicPartition(), OffsetKind.START);
        shell.brokers.onLogs = () -> shell.brokers.topics.remove(gone.id.topicId());

        assertThat(kindsOf(Manager.SHELFMARK, "check --quick")).isEmpty();
    }

    @Test
    void aLeaderThatDoesNotAnswerHidesOnlyItsOwnPartitions() {
        Partition silent = new Partition("payments", 0, 4);
        silent.tier(1);
        shell.brokers.hang(silent.id.topicPartition());
        partition.produce(5);
        watch(Manager.SHELFMARK, "");
        rounds(3);

        assertThat(findings()).containsExactlyInAnyOrder("STALLED_UPLOAD orders", "NOT_EXAMINED");
        assertThat(gauge("topic_upload_lag_seconds", "payments")).isEmpty();
        assertThat(log()).contains("broker 4 does not answer");
    }
}

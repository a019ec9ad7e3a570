package dev.shelfmark.tool.monitor;

import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Uploads and retention, as the monitor and single runs judge them on both managers. */
final class OutcomesTest extends WatchedTopic {

    private static final String WEEK = "retention.ms=" + Duration.ofDays(7).toMillis();

    OutcomesTest(@TempDir Path directory) throws IOException {
        super(directory);
    }

    @ParameterizedTest
    @EnumSource
    void aBurstOfOldRecordsIsNoFinding(Manager manager) {
        partition.tier(1);
        watch(manager, "");
        for (int round = 0; round < 5; round++) {
            partition.produce(20);
            rounds(1);
            assertThat(findings()).isEmpty();
            assertThat(gauge("topic_upload_lag_seconds", TOPIC)).contains(0.0);
            assertThat(kindsOf(manager, "check")).isEmpty();
            assertThat(once(manager, "check").notes()).anyMatch(note -> note.contains("their upload in orders-7"));
            assertThat(once(Manager.KAFKA, "assess").notes())
                    .anyMatch(note -> note.contains("their upload in orders-7"));
            for (int i = 0; i < 20; i++) {
                partition.upload(shell.now);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void anOccasionalUploadDoesNotHideABacklog(Manager manager) {
        shell.brokers.settings.put(3, Map.of("remote.log.manager.copy.max.bytes.per.second", "1"));
        partition.tier(1);
        partition.produce(197);
        watch(manager, "");
        for (int round = 1; round <= 2; round++) {
            assertThat(findings()).isEmpty();
            partition.upload(shell.now);
            rounds(1);
        }

        assertThat(findings()).containsExactly("UPLOADS_BEHIND orders");
        assertThat(gauge("topic_upload_lag_seconds", TOPIC)).contains(600.0);
        assertThat(log()).contains("Broker 3 may upload only 1 B a second");

        for (int i = 0; i < 194; i++) {
            partition.upload(shell.now);
        }
        rounds(1);
        assertThat(findings()).isEmpty();
        assertThat(log()).contains("ended: UPLOADS_BEHIND in orders");
    }

    @ParameterizedTest
    @EnumSource
    void eachStalledTopicHasItsOwnFindingAndCause(Manager manager) {
        Partition other = new Partition("payments", 0, 3);
        partition.tier(1);
        partition.stable = 110;
        partition.produce(5);
        watch(manager, "");
        rounds(3);
        assertThat(findings()).containsExactly("STALLED_UPLOAD orders");
        assertThat(log()).containsOnlyOnce("a transaction is open at offset 110");

        other.produce(5);
        rounds(4);
        assertThat(findings()).containsExactlyInAnyOrder("STALLED_UPLOAD orders", "STALLED_UPLOAD payments");
    }

    @ParameterizedTest
    @EnumSource
    void uploadsThatFailAreAFindingOfACheckAtOnceButPageOnlyIfThatLasts(Manager manager) {
        partition.tier(1);
        partition.produce(2);
        Runnable fail = () -> partition.report(
                segment(100, 199).toBuilder().brokerId(3).build(),
                SegmentState.COPY_SEGMENT_STARTED,
                SegmentState.DELETE_SEGMENT_STARTED,
                SegmentState.DELETE_SEGMENT_FINISHED);
        IntStream.range(0, 3).forEach(attempt -> fail.run());
        watch(manager, "");

        assertThat(kindsOf(manager, "check")).containsExactly("STALLED_UPLOAD");
        assertThat(findings()).isEmpty();

        rounds(1);
        fail.run();
        rounds(1);
        assertThat(findings()).containsExactly("STALLED_UPLOAD orders");
    }

    @Test
    void aRoundThatLooksAMomentEarlyDoesNotWaitForAnother() {
        partition.tier(1);
        partition.produce(5);
        partition.startAt(100);
        watch(Manager.SHELFMARK, "");
        pass(Duration.ofMillis(599_850));

        assertThat(findings()).containsExactlyInAnyOrder("STALLED_UPLOAD orders", "OVERDUE_RETENTION orders");
    }

    @Test
    void aFewLargeRecordsWaitBehindManySmallOnesOnDisk() {
        partition.keepsAllOnDisk = true;
        partition.tier(100);
        watch(Manager.SHELFMARK, "");

        for (int round = 0; round < 5; round++) {
            partition.end += 2;
            partition.waitingBytes += 2 * SEGMENT;
            partition.newestMs = shell.now.toEpochMilli() + 1;
            partition.publish();
            rounds(1);
        }

        assertThat(findings()).containsExactly("STALLED_UPLOAD orders");
    }

    @ParameterizedTest
    @EnumSource
    void expiredSegmentsThatAreStillOnDiskWaitForNoUpload(Manager manager) {
        partition.keepsAllOnDisk = true;
        partition.tier(20);
        partition.end += 10;
        watch(manager, "");

        // The disk is always three segments behind the remote storage.
        partition.waitingBytes = 3 * SEGMENT;
        for (int deleted = 0; deleted < 15; deleted += 3) {
            partition.startAt(100L * (deleted + 3));
            IntStream.range(deleted, deleted + 3).forEach(partition::delete);
            rounds(1);
            assertThat(findings()).isEmpty();
        }

        rounds(4);
        assertThat(findings()).containsExactly("STALLED_UPLOAD orders");
    }

    @Test
    void aPartitionThatWaitsForItsTurnIsBehindButNotStalled() {
        Partition queued = new Partition("payments", 0, 3);
        queued.produce(50);
        partition.produce(50);
        watch(Manager.SHELFMARK, "");
        for (int round = 0; round < 3; round++) {
            partition.upload(shell.now);
            rounds(1);
        }
        assertThat(findings()).containsExactlyInAnyOrder("UPLOADS_BEHIND orders", "UPLOADS_BEHIND payments");

        rounds(4);
        assertThat(findings()).containsExactlyInAnyOrder("STALLED_UPLOAD orders", "STALLED_UPLOAD payments");
    }

    @ParameterizedTest
    @EnumSource
    void aRecordFromTheFutureMakesRetentionOverdue(Manager manager) {
        partition.configure(WEEK);
        partition.produce(30);
        partition.upload(shell.now.plus(Duration.ofDays(365)));
        for (int i = 1; i < 30; i++) {
            partition.upload(shell.now.minus(Duration.ofDays(8)));
        }
        watch(manager, "");
        assertThat(findings()).isEmpty();

        rounds(3);
        assertThat(findings()).containsExactly("OVERDUE_RETENTION orders");
        assertThat(gauge("topic_retention_overdue_seconds", TOPIC)).contains(900.0);
        assertThat(kindsOf(manager, "check --quick")).containsExactly("OVERDUE_RETENTION");
        assertThat(kindsOf(manager, "explain orders")).containsExactly("OVERDUE_RETENTION");
        assertThat(once(manager, "explain orders").out()).containsOnlyOnce("kafka-delete-records.sh");
    }

    @Test
    void segmentsThatAreAllDatedInTheFutureAreAsOldAsTheirUploads() {
        partition.configure(WEEK);
        partition.produce(30);
        for (int i = 0; i < 30; i++) {
            partition.upload(shell.now.plus(Duration.ofDays(365)));
        }
        shell.now = shell.now.plus(Duration.ofDays(6));
        assertThat(kindsOf(Manager.KAFKA, "check")).isEmpty();

        shell.now = shell.now.plus(Duration.ofDays(2));
        assertThat(kindsOf(Manager.KAFKA, "check")).containsExactly("OVERDUE_RETENTION");
    }

    @ParameterizedTest
    @EnumSource
    void oldRecordsBehindNewerOnesAreNotOverdue(Manager manager) {
        partition.configure(WEEK);
        partition.tier(1);
        partition.produce(1);
        partition.upload(shell.now.minus(Duration.ofDays(95)));
        watch(manager, "");

        rounds(4);

        assertThat(findings()).isEmpty();
        assertThat(gauge("topic_retention_overdue_seconds", TOPIC)).contains(0.0);
    }

    @ParameterizedTest
    @EnumSource
    void aLoweredRetentionGetsTimeForAsLongAsItCatchesUp(Manager manager) {
        partition.tier(40);
        watch(manager, "");
        partition.configure("retention.bytes=" + 2 * SEGMENT);
        assertThat(kindsOf(manager, "check")).isEmpty();
        partition.startAt(3_800);
        for (int i = 0; i < 6; i++) {
            partition.delete(i);
            rounds(1);
            assertThat(findings()).isEmpty();
        }

        rounds(7);
        assertThat(findings()).containsExactly("OVERDUE_RETENTION orders");
    }

    @ParameterizedTest
    @EnumSource
    void retentionBySizeIsOverdueIfNothingIsDeleted(Manager manager) {
        partition.configure("retention.bytes=" + 40 * SEGMENT);
        partition.tier(40);
        watch(manager, "");
        rounds(4);
        assertThat(findings()).isEmpty();

        partition.tier(1);
        rounds(4);
        assertThat(findings()).containsExactly("OVERDUE_RETENTION orders");

        partition.startAt(100);
        partition.delete(0);
        rounds(1);
        assertThat(findings()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 50})
    void secondCopiesMakeNothingOverdueAndHideNoStall(int shift) {
        partition.configure("retention.bytes=" + 40 * SEGMENT);
        partition.tier(40);
        for (int segment = 0; segment < 30; segment++) {
            if (segment == 15) {
                watch(Manager.SHELFMARK, "");
            }
            partition.uploadElsewhere(100L * segment + shift, 100L * segment + shift + 99, shell.now);
        }
        rounds(4);
        assertThat(findings()).isEmpty();
        assertThat(situations(Manager.SHELFMARK)).contains("NEXT_DELETION");
        assertThat(situations(Manager.KAFKA)).as("without the plugin").contains("DELETION_DUE");

        partition.tier(1);
        rounds(4);
        assertThat(findings()).containsExactly("OVERDUE_RETENTION orders");
        assertThat(situations(Manager.SHELFMARK)).contains("DELETION_DUE");
    }

    @Test
    void anExpiredCopyIsOverdueOnlyOnceTheLogStartHasPassedIt() {
        partition.configure(WEEK);
        partition.tier(3);
        partition.uploadElsewhere(50, 149, shell.now.minus(Duration.ofDays(8)));
        partition.startAt(100);
        partition.delete(0);
        watch(Manager.SHELFMARK, "");
        rounds(4);
        assertThat(findings()).isEmpty();

        partition.startAt(200);
        partition.delete(1);
        rounds(4);
        assertThat(findings()).containsExactly("OVERDUE_RETENTION orders");
    }

    @Test
    void anUploadThatTheLeaderHasMissedIsNotOverdue() {
        partition.configure(WEEK);
        partition.tier(1);
        partition.end += 60;
        partition.uploadElsewhere(100, 149, shell.now.minus(Duration.ofDays(8)));
        partition.startAt(100);
        partition.delete(0);
        watch(Manager.SHELFMARK, "");

        rounds(4);

        assertThat(findings()).isEmpty();
        assertThat(situations(Manager.SHELFMARK)).contains("NEXT_DELETION");
    }

    private List<String> situations(Manager manager) {
        return once(manager, "explain orders --output json").values("situation");
    }

    @Test
    void aLocalSegmentThatKafkaMayNotCountMakesNothingOverdue() {
        partition.configure("retention.bytes=" + 40 * SEGMENT);
        partition.tier(40);
        partition.produce(1);
        watch(Manager.KAFKA, "");

        rounds(4);

        assertThat(findings()).isEmpty();
    }

    @Test
    void oneSegmentThatCannotBeDeletedIsOverdueAlthoughOthersGo() {
        partition.tier(40);
        watch(Manager.SHELFMARK, "");
        for (int i = 1; i <= 4; i++) {
            partition.startAt(100L * (i + 1));
            partition.report(partition.segments.get(0), DELETE_SEGMENT_STARTED);
            partition.delete(i);
            rounds(1);
        }

        assertThat(findings()).containsExactly("OVERDUE_RETENTION orders");
    }

    @Test
    void kafkasManagerLosesRecordsAsSoonAsTheLogStartPassesWhatRetentionPromises() {
        partition.configure("retention.bytes=" + 16 * SEGMENT);
        partition.tier(20);
        watch(Manager.KAFKA, " --interval 30s");
        failDeletionsUpTo(400);
        assertThat(findings()).as("retention has kept what it should").isEmpty();

        failDeletionsUpTo(700);

        assertThat(findings()).containsExactly("EXPIRED_TOO_EARLY orders");
        assertThat(kindsOf(Manager.KAFKA, "check")).containsExactly("EXPIRED_TOO_EARLY");
        assertThat(once(Manager.KAFKA, "check").err()).contains("Set retention.bytes=-1");
    }

    @Test
    void aDiskOfUnknownSizeMayHoldWhatRetentionSeemsToHaveLost() {
        partition.configure("retention.bytes=" + 16 * SEGMENT);
        partition.hidesSize = true;
        partition.tier(20);
        watch(Manager.KAFKA, " --interval 30s");
        failDeletionsUpTo(500);
        assertThat(kindsOf(Manager.KAFKA, "check")).doesNotContain("EXPIRED_TOO_EARLY");

        failDeletionsUpTo(700);

        assertThat(kindsOf(Manager.KAFKA, "check")).contains("EXPIRED_TOO_EARLY");
    }

    @Test
    void deleteRecordsAloneIsNoLoss() {
        partition.configure("retention.bytes=" + 16 * SEGMENT);
        partition.tier(20);
        partition.startAt(1_500);
        partition.report(partition.segments.get(0), DELETE_SEGMENT_STARTED);
        assertThat(kindsOf(Manager.KAFKA, "check")).as("no deletion has failed").isEmpty();

        partition.configure("retention.bytes=" + 30 * SEGMENT);
        watch(Manager.KAFKA, " --interval 30s");
        seconds(1);
        failDeletionsUpTo(1_500);
        assertThat(findings()).as("the partition is below its limit").isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void kafkasManagerAlsoLosesRecordsWhileItCannotWriteItsTopic(boolean hasStartedADeletion) {
        partition.configure("retention.bytes=" + 16 * SEGMENT);
        partition.tier(16);
        partition.produce(2);
        if (hasStartedADeletion) {
            shell.now = shell.now.plusSeconds(30);
            partition.report(partition.segments.get(0), DELETE_SEGMENT_STARTED);
        }
        partition.startAt(400);
        watch(Manager.KAFKA, " --interval 10s");
        pass(Duration.ofSeconds(55));
        assertThat(findings()).as("the next event may be on its way").isEmpty();

        pass(Duration.ofSeconds(10));

        assertThat(findings()).containsExactly("EXPIRED_TOO_EARLY orders");
        assertThat(kindsOf(Manager.KAFKA, "check")).containsExactly("EXPIRED_TOO_EARLY");
        assertThat(once(Manager.KAFKA, "check").err()).contains("__remote_log_metadata", "min.insync.replicas");
        assertThat(kindsOf(Manager.SHELFMARK, "check"))
                .as("the plugin has no such fault")
                .isEmpty();
    }

    @Test
    void purgingAnIdleTopicAtItsLimitIsNoLoss() {
        // The topic exceeds its limit by more than its last segment, but by less than its first.
        partition.configure("retention.bytes=" + (16 * SEGMENT - 100));
        partition.tier(16);
        partition.size = SEGMENT / 2;
        partition.tier(1);
        shell.now = shell.now.plus(Duration.ofHours(1));

        partition.startAt(1_700);

        assertThat(kindsOf(Manager.KAFKA, "check")).isEmpty();
    }

    private void failDeletionsUpTo(long logStart) {
        partition.startAt(logStart);
        for (int cycle = 0; cycle < 2; cycle++) {
            partition.report(partition.segments.get(0), DELETE_SEGMENT_STARTED);
            pass(Duration.ofSeconds(30));
        }
    }
}

package dev.shelfmark.tool.check;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.log.Actor;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The edges of each rule that tells an orphan from a last copy. Unless a test says otherwise, retention is unlimited,
 * the log starts at offset 100, and offsets 100 to 299 are tiered.
 */
final class OrphanRulesTest extends TieredCluster {

    private static final String ORPHAN = "ORPHAN";
    private static final String LAST_COPY = "POSSIBLE_LAST_COPY";
    private static final String UNREADABLE = "DAMAGED_SEGMENT";
    private static final int BROKER = 3;

    OrphanRulesTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        logStart(100);
        whole(segment(100, 199));
        whole(segment(200, 299));
    }

    @Test
    void oldRecordsHaveExpiredOnlyBeforeTheLogStart() {
        retainForADay();
        SegmentRecord segment = deletedUpload(0, 99);
        assertThat(detailOf(segment)).startsWith("the segment has expired");

        logStart(99);
        assertThat(kindOf(segment)).isEqualTo(LAST_COPY);
    }

    @Test
    void expiredRecordsNeedNoOtherCopy() {
        retainForADay();

        assertThat(kindOf(upload(segment(50, 149)))).isEqualTo(ORPHAN);
    }

    @ParameterizedTest
    @ValueSource(ints = {BROKER, Actor.REPAIR_OF_DELETION})
    void recordedDeletionsReachToTheLastOffsetOfTheLatest(int finishedBy) {
        row(deletedBy(BROKER, segment(10, 29)));
        row(deletedBy(finishedBy, segment(30, 49)));

        assertThat(kindOf(upload(segment(0, 49)))).isEqualTo(ORPHAN);
        assertThat(kindOf(upload(segment(0, 50)))).isEqualTo(LAST_COPY);
    }

    @Test
    void onlyABrokersDeletionBeforeTheLogStartGivesUpEarlierRecords() {
        whole(segment(50, 99));
        row(deletedBy(Actor.REPAIR, segment(50, 99)));
        row(deletedBy(BROKER, segment(100, 199)));

        assertThat(kindOf(upload(segment(0, 49)))).isEqualTo(LAST_COPY);
    }

    @Test
    void whatADeletionHasLeftBehindWasNotUndeleted() {
        assertThat(kindOf(row(upload(deletedBy(BROKER, segment(0, 49)), "log"))))
                .isEqualTo(ORPHAN);
        assertThat(kindOf(whole(deletedBy(Actor.REPAIR_OF_DELETION, segment(50, 99)))))
                .isEqualTo(ORPHAN);
    }

    @Test
    void aDeletedUploadIsAnOrphanOnlyIfAllItsRecordsWillBeUploadedAgain() {
        localStart(200);
        SegmentRecord next = deletedUpload(300, 399);
        assertThat(kindOf(next)).isEqualTo(ORPHAN);
        assertThat(kindOf(deletedUpload(299, 399))).isEqualTo(LAST_COPY);

        latestTiered(300);
        assertThat(kindOf(next)).isEqualTo(LAST_COPY);
    }

    @Test
    void aDeletedUploadStaysIfTheLogStartHasPassedIt() {
        SegmentRecord segment = deletedUpload(300, 399);
        logStart(400);

        assertThat(kindOf(segment)).isEqualTo(LAST_COPY);
        assertThat(detailOf(segment)).startsWith("the segment begins before the log start offset 400");
    }

    @Test
    void aDeletedUploadStaysIfTheLeaderDoesNotSayWhatIsTiered() {
        shell.brokers.onTieredOffsets = () -> {
            throw CommandException.kafka("no answer", null);
        };

        assertThat(kindOf(deletedUpload(300, 399))).isEqualTo(LAST_COPY);
    }

    @Test
    void aDeletedUploadStaysIfItsReplacementIsDamaged() {
        logStart(0);
        SegmentRecord segment = deletedUpload(0, 99);
        row(damaged(segment(0, 99)));

        assertThat(kindOf(segment)).isEqualTo(LAST_COPY);
        assertThat(detailOf(segment)).startsWith("the segment's row says that it was deleted");
    }

    @Test
    void withoutBrokersADeletedUploadIsNeededOnlyInAGap() {
        whole(segment(400, 499));

        assertThat(kindWithoutBrokersOf(deletedUpload(300, 399))).isEqualTo(LAST_COPY);
        assertThat(kindWithoutBrokersOf(deletedUpload(0, 99))).isEqualTo(ORPHAN);
    }

    @Test
    void aSegmentThatOnceWasFinishedIsNoFailedUpload() {
        localStart(400);

        assertThat(kindOf(row(upload(deletedBy(Actor.REPAIR, segment(0, 99)), "log"))))
                .isEqualTo(UNREADABLE);
        assertThat(kindOf(row(upload(deletedBy(BROKER, segment(300, 399)), "log"))))
                .isEqualTo(LAST_COPY);
    }

    @Test
    void aFailedUploadIsAnOrphanWhileTheNextAttemptIsRunning() {
        logStart(0);
        whole(segment(0, 99));
        whole(at(Shell.NOW, in(COPY_SEGMENT_STARTED, segment(300, 399))));

        assertThat(kindOf(upload(segment(300, 399), "log"))).isEqualTo(ORPHAN);
    }

    @Test
    void damagedObjectsCountAsALossOnlyInARecoveryWithoutBrokers() {
        SegmentRecord segment = damaged(segment(300, 399));
        assertDamaged(segment, "warning", "");

        shell.registered(ClusterState.RECOVERING);
        assertDamaged(segment, "loss", "");
        assertDamaged(segment, "warning", BROKERS);
    }

    @Test
    void aSegmentOutsideTheLogMayBeginWithForgottenRecords() {
        shell.logStart(TOPIC, 7, 100, 3);
        SegmentRecord straddling = upload(segment(99, 149));
        assertThat(kindOf(straddling)).isEqualTo(LAST_COPY);
        assertThat(kindOf(upload(segment(100, 149)))).isEqualTo("OUTSIDE_LOG");

        retainForADay();
        assertThat(kindOf(straddling)).isEqualTo("OUTSIDE_LOG");
    }

    @Test
    void aRecentLastCopyStaysEvenIfItsKindIsIncluded() {
        upload(at(Shell.NOW, segment(0, 99)));

        assertThat(clean(" --output json --include " + LAST_COPY).values("result"))
                .containsExactly("left");
    }

    private void logStart(long offset) {
        shell.logStart(TOPIC, 7, offset, 2);
    }

    private void retainForADay() {
        shell.topic(orders.key().topicId(), TOPIC, Duration.ofDays(1).toMillis());
    }

    /** Adds all objects of an upload that never finished, and that a broker has reported as deleted. */
    private SegmentRecord deletedUpload(long start, long end) {
        return whole(in(DELETE_SEGMENT_FINISHED, segment(start, end)));
    }

    /** Returns the row of a segment that was finished, and then deleted. */
    private static SegmentRecord deletedBy(int actor, SegmentRecord segment) {
        return segment.toBuilder()
                .state(DELETE_SEGMENT_FINISHED)
                .brokerId(actor)
                .finishedVersion(1)
                .build();
    }

    /** Adds a segment's objects with an unreadable manifest. */
    private SegmentRecord damaged(SegmentRecord segment) {
        write(object(orders, upload(segment), "rsm-manifest"), new byte[1], MONTH_AGO);
        return segment;
    }

    private void assertDamaged(SegmentRecord segment, String severity, String options) {
        assertThat(fieldOf(segment, "kind", options)).isEqualTo(UNREADABLE);
        assertThat(fieldOf(segment, "severity", options)).isEqualTo(severity);
    }

    private String kindOf(SegmentRecord segment) {
        return fieldOf(segment, "kind", BROKERS);
    }

    private String kindWithoutBrokersOf(SegmentRecord segment) {
        return fieldOf(segment, "kind", "");
    }

    private String detailOf(SegmentRecord segment) {
        return fieldOf(segment, "detail", BROKERS);
    }

    private String fieldOf(SegmentRecord segment, String field, String options) {
        Result check = offline("check --each --output json" + options);
        int row = check.values("segmentId").indexOf(TextualId.of(segment.segmentId()));
        assertThat(row).as(check.terminal()).isNotNegative();
        return check.values(field).get(row);
    }
}

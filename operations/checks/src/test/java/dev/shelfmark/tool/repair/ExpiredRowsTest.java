package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Safeguard;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An old backup has brought back an expired row of a topic with a limit by size, and lacks the newest row. */
final class ExpiredRowsTest extends TieredCluster {

    private static final String WAY_OUT = "Set retention.bytes=-1 on orders";

    private final SegmentRecord expired = segment(0, 99);
    private final SegmentRecord missing = segment(200, 299);

    ExpiredRowsTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        row(expired);
        whole(segment(100, 199));
        upload(missing);
        shell.logStart(TOPIC, 7, 100, 2);
        localStart(300);
        configureTopic("retention.bytes=10000");
    }

    /** The heartbeats are as old as the backup, and only the second broker has something to report. */
    private void report(Safeguard off) {
        heartbeat(1, 1, MONTH_AGO);
        heartbeat(2, 1, MONTH_AGO, Map.of(off, "it does not work"));
    }

    @ParameterizedTest
    @EnumSource(names = {"RETENTION_PROTECTION", "RETENTION", "THREAD_NAMES"})
    void anUnprotectedClusterStaysPausedUntilTheLimitIsLifted(Safeguard off) {
        report(off);
        makeTheRepairPause(Paused.THE_CLUSTER);

        for (String options : List.of("", " --yes", " --yes --retire * --rewrite" + LOSE)) {
            assertThat(repair(options).exits(1).err()).contains("broker 2", WAY_OUT);
            assertThat(state()).isEqualTo(ClusterState.RECOVERING);
        }

        configureTopic("retention.bytes=-1");
        assertRepairResumes();
    }

    @Test
    void anUnprotectedPartitionIsNotLocked() {
        shell.store().initCatalogueId(Shell.CLUSTER, "id");

        assertNothingIsPausedUntilTheLimitIsLifted();
    }

    @Test
    void anUnprotectedClusterThatIsStillReadyIsNotPaused() {
        brokerRefuses();

        assertNothingIsPausedUntilTheLimitIsLifted();
    }

    private void assertNothingIsPausedUntilTheLimitIsLifted() {
        report(Safeguard.RETENTION_PROTECTION);

        assertThat(withoutPausing(() -> repair(" --yes")).exits(1).err()).contains(WAY_OUT);
        assertThat(state(missing)).isNull();

        configureTopic("retention.bytes=-1");
        assertRepairResumes();
    }

    @Test
    void aReportThatArrivesDuringTheRepairCounts() {
        makeTheRepairPause(Paused.THE_CLUSTER);
        shell.provider.beforeRecord = next -> report(Safeguard.RETENTION_PROTECTION);

        assertThat(repair(" --yes").exits(1).err()).contains(WAY_OUT);
        assertThat(state()).isEqualTo(ClusterState.RECOVERING);
    }

    @Test
    void theProtectionDoesNotMatterWithoutExpiredRows() {
        report(Safeguard.RETENTION_PROTECTION);
        upload(expired);
        shell.logStart(TOPIC, 7, 99, 2);

        assertRepairResumes();
    }

    @Test
    void otherSafeguardsDoNotMatter() {
        report(Safeguard.JOURNAL);

        assertRepairResumes();
    }

    @ParameterizedTest
    @EnumSource(names = {"THE_PARTITION", "THE_CLUSTER"})
    void withoutHeartbeatsThePreviewOnlyNamesThePrecaution(Paused paused) {
        makeTheRepairPause(paused);

        assertThat(repair("").exits(0).err())
                .containsIgnoringWhitespaces("first set retention.bytes=-1", "Do not roll back");
        assertRepairResumes();
    }

    @Test
    void heartbeatsThatBecomeUnreadableDoNotKeepAPartitionLocked() {
        makeTheRepairPause(Paused.THE_PARTITION);
        shell.brokers.onTieredOffsets =
                () -> shell.provider.failureOfHeartbeats = new StoreException.Corrupt("unreadable", null);

        assertRepairResumes();
    }

    private void assertRepairResumes() {
        repair(" --yes").exits(0);
        assertThat(state()).isEqualTo(ClusterState.READY);
        assertThat(repairLock().partitions()).isEmpty();
        assertThat(Stream.of(expired, missing).map(this::state)).containsOnly(COPY_SEGMENT_FINISHED);
    }
}

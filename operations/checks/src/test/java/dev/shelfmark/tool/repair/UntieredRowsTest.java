package dev.shelfmark.tool.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A backup has brought back a recent row of a topic whose tiering has been turned off since. */
final class UntieredRowsTest extends TieredCluster {

    private final SegmentRecord recent = at(Shell.NOW.minusSeconds(60), segment(0, 99));

    UntieredRowsTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        row(recent);
        configureTopic("remote.storage.enable=false");
    }

    @ParameterizedTest
    @EnumSource(names = {"THE_PARTITION", "THE_CLUSTER"})
    void aRecoveryResumesAndKeepsTheRowEvenIfItsObjectsAreGone(Paused paused) {
        makeTheRepairPause(paused);

        String advice = repair(" --yes --trust-bucket").exits(1).err();

        assertThat(advice).containsSubsequence("leave tiering off for orders", "belong together", "--retire orders");
        assertThat(state(recent)).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
        assertThat(state()).isEqualTo(ClusterState.READY);
        assertThat(repairLock().partitions()).isEmpty();

        String advised = advice.replaceFirst("(?s).*'shelfmark repair( --yes.*?)'.*", "$1");
        assertThat(repair(advised).exits(1).err()).containsSubsequence("belong together", "--trust-bucket");
        assertTieringMayComeBack(repair(advised + " --trust-bucket"));
    }

    @ParameterizedTest
    @EnumSource(names = {"THE_PARTITION", "THE_CLUSTER"})
    void aRecoveryCompletesADeletionWhoseObjectsAreGone(Paused paused) {
        row(in(SegmentState.DELETE_SEGMENT_STARTED, recent));
        makeTheRepairPause(paused);

        assertTieringMayComeBack(repair(" --yes --trust-bucket"));
    }

    @ParameterizedTest
    @EnumSource
    void withItsObjectsTheRepairFailsAndEndsWithACommandThatWorks(Paused paused) {
        upload(recent);
        makeTheRepairPause(paused);
        repair("").exits(1);

        List<String> lines = repair(" --yes")
                .exits(1)
                .err()
                .lines()
                .filter(line -> !line.startsWith("note:"))
                .toList();

        String last = lines.get(lines.size() - 1);
        assertThat(last).contains("leave tiering off for orders");
        assertThat(state()).isEqualTo(ClusterState.READY);
        repair(" --yes --retire orders").exits(1);
        assertThat(orders.summary().liveSegments()).isEqualTo(1);

        assertTieringMayComeBack(repair(last.replaceFirst(".*'shelfmark repair(.*?)'.*", "$1")));
    }

    @Test
    void aDeletionThatHasJustBegunIsReportedUnlessItsOffsetsAreWithdrawn() {
        row(in(SegmentState.DELETE_SEGMENT_STARTED, upload(recent)));
        assertThat(kinds()).containsExactly("LEFTOVER_SEGMENT");
        assertThat(repair(" --yes").exits(1).err()).contains("leave tiering off for orders");

        orders.summaryOf(1, 99, Map.of(2, PartitionSummary.WITHDRAWN));
        check("").exits(0);
    }

    private void assertTieringMayComeBack(Shell.Result repaired) {
        repaired.exits(0);
        assertThat(orders.summary().liveSegments()).isZero();
        assertThat(orders.summary().highestOffsets()).isEmpty();
        assertThat(repaired.err()).contains("local.retention.bytes to -2");
    }
}

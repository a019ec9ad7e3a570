package dev.shelfmark.tool.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A monitor with a store follows the source of truth through a migration and a rollback. */
final class MigratingClusterTest extends WatchedTopic {
    private long revision = 1;

    MigratingClusterTest(@TempDir Path directory) throws IOException {
        super(directory);
    }

    @ParameterizedTest
    @EnumSource(names = {"IMPORTING", "BRIDGED"})
    void theSizeComesFromTheSourceOfTruth(ClusterState outdated) {
        shell.brokers.denied.clear();
        partition.tier(2);
        // Only the metadata topic learns of this upload.
        shell.brokers.report(
                partition.id, segment(200, 299), SegmentState.COPY_SEGMENT_STARTED, SegmentState.COPY_SEGMENT_FINISHED);
        moveTo(outdated);
        watch(Manager.SHELFMARK, "");
        rounds(3);
        assertThat(gauge("topic_remote_size_bytes", TOPIC)).contains(3.0 * SEGMENT);
        assertThat(findings()).doesNotContain("NOT_EXAMINED");

        moveTo(ClusterState.READY);
        rounds(3);
        assertThat(gauge("topic_remote_size_bytes", TOPIC)).contains(2.0 * SEGMENT);
    }

    private void moveTo(ClusterState state) {
        shell.cluster(new ClusterRecord(Shell.CLUSTER, state, ++revision, shell.now, "bob", ""));
    }
}

package dev.shelfmark.tool.check;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Offsets that the leader counts as tiered and no segment holds: when they are found, and when consumers may skip them. */
final class CoverageTest extends TieredCluster {

    CoverageTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
    }

    @Test
    void aRecoveryDoesNotOpenWithoutUploadsThatAreStillLocal() {
        whole(segment(0, 99));
        localStart(0);
        latestTiered(299);
        brokerRefuses();

        assertThat(repair(" --yes").exits(1).terminal())
                .contains("ONLY_LOCAL", "offsets 100 to 299", "local.retention.ms", "could not resume it")
                .doesNotContain(SKIP);
        shell.runConfigured("repair --yes --wait 0s --no-bucket-check" + BROKERS)
                .exits(1);
        assertThat(shell.store().cluster(Shell.CLUSTER).orElseThrow())
                .as("an attempt that cannot succeed closes nothing")
                .returns(ClusterState.READY, ClusterRecord::state)
                .returns(1L, ClusterRecord::revision);

        upload(segment(100, 199));
        upload(segment(200, 299));
        assertThat(repair(" --yes").exits(0).err()).contains("repaired 2", "is ready");
    }

    @Test
    void stateSetDoesNotOpenWithoutUploadsThatAreStillLocal() {
        whole(segment(0, 99));
        localStart(0);
        latestTiered(100);
        shell.registered(ClusterState.RECOVERING);
        String open = "state set " + Shell.CLUSTER + " ready --yes --note done" + BROKERS;

        assertThat(shell.runConfigured(open).exits(1).err()).contains("orders-7 (offsets 100 to 100)");
        latestTiered(99);
        shell.runConfigured(open).exits(0);
    }

    @Test
    void offsetsDeletedByDisablingTieringAreOnlyLocalAlsoAfterTheNextUpload() {
        row(at(Shell.NOW, in(DELETE_SEGMENT_FINISHED, segment(0, 69))));
        orders.summaryOf(0, 69, Map.of(2, 69L));
        shell.logStart(TOPIC, 7, 30, 2);
        localStart(30);
        assertThat(check("").exits(1).terminal())
                .as("a leader that has restarted takes the summary's offset")
                .contains("ONLY_LOCAL", ",30,69,")
                .doesNotContain(SKIP);

        whole(segment(70, 79));
        latestTiered(79);
        assertThat(check("").exits(1).terminal())
                .contains("ONLY_LOCAL", ",30,69,")
                .doesNotContain(SKIP);
    }

    @Test
    void consumersSkipOnlyThePartOfAGapThatHasLeftTheDisk() {
        whole(segment(0, 99));
        whole(segment(300, 399));
        localStart(200);
        latestTiered(399);

        assertThat(kinds()).containsExactly("ONLY_LOCAL", "GAP");
        Shell.Result result = check("");
        assertThat(List.of(result.out(), result.err()))
                .allSatisfy(advice -> assertThat(advice).containsOnlyOnce(SKIP).contains(SKIP + " --to-offset 200"));
    }

    @Test
    void offsetsTruncatedByAnUncleanElectionAreNoGap() {
        whole(segment(0, 99));
        orders.summaryOf(1, 99, Map.of(2, 199L));
        localStart(100);
        shell.logEnd(TOPIC, 7, 150);
        latestTiered(99);
        check("").exits(0);

        shell.logEnd(TOPIC, 7, 100);
        latestTiered(199);
        check("").exits(0);
    }

    @Test
    void consumersSkipAGapOnlyIfTheLeaderAndTheBucketLackIt() throws IOException {
        whole(segment(0, 99));
        whole(segment(200, 299));
        // The plugin does not pass a gap that continues on the leader's disk.
        localStart(150);
        assertThat(check("").terminal()).contains("--to-offset 150", "kafka-streams-groups.sh");

        assertThat(offline("check --wide").exits(1).terminal()).contains("GAP").doesNotContain(SKIP);
        assertThat(shell.runConfigured("check --wide" + BROKERS).exits(1).terminal())
                .contains("GAP")
                .doesNotContain(SKIP);

        Path inventory = Files.writeString(directory.resolve("inventory.csv"), "");
        assertThat(check(" --trust-bucket --inventory " + inventory).terminal())
                .contains("GAP")
                .doesNotContain(SKIP);

        SegmentRecord archived = upload(segment(100, 199));
        write(object(orders, archived, "rsm-manifest"), new byte[0], MONTH_AGO);
        assertThat(check("").terminal()).contains("GAP", "DAMAGED_SEGMENT").doesNotContain(SKIP);

        row(at(Shell.NOW, in(COPY_SEGMENT_STARTED, upload(archived))));
        assertThat(check("").terminal())
                .as("its row has lost the end of the upload")
                .contains("GAP")
                .doesNotContain(SKIP);
    }
}

package dev.shelfmark.tool.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the other commands do with a cluster that waits for {@code restore finish}. */
final class UnfinishedRestoreTest extends TieredCluster {

    private static final String FINISH = "'shelfmark restore finish', provided that no clients have been let in";

    private static final ClusterRecord WAITING = new ClusterRecord(
            Shell.CLUSTER, ClusterState.RECOVERING, 1, Shell.NOW, "ada", "", CatalogueCondition.RESTORE_UNFINISHED);

    UnfinishedRestoreTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered("lost");
        shell.cluster(WAITING);
        shell.hideMetadataTopic();
        whole(segment(0, 99));
        localStart(100);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " --yes", " --yes" + LOSE})
    void repairChangesNothing(String options) {
        SegmentRecord withoutRow = upload(segment(100, 199));
        localStart(200);

        Shell.Result result = withoutPausing(() -> repair(options));

        assertThat(result.exits(1).err()).containsIgnoringWhitespaces(FINISH);
        assertThat(state(withoutRow)).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"ready", "ready --yes", "importing --yes"})
    void tieredStorageCannotBeResumedByHand(String state) {
        Shell.Result result = withoutPausing(() -> setState(state));

        assertThat(result.exits(1).err()).containsIgnoringWhitespaces(FINISH);
    }

    @Test
    void checkAndStateAdviseFinishingTheRestore() {
        String cluster = " --cluster " + Shell.CLUSTER;
        Shell.Result check = offline("check --output json" + BROKERS + cluster).exits(1);

        assertThat(check.values("kind")).containsExactly("CLUSTER_PAUSED");
        assertThat(check.values("command")).containsExactly("");
        assertThat(check.err()).containsIgnoringWhitespaces(FINISH);
        assertThat(shell.runConfigured("state").terminal()).containsIgnoringWhitespaces(FINISH);
    }

    @Test
    void theWayOutNeedsAConfirmation() {
        assertThat(withoutPausing(() -> setState("recovering")).exits(1).err())
                .containsIgnoringWhitespaces("saved records", "Add --yes");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aDatabaseThatHasGoneBackIsRecoveredAsTheRefusalAdvises(boolean brokersHaveNoticed) {
        SegmentRecord newer = upload(segment(100, 199));
        localStart(200);
        if (brokersHaveNoticed) {
            brokerRefuses();
        }
        String refusal = repair(" --yes").exits(1).err().replaceAll("\\s+", " ");
        Matcher advised = Pattern.compile("'shelfmark (state set [^']+)'").matcher(refusal);
        assertThat(advised.find()).as(refusal).isTrue();

        Shell.Result wayOut = shell.runConfigured(advised.group(1).replace("CLUSTER", Shell.CLUSTER));
        assertThat(wayOut.exits(0).warnings()).anyMatch(warning -> warning.contains("restore finish"));
        repair(" --yes").exits(0);

        assertThat(state()).isEqualTo(ClusterState.READY);
        assertThat(state(newer)).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
    }

    private Shell.Result setState(String arguments) {
        return shell.runConfigured("state set " + Shell.CLUSTER + " " + arguments + " --note done" + BROKERS);
    }
}

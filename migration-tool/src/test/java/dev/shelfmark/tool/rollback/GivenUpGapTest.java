package dev.shelfmark.tool.rollback;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A gap from offset 10 to 19 on its way back to Kafka's own manager, and through the next migration. */
final class GivenUpGapTest extends MigratedOrders {

    GivenUpGapTest(@TempDir Path directory) throws IOException {
        super(directory);
        nameTheBucket();
        tier(0, 9);
        tier(20, 29);
        brokers.time = Shell.NOW;
        brokers.beat();
        shell.localStart(rows.key().topicId(), "orders", 0, 30);
    }

    private Result run(String command) {
        return shell.runConfigured(command + " --topic orders --bootstrap-server broker:9092");
    }

    private void giveUp() {
        run("repair --retire orders --yes --trust-bucket").exits(0);
    }

    @Test
    void aDryRunListsTheGroupsWhetherTheGapIsRecordedOrNot() {
        shell.brokers.groups.commit("billing", orders.topicPartition(), 5);
        assertThat(rollback("--dry-run", "--output=json").exits(1).values("kind"))
                .contains("MISSING_OFFSETS", "GROUP_BEFORE_GAP");

        giveUp();

        assertThat(rollback("--dry-run", "--output=json").exits(1).values("kind"))
                .contains("GROUP_BEFORE_GAP")
                .doesNotContain("MISSING_OFFSETS");
        assertThat(rollback().exits(1).err()).contains("Let billing read");
        assertThat(now().state()).isEqualTo(ClusterState.READY);
    }

    @Test
    void aRehearsalRepeatsTheOptionThatItNeeded() {
        assertThat(rollback("--prepare-only", "--accept-missing-offsets=50")
                        .exits(0)
                        .nextSteps())
                .anyMatch(step -> step.contains("'shelfmark rollback --accept-missing-offsets 10 --yes'"));

        rollback("--accept-missing-offsets", "10").exits(0);
    }

    @Test
    void theGapIsALossOnlyWhileTheClusterIsBridged() {
        giveUp();

        rollback().exits(0);
        assertThat(run("check --output json").exits(1).values("kind"))
                .contains("GAP")
                .doesNotContain("NOT_EXAMINED");

        migrate().exits(0);
        run("check --only GAP").exits(0);
    }

    @Test
    void aMigrationAdvisesTheCommandThatRecordsTheGap() {
        rollback("--accept-missing-offsets=10").exits(0);

        assertThat(migrate("--accept-missing-offsets=10").exits(0).nextSteps())
                .anyMatch(step -> step.contains("'shelfmark repair --retire TOPIC'"));
        run("check --only GAP").exits(1);

        giveUp();
        run("check --only GAP").exits(0);
    }

    @Test
    void aPausedClusterResumesWithoutASecondAcceptance() {
        giveUp();
        String set = "state set " + Shell.CLUSTER;
        shell.runConfigured(set + " recovering --yes --note drill").exits(0);

        shell.runConfigured(set + " ready --yes --note drill --bootstrap-server broker:9092")
                .exits(0);

        assertThat(now().state()).isEqualTo(ClusterState.READY);
    }
}

package dev.shelfmark.tool.migrate;

import static dev.shelfmark.store.cluster.ClusterState.DRAINING_TO_READY;
import static dev.shelfmark.store.cluster.ClusterState.IMPORTING;
import static dev.shelfmark.store.cluster.ClusterState.READY;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.migrate.importer.TopicImport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cutover during which the database fails over, and loses its last changes. */
final class MigrateFailoverTest extends MigratingCluster {
    private final ClusterRecord importing;

    MigrateFailoverTest(@TempDir Path directory) throws IOException {
        super(directory);
        migrate("--import-only").exits(0);
        brokers.awaitAll(Shell.CLUSTER);
        importing = now();
    }

    /** Runs an action once, when the command asks for the brokers while the cluster drains. */
    private void whileDraining(Runnable action) {
        shell.brokers.onRegistered = () -> {
            if (now().state() == DRAINING_TO_READY) {
                shell.brokers.onRegistered = () -> {};
                action.run();
            }
        };
    }

    @Test
    void lostDrainingStateIsReportedAndTheNextRunCutsOver() {
        deadline = "10";
        whileDraining(() -> shell.provider.database.setBack(importing));

        assertThat(migrate().exits(1).err()).contains("earlier state (importing): the database has lost");
        assertUntouched();

        history.write(20);
        deadline = "60";
        migrate().exits(0);
    }

    @Test
    void runDoesNotMistakeAnotherRunsRevisionForItsOwn() {
        whileDraining(() -> {
            shell.provider.database.setBack(importing);
            move(DRAINING_TO_READY);
        });

        assertThat(migrate().exits(1).err()).contains("the database has lost");
        assertThat(marked()).isEmpty();
        assertThat(now()).returns(DRAINING_TO_READY, ClusterRecord::state).returns("eve", ClusterRecord::changedBy);
    }

    @Test
    void topicWithACutoverMarkerIsNotImportedAgain() {
        atChange(DRAINING_TO_READY, 1, () -> shell.provider.database.setBack(importing));
        migrate().exits(1);

        assertThat(migrate().exits(1).err()).contains("older copy", "shelfmark repair --yes");
        assertThat(now()).isEqualTo(importing);
    }

    /** Broker 3 leaves a heartbeat behind as the cluster begins to drain, and Kafka fences it. */
    private void leaveAcknowledgement(long revision) {
        brokers.stopAfterNextBeat(Shell.CLUSTER, 3);
        shell.brokers.registered.put(3, false);
        shell.store()
                .heartbeat(new BrokerHeartbeat(
                        Shell.CLUSTER,
                        3,
                        "start",
                        1,
                        BrokerHeartbeat.Mode.BRIDGE,
                        "1.0",
                        DRAINING_TO_READY,
                        revision,
                        Duration.ofHours(1),
                        Shell.NOW,
                        ""));
    }

    @Test
    void theAcknowledgementOfALostDrainingDoesNotEndALease() {
        shell.provider.beforeRecord = next -> {
            if (next.state() == DRAINING_TO_READY) {
                leaveAcknowledgement(next.revision());
            }
        };
        deadline = "3";

        assertThat(migrate().exits(1).err()).contains("broker 3 is down or frozen; it may still write");
        assertThat(marked()).isEmpty();
    }

    @Test
    void anotherStateWithTheSameRevisionIsNoAcknowledgement() {
        deadline = "3";
        shell.provider.beforeRecord = next -> brokers.claimedStates.put(3, IMPORTING);

        assertThat(migrate().exits(1).err()).contains("broker 3 has not acknowledged draining_to_ready");
        assertThat(marked()).isEmpty();
    }

    /** The failover comes before this write of the cluster's record, counted from the marker. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aCatalogueThatHasLostTheLastImportDoesNotOpen(int write) {
        Map<Integer, ImportPosition> imported = shell.provider.administration().importPositions(Shell.CLUSTER);
        List<ClusterRecord> draining = new ArrayList<>();
        atChange(DRAINING_TO_READY, 1, () -> draining.add(now()));
        AtomicInteger writes = new AtomicInteger();
        shell.provider.beforeRecord = next -> {
            if (!marked().isEmpty() && writes.incrementAndGet() == write) {
                shell.provider.database.setBack(draining.get(0));
                LoadClaim claim = shell.provider
                        .administration()
                        .claimLoad(Shell.CLUSTER, DRAINING_TO_READY, "the failover", Duration.ofMinutes(1));
                try (BulkLoader loader = ((LoadClaim.Granted) claim).loader()) {
                    imported.forEach((source, position) -> TopicImport.require(loader.setPosition(source, position)));
                }
            }
        };

        assertThat(migrate().exits(1).err()).contains("the database has lost", "run 'shelfmark migrate' again");
        assertThat(now().state()).isEqualTo(DRAINING_TO_READY);

        migrate().exits(0);
        assertThat(now().state()).isEqualTo(READY);
    }
}

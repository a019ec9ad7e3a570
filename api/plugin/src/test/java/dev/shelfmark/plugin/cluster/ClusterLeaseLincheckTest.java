package dev.shelfmark.plugin.cluster;

import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import org.jetbrains.lincheck.datastructures.BooleanGen;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Param;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A caller that races with a poll or with the lease's close sees the state before or after it. A closed lease stays closed. */
@Tag("integration")
public class ClusterLeaseLincheckTest {

    private final ClusterLease lease = new ClusterLease("a", () -> {});
    private long revision;

    @Operation(nonParallelGroup = "watch")
    public void see(@Param(gen = BooleanGen.class) boolean ready) {
        lease.onPoll(new ClusterSnapshot(
                ready ? ClusterState.READY : ClusterState.IMPORTING,
                "",
                ++revision,
                !ready,
                Duration.ofDays(1),
                System.nanoTime()));
    }

    @Operation
    public void close() {
        lease.close();
    }

    @Operation
    public String pausedBecause() {
        return lease.pausedBecause(System.nanoTime()).orElse("");
    }

    @Test
    void concurrentReadsSeeTheStateBeforeOrAfterAPoll() {
        new ModelCheckingOptions()
                .iterations(5)
                .invocationsPerIteration(100)
                .threads(2)
                .actorsPerThread(3)
                .check(ClusterLeaseLincheckTest.class);
    }
}

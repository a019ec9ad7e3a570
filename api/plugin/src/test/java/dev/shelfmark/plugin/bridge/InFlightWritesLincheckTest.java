package dev.shelfmark.plugin.bridge;

import dev.shelfmark.plugin.cluster.ClusterSnapshot;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Every interleaving of writes that begin and end with what is seen and acknowledged: none may differ from doing one after the other, so that nothing is under
 * way that an acknowledged revision forbids.
 */
@Tag("integration")
public class InFlightWritesLincheckTest {

    private final InFlightWrites writes = new InFlightWrites(Ticker.SYSTEM);
    private final Deque<InFlightWrites.Permit> permits = new ArrayDeque<>();
    private long revision = 1;

    public InFlightWritesLincheckTest() {
        writes.onPoll(snapshot());
    }

    private ClusterSnapshot snapshot() {
        return new ClusterSnapshot(
                revision % 2 == 0 ? ClusterState.DRAINING_TO_READY : ClusterState.READY,
                "",
                revision,
                revision % 2 == 0,
                Duration.ofDays(1),
                System.nanoTime());
    }

    /** One thread looks at the cluster. */
    @Operation(nonParallelGroup = "watch")
    public void see() {
        revision++;
        writes.onPoll(snapshot());
    }

    @Operation(nonParallelGroup = "watch")
    public String acknowledge() {
        return writes.acknowledgement("").toString();
    }

    /** The number of the change that allowed it, or 0. */
    @Operation(nonParallelGroup = "writer")
    public long begin() {
        Optional<InFlightWrites.Permit> permit = writes.begin();
        permit.ifPresent(permits::push);
        return permit.map(InFlightWrites.Permit::changes).orElse(0L);
    }

    @Operation(nonParallelGroup = "writer")
    public boolean end() {
        InFlightWrites.Permit permit = permits.poll();
        if (permit != null) {
            writes.end(permit);
        }
        return permit != null;
    }

    @Operation
    public int underWay() {
        return writes.underWay();
    }

    @Test
    void nothingIsUnderWayThatAnAcknowledgedRevisionForbids() {
        new ModelCheckingOptions()
                .iterations(8)
                .invocationsPerIteration(100)
                .threads(2)
                .actorsPerThread(3)
                .check(InFlightWritesLincheckTest.class);
    }
}

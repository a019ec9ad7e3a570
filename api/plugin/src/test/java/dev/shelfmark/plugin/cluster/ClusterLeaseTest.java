package dev.shelfmark.plugin.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class ClusterLeaseTest {

    /** A whole recovery can fit between two polls, so that only the revision shows that the rows have changed. */
    @Test
    void aNewRevisionDiscardsTheCacheEvenIfTheStateIsTheSame() {
        AtomicInteger discards = new AtomicInteger();
        ClusterLease lease = new ClusterLease("a", discards::incrementAndGet);
        lease.onPoll(readyAt(1));
        discards.set(0);

        lease.onPoll(readyAt(1));
        assertThat(discards).hasValue(0);

        lease.onPoll(readyAt(3));
        assertThat(discards).hasValue(1);
    }

    private static ClusterSnapshot readyAt(long revision) {
        return new ClusterSnapshot(ClusterState.READY, "", revision, false, Duration.ofDays(1), 0);
    }
}

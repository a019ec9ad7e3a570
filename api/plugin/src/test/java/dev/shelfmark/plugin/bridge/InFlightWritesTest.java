package dev.shelfmark.plugin.bridge;

import static dev.shelfmark.store.cluster.ClusterState.DRAINING_TO_READY;
import static dev.shelfmark.store.cluster.ClusterState.IMPORTING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.plugin.bridge.InFlightWrites.Permit;
import dev.shelfmark.plugin.cluster.Acknowledgement;
import dev.shelfmark.plugin.cluster.ClusterSnapshot;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** What a broker acknowledges while writes are under way, also after a failover has set the cluster's revision back. */
final class InFlightWritesTest {

    private final InFlightWrites writes = new InFlightWrites(Ticker.SYSTEM);

    private Acknowledgement poll(ClusterState state, long revision, String obstacle) {
        writes.onPoll(new ClusterSnapshot(state, "", revision, true, Duration.ofDays(1), System.nanoTime()));
        return writes.acknowledgement(obstacle);
    }

    @Test
    void aDrainWaitsForEveryWriteOfEveryEarlierRevision() {
        poll(IMPORTING, 1, "");
        Permit first = writes.begin().orElseThrow();
        Permit second = writes.begin().orElseThrow();
        poll(IMPORTING, 2, "");
        Permit third = writes.begin().orElseThrow();

        assertThat(poll(DRAINING_TO_READY, 3, ""))
                .isEqualTo(new Acknowledgement(IMPORTING, 1, "3 writes that are under way"));
        assertThat(writes.begin()).isEmpty();
        writes.end(second);
        assertThat(writes.acknowledgement(""))
                .isEqualTo(new Acknowledgement(IMPORTING, 1, "2 writes that are under way"));
        writes.end(third);
        assertThat(writes.acknowledgement(""))
                .isEqualTo(new Acknowledgement(IMPORTING, 1, "1 write that is under way"));
        writes.end(first);
        assertThat(writes.acknowledgement("")).isEqualTo(new Acknowledgement(DRAINING_TO_READY, 3, ""));
    }

    @Test
    void theAcknowledgementOfALostRevisionDoesNotPassForThatOfItsSuccessor() {
        poll(DRAINING_TO_READY, 2, "");
        poll(IMPORTING, 1, "Kafka's own manager");
        Permit permit = writes.begin().orElseThrow();

        assertThat(poll(DRAINING_TO_READY, 2, "").state()).isNull();
        writes.end(permit);
        assertThat(poll(DRAINING_TO_READY, 2, "")).isEqualTo(new Acknowledgement(DRAINING_TO_READY, 2, ""));
    }

    @Test
    void aWriteOfTheLongLeaseHoldsUpARollbackThatReusesItsRevision() {
        writes.onPoll(new ClusterSnapshot(ClusterState.READY, "", 6, false, Duration.ofDays(1), System.nanoTime()));
        assertThat(writes.acknowledgement("")).isEqualTo(new Acknowledgement(ClusterState.READY, 6, ""));
        assertThat(writes.beginIfSettled()).isPresent();

        assertThat(poll(ClusterState.READY, 6, "").state()).isNull();
    }

    @Test
    void aWriteThatALostRevisionHasPermittedHoldsUpALowerOne() {
        poll(IMPORTING, 3, "");
        Permit permit = writes.begin().orElseThrow();

        assertThat(poll(DRAINING_TO_READY, 2, "").waitingFor()).isEqualTo("1 write that is under way");
        assertThat(poll(DRAINING_TO_READY, 3, "").state()).isNull();
        writes.end(permit);
        assertThat(poll(DRAINING_TO_READY, 3, "").state()).isEqualTo(DRAINING_TO_READY);
    }
}

package dev.shelfmark.plugin.cluster;

import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The result of a poll of the cluster's record.
 *
 * @param state the cluster's state, or null if the record is missing, unreadable or refused
 * @param reason why the state is null, or an empty string if the state is known
 * @param revision the revision of the cluster's record, or 0 if it is not known
 * @param migrating whether the last record that was read, even a refused one, is {@link ClusterRecord#migrating}
 * @param lease how long the broker may act on this poll: the short lease if migrating, otherwise the long one
 * @param seenAtNanos when the poll began, by the broker's monotonic clock
 */
public record ClusterSnapshot(
        @Nullable ClusterState state,
        String reason,
        long revision,
        boolean migrating,
        Duration lease,
        long seenAtNanos) {

    public static ClusterSnapshot beforeFirstPoll(long nowNanos) {
        return new ClusterSnapshot(null, "the database has not been reached yet", 0, false, Duration.ZERO, nowNanos);
    }

    /** Returns a copy whose state is unknown, for a poll that failed to read the record. */
    ClusterSnapshot unknown(String why, long polledAtNanos) {
        return new ClusterSnapshot(null, why, revision, migrating, lease, polledAtNanos);
    }

    /** Whether both polls found the same record. A failover can reuse a revision, so we also compare the state. */
    public boolean hasSameRecordAs(ClusterSnapshot other) {
        return state == other.state && revision == other.revision && migrating == other.migrating;
    }

    /**
     * Whether the cluster is ready, with no rollback in preparation. The state is then stable, because a rollback first
     * needs this broker's acknowledgement.
     */
    public boolean settled() {
        return state == ClusterState.READY && !migrating;
    }

    public boolean expired(long nowNanos) {
        return nowNanos - seenAtNanos > lease.toNanos();
    }

    /** Returns the source of truth, or {@code NEITHER} if the state is unknown. */
    public SourceOfTruth source() {
        return state == null ? SourceOfTruth.NEITHER : state.sourceOfTruth();
    }

    /** Returns where writes may go, which is {@code NEITHER} while the cluster is draining. */
    public SourceOfTruth writable() {
        return state != null && state.draining() ? SourceOfTruth.NEITHER : source();
    }
}

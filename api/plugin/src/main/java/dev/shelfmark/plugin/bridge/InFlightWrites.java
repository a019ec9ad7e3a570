package dev.shelfmark.plugin.bridge;

import dev.shelfmark.plugin.cluster.ClusterWatch.Acknowledgement;
import dev.shelfmark.plugin.cluster.ClusterWatch.ClusterSnapshot;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Permits writes and counts those under way. One lock covers both, so that no write begins after this broker has
 * acknowledged that it has stopped writing.
 */
final class InFlightWrites {

    private final Duration lease;
    private final Map<Long, Integer> underWay = new TreeMap<>();
    private ClusterSnapshot snapshot = ClusterSnapshot.beforeFirstPoll();
    private Acknowledgement acknowledged = Acknowledgement.NOTHING;

    /** The last poll that has read the cluster's record. */
    private ClusterSnapshot lastRead = snapshot;

    /** Counts the changes of that record. Its revision does not order them, because a failover can set it back. */
    private long changes;

    InFlightWrites(Duration lease) {
        this.lease = lease;
    }

    /**
     * Permission for one write.
     *
     * @param source where to write
     * @param changes how many changes of the cluster's record this broker had seen
     */
    record Permit(SourceOfTruth source, long changes) {}

    /** Records the result of a poll. */
    synchronized void onPoll(ClusterSnapshot next) {
        snapshot = next;
        if (next.state() == null || next.hasSameRecordAs(lastRead)) {
            return;
        }
        if (next.revision() <= lastRead.revision()) {
            // The acknowledged revision may be lost, and its number will be used again.
            acknowledged = Acknowledgement.NOTHING;
        }
        lastRead = next;
        changes++;
    }

    synchronized ClusterSnapshot snapshot() {
        return snapshot;
    }

    /**
     * Returns a permit if the last poll allows writes and is within the lease. The caller must return it with
     * {@link #end}.
     */
    synchronized Optional<Permit> begin() {
        if (snapshot.writable() == SourceOfTruth.NOWHERE || snapshot.ageNanos() > lease.toNanos()) {
            return Optional.empty();
        }
        Permit permit = new Permit(snapshot.writable(), changes);
        underWay.merge(permit.changes(), 1, Integer::sum);
        return Optional.of(permit);
    }

    /** Returns the permit of a write that has ended, successfully or not. */
    synchronized void end(Permit permit) {
        underWay.computeIfPresent(permit.changes(), (unused, count) -> count == 1 ? null : count - 1);
    }

    synchronized int underWay() {
        return underWay.values().stream().mapToInt(Integer::intValue).sum();
    }

    /**
     * Returns the last revision on which this broker acts, with no write under way that an earlier one has permitted.
     *
     * @param obstacle what else keeps the broker from acting on the last poll; may be empty
     */
    synchronized Acknowledgement acknowledgement(String obstacle) {
        long earlier = underWay.entrySet().stream()
                .filter(entry -> entry.getKey() < changes)
                .mapToLong(Map.Entry::getValue)
                .sum();
        String waitingFor = earlier > 0 ? earlier + " writes that are under way" : obstacle;
        ClusterState state = snapshot.state();
        if (state != null && waitingFor.isEmpty()) {
            acknowledged = new Acknowledgement(state, snapshot.revision(), "");
        } else {
            acknowledged = new Acknowledgement(acknowledged.state(), acknowledged.revision(), waitingFor);
        }
        return acknowledged;
    }
}

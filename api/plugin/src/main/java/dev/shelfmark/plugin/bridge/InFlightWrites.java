package dev.shelfmark.plugin.bridge;

import dev.shelfmark.plugin.cluster.Acknowledgement;
import dev.shelfmark.plugin.cluster.ClusterSnapshot;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Hands out permits for writes, and counts the writes that are under way. One lock covers both, so that no write begins
 * after this broker has acknowledged that it has stopped writing.
 *
 * <p>For example, a write gets its permit at revision 4 of the cluster's record, and the next poll finds revision 5, which begins a
 * cutover. From then on no permit is given out, but the broker acknowledges revision 5 only when that write has ended. So once all
 * brokers have acknowledged, {@code shelfmark migrate} knows that no write is under way.
 */
final class InFlightWrites {

    private final Ticker ticker;
    private final Map<Long, Integer> underWay = new TreeMap<>();
    private volatile ClusterSnapshot snapshot = ClusterSnapshot.beforeFirstPoll(0);
    private Acknowledgement acknowledged = Acknowledgement.NOTHING;

    /** The poll that first read the current version of the cluster's record. */
    private ClusterSnapshot lastRead = snapshot;

    /**
     * How many changes to the cluster's record this process has seen. The revision is no substitute, because a failover
     * can lower it.
     */
    private long changes;

    InFlightWrites(Ticker ticker) {
        this.ticker = ticker;
    }

    /**
     * Permission for one write.
     *
     * @param source where to write
     * @param changes how many changes to the cluster's record this process had seen when it issued the permit
     */
    record Permit(SourceOfTruth source, long changes) {}

    synchronized void onPoll(ClusterSnapshot next) {
        snapshot = next;
        if (next.state() == null || next.hasSameRecordAs(lastRead)) {
            return;
        }
        if (next.revision() <= lastRead.revision()) {
            // A failover has lost revisions, so the number that we acknowledged may be reused for a different state.
            acknowledged = Acknowledgement.NOTHING;
        }
        lastRead = next;
        changes++;
    }

    /** Returns the last poll. Takes no lock, because every read begins with it. */
    ClusterSnapshot snapshot() {
        return snapshot;
    }

    /** Returns a permit if the last poll allows writes and its lease is valid. Release the permit with {@link #end}. */
    synchronized Optional<Permit> begin() {
        boolean allowed = snapshot.writable() != SourceOfTruth.NEITHER && !snapshot.expired(ticker.nanoTime());
        return allowed ? Optional.of(count()) : Optional.empty();
    }

    /**
     * Returns a permit for a write to the catalogue if the cluster is ready and no rollback is being prepared. Unlike
     * {@link #begin}, this leaves the lease check to {@code ClusterLease}. Release the permit with {@link #end}.
     */
    synchronized Optional<Permit> beginIfSettled() {
        return snapshot.settled() ? Optional.of(count()) : Optional.empty();
    }

    private Permit count() {
        underWay.merge(changes, 1, Integer::sum);
        return new Permit(snapshot.writable(), changes);
    }

    /** Releases the permit of a write that has ended, successfully or not. */
    synchronized void end(Permit permit) {
        underWay.computeIfPresent(permit.changes(), (unused, count) -> count == 1 ? null : count - 1);
    }

    synchronized int underWay() {
        return underWay.values().stream().mapToInt(Integer::intValue).sum();
    }

    /**
     * Returns the latest revision that this broker can acknowledge, which requires that all writes from earlier
     * revisions have ended.
     *
     * @param obstacle what else keeps the broker from acting on the last poll, or an empty string if nothing does
     */
    synchronized Acknowledgement acknowledgement(String obstacle) {
        long earlier = underWay.entrySet().stream()
                .filter(entry -> entry.getKey() < changes)
                .mapToLong(Map.Entry::getValue)
                .sum();
        String waitingFor = earlier == 0
                ? obstacle
                : earlier + (earlier == 1 ? " write that is" : " writes that are") + " under way";
        ClusterState state = snapshot.state();
        if (state != null && waitingFor.isEmpty()) {
            acknowledged = new Acknowledgement(state, snapshot.revision(), "");
        } else {
            acknowledged = acknowledged.withWaitingFor(waitingFor);
        }
        return acknowledged;
    }
}

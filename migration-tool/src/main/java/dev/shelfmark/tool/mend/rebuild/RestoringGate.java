package dev.shelfmark.tool.mend.rebuild;

import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.LoadResult;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.ClusterRecords;
import java.time.Clock;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Permits changes by one rebuild at a time, and only while the cluster is restoring. Renews its claim in the background
 * until it is closed, because nothing is written while the remote storage is read, which may take hours.
 */
final class RestoringGate implements AutoCloseable {

    private static final Duration TERM = Duration.ofSeconds(60);
    private static final Duration RENEW_EVERY = TERM.dividedBy(6);
    private static final long LOOK_AGAIN_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final BulkLoader claim;
    private final String clusterId;
    private final ScheduledExecutorService renewals;
    private long checkedAt;

    private RestoringGate(BulkLoader claim, String clusterId, Duration renewEvery) {
        this.claim = claim;
        this.clusterId = clusterId;
        requireRestoring();
        this.renewals = Executors.newSingleThreadScheduledExecutor(task -> {
            Thread thread = new Thread(task, "shelfmark-claim");
            thread.setDaemon(true);
            return thread;
        });
        long nanos = renewEvery.toNanos();
        Future<?> unused = renewals.scheduleWithFixedDelay(this::renew, nanos, nanos, TimeUnit.NANOSECONDS);
    }

    /**
     * Fails if the cluster is registered in another state than restoring.
     *
     * @return whether it is registered
     */
    static boolean require(StoreAdministration administration, String clusterId) {
        Optional<ClusterRecord> cluster = administration.cluster(clusterId);
        if (cluster.isPresent() && cluster.get().state() != ClusterState.RESTORING) {
            throw ToolFailure.refused("cluster " + clusterId + " is "
                    + cluster.get().state().name().toLowerCase(Locale.ROOT)
                    + ": a rebuild changes a catalogue only while no broker uses it. Run 'shelfmark state set "
                    + clusterId + " restoring --note ... --yes' first");
        }
        return cluster.isPresent();
    }

    /**
     * Claims the right to change the catalogue. Registers an unknown cluster as restoring.
     *
     * @param user who runs the rebuild
     * @param notices receives messages for the operator
     */
    static RestoringGate open(
            StoreAdministration administration, String clusterId, Clock clock, String user, Consumer<String> notices) {
        return open(administration, clusterId, clock, user, notices, RENEW_EVERY);
    }

    static RestoringGate open(
            StoreAdministration administration,
            String clusterId,
            Clock clock,
            String user,
            Consumer<String> notices,
            Duration renewEvery) {
        boolean known = require(administration, clusterId);
        if (!known
                && new ClusterRecords(administration, clock, user)
                        .registerIfUnknown(clusterId, ClusterState.RESTORING, "rebuild from the remote storage")) {
            notices.accept("cluster " + clusterId + " was not known, and is registered as restoring");
        }
        LoadClaim claim = administration.claimLoad(clusterId, ClusterState.RESTORING, user, TERM);
        if (claim instanceof LoadClaim.Held held) {
            throw ToolFailure.refused("another import or rebuild of cluster " + clusterId + " is running, by "
                    + held.holder() + ", or was killed less than " + TERM.toSeconds() + " s ago; run this again after "
                    + held.until());
        }
        return new RestoringGate(((LoadClaim.Granted) claim).loader(), clusterId, renewEvery);
    }

    private synchronized void renew() {
        try {
            claim.renew();
        } catch (StoreException e) {
            // The next commit checks whether someone else took the claim meanwhile.
        }
    }

    /**
     * Renews the claim before a commit, at most once a second.
     *
     * @throws ToolFailure if the cluster is no longer restoring or someone else has the claim
     */
    synchronized void check() {
        if (System.nanoTime() - checkedAt >= LOOK_AGAIN_NANOS) {
            requireRestoring();
        }
    }

    private void requireRestoring() {
        LoadResult result = claim.renew();
        checkedAt = System.nanoTime();
        if (result == LoadResult.NOT_IMPORTING) {
            throw ToolFailure.refused("cluster " + clusterId
                    + " is no longer restoring: the rebuild ended in the middle; check 'shelfmark state'");
        } else if (result != LoadResult.LOADED) {
            throw ToolFailure.refused("someone else took over bringing segments of cluster " + clusterId
                    + " in: the rebuild ended in the middle");
        }
    }

    @Override
    public synchronized void close() {
        renewals.shutdown();
        claim.close();
    }
}

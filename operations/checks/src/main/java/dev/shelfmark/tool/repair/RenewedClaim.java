package dev.shelfmark.tool.repair;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * The claim that ensures that only one repair runs in a cluster at a time. It is renewed in the background until it is
 * closed.
 */
final class RenewedClaim implements AutoCloseable {

    static final Duration RENEWAL = Duration.ofSeconds(10);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private final String clusterId;
    private final BulkLoader claim;
    private final ScheduledExecutorService renewals = Executors.newSingleThreadScheduledExecutor();
    private Deadline nextCheck = Deadline.in(Duration.ZERO);

    RenewedClaim(String clusterId, BulkLoader claim, Duration renewal) {
        this.clusterId = clusterId;
        this.claim = claim;
        // Renew on a timer, because there may be no commits for a long time while a large partition is being read.
        long ms = renewal.toMillis();
        Future<?> unused = renewals.scheduleWithFixedDelay(this::renew, ms, ms, TimeUnit.MILLISECONDS);
    }

    private synchronized void renew() {
        try {
            claim.renew();
        } catch (StoreException e) {
            // Make the check before the next commit find out whether someone else has taken the claim.
            nextCheck = Deadline.in(Duration.ZERO);
        }
    }

    /**
     * Fails if the cluster's state has changed, or if someone else holds the claim. Normally asks the store at most
     * once a second.
     */
    synchronized void check() {
        if (nextCheck.passed()) {
            if (claim.renew() != BulkLoader.LoadResult.LOADED) {
                throw takenOver();
            }
            nextCheck = Deadline.in(CHECK_INTERVAL);
        }
    }

    CommandException takenOver() {
        return CommandException.refused("someone else changed the state of cluster " + clusterId
                + ", or took over its repair. Check 'shelfmark state', and run this again");
    }

    @Override
    public synchronized void close() {
        renewals.shutdown();
        claim.close();
    }
}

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

/** The claim that lets one repair of a cluster run at a time. It is renewed in the background until it is closed. */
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
        // Nothing is written while a large partition is read from the bucket.
        long ms = renewal.toMillis();
        Future<?> unused = renewals.scheduleWithFixedDelay(this::renew, ms, ms, TimeUnit.MILLISECONDS);
    }

    private synchronized void renew() {
        try {
            claim.renew();
        } catch (StoreException e) {
            // The next commit finds out whether someone else took the claim meanwhile.
            nextCheck = Deadline.in(Duration.ZERO);
        }
    }

    /** Fails if the cluster's state has changed, or someone else has the claim. Asks at most once a second. */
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

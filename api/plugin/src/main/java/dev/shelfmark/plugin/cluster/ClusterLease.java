package dev.shelfmark.plugin.cluster;

import dev.shelfmark.errors.LogThrottle;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the catalogue may answer for this broker's cluster. That is allowed only if the last poll named the
 * catalogue as the source of truth, and that poll's lease has not expired. In particular, a cluster without a record is
 * refused, rather than treated as empty.
 */
public final class ClusterLease {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterLease.class);

    private final String clusterId;
    private final Runnable whenChanged;
    private final LogThrottle failures = new LogThrottle(Duration.ofMinutes(10));
    private volatile ClusterSnapshot snapshot = ClusterSnapshot.beforeFirstPoll(0);
    private volatile boolean closed;

    /**
     * Creates a lease that is invalid until a poll has succeeded.
     *
     * @param whenChanged runs when the revision of the cluster's record has changed, to discard data that was cached
     *     before the change
     */
    public ClusterLease(String clusterId, Runnable whenChanged) {
        this.clusterId = clusterId;
        this.whenChanged = whenChanged;
    }

    /** Returns why tiered storage is paused, or empty if calls may go ahead. Never blocks or throws. */
    public Optional<String> pausedBecause(long nowNanos) {
        ClusterSnapshot seen = snapshot;
        if (closed) {
            return Optional.of("the plugin is closed");
        }
        if (seen.source() != SourceOfTruth.CATALOGUE) {
            return Optional.of(describe(seen));
        }
        if (seen.expired(nowNanos)) {
            long seconds = TimeUnit.NANOSECONDS.toSeconds(nowNanos - seen.seenAtNanos());
            return Optional.of("the database was last reached " + seconds + " s ago");
        }
        return Optional.empty();
    }

    /** Returns how long ago the last poll began. A poll that cannot reach the database does not count. */
    public Duration age(long nowNanos) {
        return Duration.ofNanos(nowNanos - snapshot.seenAtNanos());
    }

    private String describe(ClusterSnapshot seen) {
        ClusterState state = seen.state();
        if (state == null) {
            return seen.reason();
        }
        return switch (state) {
            case IMPORTING -> "the metadata is being imported; reads and writes use Kafka's metadata topic";
            case DRAINING_TO_READY ->
                "reads use Kafka's metadata topic; uploads and remote deletions pause until the cutover is done";
            case READY -> "a rollback is being prepared; reads and writes still use the catalogue";
            case DRAINING_TO_BRIDGED ->
                "reads use the catalogue; uploads and remote deletions pause until the rollback is done";
            case BRIDGED -> "the rollback has finished; reads and writes use Kafka's metadata topic";
            case RECOVERING ->
                "the catalogue of cluster " + clusterId
                        + " is being recovered; 'shelfmark state' shows how to make it ready";
        };
    }

    /** Refuses all further calls, because the plugin is shutting down. */
    public void close() {
        closed = true;
    }

    /** Records the result of a poll, and logs any change. Only the polling thread calls this. */
    public void onPoll(ClusterSnapshot next) {
        ClusterSnapshot before = snapshot;
        if (next.revision() != before.revision()) {
            whenChanged.run();
        }
        snapshot = next;
        if (next.state() == null) {
            // Failures whose reasons differ only in numbers count as the same.
            failures.log(next.reason().replaceAll("[0-9]+", "#"), omitted -> warnPaused(next));
        } else if (!next.hasSameRecordAs(before)) {
            failures.reset();
            logChange(before, next);
        }
    }

    private void logChange(ClusterSnapshot before, ClusterSnapshot next) {
        if (next.migrating()) {
            LOG.info("Cluster {}: {} (revision {}): {}", clusterId, next.state(), next.revision(), describe(next));
        } else if (!next.settled()) {
            warnPaused(next);
        } else if (!before.settled()) {
            LOG.info("Cluster {}: the catalogue is ready", clusterId);
        }
    }

    private void warnPaused(ClusterSnapshot seen) {
        LOG.warn("Cluster {}: the catalogue is not ready: {}", clusterId, describe(seen));
    }
}

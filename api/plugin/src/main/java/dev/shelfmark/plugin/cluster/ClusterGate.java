package dev.shelfmark.plugin.cluster;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.plugin.cluster.ClusterWatch.Acknowledgement;
import dev.shelfmark.plugin.cluster.ClusterWatch.ClusterSnapshot;
import dev.shelfmark.retry.LogThrottle;
import dev.shelfmark.store.cluster.BrokerHeartbeat.Mode;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the catalogue may answer for this broker's cluster. Closed until the store has been reached and says
 * that the cluster is ready. A cluster without a record is unknown, not empty.
 */
public final class ClusterGate implements ClusterWatch.ClusterObserver {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterGate.class);

    private final String clusterId;
    private final Duration trust;
    private final Mode mode;
    private final Runnable whenChanged;
    private volatile ClusterSnapshot snapshot = ClusterSnapshot.beforeFirstPoll();
    private final LogThrottle failures = new LogThrottle(Duration.ofMinutes(10));
    private volatile boolean closed;

    /**
     * Creates a closed gate.
     *
     * @param trust how long the gate stays open while the store cannot be reached
     * @param mode in bridge mode the gate is also open during a rollback, while the bridge holds back the writes
     * @param whenChanged runs when the revision of the cluster's record has changed, to drop what was read before
     */
    public ClusterGate(String clusterId, Duration trust, Mode mode, Runnable whenChanged) {
        this.clusterId = clusterId;
        this.trust = trust;
        this.mode = mode;
        this.whenChanged = whenChanged;
    }

    /** Returns why the gate is closed, or empty if it is open. Never blocks or throws. */
    public Optional<String> closedBecause() {
        return closedBecause(System.nanoTime());
    }

    /** Same as {@link #closedBecause()}, for callers that already know the time by {@link System#nanoTime()}. */
    public Optional<String> closedBecause(long now) {
        ClusterSnapshot seen = snapshot;
        if (closed) {
            return Optional.of("the plugin is closed");
        }
        if (!opens(seen)) {
            return Optional.of(reason(seen));
        }
        long age = now - seen.seenAtNanos();
        return age <= trust.toNanos()
                ? Optional.empty()
                : Optional.of("the store was last reached " + TimeUnit.NANOSECONDS.toSeconds(age) + " s ago");
    }

    private boolean opens(ClusterSnapshot seen) {
        return seen.state() == ClusterState.READY
                || (mode == Mode.BRIDGE && seen.source() == ClusterState.SourceOfTruth.CATALOGUE);
    }

    private String reason(ClusterSnapshot seen) {
        ClusterState state = seen.state();
        if (state == null) {
            return seen.reason();
        }
        return switch (state) {
            case READY -> "";
            case IMPORTING ->
                "the history of cluster " + clusterId
                        + " is being imported; 'shelfmark state' shows how to make it ready";
            case RESTORING ->
                "the catalogue of cluster " + clusterId
                        + " is being restored; 'shelfmark state' shows how to make it ready";
            case DRAINING_TO_READY ->
                "cluster " + clusterId + " is being cut over to the catalogue; 'shelfmark state' shows the next step";
            case DRAINING_TO_BRIDGED, BRIDGED ->
                "cluster " + clusterId + " is rolled back to Kafka's metadata topic: give this broker "
                        + RlmmConfig.BROKER_PREFIX + RlmmConfig.MIGRATION_MODE + "=bridge, or Kafka's own manager";
        };
    }

    /** Closes the gate permanently. */
    public void close() {
        closed = true;
    }

    @Override
    public void observed(ClusterSnapshot next) {
        ClusterSnapshot before = snapshot;
        if (next.revision() != before.revision()) {
            whenChanged.run();
        }
        snapshot = next;
        // A change of the record is always news. Failures whose reasons differ only in numbers count as the same.
        ClusterState state = next.state();
        if (state == null) {
            failures.log(next.reason().replaceAll("[0-9]+", "#"), omitted -> warnClosed(next));
        } else if (state != before.state() || next.revision() != before.revision()) {
            failures.reset();
            if (mode == Mode.BRIDGE) {
                String was =
                        before.state() == null ? "unknown" : before.state() + " (revision " + before.revision() + ")";
                LOG.info(
                        "Cluster {}: {} (revision {}), was {}: {}",
                        clusterId,
                        state,
                        next.revision(),
                        was,
                        inBridgeMode(state));
            } else if (!opens(next)) {
                warnClosed(next);
            } else if (!opens(before)) {
                LOG.info("Cluster {}: the catalogue is ready", clusterId);
            }
        }
    }

    private void warnClosed(ClusterSnapshot seen) {
        LOG.warn("Cluster {}: the catalogue is not ready: {}", clusterId, reason(seen));
    }

    private static String inBridgeMode(ClusterState state) {
        return switch (state) {
            case IMPORTING, BRIDGED -> "reads and writes use Kafka's metadata topic";
            case READY -> "reads and writes use the catalogue";
            case DRAINING_TO_READY ->
                "reads use Kafka's metadata topic; uploads and remote deletions pause until the cutover is done";
            case DRAINING_TO_BRIDGED ->
                "reads use the catalogue; uploads and remote deletions pause until the rollback is done";
            case RESTORING -> "closed: a backup is being restored";
        };
    }

    @Override
    public Acknowledgement acknowledgement() {
        ClusterSnapshot seen = snapshot;
        return new Acknowledgement(seen.state(), seen.state() == null ? 0 : seen.revision(), "");
    }
}

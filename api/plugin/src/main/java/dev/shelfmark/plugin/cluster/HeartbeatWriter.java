package dev.shelfmark.plugin.cluster;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.plugin.cluster.ClusterWatch.Acknowledgement;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes this broker's heartbeat when its acknowledgement changes, and at intervals. Not thread-safe. */
final class HeartbeatWriter {

    private static final Logger LOG = LoggerFactory.getLogger(HeartbeatWriter.class);
    private static final Duration INTERVAL_WITHOUT_BRIDGE = Duration.ofSeconds(60);

    private final CatalogueStore store;
    private final RlmmConfig config;
    private final String incarnation;
    private final PluginEnvironment environment;
    private final Duration interval;
    private long beats;
    private Deadline nextBeat;
    private Acknowledgement lastAcknowledged = Acknowledgement.NOTHING;
    private boolean hasWarned;

    HeartbeatWriter(CatalogueStore store, RlmmConfig config, String incarnation, PluginEnvironment environment) {
        this.store = store;
        this.config = config;
        this.incarnation = incarnation;
        this.environment = environment;
        // Polls are jittered. With half an interval, a poll that comes early still sends its heartbeat.
        this.interval = config.bridge() ? config.clusterStatePoll().dividedBy(2) : INTERVAL_WITHOUT_BRIDGE;
        this.nextBeat = Deadline.in(Duration.ZERO, environment.ticker());
    }

    /**
     * Writes a heartbeat if one is due. A failure is only logged: a missing heartbeat causes no wrong answer, because
     * {@code shelfmark migrate} and {@code shelfmark rollback} wait for it.
     *
     * @param previousRevision the revision of the cluster's record at the poll before this one
     */
    void beatIfDue(Acknowledgement acknowledgement, long previousRevision) {
        if (!config.bridge() && !isReportable(acknowledgement, previousRevision)) {
            return;
        }
        if (beats > 0 && !nextBeat.passed() && acknowledgement.equals(lastAcknowledged)) {
            return;
        }
        try {
            store.heartbeat(heartbeat(acknowledgement));
            beats++;
            lastAcknowledged = acknowledgement;
            hasWarned = false;
        } catch (RuntimeException | Error e) {
            warn(e);
        }
        nextBeat = Deadline.in(interval, environment.ticker());
    }

    /**
     * Without the bridge nobody counts the writes under way, so a broker reports that it has closed only after a whole
     * poll. It reports at once that it is open, or it would look silent. While its guard is closed it reports nothing.
     */
    private static boolean isReportable(Acknowledgement acknowledgement, long previousRevision) {
        return acknowledgement.state() == ClusterState.READY
                || (acknowledgement.state() != null && acknowledgement.revision() == previousRevision);
    }

    private BrokerHeartbeat heartbeat(Acknowledgement acknowledgement) {
        return new BrokerHeartbeat(
                config.clusterId(),
                config.brokerId(),
                incarnation,
                beats + 1,
                config.mode(),
                ClusterWatch.VERSION,
                acknowledgement.state(),
                acknowledgement.revision(),
                config.lease(),
                environment.clock().instant().plus(store.clockOffset()),
                acknowledgement.waitingFor(),
                acknowledgement.topicManager());
    }

    private void warn(Throwable failure) {
        if (!hasWarned) {
            hasWarned = true;
            LOG.warn(
                    "Cluster {}: this broker's heartbeat cannot be written ('shelfmark upgrade-schema' grants the"
                            + " privilege): {}",
                    config.clusterId(),
                    failure instanceof StoreException ? failure.getMessage() : failure.toString());
        }
    }
}

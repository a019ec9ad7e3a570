package dev.shelfmark.plugin.cluster;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Safeguard;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes this broker's heartbeat periodically, and whenever its acknowledgement or its safeguards change. Not
 * thread-safe.
 */
final class HeartbeatWriter {

    private static final Logger LOG = LoggerFactory.getLogger(HeartbeatWriter.class);
    private static final Duration USUAL_INTERVAL = Duration.ofSeconds(60);

    private final CatalogueStore store;
    private final RlmmConfig config;
    private final String process;
    private final PluginEnvironment environment;
    private final Safeguards safeguards;
    private final Duration migrationInterval;
    private long beats;
    private Deadline nextBeat;
    private Acknowledgement lastAcknowledged = Acknowledgement.NOTHING;
    private Map<Safeguard, String> lastSafeguardsOff = Map.of();
    private Map<Safeguard, String> offInStore = Map.of();
    private Deadline nextLookAtStore;
    private boolean hasWarned;

    HeartbeatWriter(
            CatalogueStore store,
            RlmmConfig config,
            String process,
            Safeguards safeguards,
            Duration fastPoll,
            PluginEnvironment environment) {
        this.store = store;
        this.config = config;
        this.process = process;
        this.safeguards = safeguards;
        this.environment = environment;
        // Use half of the poll interval, so that a poll that comes early because of jitter still sends a heartbeat.
        this.migrationInterval = fastPoll.dividedBy(2);
        this.nextBeat = Deadline.in(Duration.ZERO, environment.ticker());
        this.nextLookAtStore = nextBeat;
    }

    /**
     * Writes a heartbeat if one is due. A failure is only logged. A missing heartbeat cannot cause a wrong answer,
     * because {@code shelfmark migrate} and {@code shelfmark rollback} wait for it.
     *
     * @param polled the poll that has just ended
     * @param previousRevision the revision of the cluster's record at the poll before this one
     */
    void beatIfDue(Acknowledgement acknowledgement, ClusterSnapshot polled, long previousRevision) {
        if (!polled.migrating() && !isReportable(acknowledgement, previousRevision)) {
            return;
        }
        Map<Safeguard, String> safeguardsOff = safeguardsOff();
        boolean hasNews = !acknowledgement.equals(lastAcknowledged) || !safeguardsOff.equals(lastSafeguardsOff);
        if (beats > 0 && !nextBeat.passed() && !hasNews) {
            return;
        }
        try {
            store.heartbeat(heartbeat(acknowledgement, safeguardsOff, polled));
            beats++;
            lastAcknowledged = acknowledgement;
            lastSafeguardsOff = safeguardsOff;
            hasWarned = false;
        } catch (RuntimeException | Error e) {
            warn(e);
        }
        nextBeat = Deadline.in(polled.migrating() ? migrationInterval : USUAL_INTERVAL, environment.ticker());
    }

    private Map<Safeguard, String> safeguardsOff() {
        if (nextLookAtStore.passed()) {
            nextLookAtStore = Deadline.in(USUAL_INTERVAL, environment.ticker());
            try {
                offInStore = store.safeguardsOff();
            } catch (StoreException e) {
                // The next poll will report any outage. We keep the previous answer until we next ask.
                LOG.debug("Cluster {}: the store's settings cannot be read", config.clusterId(), e);
            }
        }
        Map<Safeguard, String> off = new HashMap<>(offInStore);
        off.putAll(safeguards.off());
        return off;
    }

    /**
     * Whether a heartbeat may be written outside a migration. A process that the check of the database has refused writes none, because
     * it may be a copy of the broker. The state {@code recovering} is reported only at the second poll that sees it, so
     * that a running replay of the journal has time to finish. The state {@code ready} is reported at once, so that the
     * broker does not look silent.
     */
    private static boolean isReportable(Acknowledgement acknowledgement, long previousRevision) {
        return acknowledgement.state() == ClusterState.READY
                || (acknowledgement.state() != null && acknowledgement.revision() == previousRevision);
    }

    private BrokerHeartbeat heartbeat(
            Acknowledgement acknowledgement, Map<Safeguard, String> safeguardsOff, ClusterSnapshot polled) {
        return new BrokerHeartbeat(
                config.clusterId(),
                config.brokerId(),
                process,
                beats + 1,
                polled.migrating() ? BrokerHeartbeat.Mode.BRIDGE : BrokerHeartbeat.Mode.CATALOGUE,
                ClusterWatch.VERSION,
                acknowledgement.state(),
                acknowledgement.revision(),
                polled.lease(),
                environment.clock().instant().plus(store.clockOffset()),
                acknowledgement.waitingFor(),
                acknowledgement.topicManager(),
                safeguardsOff);
    }

    private void warn(Throwable failure) {
        if (!hasWarned) {
            hasWarned = true;
            LOG.warn(
                    "Cluster {}: this broker's heartbeat cannot be written (if its role lacks a privilege,"
                            + " see docs/guides/postgresql.md#roles): {}",
                    config.clusterId(),
                    failure instanceof StoreException ? failure.getMessage() : failure.toString());
        }
    }
}

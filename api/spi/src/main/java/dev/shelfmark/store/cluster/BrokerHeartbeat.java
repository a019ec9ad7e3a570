package dev.shelfmark.store.cluster;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A broker's periodic report on itself. Each broker has one such record per cluster, and only that
 * broker writes it.
 *
 * @param clusterId Kafka's cluster id
 * @param brokerId Kafka's broker id
 * @param process identifies one start of the broker's process, so that two processes with the same broker id can be
 *     told apart
 * @param beats the number of heartbeats since the process started. If it grows between two reads, the broker is
 *     alive; no clock is needed
 * @param mode whether the broker holds the long lease of a ready cluster, or the short lease of a migration
 * @param version the plugin's version
 * @param acknowledged the cluster state that the broker is following, having finished all writes that it began under
 *     earlier revisions; null before the first acknowledgement
 * @param acknowledgedRevision the revision of the cluster's record that {@code acknowledged} comes from; 0 before the
 *     first acknowledgement
 * @param lease how long the broker may rely on the cluster's record after it last read it
 * @param at when the heartbeat was written, by the store's clock
 * @param waitingFor what keeps the broker from acknowledging a later revision, for display; may be empty
 * @param topicManager whether Kafka's own manager runs on the broker, or could start
 * @param safeguardsOff the safeguards that are off on the broker, each with a single line that gives the cause and what
 *     to do about it
 */
public record BrokerHeartbeat(
        String clusterId,
        int brokerId,
        String process,
        long beats,
        Mode mode,
        String version,
        @Nullable ClusterState acknowledged,
        long acknowledgedRevision,
        Duration lease,
        Instant at,
        String waitingFor,
        TopicManagerStatus topicManager,
        Map<Safeguard, String> safeguardsOff) {

    public BrokerHeartbeat {
        Objects.requireNonNull(mode, "mode");
        Objects.requireNonNull(lease, "lease");
        Objects.requireNonNull(at, "at");
        Objects.requireNonNull(topicManager, "topicManager");
        safeguardsOff = Map.copyOf(safeguardsOff);
        if ((acknowledged == null) != (acknowledgedRevision == 0)) {
            throw new IllegalArgumentException("state " + acknowledged + " of revision " + acknowledgedRevision);
        }
    }

    /** Creates a heartbeat with no status for Kafka's own manager, and with all safeguards on. */
    public BrokerHeartbeat(
            String clusterId,
            int brokerId,
            String process,
            long beats,
            Mode mode,
            String version,
            @Nullable ClusterState acknowledged,
            long acknowledgedRevision,
            Duration lease,
            Instant at,
            String waitingFor) {
        this(
                clusterId,
                brokerId,
                process,
                beats,
                mode,
                version,
                acknowledged,
                acknowledgedRevision,
                lease,
                at,
                waitingFor,
                TopicManagerStatus.NOT_REPORTED,
                Map.of());
    }

    /**
     * Which lease a broker holds, as determined by {@link ClusterRecord#migrating}. A lease is the time for which the
     * broker may rely on the cluster's state after reading it.
     */
    public enum Mode {
        /** The long lease. The broker answers from the catalogue only. */
        CATALOGUE,
        /** The short lease, used while the source of truth may change. The broker confirms each write with a poll. */
        BRIDGE
    }
}

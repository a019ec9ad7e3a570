package dev.shelfmark.tool.cluster;

import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.tool.kafka.Brokers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/**
 * Brokers that use a cluster's catalogue but are not registered with its Kafka cluster. They belong to another cluster
 * with the same id, whose topics look as if they had been deleted.
 */
public final class ForeignBrokers {

    /** Brokers write a heartbeat every minute. The rest is for clocks that differ. */
    private static final Duration RECENT = Duration.ofHours(1);

    private ForeignBrokers() {}

    /** Returns the ids of those that wrote a heartbeat within the last hour. */
    public static List<Integer> find(StoreAdministration administration, Brokers brokers, Instant now) {
        Set<Integer> registered = brokers.registeredBrokers().keySet();
        return administration.heartbeats(brokers.clusterId()).stream()
                .filter(beat -> beat.at().isAfter(now.minus(RECENT)) && !registered.contains(beat.brokerId()))
                .map(BrokerHeartbeat::brokerId)
                .toList();
    }
}

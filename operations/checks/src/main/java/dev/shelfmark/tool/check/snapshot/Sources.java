package dev.shelfmark.tool.check.snapshot;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.cluster.Statuses;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The catalogue and the brokers that a checker reads, for the selected partitions of one cluster.
 *
 * @param brokers null if none are configured for this cluster
 * @param copy the copy of Kafka's metadata topic that stands in for the catalogue; null if the command has a database
 */
public record Sources(
        String clusterId,
        PartitionFilter filter,
        CatalogueListing listing,
        StoreAdministration administration,
        @Nullable Brokers brokers,
        @Nullable TopicCopy copy) {

    public boolean hasDatabase() {
        return copy == null;
    }

    /** Reads the cluster's current status. */
    public ClusterStatus readStatus(Instant now) {
        // Kafka's own manager writes no heartbeats, so every broker that Kafka lists would seem to be silent.
        return Statuses.read(administration, clusterId, hasDatabase() ? brokers : null, now);
    }
}

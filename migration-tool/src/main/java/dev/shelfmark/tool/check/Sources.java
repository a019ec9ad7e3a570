package dev.shelfmark.tool.check;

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
 * What is checked, and where the facts come from.
 *
 * @param brokers null if no brokers were given, or if they belong to a different cluster
 */
public record Sources(
        String clusterId,
        PartitionFilter filter,
        CatalogueListing listing,
        StoreAdministration administration,
        @Nullable Brokers brokers,
        BucketOwnership bucketOwnership) {

    /** Reads the cluster's current status. A copy of the metadata topic has no heartbeats to compare with Kafka's brokers. */
    public ClusterStatus readStatus(Instant now) {
        return Statuses.read(administration, clusterId, listing instanceof TopicCopy ? null : brokers, now);
    }

    /** Assumes that the cluster owns only the topics that its brokers or its catalogue know about. */
    public Sources(
            String clusterId,
            PartitionFilter filter,
            CatalogueListing listing,
            StoreAdministration administration,
            @Nullable Brokers brokers) {
        this(clusterId, filter, listing, administration, brokers, BucketOwnership.KNOWN_TOPICS);
    }
}

package dev.shelfmark.tool.check.snapshot;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.StoreHandle;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.cluster.Statuses;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import java.time.Instant;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The catalogue and the brokers that a checker reads, for the selected partitions of one cluster.
 *
 * @param brokers null if none are configured for this cluster
 * @param tolerant asks those brokers for offsets if the command only reads; otherwise null
 * @param copy the copy of Kafka's metadata topic that stands in for the catalogue; null if the command reads the catalogue
 * @param outdated the store for which the copy stands in, and to which the brokers' plugins still report; null if there is none
 */
public record Sources(
        String clusterId,
        PartitionFilter filter,
        CatalogueListing listing,
        StoreAdministration administration,
        @Nullable Brokers brokers,
        @Nullable TolerantLeaders tolerant,
        @Nullable TopicCopy copy,
        @Nullable StoreHandle outdated) {

    public boolean hasDatabase() {
        return copy == null;
    }

    /** Returns the way in which this command asks for offsets; null if it has no brokers. */
    public @Nullable Leaders leaders() {
        return tolerant == null ? brokers : tolerant;
    }

    /** Whether a command that only reads has asked for one of this partition's offsets in vain. */
    public boolean isUnanswered(TopicPartition partition) {
        return tolerant != null && tolerant.isUnanswered(partition);
    }

    /** Reads the cluster's current status. */
    public ClusterStatus readStatus(Instant now) {
        // Kafka's own manager writes no heartbeats, so every broker that Kafka lists would seem to be silent.
        return Statuses.read(administration, clusterId, hasDatabase() ? brokers : null, now);
    }
}

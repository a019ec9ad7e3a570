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
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The catalogue and the brokers that a checker reads, for the selected partitions of one cluster. */
public final class Sources {

    private final String clusterId;
    private final PartitionFilter filter;
    private final CatalogueListing listing;
    private final StoreAdministration administration;
    private final @Nullable Brokers brokers;
    private final @Nullable TolerantLeaders tolerant;
    private final @Nullable TopicCopy copy;
    private final @Nullable StoreHandle outdated;

    /**
     * Creates the sources of one checker.
     *
     * @param brokers null if none are configured for this cluster
     * @param onlyReads whether the command changes nothing, so that a silent leader may cost only its own partitions
     * @param copy the copy of Kafka's metadata topic that stands in for the catalogue; null if the command reads the catalogue
     * @param outdated the store for which the copy stands in, and to which the brokers' plugins still report; null if there is none
     */
    public Sources(
            String clusterId,
            PartitionFilter filter,
            CatalogueListing listing,
            StoreAdministration administration,
            @Nullable Brokers brokers,
            boolean onlyReads,
            @Nullable TopicCopy copy,
            @Nullable StoreHandle outdated) {
        this.clusterId = clusterId;
        this.filter = filter;
        this.listing = listing;
        this.administration = administration;
        this.brokers = brokers;
        this.tolerant = brokers != null && onlyReads ? new TolerantLeaders(brokers) : null;
        this.copy = copy;
        this.outdated = outdated;
    }

    public String clusterId() {
        return clusterId;
    }

    public PartitionFilter filter() {
        return filter;
    }

    public CatalogueListing listing() {
        return listing;
    }

    public StoreAdministration administration() {
        return administration;
    }

    /** Returns the brokers, or null if none are configured for this cluster. */
    public @Nullable Brokers brokers() {
        return brokers;
    }

    /** Returns the copy of Kafka's metadata topic that stands in for the catalogue, or null. */
    public @Nullable TopicCopy copy() {
        return copy;
    }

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

    /** In a command that only reads, finds out whether a partition's leader has become {@linkplain #isUnanswered silent}. */
    public void testLeader(TopicPartition partition) {
        if (tolerant != null) {
            tolerant.ranges(Set.of(partition));
        }
    }

    /** Names the unanswered partitions among the wanted ones, with one text for each likely cause. */
    public List<String> explainUnanswered(Predicate<TopicPartition> wanted) {
        return tolerant == null ? List.of() : tolerant.explain(wanted);
    }

    /** Reads the cluster's current status. */
    public ClusterStatus readStatus(Instant now) {
        // Kafka's own manager writes no heartbeats, so every broker that Kafka lists would seem to be silent.
        return Statuses.read(administration, clusterId, hasDatabase() ? brokers : null, now);
    }

    /** Reads what the brokers' plugins report during a migration or after a rollback, while a copy stands in for the catalogue. */
    public Optional<ClusterStatus> readStatusOfPlugin(Instant now) {
        return Optional.ofNullable(outdated)
                .map(store -> Statuses.read(store.administration(), clusterId, brokers, now))
                .filter(status -> status.record().isPresent());
    }
}

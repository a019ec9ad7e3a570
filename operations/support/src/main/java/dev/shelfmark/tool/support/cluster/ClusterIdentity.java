package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.server.log.remote.storage.RemoteLogManagerConfig;

/**
 * Looks for evidence that the brokers are not the cluster that the catalogue describes, although they have its id. Topic
 * ids are random, so they tell most such clusters apart, but not a cluster from a copy of its disks.
 */
public record ClusterIdentity(CatalogueStore store, Brokers brokers) {

    /** Names no command, because every cure for a single cluster would harm one of two. */
    public static final String ADVICE =
            "Two clusters may share this id, in which case each needs a database of its own."
                    + " Check the brokers' address and the database, and see docs/guides/lifecycle.md#two-clusters-with-the-same-id";

    /** Fails if the brokers are evidently {@linkplain #whyOtherCluster another cluster}. */
    public void requireSameCluster(Instant now) {
        whyOtherCluster(now).ifPresent(why -> {
            throw CommandException.refused(why + ". " + ADVICE + ". Nothing was changed");
        });
    }

    /**
     * Returns why the brokers are evidently another cluster. It is not enough that they have none of the catalogue's
     * topics, because that is also true of a cluster that has lost its disks.
     */
    public Optional<String> whyOtherCluster(Instant now) {
        ClusterLayout layout = brokers.layout();
        Set<Uuid> topics = layout.topics().stream().map(ClusterLayout.Topic::id).collect(Collectors.toSet());
        boolean hasSegments = false;
        for (ListedPartition partition :
                store.listing().partitions(brokers.clusterId()).onUnreadable(reportedByCheck -> {})) {
            if (topics.contains(KafkaMapping.uuid(partition.key().topicId()))) {
                return Optional.empty();
            }
            hasSegments |= partition.liveSegments() > 0;
        }
        ClusterStatus status = ClusterStatus.read(store.administration(), brokers.clusterId(), now);
        boolean sharesTopic = topics.stream().map(Uuid::toString).anyMatch(importedTopicIds()::contains)
                || status.quarantines().namedPartitions().stream()
                        .anyMatch(key -> topics.contains(KafkaMapping.uuid(key.topicId())));
        return sharesTopic
                ? Optional.empty()
                : signOfSecondCluster(layout, status, hasSegments)
                        .map(sign -> "these brokers show no topic of the catalogue of cluster " + brokers.clusterId()
                                + ", and " + sign);
    }

    private Optional<String> signOfSecondCluster(ClusterLayout layout, ClusterStatus status, boolean hasSegments) {
        if (status.refusals().hasDuplicateBroker()) {
            return Optional.of("two processes claim to be the same broker");
        }
        if (status.whyHeartbeatsAreUnknown().isEmpty() && hasHeartbeatFromElsewhere(layout, status)) {
            return Optional.of(
                    "a broker that is unknown here, or runs without the plugin, has just used that catalogue");
        }
        if (hasSegments
                && layout.seesAllTopics()
                && !Coverage.allTiered(brokers).isEmpty()) {
            return Optional.of("both have tiered segments");
        }
        return layout.metadataTopic()
                .filter(topic -> topic.settings() != null && topic.allowed().contains(AclOperation.READ))
                .filter(topic -> !importedTopicIds().isEmpty())
                .flatMap(topic -> topic.hasLeaders()
                        ? whyOtherMetadataTopic()
                        : Optional.of(MetadataTopic.NAME
                                + " is not the topic that was imported, and has a partition without a leader"));
    }

    private boolean hasHeartbeatFromElsewhere(ClusterLayout layout, ClusterStatus status) {
        Set<Integer> withHeartbeat = status.runningBrokers().stream()
                .filter(beat -> beat.acknowledged() != null)
                .map(BrokerHeartbeat::brokerId)
                .collect(Collectors.toSet());
        return !layout.knownBrokers().containsAll(withHeartbeat)
                || brokers.brokerSettings(withHeartbeat).values().stream()
                        .map(settings ->
                                settings.get(RemoteLogManagerConfig.REMOTE_LOG_METADATA_MANAGER_CLASS_NAME_PROP))
                        .anyMatch(manager -> manager != null
                                && RemoteLogManagerConfig.DEFAULT_REMOTE_LOG_METADATA_MANAGER_CLASS_NAME.equals(
                                        manager.value()));
    }

    /**
     * Returns why the metadata topic must not get the cutover marker: Kafka's own manager has written to the topic, and
     * the catalogue was imported from a different one. A topic that replaces a lost one is empty, or already has the marker.
     */
    public Optional<String> whyOtherMetadataTopic() {
        Set<String> imported = importedTopicIds();
        return brokers.metadataTopic()
                .filter(topic -> !imported.isEmpty()
                        && !imported.contains(topic.id().toString())
                        && CutoverMarker.hasOnlyMetadata(brokers, topic))
                .map(topic -> MetadataTopic.NAME + " has records and no cutover marker, but the catalogue of cluster "
                        + brokers.clusterId() + " was imported from a topic with another id");
    }

    private Set<String> importedTopicIds() {
        return MarkerStatus.importedTopicIds(store.administration(), brokers.clusterId());
    }
}

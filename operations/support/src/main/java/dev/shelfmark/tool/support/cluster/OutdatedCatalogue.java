package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether the catalogue's rows of a cluster are outdated. They are before a cutover and after a rollback, because
 * brokers then write only to Kafka's metadata topic.
 */
public final class OutdatedCatalogue {
    private OutdatedCatalogue() {}

    /**
     * Returns why the rows are outdated, as a clause; empty if the metadata topic is not the source of truth.
     *
     * @param brokers the cluster's own brokers, or null if there are none
     */
    public static Optional<String> why(
            ClusterStatus status, StoreAdministration store, CatalogueListing listing, @Nullable Brokers brokers) {
        String id = status.clusterId();
        // If brokers refuse the catalogue, it may be an old backup, so we cannot trust its state.
        if (status.refusals().isCatalogueRefused()) {
            return Optional.empty();
        }
        if (status.record().isPresent()) {
            return status.state().sourceOfTruth() == ClusterState.SourceOfTruth.TOPIC
                    ? Optional.of(clause(id, StateMeaning.name(status.state())))
                    : Optional.empty();
        }
        // A marker shows that the cluster once had a catalogue, so an unregistered cluster with a marker has lost it.
        boolean hasUnmarkedTopic = brokers != null
                && brokers.layout().metadataTopic().isPresent()
                && MarkerStatus.readInAnyState(store, listing, id, brokers).kind() != MarkerStatus.Kind.FINE;
        return hasUnmarkedTopic ? Optional.of(clause(id, "not registered in this catalogue")) : Optional.empty();
    }

    private static String clause(String clusterId, String state) {
        return "Kafka's metadata topic is the source of truth of cluster " + clusterId + ", which is " + state;
    }
}

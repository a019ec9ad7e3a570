package dev.shelfmark.tool.clean;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.check.finding.Finding;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Which of the objects that the rules consider unneeded {@code clean} may delete, which depends on the cluster's state. */
sealed interface CleanScope {

    /** The state in which the cluster has to stay while objects are deleted. */
    ClusterState state();

    /** The rows by which the objects are judged. */
    CatalogueListing listing();

    /** Returns those of one partition's findings about objects that the command may act on. */
    List<Finding> select(List<Finding> ofObjects);

    /** The catalogue is the source of truth, so the rules alone decide. */
    final class Ready implements CleanScope {
        private final CatalogueListing listing;

        Ready(CatalogueListing listing) {
            this.listing = listing;
        }

        @Override
        public CatalogueListing listing() {
            return listing;
        }

        @Override
        public ClusterState state() {
            return ClusterState.READY;
        }

        @Override
        public List<Finding> select(List<Finding> ofObjects) {
            return ofObjects;
        }
    }

    /**
     * Kafka's metadata topic is the source of truth. It can lose records unnoticed, so a segment's absence from the topic
     * proves nothing, and only the objects of retired rows may go.
     */
    final class Bridged implements CleanScope {
        private final BridgedListing listing;

        Bridged(BridgedListing listing) {
            this.listing = listing;
        }

        @Override
        public CatalogueListing listing() {
            return listing;
        }

        @Override
        public ClusterState state() {
            return ClusterState.BRIDGED;
        }

        @Override
        public List<Finding> select(List<Finding> ofObjects) {
            if (ofObjects.isEmpty()) {
                return ofObjects;
            }
            Set<String> retired = listing.retired(ofObjects.get(0).place().key()).keySet().stream()
                    .map(TextualId::of)
                    .collect(Collectors.toSet());
            return ofObjects.stream()
                    .filter(finding -> retired.contains(finding.segmentId()))
                    .toList();
        }
    }
}

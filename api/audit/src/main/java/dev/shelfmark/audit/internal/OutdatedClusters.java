package dev.shelfmark.audit.internal;

import dev.shelfmark.audit.AuditException;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import java.util.List;
import java.util.stream.Collectors;

/** The selected clusters for which the catalogue is not the source of truth, so that it cannot give a current answer. */
record OutdatedClusters(List<ClusterRecord> clusters) {

    static final OutdatedClusters NONE = new OutdatedClusters(List.of());

    static OutdatedClusters among(List<ClusterRecord> selected) {
        return new OutdatedClusters(selected.stream()
                .filter(cluster -> cluster.state().sourceOfTruth() != SourceOfTruth.CATALOGUE)
                .toList());
    }

    boolean contains(String clusterId) {
        return clusters.stream().anyMatch(cluster -> cluster.clusterId().equals(clusterId));
    }

    void requireNone() {
        if (!clusters.isEmpty()) {
            throw new AuditException(
                    AuditException.Kind.OUTDATED,
                    clusters.stream().map(OutdatedClusters::why).collect(Collectors.joining("; "))
                            + ". To ask about another cluster, name it with Filter.cluster. To read the old rows anyway,"
                            + " use Catalogue.allowingOutdated",
                    null);
        }
    }

    private static String why(ClusterRecord cluster) {
        return "the rows of cluster " + cluster.clusterId() + " may be out of date, because "
                + (cluster.state().sourceOfTruth() == SourceOfTruth.TOPIC
                        ? "Kafka's metadata topic is its source of truth"
                        : "it is paused for a recovery or a move, or was replaced");
    }
}

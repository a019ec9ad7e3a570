package dev.shelfmark.store.cluster;

import java.util.List;
import java.util.Set;

/**
 * The identity of a cluster's catalogue and each broker's progress on it.
 *
 * @param catalogueId a random id in Kafka's textual form. A restored backup has the id of the original
 * @param replaces the ids of the catalogues that an operator has accepted this one as a replacement for
 * @param brokers each broker's progress, by broker id
 */
public record CatalogueProgress(String catalogueId, Set<String> replaces, List<BrokerProgress> brokers) {

    public CatalogueProgress {
        if (catalogueId.isEmpty()) {
            throw new IllegalArgumentException("catalogueId is empty");
        }
        replaces = Set.copyOf(replaces);
        brokers = List.copyOf(brokers);
    }

    /** Returns a broker's progress. If it has no record, its counter is 0, and it has neither notice nor presence. */
    public BrokerProgress broker(int brokerId) {
        return brokers.stream()
                .filter(broker -> broker.brokerId() == brokerId)
                .findFirst()
                .orElse(new BrokerProgress(brokerId, 0, BrokerProgress.Regression.NONE));
    }
}

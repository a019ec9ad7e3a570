package dev.shelfmark.audit.internal;

import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.cluster.ClusterState;
import java.util.Set;
import java.util.stream.Stream;

/** Collects the reasons why a cluster's rows may differ from what its brokers have uploaded and deleted. */
final class Warnings {

    private Warnings() {}

    static Stream<String> of(ClusterStatus status, CatalogueListing listing, Filter filter) {
        String id = status.clusterId();
        Stream<String> ofCopy = status.state().sourceOfTruth() == ClusterState.SourceOfTruth.TOPIC
                ? Stream.of("Kafka's metadata topic is the source of truth of cluster " + id
                        + ", so the catalogue has only a copy, which may be old or incomplete.")
                : Stream.empty();
        Conditions conditions = new Conditions(filter, Set.of());
        Stream<String> ofProblems =
                status.whyRowsMayBeMissing(listing, (key, topic) -> mayBeSelected(key, topic, conditions)).stream()
                        .map(problem -> "Rows of cluster " + id + " may be missing, because " + problem.text() + ". "
                                + problem.advice());
        return Stream.concat(ofCopy, ofProblems);
    }

    /** If the topic's name is unknown, we assume that it matches. */
    private static boolean mayBeSelected(PartitionKey key, String topic, Conditions conditions) {
        return conditions.selectsNumber(key)
                && conditions
                        .topics()
                        .map(topics -> topic.isEmpty() || topics.matches(key.topicId(), topic))
                        .orElse(true);
    }
}

package dev.shelfmark.audit.internal;

import dev.shelfmark.audit.AuditException;
import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.cluster.ClusterState;
import java.util.List;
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

    /** Fails if there is a warning, because an old or empty answer would look like a current one. */
    static void requireNone(List<String> warnings) {
        if (!warnings.isEmpty()) {
            throw new AuditException(
                    AuditException.Kind.OUTDATED,
                    String.join(" ", warnings) + " To ask about another cluster or partition, name it in the Filter."
                            + " To read the rows as they are, use Catalogue.allowingOutdated",
                    null);
        }
    }
}

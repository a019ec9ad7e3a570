package dev.shelfmark.audit.internal;

import dev.shelfmark.audit.Filter;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.Refusal;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** Collects the reasons why a cluster's rows may differ from what its brokers have uploaded and deleted. */
record Warnings(CatalogueStore store, ClusterRecord cluster, Filter filter, Instant now) {

    Stream<String> all() {
        return Stream.concat(ofState().stream(), ofBrokers()).distinct();
    }

    private Optional<String> ofState() {
        String id = cluster.clusterId();
        return switch (cluster.state().sourceOfTruth()) {
            case CATALOGUE -> Optional.empty();
            case TOPIC ->
                Optional.of("Kafka's metadata topic is the source of truth of cluster " + id
                        + ", so the catalogue has only a copy, which may be old or incomplete.");
            case NOWHERE -> Optional.of("Cluster " + id + " is being restored, so its rows may be incomplete.");
        };
    }

    private Stream<String> ofBrokers() {
        Optional<CoordinationState> coordination;
        try {
            coordination = store.coordination(cluster.clusterId());
        } catch (StoreException.Corrupt e) {
            return Stream.of(mayLackRows("the brokers' status cannot be read: " + e.getMessage()));
        }
        return coordination.stream()
                .flatMap(state -> Stream.of(refusals(state), quarantines(state), unlistedQuarantines(state)))
                .flatMap(Function.identity())
                .map(this::mayLackRows);
    }

    private String mayLackRows(String why) {
        return "Rows of cluster " + cluster.clusterId() + " may be missing, because " + why
                + ". Run 'shelfmark check'.";
    }

    /**
     * Returns the brokers' current refusals. A refusal in a process's registration counts only if it blames the
     * catalogue and names the current catalogue id, because a recovery replaces the id.
     */
    private Stream<String> refusals(CoordinationState state) {
        Instant storeTime = now.plus(store.clockOffset());
        Stream<Refusal> pauses = state.statuses().values().stream().flatMap(status -> status.pausedBecause().stream());
        Stream<Refusal> ofProcesses = state.brokers().stream()
                .flatMap(broker -> broker.registration().refusedBecause().stream())
                .filter(notice -> notice.isCurrent(storeTime))
                .map(ProcessRefusal::refusal)
                .filter(refusal -> refusal.kind().blamesCatalogue()
                        && refusal.catalogueId().equals(state.catalogueId()));
        return Stream.concat(pauses, ofProcesses).map(refusal -> "brokers refuse the catalogue: " + refusal.reason());
    }

    private Stream<String> quarantines(CoordinationState state) {
        Conditions conditions = new Conditions(filter, Set.of());
        return state.quarantines().stream()
                .filter(partition -> mayBeSelected(partition, conditions))
                .filter(partition -> !partition.quarantine().endsAt(version(partition.key())))
                .map(partition -> name(partition) + " is quarantined ("
                        + partition.quarantine().describe() + ")");
    }

    /**
     * Whether the filter may select a quarantined partition. If the topic's name is unknown, we assume that it matches.
     */
    private static boolean mayBeSelected(QuarantinedPartition partition, Conditions conditions) {
        String name = partition.topicName();
        return conditions.selectsNumber(partition.key())
                && conditions
                        .topics()
                        .map(topics ->
                                name.isEmpty() || topics.matches(partition.key().topicId(), name))
                        .orElse(true);
    }

    private long version(PartitionKey key) {
        try {
            return store.listing().summary(key).version();
        } catch (StoreException.Corrupt | StoreException.PartialCommit unreadable) {
            // No quarantine ends at version 0, so the partition is reported as quarantined.
            return 0;
        }
    }

    private static String name(QuarantinedPartition partition) {
        PartitionKey key = partition.key();
        String topic = partition.topicName().isEmpty() ? TextualId.of(key.topicId()) : partition.topicName();
        return topic + "-" + key.partition();
    }

    private static Stream<String> unlistedQuarantines(CoordinationState state) {
        return state.unlistedQuarantines() == 0
                ? Stream.empty()
                : Stream.of("brokers have quarantined more partitions than they can list");
    }
}

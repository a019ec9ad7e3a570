package dev.shelfmark.store.cluster;

import java.time.Instant;
import java.util.Objects;

/**
 * The record that registers a Kafka cluster and holds its state. Brokers treat a missing record as an error, rather
 * than as an empty catalogue.
 *
 * @param clusterId Kafka's cluster id
 * @param state what the catalogue may be used for
 * @param revision starts at 1 and rises by one with each change of this record. A broker that sees a new revision drops
 *     its cache
 * @param changedAt when the record last changed, by the clock of whoever changed it
 * @param changedBy the self-reported name of the person or tool that changed it
 * @param note why it was changed, for display only; may be empty
 * @param condition what else is known about the catalogue
 */
public record ClusterRecord(
        String clusterId,
        ClusterState state,
        long revision,
        Instant changedAt,
        String changedBy,
        String note,
        CatalogueCondition condition) {

    public ClusterRecord {
        Objects.requireNonNull(state, "state");
        Objects.requireNonNull(changedAt, "changedAt");
        Objects.requireNonNull(condition, "condition");
        if (clusterId.isEmpty()) {
            throw new IllegalArgumentException("clusterId is empty");
        }
        if (revision < 1) {
            throw new IllegalArgumentException("revision " + revision + " is below 1");
        }
    }

    /** Creates the record of a catalogue in {@linkplain CatalogueCondition#ORDINARY ordinary} condition. */
    public ClusterRecord(
            String clusterId, ClusterState state, long revision, Instant changedAt, String changedBy, String note) {
        this(clusterId, state, revision, changedAt, changedBy, note, CatalogueCondition.ORDINARY);
    }

    /** Whether the cluster was registered as ready without an import: see {@link CatalogueCondition#REGISTERED_AS_NEW}. */
    public boolean registeredAsNew() {
        return condition == CatalogueCondition.REGISTERED_AS_NEW;
    }

    /** Whether a rollback of this ready cluster has begun, but has not paused writes yet. */
    public boolean preparingRollback() {
        return condition == CatalogueCondition.PREPARING_ROLLBACK;
    }

    /**
     * Whether Kafka's metadata topic is the source of truth, or a rollback to that topic has begun. Brokers then hold
     * the short lease, because the source of truth may change.
     */
    public boolean migrating() {
        return state.sourceOfTruth() == ClusterState.SourceOfTruth.TOPIC || state.draining() || preparingRollback();
    }
}

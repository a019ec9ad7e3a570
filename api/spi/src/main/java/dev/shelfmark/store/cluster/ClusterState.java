package dev.shelfmark.store.cluster;

/**
 * The state of a cluster: whether the catalogue or Kafka's metadata topic is the source of truth, and whether a cutover
 * or rollback is under way.
 *
 * <p>Brokers follow {@link #sourceOfTruth}.
 *
 * <pre>
 *           cutover                             rollback
 * IMPORTING ──────▶ DRAINING_TO_READY ──▶ READY ──────▶ DRAINING_TO_BRIDGED ──▶ BRIDGED
 *     ◀──── given up ───┘                   ◀──── given up ───┘
 *
 * BRIDGED ── migrate ──▶ IMPORTING      (also, through RECOVERING, a READY that 'init' set by mistake)
 * any state ── state set, or a recovery ──▶ RECOVERING ──▶ READY, or IMPORTING
 * </pre>
 */
public enum ClusterState {
    /** The metadata topic is being imported. The catalogue is incomplete. */
    IMPORTING(SourceOfTruth.TOPIC),
    /** A cutover is under way: the last writes are being imported. Reads use the topic; writes wait. */
    DRAINING_TO_READY(SourceOfTruth.TOPIC),
    /** The catalogue is the source of truth. */
    READY(SourceOfTruth.CATALOGUE),
    /** A rollback is under way: the last writes are being exported. Reads use the catalogue; writes wait. */
    DRAINING_TO_BRIDGED(SourceOfTruth.CATALOGUE),
    /** The topic is the source of truth again. The catalogue stays as it was at the rollback. */
    BRIDGED(SourceOfTruth.TOPIC),
    /** Tiered storage is paused for a recovery or a move, and the catalogue may lack rows. Brokers refuse all calls. */
    RECOVERING(SourceOfTruth.NEITHER);

    private final SourceOfTruth sourceOfTruth;

    ClusterState(SourceOfTruth sourceOfTruth) {
        this.sourceOfTruth = sourceOfTruth;
    }

    /** Returns where every acknowledged change can be found in this state. */
    public SourceOfTruth sourceOfTruth() {
        return sourceOfTruth;
    }

    /** Whether the source of truth is about to change. In such a state, brokers start no new writes. */
    public boolean draining() {
        return this == DRAINING_TO_READY || this == DRAINING_TO_BRIDGED;
    }

    /** Where brokers read from and, unless the cluster is draining, write to. */
    public enum SourceOfTruth {
        /** Kafka's metadata topic, {@code __remote_log_metadata}. */
        TOPIC,
        /** The catalogue. */
        CATALOGUE,
        /** Neither side can be trusted, so brokers must not answer. */
        NEITHER
    }
}

package dev.shelfmark.tool.check.finding;

/**
 * The rule that produced a finding. The cause determines the severity, and what {@code repair} and {@code clean} may
 * do. A partition's findings are repaired in the order of these constants.
 *
 * <p>Operators only see a finding's {@link FindingType} and its detail, so each detail must make sense without the
 * cause.
 */
public enum FindingCause {
    /** The cluster is recovering or not registered, or a broker has refused the catalogue. */
    CLUSTER_PAUSED(FindingType.CLUSTER_PAUSED, Severity.ERROR, Remedy.RECOVER),
    /** Like {@link #CLUSTER_PAUSED}, but {@code repair} refuses, and the finding's advice says how to go on. */
    UNFINISHED_RESTORE(FindingType.CLUSTER_PAUSED, Severity.ERROR, Remedy.RECOVER),
    FOREIGN_BROKER(FindingType.FOREIGN_BROKER, Severity.ERROR, Remedy.BY_HAND),
    /**
     * A broker, or another process with its id, has paused tiered storage, or the cluster's state or a read-only database keeps it paused. A
     * process that was refused is still reported for up to five minutes after it has stopped.
     */
    PAUSED_BROKER(FindingType.BROKER_NOT_TIERING, Severity.ERROR, Remedy.BY_HAND),
    /** A broker has stopped writing heartbeats, although it has not shut down. */
    SILENT_BROKER(FindingType.BROKER_NOT_TIERING, Severity.ERROR, Remedy.BY_HAND),
    /**
     * Nothing keeps Kafka's own manager from using the outdated metadata topic. A broker that starts with its old
     * settings would delete tiered data.
     */
    MISSING_CUTOVER_MARKER(FindingType.SAFEGUARD_OFF, Severity.ERROR, Remedy.REPAIR),
    /** The metadata topic's retention will delete the marker. */
    EXPIRING_CUTOVER_MARKER(FindingType.SAFEGUARD_OFF, Severity.WARNING, Remedy.BY_HAND),
    /**
     * A broker cannot write its journal or its checkpoint. If it stops and the database then loses commits, the broker
     * cannot replay them.
     */
    UNPROTECTED_BROKER(FindingType.SAFEGUARD_OFF, Severity.ERROR, Remedy.BY_HAND),
    /** A broker reports that another safeguard is off, for example because it cannot read Kafka's log directories. */
    DEGRADED_BROKER(FindingType.SAFEGUARD_OFF, Severity.WARNING, Remedy.BY_HAND),
    UNFINISHED_ROLLBACK(FindingType.UNFINISHED_ROLLBACK, Severity.WARNING, Remedy.BY_HAND),
    QUARANTINED(FindingType.QUARANTINED, Severity.ERROR, Remedy.RECOVER),
    /** The row cannot be read, so brokers cannot answer requests for its partition. */
    UNREADABLE_ROW(FindingType.DAMAGED_ROW, Severity.LOSS, Remedy.REWRITE),
    /**
     * The partition summary is missing, or does not match the rows. Brokers refuse the partition, or miss a segment.
     */
    SUMMARY_MISMATCH(FindingType.OUTDATED_ROWS, Severity.ERROR, Remedy.RECOVER),
    /** A segment ends above the highest offset that is recorded for its leader epoch, so brokers upload it again. */
    HIGHEST_OFFSET_TOO_LOW(FindingType.INCOMPLETE_ROW, Severity.WARNING, Remedy.REPAIR),
    /** The bucket has a complete segment of the log, but its row is missing, unfinished or retired. */
    MISSING_ROW(FindingType.OUTDATED_ROWS, Severity.ERROR, Remedy.RECOVER),
    /** The row lacks the storage plugin's custom metadata. */
    MISSING_CUSTOM_METADATA(FindingType.INCOMPLETE_ROW, Severity.WARNING, Remedy.REPAIR),
    /** A finished segment lies below the log start offset while tiered storage is paused. Only a broker deletes it. */
    EXPIRED_ROW(FindingType.OUTDATED_ROWS, Severity.WARNING, Remedy.BY_HAND),
    /** At least one object of a finished segment is missing from the bucket. */
    ROW_WITHOUT_OBJECT(FindingType.MISSING_OBJECT, Severity.LOSS, Remedy.RETIRE),
    /**
     * An object is truncated, malformed, archived or stored under a different prefix, and no other segment has its
     * records. Consumers get stuck, or skip records without an error.
     */
    DAMAGED_OBJECT(FindingType.DAMAGED_SEGMENT, Severity.LOSS, Remedy.BY_HAND),
    /** A finished segment is older than the partition's log. Retiring it also needs {@code --include EARLIER_LOG}. */
    EARLIER_LOG(FindingType.EARLIER_LOG, Severity.LOSS, Remedy.RETIRE),
    /**
     * A finished segment holds records that are not in the brokers' log. Once its row is retired, brokers neither read
     * nor delete the objects.
     */
    ROW_OUTSIDE_LOG(FindingType.OUTSIDE_LOG, Severity.LOSS, Remedy.RETIRE),
    /** Like {@link #ROW_OUTSIDE_LOG}, but the segment has no live row, so only its objects remain. */
    OUTSIDE_LOG(FindingType.OUTSIDE_LOG, Severity.LOSS, Remedy.CLEAN_IF_NAMED),
    /** Like {@link #ROW_OUTSIDE_LOG} after an unclean election, once new records have taken the segment's offsets. */
    ABANDONED_ROW(FindingType.OUTSIDE_LOG, Severity.WARNING, Remedy.RETIRE),
    /** Like {@link #ABANDONED_ROW}, but the segment has no live row, so only its objects remain. */
    ABANDONED_OBJECTS(FindingType.OUTSIDE_LOG, Severity.WARNING, Remedy.CLEAN_IF_NAMED),
    ONLY_LOCAL(FindingType.ONLY_LOCAL, Severity.LOSS, Remedy.BY_HAND),
    GAP(FindingType.GAP, Severity.LOSS, Remedy.BY_HAND),
    /** A gap between two segments, which the plugin takes consumers past. */
    INNER_GAP(FindingType.GAP, Severity.LOSS, Remedy.BY_HAND),
    /** The records fail their CRC, or do not match the size, offsets or leader epochs in their row. */
    DAMAGED_RECORDS(FindingType.DAMAGED_SEGMENT, Severity.LOSS, Remedy.BY_HAND),
    /**
     * The storage plugin cannot find the object. A check with {@code --bucket} shows whether the row can be retired.
     */
    SEGMENT_NOT_FOUND(FindingType.MISSING_OBJECT, Severity.LOSS, Remedy.BY_HAND),
    SEGMENT_NOT_DECRYPTED(FindingType.SEGMENT_NOT_DECRYPTED, Severity.LOSS, Remedy.BY_HAND),
    /** An index does not match the records. Consumers may skip records, or see aborted ones. */
    DAMAGED_INDEX(FindingType.DAMAGED_SEGMENT, Severity.ERROR, Remedy.BY_HAND),
    /**
     * The segment is unreadable during a recovery that runs without brokers, so a restored cluster would lack its
     * records.
     */
    UNRECOVERED_SEGMENT(FindingType.DAMAGED_SEGMENT, Severity.LOSS, Remedy.BY_HAND),
    /** The objects are unreadable and have no live row, but they may be the last copy of their records. */
    UNREADABLE_SEGMENT(FindingType.DAMAGED_SEGMENT, Severity.WARNING, Remedy.CLEAN_IF_NAMED),
    /** The row and its objects describe different segments, or the objects are a damaged duplicate. */
    CONTRADICTION(FindingType.DAMAGED_ROW, Severity.ERROR, Remedy.REWRITE),
    /** The row's leader epochs lie outside its offsets, or are out of order. Some lookups fail. */
    EPOCHS_OUTSIDE_SEGMENT(FindingType.DAMAGED_ROW, Severity.ERROR, Remedy.REWRITE),
    /** Consumers cannot read the earlier records, and unless the plugin holds the leader back, Kafka deletes them. */
    LATE_LEADER(FindingType.LATE_REPLICA, Severity.LOSS, Remedy.BY_HAND),
    LATE_FOLLOWER(FindingType.LATE_REPLICA, Severity.ERROR, Remedy.BY_HAND),
    UNFINISHED_CURE(FindingType.UNFINISHED_CURE, Severity.WARNING, Remedy.BY_HAND),
    UNREADABLE_TOPIC(FindingType.UNREADABLE_TOPIC, Severity.LOSS, Remedy.BY_HAND),
    DELETED_LOG_START(FindingType.UNREADABLE_TOPIC, Severity.LOSS, Remedy.BY_HAND),
    EXPIRED_TOO_EARLY(FindingType.EXPIRED_TOO_EARLY, Severity.LOSS, Remedy.BY_HAND),
    READ_TIMEOUT(FindingType.READ_TIMEOUT, Severity.ERROR, Remedy.BY_HAND),
    UPLOADS_NOT_IN_BUCKET(FindingType.UPLOADS_NOT_IN_BUCKET, Severity.ERROR, Remedy.BY_HAND),
    STALLED_UPLOAD(FindingType.STALLED_UPLOAD, Severity.ERROR, Remedy.BY_HAND),
    STALLED_DELETION(FindingType.STALLED_DELETION, Severity.ERROR, Remedy.BY_HAND),
    UPLOADS_BEHIND(FindingType.UPLOADS_BEHIND, Severity.WARNING, Remedy.BY_HAND),
    OVERDUE_RETENTION(FindingType.OVERDUE_RETENTION, Severity.WARNING, Remedy.BY_HAND),
    EMPTY_CLEANUP_POLICY(FindingType.EMPTY_CLEANUP_POLICY, Severity.ERROR, Remedy.BY_HAND),
    /** The segment's topic was deleted, or lost with the brokers' disks. */
    DELETED_TOPIC(FindingType.LEFTOVER_SEGMENT, Severity.WARNING, Remedy.RETIRE),
    /** The topic's tiering was turned off. */
    TIERING_OFF(FindingType.LEFTOVER_SEGMENT, Severity.WARNING, Remedy.RETIRE),
    /** Like {@link #TIERING_OFF}, but the deletion has only just begun, and has left the highest offsets standing. */
    DELETING_WITH_OFFSETS(FindingType.LEFTOVER_SEGMENT, Severity.WARNING, Remedy.RETIRE),
    /** Like {@link #TIERING_OFF}, but the row is unfinished, and a recovery has found that it has no objects. */
    DELETED_WITH_TIERING(FindingType.LEFTOVER_SEGMENT, Severity.WARNING, Remedy.RECOVER),
    /** The topic's tiering is off, but the partition summary still has the highest offsets of records on disk. */
    STALE_OFFSETS(FindingType.STALE_OFFSETS, Severity.WARNING, Remedy.REPAIR),
    /** An upload began longer ago than {@code --age}, and never finished. */
    DANGLING_COPY(FindingType.INCOMPLETE_ROW, Severity.WARNING, Remedy.REPAIR),
    /**
     * A deletion began longer ago than {@code --age}, and never finished. Look for failed deletions in the leader's
     * log.
     */
    DANGLING_DELETE(FindingType.INCOMPLETE_ROW, Severity.WARNING, Remedy.REPAIR),
    ORPHAN(FindingType.ORPHAN, Severity.WARNING, Remedy.CLEAN),
    POSSIBLE_LAST_COPY(FindingType.POSSIBLE_LAST_COPY, Severity.WARNING, Remedy.CLEAN_IF_NAMED),
    UNDELETED_SEGMENT(FindingType.UNDELETED_SEGMENT, Severity.WARNING, Remedy.CLEAN_IF_NAMED),
    OBJECT_OF_UNKNOWN_TOPIC(FindingType.OBJECT_OF_UNKNOWN_TOPIC, Severity.WARNING, Remedy.CLEAN_IF_NAMED),
    PURGE_BACKLOG(FindingType.PURGE_BACKLOG, Severity.WARNING, Remedy.BY_HAND),
    /** A replica may be late, which matters to no other kind of finding. */
    REPLICA_NOT_EXAMINED(FindingType.NOT_EXAMINED, Severity.WARNING, Remedy.BY_HAND),
    /** A segment, a partition, a topic, the cutover marker or the sizes of objects could not be examined. */
    NOT_EXAMINED(FindingType.NOT_EXAMINED, Severity.WARNING, Remedy.BY_HAND);

    /** How bad a finding is. */
    public enum Severity {
        /** Records cannot be read, and may be gone. A recovery cannot finish until an operator accepts the loss. */
        LOSS,
        /** Brokers do not work as they should. */
        ERROR,
        /** The repair can wait. */
        WARNING
    }

    /** Which command repairs a finding, and in which state of the cluster. */
    public enum Remedy {
        /** The rows can be changed while the brokers keep working. */
        REPAIR("shelfmark repair"),
        /**
         * The catalogue has lost changes. Rows are repaired only while the partition is locked or tiered storage is
         * paused.
         */
        RECOVER("shelfmark repair"),
        /**
         * At the operator's request, a recovery retires the incorrect rows, and then rebuilds them from their objects.
         */
        REWRITE("shelfmark repair --rewrite"),
        /**
         * Finished rows are retired, so that their records can no longer be read. The operator must name each topic.
         */
        RETIRE("shelfmark repair --retire TOPIC"),
        /** The objects are deleted, provided that every cluster is ready or bridged. */
        CLEAN("shelfmark clean"),
        /** Objects are deleted, but only if the operator names the finding's kind with {@code --include}. */
        CLEAN_IF_NAMED("shelfmark clean --include KIND"),
        /** No command repairs the finding, so the operator has to follow its advice. */
        BY_HAND("");

        private final String command;

        Remedy(String command) {
            this.command = command;
        }
    }

    private final FindingType kind;
    private final Severity severity;
    private final Remedy remedy;

    FindingCause(FindingType kind, Severity severity, Remedy remedy) {
        this.kind = kind;
        this.severity = severity;
        this.remedy = remedy;
    }

    public FindingType kind() {
        return kind;
    }

    public Severity severity() {
        return severity;
    }

    /** Whether the repair withdraws the partition's highest offsets, because its topic's tiering is off. */
    public boolean withdrawsOffsets() {
        return this == TIERING_OFF || this == DELETED_WITH_TIERING || this == STALE_OFFSETS;
    }

    public Remedy remedy() {
        return remedy;
    }

    /** The command to run next for a finding with this cause; empty if there is none. */
    public String command() {
        return switch (this) {
            case UNFINISHED_RESTORE -> "";
            // Giving the records up ends the finding, but should only follow once they are safe.
            case EARLIER_LOG -> "shelfmark restore topic --topic TOPIC --to TOPIC-restored --broker-config FILE";
            default -> remedy.command.replace("KIND", kind.name());
        };
    }
}

package dev.shelfmark.tool.check;

/**
 * The rule that produced a finding. The cause determines the severity, and what {@code repair} and {@code clean} may do.
 * A partition's findings are repaired in this order.
 *
 * <p>Operators only see a finding's {@link FindingType} and its detail, so each detail must make sense without the
 * cause. However, scripts see these names in the JSON and CSV field {@code cause}, so they must not change.
 */
public enum FindingCause {
    /** A broker has seen more than the catalogue holds now, or cannot read another broker's coordination state. */
    REFUSED_BY_BROKER(FindingType.CLOSED, Severity.ERROR, Remedy.RECOVER),
    /** The cluster is restoring, or is not registered. */
    CLOSED(FindingType.CLOSED, Severity.ERROR, Remedy.RECOVER),
    FOREIGN_BROKER(FindingType.FOREIGN_BROKER, Severity.ERROR, Remedy.BY_HAND),
    /**
     * The broker, or another process with its id, has paused tiered storage. A refused process is reported for up to
     * five minutes after it has stopped.
     */
    CLOSED_BROKER(FindingType.BROKER_NOT_TIERING, Severity.ERROR, Remedy.BY_HAND),
    /** The broker has not shut down, but writes no heartbeats. */
    SILENT_BROKER(FindingType.BROKER_NOT_TIERING, Severity.ERROR, Remedy.BY_HAND),
    /**
     * Nothing keeps Kafka's own manager from using the outdated metadata topic. A broker that starts with its old
     * settings would delete tiered data.
     */
    MISSING_CUTOVER_MARKER(FindingType.SAFEGUARD_OFF, Severity.ERROR, Remedy.REPAIR),
    /**
     * A broker cannot write its journal or its checkpoint. If it stops and the database then loses commits, the broker
     * cannot replay them.
     */
    UNPROTECTED_BROKER(FindingType.SAFEGUARD_OFF, Severity.ERROR, Remedy.BY_HAND),
    /** A broker reports that another safeguard is off, for example because it cannot read Kafka's log directories. */
    DEGRADED_BROKER(FindingType.SAFEGUARD_OFF, Severity.WARNING, Remedy.BY_HAND),
    UNFINISHED_ROLLBACK(FindingType.UNFINISHED_ROLLBACK, Severity.WARNING, Remedy.BY_HAND),
    QUARANTINED(FindingType.QUARANTINED, Severity.ERROR, Remedy.RECOVER),
    /** The row cannot be read, so brokers do not answer for its partition. */
    UNREADABLE_ROW(FindingType.DAMAGED_ROW, Severity.LOSS, Remedy.REWRITE),
    /**
     * The partition summary is missing, or does not match the rows. Brokers refuse the partition, or miss a segment.
     */
    HEAD_MISMATCH(FindingType.OUTDATED_ROWS, Severity.ERROR, Remedy.RECOVER),
    /** A segment ends above the highest offset that is recorded for its leader epoch, so brokers upload it again. */
    HIGHEST_OFFSET_TOO_LOW(FindingType.INCOMPLETE_ROW, Severity.WARNING, Remedy.REPAIR),
    /** The bucket has a complete segment of the log, but its row is missing, unfinished or retired. */
    MISSING_ROW(FindingType.OUTDATED_ROWS, Severity.ERROR, Remedy.RECOVER),
    /** The row lacks the storage plugin's custom metadata. */
    MISSING_CUSTOM_METADATA(FindingType.INCOMPLETE_ROW, Severity.WARNING, Remedy.REPAIR),
    /**
     * A segment lies below the log start offset. Kafka would count it towards retention.bytes, and delete others in
     * its place.
     */
    EXPIRED_ROW(FindingType.OUTDATED_ROWS, Severity.WARNING, Remedy.RECOVER),
    /** The bucket does not have the object. */
    ROW_WITHOUT_OBJECT(FindingType.MISSING_OBJECT, Severity.LOSS, Remedy.RETIRE),
    /**
     * An object is cut short, malformed, archived or below another prefix, and no other segment has its records.
     * Consumers get stuck, or skip records without an error.
     */
    DAMAGED_OBJECT(FindingType.DAMAGED_SEGMENT, Severity.LOSS, Remedy.BY_HAND),
    /** The segment has a finished row. Once that is retired, brokers neither read nor delete the objects. */
    ROW_OUTSIDE_LOG(FindingType.OUTSIDE_LOG, Severity.LOSS, Remedy.RETIRE),
    /** The segment has objects, and no live row. */
    OUTSIDE_LOG(FindingType.OUTSIDE_LOG, Severity.LOSS, Remedy.CLEAN_IF_NAMED),
    /**
     * The first or the last tiered offsets are missing. At the next leader change Kafka may give them up permanently.
     */
    NOT_COVERED(FindingType.GAP, Severity.LOSS, Remedy.BY_HAND),
    ONLY_LOCAL(FindingType.ONLY_LOCAL, Severity.LOSS, Remedy.BY_HAND),
    /** Offsets between two segments are missing. Consumers skip ahead there, or start over again and again. */
    GAP(FindingType.GAP, Severity.LOSS, Remedy.BY_HAND),
    /** The records fail their CRC, or do not have the size, offsets or leader epochs of their row. */
    DAMAGED_RECORDS(FindingType.DAMAGED_SEGMENT, Severity.LOSS, Remedy.BY_HAND),
    /**
     * The storage plugin does not find the object. 'shelfmark check' with the bucket tells whether the row can be
     * retired.
     */
    SEGMENT_NOT_FOUND(FindingType.MISSING_OBJECT, Severity.LOSS, Remedy.BY_HAND),
    SEGMENT_NOT_DECRYPTED(FindingType.SEGMENT_NOT_DECRYPTED, Severity.LOSS, Remedy.BY_HAND),
    /** An index does not match the records. Consumers may skip records, or see aborted ones. */
    DAMAGED_INDEX(FindingType.DAMAGED_SEGMENT, Severity.ERROR, Remedy.BY_HAND),
    /**
     * Reading a segment failed, for example with a timeout, an archived object or an unknown key. The segment may be
     * intact.
     */
    SEGMENT_NOT_READ(FindingType.NOT_EXAMINED, Severity.WARNING, Remedy.BY_HAND),
    /** A recovery without brokers cannot read the segment, so a restored cluster would lack its records. */
    UNRECOVERED_SEGMENT(FindingType.DAMAGED_SEGMENT, Severity.LOSS, Remedy.BY_HAND),
    /** The objects have no live row, and may be the last copy of their records. */
    UNREADABLE_SEGMENT(FindingType.DAMAGED_SEGMENT, Severity.WARNING, Remedy.CLEAN_IF_NAMED),
    /** The row and its objects describe different segments, or the objects are a damaged duplicate. */
    CONTRADICTION(FindingType.DAMAGED_ROW, Severity.ERROR, Remedy.REWRITE),
    /** The row's leader epochs lie outside its offsets, or are out of order. Some lookups fail. */
    EPOCHS_OUTSIDE_SEGMENT(FindingType.DAMAGED_ROW, Severity.ERROR, Remedy.REWRITE),
    STALLED_UPLOAD(FindingType.STALLED_UPLOAD, Severity.ERROR, Remedy.BY_HAND),
    STALLED_DELETION(FindingType.STALLED_DELETION, Severity.ERROR, Remedy.BY_HAND),
    EMPTY_CLEANUP_POLICY(FindingType.EMPTY_CLEANUP_POLICY, Severity.ERROR, Remedy.BY_HAND),
    /** The segment's topic was deleted. */
    DELETED_TOPIC(FindingType.LEFTOVER_SEGMENT, Severity.WARNING, Remedy.RETIRE),
    /** The topic's tiering was turned off. */
    TIERING_OFF(FindingType.LEFTOVER_SEGMENT, Severity.WARNING, Remedy.RETIRE),
    /** An upload began long ago, and never ended. */
    DANGLING_COPY(FindingType.INCOMPLETE_ROW, Severity.WARNING, Remedy.REPAIR),
    /** A deletion began long ago, and never ended. Look for failed deletions in the leader's log. */
    DANGLING_DELETE(FindingType.INCOMPLETE_ROW, Severity.WARNING, Remedy.REPAIR),
    ORPHAN(FindingType.ORPHAN, Severity.WARNING, Remedy.CLEAN),
    UNDELETED_SEGMENT(FindingType.UNDELETED_SEGMENT, Severity.WARNING, Remedy.CLEAN_IF_NAMED),
    OBJECT_OF_UNKNOWN_TOPIC(FindingType.OBJECT_OF_UNKNOWN_TOPIC, Severity.WARNING, Remedy.CLEAN_IF_NAMED),
    PURGE_BACKLOG(FindingType.PURGE_BACKLOG, Severity.WARNING, Remedy.BY_HAND),
    /** A partition, a topic, the cutover marker or the sizes of objects could not be examined. */
    NOT_EXAMINED(FindingType.NOT_EXAMINED, Severity.WARNING, Remedy.BY_HAND);

    /** How bad a finding is. */
    public enum Severity {
        /** Records cannot be read, and may be gone. A recovery ends only if an operator accepts the loss. */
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
        /** The catalogue has lost something. Rows are changed only while they are locked for repair. */
        RECOVER("shelfmark repair"),
        /** If the operator asks for it, wrong rows are retired in a recovery, which then finds them missing. */
        REWRITE("shelfmark repair --rewrite"),
        /** Finished rows are retired, which gives up their records, but only for topics that the operator names. */
        RETIRE("shelfmark repair --retire TOPIC"),
        /** The objects are deleted, provided that every cluster is ready. */
        CLEAN("shelfmark clean"),
        /** Objects are deleted, but only if the operator names the kind. */
        CLEAN_IF_NAMED("shelfmark clean --include KIND"),
        /** The advice says what to do. */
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

    public Remedy remedy() {
        return remedy;
    }

    /** The command that repairs a finding with this cause; empty if there is none. */
    public String command() {
        return remedy.command.replace("KIND", kind.name());
    }
}

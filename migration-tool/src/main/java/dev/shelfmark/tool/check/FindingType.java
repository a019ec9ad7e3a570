package dev.shelfmark.tool.check;

/**
 * The table of findings: how bad each kind is, what repairs it, and what it means. The commands, the report and
 * docs/repair.md take their texts from here. Findings are shown and repaired in this order.
 */
public enum FindingType {
    REFUSED_BY_BROKER(
            Severity.ERROR,
            Remedy.RECOVER,
            "A broker refuses the catalogue, because it has seen more than the catalogue has now, or cannot read what another broker reports.",
            "Do not restart brokers: follow docs/restore.md."),
    CLOSED(
            Severity.ERROR,
            Remedy.RECOVER,
            "The catalogue is closed: brokers neither upload, delete nor read tiered data.",
            "If nobody is working on it, follow docs/restore.md."),

    FOREIGN_BROKER(
            Severity.ERROR,
            Remedy.BY_HAND,
            "A broker uses the catalogue that this Kafka cluster does not have.",
            "Another cluster has the same id, such as a copy made from snapshots: stop it, or give it a catalogue and"
                    + " a bucket or prefix of its own: in this bucket it deletes this cluster's objects. If you have removed a broker that did not shut down, run 'shelfmark state forget-broker'."),
    CLOSED_BROKER(
            Severity.ERROR,
            Remedy.BY_HAND,
            "A broker, or another process with its id, stays closed or waits, and tiers nothing.",
            "Do what it says. If a process is refused, the finding ends at most five minutes after it has stopped."),
    SILENT_BROKER(
            Severity.ERROR,
            Remedy.BY_HAND,
            "A broker has not shut down, but does not use the catalogue, so it tiers nothing.",
            "Search its log for 'catalogue' and 'store': it may be closed, or may not reach the database."
                    + " If it runs Kafka's own manager, restart it with the plugin. If it is down, start it."),
    QUARANTINED(
            Severity.ERROR,
            Remedy.RECOVER,
            "Brokers neither upload, delete nor read the tiered data of a partition. All others continue.",
            "The partition opens once its rows are proved to cover its leader's log."),
    UNREADABLE_ROW(
            Severity.LOSS,
            Remedy.REWRITE,
            "A row cannot be read, so brokers do not answer for its partition.",
            "If a newer build wrote it, use that build. Otherwise it is rewritten from the objects."),
    HEAD_MISMATCH(
            Severity.ERROR,
            Remedy.RECOVER,
            "A partition's head is missing or does not fit its rows. Brokers refuse the partition, or miss a segment.",
            "The head is recounted."),
    HIGHEST_OFFSET_TOO_LOW(
            Severity.WARNING,
            Remedy.REPAIR,
            "A segment ends above the highest offset that is kept for its leader epoch. Brokers upload it again.",
            "The highest offset is raised."),
    MISSING_ROW(
            Severity.ERROR,
            Remedy.RECOVER,
            "The bucket has a complete segment of the log, but its row is missing, unfinished or retired.",
            "The row is written from the objects."),
    MISSING_CUSTOM_METADATA(
            Severity.WARNING,
            Remedy.REPAIR,
            "A row lacks the custom metadata that the storage plugin keeps.",
            "It is filled in from the objects."),
    EXPIRED_ROW(
            Severity.WARNING,
            Remedy.RECOVER,
            "A closed catalogue or quarantined partition has a segment below the log start. Kafka would count it towards retention.bytes, and"
                    + " delete others in its place.",
            "The row is marked for deletion."),
    ROW_WITHOUT_OBJECT(
            Severity.LOSS,
            Remedy.RETIRE,
            "Objects of a finished segment are missing. Consumers get stuck at its first offset.",
            "Restore the objects if you can. Retiring the row leaves a gap, or moves the log start permanently."),
    DAMAGED_OBJECT(
            Severity.LOSS,
            Remedy.BY_HAND,
            "An object of a finished segment is cut short, damaged, archived or below another prefix, and no other segment has its records."
                    + " Consumers get stuck there, or skip records without an error.",
            "Restore the object, for example from an earlier version in the bucket. If you cannot, move the segment's"
                    + " objects elsewhere, and see ROW_WITHOUT_OBJECT."),
    ROW_OUTSIDE_LOG(
            Severity.LOSS,
            Remedy.RETIRE,
            "The brokers' log does not have the records of a row: their disks are older, or were lost.",
            "Bring the newest disks back if you can. Retiring the row keeps brokers from reading or deleting its"
                    + " objects."),
    OUTSIDE_LOG(
            Severity.LOSS,
            Remedy.CLEAN_IF_NAMED,
            "The brokers' log does not have the records of a segment in the bucket: their disks are older, or were"
                    + " lost.",
            "If these brokers are a copy, the segment is the original's: give them a bucket or prefix of their own. Bring"
                    + " the newest disks back if you can. Otherwise delete it before producers use its offsets again."),
    NOT_COVERED(
            Severity.LOSS,
            Remedy.BY_HAND,
            "No readable segment holds the first or the last offsets that brokers count as tiered.",
            "At the next leader change Kafka may give them up permanently: follow docs/restore.md. If the bucket lacks"
                    + " them too, 'shelfmark check --bootstrap-server ... --bucket ...' prints what consumers need."),
    ONLY_LOCAL(
            Severity.LOSS,
            Remedy.BY_HAND,
            "Brokers count offsets as tiered that no readable segment holds. The records are still on their disks, but"
                    + " they do not upload them again, and local retention deletes them.",
            "Set the topic's local.retention.ms and local.retention.bytes to -2 now, and keep its leaders where they are."
                    + " Then follow docs/repair.md#save-records-that-only-the-brokers-have."),
    GAP(
            Severity.LOSS,
            Remedy.BY_HAND,
            "No readable segment holds some offsets between two others. Consumers skip ahead there, or start over"
                    + " again and again.",
            "'shelfmark check --bootstrap-server ... --bucket ...' finds the objects if they exist. Otherwise it prints"
                    + " what consumers need."),
    DAMAGED_SEGMENT(
            Severity.LOSS,
            Remedy.BY_HAND,
            "The records of a segment fail their CRC, or do not have the size, offsets or leader epochs of its row.",
            "Restore its objects from an older version or a copy. Otherwise move consumer groups past it."),
    SEGMENT_NOT_FOUND(
            Severity.LOSS,
            Remedy.BY_HAND,
            "The storage plugin does not find an object of a finished segment.",
            "If it finds none, check its bucket and prefix. Otherwise run 'shelfmark check --bucket'."),
    SEGMENT_NOT_DECRYPTED(
            Severity.LOSS,
            Remedy.BY_HAND,
            "The storage plugin cannot decrypt a segment: a key is wrong, or the objects are damaged.",
            "Give the plugin every key that it has ever used. If these open other segments of that time, restore"
                    + " the objects."),
    DAMAGED_INDEX(
            Severity.ERROR,
            Remedy.BY_HAND,
            "An index of a segment does not fit its records. Consumers may skip records, or see aborted ones.",
            "Restore its objects from an older version or a copy."),
    SEGMENT_NOT_READ(
            Severity.WARNING,
            Remedy.BY_HAND,
            "A segment was not verified, because reading it failed. This does not mean that it is damaged.",
            "The detail names the cause, such as a timeout, an archived object or an unknown key. Remove it, and"
                    + " check again."),
    UNRECOVERED_SEGMENT(
            Severity.LOSS,
            Remedy.BY_HAND,
            "A recovery without brokers cannot read a segment that is archived or damaged. A restored cluster would lack its records.",
            "Restore the objects and run 'shelfmark repair' again, or give them up with --yes-lose-history-of."),
    UNREADABLE_SEGMENT(
            Severity.WARNING,
            Remedy.CLEAN_IF_NAMED,
            "Objects without a row are damaged, archived or incomplete, and may be the last copy of their records.",
            "Restore them and run 'shelfmark repair', or give them up."),
    CONTRADICTION(
            Severity.ERROR,
            Remedy.REWRITE,
            "A row and its objects describe different segments, or the objects are a damaged duplicate.",
            "The row is rewritten from its objects. If they are what is wrong, restore them, or remove them and"
                    + " use --retire."),
    EPOCHS_OUTSIDE_SEGMENT(
            Severity.ERROR,
            Remedy.REWRITE,
            "The leader epochs of a row lie outside its offsets, or go back. Some lookups fail.",
            "The row is rewritten from its objects. If they have the same epochs, see DAMAGED_OBJECT."),
    STALLED_UPLOAD(
            Severity.ERROR,
            Remedy.BY_HAND,
            "A partition's uploads hang, fail or do not begin, so the brokers' disks fill up.",
            "'shelfmark explain' shows the partition."),
    EMPTY_CLEANUP_POLICY(
            Severity.ERROR,
            Remedy.BY_HAND,
            "A tiered topic has an empty cleanup.policy, which promises unlimited retention. Kafka deletes its tiered"
                    + " segments all the same.",
            "Set retention.ms and retention.bytes to -1, or cleanup.policy to delete."),
    UNKNOWN_TOPIC(
            Severity.WARNING,
            Remedy.RETIRE,
            "A topic was deleted, but its segments were not. Kafka does not try again.",
            "Once the rows are retired, 'shelfmark clean' deletes the objects."),
    TIERING_OFF(
            Severity.WARNING,
            Remedy.RETIRE,
            "A topic's tiering was turned off, but its segments were not deleted. Kafka does not try again.",
            "Once the rows are retired, 'shelfmark clean' deletes the objects."),
    DANGLING_COPY(
            Severity.WARNING,
            Remedy.REPAIR,
            "An upload began long ago and never ended.",
            "If the brokers show that it was given up, its row is retired. Then 'shelfmark clean' deletes the objects."),
    DANGLING_DELETE(
            Severity.WARNING,
            Remedy.REPAIR,
            "A deletion began long ago and never ended. Look for failed deletions in the leader's log.",
            "If the brokers show that it was given up, its row is retired. Then 'shelfmark clean' deletes the objects."),
    ORPHAN(
            Severity.WARNING,
            Remedy.CLEAN,
            "Objects have no live row, and nothing can read them again.",
            "You pay for them until they are deleted."),
    UNDELETED_SEGMENT(
            Severity.WARNING,
            Remedy.CLEAN_IF_NAMED,
            "A broker has deleted a segment, and all its objects are there again. Somebody may have undeleted them.",
            "Delete them only once 'shelfmark restore topic' has copied their records, or if nobody needs these."),
    OBJECT_OF_UNKNOWN_TOPIC(
            Severity.WARNING,
            Remedy.CLEAN_IF_NAMED,
            "Objects have no row, and the brokers do not know or do not tier their topic.",
            "Delete them only if no cluster of another catalogue uses this bucket and prefix."),
    PURGE_BACKLOG(
            Severity.WARNING,
            Remedy.BY_HAND,
            "Rows of deleted segments should have been purged long ago.",
            "On PostgreSQL brokers purge: look for failures in their logs. On DynamoDB run 'shelfmark upgrade-schema',"
                    + " which enables time to live."),
    NOT_EXAMINED(
            Severity.WARNING,
            Remedy.BY_HAND,
            "Something that the check was asked for could not be examined, so it may have missed any other finding.",
            "Remove the cause, and run the check again.");

    /** How bad a finding is. */
    public enum Severity {
        /** Records cannot be read, and may be gone. A catalogue with such a finding opens only if an operator says so. */
        LOSS,
        /** Brokers do not work as they should. */
        ERROR,
        /** It can wait. */
        WARNING
    }

    /** Which command repairs a finding, and in which state of the cluster. */
    public enum Remedy {
        /** Rows are changed while brokers work. */
        REPAIR("shelfmark repair"),
        /** The catalogue has lost something. Rows are changed only while brokers keep away from them, and nothing is deleted. */
        RECOVER("shelfmark repair --bootstrap-server ... --bucket ..."),
        /** If the operator asks for it, wrong rows are retired in a recovery, which then finds them missing. */
        REWRITE("shelfmark repair --bootstrap-server ... --bucket ... --rewrite"),
        /** Finished rows are given up, but only those of topics that the operator names. */
        RETIRE("shelfmark repair --retire TOPIC"),
        /** Objects are deleted, while every cluster is ready. */
        CLEAN("shelfmark clean"),
        /** The same, but only if the operator names the kind. */
        CLEAN_IF_NAMED("shelfmark clean --include KIND"),
        /** The advice says what to do. */
        BY_HAND("");

        private final String command;

        Remedy(String command) {
            this.command = command;
        }
    }

    private final Severity severity;
    private final Remedy remedy;
    private final String meaning;
    private final String advice;

    FindingType(Severity severity, Remedy remedy, String meaning, String advice) {
        this.severity = severity;
        this.remedy = remedy;
        this.meaning = meaning;
        this.advice = advice;
    }

    /** How bad a finding of this kind is. */
    public Severity severity() {
        return severity;
    }

    /** How a finding of this kind is resolved. */
    public Remedy remedy() {
        return remedy;
    }

    /** What is wrong and what follows from it, in whole sentences. */
    public String meaning() {
        return meaning;
    }

    /** What the command does about it, or what the operator should do. */
    public String advice() {
        return advice;
    }

    /** The command that repairs it; empty if there is none. */
    public String command() {
        return remedy.command.replace("KIND", name());
    }
}

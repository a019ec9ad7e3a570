package dev.shelfmark.tool.audit.check;

/**
 * The kinds of anomalies. {@code check}, the report and docs/audit.md take their texts from here. Each kind has a
 * {@link Rule} that finds it.
 */
public enum AnomalyKind {
    REFUSED_BY_BROKER(
            "A broker answers nothing for some partitions, because it has seen more of them than the catalogue has now.",
            "Rows were lost, or restored from a backup. Nothing is deleted while brokers refuse. Do not restart brokers: follow"
                    + " docs/restore.md."),
    FOREIGN_BROKER(
            "A broker uses the catalogue that this Kafka cluster does not have. Looked for only with --bootstrap-server.",
            "Another cluster has the same id, such as a copy made from snapshots: stop it, or give it a catalogue of its own. Its topics"
                    + " look like deleted ones here, so delete nothing. A broker that you have removed is forgotten after an hour."),
    GAP(
            "Offsets of a leader-epoch chain that no readable segment holds, although readable ones lie before and after them.",
            "Consumers that reach the gap are reset. 'shelfmark segments --state DELETE_SEGMENT_FINISHED' shows "
                    + "which broker deleted the segments, 'shelfmark orphans' whether their objects still exist."),
    NOT_COVERED(
            "Offsets that brokers have in the remote storage only, and for which the catalogue has no segment. Looked for only with"
                    + " --bootstrap-server.",
            "When the leader changes, or at the next restart, Kafka gives these records up for good. Set the cluster to 'restoring' and"
                    + " follow docs/restore.md."),
    OVERLAP(
            "Two readable segments hold the same offsets of one leader epoch, and each holds offsets that the other does not.",
            "Reads are correct: the segment that finished last answers. You pay for both until retention removes "
                    + "them. The cause is a stale leader that finished an upload. If it happens often, look for "
                    + "brokers that lose their leadership without noticing."),
    SUPERSEDED(
            "A readable segment whose offsets are all held by one that was finished later, although its retention is over.",
            "It answers no lookup, and Kafka should have deleted it. Check that the partition has a leader, and "
                    + "the leader's log for failed deletions."),
    DANGLING_COPY(
            "An upload that began long ago and never ended.",
            "Its broker died or lost the partition. Some of its objects may exist. Kafka deletes the segment "
                    + "when its retention ends; until then you pay for it."),
    DANGLING_DELETE(
            "A deletion that began long ago and never ended.",
            "The remote storage refuses the deletion, or the partition has no leader. Look for failed deletions "
                    + "in the brokers' logs. Kafka tries again while the partition has a leader."),
    LOG_START_NOT_READABLE(
            "The lowest segment of a partition, from which Kafka takes the log start offset, is not readable.",
            "Consumers that begin at the start fail, or wait, until the segment is deleted: see DANGLING_COPY and DANGLING_DELETE."),
    EPOCHS_OUTSIDE_SEGMENT(
            "The leader epochs of a segment do not cover its offsets: the first does not begin where the segment begins, one begins"
                    + " before the one below it, or after the segment's end.",
            "Lookups of some of its offsets fail. No broker writes this: the row was damaged or changed by hand."),
    HIGHEST_OFFSET_TOO_LOW(
            "A readable segment holds offsets of a leader epoch above the highest offset that is kept for the epoch.",
            "Brokers upload those offsets again. No broker writes this: rows were changed by hand, or restored in part."),
    HEAD_MISMATCH(
            "A partition's head does not fit its segments: it counts others, knows a narrower span than one has, or an older version.",
            "Brokers refuse to answer from such a partition, or miss a segment. Rows were changed by hand, or restored in part: restore"
                    + " the missing rows."),
    UNREADABLE_ROW(
            "A row that cannot be read.",
            "It is damaged, or a newer build wrote it. Use the newer build, or inspect the row. Brokers do not "
                    + "answer for a partition with such a row."),
    UNKNOWN_TOPIC(
            "Segments of a topic that the cluster no longer has. Looked for only with --bootstrap-server.",
            "The topic was deleted while brokers or the database were down, and Kafka does not try again: the "
                    + "objects stay. 'shelfmark repair --kind UNKNOWN_TOPIC' deletes them."),
    COPY_LAG(
            "Records that should have been uploaded long ago: more than ten times as many as the partition's widest segment holds."
                    + " Looked for only with --bootstrap-server. The topic's remote.copy.lag.ms is allowed for.",
            "They are on the brokers' disks only, which fill up. Look for failed uploads in the log of the partition's"
                    + " leader."),
    PURGE_BACKLOG(
            "Records of deleted segments that should have been purged long ago.",
            "On PostgreSQL brokers purge (deleted.segments.retention.ms): check that one runs, and its log for "
                    + "failures. On DynamoDB the table's time to live must be enabled: run 'shelfmark "
                    + "upgrade-schema'."),
    SMALL_SEGMENTS(
            "A partition with very many small segments.",
            "Each costs several objects and requests, whatever its size. Raise the topic's segment.bytes and segment.ms.");

    private final String meaning;
    private final String advice;

    AnomalyKind(String meaning, String advice) {
        this.meaning = meaning;
        this.advice = advice;
    }

    public String meaning() {
        return meaning;
    }

    /** Its consequences, and what to do. */
    public String advice() {
        return advice;
    }
}

package dev.shelfmark.tool.check;

import java.util.List;
import java.util.stream.Stream;

/**
 * The kinds of findings: one for each thing that an operator must do. A kind has one or more {@link FindingCause}s. The
 * commands, the report and docs/reference/findings.md take their texts from here, and show findings in this order.
 */
public enum FindingType {
    CLOSED(
            "The catalogue is closed: brokers do not upload, delete or read tiered data.",
            "Do not restart brokers. Unless a repair is already running, follow docs/guides/restore.md."),
    FOREIGN_BROKER(
            "A broker that is not part of this Kafka cluster uses the catalogue.",
            "If another cluster has the same id, such as a copy made from snapshots, stop that cluster: it"
                    + " deletes this cluster's objects. Give it a catalogue and a bucket or prefix of its own. If"
                    + " you have removed a broker that did not shut down, run 'shelfmark state forget-broker'."),
    BROKER_NOT_TIERING(
            "A broker does not use the catalogue, so it tiers nothing.",
            "Remove the cause that the broker reports. If it reports none, search its log for 'catalogue'"
                    + " and 'store': it may not reach the database. If it runs Kafka's own manager, restart it with"
                    + " the plugin. If it is down, start it."),
    SAFEGUARD_OFF(
            "A safeguard is off. Tiering works, but a further fault or mistake could lose records.",
            "For a broker, do what the detail says; the finding ends by itself once the safeguard works again. A"
                    + " missing cutover marker is written again."),
    UNFINISHED_ROLLBACK(
            "A rollback is being prepared, so brokers outlast only seconds without the database.",
            "Unless 'shelfmark rollback' is running, run it again, or run 'shelfmark migrate' to stay with the catalogue."),
    QUARANTINED(
            "Brokers do not upload, delete or read the tiered data of a partition. Other partitions are"
                    + " not affected.",
            "The partition opens once its rows are proved to cover its leader's log."),
    DAMAGED_ROW(
            "A segment's row cannot be read, or is wrong.",
            "The row is rewritten from the segment's objects. If a newer release wrote the row, use that"
                    + " release instead. If the objects are wrong, restore them, or remove them and use --retire."),
    OUTDATED_ROWS(
            "The catalogue has lost changes to a partition.",
            "The rows are brought up to date from the bucket and the leader's log."),
    MISSING_OBJECT(
            "An object of a finished segment is missing. Consumers get stuck at the segment's first offset.",
            "Check the bucket and the prefix, and restore the objects if you can. Retiring the row leaves"
                    + " a gap, or moves the log start offset permanently."),
    DAMAGED_SEGMENT(
            "The objects of a segment are damaged, or cannot be read.",
            "Restore the objects from the archive, an earlier version or a copy, and run the command"
                    + " again. If you cannot, follow docs/guides/repair.md#give-up-a-damaged-segment."),
    SEGMENT_NOT_DECRYPTED(
            "The storage plugin cannot decrypt a segment: a key is wrong, or the objects are damaged.",
            "Give the storage plugin every key that it has ever used. If the keys open other segments of"
                    + " the same age, restore the objects."),
    OUTSIDE_LOG(
            "A segment has records that are not in the brokers' log: the brokers' disks are older than the"
                    + " segment, or were lost.",
            "If these brokers are a copy of a cluster, the segment belongs to the original: give the copy"
                    + " a bucket or prefix of its own. Bring the newest disks back if you can. Otherwise retire the"
                    + " row and delete the objects, before producers use these offsets again."),
    ONLY_LOCAL(
            "Brokers count offsets as tiered that no readable segment holds. The records are still on the"
                    + " brokers' disks, but are not uploaded again, and local retention will delete them.",
            "Set the topic's local.retention.ms and local.retention.bytes to -2 now, and keep its leaders"
                    + " where they are. Then follow docs/guides/repair.md#save-records-that-only-the-brokers-have."),
    GAP(
            "No readable segment holds some tiered offsets.",
            "'shelfmark check' with the bucket finds the objects if they exist; then"
                    + " follow docs/guides/restore.md. Otherwise it prints how to move consumers past the gap."),
    STALLED_UPLOAD(
            "A partition's uploads hang, fail or do not begin, so the brokers' disks fill up.",
            "'shelfmark explain' shows the partition."),
    EMPTY_CLEANUP_POLICY(
            "A tiered topic has an empty cleanup.policy, which promises unlimited retention. Kafka still"
                    + " deletes its tiered segments.",
            "Set retention.ms and retention.bytes to -1, or cleanup.policy to delete."),
    LEFTOVER_SEGMENT(
            "Kafka should have deleted a segment, and does not try again.",
            "Once the rows are retired, 'shelfmark clean' deletes the objects."),
    INCOMPLETE_ROW(
            "A row was left unfinished, or lacks a value.",
            "Missing values are filled in. An upload or deletion is retired if the brokers show that it"
                    + " was abandoned; then 'shelfmark clean' deletes its objects."),
    ORPHAN(
            "Objects have no live row, and nothing can read them again.",
            "You pay for the objects until they are deleted."),
    UNDELETED_SEGMENT(
            "A broker has deleted a segment, but all its objects exist again. Somebody may have undeleted them.",
            "Delete the objects only after 'shelfmark restore topic' has copied their records, or if"
                    + " nobody needs the records."),
    OBJECT_OF_UNKNOWN_TOPIC(
            "Objects have no row, and the brokers do not know or do not tier their topic.",
            "Delete the objects only if no cluster of another catalogue uses this bucket and prefix."),
    PURGE_BACKLOG(
            "Rows of deleted segments should have been purged long ago.",
            "On PostgreSQL the brokers purge: look for failures in their logs. On DynamoDB run 'shelfmark"
                    + " upgrade-schema', which enables time to live."),
    NOT_EXAMINED(
            "The check could not examine everything, so it may have missed other findings.",
            "Remove the obstacle that the detail names, and run the check again.");

    private final String meaning;
    private final String advice;

    FindingType(String meaning, String advice) {
        this.meaning = meaning;
        this.advice = advice;
    }

    /** What is wrong and what follows from it, in whole sentences. */
    public String meaning() {
        return meaning;
    }

    /** What the command does about it, or what the operator should do. */
    public String advice() {
        return advice;
    }

    /** The causes of this kind. */
    public List<FindingCause> causes() {
        return Stream.of(FindingCause.values())
                .filter(cause -> cause.kind() == this)
                .toList();
    }
}

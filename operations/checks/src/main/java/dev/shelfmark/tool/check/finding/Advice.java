package dev.shelfmark.tool.check.finding;

import dev.shelfmark.tool.support.log.EarlierLog;

/**
 * Chooses the advice for a finding, depending on whether the cluster has a catalogue. On a cluster that runs Kafka's
 * own manager, {@code repair} and {@code clean} cannot help, because they need a catalogue, so the advice says what can
 * be done by hand.
 */
public enum Advice {
    WITH_CATALOGUE,
    WITHOUT_CATALOGUE;

    /** Follows all advice to set {@code retention.bytes=-1}. */
    public static final String WATCH_THE_DISKS =
            "Watch the brokers' disks, because local.retention.bytes follows retention.bytes by default.";

    /** Kafka never lowers a running replica's highest tiered offset, whichever manager has told it that offset. */
    static final String RESTART_THE_FOLLOWERS = "After an unclean election, restart the brokers of the partition's"
            + " followers once those are in sync again, or they may delete new records that are not tiered yet.";

    private static final String LIST =
            " Run 'shelfmark segments --layout aiven --prefix PREFIX' with your key.prefix to see the object keys.";

    /** Describes the problem and its consequences, in whole sentences. */
    public String meaning(FindingType kind) {
        if (this == WITH_CATALOGUE) {
            return kind.meaning();
        }
        return switch (kind) {
            case OUTDATED_ROWS ->
                "Events are missing from Kafka's metadata topic, so brokers do not know about some segments of a partition.";
            case GAP ->
                "Some tiered offsets are not in any readable segment. Consumers that reach the gap skip ahead or keep"
                        + " starting over, and at either end of the tiered log, Kafka may drop those offsets permanently.";
            default -> kind.meaning();
        };
    }

    /** Returns the command that repairs a finding with this cause; empty if there is none. */
    public String command(FindingCause cause) {
        return this == WITH_CATALOGUE ? cause.command() : "";
    }

    /** Returns what the operator should do about a finding, in whole sentences. */
    public String nextStep(Finding finding) {
        return finding.advice().isEmpty() ? nextStep(finding.kind()) : finding.advice();
    }

    /** Returns what the operator should usually do about a kind of finding, in whole sentences. */
    public String nextStep(FindingType kind) {
        return this == WITH_CATALOGUE ? kind.advice() : byHand(kind);
    }

    private static String byHand(FindingType kind) {
        return switch (kind) {
            case DAMAGED_ROW ->
                "Kafka's own manager cannot correct a segment's metadata. If the objects are wrong"
                        + " rather than the metadata, restore them from an earlier version or a copy.";
            case OUTDATED_ROWS ->
                "Keep the objects, because they may be the only copy of their records. Kafka's own"
                        + " manager cannot add the segments again, but a migration to Shelfmark can"
                        + " (docs/guides/blocked-migration.md#metadata-is-missing).";
            case MISSING_OBJECT ->
                "Check the bucket and the prefix, and restore the objects if you can. Otherwise"
                        + " move each consumer group past the segment once it has read up to it." + LIST;
            case DAMAGED_SEGMENT ->
                "Restore the objects from the archive, an earlier version or a copy. If you"
                        + " cannot, move each consumer group past the segment once it has read up to it.";
            case EARLIER_LOG ->
                "If the brokers run the plugin, keep it, set the topic's retention.ms and retention.bytes to -1, and"
                        + " follow " + EarlierLog.GUIDE + ". " + WATCH_THE_DISKS
                        + " Otherwise, copy the objects at once, because Kafka's next cycle of retention deletes them."
                        + LIST;
            case OUTSIDE_LOG ->
                "If these brokers are a clone of another cluster, the segment belongs to the original,"
                        + " and the clone needs its own bucket or prefix. " + RESTART_THE_FOLLOWERS
                        + " If disks were lost, restore the newest ones if you can. Keep the objects, because they may be the only copy of their records.";
            case ONLY_LOCAL ->
                "Set the topic's local.retention.ms and local.retention.bytes to -2 immediately, and"
                        + " avoid leader changes. Then copy the records to another topic.";
            case GAP ->
                "Run 'shelfmark check' with --bucket to look for the objects, and keep any that it"
                        + " finds. If they are gone, the command shows how to move consumers past the gap.";
            case STALLED_DELETION ->
                "First set retention.bytes=-1 on every tiered topic that has such a limit, until the deletions have"
                        + " caught up (docs/design/kafka-retention-bug.md). " + WATCH_THE_DISKS + " " + kind.advice();
            case LEFTOVER_SEGMENT ->
                "You pay for the objects until you delete them with your storage's own tools."
                        + " First make sure that nobody needs their records, and that no copy of this cluster uses them."
                        + " If tiering is off, leave it off, or records on disk would be lost." + LIST
                        + " The finding ends when a check with --bucket sees that they are gone.";
            case STALE_OFFSETS ->
                "Leave tiering off until retention has deleted these records, or until you have migrated to Shelfmark,"
                        + " which withdraws the offsets.";
            case INCOMPLETE_ROW ->
                "Usually nothing needs to be done, because Kafka removes unfinished segments when"
                        + " retention reaches their offsets. Until then you pay for their objects.";
            case ORPHAN ->
                "You pay for the objects until you delete them with your storage's own tools. Run"
                        + " 'shelfmark check --each' with --bucket to list the first object of each segment. After a"
                        + " rollback, first follow docs/guides/rollback.md#delete-the-objects-that-are-left.";
            case UNDELETED_SEGMENT -> "Delete the objects with your storage's own tools if nobody needs the records.";
            case OBJECT_OF_UNKNOWN_TOPIC -> kind.advice() + " Then use your storage's own tools.";
            default -> kind.advice();
        };
    }
}

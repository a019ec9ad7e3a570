package dev.shelfmark.tool.check.finding;

import dev.shelfmark.audit.status.NextSteps;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.cluster.StaleOffsets;
import dev.shelfmark.tool.support.log.EarlierLog;
import java.util.List;
import java.util.stream.Stream;

/**
 * The kinds of findings that operators see. Causes that call for the same action share a kind. The commands, the HTML
 * report and docs/reference/findings.md take their texts from here, and show findings in this order.
 */
public enum FindingType {
    CLUSTER_PAUSED(
            "Tiered storage is paused in the whole cluster, because the cluster is recovering,"
                    + " is not registered, or its brokers have refused the catalogue. Producers and fetches of"
                    + " local records continue, but reads of tiered records and seeks by time fail.",
            NextSteps.asSentence(NextSteps.AFTER_REFUSAL)),
    FOREIGN_BROKER(
            "The catalogue is being used by a broker that does not belong to this Kafka cluster.",
            NextSteps.asSentence(NextSteps.FOR_FOREIGN_BROKER)),
    BROKER_NOT_TIERING(
            "Tiered storage is paused on a broker, or the broker has stopped sending heartbeats. The"
                    + " partitions that it leads are not being tiered.",
            NextSteps.asSentence(NextSteps.FOR_BROKER)),
    SAFEGUARD_OFF(
            "A safeguard, such as a broker's journal or the cutover marker, is not working or will expire, or a replica lacks its"
                    + " earlier leader epochs. Tiering continues unless such a replica leads,"
                    + " but a further failure or mistake could lose records.",
            "For a broker, follow the advice in the finding, which clears as soon as the safeguard"
                    + " works again. If the cutover marker is missing, write it again with 'shelfmark repair'."
                    + " Until then, a broker that starts with its old settings would delete tiered data."),
    UNFINISHED_ROLLBACK(
            "A rollback is being prepared. In this state, brokers can only tolerate a database"
                    + " outage of a few seconds.",
            NextSteps.asSentence(NextSteps.FOR_UNFINISHED_ROLLBACK)),
    QUARANTINED(
            "A partition is quarantined, so brokers have paused its uploads and remote deletions,"
                    + " and reads of its tiered data can fail. Other partitions are not affected.",
            NextSteps.asSentence(NextSteps.FOR_QUARANTINE)),
    DAMAGED_ROW(
            "A segment's row is unreadable or contradicts the segment, so lookups in its" + " partition may fail.",
            "A repair can rewrite the row from the segment's objects. However, if a newer release of"
                    + " Shelfmark wrote the row, use that release instead. If the objects are wrong rather"
                    + " than the row, restore them. If you cannot, " + ClusterIdentity.CHECK_FIRST
                    + ". Then follow docs/guides/repair.md#give-up-a-damaged-segment."),
    OUTDATED_ROWS(
            "The catalogue has lost changes to a partition. Brokers may miss segments, refuse the"
                    + " partition, or count expired segments towards retention.bytes.",
            "Run a repair, which brings the rows up to date from the bucket and the leader's log."),
    MISSING_OBJECT(
            "A finished segment is missing one of its objects, so consumers get stuck when they"
                    + " reach the segment.",
            "First " + ClusterIdentity.CHECK_FIRST
                    + ". If the prefix is correct too, restore the objects from an earlier"
                    + " version or a copy. As a last resort, retire the row, which leaves a gap or permanently moves the"
                    + " log start offset. The repair makes sure that no consumer group loses other records."),
    DAMAGED_SEGMENT(
            "A segment's objects are damaged or unreadable. Consumers that reach the segment may get"
                    + " stuck, skip records, or see aborted records.",
            "Restore the objects from the archive, an earlier version or a copy, and run the command"
                    + " again. If you cannot, follow docs/guides/repair.md#give-up-a-damaged-segment."),
    SEGMENT_NOT_DECRYPTED(
            "The storage plugin cannot decrypt a segment, either because a key is wrong or because"
                    + " the objects are damaged.",
            "Configure the storage plugin with every key that it has ever used. If those keys work"
                    + " for other segments of the same age, restore the objects."),
    EARLIER_LOG(
            "Some tiered segments are older than all leader epochs of their partition's log, so consumers cannot read"
                    + " them. Either the log has started again because its replicas have lost their disks, or an unclean"
                    + " election has abandoned the segments, and no row shows that election. The plugin"
                    + " keeps each of these segments only until the log's start has passed it.",
            "If disks were lost, follow " + EarlierLog.GUIDE + ". Before you start another empty broker, elect a"
                    + " surviving replica wherever there is one. To keep the records, set the topic's retention.ms and"
                    + " retention.bytes to -1, and neither delete the topic nor turn its tiering off. "
                    + Advice.WATCH_THE_DISKS
                    + " Copy the settings backup, restart each follower that has kept its disk, and then reset the"
                    + " consumer groups, which would skip new records. Next, bring the records back with 'shelfmark"
                    + " restore topic' or 'shelfmark restore cluster'. Whatever the cause, give the segments up only when"
                    + " you no longer need them, with 'shelfmark repair --retire TOPIC --include EARLIER_LOG'."),
    OUTSIDE_LOG(
            "A segment contains records that are not in the brokers' log, so it may be their only copy. This happens"
                    + " after an unclean leader election, or when the brokers' disks are lost or restored from a snapshot.",
            "First " + ClusterIdentity.CHECK_FIRST
                    + ". If these brokers are a clone, the segment belongs to the original, and the clone needs"
                    + " its own database and bucket. " + Advice.RESTART_THE_FOLLOWERS
                    + " If disks were lost, restore the newest ones if you can. Otherwise, save"
                    + " the objects elsewhere if you need their records, and then retire the row and delete the objects."),
    ONLY_LOCAL(
            "Brokers consider some offsets to be tiered, although no readable segment contains them."
                    + " The records are still on the brokers' disks, but they will not be uploaded again, and"
                    + " local retention will delete them.",
            "Set the topic's local.retention.ms and local.retention.bytes to -2 immediately, and"
                    + " avoid leader changes. Then follow"
                    + " docs/guides/repair.md#save-records-that-only-the-brokers-have."),
    GAP(
            "Some tiered offsets are not in any readable segment. The plugin"
                    + " takes consumers past a gap between two segments. If the gap is at either end of the tiered"
                    + " log, Kafka may drop those offsets permanently at the next leader change.",
            "Run 'shelfmark check' with --bucket to look for the objects. If they exist, follow"
                    + " docs/guides/repair.md. If they are gone, 'shelfmark repair --retire TOPIC' records that you have"
                    + " given the offsets up, which ends the finding as soon as a segment follows the gap."),
    LATE_REPLICA(
            "A replica lacks the leader epochs of the partition's first records. While it leads, consumers cannot"
                    + " read those records, and Kafka deletes them unless the plugin holds the replica back.",
            "Restart no broker, because that can elect the replica. Run 'shelfmark replicas --cure', which shows how it"
                    + " would elect whole leaders and replace the late replicas (docs/guides/late-replicas.md)."),
    UNFINISHED_CURE(
            "The cure of a late replica has not finished. The partition may be left with one replica fewer, which Kafka"
                    + " does not count as under-replicated.",
            "If the cure is no longer running, stop no other broker, and run 'shelfmark replicas --cure', which shows what"
                    + " is left to do (docs/guides/late-replicas.md#if-the-cure-stops)."),
    UNREADABLE_TOPIC(
            "A leader fails to read one of a topic's tiered records, so consumers that reach this record get"
                    + " stuck.",
            "Search the leader's log for 'reading the remote log offset' (on Kafka 3.9, for 'responding to offset"
                    + " request') to see the storage's error. Common causes are a missing permission to read"
                    + " objects, a changed prefix or encryption key, and objects that were archived or deleted."
                    + " If the log start offset has expired, or its segment has no leader epoch, follow the advice of 'shelfmark check' instead."),
    EXPIRED_TOO_EARLY(
            "Kafka has moved the log start offset past records that retention.bytes should keep, because its own"
                    + " manager counts segments that it has failed to delete. Every cycle gives up more records.",
            "Set retention.bytes=-1 on the topic now, and only then make deletions work again, because they remove"
                    + " the last copy of those records (docs/design/kafka-retention-bug.md). Either the storage refuses"
                    + " deletions, or the manager cannot write to __remote_log_metadata, for example because of"
                    + " min.insync.replicas or an ACL (docs/guides/acls.md#after-a-wrong-grant). "
                    + Advice.WATCH_THE_DISKS),
    READ_TIMEOUT(
            "A leader did not read a tiered record in time, so its consumers are probably waiting too. To spare"
                    + " the broker's threads, 'shelfmark monitor' does not probe that broker again for an hour.",
            "Check whether the broker can reach the bucket, and whether its remote readers are overloaded"
                    + " (RemoteLogReaderTaskQueueSize). Configure a timeout for the storage plugin's requests."),
    UPLOADS_NOT_IN_BUCKET(
            "The newest segments that a broker has uploaded are not in the bucket. Other brokers cannot read or"
                    + " delete segments that were uploaded to another place.",
            "Compare the bucket and the prefix in that broker's settings with this command's. If the broker's are"
                    + " wrong, correct them and copy its objects to the right place."),
    STALLED_UPLOAD(
            "A partition's uploads are hanging, failing or not starting, so the brokers' disks will fill up.",
            "Run 'shelfmark explain' on the topic for details."),
    STALLED_DELETION(
            "A partition's remote deletions are hanging or failing, so expired records stay in the bucket. With"
                    + " Kafka's own manager, retention.bytes then also deletes records that are within the limit.",
            "Search the leader's log for 'RLMExpirationTask' to see the storage's error, and check that the"
                    + " brokers may delete objects. Kafka tries again by itself. If the deletion hangs, restart the"
                    + " broker or move the leader."),
    UPLOADS_BEHIND(
            "A closed segment has been waiting for its upload for too long, although the leader is uploading."
                    + " The brokers' disks fill up for as long as uploads are slower than producers.",
            "If you have just turned tiering on for a large topic, wait for the leader to catch up. Otherwise raise"
                    + " remote.log.manager.copy.max.bytes.per.second or remote.log.manager.copier.thread.pool.size."),
    OVERDUE_RETENTION(
            "The bucket still has segments that the topic's retention should have deleted.",
            "Search the leader's log for 'RLMExpirationTask' and 'late leader'. If it shows nothing about the partition, restart the"
                    + " broker or move the leader."),
    EMPTY_CLEANUP_POLICY(
            "A tiered topic has an empty cleanup.policy, which should mean unlimited retention."
                    + " However, Kafka still deletes its tiered segments.",
            "Set cleanup.policy to delete, or retention.ms and retention.bytes to -1. " + Advice.WATCH_THE_DISKS),
    LEFTOVER_SEGMENT(
            "A segment's topic no longer exists, or its tiering is off, so Kafka will not delete the segment. A topic that"
                    + " was lost with the brokers' disks looks the same as a deleted one.",
            "If nobody meant to delete the topic, first save its records with 'shelfmark restore topic'. If tiering is"
                    + " off, leave it off while the rows exist, or records on disk would be lost. To destroy the segments,"
                    + " first " + ClusterIdentity.CHECK_FIRST
                    + ". Then retire the rows once they are older than --age, and run 'shelfmark clean'."),
    STALE_OFFSETS(
            "A topic's tiering is off and its segments are gone, but their offsets still count as tiered. If tiering is"
                    + " turned on again, the leader skips the records on its disk, and local retention deletes them.",
            "Leave tiering off until you have run a repair. " + StaleOffsets.KEEP_LOCAL_RECORDS + "."),
    INCOMPLETE_ROW(
            "An upload or deletion was never finished, or a segment's metadata lacks a value that can"
                    + " be recomputed.",
            "Run a repair, which fills in missing values and retires the uploads and deletions that"
                    + " brokers have abandoned. Afterwards, 'shelfmark clean' can delete their objects."),
    ORPHAN(
            "Some objects do not belong to any live segment, so Kafka will never read or delete them.",
            "Delete the objects to stop paying for them."),
    POSSIBLE_LAST_COPY(
            "Some objects have no live row, but they hold records that no other segment has, and that retention would have"
                    + " kept. For example, Kafka's own manager may have forgotten their segments.",
            "Keep the objects, and follow docs/guides/repair.md#read-objects-that-have-no-row to get the records back."
                    + " Cleaning destroys the records for good, so do that only if nobody needs them."),
    UNDELETED_SEGMENT(
            "A broker deleted a segment, but all of its objects exist again. Someone may have"
                    + " undeleted them in order to restore the records.",
            "Delete the objects only after 'shelfmark restore topic' has copied their records, or if"
                    + " nobody needs the records."),
    OBJECT_OF_UNKNOWN_TOPIC(
            "Some objects have no metadata, and belong to a topic that the brokers do not" + " know or do not tier.",
            "The objects may be the last copy of a lost topic. Before you delete them, make sure that nobody needs"
                    + " their records, and that no other cluster uses this bucket and prefix."),
    PURGE_BACKLOG(
            "The rows of deleted segments are overdue for purging.",
            "On PostgreSQL, the brokers purge these rows, so look for failures in their logs. On"
                    + " DynamoDB, run 'shelfmark upgrade-schema' to enable time to live."),
    NOT_EXAMINED(
            "The check could not examine everything, so it may have missed other problems.",
            "Until this has ended, do not take the lack of other findings as proof that all is well.");

    private final String meaning;
    private final String advice;

    FindingType(String meaning, String advice) {
        this.meaning = meaning;
        this.advice = advice;
    }

    /** Describes the problem and its consequences, in whole sentences. */
    public String meaning() {
        return meaning;
    }

    /** Tells the operator what to do about the problem. */
    public String advice() {
        return advice;
    }

    public List<FindingCause> causes() {
        return Stream.of(FindingCause.values())
                .filter(cause -> cause.kind() == this)
                .toList();
    }
}

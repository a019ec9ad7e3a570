package dev.shelfmark.dynamodb.partition;

import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.ConditionFailedException;
import dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.items.HighestItem;
import dev.shelfmark.dynamodb.items.HistoryItem;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.Query;
import dev.shelfmark.dynamodb.items.SegmentItem;
import dev.shelfmark.dynamodb.items.SummaryItem;
import dev.shelfmark.dynamodb.items.Write;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;

/**
 * Writes each commit as one transaction. The first action puts the summary, on the condition that the partition still
 * has the expected version and stamp, which fences all other writers. A new segment is put on the condition that it
 * does not exist yet, and the other actions need no condition.
 */
public final class PartitionWriter {

    /**
     * A transaction has at most 100 actions. This limit leaves four of them for the summary, the registry item, the
     * history and one highest-offsets item.
     */
    public static final int MAX_SEGMENTS = 96;

    private final DynamoDbTable table;
    private final Retention retention;

    public PartitionWriter(DynamoDbTable table, Retention retention) {
        this.table = table;
        this.retention = retention;
    }

    /** Applies a commit in one transaction, if the partition is at the expected version. */
    public CommitResult commit(PartitionKey key, PartitionCommit commit) {
        commit.requireAtMost(MAX_SEGMENTS, key);
        String commitId = UUID.randomUUID().toString();
        Deadline deadline = table.deadline(DynamoDbStoreConfig.CALL_TIMEOUT);
        List<Write> writes = writes(
                key,
                commit,
                Set.of(),
                commitId,
                Call.MAX_ACTIONS,
                room -> highestOffsetsOf(key, commit, room, deadline));
        Optional<ConditionFailedException> refusal =
                table.changing("commit", "commit to " + key, deadline).transaction(commitId, writes);
        if (refusal.isEmpty() || appliedBefore(refusal.get(), 0, key, commit.summary(), commitId)) {
            return new CommitResult.Committed();
        }
        if (!refusal.get().failed(0) && refusal.get().mayBeApplied()) {
            // A segment that should be new already exists, perhaps because our earlier attempt was applied.
            throw movedOn(key, refusal.get());
        }
        return new CommitResult.VersionConflict();
    }

    /**
     * Returns the highest offsets that a commit writes, grouped into at most {@code room} items. Withdrawing offsets
     * can take more items than raising them, because every item that holds one must be overwritten. If those items do
     * not fit, we reject a commit of several segments, and the caller sends the segments one by one.
     */
    private Map<String, NavigableMap<Integer, Long>> highestOffsetsOf(
            PartitionKey key, PartitionCommit commit, int room, Deadline deadline) {
        NavigableMap<Integer, Long> changed = commit.summary().storedOffsets();
        if (changed.containsValue(PartitionSummary.WITHDRAWN)) {
            // If another writer adds an extra item after this read, our commit fails with a version conflict.
            Query extraItems =
                    new Query(ItemKeys.partition(key)).where("begins_with(sk, ?)", ItemKeys.HIGHEST_AT_PREFIX);
            Map<String, NavigableMap<Integer, Long>> items = HighestItem.overwriteEverywhere(
                    changed,
                    table.reading("read.summary", "read of " + key, deadline).list(extraItems));
            if (items.size() <= room) {
                return items;
            }
            if (commit.segments().size() > 1) {
                throw new StoreException.Unsupported(
                        "commit to " + key + " has too many segments to also withdraw the highest offsets", null);
            }
            // Even a single segment leaves too little room, which happens only with thousands of epochs. We let the old
            // offsets stay, because rejecting the commit would block the topic's deletion for good.
            // 'shelfmark check' finds them, and 'shelfmark repair' withdraws them in several commits.
        }
        return HighestItem.group(changed, commit.summary().version(), room);
    }

    /**
     * Decides whether a rejected commit was in fact applied by an earlier attempt. This can happen if that attempt got
     * no answer and DynamoDB did not honour the client token. We can tell from the stored summary, which comes with the
     * rejection:
     *
     * <ul>
     *   <li>If the summary has this commit's id, the commit was applied.
     *   <li>If the summary's version is lower than the one we tried to write, the commit was not applied.
     *   <li>Otherwise, another writer has committed either instead of us or after us. If an earlier attempt got no
     *       answer, we cannot tell which, so this method throws {@link StoreException.OutcomeUnknown}.
     * </ul>
     *
     * @param action the index of the action that puts the summary {@code next}
     */
    public static boolean appliedBefore(
            ConditionFailedException refusal, int action, PartitionKey key, PartitionSummary next, String commitId) {
        SummaryItem found = refusal.found(action).map(SummaryItem::parse).orElse(SummaryItem.NEW);
        boolean ours = found.lastCommit().equals(commitId);
        if (!ours && refusal.mayBeApplied() && found.version() >= next.version()) {
            throw movedOn(key, refusal);
        }
        return ours;
    }

    private static StoreException movedOn(PartitionKey key, ConditionFailedException refusal) {
        return new StoreException.OutcomeUnknown(
                "commit to " + key
                        + ": an earlier attempt got no answer, and the partition has changed since; read it to find out whether this commit was applied",
                refusal);
    }

    /**
     * Returns the actions for one of an import's commits. An import raises highest offsets, but never withdraws them.
     *
     * @param removed segments whose records are deleted at once, which only an import does
     * @param commitId the id of the transaction
     * @param maxActions the maximum number of actions to return, which must be enough for the segments, the summary,
     *     the registry item, the history and one highest-offsets item
     */
    public List<Write> writes(
            PartitionKey key, PartitionCommit commit, Set<UUID> removed, String commitId, int maxActions) {
        PartitionSummary next = commit.summary();
        return writes(
                key,
                commit,
                removed,
                commitId,
                maxActions,
                room -> HighestItem.group(next.storedOffsets(), next.version(), room));
    }

    private List<Write> writes(
            PartitionKey key,
            PartitionCommit commit,
            Set<UUID> removed,
            String commitId,
            int maxActions,
            IntFunction<Map<String, NavigableMap<Integer, Long>>> highestOffsetsForRoom) {
        boolean first = commit.expectedVersion() == 0;
        Set<UUID> unseen = commit.newSegments();
        String partition = ItemKeys.partition(key);
        long version = commit.summary().version();
        List<Write> writes = new ArrayList<>();
        if (first || isEmpty(commit, removed)) {
            Item registered = Item.of(ItemKeys.registry(key.clusterId()), ItemKeys.registered(key));
            writes.add(Write.put(
                    registered.with(ItemKeys.FIRST_TOPIC_NAME, commit.summary().topicName())));
        }
        if (retention.keepsHistory() && !commit.changes().isEmpty()) {
            long expiresAt = expiry(retention.history());
            writes.add(Write.put(HistoryItem.of(ItemKeys.history(key), version, commit.changes(), expiresAt)));
        }
        for (SegmentRecord segment : commit.segments()) {
            Write put = Write.put(SegmentItem.of(partition, segment, expiry(retention.deletedSegments())));
            writes.add(unseen.contains(segment.segmentId()) ? put.ifAbsent() : put);
        }
        removed.forEach(id -> writes.add(Write.delete(Item.of(partition, ItemKeys.segment(id)))));
        int marks = removed.isEmpty() ? 0 : 1;
        if (marks > 0) {
            // A removed segment leaves no trace in the index of changes, so this item tells readers about the removal.
            writes.add(Write.put(Item.of(partition, ItemKeys.REMOVED).with(ItemKeys.VERSION, version)));
        }
        Map<String, NavigableMap<Integer, Long>> highest = highestOffsetsForRoom.apply(maxActions - writes.size() - 1);
        highest.forEach((sortKey, raised) -> writes.add(HighestItem.write(partition, sortKey, version, raised)));

        SummaryItem next = SummaryItem.after(commit, removed, commitId, highest.size() + marks);
        Write summary = Write.put(next.toItem(partition));
        writes.add(0, first ? summary.ifAbsent() : onlyAt(commit.expected(), summary));
        return writes;
    }

    /**
     * Whether a commit changes nothing but the summary. A repair ends with such a commit, so we use it to put back a
     * registry item that a restored table lacks.
     */
    private static boolean isEmpty(PartitionCommit commit, Set<UUID> removed) {
        return commit.segments().isEmpty()
                && commit.changes().isEmpty()
                && commit.summary().storedOffsets().isEmpty()
                && removed.isEmpty();
    }

    private static Write onlyAt(CommitId expected, Write summary) {
        if (expected.stamp() == CommitId.NO_STAMP) {
            return summary.onlyIf("#currentVersion = ?", expected.version());
        }
        return summary.onlyIf(
                "#currentVersion = ? AND (attribute_not_exists(#stamp) OR #stamp = ?)",
                expected.version(),
                expected.stamp());
    }

    /**
     * Returns the time at which an item expires, in seconds since 1970. Uses the local clock, because DynamoDB's time
     * to live needs a timestamp rather than a duration.
     */
    private static long expiry(Duration kept) {
        long now = Instant.now().getEpochSecond();
        long seconds = Math.max(0, kept.toSeconds());
        return seconds > Long.MAX_VALUE - now ? Long.MAX_VALUE : now + seconds;
    }
}

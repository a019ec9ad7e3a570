package dev.shelfmark.dynamodb.partition;

import dev.shelfmark.dynamodb.connection.Call;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.connection.Writes;
import dev.shelfmark.dynamodb.items.HeadItem;
import dev.shelfmark.dynamodb.items.HighestItem;
import dev.shelfmark.dynamodb.items.HistoryItem;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.PartitionChange;
import dev.shelfmark.dynamodb.items.SegmentItem;
import dev.shelfmark.dynamodb.items.Write;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.UUID;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;

/**
 * Changes partitions, each commit in one transaction. Its first action puts the head, on the condition that the
 * partition is at the expected version, which fences all other writers. New segments are put on the condition that they
 * have no record; the other actions need no condition.
 */
public final class PartitionWriter {

    /** Leaves room in a transaction for the head, the registry, the history and one item of highest offsets. */
    public static final int MAX_SEGMENTS = 96;

    private final DynamoDbTable table;
    private final Retention retention;

    public PartitionWriter(DynamoDbTable table, Retention retention) {
        this.table = table;
        this.retention = retention;
    }

    public CommitResult commit(PartitionKey key, PartitionCommit commit) {
        if (commit.segments().size() > MAX_SEGMENTS) {
            throw new StoreException.Unsupported(
                    "commit to " + key + ": " + commit.segments().size() + " segments in one commit; at most "
                            + MAX_SEGMENTS,
                    null);
        }
        PartitionChange change = PartitionChange.of(key, commit);
        String commitId = UUID.randomUUID().toString();
        Call call = table.changing("commit", "commit to " + key);
        List<Write> writes = writes(change, commitId, Writes.MAX_ACTIONS);
        CommitResult committed = new CommitResult.Committed();
        return table.writes().transaction(call, commitId, writes, committed, (reasons, cancelled, mayBeApplied) -> {
            if (reasons.isEmpty()) {
                throw cancelled;
            }
            CancellationOutcome verdict = CancellationOutcome.of(reasons.get(0), change, commitId, mayBeApplied);
            if (verdict == CancellationOutcome.MET && reasons.stream().anyMatch(Writes::conditionFailed)) {
                // A segment that was declared new has a record.
                verdict = mayBeApplied ? CancellationOutcome.UNKNOWN : CancellationOutcome.CONFLICT;
            }
            return switch (verdict) {
                case MET -> throw cancelled;
                case CONFLICT -> new CommitResult.VersionConflict();
                case APPLIED -> committed;
                case UNKNOWN -> throw movedOn(key, cancelled);
            };
        });
    }

    public static StoreException.OutcomeUnknown movedOn(PartitionKey key, TransactionCanceledException cancelled) {
        return new StoreException.OutcomeUnknown(
                "commit to " + key
                        + ": an earlier attempt got no answer, and the partition has moved on; read it to see"
                        + " whether this commit is part of it",
                cancelled);
    }

    /**
     * Returns the actions for one change.
     *
     * @param commitId the id of the transaction
     * @param maxActions how many actions are possible. There must be room for the segments, the head, the registry, the
     *     history and one item of highest offsets
     */
    public List<Write> writes(PartitionChange change, String commitId, int maxActions) {
        PartitionKey key = change.key();
        String partition = ItemKeys.partition(key);
        long version = change.head().version();
        List<Write> writes = new ArrayList<>();
        if (change.first()) {
            Item registered = Item.of(ItemKeys.registry(key.clusterId()), ItemKeys.registered(key));
            writes.add(
                    Write.put(registered.with("topicNameAtFirst", change.head().topicName())));
        }
        if (retention.keepsHistory() && !change.steps().isEmpty()) {
            long expiresAt = expiry(retention.history());
            writes.add(Write.put(HistoryItem.of(ItemKeys.history(key), version, change.steps(), expiresAt)));
        }
        for (SegmentRecord segment : change.segments()) {
            Write put = Write.put(SegmentItem.of(partition, segment, expiry(retention.deletedSegments())));
            writes.add(change.unseen().contains(segment.segmentId()) ? put.ifAbsent() : put);
        }
        change.removed().forEach(id -> writes.add(Write.delete(Item.of(partition, ItemKeys.segment(id)))));
        int marks = change.removed().isEmpty() ? 0 : 1;
        if (marks > 0) {
            // A reader cannot see that a record disappeared between two of its requests, so this item says so.
            writes.add(Write.put(Item.of(partition, ItemKeys.REMOVED).with(ItemKeys.VERSION, version)));
        }
        Map<String, NavigableMap<Integer, Long>> highest =
                HighestItem.group(change.head().highestOffsets(), version, maxActions - writes.size() - 1);
        highest.forEach((sortKey, raised) -> writes.add(HighestItem.write(partition, sortKey, version, raised)));

        HeadItem next = HeadItem.after(change, commitId, highest.size() + marks);
        Write head = Write.put(next.toItem(partition));
        writes.add(0, change.first() ? head.ifAbsent() : head.onlyIf("#currentVersion = ?", change.expectedVersion()));
        return writes;
    }

    /**
     * Returns the time at which an item expires, in seconds since 1970. Uses this machine's clock, because DynamoDB's
     * time to live needs a point in time.
     */
    private static long expiry(Duration kept) {
        long now = Instant.now().getEpochSecond();
        long seconds = Math.max(0, kept.toSeconds());
        return seconds > Long.MAX_VALUE - now ? Long.MAX_VALUE : now + seconds;
    }
}

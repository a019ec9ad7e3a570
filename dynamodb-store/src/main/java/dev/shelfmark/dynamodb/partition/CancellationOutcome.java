package dev.shelfmark.dynamodb.partition;

import dev.shelfmark.dynamodb.connection.Writes;
import dev.shelfmark.dynamodb.items.HeadItem;
import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.PartitionChange;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;

/**
 * What a cancelled transaction says about a head that it was to change.
 *
 * <p>If an earlier attempt got no answer, and the client token was not honoured, the condition may have failed because
 * that attempt was applied. So DynamoDB is asked to return the head for which the condition failed:
 *
 * <ul>
 *   <li>It names this commit: the commit was applied.
 *   <li>It is below this commit's version: no attempt was applied, and none will be, because the condition fails from
 *       now on.
 *   <li>It is at this commit's version or above it, and names another commit: this may have replaced our commit or
 *       followed it, so the outcome is unknown.
 * </ul>
 */
public enum CancellationOutcome {
    /** The head is not the reason for the cancellation. */
    MET,
    /** The partition is at another version. */
    CONFLICT,
    /** An earlier attempt at this commit was applied. */
    APPLIED,
    /** An earlier attempt may have been applied. */
    UNKNOWN;

    public static CancellationOutcome of(
            CancellationReason reason, PartitionChange change, String commitId, boolean mayBeApplied) {
        if (!Writes.conditionFailed(reason)) {
            return MET;
        }
        if (!reason.hasItem()) {
            return CONFLICT;
        }
        HeadItem head = HeadItem.parse(new Item(reason.item()));
        if (head.lastCommit().equals(commitId)) {
            return APPLIED;
        }
        return mayBeApplied && head.version() >= change.head().version() ? UNKNOWN : CONFLICT;
    }
}

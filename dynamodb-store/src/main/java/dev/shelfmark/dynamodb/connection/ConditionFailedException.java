package dev.shelfmark.dynamodb.connection;

import dev.shelfmark.dynamodb.items.Item;
import java.util.List;
import java.util.Optional;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;

/**
 * DynamoDB cancelled a transaction because the condition of at least one action failed. Actions are numbered from 0.
 */
public final class ConditionFailedException extends RuntimeException {

    private final List<CancellationReason> reasons;
    private final boolean mayBeApplied;

    ConditionFailedException(TransactionCanceledException cancelled, boolean mayBeApplied) {
        super(cancelled);
        this.reasons = cancelled.cancellationReasons();
        this.mayBeApplied = mayBeApplied;
    }

    static boolean conditionFailed(CancellationReason reason) {
        return "ConditionalCheckFailed".equals(reason.code());
    }

    /** Returns whether the action at this index in the transaction failed its condition. */
    public boolean failed(int action) {
        return conditionFailed(reasons.get(action));
    }

    /**
     * If the action is a put whose condition failed, returns the item that was already stored under its key, if any.
     */
    public Optional<Item> found(int action) {
        CancellationReason reason = reasons.get(action);
        return failed(action) && reason.hasItem() ? Optional.of(new Item(reason.item())) : Optional.empty();
    }

    /**
     * Whether an earlier attempt got no clear answer. The condition may then have failed because that attempt was
     * applied.
     */
    public boolean mayBeApplied() {
        return mayBeApplied;
    }
}

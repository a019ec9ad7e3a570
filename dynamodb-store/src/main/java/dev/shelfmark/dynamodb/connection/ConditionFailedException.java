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

    /** Returns whether the condition of an action failed, by its index in the transaction. */
    public boolean failed(int action) {
        return conditionFailed(reasons.get(action));
    }

    /** Returns the stored item that failed the condition of a put, if there is such an item. */
    public Optional<Item> found(int action) {
        CancellationReason reason = reasons.get(action);
        return failed(action) && reason.hasItem() ? Optional.of(new Item(reason.item())) : Optional.empty();
    }

    /**
     * Whether an earlier attempt got no answer. The condition may then have failed because that attempt was applied.
     */
    public boolean mayBeApplied() {
        return mayBeApplied;
    }
}

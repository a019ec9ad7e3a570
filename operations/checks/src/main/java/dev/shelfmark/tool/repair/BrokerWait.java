package dev.shelfmark.tool.repair;

import dev.shelfmark.retry.Deadline;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Waits, for a limited time, for something that brokers will do when they next poll the catalogue. */
final class BrokerWait {

    private static final Duration INTERVAL = Duration.ofMillis(250);

    private final Duration limit;
    private final Runnable checkCancelled;

    /** @param checkCancelled throws if the command was stopped */
    BrokerWait(Duration limit, Runnable checkCancelled) {
        this.limit = limit;
        this.checkCancelled = checkCancelled;
    }

    /** Waits for a condition, and returns false if the time ran out. */
    boolean until(BooleanSupplier condition) {
        return Deadline.in(limit).await(INTERVAL, () -> {
            if (condition.getAsBoolean()) {
                return true;
            }
            checkCancelled.run();
            return false;
        });
    }

    /** Returns a wait that may take several times as long. */
    BrokerWait times(int factor) {
        return new BrokerWait(limit.multipliedBy(factor), checkCancelled);
    }
}

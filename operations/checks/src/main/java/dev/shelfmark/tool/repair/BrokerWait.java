package dev.shelfmark.tool.repair;

import dev.shelfmark.retry.Deadline;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Waits, for a limited time, for something that brokers will do when they next poll the catalogue.
 *
 * @param checkCancelled throws if the command was stopped
 */
record BrokerWait(Duration limit, Runnable checkCancelled) {

    private static final Duration INTERVAL = Duration.ofMillis(250);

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
}

package dev.shelfmark.retry;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/** A point in time after which a caller gives up, by a {@link Ticker}. */
public record Deadline(long atNanos, Ticker ticker) {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    /** Creates a deadline that passes after a duration from now. */
    public static Deadline in(Duration duration) {
        return in(duration, Ticker.SYSTEM);
    }

    /** Same as {@link #in(Duration)}, by the given clock. */
    public static Deadline in(Duration duration, Ticker ticker) {
        return new Deadline(ticker.nanoTime() + duration.toNanos(), ticker);
    }

    /** Returns the remaining nanoseconds; negative if the deadline has passed. */
    public long nanosLeft() {
        return atNanos - ticker.nanoTime();
    }

    /**
     * Returns the remaining time, at most {@code atMost} and at least one millisecond, the shortest limit that drivers
     * accept.
     */
    public Duration left(Duration atMost) {
        long millis = Math.min(nanosLeft() / 1_000_000, atMost.toMillis());
        return Duration.ofMillis(Math.max(1, millis));
    }

    /** Whether no time is left. */
    public boolean passed() {
        return nanosLeft() <= 0;
    }

    /** Waits until a condition holds, the deadline passes, or the thread is interrupted. */
    public void await(BooleanSupplier condition) {
        while (!condition.getAsBoolean() && !passed() && !Thread.currentThread().isInterrupted()) {
            ticker.sleep(POLL_INTERVAL);
        }
    }
}

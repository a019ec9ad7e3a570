package dev.shelfmark.retry;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The time at which a caller gives up, measured by a {@link Ticker}. */
public record Deadline(long atNanos, Ticker ticker) {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    public static Deadline in(Duration duration) {
        return in(duration, Ticker.SYSTEM);
    }

    public static Deadline in(Duration duration, Ticker ticker) {
        return new Deadline(ticker.nanoTime() + duration.toNanos(), ticker);
    }

    /** Returns the remaining nanoseconds; negative if the deadline has passed. */
    public long nanosLeft() {
        return atNanos - ticker.nanoTime();
    }

    /**
     * Returns the remaining time as a timeout for a driver. The result is capped at {@code atMost}, and is never less
     * than one millisecond, which is the shortest timeout that drivers accept.
     */
    public Duration left(Duration atMost) {
        long millis = Math.min(nanosLeft() / 1_000_000, atMost.toMillis());
        return Duration.ofMillis(Math.max(1, millis));
    }

    public boolean passed() {
        return nanosLeft() <= 0;
    }

    /** Waits until a condition holds, the deadline passes, or the thread is interrupted. */
    public void await(BooleanSupplier condition) {
        await(POLL_INTERVAL, condition);
    }

    /**
     * Like {@link #await(BooleanSupplier)}, with a longer pause for a condition that sends a request.
     *
     * @return whether the condition has held
     */
    public boolean await(Duration pause, BooleanSupplier condition) {
        return poll(pause, condition::getAsBoolean, holds -> holds);
    }

    /** Looks until the result is as wanted, the deadline passes, or the thread is interrupted, and returns the last result. */
    public <T> T poll(Duration pause, Supplier<T> look, Predicate<T> isWanted) {
        T result = look.get();
        while (!isWanted.test(result) && !passed() && !Thread.currentThread().isInterrupted()) {
            ticker.sleep(pause);
            result = look.get();
        }
        return result;
    }
}

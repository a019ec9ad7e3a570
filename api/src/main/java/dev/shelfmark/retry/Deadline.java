package dev.shelfmark.retry;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** A point in time after which a caller gives up, by {@link System#nanoTime}. */
public record Deadline(long atNanos) {

    private static final long LOOK_AGAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** Creates a deadline that passes after a duration from now. */
    public static Deadline in(Duration duration) {
        return new Deadline(System.nanoTime() + duration.toNanos());
    }

    /** Returns the remaining nanoseconds; negative if the deadline has passed. */
    public long nanosLeft() {
        return atNanos - System.nanoTime();
    }

    /**
     * Returns the remaining time, at most {@code atMost} and at least one millisecond, the shortest limit that drivers
     * accept.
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
        while (!condition.getAsBoolean() && !passed() && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(LOOK_AGAIN_NANOS);
        }
    }
}

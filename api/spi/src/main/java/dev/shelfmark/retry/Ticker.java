package dev.shelfmark.retry;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** A monotonic clock that can also sleep. Tests and simulations replace it, in order to control time. */
@FunctionalInterface
public interface Ticker {

    Ticker SYSTEM = System::nanoTime;

    /**
     * Returns nanoseconds since an arbitrary origin. The cache orders events by this value, so a simulated clock must
     * advance with every call.
     */
    long nanoTime();

    /** Sleeps for the given time. Returns false if the thread was interrupted, and leaves its interrupt flag set. */
    default boolean sleep(Duration pause) {
        try {
            TimeUnit.NANOSECONDS.sleep(pause.toNanos());
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Returns the calling thread's source of jitter for pauses. A simulation returns a seeded one. */
    default RandomGenerator jitter() {
        return ThreadLocalRandom.current();
    }
}

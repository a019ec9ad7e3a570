package dev.shelfmark.soak.differential;

import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.retry.Ticker;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Bounded waits for a cluster whose brokers come and go. */
final class Patience {

    /** Longer than any fault, together with the start of the brokers on a busy machine. */
    static final Duration LIMIT = Duration.ofMinutes(5);

    private Patience() {}

    /** Repeats a request until it succeeds, and returns the answer. */
    static <T> T answer(String what, Supplier<Future<T>> request) {
        long end = System.nanoTime() + LIMIT.toNanos();
        while (true) {
            try {
                return Kafka.answer(request.get(), what);
            } catch (IllegalStateException e) {
                if (System.nanoTime() - end > 0) {
                    throw e;
                }
                sleep(Duration.ofMillis(500));
            }
        }
    }

    /** Waits for a condition, and returns whether it came true within the limit. */
    static boolean until(Duration limit, Duration poll, BooleanSupplier condition) {
        long end = System.nanoTime() + limit.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - end > 0) {
                return false;
            }
            sleep(poll);
        }
        return true;
    }

    /** Waits, at most for the limit, until two observations in a row are equal. */
    static void untilSteady(Duration limit, Duration interval, Supplier<?> observation) {
        long end = System.nanoTime() + limit.toNanos();
        Object before;
        Object now = observation.get();
        do {
            before = now;
            sleep(interval);
            now = observation.get();
        } while (!now.equals(before) && System.nanoTime() - end < 0);
    }

    static void sleep(Duration length) {
        if (!Ticker.SYSTEM.sleep(length)) {
            throw new IllegalStateException("interrupted");
        }
    }
}

package dev.shelfmark.plugin.metrics;

import dev.shelfmark.retry.Ticker;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;

/**
 * A histogram of the latencies in the last one to two minutes, with eight buckets for each power of two. Recording is
 * lock-free and cheap, which matters because a cached lookup takes only a few hundred nanoseconds.
 */
public final class LatencyHistogram {

    private static final int STEPS = 8;
    private static final int BUCKETS = Long.SIZE * STEPS;
    private static final long WINDOW_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LongAdder count = new LongAdder();
    private final Ticker ticker;
    private final AtomicLong windowStartNanos;
    private volatile AtomicLongArray current = new AtomicLongArray(BUCKETS);
    private volatile AtomicLongArray previous = new AtomicLongArray(BUCKETS);

    LatencyHistogram(Ticker ticker) {
        this.ticker = ticker;
        this.windowStartNanos = new AtomicLong(ticker.nanoTime());
    }

    public void record(long nanos) {
        count.increment();
        rotate(ticker.nanoTime());
        current.incrementAndGet(bucket(nanos));
    }

    /** Returns the total number of latencies recorded, including those that are no longer recent. */
    long count() {
        return count.sum();
    }

    /** Returns the given quantile (0 to 1) of the recent latencies in seconds, or 0 if there are none. */
    double quantileSeconds(double share) {
        rotate(ticker.nanoTime());
        AtomicLongArray newer = current;
        AtomicLongArray older = previous;
        long all = 0;
        for (int i = 0; i < BUCKETS; i++) {
            all += newer.get(i) + older.get(i);
        }
        long wanted = (long) Math.ceil(all * share);
        long seen = 0;
        for (int i = 0; i < BUCKETS && all > 0; i++) {
            seen += newer.get(i) + older.get(i);
            if (seen >= wanted) {
                return upperBoundNanos(i) / 1e9;
            }
        }
        return 0;
    }

    private void rotate(long now) {
        long start = windowStartNanos.get();
        if (now - start >= WINDOW_NANOS && windowStartNanos.compareAndSet(start, now)) {
            // If nothing was recorded for a while, the last window is too old to count.
            previous = now - start < 2 * WINDOW_NANOS ? current : new AtomicLongArray(BUCKETS);
            current = new AtomicLongArray(BUCKETS);
        }
    }

    private static int bucket(long nanos) {
        long value = Math.max(nanos, STEPS);
        int power = Long.SIZE - 1 - Long.numberOfLeadingZeros(value);
        int step = (int) (value >>> (power - 3)) & (STEPS - 1);
        return power * STEPS + step;
    }

    private static double upperBoundNanos(int bucket) {
        int power = bucket / STEPS;
        int step = bucket % STEPS;
        return Math.scalb(1.0 + (step + 1) / (double) STEPS, power);
    }
}

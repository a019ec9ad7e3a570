package dev.shelfmark.plugin.bridge;

import dev.shelfmark.plugin.broker.ControllerMetrics;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A broker's metadata offset, together with the plugin's clock and the thread that samples the offset. */
final class FakeController {

    private final AtomicLong records = new AtomicLong();
    private final AtomicLong skippedNanos = new AtomicLong();
    private final Queue<Runnable> samples = new ArrayDeque<>();

    /** Hides the offset until the first records are sent, so that the rule is off in tests that send none. */
    ControllerMetrics metrics() {
        OptionalLong offset = records.get() == 0 ? OptionalLong.empty() : OptionalLong.of(records.get());
        return new ControllerMetrics(offset, OptionalLong.empty(), false);
    }

    long nanoTime() {
        return System.nanoTime() + skippedNanos.get();
    }

    ScheduledExecutorService samplingThread() {
        return new ScheduledThreadPoolExecutor(1) {
            @Override
            public @Nullable ScheduledFuture<?> schedule(Runnable sample, long delay, TimeUnit unit) {
                samples.add(sample);
                return null;
            }
        };
    }

    void sendRecords() {
        for (int i = 0; i < 100; i++) {
            records.incrementAndGet();
            Optional.ofNullable(samples.poll()).ifPresent(Runnable::run);
        }
    }

    void fallSilent() {
        skippedNanos.addAndGet(Duration.ofSeconds(6).toNanos());
    }
}

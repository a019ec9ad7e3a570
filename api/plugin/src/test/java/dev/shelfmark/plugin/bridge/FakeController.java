package dev.shelfmark.plugin.bridge;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.metrics.Gauge;
import org.apache.kafka.common.metrics.JmxReporter;
import org.apache.kafka.common.metrics.KafkaMetricsContext;
import org.apache.kafka.common.metrics.MetricConfig;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Time;
import org.jspecify.annotations.Nullable;

/** A broker's metadata offset, together with the plugin's clock and the thread that samples the offset. */
final class FakeController {

    private final AtomicLong records = new AtomicLong();
    private final AtomicLong skippedNanos = new AtomicLong();
    private final Queue<Runnable> samples = new ArrayDeque<>();

    /** Shows the offset in JMX until the result is closed. */
    Metrics publish() {
        Metrics metrics = new Metrics(
                new MetricConfig(), List.of(new JmxReporter()), Time.SYSTEM, new KafkaMetricsContext("kafka.server"));
        metrics.addMetric(metrics.metricName("last-applied-record-offset", "broker-metadata-metrics"), (Gauge<Long>)
                (config, now) -> records.get());
        return metrics;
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

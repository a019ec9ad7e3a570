package dev.shelfmark.plugin.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.kafka.common.metrics.Gauge;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What is recorded is read back from the metric that has its name. */
final class MetricValuesTest {

    /** A bucket is at most an eighth wider than its lower bound, and a metric shows the upper bound. */
    private static final double ROUNDING = 1.125;

    private long nowNanos = -5;
    private final RlmmMetrics metrics = new RlmmMetrics(() -> nowNanos);
    private final Map<String, Gauge<?>> published = new HashMap<>();

    MetricValuesTest() {
        metrics.publishTo((metric, gauge) -> published.put(
                metric.name() + (metric.tags().isEmpty() ? "" : metric.tags().values()), gauge));
    }

    private double value(String name) {
        assertThat(published).containsKey(name);
        return ((Number) Objects.requireNonNull(published.get(name)).value(null, 0)).doubleValue();
    }

    private void assertLatency(String name, long nanos) {
        assertThat(value(name)).as(name).isBetween(nanos / 1e9, nanos / 1e9 * ROUNDING * 1.000_001);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 100, 101, 1_000})
    void quantilesAreThoseOfTheSortedLatencies(int count) {
        Random random = new Random(count);
        for (int operation = 0; operation < 20; operation++) {
            // From 16 ns to more than a minute.
            long[] nanos = LongStream.generate(() -> (long) Math.pow(2, 4 + random.nextDouble(32)))
                    .limit(count)
                    .toArray();
            LongStream.of(nanos).forEach(metrics.call("call " + operation)::record);
            Arrays.sort(nanos);

            String tag = "[call " + operation + "]";
            assertLatency("call-latency-p50-seconds" + tag, nanos[(count + 1) / 2 - 1]);
            assertLatency("call-latency-p99-seconds" + tag, nanos[(count * 99 + 99) / 100 - 1]);
            assertLatency("call-latency-max-seconds" + tag, nanos[count - 1]);
            assertThat(value("calls-total" + tag)).isEqualTo(count);
        }
    }

    @Test
    void aLatencyCountsForAtLeastOneMinuteAndAtMostTwo() {
        String longest = "call-latency-max-seconds[lookup]";
        metrics.call("lookup").record(7_000_000_000L);
        nowNanos += TimeUnit.SECONDS.toNanos(61);
        metrics.call("lookup").record(3_000_000);
        assertLatency(longest, 7_000_000_000L);
        assertLatency("call-latency-p50-seconds[lookup]", 3_000_000);

        nowNanos += TimeUnit.SECONDS.toNanos(59);
        assertLatency(longest, 7_000_000_000L);
        nowNanos += TimeUnit.SECONDS.toNanos(1);
        assertLatency(longest, 3_000_000);

        metrics.call("lookup").record(5_000_000);
        nowNanos += TimeUnit.SECONDS.toNanos(120);
        assertThat(value(longest)).isZero();
        assertThat(value("calls-total[lookup]")).isEqualTo(3);
    }

    @Test
    void eachEventAddsToItsOwnMetric() {
        metrics.requested("commit", 5_000_000_000L, 4_000_000);
        metrics.requested("commit", 7, 1_000);
        metrics.requested("read", 1, 90_000);
        metrics.consumed("commit", 0.5, 4);
        metrics.consumed("commit", 0, 3);
        metrics.consumed("commit", 1, 0);
        metrics.retried("commit", "40001");
        metrics.retried("commit", "40001");
        metrics.retried("commit", "57014");
        metrics.loaded(30, 6_000_000_000L);
        metrics.recordRejection("list");
        metrics.recordFailure("list");
        metrics.recordUnapplied("refused");
        metrics.recordUnapplied("ignored");
        metrics.recordUnapplied("ignored");
        List<Runnable> events = List.of(
                metrics::answeredFromMemory,
                metrics::answeredDuringOutage,
                metrics::conflicted,
                metrics::outcomeUnknown,
                metrics::listShortened,
                metrics::gapPassed);
        for (int i = 1; i <= events.size(); i++) {
            Collections.nCopies(i, events.get(i - 1)).forEach(Runnable::run);
        }

        assertLatency("store-request-latency-max-seconds[commit]", 4_000_000);
        assertLatency("store-request-latency-max-seconds[read]", 90_000);
        assertLatency("partition-load-latency-p50-seconds", 6_000_000_000L);
        assertThat(published.keySet().stream()
                        .filter(name -> name.contains("-total"))
                        .map(name -> String.format(Locale.ROOT, "%s %.1f", name, value(name))))
                .containsExactlyInAnyOrder(
                        "store-requests-total[commit] 2.0",
                        "store-requests-total[read] 1.0",
                        "store-rows-total[commit] 5000000007.0",
                        "store-rows-total[read] 1.0",
                        "store-read-units-total[commit] 1.5",
                        "store-write-units-total[commit] 7.0",
                        "store-retries-total[commit, 40001] 2.0",
                        "store-retries-total[commit, 57014] 1.0",
                        "partition-loads-total 1.0",
                        "loaded-segments-total 30.0",
                        "calls-total[list] 1.0",
                        "call-failures-total[list] 2.0",
                        "unapplied-updates-total[refused] 1.0",
                        "unapplied-updates-total[ignored] 2.0",
                        "memory-answers-total 1.0",
                        "outage-answers-total 2.0",
                        "commit-conflicts-total 3.0",
                        "commit-outcomes-unknown-total 4.0",
                        "shortened-lists-total 5.0",
                        "gap-passes-total 6.0");
    }
}

package dev.shelfmark.plugin.metrics;

import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.StoreListener;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import javax.management.JMException;
import javax.management.ObjectName;
import org.apache.kafka.common.metrics.Gauge;
import org.apache.kafka.common.metrics.JmxReporter;
import org.apache.kafka.common.metrics.KafkaMetricsContext;
import org.apache.kafka.common.metrics.MetricConfig;
import org.apache.kafka.common.metrics.Metrics;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The plugin's metrics. They are JMX beans named {@code dev.shelfmark:type=catalogue,broker=…}, and are also published
 * among the broker's own metrics if it supports that. Values are computed when they are read.
 */
public final class RlmmMetrics implements StoreListener, CatalogueListener, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RlmmMetrics.class);
    private static final String GROUP = "catalogue";

    private final Map<String, LatencyHistogram> calls = new ConcurrentHashMap<>();
    private final Map<String, LatencyHistogram> others = new ConcurrentHashMap<>();
    private final Map<String, DoubleAdder> counters = new ConcurrentHashMap<>();
    private final LedPartitions led;
    private final Ticker ticker;

    private final List<Published> published = new ArrayList<>();
    private final List<BiConsumer<Metric, Gauge<?>>> publishers = new ArrayList<>();

    private @Nullable Metrics jmx;
    private @Nullable ObjectName ledBean;
    private boolean closed;

    public RlmmMetrics(Ticker ticker) {
        this.ticker = ticker;
        this.led = new LedPartitions(ticker);
    }

    /**
     * Publishes all current and future metrics to JMX. Their names include the broker's id, because a JVM may run
     * several brokers.
     */
    public synchronized void publishAsJmx(int brokerId) {
        if (closed) {
            return;
        }
        MetricConfig config = new MetricConfig().tags(Map.of("broker", Integer.toString(brokerId)));
        JmxReporter reporter = new JmxReporter();
        reporter.contextChange(new KafkaMetricsContext("dev.shelfmark"));
        Metrics beans = new Metrics(config);
        beans.addReporter(reporter);
        jmx = beans;
        publishTo((metric, gauge) -> beans.addMetric(
                beans.metricName(metric.name(), GROUP, metric.description(), metric.tags()), null, gauge));
        try {
            ObjectName name = new ObjectName("dev.shelfmark:type=partitions,broker=" + brokerId);
            ManagementFactory.getPlatformMBeanServer().registerMBean(led, name);
            ledBean = name;
        } catch (JMException e) {
            LOG.warn("The metrics of partitions cannot be published: {}", e.toString());
        }
    }

    public LedPartitions led() {
        return led;
    }

    /** The name, description and tags of a metric, in the form that Kafka's APIs need. */
    public record Metric(String name, String description, LinkedHashMap<String, String> tags) {}

    private record Published(Metric metric, Gauge<?> gauge) {}

    /** Publishes all current and future metrics to {@code publisher} too. */
    public synchronized void publishTo(BiConsumer<Metric, Gauge<?>> publisher) {
        publishers.add(publisher);
        published.forEach(each -> register(publisher, each));
    }

    /**
     * Publishes a metric. Never throws: metrics are created during reads and writes, which must not fail because of
     * them.
     */
    private void register(BiConsumer<Metric, Gauge<?>> publisher, Published each) {
        if (closed) {
            // Skip it, because a metric that is registered now would never be unregistered.
            return;
        }
        try {
            publisher.accept(each.metric(), each.gauge());
        } catch (RuntimeException | Error e) {
            LOG.warn("The metric {} cannot be published", each.metric().name(), e);
        }
    }

    public void gauge(String name, String description, Supplier<? extends Number> value) {
        publish(name, description, Map.of(), value);
    }

    private synchronized void publish(
            String name, String description, Map<String, String> tags, Supplier<? extends Number> value) {
        // Sorted, so that a bean's name does not depend on the order of the map.
        LinkedHashMap<String, String> ordered = new LinkedHashMap<>(new TreeMap<>(tags));
        Published each =
                new Published(new Metric(name, description, ordered), (Gauge<Number>) (config, nowMs) -> value.get());
        published.add(each);
        publishers.forEach(publisher -> register(publisher, each));
    }

    /** Returns the latency histogram for one kind of call from Kafka. */
    public LatencyHistogram call(String name) {
        return calls.computeIfAbsent(name, unused -> histogram("call", Map.of("operation", name)));
    }

    /** Counts a call that was rejected immediately. */
    public void recordRejection(String call) {
        call(call).record(0);
        recordFailure(call);
    }

    public void recordFailure(String call) {
        count("call-failures-total", "calls of the broker that failed", Map.of("operation", call), 1);
    }

    private LatencyHistogram latency(String what, Map<String, String> tags) {
        return others.computeIfAbsent(what + tags, unused -> histogram(what, tags));
    }

    private LatencyHistogram histogram(String what, Map<String, String> tags) {
        LatencyHistogram times = new LatencyHistogram(ticker);
        publish(what + "s-total", what + "s since the start", tags, times::count);
        publish(
                what + "-latency-p50-seconds",
                "median time over the last few minutes",
                tags,
                () -> times.quantileSeconds(0.5));
        publish(
                what + "-latency-p99-seconds",
                "99th percentile over the last few minutes",
                tags,
                () -> times.quantileSeconds(0.99));
        publish(
                what + "-latency-max-seconds",
                "longest time in the last few minutes",
                tags,
                () -> times.quantileSeconds(1.0));
        return times;
    }

    public void increment(String name, String description) {
        count(name, description, Map.of(), 1);
    }

    private void count(String name, String description, Map<String, String> tags, double by) {
        DoubleAdder counter = counters.computeIfAbsent(tags.isEmpty() ? name : name + tags, unused -> {
            DoubleAdder created = new DoubleAdder();
            publish(name, description, tags, created::sum);
            return created;
        });
        counter.add(by);
    }

    @Override
    public void requested(String operation, long rows, long nanos) {
        latency("store-request", Map.of("operation", operation)).record(nanos);
        count("store-rows-total", "rows or items read or written", Map.of("operation", operation), (double) rows);
    }

    @Override
    public void consumed(String operation, double readUnits, double writeUnits) {
        if (readUnits > 0) {
            count("store-read-units-total", "read units billed", Map.of("operation", operation), readUnits);
        }
        if (writeUnits > 0) {
            count("store-write-units-total", "write units billed", Map.of("operation", operation), writeUnits);
        }
    }

    @Override
    public void retried(String operation, String reason) {
        count("store-retries-total", "requests tried again", Map.of("operation", operation, "reason", reason), 1);
    }

    @Override
    public void loaded(long segments, long nanos) {
        latency("partition-load", Map.of()).record(nanos);
        count("loaded-segments-total", "segments read into memory", Map.of(), (double) segments);
    }

    @Override
    public void cacheIsTooSmall(long needed, long capacity) {
        LOG.warn(
                "The cache is too small for the partitions that this broker leads, so some of them are read from the database"
                        + " again and again. They need room for {} segments, and the cache has {}. Set rlmm.config.{}={},"
                        + " which leaves room to grow, at about 88 bytes of heap for each segment (logged once)",
                needed,
                capacity,
                RlmmConfig.CACHE_MAX_SEGMENTS,
                (needed * 3 / 2 + 999) / 1000 * 1000);
    }

    @Override
    public void answeredFromMemory() {
        increment("memory-answers-total", "answers from memory");
    }

    @Override
    public void answeredDuringOutage() {
        increment("outage-answers-total", "answers from memory because the store was unreachable");
    }

    @Override
    public void conflicted() {
        increment("commit-conflicts-total", "commits retried because another writer came first");
    }

    @Override
    public void outcomeUnknown() {
        increment(
                "commit-outcomes-unknown-total",
                "commits whose answer was lost and whose outcome was found by reading");
    }

    public void gapPassed() {
        increment("gap-passes-total", "reads for consumers that continued after a gap");
    }

    public void listShortened() {
        increment("shortened-lists-total", "lists from which segments were left out to protect records");
    }

    /**
     * Counts an update that changed nothing.
     *
     * @param kind why: {@code refused} or {@code ignored}
     */
    public void recordUnapplied(String kind) {
        count("unapplied-updates-total", "updates that changed nothing: refused or ignored", Map.of("kind", kind), 1);
    }

    @Override
    public synchronized void close() {
        closed = true;
        try {
            if (ledBean != null) {
                ManagementFactory.getPlatformMBeanServer().unregisterMBean(ledBean);
            }
        } catch (JMException e) {
            LOG.warn("The metrics of partitions cannot be unregistered: {}", e.toString());
        }
        if (jmx != null) {
            jmx.close();
        }
    }
}

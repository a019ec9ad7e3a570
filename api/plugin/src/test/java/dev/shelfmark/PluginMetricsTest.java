package dev.shelfmark;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.plugin.bridge.SwitchableProvider;
import dev.shelfmark.plugin.bridge.TopicProbe;
import dev.shelfmark.plugin.metrics.LedPartitionsMXBean;
import dev.shelfmark.plugin.metrics.RlmmMetrics;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The metrics of a running plugin have the values of its work, and the names and labels that the guide lists. */
final class PluginMetricsTest {

    private static final Path ROOT = Path.of("../..");
    private static final long TICK_NANOS = 1_000_000;

    private final String cluster = Uuid.randomUuid().toString();
    private final TopicIdPartition partition = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");
    private final Thread testThread = Thread.currentThread();
    private final AtomicLong nanos = new AtomicLong(1L << 50);

    @AutoClose
    private final CatalogueRemoteLogMetadataManager broker =
            Plugins.probing(() -> TopicProbe.Result.STARTABLE, new DirectReads() {
                /** Time passes only when the test's own thread looks at the clock. */
                @Override
                public Ticker ticker() {
                    return () -> nanos.addAndGet(Thread.currentThread().equals(testThread) ? TICK_NANOS : 0);
                }

                @Override
                public boolean hasJmx() {
                    return false;
                }
            });

    private void start(CatalogueCondition condition) {
        SwitchableProvider.server(cluster)
                .database
                .putCluster(new ClusterRecord(cluster, ClusterState.READY, 1, Instant.EPOCH, "test", "", condition));
        broker.configure(Map.of(
                "store",
                "switchable",
                "switchable.server",
                cluster,
                "cluster.id",
                cluster,
                "broker.id",
                1,
                "log.dir",
                "/nowhere",
                "cluster.state.poll.ms",
                "100"));
        broker.onPartitionLeadershipChanges(Set.of(partition), Set.of());
        await(() -> value("ready") == 1);
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(10))
                .until(condition);
    }

    private double value(String name) {
        return Plugins.metrics(broker).getOrDefault(name, Double.NaN);
    }

    @Test
    void callsAreCountedAndTimed() throws Exception {
        start(CatalogueCondition.ORDINARY);
        long began = nanos.get();
        for (long start = 0; start < 30; start += 10) {
            RemoteLogSegmentId id = RemoteLogSegmentId.generateNew(partition);
            broker.addRemoteLogSegmentMetadata(
                            new RemoteLogSegmentMetadata(id, start, start + 9, 1, 1, 1, 100, Map.of(0, start)))
                    .get(30, TimeUnit.SECONDS);
        }
        assertThat(broker.listRemoteLogSegments(partition)).toIterable().hasSize(3);
        for (int i = 0; i < 2; i++) {
            assertThat(broker.remoteLogSegmentMetadata(partition, 0, 5)).isEmpty();
        }
        double seconds = (nanos.get() - began) / 1e9;
        await(() -> value("calls-total[add]") == 3 && value("waiting-writes") == 0);

        for (String call : List.of("add", "list", "lookup")) {
            assertThat(value("call-latency-max-seconds[" + call + "]")).as(call).isBetween(TICK_NANOS / 1e9, seconds);
        }
        assertThat(Plugins.metrics(broker))
                .containsAllEntriesOf(Map.of(
                        "calls-total[list]", 1.0,
                        "calls-total[lookup]", 2.0,
                        "store-requests-total[commit]", 3.0,
                        "led-partitions", 1.0,
                        "cached-segments", 3.0,
                        "cache-demand-ratio", (3 + 8) / 1e6,
                        "quarantined-partitions", 0.0,
                        "server-changes-total", 0.0));
    }

    @Test
    void theGuideListsExactlyTheMetricsThatThePluginRegisters() throws Exception {
        start(CatalogueCondition.PREPARING_ROLLBACK);
        await(() -> value("bridge-source-of-truth") == 2 && value("bridge-waiting-writes") == 0);
        RlmmMetrics metrics = broker.plugin().metrics();
        reportEveryEvent(metrics);

        Map<String, Set<String>> registered = new ConcurrentHashMap<>(exportedOfLedPartitions());
        metrics.publishTo((metric, gauge) -> registered.put(
                "shelfmark_" + metric.name().replace('-', '_'), metric.tags().keySet()));
        // Only a write that overlaps with a cutover registers this one, which BridgeTest checks.
        registered.put("shelfmark_bridge_writes_carried_over_total", Set.of());

        assertThat(documented()).containsExactlyInAnyOrderEntriesOf(registered);
    }

    /** A counter is registered at its first event. We find the events by reflection, so that no new one is forgotten. */
    private static void reportEveryEvent(RlmmMetrics metrics) throws ReflectiveOperationException {
        Map<Class<?>, Object> arguments = Map.of(String.class, "any", long.class, 1L, double.class, 1.0);
        for (Method method : RlmmMetrics.class.getMethods()) {
            List<Class<?>> types = List.of(method.getParameterTypes());
            if (method.getDeclaringClass() == RlmmMetrics.class
                    && !Set.of("close", "increment").contains(method.getName())
                    && arguments.keySet().containsAll(types)) {
                method.invoke(metrics, types.stream().map(arguments::get).toArray());
            }
        }
    }

    /** The exporter's rules give each attribute of this bean its name and labels. */
    private static Map<String, Set<String>> exportedOfLedPartitions() throws IOException {
        String rules = Files.readString(ROOT.resolve("distribution/observability/jmx-exporter.yml"));
        Map<String, Set<String>> exported = new HashMap<>();
        for (Method getter : LedPartitionsMXBean.class.getMethods()) {
            Matcher rule = Pattern.compile(
                            "<>" + getter.getName().substring(3) + "\"\\s+name: (\\w+)[^{]+\\{broker: (.*)}")
                    .matcher(rules);
            assertThat(rule.find()).as("a rule for %s", getter).isTrue();
            exported.put(rule.group(1), Set.copyOf(found("(\\w+):", rule.group(2))));
        }
        return exported;
    }

    private static Map<String, Set<String>> documented() throws IOException {
        String page = Files.readString(ROOT.resolve("docs/reference/metrics.md"));
        Map<String, Set<String>> labelsByName = new HashMap<>();
        for (String row : found("(?m)^\\| (`shelfmark_.*)", page.substring(page.indexOf("## The brokers' metrics")))) {
            String[] cells = row.split("\\|", -1);
            String full = "";
            for (String name : found("`([^`]+)`", cells[0])) {
                // The name after "a_p50_seconds" may be shortened to "…_p99_seconds".
                full = name.startsWith("…") ? full.replaceFirst("_[^_]+_seconds$", name.substring(1)) : name;
                labelsByName.put(full, Set.copyOf(found("`(\\w+)`", cells[1])));
            }
        }
        return labelsByName;
    }

    private static List<String> found(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}

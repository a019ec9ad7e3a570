package dev.shelfmark.plugin.join;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.DirectReads;
import dev.shelfmark.Plugins;
import dev.shelfmark.plugin.bridge.SwitchableProvider;
import dev.shelfmark.plugin.bridge.TopicProbe;
import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Safeguard;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.management.JMException;
import javax.management.ObjectName;
import javax.management.StandardMBean;
import org.apache.kafka.common.TopicIdPartition;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** A whole plugin with two log directories and their MBeans. The test moves its clock, and runs its reviews of joins. */
public final class FakeBroker implements AutoCloseable {

    /** Other tests in this JVM ignore the log directories of a broker with another id. */
    private static final int ID = 77;

    final Path first;
    final Path second;
    final Path notes;
    final Map<String, Object> settings = new HashMap<>();
    volatile Runnable beforeNotesHang = () -> {};

    private final String cluster = UUID.randomUUID().toString();
    private final SwitchableProvider.Server server = SwitchableProvider.server(cluster);
    private final ServerSocket listener = new ServerSocket(0);
    private final List<ObjectName> mbeans = new ArrayList<>();
    private final AtomicLong skippedNanos = new AtomicLong();
    private CatalogueRemoteLogMetadataManager plugin = new CatalogueRemoteLogMetadataManager();
    private Runnable review = () -> {};
    private long revision;
    private volatile CompletableFuture<Boolean> diskAnswers = CompletableFuture.completedFuture(true);

    /** Kafka's metrics have this shape. */
    public interface GaugeMXBean {
        long getValue();
    }

    FakeBroker(Path disks) throws IOException, JMException {
        first = logDirectory(disks.resolve("first"));
        second = logDirectory(disks.resolve("second"));
        notes = Files.createDirectory(disks.resolve("state")).resolve("shelfmark-joins");
        settings.putAll(Map.of(
                "store",
                "switchable",
                "switchable.server",
                cluster,
                "cluster.id",
                cluster,
                "broker.id",
                ID,
                "log.dir",
                first.toString(),
                "state.directory",
                disks.resolve("state").toString(),
                "cluster.state.poll.ms",
                "100"));
        settings.put("remote.log.metadata.common.client.bootstrap.servers", "localhost:" + listener.getLocalPort());
        setState(ClusterState.IMPORTING);
    }

    private Path logDirectory(Path path) throws IOException, JMException {
        Files.writeString(Files.createDirectory(path).resolve("meta.properties"), "node.id=" + ID);
        show("type=LogManager,name=LogDirectoryOffline,logDirectory=" + ObjectName.quote(path.toString()), 0);
        return path;
    }

    void setState(ClusterState state) {
        server.database.putCluster(new ClusterRecord(cluster, state, ++revision, Instant.EPOCH, "test", ""));
    }

    void start(TopicIdPartition followed) throws Exception {
        plugin = Plugins.probing(() -> TopicProbe.Result.STARTABLE, new Environment());
        plugin.configure(settings);
        announce(Set.of(), Set.of(followed));
        await(() -> plugin.isReady(followed));
    }

    /** For the notes this is a kill, because the plugin does not write them when it closes. */
    void stop() {
        plugin.close();
    }

    CatalogueRemoteLogMetadataManager plugin() {
        return plugin;
    }

    void announce(Set<TopicIdPartition> leaders, Set<TopicIdPartition> followers) throws InterruptedException {
        Thread metadata = new Thread(() -> plugin.onPartitionLeadershipChanges(leaders, followers));
        metadata.start();
        metadata.join();
    }

    /** Makes each read and write of the notes hang, while the journal and the checkpoint go on working. */
    void hangNotes() {
        diskAnswers = new CompletableFuture<>();
    }

    void releaseNotes() {
        diskAnswers.complete(true);
    }

    void reviewAfter(Duration time) {
        skippedNanos.addAndGet(time.toNanos());
        review.run();
    }

    /** Returns what a heartbeat says about the last review, or an empty string. Each new revision causes a heartbeat. */
    String warning(Safeguard safeguard) {
        setState(ClusterState.READY);
        await(() -> heartbeat()
                .filter(beat -> beat.acknowledgedRevision() == revision)
                .isPresent());
        return heartbeat().orElseThrow().safeguardsOff().getOrDefault(safeguard, "");
    }

    private Optional<BrokerHeartbeat> heartbeat() {
        return server.database.heartbeats(cluster).stream().findFirst();
    }

    static void await(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(5))
                .until(condition);
    }

    /** Shows metrics that match any {@link FakeLog}. */
    void showLogStart(TopicIdPartition partition, long offset) throws JMException {
        showLogStart(partition, () -> offset);
    }

    void showLogStart(TopicIdPartition partition, GaugeMXBean offset) throws JMException {
        hide("Log");
        String log = "type=Log,topic=" + partition.topic() + ",partition=" + partition.partition() + ",name=";
        show(log + "LogStartOffset", offset);
        show(log + "LogEndOffset", 1000);
        show(log + "NumLogSegments", 1);
        show(log + "Size", 1);
    }

    private void show(String properties, long value) throws JMException {
        show(properties, () -> value);
    }

    private void show(String properties, GaugeMXBean gauge) throws JMException {
        ObjectName name = new ObjectName("kafka.log:" + properties);
        ManagementFactory.getPlatformMBeanServer()
                .registerMBean(new StandardMBean(gauge, GaugeMXBean.class, true), name);
        mbeans.add(name);
    }

    void hide(String type) throws JMException {
        for (ObjectName name : List.copyOf(mbeans)) {
            if (type.equals(name.getKeyProperty("type"))) {
                ManagementFactory.getPlatformMBeanServer().unregisterMBean(name);
                mbeans.remove(name);
            }
        }
    }

    @Override
    public void close() throws IOException, JMException {
        stop();
        releaseNotes();
        hide("Log");
        hide("LogManager");
        listener.close();
    }

    private final class Environment extends DirectReads {

        @Override
        public Ticker ticker() {
            return () -> System.nanoTime() + skippedNanos.get();
        }

        @Override
        public StateDirectory stateDirectory(Path path, Path logDirectory) {
            return new WatchedDirectory(super.stateDirectory(path, logDirectory), file -> {
                if (file.equals(notes)) {
                    beforeNotesHang.run();
                    diskAnswers.join();
                }
            });
        }

        @Override
        public ScheduledExecutorService scheduler(int brokerId, String purpose) {
            if (!purpose.equals("joins")) {
                return super.scheduler(brokerId, purpose);
            }
            review = () -> {};
            return new ScheduledThreadPoolExecutor(1) {
                @Override
                public @Nullable ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
                    review = task;
                    return null;
                }
            };
        }
    }
}

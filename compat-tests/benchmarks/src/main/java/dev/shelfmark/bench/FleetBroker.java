package dev.shelfmark.bench;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.bench.FleetCalls.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.awaitility.Awaitility;

/** A real plugin, called as a broker's tasks and consumers call it, on threads with Kafka's names. Checks each answer. */
final class FleetBroker implements AutoCloseable {

    /** Kafka has ten threads for copying and ten for retention, but a fleet shares one machine. */
    private static final int TASK_THREADS = 2;

    private static final Duration BETWEEN_LEADER_LOOKUPS = Duration.ofMillis(50);
    private static final Duration BETWEEN_FOLLOWER_LOOKUPS = Duration.ofSeconds(1);
    private static final Duration LIMIT = Duration.ofMinutes(1);

    private final CatalogueRemoteLogMetadataManager plugin = new CatalogueRemoteLogMetadataManager();
    private final Fleet.Size size;
    private final Layout layout;
    private final FleetCalls calls;
    private final List<TopicIdPartition> led;
    private final List<TopicIdPartition> followed = new ArrayList<>();
    private final List<ScheduledExecutorService> pools = new ArrayList<>();

    /** The led partitions whose copy task has not found its start yet. */
    private final Set<TopicIdPartition> notCopying = ConcurrentHashMap.newKeySet();

    /** The partitions whose retention or poll has not succeeded yet. */
    private final Set<TopicIdPartition> unanswered = ConcurrentHashMap.newKeySet();

    /** Used by the copy thread only. */
    private long uploads;

    private volatile boolean closing;

    private interface Task {
        void run() throws RemoteStorageException, ExecutionException, InterruptedException, TimeoutException;
    }

    FleetBroker(int id, Fleet.Size size, FleetCalls calls) {
        this.size = size;
        this.layout = size.layout();
        this.calls = calls;
        this.led = size.ledBy(id);
        for (int replica = 1; replica < Fleet.REPLICAS; replica++) {
            followed.addAll(size.ledBy((id + replica) % size.brokers()));
        }
        notCopying.addAll(led);
        unanswered.addAll(led);
        unanswered.addAll(followed);
    }

    /** Configures the plugin, waits until it is ready, and starts all tasks at once, as a starting broker does. */
    void start(Map<String, ?> settings) {
        plugin.configure(settings);
        // Kafka starts its tasks in the order of the sets that it announces.
        plugin.onPartitionLeadershipChanges(new LinkedHashSet<>(led), new LinkedHashSet<>(followed));
        Awaitility.await("a ready plugin").atMost(LIMIT).until(() -> plugin.isReady(led.get(0)));
        ScheduledExecutorService copying = pool("kafka-rlm-copy-thread-pool", TASK_THREADS);
        ScheduledExecutorService retention = pool("kafka-rlm-expiration-thread-pool", TASK_THREADS);
        ScheduledExecutorService followers = pool("kafka-rlm-follower-thread-pool", TASK_THREADS);
        for (TopicIdPartition partition : led) {
            repeatIfReady(copying, partition, () -> findStartOfCopying(partition));
            repeatIfReady(retention, partition, () -> expire(partition));
        }
        followed.forEach(partition -> repeatIfReady(followers, partition, () -> poll(partition)));
        repeat(pool("kafka-rlm-copy-thread-pool", 1), size.uploadInterval(), this::uploadAndDelete);
        ScheduledExecutorService readers = pool("remote-log-reader", TASK_THREADS);
        repeat(readers, BETWEEN_LEADER_LOOKUPS, () -> lookUp(led, Kind.LEADER_LOOKUP));
        repeat(readers, BETWEEN_FOLLOWER_LOOKUPS, () -> lookUp(followed, Kind.FOLLOWER_LOOKUP));
    }

    /** Whether the task of every partition has succeeded once. */
    boolean hasAnsweredAll() {
        return unanswered.isEmpty() && notCopying.isEmpty();
    }

    private ScheduledExecutorService pool(String name, int threads) {
        ScheduledExecutorService pool = Executors.newScheduledThreadPool(threads, task -> new Thread(task, name));
        pools.add(pool);
        return pool;
    }

    private void repeatIfReady(ScheduledExecutorService pool, TopicIdPartition partition, Task task) {
        repeat(pool, size.taskInterval(), () -> {
            if (plugin.isReady(partition)) {
                task.run();
            }
        });
    }

    private void repeat(ScheduledExecutorService pool, Duration delay, Task task) {
        Future<?> unused = pool.scheduleWithFixedDelay(() -> run(task), 0, delay.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void run(Task task) {
        try {
            task.run();
        } catch (RetriableException | ExecutionException e) {
            calls.recordRetriableFailure();
        } catch (RemoteStorageException | InterruptedException | TimeoutException | RuntimeException | Error e) {
            if (!closing) {
                calls.recordFatalFailure(e);
            }
        }
    }

    private void expire(TopicIdPartition partition) throws RemoteStorageException {
        int original = 0;
        boolean hasLeftovers = false;
        for (Iterator<RemoteLogSegmentMetadata> all = plugin.listRemoteLogSegments(partition); all.hasNext(); ) {
            RemoteLogSegmentMetadata segment = all.next();
            if (segment.endOffset() <= lastOffset()) {
                original++;
            }
            hasLeftovers |= segment.state() == RemoteLogSegmentState.DELETE_SEGMENT_STARTED;
        }
        if (original != layout.live()) {
            throw new AssertionError(partition + " has " + original + " of its " + layout.live() + " segments");
        }
        Iterator<RemoteLogSegmentMetadata> ofEpoch = plugin.listRemoteLogSegments(partition, Layout.EPOCH);
        // The clean-up that follows one of this broker's deletions sees nothing else, or nothing if that has ended.
        if (!hasLeftovers && (ofEpoch.hasNext() || unanswered.contains(partition))) {
            layout.checkListed(ofEpoch.next(), partition, 0);
        }
        unanswered.remove(partition);
    }

    /** Kafka's copy task asks this once after a leader change. */
    private void findStartOfCopying(TopicIdPartition partition) throws RemoteStorageException {
        if (notCopying.contains(partition)) {
            layout.checkListed(
                    plugin.listRemoteLogSegments(partition, Layout.EPOCH).next(), partition, 0);
            checkHighestOffset(partition);
            notCopying.remove(partition);
        }
    }

    private void poll(TopicIdPartition partition) throws RemoteStorageException {
        checkHighestOffset(partition);
        unanswered.remove(partition);
    }

    private void checkHighestOffset(TopicIdPartition partition) throws RemoteStorageException {
        Optional<Long> highest = plugin.highestOffsetForEpoch(partition, Layout.EPOCH);
        if (highest.isEmpty() || highest.get() < lastOffset()) {
            throw new AssertionError("the highest offset of " + partition + " is " + highest);
        }
    }

    /** Reports the whole life of one more segment, so that the catalogue keeps its size. */
    private void uploadAndDelete()
            throws RemoteStorageException, ExecutionException, InterruptedException, TimeoutException {
        TopicIdPartition partition = led.get((int) (uploads % led.size()));
        long segment = layout.live() + uploads / led.size();
        uploads++;
        for (RemoteLogSegmentState state : RemoteLogSegmentState.values()) {
            long begin = System.nanoTime();
            layout.report(plugin, partition, segment, state).get(LIMIT.toSeconds(), TimeUnit.SECONDS);
            calls.recordDuration(Kind.COMMIT, begin);
        }
    }

    private void lookUp(List<TopicIdPartition> among, Kind kind) throws RemoteStorageException {
        TopicIdPartition partition = among.get(ThreadLocalRandom.current().nextInt(among.size()));
        long offset = ThreadLocalRandom.current().nextLong(lastOffset() + 1);
        long begin = System.nanoTime();
        Optional<RemoteLogSegmentMetadata> answer = plugin.remoteLogSegmentMetadata(partition, Layout.EPOCH, offset);
        calls.recordDuration(kind, begin);
        layout.check(answer, partition, offset);
    }

    /** The last offset of the segments that each partition had at the start. */
    private long lastOffset() {
        return (long) layout.live() * Layout.OFFSETS - 1;
    }

    @Override
    public void close() {
        closing = true;
        pools.forEach(ScheduledExecutorService::shutdownNow);
        plugin.close();
    }
}

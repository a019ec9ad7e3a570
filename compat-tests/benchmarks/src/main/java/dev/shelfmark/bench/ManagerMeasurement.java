package dev.shelfmark.bench;

import dev.shelfmark.compat.harness.Concurrently;
import java.io.IOException;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntToLongFunction;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.utils.internals.ChildFirstClassLoader;
import org.apache.kafka.server.log.remote.metadata.storage.ClassLoaderAwareRemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/** Opens and calls a metadata manager as a broker does, checks every answer, and measures the time. */
final class ManagerMeasurement {

    /** The prefix of the settings that are passed to the manager. */
    static final String MANAGER = "manager.";

    /** The plugin's class path; without it Kafka's own manager is measured. */
    static final String PLUGIN = "plugin";

    static final String PARTITIONS = "partitions";
    static final String SEGMENTS = "segments";
    static final String LOOKUPS = "lookups";

    static final String WRITE_SECONDS = "write.seconds";
    static final String DELETED_SEGMENTS = "deleted.segments";

    /** The row in which Shelfmark's import stands beside the time that Kafka's own manager needs to read the same topic. */
    static final String IMPORT_ROW = "import, beside Kafka's replay, s";

    static final String COMPARED_IMPORT_ROW = "import and comparison, beside Kafka's replay, s";

    /** How many uploads are reported together before a deletion. */
    private static final int UPLOADS_AT_ONCE = 500;

    private static final String READER_THREAD = "remote-log-reader-0";
    private static final String RETENTION_THREAD = "kafka-rlm-expiration-thread-pool-0";
    private static final String METADATA_THREAD = "kafka-1-metadata-loader-event-handler";

    private static final int WRITERS = 4;
    private static final int MOST_SERIES_OF_REPORTS = 6;
    private static final int LOOKUPS_PER_SEGMENT = 4;
    private static final Duration LIMIT = Duration.ofMinutes(10);

    /** Longer than the time for which Shelfmark serves a leader's lists without a version check. */
    private static final Duration BETWEEN_PASSES = Duration.ofMillis(5_100);

    private final Map<String, ?> settings;
    private final Layout layout;
    private final List<TopicIdPartition> partitions;
    private final int lookups;
    private final List<String> results = new ArrayList<>();

    private interface Calls {
        void run() throws RemoteStorageException;
    }

    ManagerMeasurement(Map<String, ?> settings) {
        this.settings = settings;
        this.layout = Layout.measured(number(PARTITIONS), number(SEGMENTS));
        this.partitions = layout.all();
        this.lookups = number(LOOKUPS);
    }

    /** Returns one line per result: the value, a tab and the row's name. */
    List<String> run() {
        try {
            long held = leader();
            add("heap per segment, bytes", (double) (held - liveBytes()) / layout.liveSegments());
            if (settings.containsKey(PLUGIN) && lookups > 0) {
                follower();
            }
            return results;
        } catch (IOException | RemoteStorageException e) {
            throw new IllegalStateException("the metadata manager failed", e);
        }
    }

    /** Measures as the leader of every partition. Returns the live heap bytes with everything cached. */
    private long leader() throws IOException, RemoteStorageException {
        long begin = System.nanoTime();
        try (RemoteLogMetadataManager manager = open()) {
            manager.onPartitionLeadershipChanges(Set.copyOf(partitions), Set.of());
            runAs(READER_THREAD, () -> {
                awaitAnswer(manager, new Random().nextInt(partitions.size()));
                add("from opening the manager to its first correct lookup, ms", millisSince(begin));
                for (int partition = 0; partition < partitions.size(); partition++) {
                    awaitAnswer(manager, partition);
                }
            });
            add("from opening the manager until every partition answers, ms", millisSince(begin));
            if (!settings.containsKey(PLUGIN)) {
                double replaySeconds = millisSince(begin) / 1e3;
                add(IMPORT_ROW, replaySeconds);
                add(COMPARED_IMPORT_ROW, replaySeconds);
            }
            runAs(RETENTION_THREAD, () -> beginToLead(manager));
            long held = liveBytes();

            if (lookups > 0) {
                readFromMemory(manager);
            }
            if (number(WRITE_SECONDS) > 0) {
                report(manager);
            }
            if (number(DELETED_SEGMENTS) > 0) {
                deleteTopic(manager, number(DELETED_SEGMENTS));
            }
            return held;
        }
    }

    private void readFromMemory(RemoteLogMetadataManager manager) throws RemoteStorageException {
        Random random = new Random(1);
        lookUp(manager, "random lookup in memory", lookups, i -> random.nextLong(questions()));
        lookUp(manager, "sequential lookup in memory", 4 * lookups, i -> i % questions());
        LockSupport.parkNanos(BETWEEN_PASSES.toNanos());
        long pass = System.nanoTime();
        retentionPass(manager);
        add("retention pass over all partitions, ms", millisSince(pass));
    }

    /** Shelfmark keeps in memory what it leads; the answers to a follower come from the database. */
    private void follower() throws IOException, RemoteStorageException {
        try (RemoteLogMetadataManager manager = open()) {
            manager.onPartitionLeadershipChanges(Set.of(), Set.copyOf(partitions));
            runAs(READER_THREAD, () -> awaitAnswer(manager, 0));
            Random random = new Random(2);
            lookUp(manager, "lookup outside memory", lookups / 50, i -> random.nextLong(questions()));
        }
    }

    private RemoteLogMetadataManager open() throws IOException {
        Map<String, Object> given = new HashMap<>();
        settings.forEach((key, value) -> {
            if (key.startsWith(MANAGER)) {
                given.put(key.substring(MANAGER.length()), value);
            }
        });
        given.put("broker.id", 1);
        given.put("node.id", 1);
        Path results = Path.of(String.valueOf(settings.get(Probe.RESULTS)));
        given.put(
                "log.dir",
                Files.createTempDirectory(results.getParent(), "log-").toString());
        Object plugin = settings.get(PLUGIN);
        if (plugin == null) {
            TopicBasedRemoteLogMetadataManager manager = new TopicBasedRemoteLogMetadataManager();
            manager.configure(given);
            manager.onBrokerReady();
            return manager;
        }
        ClassLoader loader =
                new ChildFirstClassLoader(plugin.toString(), getClass().getClassLoader());
        try {
            RemoteLogMetadataManager manager = new ClassLoaderAwareRemoteLogMetadataManager(
                    (RemoteLogMetadataManager) loader.loadClass("dev.shelfmark.CatalogueRemoteLogMetadataManager")
                            .getDeclaredConstructor()
                            .newInstance(),
                    loader);
            manager.configure(given);
            return manager;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot load the plugin from " + plugin, e);
        }
    }

    /** Asks for a partition's first offset until the manager is ready, as a broker's clients do. */
    private void awaitAnswer(RemoteLogMetadataManager manager, int number) {
        TopicIdPartition partition = partitions.get(number);
        long deadline = System.nanoTime() + LIMIT.toNanos();
        while (true) {
            try {
                long offset = 0;
                layout.check(manager.remoteLogSegmentMetadata(partition, Layout.EPOCH, offset), partition, offset);
                return;
            } catch (KafkaException | RemoteStorageException | IllegalStateException e) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IllegalStateException(partition + " is not answered within " + LIMIT, e);
                }
                LockSupport.parkNanos(5_000_000);
            }
        }
    }

    /** The number of distinct lookups: several per segment, since a consumer fetches it in parts. */
    private long questions() {
        return LOOKUPS_PER_SEGMENT * layout.liveSegments();
    }

    private void lookUp(RemoteLogMetadataManager manager, String row, int count, IntToLongFunction questions)
            throws RemoteStorageException {
        runAs(READER_THREAD, () -> timeLookups(manager, row, count, questions));
    }

    private void timeLookups(RemoteLogMetadataManager manager, String row, int count, IntToLongFunction questions)
            throws RemoteStorageException {
        long perPartition = questions() / partitions.size();
        long[] nanos = new long[count];
        // The first half only warms up.
        for (int i = 0; i < 2 * count; i++) {
            long question = questions.applyAsLong(i);
            TopicIdPartition partition = partitions.get((int) (question / perPartition));
            long offset = question % perPartition * (Layout.OFFSETS / LOOKUPS_PER_SEGMENT);
            long begin = System.nanoTime();
            var answer = manager.remoteLogSegmentMetadata(partition, Layout.EPOCH, offset);
            nanos[i % count] = System.nanoTime() - begin;
            layout.check(answer, partition, offset);
        }
        Arrays.sort(nanos);
        add(row + ", p50, us", nanos[count / 2] / 1e3);
        add(row + ", p99, us", nanos[(int) (count * 0.99)] / 1e3);
    }

    /** A new leader's first cycle sees no segment that may be on its disk, so only the later ones can be checked. */
    private void beginToLead(RemoteLogMetadataManager manager) throws RemoteStorageException {
        for (TopicIdPartition partition : partitions) {
            if (manager.highestOffsetForEpoch(partition, Layout.EPOCH).isEmpty()) {
                throw new AssertionError(partition + " has no highest offset");
            }
            manager.listRemoteLogSegments(partition).forEachRemaining(segment -> {});
        }
        listAsRetentionDoes(manager);
    }

    private void retentionPass(RemoteLogMetadataManager manager) throws RemoteStorageException {
        runAs(RETENTION_THREAD, () -> listAsRetentionDoes(manager));
    }

    /** Shelfmark tells Kafka's threads apart by their names, and lets some wait longer than others. */
    private static void runAs(String threadName, Calls calls) throws RemoteStorageException {
        Thread thread = Thread.currentThread();
        String name = thread.getName();
        thread.setName(threadName);
        try {
            calls.run();
        } finally {
            thread.setName(name);
        }
    }

    /** Makes the calls of Kafka's retention task: list all segments, then the oldest of each epoch. */
    private void listAsRetentionDoes(RemoteLogMetadataManager manager) throws RemoteStorageException {
        for (TopicIdPartition partition : partitions) {
            Set<Integer> epochs = new HashSet<>();
            int segments = 0;
            Iterator<RemoteLogSegmentMetadata> all = manager.listRemoteLogSegments(partition);
            while (all.hasNext()) {
                epochs.addAll(all.next().segmentLeaderEpochs().keySet());
                segments++;
            }
            if (segments != layout.live() || !epochs.equals(Set.of(Layout.EPOCH))) {
                throw new AssertionError(partition + " has " + segments + " segments of epochs " + epochs);
            }
            RemoteLogSegmentMetadata first =
                    manager.listRemoteLogSegments(partition, Layout.EPOCH).next();
            layout.checkListed(first, partition, 0);
        }
    }

    private static void lead(RemoteLogMetadataManager manager, Layout topic) {
        manager.onPartitionLeadershipChanges(Set.copyOf(topic.all()), Set.of());
        for (TopicIdPartition partition : topic.all()) {
            long deadline = System.nanoTime() + LIMIT.toNanos();
            while (!manager.isReady(partition)) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IllegalStateException(partition + " is not ready within " + LIMIT);
                }
                LockSupport.parkNanos(5_000_000);
            }
        }
    }

    /** Fills a topic of one partition, and measures for how long its deletion blocks Kafka's metadata thread. */
    private void deleteTopic(RemoteLogMetadataManager manager, int segments) throws RemoteStorageException {
        Layout topic = new Layout("deleted-" + UUID.randomUUID(), 1, 0, segments);
        TopicIdPartition partition = topic.partition(0);
        lead(manager, topic);
        for (int first = 0; first < segments; first += UPLOADS_AT_ONCE) {
            List<CompletableFuture<Void>> reports = new ArrayList<>();
            for (int segment = first; segment < Math.min(segments, first + UPLOADS_AT_ONCE); segment++) {
                reports.add(topic.report(manager, partition, segment, RemoteLogSegmentState.COPY_SEGMENT_STARTED));
                reports.add(topic.report(manager, partition, segment, RemoteLogSegmentState.COPY_SEGMENT_FINISHED));
            }
            awaitAll(reports);
        }
        long begin = System.nanoTime();
        runAs(METADATA_THREAD, () -> deletePartition(manager, topic, partition));
        add("deletion of a partition of " + segments + " segments, ms", millisSince(begin));
        if (manager.listRemoteLogSegments(partition).hasNext()) {
            throw new AssertionError(partition + " still has segments after its deletion");
        }
    }

    /** Makes the calls of Kafka's deletion of a partition. It would delete the objects between the two states. */
    private static void deletePartition(RemoteLogMetadataManager manager, Layout topic, TopicIdPartition partition)
            throws RemoteStorageException {
        List<RemoteLogSegmentMetadata> listed = new ArrayList<>();
        manager.listRemoteLogSegments(partition).forEachRemaining(listed::add);
        if (listed.size() != topic.live()) {
            throw new AssertionError(partition + " has " + listed.size() + " segments, not " + topic.live());
        }
        for (RemoteLogSegmentState state :
                List.of(RemoteLogSegmentState.DELETE_SEGMENT_STARTED, RemoteLogSegmentState.DELETE_SEGMENT_FINISHED)) {
            List<CompletableFuture<Void>> reports = new ArrayList<>();
            for (RemoteLogSegmentMetadata segment : listed) {
                reports.add(topic.report(manager, partition, segment.startOffset() / Layout.OFFSETS, state));
            }
            awaitAll(reports);
        }
    }

    private static void awaitAll(List<CompletableFuture<Void>> reports) {
        CompletableFuture.allOf(reports.toArray(CompletableFuture<?>[]::new))
                .orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS)
                .join();
    }

    /** Each writer reports the whole life of one segment after another, and waits for each report. */
    private void report(RemoteLogMetadataManager manager) {
        Layout written = new Layout("written-" + UUID.randomUUID(), WRITERS, 0, 0);
        lead(manager, written);
        Duration series = Duration.ofSeconds(number(WRITE_SECONDS));
        AtomicLong segments = new AtomicLong();
        CompilationMXBean compiler = ManagementFactory.getCompilationMXBean();
        long reports = 0;
        // A series counts once the just-in-time compiler leaves the cores to it, as in a broker that has run for a
        // while.
        for (int round = 0; round < MOST_SERIES_OF_REPORTS; round++) {
            long compiledMs = compiler.getTotalCompilationTime();
            long end = System.nanoTime() + series.toNanos();
            List<Callable<Long>> writers = written.all().stream()
                    .<Callable<Long>>map(partition -> () -> reports(manager, written, partition, segments, end))
                    .toList();
            reports = Concurrently.run(writers).stream()
                    .mapToLong(Long::longValue)
                    .sum();
            if (round > 0 && compiler.getTotalCompilationTime() - compiledMs < series.toMillis() / 5) {
                break;
            }
        }
        add("segment reports, " + WRITERS + " threads, per second", (double) reports / series.toSeconds());
    }

    private static long reports(
            RemoteLogMetadataManager manager, Layout written, TopicIdPartition partition, AtomicLong segments, long end)
            throws RemoteStorageException, InterruptedException, ExecutionException, TimeoutException {
        long counted = 0;
        while (System.nanoTime() - end < 0) {
            long segment = segments.getAndIncrement();
            for (RemoteLogSegmentState state : RemoteLogSegmentState.values()) {
                written.report(manager, partition, segment, state).get(LIMIT.toSeconds(), TimeUnit.SECONDS);
                counted++;
            }
        }
        if (manager.listRemoteLogSegments(partition).hasNext()) {
            throw new AssertionError(partition + " still has segments, although each was reported as deleted");
        }
        return counted;
    }

    /** The heap in use after several full collections; the first ones only trigger cleaners. */
    private static long liveBytes() {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 4; i++) {
            System.gc();
            LockSupport.parkNanos(50_000_000);
            least = Math.min(
                    least,
                    ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
        }
        return least;
    }

    private int number(String setting) {
        return Integer.parseInt(String.valueOf(settings.get(setting)));
    }

    private static double millisSince(long begin) {
        return (System.nanoTime() - begin) / 1e6;
    }

    private void add(String row, double value) {
        results.add(value + "\t" + row);
    }
}

package dev.shelfmark.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TierOffsets;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.awaitility.Awaitility;

/** One soak test: traffic and faults run concurrently, followed by checks on the quiet cluster. */
final class SoakRun implements AutoCloseable {

    private static final int PARTITIONS = 2;
    private static final Duration LONGEST_RUN = Duration.ofDays(7);
    private static final Duration SETTLED = Duration.ofSeconds(90);

    /** The number of segments that retention by size keeps, and the number that it deletes at a time. */
    private static final int KEPT_SEGMENTS = 90;

    private static final int EXPIRED_SEGMENTS = 10;
    private static final int RECORDS_PER_SEGMENT = 40;

    /** Two leaders may upload the same records, and Kafka counts both. One batch that is deleted twice is more. */
    private static final int LEAST_KEPT_RECORDS = (KEPT_SEGMENTS - EXPIRED_SEGMENTS / 2) * RECORDS_PER_SEGMENT;

    private final CatalogueServer catalogue;
    private final Scenario scenario;
    private final TestCluster cluster;
    private final TieredTopic kept;
    private final TieredTopic shortened;
    private final long begin;
    private final List<String> found = new CopyOnWriteArrayList<>();
    private final Queue<String> notes = new ConcurrentLinkedQueue<>();

    /** Each step of the traffic holds the read lock. */
    private final ReadWriteLock traffic = new ReentrantReadWriteLock(true);

    private volatile boolean scenarioEnded;

    /** Starts the brokers and creates the topics. */
    SoakRun(CatalogueServer catalogue, Scenario scenario) {
        this.scenario = scenario;
        this.catalogue = catalogue;
        cluster = TestCluster.builder()
                .brokers(3)
                .cuttable()
                .catalogue(catalogue.brokerProperties(scenario.brokerSettings()))
                .startAsNew(catalogue);
        begin = System.nanoTime();
        note("three brokers run; the catalogue is at " + catalogue.address());
        kept = cluster.create(everywhere("kept").partitions(PARTITIONS));
        shortened = cluster.create(everywhere("shortened"));
    }

    TestCluster cluster() {
        return cluster;
    }

    /** Returns the topics that have traffic. */
    List<TieredTopic> topics() {
        return List.of(kept, shortened);
    }

    /** Runs until the scenario ends or a check fails, and returns the failures. */
    List<String> findFaults() {
        List<Ledger> ledgers = new ArrayList<>();
        List<Callable<Object>> tasks = new ArrayList<>();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            Ledger ledger = new Ledger(kept, partition);
            ledgers.add(ledger);
            tasks.add(task("reading " + kept.partition(partition), () -> writeAndRead(ledger)));
        }
        tasks.add(task("retention of " + shortened, () -> watchRetention(shortened)));
        tasks.add(task("causing faults", () -> {
            scenario.disturb(this);
            scenarioEnded = true;
        }));
        Concurrently.run(tasks, LONGEST_RUN);
        if (found.isEmpty()) {
            checked("the end", () -> checkQuietCluster(ledgers));
        }
        if (!found.isEmpty()) {
            cluster.printLogs(System.err);
        }
        ledgers.forEach(Ledger::close);
        return List.copyOf(found);
    }

    static TopicSpec everywhere(String name) {
        return TopicSpec.named(name, 1, 2, 3).with("min.insync.replicas", "2");
    }

    boolean running() {
        return found.isEmpty() && !scenarioEnded;
    }

    /** Returns a task whose failure counts as a fault found. */
    Callable<Object> task(String name, Runnable work) {
        return Executors.callable(() -> checked(name, work));
    }

    private void checked(String name, Runnable work) {
        try {
            work.run();
        } catch (RuntimeException | AssertionError e) {
            found.add(name + ": " + e);
            note("FAULT FOUND in " + name + ": " + e + ourFrames(e));
        }
    }

    private static String ourFrames(Throwable failure) {
        return Arrays.stream(failure.getStackTrace())
                .filter(frame -> frame.getClassName().startsWith("dev.shelfmark."))
                .map(frame -> "\n\tat " + frame)
                .collect(Collectors.joining());
    }

    /** Holds the traffic back during an outage of all brokers, which may last longer than clients wait. */
    void withoutTraffic(Runnable outage) {
        holding(traffic.writeLock(), outage);
    }

    private void step(Runnable request) {
        holding(traffic.readLock(), request);
    }

    private static void holding(Lock lock, Runnable work) {
        lock.lock();
        try {
            work.run();
        } finally {
            lock.unlock();
        }
    }

    private void writeAndRead(Ledger ledger) {
        while (running()) {
            for (int i = 0; i < 10; i++) {
                step(() -> ledger.write(20));
                pause(Duration.ofMillis(100));
            }
            step(ledger::verify);
        }
    }

    /** Retention may never delete more than the topic's settings allow, also while the database is away. */
    private void watchRetention(TieredTopic topic) {
        LongSummaryStatistics keptRecords = new LongSummaryStatistics();
        try (Ledger ledger = new Ledger(topic, 0)) {
            step(() -> ledger.write(KEPT_SEGMENTS * RECORDS_PER_SEGMENT));
            for (int second = 0; running(); second++) {
                if (second % 8 == 0) {
                    step(() -> retain(topic, KEPT_SEGMENTS + EXPIRED_SEGMENTS));
                    step(() -> ledger.write(EXPIRED_SEGMENTS * RECORDS_PER_SEGMENT));
                } else if (second % 8 == 4) {
                    step(() -> retain(topic, KEPT_SEGMENTS));
                }
                step(() -> keptRecords.accept(requireEnoughRecords(topic)));
                pause(Duration.ofSeconds(1));
            }
            // A failover may have brought expired rows back. Under the raised limit they would stay.
            step(() -> ledger.write(EXPIRED_SEGMENTS * RECORDS_PER_SEGMENT));
            step(() -> retain(topic, KEPT_SEGMENTS));
            note("retention by size has always kept at least " + keptRecords.getMin() + " of " + ledger.size()
                    + " records");
        }
    }

    private static long requireEnoughRecords(TieredTopic topic) {
        TierOffsets now = topic.await(0, "answering", offsets -> true);
        long records = now.end() - now.start();
        if (records < LEAST_KEPT_RECORDS) {
            throw new AssertionError("retention has deleted too much: " + now);
        }
        return records;
    }

    private static void retain(TieredTopic topic, int segments) {
        topic.configure("retention.bytes", Integer.toString(segments * TopicSpec.SEGMENT_BYTES));
    }

    /**
     * Cuts a leader off from Kafka until some time after it has been replaced. The test's clients lose it too. It leads the
     * topic whose limit keeps changing, so it would go on deleting by a limit that is out of date.
     */
    void cutOffLeader(Duration afterElection) {
        Broker leader = shortened.leader(0);
        note("cut " + leader + " off from Kafka until " + afterElection.toMillis() + " ms after it is replaced");
        cluster.network().cutOff(leader);
        try {
            cluster.awaitDown(leader);
            pause(afterElection);
        } finally {
            cluster.network().heal();
        }
        cluster.awaitUp(leader);
    }

    /**
     * Simulates a database that loses an acknowledged commit. If the segment has a second copy, as after a write that has
     * timed out, no read fails, and only the comparison of the objects with the rows finds the loss.
     */
    void removeSegment() {
        // Another fault may keep the database from taking this write for a while.
        Awaitility.await().atMost(SETTLED).ignoreExceptions().untilAsserted(this::tryToRemoveSegment);
    }

    private void tryToRemoveSegment() {
        SegmentRecord lost = rows(kept, 0).stream()
                .filter(row -> row.state() == SegmentState.COPY_SEGMENT_FINISHED)
                .findFirst()
                .orElseThrow();
        note("remove segment " + TextualId.of(lost.segmentId()) + " from the catalogue");
        catalogue.write(
                cluster.clusterId(),
                new TopicIdPartition(kept.id(), kept.partition(0)),
                List.of(
                        event(lost, SegmentState.DELETE_SEGMENT_STARTED),
                        event(lost, SegmentState.DELETE_SEGMENT_FINISHED)));
    }

    private static MetadataEvent event(SegmentRecord segment, SegmentState state) {
        return new MetadataEvent.UpdateSegment(segment.segmentId(), state, null, 1, System.currentTimeMillis());
    }

    /** Restarted brokers have nothing in memory: every answer comes from the database. */
    private void checkQuietCluster(List<Ledger> ledgers) {
        scenario.removeLeftovers(this);
        note("no more faults; restart the brokers and read everything");
        cluster.brokers().forEach(cluster::restart);
        int records = 0;
        for (Ledger ledger : ledgers) {
            records += ledger.verify().records();
        }
        note(records + " records are there");
        for (int partition = 0; partition < PARTITIONS; partition++) {
            awaitAgreement(kept, partition);
        }
        awaitAgreement(shortened, 0);
        scenario.check(this);
    }

    /** Waits until each object has a row, and each readable segment an object. */
    private void awaitAgreement(TieredTopic topic, int partition) {
        Awaitility.await().atMost(SETTLED).pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> {
            Set<String> objects = topic.remoteSegments(partition);
            List<SegmentRecord> rows = rows(topic, partition);
            assertThat(objects)
                    .as("objects of %s", topic.partition(partition))
                    .isSubsetOf(ids(rows, row -> row.state().live()))
                    .containsAll(ids(rows, SegmentRecord::finished));
            note(topic.partition(partition) + ": the catalogue has all " + objects.size() + " objects");
        });
    }

    private List<SegmentRecord> rows(TieredTopic topic, int partition) {
        return catalogue.records(cluster.clusterId(), topic.id(), partition);
    }

    private static Set<String> ids(List<SegmentRecord> rows, Predicate<SegmentRecord> which) {
        return rows.stream()
                .filter(which)
                .map(row -> TextualId.of(row.segmentId()))
                .collect(Collectors.toSet());
    }

    void note(String what) {
        String line = String.format(Locale.ROOT, "%6.1f s %s", (System.nanoTime() - begin) / 1e9, what);
        notes.add(line);
        System.out.println(line);
    }

    /** Returns what has happened so far: the faults that were caused and found, with their times. */
    String timeline() {
        return String.join("\n", notes);
    }

    static void pause(Duration duration) {
        if (!Ticker.SYSTEM.sleep(duration)) {
            throw new IllegalStateException("interrupted");
        }
    }

    @Override
    public void close() {
        cluster.close();
    }
}

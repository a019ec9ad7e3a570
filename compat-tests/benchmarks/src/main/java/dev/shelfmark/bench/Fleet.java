package dev.shelfmark.bench;

import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;

/** Measures many plugins on one PostgreSQL: while they all start at once and without a journal, and afterwards. They share this JVM. */
final class Fleet {

    static final int REPLICAS = 3;

    /** As many pools of {@link #POOL_SIZE} as fit the server's limit of connections. */
    static final int MAX_BROKERS = 70;

    private static final int POOL_SIZE = 4;
    private static final String CLUSTER = "fleet";
    private static final Duration LIMIT = Duration.ofMinutes(20);

    private final Size size;
    private final JdbcCatalogue database;
    private final FleetCalls calls = new FleetCalls();
    private final List<FleetBroker> brokers;

    /**
     * The size of a fleet, and the pace of its work.
     *
     * @param led how many partitions each broker leads
     * @param segments how many segments each partition has
     * @param taskInterval Kafka's {@code remote.log.manager.task.interval.ms}
     * @param uploadInterval the pause between two uploads of a broker
     */
    record Size(int brokers, int led, int segments, Duration taskInterval, Duration uploadInterval) {

        static final Size QUICK = new Size(REPLICAS, 20, 10, Duration.ofMillis(500), Duration.ofMillis(100));

        static Size of(int brokers) {
            return new Size(brokers, 2_000, 100, Duration.ofSeconds(30), Duration.ofSeconds(4));
        }

        Layout layout() {
            return Layout.measured(brokers * led, segments);
        }

        List<TopicIdPartition> ledBy(int broker) {
            return IntStream.range(broker * led, (broker + 1) * led)
                    .mapToObj(layout()::partition)
                    .toList();
        }
    }

    private Fleet(Size size, JdbcCatalogue database) {
        this.size = size;
        this.database = database;
        this.brokers = IntStream.range(0, size.brokers())
                .mapToObj(id -> new FleetBroker(id, size, calls))
                .toList();
    }

    static void measure(Size size, Path directory, Results results) throws IOException {
        try (JdbcCatalogue database = JdbcCatalogue.start()) {
            Fleet fleet = new Fleet(size, database);
            try {
                fleet.fill();
                fleet.measureStart(directory, results.under("fleet, starting"));
                fleet.measureSteadyState(results.under("fleet, running"));
            } finally {
                fleet.brokers.forEach(FleetBroker::close);
            }
        }
    }

    /** Writes all segments as an import does, which is much faster than commits. */
    private void fill() {
        try (StoreAdministration administration = database.administration()) {
            setState(administration, ClusterState.IMPORTING, 1);
            LoadClaim claim = administration.claimLoad(CLUSTER, ClusterState.IMPORTING, "bench", LIMIT);
            try (BulkLoader loader = ((LoadClaim.Granted) claim).loader()) {
                for (int broker = 0; broker < size.brokers(); broker++) {
                    Bench.step("write the segments of broker " + (broker + 1) + " of " + size.brokers());
                    BulkLoader.LoadResult result = loader.load(size.ledBy(broker).parallelStream()
                            .map(this::loadOf)
                            .toList());
                    if (result != BulkLoader.LoadResult.LOADED) {
                        throw new IllegalStateException("the fleet's segments were not written: " + result);
                    }
                }
            }
            setState(administration, ClusterState.READY, 2);
        }
        database.server().execute(JdbcCatalogue.DATABASE, "vacuum analyze");
        database.server().execute(JdbcCatalogue.DATABASE, "checkpoint");
    }

    private static void setState(StoreAdministration administration, ClusterState state, long revision) {
        if (!administration.putCluster(new ClusterRecord(CLUSTER, state, revision, Instant.now(), "bench", ""))) {
            throw new IllegalStateException("the fleet's cluster cannot be made " + state);
        }
    }

    private PartitionLoad loadOf(TopicIdPartition partition) {
        Layout layout = size.layout();
        PartitionUpdate update = new PartitionUpdate(PartitionSummary.NEW, id -> null);
        for (int segment = 0; segment < layout.live(); segment++) {
            update.apply(
                    partition.topic(),
                    KafkaMapping.event(layout.segment(partition, segment, RemoteLogSegmentState.COPY_SEGMENT_STARTED)));
            update.apply(
                    partition.topic(),
                    KafkaMapping.event(layout.update(partition, segment, RemoteLogSegmentState.COPY_SEGMENT_FINISHED)));
        }
        return new PartitionLoad(
                KafkaMapping.key(CLUSTER, partition),
                0,
                update.summary(),
                update.segments(),
                List.of(),
                Set.of(),
                0,
                1);
    }

    private void measureStart(Path directory, Results results) throws IOException {
        Bench.step("start " + size.brokers() + " plugins");
        List<Map<String, String>> settings = new ArrayList<>();
        for (int id = 0; id < size.brokers(); id++) {
            settings.add(settings(id, Files.createTempDirectory(directory, "log-")));
        }
        DatabaseLoad load = new DatabaseLoad(database.server());
        long begin = System.nanoTime();
        Concurrently.run(size.brokers(), id -> brokers.get(id).start(settings.get(id)));
        observeUntil(() -> brokers.stream().allMatch(FleetBroker::hasAnsweredAll), load);
        results.shelfmark("until every replica is answered, s", (System.nanoTime() - begin) / 1e9);
        load.addTo(results);
        calls.addTo(results);
    }

    private Map<String, String> settings(int id, Path logDirectory) {
        Map<String, String> settings = new HashMap<>(database.brokerSettings());
        // As in production; tests poll more often.
        settings.remove("cluster.state.poll.ms");
        settings.put("jdbc.pool.max.size", Integer.toString(POOL_SIZE));
        settings.put("cluster.id", CLUSTER);
        settings.put("node.id", Integer.toString(id));
        settings.put("log.dir", logDirectory.toString());
        return settings;
    }

    /** Lets one interval of Kafka's tasks pass, so that nothing of the start is counted, and measures two. */
    private void measureSteadyState(Results results) throws IOException {
        Bench.step("measure the running fleet");
        observeUntil(Deadline.in(size.taskInterval())::passed, new DatabaseLoad(database.server()));
        calls.clear();
        DatabaseLoad load = new DatabaseLoad(database.server());
        observeUntil(Deadline.in(size.taskInterval().multipliedBy(2))::passed, load);
        load.addTo(results);
        calls.addTo(results);
    }

    private void observeUntil(BooleanSupplier done, DatabaseLoad load) {
        Deadline limit = Deadline.in(LIMIT);
        do {
            load.sample();
            if (limit.passed() || !Ticker.SYSTEM.sleep(Duration.ofSeconds(1))) {
                throw new IllegalStateException("the fleet was interrupted, or did not get there within " + LIMIT);
            }
            calls.requireNoFatalFailure();
        } while (!done.getAsBoolean());
    }
}

package dev.shelfmark.soak.differential;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.remote.StorageControl;
import dev.shelfmark.compat.remote.StoragePoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;

/** One of the two clusters, with two brokers. It runs a script at its own pace. */
final class Side implements AutoCloseable {

    private static final Duration ROUND_LIMIT = Duration.ofMinutes(30);
    private static final Duration DELETION_LIMIT = Duration.ofSeconds(30);

    /** How many requests of one thread fit into a period of slow storage. So the longer it lasts, the slower it is. */
    private static final int SLOW_REQUESTS = 150;

    /** The quota lets a broker upload about one segment a second. */
    private static final ConfigEntry COPY_QUOTA = new ConfigEntry(
            "remote.log.manager.copy.max.bytes.per.second", Integer.toString(TopicOperations.SEGMENT_BYTES));

    private final String name;
    private final KafkaDistribution kafka;
    private final TestCluster cluster;
    private final @Nullable CatalogueServer database;
    private final @Nullable Migration migration;
    private final Path logs;
    private final List<LiveTopic> topics;
    private final Map<Integer, String> abandoned = new ConcurrentHashMap<>();
    private final AtomicInteger markers = new AtomicInteger();

    /** The partitions for which the current round ends in an unclean election. */
    private volatile Set<TopicPartition> diverging = Set.of();

    /** A deletion of all of a topic's objects that is about to begin, as seen on partition 0. */
    private record Deletion(Path directory, int objects, int leader) {}

    private Side(
            String name,
            KafkaDistribution kafka,
            TestCluster cluster,
            @Nullable CatalogueServer database,
            @Nullable Migration migration,
            Path logs) {
        this.name = name;
        this.kafka = kafka;
        this.cluster = cluster;
        this.database = database;
        this.migration = migration;
        this.logs = logs;
        this.topics = IntStream.range(0, Differential.HISTORIES)
                .mapToObj(topic -> new LiveTopic(this, Script.topicName(topic)))
                .toList();
    }

    /** Starts a cluster with Kafka's own manager. The brokers' output is collected in {@code logs}. */
    static Side withKafkasManager(KafkaDistribution kafka, Path logs) {
        TestCluster cluster = builder(kafka).catalogue(kafkasManager()).start();
        return new Side("default", kafka, cluster, null, null, logs);
    }

    /** Starts a cluster with the plugin whose jars are in a directory. */
    static Side withShelfmark(KafkaDistribution kafka, CatalogueServer database, Path plugin, Path logs) {
        TestCluster cluster =
                builder(kafka).catalogue(shelfmark(database, plugin)).startAfter(database::register);
        return new Side("shelfmark", kafka, cluster, database, null, logs);
    }

    /** Starts a cluster with Kafka's own manager, which gets the plugin when the script migrates. */
    static Side migrating(KafkaDistribution kafka, CatalogueServer database, Path plugin, Path logs) {
        Map<String, String> withPlugin = kafkasManager();
        withPlugin.putAll(shelfmark(database, plugin));
        TestCluster cluster = builder(kafka).catalogue(kafkasManager()).start();
        Migration migration = new Migration(database, withPlugin, cluster.directory());
        return new Side("shelfmark", kafka, cluster, database, migration, logs);
    }

    private static Map<String, String> kafkasManager() {
        Map<String, String> properties = new HashMap<>(TestCluster.KAFKAS_CATALOGUE);
        properties.put("rlmm.config.remote.log.metadata.topic.replication.factor", "2");
        // A deletion blocks the metadata thread, so a broker that should take over the metadata topic meanwhile
        // waits for itself. By default that lasts two minutes for each deleted partition.
        properties.put("rlmm.config.remote.log.metadata.producer.request.timeout.ms", "10000");
        properties.put("rlmm.config.remote.log.metadata.producer.delivery.timeout.ms", "15000");
        properties.put("rlmm.config.remote.log.metadata.consume.wait.ms", "15000");
        return properties;
    }

    private static Map<String, String> shelfmark(CatalogueServer database, Path plugin) {
        Map<String, String> properties = new HashMap<>(database.brokerProperties());
        properties.put("remote.log.metadata.manager.class.path", plugin + "/*");
        return properties;
    }

    private static TestCluster.Builder builder(KafkaDistribution kafka) {
        return TestCluster.builder()
                .kafka(kafka)
                .brokers(2)
                .racks()
                .twoLogDirectories()
                // On a busy machine, shorter limits would cause faults that are not in the script.
                .nodeConfig("broker.session.timeout.ms", "12000")
                .brokerConfig("remote.fetch.max.wait.ms", "10000")
                .brokerConfig("remote.log.manager.task.interval.ms", "1000")
                // Kafka's default is likewise twice the interval of the tasks.
                .brokerConfig("log.flush.start.offset.checkpoint.interval.ms", "2000");
    }

    TestCluster cluster() {
        return cluster;
    }

    KafkaDistribution kafka() {
        return kafka;
    }

    LiveTopic topic(int number) {
        return topics.get(number);
    }

    /** Returns the partitions of the histories that are still going on. */
    List<LivePartition> partitions() {
        return IntStream.range(0, topics.size())
                .filter(topic -> !abandoned.containsKey(topic))
                .boxed()
                .flatMap(topic -> topics.get(topic).partitions().stream())
                .toList();
    }

    boolean willElectUncleanly(TopicPartition partition) {
        return diverging.contains(partition);
    }

    /** Returns why a topic's history has ended early, if the cluster did not accept one of its operations. */
    Optional<String> abandonedBecause(int topic) {
        return Optional.ofNullable(abandoned.get(topic));
    }

    /** Runs all rounds, and waits until no more objects come or go. */
    void run(Script script) {
        for (int number = 0; number < script.rounds().size(); number++) {
            Script.Round round = script.rounds().get(number);
            System.out.println(now() + " " + name + ": round " + number + " " + round.faults());
            round.uncleanElection()
                    .ifPresentOrElse(election -> runAndElectUncleanly(round, election), () -> run(round));
            awaitMetadata();
        }
        Patience.untilSteady(
                Patience.LIMIT,
                Duration.ofSeconds(10),
                () -> topics.stream().map(LiveTopic::objectNames).toList());
    }

    /**
     * Runs a round on one broker alone, and then makes the other one the leader. Only partitions that were in sync take part,
     * so that both clusters lose the same records, namely the doomed ones of this round.
     */
    private void runAndElectUncleanly(Script.Round round, Fault election) {
        Broker stale = cluster.broker(election.broker());
        Broker other = cluster.broker(3 - election.broker());
        diverging = IntStream.range(0, topics.size())
                .filter(topic -> !abandoned.containsKey(topic))
                .boxed()
                .flatMap(topic -> topics.get(topic).replicated().stream())
                .collect(Collectors.toSet());
        note("begin: " + election + " of " + diverging);
        stale.stop();
        run(new Script.Round(round.steps(), List.of()));
        other.stop();
        cluster.awaitDown(other);
        startAfter(Duration.ZERO, List.of(stale));
        Patience.answer(
                "an unclean election",
                () -> cluster.admin()
                        .electLeaders(ElectionType.UNCLEAN, diverging)
                        .partitions());
        startAfter(Duration.ZERO, List.of(other));
        note("end: " + election);
        diverging = Set.of();
    }

    private void run(Script.Round round) {
        List<Callable<Object>> tasks = new ArrayList<>();
        List<CompletableFuture<Optional<Deletion>>> deletions = new ArrayList<>();
        for (int topic : IntStream.range(0, topics.size()).toArray()) {
            CompletableFuture<Optional<Deletion>> deletion = new CompletableFuture<>();
            deletions.add(deletion);
            tasks.add(Executors.callable(() -> apply(topic, round.steps().get(topic), deletion)));
        }
        round.faults().forEach(fault -> tasks.add(Executors.callable(() -> cause(fault, deletions))));
        Concurrently.run(tasks, ROUND_LIMIT);
    }

    private void apply(int number, List<Step> steps, CompletableFuture<Optional<Deletion>> firstDeletion) {
        LiveTopic topic = topics.get(number);
        for (Step step : abandoned.containsKey(number) ? List.<Step>of() : steps) {
            try {
                note(Script.topicName(number) + ": " + step);
                if (step.deletesAll() && !firstDeletion.isDone()) {
                    Path objects = topic.objects(0);
                    int count = StoredSegment.manifests(objects).size();
                    firstDeletion.complete(Optional.of(new Deletion(objects, count, topic.leader(0))));
                }
                step.action().accept(topic);
            } catch (RuntimeException e) {
                abandoned.put(number, "'" + step + "' failed: " + e);
                break;
            }
        }
        firstDeletion.complete(Optional.empty());
    }

    private void cause(Fault fault, List<CompletableFuture<Optional<Deletion>>> deletions) {
        int victim = fault.broker();
        if (fault.moment() instanceof Fault.After after) {
            Patience.sleep(after.delay());
        } else if (fault.moment() instanceof Fault.AmidDeletion amid) {
            Optional<Deletion> deletion = Concurrently.result(deletions.get(amid.topic()), "a deletion", ROUND_LIMIT);
            deletion.ifPresent(begun -> awaitProgress(begun, amid.percentLeft()));
            victim = deletion.map(Deletion::leader).filter(id -> id > 0).orElse(victim);
        }
        note("begin: " + fault);
        cause(fault.kind(), cluster.broker(victim), fault.length());
        note("end: " + fault);
    }

    /** At 100%, waits for the first object to go, because until then the broker may not have heard of the deletion. */
    private static void awaitProgress(Deletion deletion, int percentLeft) {
        int left = Math.max(0, Math.min(deletion.objects() - 1, deletion.objects() * percentLeft / 100));
        Patience.until(
                DELETION_LIMIT,
                Duration.ofMillis(10),
                () -> StoredSegment.manifests(deletion.directory()).size() <= left);
    }

    private void cause(Fault.Kind kind, Broker victim, Duration length) {
        switch (kind) {
            case RESTART -> {
                victim.stop();
                startAfter(length, List.of(victim));
            }
            case KILL -> {
                victim.kill();
                startAfter(length, List.of(victim));
            }
            case KILL_ALL -> {
                cluster.brokers().forEach(Broker::kill);
                startAfter(length, cluster.brokers());
            }
            case UNCLEAN_ELECTION -> throw new IllegalArgumentException("an unclean election needs a round of its own");
            case MIGRATION -> migrate();
            case COPY_QUOTA -> {
                changeQuota(AlterConfigOp.OpType.SET);
                Patience.sleep(length);
                changeQuota(AlterConfigOp.OpType.DELETE);
            }
            case DATABASE_OUTAGE -> {
                Optional.ofNullable(database).ifPresent(CatalogueServer::stop);
                Patience.sleep(length);
                Optional.ofNullable(database).ifPresent(CatalogueServer::resume);
            }
            case REFUSED_UPLOADS -> disturbStorage(StorageControl::failAt, length, StoragePoint.BEFORE_COPY);
            case UNACKNOWLEDGED_UPLOADS -> disturbStorage(StorageControl::failAt, length, StoragePoint.AFTER_COPY);
            case REFUSED_DELETIONS -> disturbStorage(StorageControl::failAt, length, StoragePoint.BEFORE_DELETE);
            case SLOW_STORAGE ->
                disturbStorage(
                        (storage, point) -> storage.slowAt(point, length.dividedBy(SLOW_REQUESTS)),
                        length,
                        StoragePoint.values());
        }
    }

    /** The cluster with Kafka's own manager only restarts, so that both clusters get new leaders. */
    private void migrate() {
        if (migration == null) {
            restartEachBroker(broker -> {});
        } else {
            migration.run(this);
        }
    }

    void restartEachBroker(Consumer<Broker> whileStopped) {
        for (Broker broker : cluster.brokers()) {
            broker.stop();
            whileStopped.accept(broker);
            startAfter(Duration.ZERO, List.of(broker));
            awaitMetadata();
        }
    }

    private void changeQuota(AlterConfigOp.OpType how) {
        ConfigResource allBrokers = new ConfigResource(ConfigResource.Type.BROKER, "");
        Patience.answer(
                "changing the copy quota",
                () -> cluster.admin()
                        .incrementalAlterConfigs(Map.of(allBrokers, List.of(new AlterConfigOp(COPY_QUOTA, how))))
                        .all());
    }

    private void startAfter(Duration length, List<Broker> brokers) {
        brokers.forEach(this::collectLog);
        Patience.sleep(length);
        brokers.forEach(Broker::start);
        brokers.forEach(cluster::awaitUp);
    }

    private void disturbStorage(BiConsumer<StorageControl, StoragePoint> how, Duration length, StoragePoint... points) {
        for (StoragePoint point : points) {
            cluster.brokers().forEach(broker -> how.accept(broker.storage(), point));
        }
        Patience.sleep(length);
        for (StoragePoint point : points) {
            cluster.brokers().forEach(broker -> broker.storage().release(point));
        }
    }

    /**
     * Waits until both brokers have acted on all earlier changes, which they do in order and on one thread. The proof is a new
     * topic whose directory appears. It takes two, because a broker handles the topics of a batch before its settings.
     */
    void awaitMetadata() {
        for (int i = 0; i < 2; i++) {
            String marker = Patience.answer("creating a marker topic", () -> {
                String topic = "marker" + markers.incrementAndGet();
                return cluster.admin()
                        .createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(1, 2)))))
                        .all()
                        .thenApply(created -> topic + "-0");
            });
            for (Broker broker : cluster.brokers()) {
                BooleanSupplier appeared = () ->
                        broker.logDirectories().stream().anyMatch(directory -> Files.exists(directory.resolve(marker)));
                if (!Patience.until(Patience.LIMIT, Duration.ofMillis(100), appeared)) {
                    throw new IllegalStateException(broker + " of the cluster '" + name + "' applies no more changes");
                }
            }
        }
    }

    /** Writes the time of an operation or a fault down, for comparison with the brokers' logs. */
    synchronized void note(String what) {
        try {
            Files.writeString(
                    logs.resolve(name + "-operations.log"),
                    now() + " " + what + "\n",
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write to " + logs, e);
        }
    }

    private static String now() {
        return String.format(Locale.ROOT, "%1$tT.%1$tL", LocalTime.now(ZoneId.systemDefault()));
    }

    /** Moves a broker's output away. That also keeps the wait for its next start cheap, which reads the whole file. */
    private void collectLog(Broker broker) {
        Path collected = logs.resolve(name + "-broker-" + broker.id() + ".log");
        try (var out = Files.newOutputStream(collected, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            Files.copy(broker.log(), out);
            Files.write(broker.log(), new byte[0]);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot collect the log of " + broker, e);
        }
    }

    @Override
    public void close() {
        try (cluster) {
            cluster.brokers().forEach(this::collectLog);
        }
    }
}

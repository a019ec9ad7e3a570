package dev.shelfmark.compat.broker.joins;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.GuideShell;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.Scram;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.StalledJoins;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.ClusterUnderTest;
import dev.shelfmark.compat.broker.assumptions.KafkaVersionsBrokerTest;
import dev.shelfmark.compat.broker.monitor.Accidents;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.retry.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * On three brokers with logins and ACLs, the replicas of broker 2 become late in several ways. {@code check} names exactly
 * those, and the cure replaces them under load although it is killed. Until then, a migration advises no restart.
 */
@Tag("long-commands")
@Order(1) // It takes long, and would otherwise run on its own at the end.
@Timeout(1200)
final class ReplicasBrokerTest {

    private static final String OPERATOR = "operator";
    private static final String VIEWER = "viewer";
    private static final int PER_EPOCH = 150;
    private static final List<String> LATE =
            List.of("lost-file", "moved", "overtaken", "re-elected", "restarted", "starts-later");

    private final Map<String, TieredTopic> topics = new LinkedHashMap<>();
    private final Map<String, Ledger> ledgers = new LinkedHashMap<>();
    private final Locale locale = Locale.getDefault(Locale.Category.FORMAT);
    private ClusterUnderTest shared;
    private StalledJoins joins;

    @TempDir
    private Path directory;

    /** Kafka's SCRAM client formats a number in the default locale, whose digits the tests have made Arabic. */
    @BeforeEach
    void useLatinDigits() {
        Locale.setDefault(Locale.Category.FORMAT, Locale.ROOT);
    }

    @AfterEach
    void restoreLocale() {
        Locale.setDefault(Locale.Category.FORMAT, locale);
    }

    static Stream<KafkaDistribution> kafkas() {
        return KafkaVersionsBrokerTest.namedOr("4.4.0,3.9.2");
    }

    @ParameterizedTest
    @MethodSource("kafkas")
    void withThePlugin(KafkaDistribution kafka) throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        try (ClusterUnderTest cluster = new ClusterUnderTest(
                kafka,
                "replicas-plugin",
                parts -> secured(kafka)
                        .catalogue(parts.catalogue().brokerProperties())
                        .startAfter(parts.catalogue()::register))) {
            findAndCure(cluster, cluster.catalogue().auditorSettings());
        }
    }

    @ParameterizedTest
    @MethodSource("kafkas")
    void withKafkasOwnManager(KafkaDistribution kafka) throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        Map<String, String> manager = new HashMap<>(TestCluster.KAFKAS_CATALOGUE);
        manager.put("rlmm.config.remote.log.metadata.topic.replication.factor", "3");
        Scram.login(Scram.NODE)
                .forEach((key, value) -> manager.put("rlmm.config.remote.log.metadata.common.client." + key, value));
        try (ClusterUnderTest cluster = new ClusterUnderTest(
                kafka,
                "replicas-kafka",
                parts -> secured(kafka).catalogue(manager).start())) {
            findAndCure(cluster, Map.of());
        }
    }

    private static TestCluster.Builder secured(KafkaDistribution kafka) {
        return TestCluster.builder()
                .kafka(kafka)
                .brokers(3)
                .twoLogDirectories()
                .secured(OPERATOR, VIEWER)
                .nodeConfig("broker.session.timeout.ms", "18000");
    }

    private void findAndCure(ClusterUnderTest cluster, Map<String, String> store) throws IOException {
        boolean hasPlugin = !store.isEmpty();
        shared = cluster;
        joins = new StalledJoins(shared.cluster().broker(2));
        grantWhatTheHelpNames();
        try {
            createTopics();
            cancelAStalledReassignmentAsAdvised();
            makeLate();
            if (hasPlugin) {
                // Only the plugin keeps a late leader from deleting the records within seconds.
                topic("restarted").lead(0, 2, List.of(2, 1, 3));
            }
            Map<String, List<Integer>> original = assignments();

            AtomicBoolean isLoaded = new AtomicBoolean(true);
            CompletableFuture<Void> load =
                    CompletableFuture.runAsync(() -> produceWhile(isLoaded), task -> new Thread(task).start());
            try {
                assertThatExactlyTheLateOnesAreNamed(store);
                if (!hasPlugin) {
                    assertThat(migrationsAdvice()).contains("do not restart any broker", "lost-file-0 on broker 2");
                    assertThat(rollback().exits(1).output()).contains("keep the plugin", "lost-file-0 on broker 2");
                }
                cureDespiteAKillAndAStall(store);
            } finally {
                isLoaded.set(false);
                load.join();
            }

            eventually("the original replicas", () -> assertThat(assignments()).isEqualTo(original));
            as(OPERATOR).run("replicas").exits(0);
            if (!hasPlugin) {
                assertThat(migrationsAdvice()).contains("so restart the next broker");
                assertThat(rollback().exits(0).output()).contains("remove the plugin's settings");
            }
            LATE.forEach(
                    name -> assertThatEveryReplicaServesAllRecords(name, Objects.requireNonNull(original.get(name))));
        } finally {
            ledgers.values().forEach(Ledger::close);
        }
    }

    private void grantWhatTheHelpNames() {
        List<AclBinding> acls = new ArrayList<>();
        grant(acls, VIEWER, ResourceType.TOPIC, "*", AclOperation.DESCRIBE, AclOperation.DESCRIBE_CONFIGS);
        grant(acls, VIEWER, ResourceType.CLUSTER, "kafka-cluster", AclOperation.DESCRIBE);
        grant(acls, OPERATOR, ResourceType.TOPIC, "*", AclOperation.DESCRIBE_CONFIGS, AclOperation.READ);
        grant(acls, OPERATOR, ResourceType.CLUSTER, "kafka-cluster", AclOperation.ALTER);
        grant(acls, OPERATOR, ResourceType.GROUP, "shelfmark-replicas", AclOperation.READ, AclOperation.DELETE);
        Kafka.answer(shared.cluster().admin().createAcls(acls).all(), "creating ACLs");
    }

    private static void grant(
            List<AclBinding> acls, String user, ResourceType type, String name, AclOperation... operations) {
        for (AclOperation operation : operations) {
            acls.add(new AclBinding(
                    new ResourcePattern(type, name, PatternType.LITERAL),
                    new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW)));
        }
    }

    /** Each topic with records gets two leader epochs, because a late leader deletes only the epochs that it lacks. */
    private void createTopics() {
        Stream.of("restarted", "re-elected", "overtaken", "cancelled", "joined").forEach(name -> create(name, 1, 3));
        Stream.of("lost-file", "starts-later", "expired").forEach(name -> create(name, 1, 3, 2));
        create("moved", 1, 2);
        shared.create(TopicSpec.named("empty", 1, 2, 3));
        ledgers.values().forEach(ledger -> ledger.write(PER_EPOCH));
        assignments().forEach((name, replicas) -> {
            topic(name).lead(0, replicas.get(1), first(replicas.get(1), replicas));
            topic(name).lead(0, 1, replicas);
            ledger(name).write(PER_EPOCH);
        });
        topics.values().forEach(topic -> topic.awaitTiered(0));
        topic("joined").moveTo(0, List.of(1, 3, 2));
        topic("expired").configure("retention.ms", "1000");
        topic("expired").await(0, "expired", now -> now.start() == now.end());
        Stream.of("cancelled", "expired")
                .forEach(name -> Objects.requireNonNull(ledgers.remove(name)).close());
    }

    private void create(String name, Integer... replicas) {
        TieredTopic topic = shared.create(TopicSpec.named(name, replicas).with("min.insync.replicas", "2"));
        topics.put(name, topic);
        ledgers.put(name, new Ledger(topic, 0));
    }

    private void cancelAStalledReassignmentAsAdvised() throws IOException {
        joins.reassign(topic("cancelled"), 1, 3, 2);

        String refusal = cure().exits(1).output();

        new GuideShell(shared.cluster(), shared.kafka(), directory)
                .run(ReplicasCommandLine.advised(refusal, "kafka-reassign-partitions.sh"));
        eventually(
                "the cancellation",
                () -> assertThat(assignments().get("cancelled")).containsExactly(1, 3));
    }

    private void makeLate() throws IOException {
        joins.reassign(topic("overtaken"), 1, 3, 2);
        Accidents.deleteRecordsBefore(topic("overtaken"), 1);
        topic("overtaken").awaitInSync(0, Set.of(1, 2, 3));
        joins.reassign(topic("re-elected"), 3, 1, 2);
        topic("re-elected").electPreferred(0, 3);
        topic("re-elected").awaitInSync(0, Set.of(1, 2, 3));
        joins.reassign(topic("restarted"), 2, 1, 3);
        Path moved = joins.moveToTheOtherDisk(topic("moved"));

        Broker broker = joins.broker();
        broker.stop();
        topics.values().forEach(joins::correctAccess);
        Files.delete(folderOf("lost-file").resolve("leader-epoch-checkpoint"));
        startAtTheDisk("starts-later");
        shared.withAllBrokers();

        eventually("the move to end", () -> assertThat(moved).exists());
        assignments().forEach((name, replicas) -> topic(name).awaitInSync(0, Set.copyOf(replicas)));
    }

    /** A kill during a stalled join or an unclean election leaves such a log, but only with the right timing. */
    private void startAtTheDisk(String name) throws IOException {
        Path checkpoint = folderOf(name).resolveSibling("log-start-offset-checkpoint");
        List<String> entries = new ArrayList<>(Files.readAllLines(checkpoint).stream()
                .skip(2)
                .filter(entry -> !entry.startsWith(name + " "))
                .toList());
        entries.add(name + " 0 " + topic(name).offsets(0).localStart());
        entries.addAll(0, List.of("0", Integer.toString(entries.size())));
        Files.write(checkpoint, entries);
    }

    private Path folderOf(String topic) {
        return joins.broker().logDirectories().stream()
                .map(logs -> logs.resolve(topic + "-0"))
                .filter(Files::exists)
                .findFirst()
                .orElseThrow();
    }

    private void produceWhile(AtomicBoolean isLoaded) {
        while (isLoaded.get() && Ticker.SYSTEM.sleep(Duration.ofMillis(500))) {
            ledgers.values().forEach(ledger -> ledger.write(3));
        }
    }

    private void assertThatExactlyTheLateOnesAreNamed(Map<String, String> store) {
        List<String> expected = LATE.stream().map(name -> name + ",0,2").toList();
        assertThat(rows(as(VIEWER).run("replicas", "--output", "csv", "--columns", "topic,partition,broker")))
                .isEqualTo(expected);

        String check = "check --no-probe --only LATE_REPLICA --output csv --columns topic,partition,detail";
        assertThat(rows(as(Scram.ADMIN, store).run(check.split(" ", -1))))
                .map(row -> row.replaceFirst("\"?broker (\\d) is a late .*", "$1"))
                .isEqualTo(expected);
    }

    /** Imports the metadata, and gives up as soon as it has to wait for the first restart. */
    private String migrationsAdvice() {
        String output =
                asOwner().run("migrate", "--yes", "--wait", "0s").exits(1).output();
        System.out.println(output);
        return output;
    }

    private ShelfmarkCommand.Result rollback() {
        return asOwner().run("rollback", "--yes");
    }

    private ShelfmarkCommand asOwner() {
        return as(Scram.ADMIN, shared.catalogue().ownerSettings());
    }

    private static List<String> rows(ShelfmarkCommand.Result result) {
        System.out.println(result.output());
        return result.exits(1)
                .output()
                .lines()
                .filter(line -> line.matches("[\\w-]*,\\d*,.*"))
                .toList();
    }

    private void cureDespiteAKillAndAStall(Map<String, String> store) {
        System.out.println(as(OPERATOR).run("replicas", "--cure").exits(1).output());
        joins.broker().storage().of("lost-file").failAt(StoragePoint.BEFORE_INDEX_READ);
        ShelfmarkCommand.Run killed = as(OPERATOR).start("replicas", "--cure", "--yes");
        try {
            killed.awaitOutput("removing late replicas");
        } finally {
            killed.kill();
            System.out.println(killed.output());
        }

        assertThat(cure().exits(1).output())
                .contains("cannot cure lost-file-0: the new replica on broker 2", "cured 5 of 6 partitions");
        eventually(
                "the stalled replica to go",
                () -> assertThat(assignments().get("lost-file")).containsExactly(1, 3));
        String check = "check --no-probe --only UNFINISHED_CURE --output csv --columns topic,partition,kind";
        assertThat(rows(as(Scram.ADMIN, store).run(check.split(" ", -1))))
                .containsExactly("lost-file,0,UNFINISHED_CURE");

        joins.correctAccess(topic("lost-file"));
        cure().exits(0);
        as(Scram.ADMIN, store).run(check.split(" ", -1)).exits(0);
    }

    private ShelfmarkCommand.Result cure() {
        ShelfmarkCommand.Result result = as(OPERATOR)
                .start(
                        "replicas",
                        "--cure",
                        "--yes",
                        "--command-config",
                        loginOf(OPERATOR).toString())
                .await(Duration.ofMinutes(6));
        System.out.println(result.output());
        return result;
    }

    /** A late leader would move the log start offset before its first upload. */
    private void assertThatEveryReplicaServesAllRecords(String name, List<Integer> replicas) {
        long start = name.equals("overtaken") ? 1 : 0;
        for (int leader : replicas) {
            topic(name).lead(0, leader, first(leader, replicas));
            long end = topic(name).offsets(0).end();
            ledger(name).write(PER_EPOCH);
            topic(name).await(0, "uploaded by its new leader", now -> now.latestTiered() >= end);
            assertThat(ledger(name).verify(start, "read_uncommitted").records())
                    .isEqualTo(ledger(name).size() - start);
        }
    }

    private static List<Integer> first(int broker, List<Integer> replicas) {
        return Stream.concat(Stream.of(broker), replicas.stream()).distinct().toList();
    }

    private Map<String, List<Integer>> assignments() {
        Map<String, List<Integer>> assignments = new LinkedHashMap<>();
        topics.forEach((name, topic) -> assignments.put(name, ReplicasCommandLine.replicasOf(topic)));
        return assignments;
    }

    private ShelfmarkCommand as(String user) {
        return as(user, Map.of());
    }

    private ShelfmarkCommand as(String user, Map<String, String> store) {
        Map<String, String> settings = new HashMap<>(store);
        Scram.login(user).forEach((key, value) -> settings.put("kafka." + key, value));
        return ShelfmarkCommand.in(directory, settings, shared.cluster().bootstrapServers());
    }

    private Path loginOf(String user) {
        Path file = directory.resolve(user + ".properties");
        FileTrees.writeProperties(file, Scram.login(user));
        return file;
    }

    private TieredTopic topic(String name) {
        return Objects.requireNonNull(topics.get(name));
    }

    private Ledger ledger(String name) {
        return Objects.requireNonNull(ledgers.get(name));
    }
}

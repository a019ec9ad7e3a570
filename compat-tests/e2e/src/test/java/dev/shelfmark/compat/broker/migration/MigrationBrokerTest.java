package dev.shelfmark.compat.broker.migration;

import static dev.shelfmark.compat.broker.migration.MigrationPage.GUIDE;
import static dev.shelfmark.compat.broker.migration.MigrationPage.README;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.servers.LocalPostgres;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.tool.check.finding.FindingType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Real brokers follow docs/guides/migration.md from Kafka's own manager to the catalogue, back, and forth again, while records are
 * produced, tiered and read. One is frozen in each direction, and one is started with wrong settings. Commands that are
 * killed need no real brokers: see the tests of the command, and {@code BridgeTest}.
 */
@Tag("integration")
public @Order(1) // It takes longest, and would otherwise run on its own at the end.
@Timeout(900) class MigrationBrokerTest {

    /** The test's machine may be too busy for the default. */
    private static final List<String> UNATTENDED = List.of("--yes", "--deadline", "5m");

    @Test
    void threeBrokersOfTheNewestKafkaOnPostgres() {
        SkippedBackEnds.abortIfNamed("postgres");
        try (LocalPostgres server = LocalPostgres.startTemporary()) {
            server.execute("postgres", "create role admin login createrole createdb password 'secret'");
            server.execute("postgres", "create database kafka owner admin");
            thereAndBack(
                    KafkaDistribution.locate(),
                    TopicSpec.named("history", 1, 2, 3),
                    cluster -> importAsAdministrator(cluster, server.url("kafka")));
        }
    }

    @Test
    @Tag("long-commands")
    void oneBrokerOfTheOldestKafkaOnDynamoDb() {
        SkippedBackEnds.abortIfNamed("dynamodb");
        try (CatalogueServer catalogue = DynamoDbCatalogue.start()) {
            thereAndBack(
                    KafkaDistribution.release("3.9.2"),
                    TopicSpec.named("history", 1).before41(),
                    cluster -> {
                        ShelfmarkCommand shelfmark = command(cluster, catalogue.ownerSettings());
                        shelfmark.run("migrate", "--import-only").exits(0);
                        Map<String, String> lines = new HashMap<>(catalogue.brokerProperties());
                        lines.put("remote.log.reader.max.pending.tasks", "2000");
                        return new Imported(shelfmark, lines);
                    });
        }
    }

    /** What an operator has after the import: the command with its file, and the lines for the brokers. */
    private record Imported(ShelfmarkCommand shelfmark, Map<String, String> brokerLines) {}

    /** Runs the page's steps up to the edit of the brokers' files, as written but for addresses, paths, SASL and the bucket. */
    private static Imported importAsAdministrator(TestCluster cluster, String url) {
        Map<String, String> owner = GUIDE.fileAfter("## 2. ");
        owner.keySet().removeIf(key -> key.startsWith("kafka.") || key.startsWith("bucket"));
        owner.replace("jdbc.url", url);
        // Three brokers leave a new JVM little time for its first login.
        owner.put("jdbc.pool.wait.timeout.ms", "30000");
        ShelfmarkCommand shelfmark = command(cluster, owner);
        Map<String, String> environment = new HashMap<>(shelfmark.environment());
        environment.put("SHELFMARK_PASSWORD", "secret");
        ShelfmarkCommand administrator =
                new ShelfmarkCommand(shelfmark.directory(), shelfmark.bootstrapServers(), environment);
        String rehearsal = administrator
                .run(GUIDE.commandAfter("## 3. ").toArray(String[]::new))
                .exits(0)
                .output();
        assertThat(rehearsal).contains("no obstacles", "Nothing was changed");
        assertThatTheReadmeShows(rehearsal);
        String printed = administrator
                .run(GUIDE.commandAfter("## 4. ").toArray(String[]::new))
                .exits(0)
                .output();

        Map<String, String> lines = GUIDE.fileAfter("## 5. ");
        lines.replace("rlmm.config.jdbc.url", url);
        lines.keySet().forEach(key -> assertThat(printed).contains(key + "="));
        lines.replace("remote.log.metadata.manager.class.path", Checkout.built("jdbc-store", "shelfmark-jdbc-") + "/*");
        lines.replace(
                "rlmm.config.jdbc.password.file",
                shelfmark
                        .directory()
                        .resolve("passwords/shelfmark_broker.password")
                        .toString());
        return new Imported(shelfmark, lines);
    }

    /** The README repeats the guide's rehearsal, with its output, and the guide's lines for the brokers. */
    private static void assertThatTheReadmeShows(String rehearsal) {
        String section = "## Use it on your cluster";
        assertThat(README.commandAfter(section)).isEqualTo(GUIDE.commandAfter("## 3. "));
        assertThat(README.fileAfter(section)).isEqualTo(GUIDE.fileAfter("## 5. "));
        // On a busy machine, the command also says what it is waiting for.
        assertThat(linesOf(rehearsal)).containsSubsequence(linesOf(README.outputAfter(section)));
    }

    private static List<String> linesOf(String output) {
        return output.replaceAll("cluster [\\w-]{22}", "cluster ID").lines().toList();
    }

    /** The command knows only the first broker, which is never frozen. */
    private static ShelfmarkCommand command(TestCluster cluster, Map<String, String> settings) {
        return ShelfmarkCommand.in(
                cluster.directory().resolve("tool"),
                settings,
                cluster.bootstrapServers().split(",", -1)[0]);
    }

    private static void thereAndBack(
            KafkaDistribution kafka, TopicSpec spec, Function<TestCluster, Imported> importer) {
        List<Integer> replicas = spec.replicas().get(0);
        Map<String, String> old = new HashMap<>(TestCluster.KAFKAS_CATALOGUE);
        old.put("rlmm.config.remote.log.metadata.topic.replication.factor", Integer.toString(replicas.size()));
        try (TestCluster cluster = TestCluster.builder()
                .kafka(kafka)
                .brokers(replicas.size())
                .brokerConfig(old)
                .start()) {
            TieredTopic topic = cluster.create(spec);
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(150);
                topic.awaitTiered(0);
                Imported imported = importer.apply(cluster);
                Map<String, String> edited = new HashMap<>(old);
                edited.putAll(imported.brokerLines());
                new Journey(topic, ledger, replicas, imported.shelfmark(), old, edited).run();
            } catch (RuntimeException | AssertionError e) {
                cluster.printLogs(System.err);
                throw e;
            }
        }
    }

    /** Returns a broker's old settings with the plugin added. */
    public static Map<String, String> withPlugin(CatalogueServer catalogue, Map<String, String> old) {
        Map<String, String> settings = new HashMap<>(old);
        settings.putAll(catalogue.brokerProperties());
        return settings;
    }

    private record Journey(
            TieredTopic topic,
            Ledger ledger,
            List<Integer> replicas,
            ShelfmarkCommand shelfmark,
            Map<String, String> old,
            Map<String, String> edited) {

        void run() {
            migrateWithOneRestart();
            tierMore();
            List<Long> processes = processes();
            rollBack();
            tierMore();
            migrateAgain();
            tierMore();
            assertThat(processes())
                    .as("no broker was restarted since the first cutover")
                    .isEqualTo(processes);

            loseAndRepairTheCutoverMarker();
            meetTheCutoverMarker();
            rollBackWithoutTheManagersSettings();

            restart(1, edited);
            finishUnderLoad(start(MigrationPage.ROLLBACK.commandAfter("## Roll back")));
            restart(1, old);
            topic.lead(0, 1, replicas);
            tierMore();
        }

        private void migrateWithOneRestart() {
            Path file = shelfmark.directory().resolve("server.properties");
            FileTrees.writeProperties(file, topic.cluster().broker(1).propertiesWith(edited));
            List<String> check = new ArrayList<>(withFile(GUIDE.commandAfter("## 5. "), file));
            // The test's own user runs the brokers, and is root in some containers.
            check.add("--broker-runs-as-root");
            assertThat(shelfmark.run(check.toArray(String[]::new)).exits(0).output())
                    .contains(
                            "can read a segment of history-0",
                            "broker 1 has passed these checks: no obstacles, 0 warnings");

            ShelfmarkCommand.Run migration = start(withFile(GUIDE.commandAfter("## 6. "), file));
            try {
                migration.awaitOutput("not yet restarted: 1");
                replicas.forEach(broker -> restart(broker, edited));
                finishUnderLoad(migration);
            } finally {
                migration.kill();
            }
            String brokers = shelfmark
                    .ask(GUIDE.commandAfter("## 7. ").toArray(String[]::new))
                    .exits(0)
                    .output();
            assertThat(brokers)
                    .contains("catalogue", "ready")
                    .doesNotContain(BrokerHeartbeat.Mode.BRIDGE.name().toLowerCase(Locale.ROOT));
            List<String> verify = new ArrayList<>(GUIDE.commandAfter("Then compare the catalogue"));
            verify.addAll(List.of("--output", "csv", "--columns", "kind,severity"));
            assertThat(shelfmark.run(verify.toArray(String[]::new)).output())
                    .contains("kind,severity")
                    .doesNotContain(FindingType.GAP + ",", FindingType.OUTDATED_ROWS + ",");
        }

        private static List<String> withFile(List<String> command, Path file) {
            return command.stream()
                    .map(argument -> argument.replace("/etc/kafka/server.properties", file.toString()))
                    .toList();
        }

        /** A frozen broker holds the long lease, so the rollback must wait until it is back. */
        private void rollBack() {
            Optional<Broker> frozen = freezeAFollower();
            ShelfmarkCommand.Run rollback = start(MigrationPage.ROLLBACK.commandAfter("## Roll back"));
            try {
                frozen.ifPresent(broker -> {
                    rollback.awaitOutput("broker " + broker.id() + " is down or frozen");
                    ledger.write(150);
                });
                int whileFrozen = frozen.isPresent() ? rollback.output().length() : 0;
                frozen.ifPresent(this::thaw);
                finishUnderLoad(rollback);
                assertThat(rollback.output().substring(whileFrozen)).contains("writing the catalogue");
            } finally {
                rollback.kill();
            }
        }

        /** A frozen broker sleeps through the cutover, and must then serve what was tiered meanwhile. */
        private void migrateAgain() {
            Optional<Broker> frozen = freezeAFollower();
            List<String> arguments = new ArrayList<>(List.of("migrate"));
            frozen.ifPresent(broker -> arguments.add("--absent=" + broker.id()));
            System.err.println(start(arguments).await().exits(0).output());
            ledger.write(150);
            frozen.ifPresent(broker -> {
                thaw(broker);
                topic.lead(
                        0,
                        broker.id(),
                        replicas.stream().sorted(Comparator.reverseOrder()).toList());
            });
        }

        private Optional<Broker> freezeAFollower() {
            if (replicas.size() == 1) {
                return Optional.empty();
            }
            topic.lead(0, 1, replicas);
            Broker follower = topic.cluster().broker(replicas.get(replicas.size() - 1));
            follower.pause();
            topic.cluster().awaitDown(follower);
            return Optional.of(follower);
        }

        private void thaw(Broker broker) {
            broker.resume();
            topic.awaitInSync(0, Set.copyOf(replicas));
        }

        private void loseAndRepairTheCutoverMarker() {
            Kafka.answer(
                    topic.cluster()
                            .admin()
                            .deleteTopics(List.of("__remote_log_metadata"))
                            .all(),
                    "deleting the metadata topic");
            TwoBrokers.eventually(
                    "check to miss the cutover marker",
                    () -> assertThat(shelfmark.run("check").output()).contains("the cutover marker is missing"));

            assertThat(shelfmark.run("repair", "--yes").exits(0).output()).contains("put the cutover marker back");
            assertThat(shelfmark
                            .run("check", "--output", "csv", "--columns", "kind,severity")
                            .output())
                    .contains("kind,severity")
                    .doesNotContain(FindingType.SAFEGUARD_OFF + ",error");
        }

        /** Without the marker, the broker would answer from a topic that lacks what was tiered since the cutover. */
        private void meetTheCutoverMarker() {
            Broker broker = topic.cluster().broker(1);
            String refusal = "unknown frame version 83";
            int before = broker.logLines(refusal).size();
            // The repair has raised the revision, and the broker's last heartbeat decides what 'migrate' says about it.
            awaitAcknowledged();
            restart(1, old);
            topic.lead(0, 1, replicas);

            TwoBrokers.eventually(
                    "the broker to meet the cutover marker",
                    () -> assertThat(broker.logLines(refusal)).hasSizeGreaterThan(before));
            assertThat(shelfmark
                            .run("migrate", "--yes", "--deadline", "5s")
                            .exits(1)
                            .output())
                    .contains("not every broker uses the catalogue", "broker 1 has acknowledged");
            assertThat(ledger.attempt(0, Duration.ofSeconds(2))).isZero();
            assertThat(topic.offsets(0).start()).isZero();
        }

        private void awaitAcknowledged() {
            List<String> current = revisions("state");
            assertThat(current).hasSize(1);
            TwoBrokers.eventually(
                    "every broker to acknowledge the cluster's revision",
                    () -> assertThat(revisions("state --brokers"))
                            .hasSameSizeAs(replicas)
                            .containsOnly(current.get(0)));
        }

        private List<String> revisions(String command) {
            return shelfmark
                    .ask((command + " --output csv --columns revision").split(" ", -1))
                    .exits(0)
                    .output()
                    .lines()
                    .filter(line -> line.matches("[0-9]+"))
                    .toList();
        }

        /** Kafka's own manager would expect 50 partitions, find 3, and end the broker's process. */
        private void rollBackWithoutTheManagersSettings() {
            Map<String, String> forgotten = new HashMap<>(edited);
            forgotten.keySet().removeAll(old.keySet());
            restart(1, forgotten);

            assertThat(shelfmark.run("rollback", "--yes").exits(1).output())
                    .contains(
                            "broker 1 cannot start Kafka's own manager",
                            "topic.num.partitions",
                            "the cluster stays ready");
            tierMore();
        }

        private ShelfmarkCommand.Run start(List<String> arguments) {
            return shelfmark.start(
                    Stream.concat(arguments.stream(), UNATTENDED.stream()).toArray(String[]::new));
        }

        private void finishUnderLoad(ShelfmarkCommand.Run command) {
            try {
                Awaitility.await("the command to end")
                        .atMost(Duration.ofMinutes(5))
                        .pollInterval(Duration.ofMillis(500))
                        .until(() -> {
                            ledger.write(20).verify();
                            return !command.running();
                        });
                System.err.println(command.await().exits(0).output());
            } finally {
                command.kill();
            }
        }

        private List<Long> processes() {
            return topic.cluster().brokers().stream().map(Broker::pid).toList();
        }

        private void restart(int id, Map<String, String> settings) {
            Broker broker = topic.cluster().broker(id);
            broker.useCatalogue(settings);
            topic.cluster().restart(broker);
            topic.awaitInSync(0, Set.copyOf(replicas));
        }

        private void tierMore() {
            ledger.write(150);
            assertThat(topic.awaitTiered(0).start()).isZero();
            assertThat(ledger.verify().records()).isEqualTo(ledger.size());
        }
    }
}

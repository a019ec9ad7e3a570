package dev.shelfmark.compat.broker.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import dev.shelfmark.compat.broker.Broker;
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
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.restore.LostCluster;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.servers.LocalPostgres;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.storage.bucket.DirectoryStorage;
import dev.shelfmark.tool.storage.bucket.StoredObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A real broker's catalogue is lost or goes back, and the commands of docs/guides/recovery.md recover it, as they are written. */
@Tag("long-commands")
@Timeout(900)
public class RecoveryBrokerTest {

    private static final String PAUSE = "Pause tiered storage";
    private static final String DATABASE = "The database is older, or lost";
    private static final String REGION = "The region is lost, but the bucket is not";

    /** The classes that Kafka's scripts start. */
    private static final Map<String, String> SCRIPTS = Map.of(
            "kafka-leader-election.sh", "org.apache.kafka.tools.LeaderElectionCommand",
            "kafka-topics.sh", "org.apache.kafka.tools.TopicCommand",
            "kafka-consumer-groups.sh", "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand");

    @Test
    void recoversFromALostDatabaseAnOldBackupAndALostRegion() throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = start(catalogue, 1);
                Site site = new Site(catalogue, cluster)) {
            site.recoverFrom(() -> lose(catalogue), DATABASE);

            copy(catalogue.server(), JdbcCatalogue.DATABASE, "backup");
            site.work();
            Runnable restoreBackup = () -> copy(catalogue.server(), "backup", JdbcCatalogue.DATABASE);
            site.healFrom(restoreBackup);

            copy(catalogue.server(), JdbcCatalogue.DATABASE, "backup");
            site.work();
            // Without its journal the broker cannot replay, as with a backup that is older than the journal.
            Runnable restoreWhileDown = () -> {
                cluster.broker(1).stop();
                FileTrees.delete(cluster.broker(1).journal());
                restoreBackup.run();
                site.startBroker();
            };
            String output = site.recoverFrom(restoreWhileDown, PAUSE, DATABASE);
            assertThat(output).contains("x OUTDATED_ROWS", "segment has expired");

            site.loseRegion(() -> lose(catalogue));
        }
    }

    @Test
    void recoversFromAnOlderDynamoDbTableRestoredWhileTheBrokerIsDown() throws IOException {
        SkippedBackEnds.abortIfNamed("dynamodb");
        try (CatalogueServer catalogue = DynamoDbCatalogue.start();
                TestCluster cluster = start(catalogue, 1);
                Site site = new Site(catalogue, cluster);
                TableBackup backup = TableBackup.of(catalogue.ownerSettings())) {
            site.work();
            Runnable goBack = () -> {
                cluster.broker(1).stop();
                TableBackup.delete(catalogue.ownerSettings());
                backup.restore();
                site.startBroker();
            };
            site.healFrom(goBack);

            // No journal has a recovery, so from now on the broker refuses the backup.
            site.follow(PAUSE, DATABASE);
            site.work();
            Runnable goBackBeforeTheRecovery = () -> {
                goBack.run();
                site.awaitRefusal();
            };
            site.recoverFrom(goBackBeforeTheRecovery, DATABASE);
            site.work();
            site.verify();
        }
    }

    @Test
    void aLostRegionIsRestoredOnOneOfTwoBrokersAndASegmentIsGivenUp() throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = start(catalogue, 2);
                Site site = new Site(catalogue, cluster)) {
            site.loseRegionAndTheLastLeader(() -> lose(catalogue));
            site.loseASegment();
        }
    }

    @Test
    void aBrokerDiesInTheMiddleOfATopicsDeletion() {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = start(catalogue, 1);
                Site site = new Site(catalogue, cluster)) {
            TieredTopic deleted = site.killBrokerWhileItDeletesATopic();
            site.finishDeletionOf(deleted);
            site.work();
            site.verify();
        }
    }

    private static TestCluster start(CatalogueServer catalogue, int brokers) {
        return TestCluster.builder()
                .brokers(brokers)
                .catalogue(catalogue.brokerProperties())
                .startAsNew(catalogue);
    }

    /** Brokers with a topic that keeps its records and one whose records expire, and their operator. */
    private static final class Site implements AutoCloseable {

        private static final int RECORDS = 400;
        private static final int RETENTION_BYTES = 3 * TopicSpec.SEGMENT_BYTES;
        private static final long DELETED_RECORDS = 5;

        /** Ahead by more than the page's {@code --age}. */
        private static final Clock CLOCK = Clock.offset(Clock.systemUTC(), Duration.ofMinutes(2));

        private final CatalogueServer catalogue;
        private final TestCluster cluster;
        private final Path config;
        private final Map<String, String> placeholders;
        private final TieredTopic kept;
        private final TieredTopic expiring;
        private final Ledger keptRecords;
        private final Ledger expiringRecords;

        Site(CatalogueServer catalogue, TestCluster cluster) {
            this.catalogue = catalogue;
            this.cluster = cluster;
            this.config = writeConfiguration(catalogue, cluster);
            this.placeholders = Map.of(
                    "plan.jsonl",
                    config.resolveSibling("plan.jsonl").toString(),
                    "broker:9092",
                    cluster.bootstrapServers(),
                    "BROKER",
                    cluster.bootstrapServers(),
                    "CLUSTER",
                    cluster.clusterId());
            Integer[] replicas = cluster.brokers().stream().map(Broker::id).toArray(Integer[]::new);
            this.kept = cluster.create(TopicSpec.named("kept", replicas));
            this.expiring =
                    cluster.create(TopicSpec.named("expiring", replicas).with("retention.bytes", "" + RETENTION_BYTES));
            this.keptRecords = new Ledger(kept, 0);
            this.expiringRecords = new Ledger(expiring, 0);

            keptRecords.write(10);
            Kafka.answer(
                    cluster.admin()
                            .deleteRecords(Map.of(kept.partition(0), RecordsToDelete.beforeOffset(DELETED_RECORDS)))
                            .all(),
                    "deleting records");
            keptRecords.commit(50).abort(50);
            work();
            assertThat(liveRows(kept))
                    .as("the first epoch begins inside its segment")
                    .anyMatch(row -> row.leaderEpochs().startOffset(0) > row.startOffset());
        }

        /** Writes records, and waits until uploads and retention have nothing left to do. */
        void work() {
            keptRecords.write(RECORDS);
            expiringRecords.write(RECORDS);
            kept.awaitTiered(0);
            expiring.awaitTiered(0);
            TwoBrokers.eventually("the end of retention", () -> {
                List<SegmentRecord> rows = liveRows(expiring);
                assertThat(rows).isNotEmpty().allMatch(row -> row.state() == SegmentState.COPY_SEGMENT_FINISHED);
                long withoutOldest = rows.stream()
                        .skip(1)
                        .mapToLong(SegmentRecord::sizeInBytes)
                        .sum();
                assertThat(withoutOldest + localBytes()).isLessThan(RETENTION_BYTES);
            });
        }

        private long localBytes() {
            return Kafka.answer(
                            cluster.admin()
                                    .describeLogDirs(List.of(expiring.leader(0).id()))
                                    .allDescriptions(),
                            "the logs' sizes")
                    .values()
                    .stream()
                    .flatMap(directories -> directories.values().stream())
                    .flatMap(directory ->
                            Stream.ofNullable(directory.replicaInfos().get(expiring.partition(0))))
                    .mapToLong(replica -> replica.size())
                    .sum();
        }

        private List<SegmentRecord> liveRows(TieredTopic topic) {
            return catalogue.records(cluster.clusterId(), topic.id(), 0).stream()
                    .filter(row -> row.state().live())
                    .sorted(Comparator.comparingLong(SegmentRecord::startOffset))
                    .toList();
        }

        /** Waits until the brokers have replayed what a disaster has lost. No command is run. */
        void healFrom(Runnable disaster) {
            List<SegmentRecord> rows = liveRows(kept);
            long start = expiring.offsets(0).start();
            disaster.run();
            TwoBrokers.eventually(
                    "the lost rows",
                    () -> assertThat(liveRows(kept))
                            .usingRecursiveFieldByFieldElementComparatorIgnoringFields("version", "finishedVersion")
                            .isEqualTo(rows));
            verify();
            assertThat(expiring.offsets(0).start()).isEqualTo(start);
        }

        /** Follows sections of the page after a disaster. Everything must then be as before. */
        String recoverFrom(Runnable disaster, String... sections) throws IOException {
            List<SegmentRecord> rows = liveRows(kept);
            long start = expiring.offsets(0).start();
            disaster.run();
            String output = follow(sections);
            assertThat(output).contains("x OUTDATED_ROWS", "is ready");
            assertThat(liveRows(kept))
                    .usingRecursiveFieldByFieldElementComparatorIgnoringFields(
                            "brokerId", "eventTimestampMs", "version", "finishedVersion")
                    .isEqualTo(rows);
            TwoBrokers.eventually(
                    "the broker to delete the revived rows",
                    () -> assertThat(liveRows(expiring)).allMatch(row -> row.endOffset() >= start));
            verify();
            assertThat(expiring.offsets(0).start()).isPositive().isEqualTo(start);
            return output;
        }

        /** The broker comes back from an older copy of its disk, with an empty database. */
        void loseRegion(Runnable loseDatabase) throws IOException {
            Broker broker = cluster.broker(1);
            Path snapshot = cluster.directory().resolve("snapshot");
            broker.pause();
            FileTrees.copy(broker.data(), snapshot);
            broker.resume();
            Set<String> uploadedBefore = objectsOf(kept);
            work();
            broker.kill();
            FileTrees.delete(broker.data());
            FileTrees.copy(snapshot, broker.data());
            loseDatabase.run();
            startBroker();
            keptRecords.lost(kept.offsets(0).end());
            expiringRecords.lost(expiring.offsets(0).end());

            assertThat(follow(REGION)).contains("x OUTSIDE_LOG", "x GAP", "is ready");
            assertThat(objectsOf(kept)).isEqualTo(uploadedBefore);
            work();
            verify();
        }

        /** There are copies of the first broker and the controller, for which only the second broker is in sync. */
        void loseRegionAndTheLastLeader(Runnable loseDatabase) throws IOException {
            Broker controller = cluster.controller().orElseThrow();
            Broker copied = cluster.broker(1);
            Broker empty = cluster.broker(2);
            awaitInSync(1, 2);
            long end = kept.offsets(0).end();
            copied.kill();
            awaitInSync(2);
            work();
            List<String> withinCopy = liveRows(kept).stream()
                    .filter(row -> row.endOffset() < end)
                    .map(row -> TextualId.of(row.segmentId()))
                    .toList();
            controller.kill();
            empty.kill();
            FileTrees.delete(empty.data());
            loseDatabase.run();

            controller.start();
            copied.start();
            cluster.awaitUp(copied);
            cluster.awaitDown(empty);
            List<String> commands = LostCluster.commands(REGION);
            String showLeaderless = commands.get(0);
            String elect = commands.get(1);
            assertThat(run(showLeaderless)).contains("kept", "expiring");
            TwoBrokers.eventually("leaders", () -> {
                run(elect);
                assertThat(run(showLeaderless)).isBlank();
            });
            empty.format(cluster.clusterId(), List.of());
            empty.start();
            cluster.awaitUp(empty);
            assertThat(commands.stream().skip(2).map(this::run).collect(Collectors.joining()))
                    .contains("x OUTSIDE_LOG", "is ready");

            assertThat(kept.offsets(0).end()).isEqualTo(end);
            assertThat(kept.remoteSegments(0)).hasSameElementsAs(withinCopy);
            keptRecords.lost(end);
            expiringRecords.lost(expiring.offsets(0).end());
            awaitInSync(1, 2);
            kept.lead(0, 2, List.of(2, 1));
            work();
            verify();
        }

        /** Retires a segment whose objects are gone, while a stopped group stands before it. */
        void loseASegment() throws IOException {
            SegmentRecord lost = liveRows(kept).get(1);
            objectsOf(kept).stream()
                    .filter(key -> key.contains(TextualId.of(lost.segmentId())))
                    .forEach(new DirectoryStorage(cluster.remoteTier())::delete);

            var atTheSegment = Map.of(kept.partition(0), new OffsetAndMetadata(lost.startOffset()));
            Kafka.answer(
                    cluster.admin()
                            .alterConsumerGroupOffsets("GROUP", atTheSegment)
                            .all(),
                    "the group's commit");

            assertThat(shelfmark("shelfmark repair --age 1m --retire kept --yes")
                            .exits(0)
                            .output())
                    .contains("gave up offsets ");

            assertThat(Kafka.answer(
                                    cluster.admin()
                                            .listConsumerGroupOffsets("GROUP")
                                            .partitionsToOffsetAndMetadata(),
                                    "the group's offsets")
                            .values())
                    .map(OffsetAndMetadata::offset)
                    .as("the offset of a group that the plugin will take past the gap")
                    .containsExactly(lost.startOffset());
            keptRecords.verify(lost.endOffset() + 1, "read_committed");
        }

        /** Kills the broker when it is about to delete the objects of a new topic, and starts it again. */
        TieredTopic killBrokerWhileItDeletesATopic() {
            TieredTopic topic = cluster.create(TopicSpec.named("deleted", 1));
            try (Ledger records = new Ledger(topic, 0)) {
                records.write(RECORDS);
            }
            topic.awaitTiered(0);
            Set<String> segments = topic.remoteSegments(0);

            Broker broker = cluster.broker(1);
            broker.storage().pauseAt(StoragePoint.BEFORE_DELETE);
            topic.delete();
            TwoBrokers.eventually(
                    "the first deletion of an object",
                    () -> assertThat(broker.storage().reached(StoragePoint.BEFORE_DELETE))
                            .isTrue());
            broker.kill();
            broker.storage().release(StoragePoint.BEFORE_DELETE);
            startBroker();

            assertThat(topic.remoteSegments(0)).as("Kafka does not try again").isEqualTo(segments);
            // The rows change only when the broker has lifted the deletion mark, which it does in the background.
            TwoBrokers.eventually(
                    "the rows",
                    () -> assertThat(liveRows(topic))
                            .allMatch(row -> row.state() == SegmentState.DELETE_SEGMENT_STARTED)
                            .map(row -> TextualId.of(row.segmentId()))
                            .hasSameElementsAs(segments));
            return topic;
        }

        /** Runs the commands of docs/guides/repair.md for a deletion that Kafka has given up. */
        void finishDeletionOf(TieredTopic topic) {
            String options = " --age 1m";
            assertThat(shelfmark("shelfmark check" + options).exits(1).output()).contains("x LEFTOVER_SEGMENT");

            run("shelfmark repair" + options + " --retire " + topic.name() + " --yes");
            run("shelfmark clean" + options + " --plan plan.jsonl");
            run("shelfmark clean" + options + " --plan plan.jsonl --yes");

            assertThat(liveRows(topic)).isEmpty();
            assertThat(objectsOf(topic)).isEmpty();
            run("shelfmark check" + options);
        }

        private Set<String> objectsOf(TieredTopic topic) {
            return new DirectoryStorage(cluster.remoteTier())
                    .list(topic.name() + "-")
                    .map(StoredObject::key)
                    .collect(Collectors.toSet());
        }

        void startBroker() {
            cluster.broker(1).start();
            cluster.awaitUp(cluster.broker(1));
            awaitInSync(1);
        }

        /**
         * Waits for the symptom that sends an operator to the page. A restarted broker first waits for the process that the
         * backup names, and a repair that begins meanwhile ends with the advice to run it again.
         */
        void awaitRefusal() {
            TwoBrokers.eventually(
                    "the broker's refusal",
                    () -> assertThat(shelfmark("shelfmark state").output())
                            .contains("but this broker has worked with"));
        }

        private void awaitInSync(Integer... brokers) {
            kept.awaitInSync(0, Set.of(brokers));
            expiring.awaitInSync(0, Set.of(brokers));
        }

        void verify() {
            keptRecords.verify(DELETED_RECORDS, "read_committed");
            expiringRecords.verify(expiring.offsets(0).start(), "read_uncommitted");
            // Kafka saves log start offsets once a minute, so a snapshot may have an older one.
            assertThat(kept.offsets(0).start()).isLessThanOrEqualTo(DELETED_RECORDS);
        }

        /** Runs the commands of these sections, which must succeed, and returns what they print. */
        String follow(String... sections) throws IOException {
            StringBuilder output = new StringBuilder();
            for (String section : sections) {
                LostCluster.commands(section).forEach(command -> output.append(run(command)));
            }
            return output.toString();
        }

        private String runKafkas(String mainClass, Stream<String> arguments) {
            Path output = cluster.directory().resolve("script-" + UUID.randomUUID());
            Stream<String> java = Stream.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:TieredStopAtLevel=1",
                    "-cp",
                    KafkaDistribution.locate().classPath(),
                    mainClass);
            ChildProcess.run(output, Stream.concat(java, arguments).toList());
            return contentOf(output.toFile());
        }

        private String run(String command) {
            String mainClass = SCRIPTS.get(command.substring(0, command.indexOf(' ')));
            return mainClass == null ? shelfmark(command).exits(0).output() : runKafkas(mainClass, arguments(command));
        }

        private Stream<String> arguments(String command) {
            return Stream.of(command.split(" +")).skip(1).map(word -> placeholders.getOrDefault(word, word));
        }

        private ShelfmarkCommand.Result shelfmark(String command) {
            Stream<String> more = Stream.of("--config", config.toString());
            ShelfmarkCommand.Result result = ShelfmarkCommand.inProcess(
                    CLOCK, Stream.concat(arguments(command), more).toArray(String[]::new));
            System.err.println("$ " + command + "\n" + result.output());
            return result;
        }

        @Override
        public void close() {
            keptRecords.close();
            expiringRecords.close();
        }
    }

    private static void lose(JdbcCatalogue catalogue) {
        catalogue.server().dropDatabase(JdbcCatalogue.DATABASE);
        catalogue.createDatabase(JdbcCatalogue.DATABASE);
    }

    static void pause(CatalogueServer catalogue, TestCluster cluster) {
        runAsOwner(catalogue, cluster, "state set " + cluster.clusterId() + " recovering --yes --note recovery")
                .exits(0);
    }

    /** Runs a command whose configuration file names this catalogue, and this cluster's brokers and bucket. */
    public static ShelfmarkCommand.Result runAsOwner(CatalogueServer catalogue, TestCluster cluster, String command) {
        Stream<String> config =
                Stream.of("--config", writeConfiguration(catalogue, cluster).toString());
        ShelfmarkCommand.Result result = ShelfmarkCommand.inProcess(
                Clock.systemUTC(),
                Stream.concat(Stream.of(command.split(" ")), config).toArray(String[]::new));
        System.err.println("$ " + command + "\n" + result.output());
        return result;
    }

    private static Path writeConfiguration(CatalogueServer catalogue, TestCluster cluster) {
        Map<String, String> settings = new HashMap<>(catalogue.ownerSettings());
        settings.put("kafka.bootstrap.servers", cluster.bootstrapServers());
        settings.put("bucket", cluster.remoteTier().toAbsolutePath().toString());
        settings.put("bucket.aiven.custom.metadata", "REMOTE_SIZE,OBJECT_KEY");
        return ShelfmarkCommand.in(cluster.directory().resolve("owner"), settings, "")
                .directory()
                .resolve(ShelfmarkCommand.CONFIG);
    }

    /** Copies a database, and drops any existing database with the target's name. */
    public static void copy(LocalPostgres server, String from, String to) {
        String closing = "alter database " + from + " allow_connections ";
        server.execute("postgres", "drop database if exists " + to + " with (force)");
        server.execute("postgres", closing + "false");
        server.execute(
                "postgres",
                "select pg_terminate_backend(pid, 10000) from pg_stat_activity where datname = '" + from + "'");
        server.execute("postgres", "create database " + to + " template " + from);
        server.execute("postgres", closing + "true");
        server.execute("postgres", "grant create on database " + to + " to owner");
    }
}

package dev.shelfmark.compat.broker.migration;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.IdleLog;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.SecondCopiesScenario;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.ShelfmarkCommand.Result;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.server.log.remote.metadata.storage.RemoteLogMetadataTopicPartitioner;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real brokers have an untidy history, mostly from Kafka's own manager, and the test does what the messages say. */
@Tag("long-commands")
@Timeout(900)
final class UntidyMigrationBrokerTest {
    private static final int RECORDS = 300;
    private static final Pattern KAFKA_CONFIGS =
            Pattern.compile("kafka-configs.sh --bootstrap-server \\S+ --alter --topic (\\S+) --add-config (\\S+)");

    @TempDir
    private Path directory;

    @Test
    void theNewestKafkaOnPostgres() {
        SkippedBackEnds.abortIfNamed("postgres");
        migrate(KafkaDistribution.locate(), JdbcCatalogue::start);
    }

    @Test
    void theOldestKafkaOnDynamoDb() {
        SkippedBackEnds.abortIfNamed("dynamodb");
        migrate(KafkaDistribution.release("3.9.2"), DynamoDbCatalogue::start);
    }

    /** The topic's replica on broker 2 has only the first third of the records, and wins an unclean election. */
    @Test
    void segmentsThatAnUncleanElectionHasAbandonedAreShownAndRemoved() {
        SkippedBackEnds.abortIfNamed("postgres");

        try (CatalogueServer catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .brokers(2)
                        .catalogue(catalogue.brokerProperties())
                        .startAsNew(catalogue)) {
            Site site = new Site(KafkaDistribution.locate(), cluster, catalogue);
            try {
                site.electUncleanly();
            } finally {
                site.ledgers.values().forEach(Ledger::close);
            }
        }
    }

    private void migrate(KafkaDistribution kafka, Supplier<CatalogueServer> store) {
        try (CatalogueServer catalogue = store.get();
                TestCluster cluster = TestCluster.builder().kafka(kafka).start()) {
            Site site = new Site(kafka, cluster, catalogue);
            try {
                site.run();
                try (CatalogueServer scratch = store.get()) {
                    site.readTheForgottenRecords(scratch);
                }
            } catch (RuntimeException | AssertionError e) {
                cluster.printLogs(System.err);
                throw e;
            } finally {
                site.ledgers.values().forEach(Ledger::close);
            }
        }
    }

    private final class Site {
        private final KafkaDistribution kafka;
        private final TestCluster cluster;
        private final CatalogueServer catalogue;
        private final Map<TieredTopic, Ledger> ledgers = new HashMap<>();
        private long forgottenRecords;

        Site(KafkaDistribution kafka, TestCluster cluster, CatalogueServer catalogue) {
            this.kafka = kafka;
            this.cluster = cluster;
            this.catalogue = catalogue;
            Map<String, String> settings = new HashMap<>(catalogue.ownerSettings());
            settings.put("kafka.bootstrap.servers", cluster.bootstrapServers());
            settings.put("bucket", bucket());
            FileTrees.writeProperties(directory.resolve("owner.properties"), settings);
        }

        void run() {
            TieredTopic forgotten = forgetTheFirstSegments();
            TieredTopic uploadedTwice = create(TopicSpec.named("uploaded-twice", 1));
            write(uploadedTwice);
            TieredTopic offBefore = tierAndKeepOnDisk("off-before");
            TieredTopic offMeanwhile = tierAndKeepOnDisk("off-meanwhile");
            TieredTopic offAndOn = tierAndKeepOnDisk("off-and-on");
            turnOff(offBefore);
            turnOff(offAndOn);
            offAndOn.configure("remote.storage.enable", "true");
            write(offAndOn);

            assertThat(followTheAdvice(shelfmark("migrate --import-only").exits(1)))
                    .contains("of off-and-on-0 are on the brokers' disks; a restart");
            followTheAdvice(shelfmark("migrate --import-only").exits(1));
            eventually(
                    "the deletion", () -> assertThat(offAndOn.remoteSegments(0)).isEmpty());
            shelfmark("migrate --import-only").exits(0);

            turnOff(offMeanwhile);
            SecondCopiesScenario secondCopies = addCopiesToTheMetadataTopic(uploadedTwice);
            cluster.broker(1).useCatalogue(MigrationBrokerTest.withPlugin(catalogue, TestCluster.KAFKAS_CATALOGUE));
            cluster.restart(cluster.broker(1));
            forgotten.awaitTiered(0);
            secondCopies.assertRetentionIsExact();
            shelfmark("migrate --yes --deadline 5m").exits(0);
            secondCopies.awaitDeletionOfTheCopies();

            Stream.of(offBefore, offMeanwhile, offAndOn).forEach(this::turnOnAndReadFromTheBucket);
            keepTheForgottenObjects(forgotten);
        }

        void electUncleanly() {
            TieredTopic topic = create(TopicSpec.named("elected", 1, 2).with("local.retention.bytes", "-2"));
            cluster.broker(2).stop();
            write(topic);
            write(topic);
            cluster.broker(1).stop();
            cluster.awaitDown(cluster.broker(1));
            cluster.broker(2).start();
            cluster.awaitUp(cluster.broker(2));
            // The metadata topic needs a leader too, or repair could not examine the cutover marker.
            TopicPartition marked = new TopicPartition("__remote_log_metadata", 0);
            Kafka.answer(
                    cluster.admin()
                            .electLeaders(ElectionType.UNCLEAN, Set.of(topic.partition(0), marked))
                            .all(),
                    "the election");
            Ledger ledger = ledgerOf(topic);
            ledger.lost(RECORDS);
            topic.await(0, "led again", now -> now.latestTiered() == RECORDS - 1);
            String check = "check --only OUTSIDE_LOG --output csv";
            assertThat(shelfmark(check).exits(1).output())
                    .contains("OUTSIDE_LOG,", ",loss,", "unclean election", "before offset " + RECORDS);
            String lookUp = "segments --topic elected --output csv --columns answer,why --offset ";
            assertThat(shelfmark(lookUp + (RECORDS - 1)).exits(0).output()).contains("true,");
            assertThat(shelfmark(lookUp + (RECORDS + 5)).exits(1).output())
                    .contains("abandoned by an unclean election", "the log ends before offset " + RECORDS);

            for (int i = 0; i < 3; i++) {
                write(topic);
            }
            assertThat(shelfmark(lookUp + (RECORDS + 5)).exits(0).output())
                    .containsOnlyOnce("true,")
                    .contains("abandoned by an unclean election");
            assertThat(shelfmark(lookUp + (4 * RECORDS - 1)).output())
                    .containsAnyOf("true,", "only on the brokers' disks");
            assertThat(shelfmark(check).exits(1).output())
                    .containsPattern("OUTSIDE_LOG,.*,warning,.*repair --retire elected");
            assertThat(shelfmark("explain elected").output()).contains("abandoned");

            int objects = topic.remoteSegments(0).size();
            String clean = "clean --age 0s --plan " + directory.resolve("plan");
            shelfmark("repair --yes --retire elected").exits(0);
            shelfmark(clean + " --include OUTSIDE_LOG").exits(0);
            shelfmark(clean + " --yes").exits(0);
            assertThat(topic.remoteSegments(0)).hasSizeLessThan(objects - 10);
            // The old leader stays down, but the selected kind does not depend on its replica.
            shelfmark(check).exits(0);
            assertThat(ledger.verify().records()).isEqualTo(4 * RECORDS);
        }

        private TieredTopic create(TopicSpec spec) {
            TieredTopic topic = cluster.create(kafka.suiting(spec));
            ledgers.put(topic, new Ledger(topic, 0));
            write(topic);
            return topic;
        }

        private void write(TieredTopic topic) {
            ledgerOf(topic).write(RECORDS);
            long active = Collections.max(topic.leader(0).baseOffsets(topic.partition(0)));
            topic.await(0, "uploaded", now -> now.latestTiered() + 1 == active);
        }

        /** Does what a limited retention of the metadata topic and the next restart would do. */
        private TieredTopic forgetTheFirstSegments() {
            TieredTopic topic = create(TopicSpec.named("forgotten", 1));
            forgottenRecords = topic.awaitTiered(0).localStart();
            Map<TopicPartition, RecordsToDelete> all = new HashMap<>();
            for (int partition = 0; partition < 3; partition++) {
                all.put(new TopicPartition("__remote_log_metadata", partition), RecordsToDelete.beforeOffset(-1));
            }
            Kafka.answer(cluster.admin().deleteRecords(all).all(), "deleting the metadata");
            write(topic);
            assertThat(shelfmark("migrate --import-only").exits(1).output())
                    .contains(
                            "offsets 0 to " + (forgottenRecords - 1) + " of forgotten-0 are in the bucket; a restart");

            cluster.restart(cluster.broker(1));
            topic.await(0, "cut off", now -> now.start() == forgottenRecords);
            return topic;
        }

        private SecondCopiesScenario addCopiesToTheMetadataTopic(TieredTopic imported) {
            IdleLog log = new IdleLog(catalogue, imported);
            SecondCopiesScenario scenario = new SecondCopiesScenario(log);
            int partition = new RemoteLogMetadataTopicPartitioner(3).metadataPartition(log.partition());
            Map<String, Object> settings = new HashMap<>(cluster.clientSettings());
            try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
                for (SegmentRecord copy : scenario.copies()) {
                    RemoteLogSegmentMetadata started = KafkaMapping.segment(log.partition(), copy);
                    var finished = new RemoteLogSegmentMetadataUpdate(
                            started.remoteLogSegmentId(),
                            System.currentTimeMillis(),
                            Optional.empty(),
                            RemoteLogSegmentState.COPY_SEGMENT_FINISHED,
                            1);
                    for (RemoteLogMetadata event : List.of(started, finished)) {
                        byte[] value = new RemoteLogMetadataSerde().serialize(event);
                        Kafka.answer(
                                producer.send(new ProducerRecord<>("__remote_log_metadata", partition, null, value)),
                                "recording a second copy");
                    }
                }
            }
            return scenario;
        }

        private TieredTopic tierAndKeepOnDisk(String name) {
            return create(TopicSpec.named(name, 1)
                    .with("local.retention.bytes", "100000000")
                    .with("remote.log.delete.on.disable", "true"));
        }

        private void turnOff(TieredTopic topic) {
            topic.configure("remote.storage.enable", "false");
            eventually("the deletion", () -> assertThat(topic.remoteSegments(0)).isEmpty());
        }

        /** Applies the one {@code kafka-configs.sh} command that a result advises, and returns the result's output. */
        private String followTheAdvice(Result result) {
            List<MatchResult> commands =
                    KAFKA_CONFIGS.matcher(result.output()).results().toList();
            assertThat(commands).hasSize(1);
            List<AlterConfigOp> changes = new ArrayList<>();
            for (String setting : commands.get(0).group(2).split(",", -1)) {
                String[] pair = setting.split("=", 2);
                changes.add(new AlterConfigOp(new ConfigEntry(pair[0], pair[1]), AlterConfigOp.OpType.SET));
            }
            ConfigResource topic = new ConfigResource(
                    ConfigResource.Type.TOPIC, commands.get(0).group(1));
            Kafka.answer(
                    cluster.admin()
                            .incrementalAlterConfigs(Map.of(topic, changes))
                            .all(),
                    "following the advice");
            return result.output();
        }

        private void turnOnAndReadFromTheBucket(TieredTopic topic) {
            topic.configure("remote.storage.enable", "true");
            write(topic);
            topic.configure("local.retention.bytes", "1");
            assertThat(topic.awaitTiered(0).start()).isZero();
            assertThat(ledgerOf(topic).verify().records())
                    .isEqualTo(ledgerOf(topic).size());
        }

        private Ledger ledgerOf(TieredTopic topic) {
            return Objects.requireNonNull(ledgers.get(topic));
        }

        private void keepTheForgottenObjects(TieredTopic topic) {
            int objects = topic.remoteSegments(0).size();
            assertThat(shelfmark("check --age 0s").exits(1).output()).contains("x POSSIBLE_LAST_COPY");

            String clean = "clean --age 0s --plan " + directory.resolve("plan");
            shelfmark(clean).exits(0);
            shelfmark(clean + " --yes").exits(0);

            assertThat(topic.remoteSegments(0)).hasSize(objects);
        }

        /** Follows "Read objects that have no row" of docs/guides/repair.md. */
        void readTheForgottenRecords(CatalogueServer scratch) {
            FileTrees.writeProperties(directory.resolve("scratch.properties"), scratch.ownerSettings());
            run("upgrade-schema", "scratch").exits(0);
            run(
                            "repair --unknown-topics --cluster=" + cluster.clusterId() + " --bucket " + bucket()
                                    + " --aiven-custom-metadata REMOTE_SIZE,OBJECT_KEY --yes",
                            "scratch")
                    .exits(0);

            Path broker = cluster.directory().resolve("broker-1/server.properties");
            String dump = "dump --topic forgotten --partition 0 --bootstrap-server none --broker-config " + broker;
            // The command warns that this catalogue is recovering, and so exits with 1.
            assertThat(run(dump + " --to-offset " + (forgottenRecords - 1), "scratch")
                            .exits(1)
                            .output()
                            .lines())
                    .filteredOn(line -> line.startsWith("{"))
                    .hasSize((int) forgottenRecords);
        }

        private String bucket() {
            return cluster.remoteTier().toAbsolutePath().toString();
        }

        private Result shelfmark(String command) {
            String skipped = command.startsWith("migrate") ? " --skipped-events " + directory.resolve("skipped") : "";
            return run(command + skipped, "owner");
        }

        private Result run(String command, String config) {
            String line = command + " --config " + directory.resolve(config + ".properties");
            Result result = ShelfmarkCommand.inProcess(Clock.systemUTC(), line.split(" ", -1));
            System.err.println("$ shelfmark " + command + "\n" + result.output().replaceAll("(?m)^\\{.*\\n", ""));
            return result;
        }
    }
}

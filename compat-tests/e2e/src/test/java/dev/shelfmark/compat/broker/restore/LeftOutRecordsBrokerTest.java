package dev.shelfmark.compat.broker.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.GuideShell;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.tool.support.console.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code restore topic} says which records it cannot copy, and the ways out that it advises work. */
@Tag("long-commands")
final class LeftOutRecordsBrokerTest {

    private final Path directory;

    LeftOutRecordsBrokerTest(@TempDir Path directory) {
        this.directory = directory;
    }

    /** Without the protection, Kafka deletes the earlier log, as it did with every plugin before 0.12.0. */
    @Test
    void anEarlierLogThatKafkaHasDeletedCanBeCopiedOnceItIsUndeleted() throws IOException {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .brokers(2)
                        .catalogue(catalogue.brokerProperties())
                        .brokerConfig("rlmm.config.retention.protection.enable", "false")
                        .startAsNew(catalogue)) {
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 2));
            TieredTopic target =
                    cluster.create(new TopicSpec("copy", List.of(List.of(1)), Map.of("retention.ms", "-1")));
            writeWithinAnotherProducersTransaction(topic);
            long oldRecords = topic.awaitTiered(0).latestTiered() + 1;
            Path versions = directory.resolve("versions");
            FileTrees.copy(cluster.remoteTier(), versions);

            returnEmpty(cluster, cluster.broker(2));
            topic.electIfLeaderless(0, ElectionType.UNCLEAN);
            TwoBrokers.eventually(
                    "the segments to be deleted",
                    () -> assertThat(topic.remoteSegments(0))
                            .as(() -> String.join("\n", cluster.broker(2).logLines("")))
                            .isEmpty());
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(150);
            }
            topic.awaitTiered(0);
            Path objects = directory.resolve("objects.txt");
            assertThat(restore(cluster, "--objects", objects.toString())
                            .exits(1)
                            .output())
                    .contains("orders-0 started again", "undelete");
            for (String key : Files.readAllLines(objects)) {
                Files.copy(versions.resolve(key), cluster.remoteTier().resolve(key));
            }

            assertThat(restore(cluster).exits(0).output()).contains("does not end in the remote storage");

            assertThat(target.offsets(0).end()).isEqualTo(oldRecords - 1);
        }
    }

    @Test
    void eachTransactionThatAGapOrTheEndCutsIsNamedWithItsOwnOffsets() throws IOException {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .catalogue(catalogue.brokerProperties())
                        .startAsNew(catalogue)) {
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            TieredTopic target =
                    cluster.create(new TopicSpec("copy", List.of(List.of(1)), Map.of("retention.ms", "-1")));
            try (Ledger ledger = new Ledger(topic, 0)) {
                // The markers are at offsets 300 and 306, and the last one stays in the active segment.
                ledger.commit(300).commit(5).commit(200);
            }
            long lastTiered = topic.awaitTiered(0).latestTiered();
            Path folder = cluster.remoteTier().resolve(topic.name() + "-" + topic.id() + "/0");
            Path versions = directory.resolve("versions");
            FileTrees.copy(folder, versions);
            topic.delete();
            TwoBrokers.eventually(
                    "the objects to be deleted",
                    () -> assertThat(FileTrees.names(folder)).isEmpty());
            List<Long> starts = FileTrees.names(versions).stream()
                    .map(LeftOutRecordsBrokerTest::startOffsetOf)
                    .distinct()
                    .sorted()
                    .toList();
            for (String name : FileTrees.names(versions)) {
                if (startOffsetOf(name) != starts.get(1)) {
                    Files.copy(
                            versions.resolve(name),
                            Files.createDirectories(folder).resolve(name));
                }
            }

            List<String> warnings = List.of(
                    "within offsets 0 to " + (starts.get(1) - 1) + " of partition 0 does not end",
                    "within offsets " + starts.get(2) + " to 299 of partition 0 is copied, but",
                    "within offsets 307 to " + lastTiered + " of partition 0 does not end");
            assertThat(restore(cluster, "--skip-missing").exits(0).output()).contains(warnings);
            long copied = target.offsets(0).end();
            assertThat(restore(cluster, "--skip-missing").exits(0).output())
                    .as("a run that continues a copy")
                    .contains("already has the first")
                    .contains(warnings);
            assertThat(target.offsets(0).end()).isEqualTo(copied);
        }
    }

    private static long startOffsetOf(String object) {
        return Long.parseLong(object.substring(0, object.indexOf('-')));
    }

    /** repair.md's way to records that have no row. */
    @Test
    void aScratchCatalogueReadsAllRecordsOfABucket() throws IOException {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                JdbcCatalogue scratch = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .catalogue(catalogue.brokerProperties())
                        .startAsNew(catalogue)) {
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            writeWithinAnotherProducersTransaction(topic);
            long tiered = topic.awaitTiered(0).latestTiered() + 1;

            List<String> records = readWithAScratchCatalogue(cluster, scratch, cluster.remoteTier());

            assertThat(records).hasSize(Math.toIntExact(tiered));
            assertThat(Json.MAPPER.readTree(records.get(0)).get("value").binaryValue())
                    .asString()
                    .isEqualTo("open");
        }
    }

    /** The transaction ends in the active segment, so a reader of committed records would stop at offset 0. */
    private static void writeWithinAnotherProducersTransaction(TieredTopic topic) {
        Map<String, Object> settings =
                Map.of("bootstrap.servers", topic.cluster().bootstrapServers(), "transactional.id", topic.name());
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
                Ledger ledger = new Ledger(topic, 0)) {
            producer.initTransactions();
            producer.beginTransaction();
            Kafka.answer(producer.send(new ProducerRecord<>(topic.name(), 0, "open", "open")), "writing to " + topic);
            ledger.write(300);
            producer.commitTransaction();
        }
    }

    private static void returnEmpty(TestCluster cluster, Broker broker) {
        broker.stop();
        FileTrees.delete(broker.data());
        broker.format(cluster.clusterId(), List.of());
        broker.start();
        cluster.awaitUp(broker);
    }

    /** Runs the block of repair.md, without its upper limit for the offsets. */
    private List<String> readWithAScratchCatalogue(TestCluster cluster, CatalogueServer scratch, Path bucket)
            throws IOException {
        Path settings = directory.resolve("scratch.properties");
        FileTrees.writeProperties(settings, scratch.ownerSettings());
        List<String> commands = GuideShell.block("repair.md", "scratch.properties")
                .replace("\\\n", "")
                .replace("scratch.properties", settings.toString())
                .replace(
                        "reviewed.properties",
                        cluster.broker(1).propertiesFile().toString())
                .replace("MkU3OEVBNTcwNTJENDM2Qg", cluster.clusterId())
                .replace("--cluster ", "--cluster=")
                .replace("s3://tiered", bucket + " --aiven-custom-metadata REMOTE_SIZE,OBJECT_KEY")
                .replace(" --to-offset 4999", "")
                .lines()
                .toList();
        run(commands.get(0)).exits(0);
        run(commands.get(1)).exits(0);
        return run(commands.get(2))
                .exits(1)
                .output()
                .lines()
                .filter(line -> line.startsWith("{"))
                .toList();
    }

    @Test
    void describeOnTheOldNameIsEnoughToTellAHiddenTopicFromADeletedOne() {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .catalogue(catalogue.brokerProperties())
                        .brokerConfig(
                                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
                        .brokerConfig("allow.everyone.if.no.acl.found", "true")
                        .startAsNew(catalogue)) {
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            TieredTopic target =
                    cluster.create(new TopicSpec("copy", List.of(List.of(1)), Map.of("retention.ms", "-1")));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(300);
            }
            topic.awaitTiered(0);
            // These records lie within the first segment, whose objects therefore stay.
            Kafka.answer(
                    cluster.admin()
                            .deleteRecords(Map.of(topic.partition(0), RecordsToDelete.beforeOffset(3)))
                            .all(),
                    "deleting records");

            grantDescribe(topic, "User:somebody-else");
            awaitVisibleTopics(cluster, "copy");
            assertThat(restore(cluster).output()).contains("Describe on the literal name orders");

            grantDescribe(topic, "User:ANONYMOUS");
            awaitVisibleTopics(cluster, "copy", "orders");
            restore(cluster).exits(0);
            assertThat(target.offsets(0).end()).isEqualTo(3);
        }
    }

    private static void grantDescribe(TieredTopic topic, String principal) {
        AclBinding acl = new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, topic.name(), PatternType.LITERAL),
                new AccessControlEntry(principal, "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW));
        Kafka.answer(topic.cluster().admin().createAcls(List.of(acl)).all(), "granting Describe");
    }

    /** A broker applies an ACL a moment after the controller has confirmed it. */
    private static void awaitVisibleTopics(TestCluster cluster, String... names) {
        TwoBrokers.eventually(
                "the broker to apply the ACL",
                () -> assertThat(Kafka.answer(cluster.admin().listTopics().names(), "listing the topics"))
                        .filteredOn(name -> !name.startsWith("__"))
                        .containsExactlyInAnyOrder(names));
    }

    private static ShelfmarkCommand.Result restore(TestCluster cluster, String... more) {
        return run("shelfmark restore topic --topic orders --to copy --yes --bootstrap-server "
                + cluster.bootstrapServers() + " --config " + cluster.broker(1).propertiesFile() + " "
                + String.join(" ", more));
    }

    private static ShelfmarkCommand.Result run(String line) {
        return ShelfmarkCommand.inProcess(Clock.systemUTC(), arguments(line));
    }

    private static String[] arguments(String line) {
        return line.replaceFirst("shelfmark ", "").strip().split(" +", -1);
    }
}

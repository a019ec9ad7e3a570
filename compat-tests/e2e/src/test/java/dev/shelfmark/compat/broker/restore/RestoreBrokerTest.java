package dev.shelfmark.compat.broker.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.NodeProperties;
import dev.shelfmark.compat.broker.NodeRuntime;
import dev.shelfmark.compat.broker.Scram;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.restore.LostCluster.Step;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.FileSystemRemoteStorageManager;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.servers.Ports;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A cluster of real brokers loses every disk, and comes back by the commands of docs/guides/restore.md. */
@Tag("long-commands")
@Timeout(900)
class RestoreBrokerTest {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final String WEEK_MS = "604800000";
    private static final String MONTH_MS = "2592000000";
    private static final String DAY_MS = "86400000";
    private static final String SIX_HOURS_MS = "21600000";

    private static final AclBinding ACL = new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, "secret-", PatternType.PREFIXED),
            new AccessControlEntry("User:ada", "*", AclOperation.READ, AclPermissionType.ALLOW));
    private static final ClientQuotaEntity EVERY_USER = new ClientQuotaEntity(Collections.singletonMap("user", null));

    /** A client that may use the topic {@code orders} and the group {@code behind}, and nothing else. */
    private static final String SHOP = "shop";

    /** A login with no more than {@code backup-settings} needs. */
    private static final String TIMER = "timer";

    private static final List<AclBinding> GRANTS = List.of(
            allow(SHOP, AclOperation.READ, ResourceType.TOPIC, "orders"),
            allow(SHOP, AclOperation.WRITE, ResourceType.TOPIC, "orders"),
            allow(SHOP, AclOperation.READ, ResourceType.GROUP, "behind"),
            allow(TIMER, AclOperation.DESCRIBE, ResourceType.CLUSTER, "kafka-cluster"),
            allow(TIMER, AclOperation.DESCRIBE_CONFIGS, ResourceType.CLUSTER, "kafka-cluster"),
            allow(TIMER, AclOperation.DESCRIBE, ResourceType.TOPIC, "*"),
            allow(TIMER, AclOperation.DESCRIBE_CONFIGS, ResourceType.TOPIC, "*"),
            allow(TIMER, AclOperation.DESCRIBE, ResourceType.GROUP, "*"),
            allow(TIMER, AclOperation.READ, ResourceType.TOPIC, "_schemas"));

    private static final Map<TopicPartition, OffsetAndMetadata> BEHIND =
            Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(17, Optional.of(0), "a note"));

    @Test
    @Timeout(1500)
    void aSecuredClusterIsRestoredFromTheBucketAndAnOutdatedBackup() throws Exception {
        SkippedBackEnds.abortIfNamed("postgres");
        // Kafka's SCRAM client cannot log in with the Arabic digits of the tests' locale.
        Locale locale = Locale.getDefault(Locale.Category.FORMAT);
        Locale.setDefault(Locale.Category.FORMAT, Locale.ROOT);
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = LostCluster.builder(catalogue)
                        .brokers(3)
                        .controllers(3)
                        .secured(SHOP, TIMER)
                        // On a busy machine, neither a broker nor the active controller must count as gone.
                        .nodeConfig("broker.session.timeout.ms", "60000")
                        .nodeConfig("initial.broker.registration.timeout.ms", "300000")
                        .nodeConfig("controller.quorum.fetch.timeout.ms", "60000")
                        .nodeConfig("controller.quorum.request.timeout.ms", "20000")
                        .brokerConfig("log.local.retention.ms", DAY_MS)
                        .startAfter(catalogue::register)) {
            try {
                Drill drill = new Drill(cluster, catalogue);
                drill.fillAndBackUp();
                drill.outliveTheBackup();
                drill.loseEverything();
                drill.writeDirectories();
                drill.startOneBrokerLate();
                drill.finishDespiteEarlyClients();
                drill.compareWithTheLostCluster();
                drill.goOnWorking();
                drill.resumeRetention();
            } catch (Exception | AssertionError e) {
                cluster.printLogs(System.out);
                throw e;
            }
        } finally {
            Locale.setDefault(Locale.Category.FORMAT, locale);
        }
    }

    /** The steps of the drill, and what the lost cluster had. */
    private static final class Drill {
        private final TestCluster cluster;
        private final JdbcCatalogue catalogue;
        private final LostCluster lost;
        private final Map<String, String> client;
        private final String admin;
        private final TieredTopic orders;
        private final TieredTopic payments;
        private final TieredTopic schemas;
        private final TieredTopic brief;
        private final TieredTopic capped;
        private final TieredTopic doomed;

        /** The offset after the last tiered record of each partition whose records are compared. */
        private final Map<TopicPartition, Long> ends = new LinkedHashMap<>();

        private long ordersEnd;
        private List<String> savedSchemas = List.of();
        private List<String> all = List.of();
        private List<String> committed = List.of();

        Drill(TestCluster cluster, JdbcCatalogue catalogue) throws Exception {
            this.cluster = cluster;
            this.catalogue = catalogue;
            lost = new LostCluster(cluster, catalogue);
            client = cluster.clientSettings();
            admin = lost.loginAs(Scram.ADMIN);
            cluster.admin().createAcls(GRANTS).all().get();
            orders = cluster.create(topic("orders", 1, 2, 3)
                    .partitions(3)
                    .with("retention.ms", WEEK_MS)
                    .with("min.insync.replicas", "2"));
            payments = cluster.create(topic("payments", 2, 3).with("retention.bytes", "1000000"));
            cluster.create(new TopicSpec("compacted", List.of(List.of(1)), Map.of("cleanup.policy", "compact")));
            schemas = cluster.create(new TopicSpec(
                    "_schemas",
                    List.of(List.of(1, 2, 3)),
                    Map.of("cleanup.policy", "compact", "min.insync.replicas", "2")));
            brief = cluster.create(inheriting(
                    topic("brief", 1, 2).with("retention.ms", SIX_HOURS_MS), "local.retention.ms", "retention.bytes"));
            capped = cluster.create(
                    topic("capped", 1, 2).with("retention.ms", MONTH_MS).with("local.retention.ms", DAY_MS));
            doomed = cluster.create(topic("doomed", 1, 2, 3).with("retention.ms", MONTH_MS));
        }

        /** Writes in several leader epochs and in transactions, commits offsets, and takes the backup. */
        void fillAndBackUp() throws Exception {
            // The last two records replace the first two.
            write(client, schemas.partition(0), 2);
            write(client, schemas.partition(0), 2);
            savedSchemas = contents(client, schemas.partition(0), 4).subList(2, 4);
            List<TieredTopic> small = List.of(brief, capped, doomed);
            for (TieredTopic topic : small) {
                write(client, topic.partition(0), 3_000);
            }
            for (List<Integer> replicas : List.of(List.of(1, 2, 3), List.of(2, 3, 1), List.of(3, 1, 2))) {
                orders.lead(0, replicas.get(0), replicas);
                write(client, orders.partition(0), 12_000);
            }
            write(client, orders.partition(1), 5_000);
            transactions(client, payments.partition(0));
            small.forEach(topic -> topic.awaitTiered(0));
            ordersEnd = awaitTiered(orders, 0);
            awaitTiered(payments, 0);
            deleteRecords(orders.partition(1), 50);
            cluster.admin().alterConsumerGroupOffsets("behind", BEHIND).all().get();
            var ahead = Map.of(
                    orders.partition(0), new OffsetAndMetadata(orders.offsets(0).end()));
            cluster.admin().alterConsumerGroupOffsets("ahead", ahead).all().get();

            String timer = lost.loginAs(TIMER);
            assertThat(lost.run(Step.BACKUP, timer, "--save-records=orders")
                            .exits(1)
                            .output())
                    .contains("not compacted");
            lost.run(Step.BACKUP, timer, "--save-records=_schemas").exits(0);
            // As if the week had passed: by the saved retention, every record of orders has expired.
            Path backup = lost.restored().resolveSibling("settings.json");
            Files.writeString(backup, Files.readString(backup).replace(WEEK_MS, "1000"));
            // A topic with a longer local retention than its total one.
            Files.writeString(backup, Files.readString(backup).replace(MONTH_MS, SIX_HOURS_MS));
        }

        /** Adds records, a topic and two partitions, of which one stays empty, and lets a log's first segment expire. */
        void outliveTheBackup() throws Exception {
            TieredTopic later = cluster.create(topic("later", 3, 2, 1));
            cluster.admin()
                    .createPartitions(Map.of("orders", NewPartitions.increaseTo(5)))
                    .all()
                    .get();
            deleteRecords(brief.partition(0), 1_500);
            write(client, later.partition(0), 3_000);
            write(client, orders.partition(1), 3_000);
            write(client, orders.partition(3), 3_000);
            awaitTiered(later, 0);
            awaitTiered(orders, 1);
            awaitTiered(orders, 3);
            Awaitility.await("the first segment of " + brief + " to be deleted")
                    .atMost(LIMIT)
                    .until(() -> catalogue.records(cluster.clusterId(), brief.id(), 0).stream()
                            .filter(row -> row.endOffset() < 1_500)
                            .allMatch(row -> row.state() == SegmentState.DELETE_SEGMENT_FINISHED));
        }

        void loseEverything() {
            all = read(client, ends, "read_uncommitted");
            committed = read(client, ends, "read_committed");
            assertThat(all).hasSizeGreaterThan(50_000).hasSizeGreaterThan(committed.size());
            lost.loseDisks();
            catalogue.server().dropDatabase(JdbcCatalogue.DATABASE);
            catalogue.createDatabase(JdbcCatalogue.DATABASE);
        }

        /** Follows each refusal and note of the plan, as an operator would. */
        void writeDirectories() throws Exception {
            cluster.brokers().forEach(this::useConfigProvider);
            lost.run(Step.SCHEMA).exits(0);
            lost.repair();

            assertThat(lost.run(Step.PLAN).exits(2).output()).contains("add --scram-file");
            String users = "--scram-file="
                    + Files.write(
                            cluster.directory().resolve("users.txt"),
                            Stream.of(Scram.NODE, Scram.ADMIN, SHOP)
                                    .map(Scram::credential)
                                    .toList());
            assertThat(lost.run(Step.PLAN, users).exits(1).output())
                    .contains("saved records: compacted", "--partitions=later=1,orders=4", "--accept-later-start")
                    .containsPattern("not in the backup; assuming replication factor 3.*: later")
                    .containsIgnoringWhitespaces("brief-0 (offsets 0 to");
            assertThat(lost.restored()).doesNotExist();
            lost.run(Step.WRITE, users, "--partitions=later=1,orders=5", "--accept-later-start", "--wait=1s")
                    .exits(0);
            lost.copyDirectories();
            lost.forgetLogStarts();
        }

        /** Moves the passwords into a file, and the setting without which the storage plugin finds nothing. */
        private void useConfigProvider(Broker broker) {
            Path file = cluster.directory().resolve("secrets-" + broker.id());
            Map<String, String> secrets = new HashMap<>();
            for (String key : List.of(
                    NodeProperties.SCRAM_JAAS,
                    "rlmm.config.jdbc.password",
                    "rsm.config." + FileSystemRemoteStorageManager.DIRECTORY)) {
                secrets.put(key, broker.setting(key));
                broker.configure(key, "${file:" + file + ":" + key + "}");
            }
            FileTrees.writeProperties(file, secrets);
            broker.configure("config.providers", "file");
            broker.configure("config.providers.file.class", FileConfigProvider.class.getName());
        }

        /** While a broker is missing its partitions have no leader, until the operator follows the advice. */
        void startOneBrokerLate() throws Exception {
            cluster.controllers().forEach(Broker::start);
            List<Broker> early = List.of(cluster.broker(1), cluster.broker(2));
            early.forEach(Broker::start);
            early.forEach(cluster::awaitUp);
            assertThat(lost.run(Step.FINISH, admin, "--wait=2s").exits(1).output())
                    .contains("orders-0", "these brokers are not running: 3", "--election-type unclean");
            assertThat(cluster.admin()
                            .electLeaders(ElectionType.UNCLEAN, Set.of(orders.partition(0)))
                            .partitions()
                            .get()
                            .values())
                    .containsExactly(Optional.empty());
            cluster.broker(3).start();
            cluster.awaitUp(cluster.broker(3));
        }

        /** A producer and a schema registry write, and a consumer finds no offset and skips to the end. */
        void finishDespiteEarlyClients() throws Exception {
            Map<String, String> shop = cluster.clientSettings(SHOP);
            assertThat(write(shop, orders.partition(0), 1)).isEqualTo(ordersEnd);
            assertThat(write(client, schemas.partition(0), 1)).isZero();
            try (var early = consumer(shop, Map.of("group.id", "behind", "auto.offset.reset", "latest"))) {
                early.subscribe(List.of(orders.name()));
                Awaitility.await("the consumer to join its group").atMost(LIMIT).until(() -> {
                    early.poll(Duration.ofMillis(100));
                    return !early.assignment().isEmpty();
                });
                assertThat(early.position(orders.partition(0), LIMIT)).isGreaterThanOrEqualTo(ordersEnd);
                early.commitSync(LIMIT);

                assertThat(lost.run(Step.FINISH, admin).exits(1).output())
                        .contains("was set again: 2", "a client wrote 1 record to _schemas", "--replace-records");
                assertThat(lost.run(Step.FINISH, admin, "--replace-records")
                                .exits(4)
                                .output())
                        .contains("group behind (its consumers must be stopped)");
                assertThat(states(catalogue)).containsOnly(ClusterState.RECOVERING);
            }
            Awaitility.await("the consumer to leave its group")
                    .atMost(LIMIT)
                    .until(() -> cluster.admin().describeConsumerGroups(List.of("behind")).all().get().values().stream()
                            .allMatch(group -> group.members().isEmpty()));
            assertThat(lost.finishInArabic(admin).exits(0).output())
                    .contains("were read: 8", "of payments-0, whose end")
                    .containsPattern("orders: retention.ms=1000 deletes at least (\\d+) of \\1 segments");
            assertOneMarkerInEachPartition(cluster);
        }

        void compareWithTheLostCluster() throws Exception {
            assertThat(read(client, ends, "read_uncommitted")).isEqualTo(all);
            assertThat(read(client, ends, "read_committed")).isEqualTo(committed);
            assertThat(contents(client, schemas.partition(0), schemas.offsets(0).end()))
                    .endsWith(savedSchemas.toArray(String[]::new));
            assertThat(offsets("behind")).containsAllEntriesOf(BEHIND);
            Map<String, String> shop = cluster.clientSettings(SHOP);
            assertThat(nextOffset(shop, "behind", orders.partition(0))).isEqualTo(17);
            assertThat(nextOffset(client, "ahead", orders.partition(0))).isEqualTo(ordersEnd);
            assertThatThrownBy(() -> nextOffset(shop, "behind", payments.partition(0)))
                    .isInstanceOf(TopicAuthorizationException.class);
            assertThat(cluster.admin()
                            .describeAcls(AclBindingFilter.ANY)
                            .values()
                            .get())
                    .containsExactlyInAnyOrderElementsOf(GRANTS);
            Awaitility.await("every controller to follow the metadata log")
                    .atMost(LIMIT)
                    .untilAsserted(() -> assertThat(cluster.admin()
                                    .describeMetadataQuorum()
                                    .quorumInfo()
                                    .get()
                                    .voters())
                            .hasSize(3)
                            .allMatch(voter -> voter.logEndOffset() > 0));
        }

        void goOnWorking() throws Exception {
            orders.awaitInSync(0, Set.of(1, 2, 3));
            assertThat(write(client, orders.partition(0), 3_000)).isEqualTo(ordersEnd + 1);
            assertThat(write(client, orders.partition(4), 1)).isZero();
            assertThat(orders.awaitTiered(0).latestTiered()).isGreaterThan(ordersEnd);

            // One of the three had no replica, and builds it from the remote tier.
            transactions(client, payments.partition(0));
            payments.moveTo(0, List.of(1, 2, 3));
            write(client, payments.partition(0), 20_000);
            assertThat(payments.awaitTiered(0).start()).isZero();
            assertThat(read(client, ends, "read_committed")).isEqualTo(committed);
        }

        void resumeRetention() throws Exception {
            Path oldest = objects(payments).get(0);
            orders.configure("retention.ms", MONTH_MS);
            cluster.admin().deleteConsumerGroups(List.of("ahead")).all().get();
            doomed.delete();
            Awaitility.await("every broker to drop the topic")
                    .atMost(LIMIT)
                    .until(() -> cluster.brokers().stream()
                            .noneMatch(broker -> Files.exists(broker.data().resolve("doomed-0"))));
            lost.run(Step.RETENTION, admin, "--keep-retention=paymnets").exits(2);
            assertThat(lost.run(Step.RETENTION, admin, "--keep-retention=payments,brief,capped")
                            .exits(0)
                            .output())
                    .contains("retention of 0 topics");
            assertThat(lost.run(Step.RETENTION, admin).exits(0).output())
                    .contains(
                            "hidden from this login: doomed",
                            "orders: keeps retention.ms=" + MONTH_MS,
                            "payments: retention.bytes=1000000 ");
            // Later runs have left the marker alone.
            assertOneMarkerInEachPartition(cluster);
            lost.run(Step.SHOW_DELETION).exits(0);
            lost.run(Step.DELETE).exits(0);
            Awaitility.await("retention to delete " + oldest).atMost(LIMIT).until(() -> !Files.exists(oldest));
            assertThat(orders.offsets(0).start()).isZero();
            assertThat(offsets("ahead")).isEmpty();
            Awaitility.await("the brokers to show the settings").atMost(LIMIT).untilAsserted(() -> {
                assertThat(ownSettings(cluster, brief.name()))
                        .containsEntry("retention.ms", SIX_HOURS_MS)
                        .doesNotContainKeys("local.retention.ms", "retention.bytes", "cleanup.policy");
                assertThat(ownSettings(cluster, capped.name()))
                        .containsEntry("retention.ms", SIX_HOURS_MS)
                        .containsEntry("local.retention.ms", "-2");
            });
            assertThat(lost.run(Step.BACKUP, admin).exits(1).output()).contains("Choose another file name");
        }

        /** Waits until all closed segments of a partition are tiered, notes where they end, and returns that. */
        private long awaitTiered(TieredTopic topic, int partition) {
            long end = topic.awaitTiered(partition).localStart();
            ends.put(topic.partition(partition), end);
            return end;
        }

        private void deleteRecords(TopicPartition partition, long before) throws Exception {
            cluster.admin()
                    .deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(before)))
                    .all()
                    .get();
        }

        private Map<TopicPartition, OffsetAndMetadata> offsets(String group) throws Exception {
            return cluster.admin()
                    .listConsumerGroupOffsets(group)
                    .partitionsToOffsetAndMetadata()
                    .get();
        }
    }

    @Test
    void applicationsReceiveEveryRestoredRecordAndKeepTheirSettings() throws Exception {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = LostCluster.builder(catalogue)
                        .brokers(2)
                        .brokerConfig(ApplicationsDrill.BROKER_FILE)
                        .startAfter(catalogue::register)) {
            ApplicationsDrill drill = new ApplicationsDrill(cluster, catalogue);
            drill.runUntilTheLoss();
            drill.restore();
            drill.compare();
        }
    }

    @Test
    void aRestoreOnDynamoDbSurvivesOperatorMistakesAndTheOldBroker() throws Exception {
        SkippedBackEnds.abortIfNamed("dynamodb");
        try (DynamoDbCatalogue catalogue = DynamoDbCatalogue.start();
                TestCluster cluster = LostCluster.builder(catalogue)
                        .brokerConfig(
                                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
                        .brokerConfig("super.users", "User:ANONYMOUS")
                        .startAfter(catalogue::register)) {
            LostCluster lost = new LostCluster(cluster, catalogue);
            Map<String, String> client = cluster.clientSettings();
            TieredTopic orders = cluster.create(topic("orders", 1));
            TopicPartition partition = orders.partition(0);
            cluster.admin().createAcls(List.of(ACL)).all().get();
            var quota = new ClientQuotaAlteration.Op("producer_byte_rate", 1e9);
            cluster.admin()
                    .alterClientQuotas(List.of(new ClientQuotaAlteration(EVERY_USER, List.of(quota))))
                    .all()
                    .get();
            // The first producer's only record. With the same producer id, the new cluster's first would be dropped.
            write(client, partition, 1);
            write(client, partition, 3_000);
            long end = orders.awaitTiered(0).localStart();
            List<String> all = read(client, Map.of(partition, end), "read_committed");
            List<Path> objects = objects(orders);

            assertThat(lost.run(Step.WRITE, "--wait", "2m").exits(1).output()).contains("is still running: broker 1");
            lost.run(Step.BACKUP).exits(0);
            cluster.broker(1).kill();
            int oldPort = Ports.free();
            Broker old = moveAway(cluster, oldPort);

            lost.pauseAndRepair();
            Path bucket = cluster.remoteTier();
            Path hidden = Files.move(bucket, bucket.resolveSibling("hidden"));
            assertThat(lost.run(Step.WRITE, "--wait", "1s").exits(6).output())
                    .contains("cannot read the last segment of orders-0", "encryption keys");
            assertThat(lost.restored()).isEmptyDirectory();
            assertThat(states(catalogue)).containsExactly(ClusterState.RECOVERING);
            Files.move(hidden, bucket);
            lost.run(Step.WRITE, "--wait", "1s").exits(0);
            Path firstRun = Files.move(lost.restored(), lost.restored().resolveSibling("first-run"));
            lost.run(Step.WRITE, "--wait", "1s").exits(0);
            assertThat(states(catalogue)).containsExactly(ClusterState.RECOVERING, ClusterState.RECOVERING);
            Path secondRun = Files.move(lost.restored(), lost.restored().resolveSibling("second-run"));
            Files.move(firstRun, lost.restored());
            assertThat(lost.run(Step.FINISH).exits(1).output()).contains("use the directories of its last run");
            FileTrees.delete(lost.restored());
            Files.move(secondRun, lost.restored());

            lost.copyDirectories();
            FileTrees.delete(cluster.broker(1).data().resolve("orders-0"));
            lost.startNodes();
            assertThat(lost.run(Step.FINISH).exits(1).output()).contains("orders-0 lack their restored logs");
            assertThat(states(catalogue)).containsExactly(ClusterState.RECOVERING, ClusterState.RECOVERING);

            lost.loseDisks();
            lost.copyDirectories();
            lost.startNodes();
            createMetadataTopicThatExpires(cluster);
            old.start();
            try {
                lost.run(Step.FINISH).exits(0);
                assertThat(ownSettings(cluster, MetadataTopic.NAME)).containsEntry("retention.ms", "-1");
                assertOneMarkerInEachPartition(cluster);
                write(Map.of("bootstrap.servers", "127.0.0.1:" + oldPort), partition, 3_000);
                Awaitility.await("the old broker to stay closed")
                        .atMost(LIMIT)
                        .until(() -> !old.logLines("is being recovered").isEmpty());
                assertThat(read(client, Map.of(partition, end), "read_committed"))
                        .isEqualTo(all);
                assertThat(objects(orders)).isEqualTo(objects);
                assertThat(write(client, partition, 1)).isEqualTo(end);
                write(client, partition, 3_000);
                assertThat(orders.awaitTiered(0).latestTiered()).isGreaterThan(end);
                assertThat(catalogue.records(cluster.clusterId(), orders.id(), 0))
                        .isNotEmpty()
                        .allMatch(row -> row.endOffset() < end);
            } finally {
                old.kill();
            }
            assertThat(cluster.admin()
                            .describeAcls(AclBindingFilter.ANY)
                            .values()
                            .get())
                    .containsExactly(ACL);
            assertThat(cluster.admin()
                            .describeClientQuotas(ClientQuotaFilter.all())
                            .entities()
                            .get())
                    .isEqualTo(Map.of(EVERY_USER, Map.of(quota.key(), quota.value())));

            var marker = Map.of(new TopicPartition(MetadataTopic.NAME, 0), RecordsToDelete.beforeOffset(1));
            cluster.admin().deleteRecords(marker).all().get();
            assertThat(lost.run(Step.FINISH).exits(1).output()).contains("cutover marker", "Run 'shelfmark repair'");
        }
    }

    private static AclBinding allow(String user, AclOperation operation, ResourceType type, String name) {
        return new AclBinding(
                new ResourcePattern(type, name, PatternType.LITERAL),
                new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
    }

    static TopicSpec topic(String name, Integer... replicas) {
        return TopicSpec.named(name, replicas).with("internal.segment.bytes", "65536");
    }

    private static TopicSpec inheriting(TopicSpec spec, String... keys) {
        Map<String, String> config = new HashMap<>(spec.config());
        List.of(keys).forEach(config::remove);
        return new TopicSpec(spec.name(), spec.replicas(), config);
    }

    private static Map<String, String> ownSettings(TestCluster cluster, String topic) throws Exception {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        return cluster.admin().describeConfigs(List.of(resource)).all().get().values().stream()
                .flatMap(config -> config.entries().stream())
                .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    /** Returns the first records without their offsets and epochs. */
    private static List<String> contents(Map<String, String> client, TopicPartition partition, long count) {
        return read(client, Map.of(partition, count), "read_committed").stream()
                .map(record -> record.replaceAll("(leaderEpoch|offset) = \\d+", ""))
                .toList();
    }

    /** The last one spans segments and aborts, so some of its records are tiered and its marker is not. */
    private static void transactions(Map<String, String> client, TopicPartition partition) throws Exception {
        try (var producer = producer(client, Map.of("transactional.id", "payer"))) {
            producer.initTransactions();
            for (int round = 0; round < 2; round++) {
                producer.beginTransaction();
                send(producer, partition, 2_000);
                producer.commitTransaction();
                producer.beginTransaction();
                send(producer, partition, 2_000);
                producer.abortTransaction();
            }
        }
    }

    /** Moves the disk of the only node to another machine, where it can start as the old cluster. */
    private static Broker moveAway(TestCluster cluster, int port) throws IOException {
        Map<String, String> settings = Utils.propsToStringMap(
                Utils.loadProps(cluster.broker(1).propertiesFile().toString()));
        settings.putAll(NodeProperties.combined(1, port, Ports.free(), 1));
        NodeRuntime runtime = new NodeRuntime(KafkaDistribution.locate(), cluster.directory(), true, NodeRuntime.SMALL);
        Broker old = new Broker(1, Files.createDirectory(cluster.directory().resolve("old")), runtime, settings);
        Files.move(cluster.broker(1).data(), old.data());
        return old;
    }

    private static List<ClusterState> states(CatalogueServer catalogue) {
        try (var administration = catalogue.administration()) {
            return administration.clusters().stream().map(ClusterRecord::state).toList();
        }
    }

    private static List<Path> objects(TieredTopic topic) throws IOException {
        try (Stream<Path> files =
                Files.list(topic.cluster().remoteTier().resolve(topic.name() + "-" + topic.id() + "/0"))) {
            return files.sorted().toList();
        }
    }

    static KafkaProducer<String, String> producer(Map<String, String> client, Map<String, Object> more) {
        Map<String, Object> settings = new HashMap<>(client);
        // One request at a time: a leader that is not ready for the first batch would take the second.
        settings.put("max.in.flight.requests.per.connection", 1);
        settings.put("max.block.ms", LIMIT.toMillis());
        settings.putAll(more);
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    /** Writes with a new producer, and returns the first record's offset. */
    static long write(Map<String, String> client, TopicPartition partition, int count) throws Exception {
        try (var producer = producer(client, Map.of())) {
            return send(producer, partition, count);
        }
    }

    private static long send(KafkaProducer<String, String> producer, TopicPartition partition, int count)
            throws Exception {
        List<Future<RecordMetadata>> answers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            var record = new ProducerRecord<>(
                    partition.topic(),
                    partition.partition(),
                    System.currentTimeMillis() - i,
                    "key-" + i,
                    UUID.randomUUID().toString());
            record.headers().add("number", new byte[] {(byte) i});
            answers.add(producer.send(record));
        }
        for (Future<RecordMetadata> answer : answers) {
            answer.get();
        }
        return answers.get(0).get().offset();
    }

    static KafkaConsumer<String, String> consumer(Map<String, String> client, Map<String, Object> more) {
        Map<String, Object> settings = new HashMap<>(client);
        settings.put("auto.offset.reset", "none");
        settings.put("enable.auto.commit", false);
        settings.put("fetch.max.wait.ms", 10);
        settings.putAll(more);
        return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    }

    /** Returns the records below these offsets, each with its offset, epoch, timestamp, headers, key and value. */
    private static List<String> read(Map<String, String> client, Map<TopicPartition, Long> ends, String isolation) {
        List<String> records = new ArrayList<>();
        try (var consumer = consumer(client, Map.of("isolation.level", isolation))) {
            ends.forEach((partition, end) -> {
                consumer.assign(List.of(partition));
                consumer.seekToBeginning(List.of(partition));
                Deadline deadline = Deadline.in(LIMIT);
                while (consumer.position(partition) < end) {
                    assertThat(deadline.passed()).as("stuck in %s", partition).isFalse();
                    consumer.poll(Duration.ofMillis(100)).records(partition).stream()
                            .filter(record -> record.offset() < end)
                            .forEach(record -> records.add(record.toString()));
                }
            });
        }
        return records;
    }

    /** Returns the offset of the next record that a group gets. */
    private static long nextOffset(Map<String, String> client, String group, TopicPartition partition) {
        try (var consumer = consumer(client, Map.of("group.id", group))) {
            consumer.assign(List.of(partition));
            return consumer.poll(LIMIT).iterator().next().offset();
        }
    }

    private static void assertOneMarkerInEachPartition(TestCluster cluster) {
        Properties login = new Properties();
        login.putAll(cluster.clientSettings());
        try (Brokers kafka = new KafkaBrokers(new KafkaConnection(cluster.bootstrapServers(), login), line -> {})) {
            MetadataTopic topic = kafka.metadataTopic().describe().orElseThrow();
            assertThat(topic.partitions()).hasSize(MetadataTopic.DEFAULT_PARTITIONS);
            assertThat(CutoverMarker.count(kafka, topic)).isEqualTo(MetadataTopic.DEFAULT_PARTITIONS);
            assertThat(topic.records()).isEqualTo(MetadataTopic.DEFAULT_PARTITIONS);
        }
    }

    private static void createMetadataTopicThatExpires(TestCluster cluster) {
        NewTopic topic = new NewTopic(MetadataTopic.NAME, MetadataTopic.DEFAULT_PARTITIONS, (short) 1)
                .configs(Map.of("retention.ms", "604800000"));
        Kafka.answer(cluster.admin().createTopics(List.of(topic)).all(), "creating " + topic.name());
        Map<TopicPartition, OffsetSpec> ends = IntStream.range(0, topic.numPartitions())
                .boxed()
                .collect(Collectors.toMap(
                        partition -> new TopicPartition(topic.name(), partition), partition -> OffsetSpec.latest()));
        Awaitility.await("the leaders of " + topic.name())
                .atMost(LIMIT)
                .ignoreExceptions()
                .untilAsserted(
                        () -> Kafka.answer(cluster.admin().listOffsets(ends).all(), "listing offsets"));
    }
}

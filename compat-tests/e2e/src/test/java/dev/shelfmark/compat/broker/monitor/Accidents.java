package dev.shelfmark.compat.broker.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Events;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.monitor.Accident.Reach;
import dev.shelfmark.compat.remote.FileSystemRemoteStorageManager;
import dev.shelfmark.compat.remote.StorageControl;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.servers.LocalPostgres;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.jspecify.annotations.Nullable;

/** The drill's table. Each cure is the step that the finding or docs/reference/metrics.md advises. */
public final class Accidents {

    private static final String UPLOADS = "ShelfmarkTopicNotUploaded STALLED_UPLOAD";
    private static final String DELETIONS = "ShelfmarkTopicDeletionsFail STALLED_DELETION";
    private static final String SAFEGUARD = "ShelfmarkCheckFoundError SAFEGUARD_OFF";
    private static final String RISK = "ShelfmarkCheckFoundRisk SAFEGUARD_OFF";
    private static final String QUARANTINE = "ShelfmarkCheckFoundError QUARANTINED";

    private static final int MIDDLE = 4;

    /** A segment of a topic's second dozen. */
    private static final int LATER = 16;

    /** What any topic may suffer while its broker cannot use the catalogue. */
    private static final Set<String> OF_AN_OUTAGE = Set.of("UNREADABLE_TOPIC", "STALLED_UPLOAD", "NOT_EXAMINED");

    private static final Accident.Step LIMIT_SIZE = (watched, topic) -> topic.configure("retention.bytes", "30000");

    private static final Accident LOST_OBJECT = new Accident(
            "lost-object",
            Reach.BUCKET,
            "ShelfmarkCheckFoundLoss MISSING_OBJECT",
            "missing",
            Set.of("UNREADABLE_TOPIC"),
            (watched, topic) -> Files.move(log(topic, MIDDLE), copyOfObject(topic)),
            (watched, topic) -> Files.move(copyOfObject(topic), log(topic, MIDDLE)));

    /** These can happen with either manager, and side by side. */
    static final List<Accident> OF_TOPICS = List.of(
            new Accident(
                    "refused-uploads",
                    Reach.ALL,
                    UPLOADS,
                    "has failed at least",
                    (watched, topic) -> {
                        storage(topic).failAt(StoragePoint.BEFORE_COPY);
                        write(topic);
                    },
                    (watched, topic) -> storage(topic).release(StoragePoint.BEFORE_COPY)),
            new Accident(
                    "refused-reads",
                    Reach.PROBE,
                    "ShelfmarkTopicUnreadable UNREADABLE_TOPIC",
                    "fails to read",
                    (watched, topic) -> storage(topic).failAt(StoragePoint.BEFORE_READ),
                    (watched, topic) -> storage(topic).release(StoragePoint.BEFORE_READ)),
            new Accident(
                    "refused-reads-behind-a-cache",
                    Reach.MONITOR,
                    "ShelfmarkTopicUnreadable UNREADABLE_TOPIC",
                    "fails to read",
                    Accidents::refuseReadsBehindACache,
                    (watched, topic) -> storage(topic).release(StoragePoint.BEFORE_READ)),
            new Accident(
                    "stuck-consumer",
                    Reach.CONSUMER,
                    "ShelfmarkTopicUnreadable",
                    "",
                    Set.of("MISSING_OBJECT"),
                    Accidents::loseAnObjectThatNoProbeFinds,
                    (watched, topic) -> {
                        Files.move(copyOfObject(topic), log(topic, LATER));
                        watched.consume(topic).awaitEnd();
                    }),
            new Accident(
                    "slow-bucket",
                    Reach.CONSUMER,
                    "ShelfmarkRemoteFetchesExpire",
                    "",
                    (watched, topic) -> {
                        storage(topic).slowAt(StoragePoint.BEFORE_READ, Duration.ofMillis(700));
                        watched.consume(topic);
                    },
                    (watched, topic) -> {
                        setOnBrokers(watched, "remote.fetch.max.wait.ms", 3_000);
                        watched.consume(topic).awaitEnd();
                    }),
            new Accident(
                    "record-from-the-future",
                    Reach.ALL,
                    "ShelfmarkTopicBehind OVERDUE_RETENTION",
                    "is dated",
                    Accidents::holdBackRetention,
                    (watched, topic) ->
                            deleteRecordsBefore(topic, topic.offsets(0).localStart())),
            refusedDeletions("by-time", (watched, topic) -> topic.configure("retention.ms", "1000")),
            refusedDeletions("after-delete-records", (watched, topic) -> deleteRecordsBefore(topic, 200)),
            hangingTransaction("hanging-transaction", (watched, topic) -> {}),
            hangingTransaction("hanging-transaction-delayed", (watched, topic) -> {
                topic.configure("local.retention.bytes", "-2");
                topic.configure("remote.copy.lag.ms", "1000");
            }),
            LOST_OBJECT,
            new Accident(
                    "gap",
                    Reach.NOT_QUICK,
                    "ShelfmarkCheckFoundLoss GAP",
                    "no readable segment holds",
                    Accidents::loseMiddleSegment,
                    (watched, topic) ->
                            deleteRecordsBefore(topic, topic.offsets(0).localStart())),
            new Accident(
                    "deleted-topic",
                    Reach.NOT_QUICK,
                    "ShelfmarkCheckFoundLeak LEFTOVER_SEGMENT",
                    "no longer exists",
                    (watched, topic) -> {
                        storage(topic).failAt(StoragePoint.BEFORE_DELETE);
                        topic.delete();
                    },
                    Accidents::removeLeftovers));

    /** Shelfmark keeps retention from deleting too much while deletions fail. */
    static final Accident REFUSED_DELETIONS_BY_SIZE = refusedDeletions("by-size", LIMIT_SIZE);

    /** With Kafka's own manager, the same accident loses records. */
    static final Accident LOSS_BY_SIZE = new Accident(
            "refused-deletions-by-size",
            Reach.ALL,
            "ShelfmarkCheckFoundLoss EXPIRED_TOO_EARLY",
            "that retention.bytes should keep",
            Set.of("STALLED_DELETION"),
            REFUSED_DELETIONS_BY_SIZE.cause(),
            REFUSED_DELETIONS_BY_SIZE.cure());

    /** The quota lets an occasional upload through. It holds back all topics of the broker, so it happens alone. */
    static final Accident COPY_QUOTA = new Accident(
            "copy-quota",
            Reach.MONITOR,
            "ShelfmarkTopicBehind UPLOADS_BEHIND",
            "not catching up",
            Set.of("STALLED_UPLOAD"),
            (watched, topic) -> {
                setCopyQuota(watched, 1);
                try (Ledger ledger = new Ledger(topic, 0)) {
                    ledger.write(3_000);
                }
            },
            (watched, topic) -> setCopyQuota(watched, Long.MAX_VALUE));

    /** These need two brokers. The second must be reported as usual, although the bucket lacks the first one's uploads. */
    static final List<Accident> OF_TWO_BROKERS = List.of(
            new Accident(
                    "wrong-prefix",
                    Reach.CLUSTERS_BUCKET,
                    "ShelfmarkCheckFoundError UPLOADS_NOT_IN_BUCKET",
                    "broker 2",
                    Set.of("MISSING_OBJECT"),
                    Accidents::uploadElsewhere,
                    (watched, topic) -> {
                        Path elsewhere = wrongPrefix(watched);
                        for (String folder : FileTrees.names(elsewhere)) {
                            FileTrees.copy(
                                    elsewhere.resolve(folder),
                                    watched.cluster().remoteTier().resolve(folder));
                        }
                        restartSecondBroker(watched, watched.cluster().remoteTier());
                    }),
            LOST_OBJECT);

    /** These need Shelfmark, and can happen side by side. */
    static final List<Accident> OF_THE_PLUGIN = List.of(
            // A broker writes its checkpoint when it has news for the others, such as the following quarantine.
            unwritable("checkpoint", "shelfmark-catalogue-checkpoint"),
            new Accident(
                    "quarantine",
                    Reach.ALL,
                    QUARANTINE,
                    "incomplete",
                    Set.of("OUTDATED_ROWS", "UNREADABLE_TOPIC"),
                    (watched, topic) -> {
                        sql(
                                watched,
                                "update shelfmark.topic_partition set live_segments = live_segments + 1, version = version + 1 where topic_name = 'quarantine'");
                        write(topic);
                    },
                    (watched, topic) -> watched.mend("repair --topic quarantine")),
            unwritable("journal", "shelfmark-journal"),
            new Accident(
                    "durable-commits",
                    Reach.CLUSTER,
                    RISK,
                    "fsync",
                    (watched, topic) -> setInDatabase(watched, "fsync", "off"),
                    (watched, topic) -> setInDatabase(watched, "fsync", "on")),
            new Accident(
                    "log-comparison",
                    Reach.CLUSTER,
                    RISK,
                    "cannot be compared with the catalogue",
                    Accidents::tierALogWithAnUnknownFile,
                    (watched, topic) -> Files.move(
                            copyOfMetadata(watched),
                            metadataOfUnknownLog(watched),
                            StandardCopyOption.REPLACE_EXISTING)),
            // An empty metadata topic is what retention leaves of the marker.
            new Accident(
                    "cutover-marker",
                    Reach.CLUSTER,
                    SAFEGUARD,
                    "the cutover marker is missing",
                    (watched, topic) -> Kafka.answer(
                            watched.cluster()
                                    .admin()
                                    .deleteRecords(Map.of(
                                            new TopicPartition(MetadataTopic.NAME, 0),
                                            RecordsToDelete.beforeOffset(-1)))
                                    .all(),
                            "deleting the marker"),
                    (watched, topic) -> watched.mend("repair")));

    /** Each of these stops the database or the broker, so they happen one at a time. */
    static final List<Accident> ONE_AT_A_TIME = List.of(
            new Accident(
                    "database-down",
                    Reach.NONE,
                    "ShelfmarkNotReady",
                    JdbcCatalogue.DATABASE,
                    OF_AN_OUTAGE,
                    (watched, topic) -> watched.catalogue().stop(),
                    (watched, topic) -> watched.catalogue().resume()),
            new Accident(
                    "database-read-only",
                    Reach.CLUSTER,
                    "ShelfmarkCheckFoundError BROKER_NOT_TIERING",
                    "read-only",
                    OF_AN_OUTAGE,
                    (watched, topic) -> {
                        setInDatabase(watched, "default_transaction_read_only", "on");
                        write(topic);
                    },
                    (watched, topic) -> setInDatabase(watched, "default_transaction_read_only", "off")),
            new Accident(
                    "hidden-log-start",
                    Reach.CLUSTER,
                    RISK,
                    "metrics.jmx.exclude",
                    (watched, topic) -> watched.restartWith("metrics.jmx.exclude", ".*LogStartOffset.*"),
                    (watched, topic) -> watched.restartWith("metrics.jmx.exclude", "")),
            new Accident(
                    "abandoned-epoch",
                    Reach.NOT_QUICK,
                    "ShelfmarkCheckFoundLoss GAP",
                    "has it in another epoch",
                    Accidents::abandonEpoch,
                    (watched, topic) ->
                            deleteRecordsBefore(topic, topic.offsets(0).localStart())),
            new Accident(
                    "database-restored",
                    Reach.ALL,
                    QUARANTINE,
                    "cannot replay",
                    Set.of("OUTDATED_ROWS", "GAP", "UNREADABLE_TOPIC"),
                    Accidents::restoreOldBackup,
                    (watched, topic) -> {
                        assertThat(watched.operate("state"))
                                .containsIgnoringWhitespaces("docs/guides/recovery.md#pause-tiered-storage");
                        watched.operate(
                                "state set " + watched.cluster().clusterId() + " recovering --yes --note recovery");
                        watched.mend("repair");
                    }));

    /** These safeguards depend on how the broker was started. */
    static final List<Accident> WITH_A_RESTART = List.of(
            new Accident(
                    "thread-names",
                    Reach.CLUSTER,
                    RISK,
                    "whose name this release of Shelfmark does not know",
                    (watched, topic) -> watched.restartWithChangedKafka("rlm-expiration", "rlm-EXPIRATION"),
                    // The advice is to upgrade Shelfmark, which comes to the same: the names are known again.
                    (watched, topic) -> watched.restartWithChangedKafka("rlm-EXPIRATION", "rlm-expiration")),
            new Accident(
                    "statement-timeout",
                    Reach.CLUSTER,
                    RISK,
                    "statement_timeout",
                    (watched, topic) -> watched.restartWith("rlmm.config.jdbc.url", watched.startPooler()),
                    (watched, topic) -> {
                        sql(watched, "alter role broker set statement_timeout = '20s'");
                        // The limit applies to the pooler's new connections.
                        sql(watched, "select pg_terminate_backend(pid) from pg_stat_activity where usename = 'broker'");
                    }));

    private Accidents() {}

    /** Writes one record that is dated a year ahead, so that the segments after it outlive the retention. */
    private static void holdBackRetention(WatchedCluster watched, TieredTopic topic) {
        topic.configure("message.timestamp.after.max.ms", Long.toString(Long.MAX_VALUE));
        // The broker learns of the new setting a moment after the controller has confirmed it.
        write(topic);
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(1, System.currentTimeMillis() + Duration.ofDays(365).toMillis());
        }
        write(topic);
        topic.awaitTiered(0);
        topic.configure("retention.ms", "1000");
    }

    private static void refuseReadsBehindACache(WatchedCluster watched, TieredTopic topic) {
        // Probes find records by timestamp, and a fast machine gives all records of one write nearly the same one.
        for (int burst = 0; burst < 3; burst++) {
            write(topic);
        }
        topic.awaitTiered(0);
        storage(topic).cacheReads(Duration.ofMinutes(10));
        Kafka.answer(
                watched.cluster()
                        .admin()
                        .listOffsets(Map.of(topic.partition(0), OffsetSpec.forTimestamp(0)))
                        .all(),
                "reading the first record");
        storage(topic).failAt(StoragePoint.BEFORE_READ);
    }

    /** No timestamp leads to records that are older than those before them. */
    private static void loseAnObjectThatNoProbeFinds(WatchedCluster watched, TieredTopic topic) throws IOException {
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(450, System.currentTimeMillis() - Duration.ofHours(1).toMillis());
        }
        topic.awaitTiered(0);
        Files.move(log(topic, LATER), copyOfObject(topic));
        watched.consume(topic);
    }

    private static void setCopyQuota(WatchedCluster watched, long bytesPerSecond) {
        setOnBrokers(watched, "remote.log.manager.copy.max.bytes.per.second", bytesPerSecond);
    }

    private static void setOnBrokers(WatchedCluster watched, String key, long value) {
        ConfigEntry setting = new ConfigEntry(key, Long.toString(value));
        Kafka.answer(
                watched.cluster()
                        .admin()
                        .incrementalAlterConfigs(Map.of(
                                new ConfigResource(ConfigResource.Type.BROKER, ""),
                                List.of(new AlterConfigOp(setting, AlterConfigOp.OpType.SET))))
                        .all(),
                "setting " + key);
    }

    /** Broker 1 goes on uploading to the right place, which shows that the bucket is not an old copy. */
    private static void uploadElsewhere(WatchedCluster watched, TieredTopic ofFirstBroker) throws IOException {
        restartSecondBroker(watched, Files.createDirectory(wrongPrefix(watched)));
        for (TieredTopic topic :
                List.of(watched.cluster().create(TopicSpec.named("of-second-broker", 2)), ofFirstBroker)) {
            write(topic);
            topic.awaitTiered(0);
        }
    }

    private static Path wrongPrefix(WatchedCluster watched) {
        return watched.cluster().directory().resolve("wrong-prefix");
    }

    private static void restartSecondBroker(WatchedCluster watched, Path remoteTier) {
        Broker second = watched.cluster().broker(2);
        second.configure("rsm.config." + FileSystemRemoteStorageManager.DIRECTORY, remoteTier.toString());
        watched.cluster().restart(second);
    }

    /** Kafka reads this file only when it loads a log, whereas the plugin reads it when tiering is turned on. */
    private static void tierALogWithAnUnknownFile(WatchedCluster watched, TieredTopic topic) throws IOException {
        TieredTopic unknown =
                watched.cluster().create(TopicSpec.named("unknown-file", 1).with("remote.storage.enable", "false"));
        write(unknown);
        Files.copy(metadataOfUnknownLog(watched), copyOfMetadata(watched));
        Files.writeString(metadataOfUnknownLog(watched), "version: 1\ntopic_id: in another format\n");
        unknown.configure("remote.storage.enable", "true");
    }

    private static Path metadataOfUnknownLog(WatchedCluster watched) {
        return watched.broker().data().resolve("unknown-file-0/partition.metadata");
    }

    private static Path copyOfMetadata(WatchedCluster watched) {
        return watched.cluster().directory().resolve("copy-of-metadata");
    }

    private static Accident refusedDeletions(String how, Accident.Step expire) {
        return new Accident(
                "refused-deletions-" + how,
                Reach.ALL,
                DELETIONS,
                "keeps failing",
                (watched, topic) -> {
                    storage(topic).failAt(StoragePoint.BEFORE_DELETE);
                    expire.on(watched, topic);
                },
                (watched, topic) -> {
                    if (!watched.hasCatalogue()) {
                        topic.configure("retention.bytes", "-1");
                    }
                    storage(topic).release(StoragePoint.BEFORE_DELETE);
                });
    }

    private static Accident hangingTransaction(String name, Accident.Step configure) {
        return new Accident(
                name,
                Reach.MONITOR,
                UPLOADS,
                "a transaction is open",
                (watched, topic) -> {
                    configure.on(watched, topic);
                    abandonTransaction(topic);
                    write(topic);
                },
                (watched, topic) -> Kafka.answer(
                        watched.cluster().admin().fenceProducers(List.of(name)).all(), "aborting the transaction"));
    }

    /** Nothing can be appended to a directory, and no file replaces it. */
    private static Accident unwritable(String name, String file) {
        return new Accident(
                name,
                Reach.CLUSTER,
                SAFEGUARD,
                file,
                (watched, topic) -> {
                    Files.delete(watched.broker().data().resolve(file));
                    Files.createDirectory(watched.broker().data().resolve(file));
                    write(topic);
                },
                (watched, topic) -> Files.delete(watched.broker().data().resolve(file)));
    }

    /** Writes about a dozen segments. */
    static void write(TieredTopic topic) {
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(450);
        }
    }

    private static StorageControl storage(TieredTopic topic) {
        return topic.cluster().broker(1).storage().of(topic.name());
    }

    public static void deleteRecordsBefore(TieredTopic topic, long offset) {
        Kafka.answer(
                topic.cluster()
                        .admin()
                        .deleteRecords(Map.of(topic.partition(0), RecordsToDelete.beforeOffset(offset)))
                        .all(),
                "deleting records of " + topic);
    }

    private static void abandonTransaction(TieredTopic topic) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                topic.cluster().bootstrapServers(),
                "transactional.id",
                topic.name(),
                "transaction.timeout.ms",
                900_000);
        KafkaProducer<String, String> producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        try {
            producer.initTransactions();
            producer.beginTransaction();
            Kafka.answer(
                    producer.send(new ProducerRecord<>(topic.name(), "never committed")), "beginning a transaction");
        } finally {
            // With any time to close, the producer would abort the transaction.
            producer.close(Duration.ZERO);
        }
    }

    public static Path objectsOf(TieredTopic topic) {
        return topic.cluster().remoteTier().resolve(topic.name() + "-" + topic.id() + "/0");
    }

    /** Returns the key of a segment's objects, without their suffix. */
    public static String segment(TieredTopic topic, int index) {
        return FileTrees.names(objectsOf(topic)).stream()
                .filter(name -> name.endsWith(".indexes"))
                .toList()
                .get(index)
                .replace(".indexes", "");
    }

    static Path log(TieredTopic topic, int index) {
        return objectsOf(topic).resolve(segment(topic, index) + ".log");
    }

    private static Path copyOfObject(TieredTopic topic) {
        return topic.cluster().directory().resolve("copy-of-" + topic.name());
    }

    /** Deletes a segment behind the leader's back, as a stale leader would. */
    private static void loseMiddleSegment(WatchedCluster watched, TieredTopic topic) throws IOException {
        deleteBehindTheLeader(watched.hasCatalogue() ? watched.catalogue() : null, topic, MIDDLE);
    }

    /** Deletes a segment as another broker would, in the catalogue or else in Kafka's metadata topic. */
    public static void deleteBehindTheLeader(@Nullable JdbcCatalogue catalogue, TieredTopic topic, int index)
            throws IOException {
        String segment = segment(topic, index);
        TopicIdPartition partition = new TopicIdPartition(topic.id(), topic.partition(0));
        if (catalogue != null) {
            catalogue.write(topic.cluster().clusterId(), partition, deletionOf(segment));
        } else {
            reportDeletionToKafka(topic, new RemoteLogSegmentId(partition, segmentIdIn(segment)));
        }
        for (String suffix : List.of(".log", ".indexes", ".rsm-manifest")) {
            Files.delete(objectsOf(topic).resolve(segment + suffix));
        }
    }

    public static List<MetadataEvent> deletionOf(String segment) {
        var id = KafkaMapping.uuid(segmentIdIn(segment));
        return List.of(
                Events.updated(id, SegmentState.DELETE_SEGMENT_STARTED),
                Events.updated(id, SegmentState.DELETE_SEGMENT_FINISHED));
    }

    private static Uuid segmentIdIn(String segment) {
        return Uuid.fromString(segment.substring(segment.indexOf('-') + 1));
    }

    private static void reportDeletionToKafka(TieredTopic topic, RemoteLogSegmentId segment) {
        KafkaConnection connection = new KafkaConnection(topic.cluster().bootstrapServers(), new Properties());
        try (Brokers kafka = new KafkaBrokers(connection, notice -> {})) {
            int partition = kafka.metadataTopic().describe().orElseThrow().partitionOf(segment.topicIdPartition());
            kafka.metadataTopic()
                    .write(writer -> Stream.of(
                                    RemoteLogSegmentState.DELETE_SEGMENT_STARTED,
                                    RemoteLogSegmentState.DELETE_SEGMENT_FINISHED)
                            .map(state -> new RemoteLogSegmentMetadataUpdate(
                                    segment, System.currentTimeMillis(), Optional.empty(), state, 1))
                            .forEach(event -> writer.accept(partition, new RemoteLogMetadataSerde().serialize(event))));
        }
    }

    private static void removeLeftovers(WatchedCluster watched, TieredTopic topic) {
        if (watched.hasCatalogue()) {
            watched.mend("repair --age 0s --topic deleted-topic --retire deleted-topic");
            String clean = "clean --age 0s --topic deleted-topic --plan "
                    + watched.cluster().directory().resolve("plan");
            watched.operate(clean + watched.brokersAndBucket());
            watched.mend(clean);
            assertThat(topic.remoteSegments(0)).isEmpty();
        } else {
            FileTrees.delete(objectsOf(topic));
        }
    }

    /** Leaves the rows as an unclean election can: the last records of a segment have another epoch in the leader's log. */
    private static void abandonEpoch(WatchedCluster watched, TieredTopic topic) {
        watched.cluster().restart(watched.broker());
        write(topic);
        topic.awaitTiered(0);
        sql(watched, """
                update shelfmark.segment set leader_epochs = leader_epochs[1:1], epoch_start_offsets = epoch_start_offsets[1:1]
                where partition_id in (select partition_id from shelfmark.topic_partition where topic_name = 'abandoned-epoch');
                update shelfmark.epoch_highest_offset h
                set highest_offset = (select max(end_offset) from shelfmark.segment s
                where s.partition_id = h.partition_id and s.leader_epochs[1] = h.leader_epoch)
                where partition_id in (select partition_id from shelfmark.topic_partition where topic_name = 'abandoned-epoch')
                """);
    }

    /** The journal goes too, so that the backup is older than all that the broker can replay. */
    private static void restoreOldBackup(WatchedCluster watched, TieredTopic topic) throws IOException {
        LocalPostgres server = watched.catalogue().server();
        Path backup = server.data().resolveSibling("backup");
        server.stop();
        ChildProcess.run(server.log(), List.of("cp", "-Rp", server.data().toString(), backup.toString()));
        server.start();
        write(topic);
        topic.awaitTiered(0);
        watched.broker().stop();
        Files.delete(watched.broker().journal());
        server.stop();
        FileTrees.delete(server.data());
        Files.move(backup, server.data());
        server.start();
        watched.broker().start();
        watched.cluster().awaitUp(watched.broker());
    }

    private static void setInDatabase(WatchedCluster watched, String setting, String value) {
        sql(watched, "alter system set " + setting + " = " + value);
        sql(watched, "select pg_reload_conf()");
    }

    private static void sql(WatchedCluster watched, String statement) {
        watched.catalogue().server().execute(JdbcCatalogue.DATABASE, statement);
    }
}

package dev.shelfmark.bench;

import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.kafka.KafkaMapping;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.awaitility.Awaitility;

/**
 * Measures the rounds of {@code shelfmark monitor}, on PostgreSQL and a real broker that leads every partition. Each
 * record is one segment of the catalogue. PostgreSQL generates the rows, and the broker then deletes its local copies as
 * it would after real uploads, so that the monitor sees a healthy cluster. There is no bucket, and so no probe.
 *
 * @param depth the number of segments in each partition
 */
record Monitoring(int partitions, int depth) {

    private static final int PARTITIONS_OF_TOPIC = 10;
    private static final Duration LIMIT = Duration.ofMinutes(20);
    private static final String HEAP = "-Xmx512m";
    private static final String ROUND_ENDED = "shelfmark_monitor_last_success_timestamp_seconds{scope=\"round\"}";
    private static final String ROUND_TOOK = "shelfmark_monitor_duration_seconds{scope=\"round\"}";
    private static final String FULL_TOOK = "shelfmark_monitor_duration_seconds{scope=\"full\"}";

    void measure(Path directory, Duration interval, Results results) throws IOException {
        Results into = results.under("monitor, " + partitions + " partitions of " + depth + " segments");
        try (JdbcCatalogue database = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .catalogue(database.brokerProperties())
                        .asInProduction(2048)
                        .nodeConfig("broker.session.timeout.ms", "120000")
                        .brokerConfig(Map.of(
                                "log.retention.check.interval.ms", "10000",
                                "remote.log.manager.task.interval.ms", "30000",
                                "log.index.size.max.bytes", "1024"))
                        .startAsNew(database)) {
            BrokerWatch.during(cluster.broker(1), () -> {
                fill(cluster, database);
                database.server().execute(JdbcCatalogue.DATABASE, "alter role auditor set log_statement = 'all'");
                ShelfmarkCommand command =
                        ShelfmarkCommand.in(directory, database.auditorSettings(), cluster.bootstrapServers());
                countFirstRound(command, database, into);
                timeRounds(command, directory.resolve("monitor.gc"), interval, database, into);
            });
        }
    }

    private void fill(TestCluster cluster, JdbcCatalogue database) {
        Bench.step("create " + partitions + " partitions, and write their records");
        List<String> topics = new ArrayList<>();
        Map<TopicPartition, OffsetSpec> localStarts = new HashMap<>();
        StringBuilder ids = new StringBuilder();
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", cluster.bootstrapServers(), "enable.idempotence", false, "linger.ms", 50),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
            List<Future<?>> lastRecords = new ArrayList<>();
            for (int number = 0; number < partitions / PARTITIONS_OF_TOPIC; number++) {
                String name = "t" + number;
                NewTopic topic = new NewTopic(name, PARTITIONS_OF_TOPIC, (short) 1);
                Uuid id = Kafka.answer(
                        cluster.admin().createTopics(List.of(topic)).topicId(name), "creating " + name);
                ids.append(number == 0 ? "" : ",").append("('" + KafkaMapping.uuid(id) + "'::uuid, '" + name + "')");
                topics.add(name);
            }
            for (String name : topics) {
                for (int partition = 0; partition < PARTITIONS_OF_TOPIC; partition++) {
                    localStarts.put(new TopicPartition(name, partition), OffsetSpec.earliestLocal());
                    for (int i = 1; i < depth; i++) {
                        var unused = producer.send(new ProducerRecord<>(name, partition, null, new byte[1]));
                    }
                    lastRecords.add(producer.send(new ProducerRecord<>(name, partition, null, new byte[1])));
                }
            }
            lastRecords.forEach(sent -> Kafka.answer(sent, "writing a record"));
        }
        insertRows(database, cluster.clusterId(), ids.toString());

        Bench.step("turn tiering on, and wait for the broker to delete its local segments");
        List<AlterConfigOp> tiering = Stream.of(
                        new ConfigEntry("remote.storage.enable", "true"), new ConfigEntry("local.retention.ms", "1"))
                .map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.SET))
                .toList();
        for (String name : topics) {
            ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
            Kafka.answer(
                    cluster.admin()
                            .incrementalAlterConfigs(Map.of(topic, tiering))
                            .all(),
                    "tiering " + name);
        }
        Awaitility.await("the local segments to be deleted")
                .atMost(LIMIT)
                .pollInterval(Duration.ofSeconds(5))
                .until(() ->
                        Kafka.answer(cluster.admin().listOffsets(localStarts).all(), "listing offsets")
                                .values()
                                .stream()
                                .allMatch(start -> start.offset() == depth));
    }

    private void insertRows(JdbcCatalogue database, String clusterId, String topics) {
        Bench.step("insert " + (long) partitions * depth + " segments");
        database.server()
                .execute(
                        JdbcCatalogue.DATABASE,
                        String.format(
                                Locale.ROOT,
                                """
                insert into shelfmark.topic_partition
                  (partition_id, cluster_id, topic_id, partition, topic_name, version, live_segments, max_offset_span)
                select row_number() over (), '%1$s', id, n, name, 2 * %2$d, %2$d, 0
                from (values %3$s) topics (id, name), generate_series(0, %4$d) n;
                insert into shelfmark.epoch_highest_offset (partition_id, leader_epoch, highest_offset, version)
                select partition_id, 0, %2$d - 1, version from shelfmark.topic_partition;
                insert into shelfmark.segment
                  (partition_id, segment_id, start_offset, end_offset, max_timestamp_ms, event_timestamp_ms, version,
                   finished_version, size_in_bytes, broker_id, state, txn_index_empty, leader_epochs, epoch_start_offsets)
                select partition_id, gen_random_uuid(), i, i, %5$d, %5$d, 2 * i + 2, 2 * i + 2, 268435456, 1, 1, true,
                       array[0], array[i::bigint]
                from generate_series(0, %2$d - 1) i, shelfmark.topic_partition order by i
                """,
                                clusterId,
                                depth,
                                topics,
                                PARTITIONS_OF_TOPIC - 1,
                                System.currentTimeMillis()));
        database.server().execute(JdbcCatalogue.DATABASE, "vacuum analyze");
    }

    /** A quick check is a first round. It is counted by itself, because logging the requests takes time. */
    private static void countFirstRound(ShelfmarkCommand command, JdbcCatalogue database, Results into)
            throws IOException {
        Bench.step("count the requests");
        long before = statements(database);
        String output = command.withJavaOptions(
                        "-Dorg.slf4j.simpleLogger.log.org.apache.kafka.clients.NetworkClient=debug")
                .run("check", "--quick")
                .exits(0)
                .output();
        into.shelfmark("statements, if every partition has changed", (double) (statements(database) - before));
        into.shelfmark("requests to the broker", (double) Pattern.compile("Sending \\w+ request")
                .matcher(output)
                .results()
                .count());
    }

    private static void timeRounds(
            ShelfmarkCommand command, Path collections, Duration interval, JdbcCatalogue database, Results into)
            throws IOException {
        Bench.step("run the monitor");
        ShelfmarkCommand.Run monitor = command.asInProduction(
                        HEAP + " -Xlog:gc:file=" + collections + ":none:filecount=0")
                .start("monitor", "--listen", "127.0.0.1:0", "--no-probe", "--interval", interval.toSeconds() + "s");
        try {
            URI metrics = URI.create(Pattern.compile("http://\\S+")
                    .matcher(monitor.awaitOutput("/metrics").output())
                    .results()
                    .findFirst()
                    .orElseThrow()
                    .group());
            into.shelfmark("first round, s", awaitAbove(metrics, ROUND_TOOK, 0));
            into.shelfmark("full check, s", awaitAbove(metrics, FULL_TOOK, 0));
            double ended = awaitAbove(metrics, ROUND_ENDED, value(metrics, ROUND_ENDED));
            long before = statements(database);
            awaitAbove(metrics, ROUND_ENDED, ended);
            into.shelfmark("statements, if no partition has changed", (double) (statements(database) - before));
            into.shelfmark("round if no partition has changed, s", value(metrics, ROUND_TOOK));
            if (scrape(metrics).contains("\nshelfmark_findings")) {
                throw new AssertionError("the cluster is not healthy:\n" + monitor.output());
            }
        } finally {
            monitor.kill();
        }
        into.shelfmark(
                "heap after a collection, at most, MiB",
                Bench.COLLECTION
                        .matcher(Files.readString(collections))
                        .results()
                        .mapToInt(found -> Integer.parseInt(found.group(1)))
                        .max()
                        .orElse(0));
    }

    private static long statements(JdbcCatalogue database) throws IOException {
        try (Stream<String> lines = Files.lines(database.server().log())) {
            return lines.filter(line -> line.contains("LOG:  execute") || line.contains("LOG:  statement"))
                    .count();
        }
    }

    private static double awaitAbove(URI metrics, String series, double least) {
        return Awaitility.await(series)
                .atMost(LIMIT)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> value(metrics, series), value -> value > least);
    }

    /** Returns -1 if the series is absent. */
    private static double value(URI metrics, String series) throws IOException {
        return scrape(metrics)
                .lines()
                .filter(line -> line.startsWith(series))
                .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
                .findAny()
                .orElse(-1);
    }

    private static String scrape(URI metrics) throws IOException {
        try (InputStream body = metrics.toURL().openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}

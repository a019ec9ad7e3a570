package dev.shelfmark.compat.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.Topic;
import dev.shelfmark.audit.internal.ListingCatalogue;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.store.CountingListener;
import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.servers.PostgresServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.PartitionScan;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.run.Checkers;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the packaged audit commands as an auditor, with a heap too small for all segments. {@code
 * -Dcompat.audit.segments=1000000} adds segments and keeps the heap.
 */
@Tag("long-commands")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(900)
final class AuditAtScaleTest {

    private static final String HEAP = "-Xmx32m";
    private static final int PARTITIONS = 200;
    private static final long SEGMENTS = Long.getLong("compat.audit.segments", 60_000);

    private final PostgresServer server = PostgresServer.find();
    private final PostgresDatabase database = new PostgresDatabase(server);

    private Path directory = Path.of("");

    @BeforeAll
    void fill(@TempDir Path temporary) throws IOException {
        directory = temporary;
        migrate(database);
        long each = SEGMENTS / PARTITIONS;
        database.execute(String.format(Locale.ROOT, """
                insert into shelfmark.cluster values ('c', 'ready', 1, now(), 'test', '', 'registered_as_new');

                insert into shelfmark.topic_partition
                  (cluster_id, topic_id, partition, topic_name, version, live_segments, max_offset_span)
                select 'c', ('00000000-0000-0000-0000-' || lpad(to_hex(t / 10), 12, '0'))::uuid, t %% 10, 'topic-' || t / 10,
                       %1$d, %1$d, 99
                from generate_series(0, %2$d - 1) t;

                insert into shelfmark.segment
                  (partition_id, segment_id, start_offset, end_offset, max_timestamp_ms, event_timestamp_ms, version,
                   finished_version, size_in_bytes, broker_id, state, txn_index_empty, leader_epochs, epoch_start_offsets)
                select p.partition_id, gen_random_uuid(), 100 * i, 100 * i + 99, 1700000000000, 1700000000000, i + 1, i + 1, 200000000, 1, 1,
                       true, array[i / 1000], array[100 * i]
                from shelfmark.topic_partition p cross join generate_series(0, %1$d - 1) i;

                insert into shelfmark.epoch_highest_offset
                select p.partition_id, e, least(100 * 1000 * (e + 1), 100 * %1$d) - 1, %1$d
                from shelfmark.topic_partition p cross join generate_series(0, (%1$d - 1) / 1000) e;

                analyze;
                """, each, PARTITIONS));
        Properties settings = new Properties();
        settings.putAll(database.settings(PostgresDatabase.AUDITOR));
        settings.setProperty("store", "jdbc");
        // For a busy machine.
        for (String step : List.of("pool.wait", "connect", "login")) {
            settings.setProperty("jdbc." + step + ".timeout.ms", "60000");
        }
        try (Writer writer = Files.newBufferedWriter(directory.resolve("auditor.properties"))) {
            settings.store(writer, null);
        }
    }

    @AfterAll
    void close() {
        database.close();
        server.close();
    }

    private record Result(int exit, Path out, String err) {}

    private Result run(String... arguments) throws Exception {
        List<String> command =
                new ArrayList<>(List.of(ShelfmarkCommand.launcher().toString()));
        command.addAll(List.of(arguments));
        command.addAll(List.of(
                "--rows-per-second",
                "1000000000",
                "--config",
                directory.resolve("auditor.properties").toString()));
        Path out = Files.createTempFile(directory, "out", "");
        Path err = Files.createTempFile(directory, "err", "");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectOutput(out.toFile()).redirectError(err.toFile());
        builder.environment().put("SHELFMARK_JAVA_OPTS", HEAP + " -XX:+ExitOnOutOfMemoryError");
        Process process = builder.start();
        if (!process.waitFor(10, TimeUnit.MINUTES)) {
            process.destroyForcibly();
            throw new AssertionError(command + " did not end");
        }
        return new Result(process.exitValue(), out, Files.readString(err));
    }

    @Test
    void everyCommandStreams() throws Exception {
        Result topics = run("topics", "--output", "csv");
        assertThat(topics.exit()).as(topics.err()).isZero();
        assertThat(Files.readAllLines(topics.out())).hasSize(1 + PARTITIONS / 10);

        Result segments = run("segments", "--layout", "aiven", "--output", "csv", "--columns", "topic,objectKeys");
        assertThat(segments.exit()).as(segments.err()).isZero();
        try (Stream<String> lines = Files.lines(segments.out())) {
            assertThat(lines.count()).isEqualTo(1 + SEGMENTS);
        }

        Result check = run("check");
        assertThat(check.err())
                .contains("no findings: " + Formats.count(PARTITIONS, "partition"), Formats.count(SEGMENTS, "segment"));
        assertThat(check.exit()).isZero();

        Result report = run("report", "--file", directory.resolve("report.html").toString());
        assertThat(report.err()).contains("0 findings");
        assertThat(Files.size(directory.resolve("report.html"))).isLessThan(10_000_000);

        Path listing = listing(segments.out());
        Result compared = run("check", "--bucket", directory.toString(), "--inventory", listing.toString());
        assertThat(compared.exit()).as(compared.err()).isZero();
    }

    @Test
    void requestsScaleWithRowsNotPartitions() {
        database.execute("""
                insert into shelfmark.topic_partition
                  (cluster_id, topic_id, partition, topic_name, version, live_segments, max_offset_span)
                select 'wide', gen_random_uuid(), 0, 'deleted-' || t, 1, 0, 0 from generate_series(1, 10000) t""");
        CountingListener counted = new CountingListener();
        JdbcStoreProvider provider = new JdbcStoreProvider();
        StoreContext auditor = new StoreContext(
                provider.configDef().parse(database.settings(PostgresDatabase.AUDITOR)),
                Retention.NONE,
                "test",
                counted);
        try (CatalogueListing listing = provider.open(auditor).listing()) {
            List<PartitionKey> wide = keys(listing, "wide");
            List<PartitionKey> deep = keys(listing, "c");
            assertThat(counted.costOf(() -> scan(listing, wide.subList(0, 1_000)))
                            .requests())
                    .isEqualTo(1);
            assertThat(counted.costOf(() -> scan(listing, wide)).requests()).isEqualTo(10);
            assertThat(counted.costOf(() -> assertThat(scan(listing, deep)).isEqualTo(SEGMENTS))
                            .requests())
                    .isLessThan(SEGMENTS / 2_000);
        }
    }

    @Test
    void aThousandSmallPartitionsCostCheckAndTopicsTwoRequests() {
        try (PostgresDatabase small = new PostgresDatabase(server)) {
            migrate(small);
            small.execute(
                    "insert into shelfmark.cluster values ('c', 'ready', 1, now(), 'test', '', 'registered_as_new')");

            addPartitionsOfOneSegment(small, 1_000);
            long ofOneThousand = requestsOfCheck(small, 1_000);
            // One request finds the clusters. Five more look for warnings: they list the clusters, and read the
            // record, the coordination state, the heartbeats and the server's status.
            assertThat(requestsOfTopics(small, 1_000)).isEqualTo(1 + 5 + 2);
            addPartitionsOfOneSegment(small, 9_000);
            long ofTenThousand = requestsOfCheck(small, 10_000);
            assertThat(requestsOfTopics(small, 10_000)).isEqualTo(1 + 5 + 2 * 10);

            assertThat(ofOneThousand).isLessThan(20);
            assertThat(requestsOfCheck(small, new PartitionFilter(null, "topic-5000", Set.of()), 1))
                    .as("a check of one topic")
                    .isLessThanOrEqualTo(ofOneThousand);
            assertThat(ofTenThousand - ofOneThousand).isLessThanOrEqualTo(9 * 2);
        }
    }

    private static void addPartitionsOfOneSegment(PostgresDatabase into, int count) {
        into.execute(String.format(Locale.ROOT, """
                with added as (
                  insert into shelfmark.topic_partition
                    (cluster_id, topic_id, partition, topic_name, version, live_segments, max_offset_span)
                  select 'c', gen_random_uuid(), 0, 'topic-' || t, 1, 1, 99 from generate_series(1, %d) t
                  returning partition_id),
                highest as (insert into shelfmark.epoch_highest_offset select partition_id, 0, 99, 1 from added)
                insert into shelfmark.segment
                  (partition_id, segment_id, start_offset, end_offset, max_timestamp_ms, event_timestamp_ms, version,
                   finished_version, size_in_bytes, broker_id, state, txn_index_empty, leader_epochs, epoch_start_offsets)
                select partition_id, gen_random_uuid(), 0, 99, 1700000000000, 1700000000000, 1, 1, 1000, 1, 1, true, array[0], array[0]
                from added;
                analyze""", count));
    }

    private static long requestsOfCheck(PostgresDatabase of, long partitions) {
        return requestsOfCheck(of, PartitionFilter.ALL, partitions);
    }

    private static long requestsOfCheck(PostgresDatabase of, PartitionFilter filter, long partitions) {
        CheckOptions options = new CheckOptions();
        options.forReadingOnly();
        return requestsOf(of, store -> {
            assertThat(new Checkers(filter, null, options, context(), noProgress())
                            .ofCatalogue("c", store.listing(), store.administration())
                            .check(findings -> assertThat(findings).isEmpty()))
                    .isEqualTo(new CheckSummary(partitions, partitions, partitions, Set.of()));
        });
    }

    private static long requestsOfTopics(PostgresDatabase of, long partitions) {
        return requestsOf(of, store -> {
            List<Topic> topics = ListingCatalogue.of(store, store.listing(), Clock.systemUTC())
                    .topics(Filter.all());
            assertThat(topics.stream()
                            .mapToLong(topic -> topic.totals().segments())
                            .sum())
                    .isEqualTo(partitions);
        });
    }

    private static long requestsOf(PostgresDatabase of, Consumer<CatalogueStore> audit) {
        CountingListener counted = new CountingListener();
        JdbcStoreProvider provider = new JdbcStoreProvider();
        StoreContext auditor = new StoreContext(
                provider.configDef().parse(of.settings(PostgresDatabase.AUDITOR)), Retention.NONE, "test", counted);
        try (CatalogueStore store = provider.open(auditor)) {
            return counted.costOf(() -> audit.accept(store)).requests();
        }
    }

    private static ToolContext context() {
        return new ToolContext(
                List.of(),
                connection -> new KafkaBrokers(connection, notice -> {}),
                Clock.systemUTC(),
                Map.of(),
                "test",
                false,
                () -> false,
                Optional.empty());
    }

    private static ProgressDisplay noProgress() {
        return new ProgressDisplay(new PrintWriter(Writer.nullWriter()), false, System::nanoTime);
    }

    private static void migrate(PostgresDatabase empty) {
        JdbcStoreProvider provider = new JdbcStoreProvider();
        StoreContext owner = new StoreContext(
                provider.configDef().parse(empty.ownerSettings()), Retention.NONE, "test", StoreListener.NONE);
        try (StoreAdministration administration = provider.open(owner).administration()) {
            administration.migrate();
        }
    }

    private static List<PartitionKey> keys(CatalogueListing listing, String cluster) {
        List<PartitionKey> keys = new ArrayList<>();
        listing.partitions(cluster).forEach(partition -> keys.add(partition.key()));
        return keys;
    }

    /** Reads everything of these partitions, and returns the number of segments. */
    private static long scan(CatalogueListing listing, List<PartitionKey> keys) {
        AtomicLong segments = new AtomicLong();
        new PartitionScan(listing, () -> {}).readAll(keys, partition -> {
            for (Kept kept : Kept.values()) {
                partition.segments(kept).forEach(segment -> segments.incrementAndGet());
            }
            assertThat(partition.summary().version()).isPositive();
        });
        return segments.get();
    }

    /** Builds a bucket's listing from the keys that {@code segments} printed. */
    private Path listing(Path segments) throws IOException {
        Path listing = Files.createTempFile(directory, "listing", "");
        try (Stream<String> lines = Files.lines(segments);
                Writer writer = Files.newBufferedWriter(listing)) {
            for (String line : (Iterable<String>) lines.skip(1)::iterator) {
                String keys = line.substring(line.lastIndexOf(',') + 1).strip();
                for (String key : keys.split(" ", -1)) {
                    writer.write("\"tiered\",\"" + key + "\",\"200000000\",\"2025-01-01T00:00:00Z\"\n");
                }
            }
        }
        return listing;
    }
}

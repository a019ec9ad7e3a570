package dev.shelfmark.bench;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.tool.support.console.Formats;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.awaitility.Awaitility;

/**
 * Measures one plugin and the command on a {@link LoadedCatalogue}, with their default settings. The plugin runs in this JVM.
 * It leads up to 500 partitions from all over the catalogue, and follows as many. Every answer is checked.
 */
final class LoadedMeasurement {

    private static final int MOST_LED = 500;
    private static final int IDLE_LOOKUPS = 2_000;
    private static final int MOST_FAILURES_IN_A_ROW = 100;
    private static final Duration BETWEEN_LOOKUPS = Duration.ofMillis(5);
    private static final Duration LIMIT = Duration.ofHours(6);

    /** The plugin tells Kafka's threads apart by their names. */
    private static final String READER = "remote-log-reader-0";

    private static final String RETENTION = "kafka-rlm-expiration-thread-pool-0";

    private final LoadedCatalogue catalogue;
    private final JdbcCatalogue database;
    private final Results results;
    private final ShelfmarkCommand auditor;
    private final CatalogueRemoteLogMetadataManager plugin = new CatalogueRemoteLogMetadataManager();
    private final List<Integer> led = new ArrayList<>();
    private final List<Integer> followed = new ArrayList<>();
    private final Random random = new Random(1);
    private int failures;

    private LoadedMeasurement(LoadedCatalogue catalogue, JdbcCatalogue database, Path directory, Results results) {
        this.catalogue = catalogue;
        this.database = database;
        this.results = results;
        this.auditor =
                ShelfmarkCommand.in(directory, database.auditorSettings(), "").asInProduction("-Xmx512m");
        int distance = Math.max(2, catalogue.partitions() / MOST_LED);
        for (int number = 0; number + 1 < catalogue.partitions() && led.size() < MOST_LED; number += distance) {
            led.add(number);
            followed.add(number + 1);
        }
    }

    static void measure(LoadedCatalogue catalogue, Path directory, Results results)
            throws IOException, RemoteStorageException {
        String threadName = Thread.currentThread().getName();
        try (JdbcCatalogue database = JdbcCatalogue.start()) {
            long begin = System.nanoTime();
            catalogue.loadInto(database);
            results.shelfmark("loading, s", secondsSince(begin));
            double bytes = database.server()
                    .number(JdbcCatalogue.DATABASE, "select pg_total_relation_size('shelfmark.segment')");
            results.shelfmark("disk per segment, bytes", bytes / catalogue.segments());
            new LoadedMeasurement(catalogue, database, directory, results)
                    .measure(Files.createTempDirectory(directory, "log-"));
        } finally {
            Thread.currentThread().setName(threadName);
        }
    }

    private void measure(Path logDirectory) throws RemoteStorageException {
        try (plugin) {
            measureStart(logDirectory);
            Bench.step("look up segments that are not in memory");
            measureLookups("lookup not in memory", count -> count < IDLE_LOOKUPS);
            measureCommands();
            measureFullCheck();
            results.shelfmark("calls of the plugin that failed and were repeated", failures);
        }
    }

    private void measureStart(Path logDirectory) throws RemoteStorageException {
        Bench.step("start a plugin that leads " + led.size() + " partitions");
        Map<String, String> settings = new HashMap<>(database.brokerSettings());
        // As in production; tests poll more often.
        settings.remove("cluster.state.poll.ms");
        settings.putAll(
                Map.of("cluster.id", LoadedCatalogue.CLUSTER, "node.id", "1", "log.dir", logDirectory.toString()));
        long begin = System.nanoTime();
        plugin.configure(settings);
        plugin.onPartitionLeadershipChanges(partitions(led), partitions(followed));
        Awaitility.await("a ready plugin")
                .atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofMillis(10))
                .until(() -> plugin.isReady(catalogue.partition(0)));
        lookUp(led.get(0));
        results.shelfmark("start to the first correct lookup, s", secondsSince(begin));
        for (int number : led) {
            lookUp(number);
        }
        results.shelfmark("start until every partition answers, s", secondsSince(begin));
        for (int number : led) {
            list(number);
        }
        results.shelfmark("start until every partition is listed, s", secondsSince(begin));
    }

    private Set<TopicIdPartition> partitions(List<Integer> numbers) {
        return numbers.stream().map(catalogue::partition).collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /** A follower keeps nothing in memory, so each of its lookups is a statement. */
    private void measureLookups(String row, IntPredicate goesOn) throws RemoteStorageException {
        List<Long> nanos = new ArrayList<>();
        do {
            long begin = System.nanoTime();
            lookUp(followed.get(random.nextInt(followed.size())));
            nanos.add(System.nanoTime() - begin);
        } while (Ticker.SYSTEM.sleep(BETWEEN_LOOKUPS) && goesOn.test(nanos.size()));
        nanos.sort(null);
        results.shelfmark(row + ", p50, ms", nanos.get(nanos.size() / 2) / 1e6);
        results.shelfmark(row + ", p99, ms", nanos.get((int) (nanos.size() * 0.99)) / 1e6);
    }

    private void lookUp(int number) throws RemoteStorageException {
        long offset = random.nextLong(catalogue.offsets());
        TopicIdPartition partition = catalogue.partition(number);
        catalogue.check(
                call(READER, () -> plugin.remoteLogSegmentMetadata(partition, Layout.EPOCH, offset)), number, offset);
    }

    private void list(int number) throws RemoteStorageException {
        Iterator<RemoteLogSegmentMetadata> all =
                call(RETENTION, () -> plugin.listRemoteLogSegments(catalogue.partition(number)));
        long offset = 0;
        for (; all.hasNext(); offset += Layout.OFFSETS) {
            catalogue.check(Optional.of(all.next()), number, offset);
        }
        if (offset != catalogue.offsets()) {
            throw new AssertionError("the list of " + catalogue.partition(number) + " ends before offset " + offset);
        }
    }

    private interface Call<T> {
        T make() throws RemoteStorageException;
    }

    /** Makes a call as one of Kafka's threads, and repeats it after a retriable error, as Kafka or its client would. */
    private <T> T call(String thread, Call<T> call) throws RemoteStorageException {
        Thread.currentThread().setName(thread);
        for (int attempt = 1; ; attempt++) {
            try {
                return call.make();
            } catch (RetriableException e) {
                failures++;
                if (attempt == MOST_FAILURES_IN_A_ROW || !Ticker.SYSTEM.sleep(Duration.ofMillis(100))) {
                    throw e;
                }
            }
        }
    }

    private void measureCommands() {
        String ofTopic = Formats.count(
                (long) Math.min(catalogue.partitions(), LoadedCatalogue.PARTITIONS_OF_TOPIC) * catalogue.depth());
        Bench.step("read the view topics");
        long begin = System.nanoTime();
        database.server().query(JdbcCatalogue.DATABASE, "select t::text from shelfmark_audit.topics t");
        results.shelfmark("the view topics, s", secondsSince(begin));
        measureCommand("topics", ofTopic);
        measureCommand("topics --topic t0", ofTopic);
        measureCommand("explain t0", ofTopic + " segments");
        measureCommand("segments --topic t0 --partition 1 --offset 5", "COPY_SEGMENT_FINISHED");
        measureCommand("check --topic t0", ofTopic + " segments");
        measureCommand("check --quick", "no findings: " + Formats.count(catalogue.partitions(), "partition"));
    }

    private void measureCommand(String line, String expectedOutput) {
        Bench.step("shelfmark " + line);
        long begin = System.nanoTime();
        finish(line, auditor.startWithoutBrokers(line.split(" ")), expectedOutput, begin);
    }

    private void measureFullCheck() throws RemoteStorageException {
        Bench.step("shelfmark check, beside the plugin's lookups");
        long begin = System.nanoTime();
        ShelfmarkCommand.Run check = auditor.startWithoutBrokers("check");
        try {
            measureLookups("lookup not in memory during a full check", count -> check.running());
            String totals = Formats.count(catalogue.partitions(), "partition") + ", "
                    + Formats.count(catalogue.segments(), "segment");
            finish("check", check, "no findings: " + totals, begin);
        } finally {
            check.kill();
        }
    }

    private void finish(String line, ShelfmarkCommand.Run run, String expectedOutput, long begin) {
        String output = run.await(LIMIT).exits(0).output();
        results.shelfmark("shelfmark " + line + ", s", secondsSince(begin));
        if (!output.contains(expectedOutput)) {
            throw new AssertionError(line + " did not print '" + expectedOutput + "':\n" + output);
        }
    }

    private static double secondsSince(long beginNanos) {
        return (System.nanoTime() - beginNanos) / 1e9;
    }
}

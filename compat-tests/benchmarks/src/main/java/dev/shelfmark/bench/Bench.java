package dev.shelfmark.bench;

import dev.shelfmark.bench.TopicFiller.Batching;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.remote.FileSystemRemoteStorageManager;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.support.console.OutputOption;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.ObjDoubleConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code bin/bench}. */
@Command(
        name = "bin/bench",
        mixinStandardHelpOptions = true,
        usageHelpAutoWidth = true,
        description =
                "Builds the same catalogue in a real __remote_log_metadata topic and in PostgreSQL, lets Kafka's default and"
                        + " Shelfmark answer from it inside starting brokers, checks every answer, and prints the times.")
public final class Bench implements Callable<Integer> {

    private static final Duration LIMIT = Duration.ofMinutes(20);
    private static final int MIN_SIZE = 10_000;
    private static final int QUICK_SIZE = 1_000;
    private static final long SMALLEST_CACHE = 1000;

    /** How many deleted segments the aged shape has for each live one. */
    private static final List<Integer> AGES = List.of(0, 10, 100);

    private static final Pattern COLLECTION = Pattern.compile("Pause .*->(\\d+)M\\(");

    @Option(
            names = "--size",
            defaultValue = "1000000",
            description = "How many segments, from 10000. Default: ${DEFAULT-VALUE}.")
    private int size;

    @Option(names = "--quick", description = "Only shows that everything runs: few segments, short series.")
    private boolean quick;

    @Option(
            names = "--shape",
            description =
                    "Measures only this shape, at the full size and three times: standard (1,000 partitions), wide (ten"
                            + " segments in each), deep (one partition) or aged (only the start, with a hundredth of the size live, after"
                            + " 0, 10 and 100 times as many deleted segments). Default: standard once, and the start of wide and deep"
                            + " at a tenth of the size.")
    private @Nullable Shape shape;

    @Option(
            names = "--reads-only",
            description = "Measures the start, the heap and the reads once, and leaves out the brokers' writes.")
    private boolean readsOnly;

    @Option(names = "--commands", description = "Measures 'repair' and 'check --read-data' instead.")
    private boolean commands;

    @Option(
            names = "--fleet",
            description =
                    "Measures many plugins on one PostgreSQL instead. Each leads 2,000 partitions of 100 segments.")
    private boolean fleet;

    @Option(
            names = "--fleet-brokers",
            defaultValue = "50",
            description = "How many plugins the fleet has, from 3 to 70. Default: ${DEFAULT-VALUE}.")
    private int fleetBrokers;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private final OutputOption output = new OutputOption();

    private final Results results = new Results();

    /**
     * How much is measured of one catalogue.
     *
     * @param lookups how many lookups are timed; 0 for only the start and the heap
     * @param writeSeconds how long reports are counted; 0 for none
     * @param deletedSegments the size of the topic that is deleted; 0 for none
     */
    private record Series(int rounds, int lookups, int writeSeconds, int deletedSegments) {
        static final Series THOROUGH = new Series(3, 250_000, 5, 5_000);
        static final Series ONCE = new Series(1, 100_000, 5, 5_000);
        static final Series READS_ONLY = new Series(1, 100_000, 0, 0);
        static final Series STARTS = new Series(3, 0, 0, 0);
        static final Series ONE_START = new Series(1, 0, 0, 0);
        static final Series QUICK = new Series(1, 5_000, 1, 200);
    }

    Results results() {
        return results;
    }

    /** Runs the command and ends the JVM with its exit code. */
    public static void main(String[] args) {
        System.exit(new Bench().run(args));
    }

    int run(String... args) {
        return new CommandLine(this).setCaseInsensitiveEnumValuesAllowed(true).execute(args);
    }

    @Override
    public Integer call() throws Exception {
        if (size < MIN_SIZE) {
            throw new ParameterException(spec.commandLine(), "--size must be at least " + MIN_SIZE);
        }
        if (fleetBrokers < Fleet.REPLICAS || fleetBrokers > Fleet.MAX_BROKERS) {
            throw new ParameterException(
                    spec.commandLine(), "--fleet-brokers must be from " + Fleet.REPLICAS + " to " + Fleet.MAX_BROKERS);
        }
        Path directory = Files.createTempDirectory("shelfmark-bench-");
        try {
            if (fleet) {
                Fleet.measure(fleetSize(), directory, results);
            } else if (commands) {
                measureCommands(directory);
            } else if (shape == Shape.AGED) {
                measureAges(directory);
            } else if (shape != null) {
                compare(shape, shape.layout(quick ? QUICK_SIZE : size), series(), directory, results);
            } else {
                measureAll(directory);
            }
        } finally {
            FileTrees.delete(directory);
        }
        PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
        results.print(output, out);
        out.flush();
        return 0;
    }

    private Series series() {
        if (quick) {
            return Series.QUICK;
        }
        if (readsOnly) {
            return Series.READS_ONLY;
        }
        return shape == null ? Series.ONCE : Series.THOROUGH;
    }

    private Fleet.Size fleetSize() {
        return quick ? Fleet.Size.QUICK : Fleet.Size.of(fleetBrokers);
    }

    private void measureAll(Path directory) throws Exception {
        compare(Shape.STANDARD, Shape.STANDARD.layout(quick ? QUICK_SIZE : size), series(), directory, results);
        if (quick) {
            measureCommands(directory);
            return;
        }
        for (Shape other : List.of(Shape.WIDE, Shape.DEEP)) {
            Layout layout = other.layout(size / 10);
            String heading = other + ", " + layout.partitions() + " x " + layout.live();
            compare(other, layout, Series.STARTS, directory, results.under(heading));
        }
    }

    /** Measures the start with the same live segments after ever longer histories. */
    private void measureAges(Path directory) throws IOException {
        Layout young = Shape.AGED.layout((quick ? QUICK_SIZE : size) / Collections.max(AGES));
        Series series = quick || readsOnly ? Series.ONE_START : Series.STARTS;
        for (int age : AGES) {
            Layout layout = young.aged(age);
            String heading = "aged, " + layout.liveSegments() + " live and " + layout.deletedSegments() + " deleted";
            compare(Shape.AGED, layout, series, directory, results.under(heading));
        }
    }

    private void measureCommands(Path directory) throws Exception {
        step("repair from a bucket");
        try (JdbcCatalogue database = JdbcCatalogue.start()) {
            Rebuilding.measure(database, directory, quick ? 100 : 10_000, results);
            Verifying.measure(database, directory, quick ? Verifying.Size.QUICK : Verifying.Size.FULL, results);
        }
    }

    /** Measures both managers on one catalogue, with a metadata topic and a database of its own. */
    private void compare(Shape spread, Layout layout, Series series, Path parent, Results into) throws IOException {
        Path directory = Files.createTempDirectory(parent, "shape-");
        try (JdbcCatalogue database = JdbcCatalogue.start();
                TestCluster kafka = TestCluster.builder()
                        .asInProduction()
                        // The measurements run in other brokers.
                        .brokerConfig("remote.log.storage.system.enable", "false")
                        .start()) {
            fillTopic(kafka, layout, into);
            importInto(database, kafka, directory, into);
            if (spread == Shape.WIDE && series.equals(Series.THOROUGH)) {
                Audits.measure(database, layout, directory, into);
            }
            for (int round = 1; round <= series.rounds(); round++) {
                step("measure Kafka's default, round " + round);
                measure(layout, series, directory, kafkasDefault(kafka), into::kafka);
                step("measure Shelfmark, round " + round);
                measure(layout, series, directory, shelfmark(database, kafka, layout), into::shelfmark);
            }
        }
    }

    static void step(String what) {
        Duration elapsed =
                Duration.ofMillis(ManagementFactory.getRuntimeMXBean().getUptime());
        System.err.printf(Locale.ROOT, "bench: %d:%02d %s%n", elapsed.toMinutes(), elapsed.toSecondsPart(), what);
    }

    private void fillTopic(TestCluster kafka, Layout layout, Results into) throws IOException {
        step("write " + layout.liveSegments() + " live and " + layout.deletedSegments() + " deleted segments of "
                + layout.partitions() + " partitions into Kafka's topic");
        TopicFiller.create(kafka.admin());
        // A request takes one batch for each metadata partition, so a single partition would take many minutes.
        Batching batching = quick || layout.partitions() == 1 ? Batching.LARGE : Batching.ONE_RECORD_EACH;
        try (TopicFiller topic = new TopicFiller(kafka.bootstrapServers(), batching)) {
            topic.fill(layout);
        }
        long bytes = metadataLogBytes(kafka.broker(1).data());
        into.kafka("disk per segment, bytes", (double) bytes / layout.liveSegments());
    }

    /** Goes by names alone, because the running broker renames its temporary files while they are listed. */
    private static long metadataLogBytes(Path logDirectory) {
        return FileTrees.names(logDirectory).stream()
                .filter(folder -> folder.startsWith(TopicFiller.TOPIC))
                .map(logDirectory::resolve)
                .flatMap(folder -> FileTrees.names(folder).stream().map(folder::resolve))
                .filter(file -> file.toString().endsWith(".log"))
                .mapToLong(file -> file.toFile().length())
                .sum();
    }

    /** Runs {@code shelfmark migrate --import-only}, which also fills the catalogue for what follows. */
    private void importInto(JdbcCatalogue database, TestCluster kafka, Path directory, Results into)
            throws IOException {
        step("import them");
        Path collections = directory.resolve("import.gc");
        ShelfmarkCommand command = ShelfmarkCommand.in(directory, database.ownerSettings(), kafka.bootstrapServers())
                .asInProduction("-Xlog:gc:file=" + collections + ":none:filecount=0");
        long begin = System.nanoTime();
        ShelfmarkCommand.Run run = command.start("migrate", "--import-only").awaitOutput("comparing the catalogue");
        long imported = System.nanoTime();
        into.shelfmark(ManagerMeasurement.IMPORT_ROW, (imported - begin) / 1e9);
        Matcher collection = COLLECTION.matcher(Files.readString(collections));
        run.await(LIMIT).exits(0);
        into.shelfmark("comparison after the import, s", (System.nanoTime() - imported) / 1e9);
        IntStream heaps = collection.results().mapToInt(found -> Integer.parseInt(found.group(1)));
        into.shelfmark("heap of the import, MiB", heaps.max().orElse(0));
        try (StoreAdministration administration = database.administration()) {
            long revision =
                    administration.cluster(kafka.clusterId()).orElseThrow().revision();
            administration.putCluster(new ClusterRecord(
                    kafka.clusterId(), ClusterState.READY, revision + 1, Instant.now(), "bench", "imported"));
        }
        database.server().execute(JdbcCatalogue.DATABASE, "vacuum analyze");
        database.server().execute(JdbcCatalogue.DATABASE, "checkpoint");
        into.shelfmark(
                "disk per segment, bytes",
                database.server()
                        .number(
                                JdbcCatalogue.DATABASE,
                                "select pg_total_relation_size('shelfmark.segment')::float8 / count(*) from shelfmark.segment"));
    }

    private static Map<String, String> kafkasDefault(TestCluster kafka) {
        return managed(Map.of(
                "cluster.id", kafka.clusterId(),
                "remote.log.metadata.common.client.bootstrap.servers", kafka.bootstrapServers(),
                "remote.log.metadata.topic.num.partitions", Integer.toString(TopicFiller.PARTITIONS),
                "remote.log.metadata.topic.replication.factor", "1",
                "remote.log.metadata.topic.min.isr", "1"));
    }

    private static Map<String, String> shelfmark(JdbcCatalogue database, TestCluster kafka, Layout layout) {
        Map<String, String> manager = new HashMap<>(database.brokerSettings());
        // As in production; tests poll more often.
        manager.remove("cluster.state.poll.ms");
        manager.put("cluster.id", kafka.clusterId());
        manager.put("cache.max.segments", Long.toString(Math.max(SMALLEST_CACHE, 2 * layout.liveSegments())));
        Map<String, String> settings = managed(manager);
        settings.put(ManagerMeasurement.PLUGIN, database.pluginDirectory() + "/*");
        return settings;
    }

    private static Map<String, String> managed(Map<String, String> manager) {
        Map<String, String> settings = new HashMap<>();
        manager.forEach((key, value) -> settings.put(ManagerMeasurement.MANAGER + key, value));
        return settings;
    }

    /** Starts a broker with the {@link Probe} in it. */
    private static void measure(
            Layout layout, Series series, Path directory, Map<String, String> settings, ObjDoubleConsumer<String> into)
            throws IOException {
        Path file = Files.createTempFile(directory, "results-", "");
        Map<String, String> probe = new HashMap<>(settings);
        probe.put(Probe.RESULTS, file.toString());
        probe.put(ManagerMeasurement.PARTITIONS, Integer.toString(layout.partitions()));
        probe.put(ManagerMeasurement.HISTORY, Integer.toString(layout.deleted()));
        probe.put(ManagerMeasurement.SEGMENTS, Integer.toString(layout.live()));
        probe.put(ManagerMeasurement.LOOKUPS, Integer.toString(series.lookups()));

        probe.put(ManagerMeasurement.WRITE_SECONDS, Integer.toString(series.writeSeconds()));
        probe.put(ManagerMeasurement.DELETED_SEGMENTS, Integer.toString(series.deletedSegments()));
        TestCluster.Builder broker = TestCluster.builder()
                // More than twice what Kafka's default needs.
                .asInProduction(Math.max(1024, layout.liveSegments() * 1_600 / (1024 * 1024)))
                .jvmOption("-XX:-ExplicitGCInvokesConcurrent")
                // As in a broker that has run for a while. The first use of a page can cost more than what is measured.
                .jvmOption("-XX:+AlwaysPreTouch")
                .brokerConfig("remote.log.storage.manager.class.name", Probe.class.getName())
                .brokerConfig(
                        "remote.log.storage.manager.class.path",
                        Checkout.classPathOf(Probe.class, FileSystemRemoteStorageManager.class, Concurrently.class))
                .upWithin(LIMIT);
        probe.forEach((key, value) -> broker.brokerConfig("rsm.config." + key, value));
        broker.start().close();
        for (String line : Files.readAllLines(file)) {
            String[] valueAndRow = line.split("\t", 2);
            into.accept(valueAndRow[1], Double.parseDouble(valueAndRow[0]));
        }
    }
}

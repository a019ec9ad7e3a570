package dev.shelfmark.soak;

import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.soak.FailoverScenario.Casualties;
import dev.shelfmark.soak.FailoverScenario.Route;
import dev.shelfmark.soak.differential.Differential;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bin/soak}. */
@Command(
        name = "bin/soak",
        mixinStandardHelpOptions = true,
        usageHelpAutoWidth = true,
        description = {
            "Runs three Kafka brokers with Shelfmark, kills and freezes them, cuts them off from Kafka, takes the"
                    + " database away, and checks that every record can be read and that the catalogue and the remote"
                    + " storage agree.",
            "Exit codes: 0 no fault found, 1 a fault found."
        })
public final class Soak implements Callable<Integer> {

    /** Where the catalogue is. */
    enum Store {
        POSTGRES,
        DYNAMODB
    }

    @Option(names = "--minutes", defaultValue = "10", description = "How long to run. Default: ${DEFAULT-VALUE}.")
    private double minutes;

    @Option(names = "--seed", description = "Repeats the faults of an earlier run. Default: a random seed.")
    private long seed = ThreadLocalRandom.current().nextLong(1_000_000);

    @Option(names = "--store", defaultValue = "postgres", description = "${COMPLETION-CANDIDATES}. Default: postgres.")
    private Store store = Store.POSTGRES;

    @Option(
            names = "--plant",
            description = "Removes a segment from the catalogue half-way, to show that the checks find it.")
    private boolean plant;

    @Option(
            names = "--failovers",
            paramLabel = "N",
            description = "Instead of the other faults, fails PostgreSQL over N times to an asynchronous standby that"
                    + " lacks acknowledged commits. No record may be lost, and no repair needed. Ignores --minutes.")
    private int failovers;

    @Option(
            names = "--kill-broker",
            description = "With --failovers: also kills a broker at each failover, and all brokers at every third.")
    private boolean killBroker;

    @Option(
            names = "--pgbouncer",
            description = "With --failovers: brokers connect through the installed PgBouncer, in transaction mode.")
    private boolean pgbouncer;

    @Option(
            names = "--differential",
            paramLabel = "N",
            description = "Instead of the other faults, applies the same random operations to a cluster with Kafka's"
                    + " own manager and to one with Shelfmark, and compares what they keep. Runs N seeds, from"
                    + " --seed upwards, each with " + Differential.HISTORIES + " topics. Ignores --minutes.")
    private int differential;

    @Option(
            names = "--kafka",
            paramLabel = "VERSION",
            description = "With --differential: the release of Kafka, such as 3.9.2. Default: the newest supported.")
    private @Nullable String kafka;

    @Option(
            names = "--plugin",
            paramLabel = "DIRECTORY",
            description = "With --differential: the jars of another build of the plugin, such as an earlier release.")
    private @Nullable Path plugin;

    private Soak() {}

    /** Runs the command and ends the JVM with its exit code. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new Soak())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(args));
    }

    @Override
    public Integer call() {
        rejectContradictions();
        System.out.println("Seed " + seed);
        List<String> faults = run();
        System.out.println(faults.isEmpty() ? "No fault found." : "Found " + faults.size() + " faults.");
        return faults.isEmpty() ? 0 : 1;
    }

    private void rejectContradictions() {
        if (differential > 0 ? failovers > 0 || plant : kafka != null || plugin != null) {
            throw new CommandLine.ParameterException(
                    new CommandLine(this),
                    "--kafka and --plugin need --differential, which excludes --failovers and --plant");
        }
        if (failovers > 0 && (store != Store.POSTGRES || plant)) {
            throw new CommandLine.ParameterException(
                    new CommandLine(this), "--failovers needs --store postgres, and excludes --plant");
        }
        if ((killBroker || pgbouncer) && failovers <= 0) {
            throw new CommandLine.ParameterException(
                    new CommandLine(this), "--kill-broker and --pgbouncer need --failovers");
        }
    }

    private List<String> run() {
        if (differential > 0) {
            return LongStream.range(seed, seed + differential)
                    .mapToObj(this::runDifferential)
                    .flatMap(List::stream)
                    .toList();
        }
        return failovers > 0 ? runFailovers() : runOutages();
    }

    private List<String> runDifferential(long oneSeed) {
        KafkaDistribution release = kafka == null ? KafkaDistribution.locate() : KafkaDistribution.release(kafka);
        try (CatalogueServer catalogue = store == Store.POSTGRES ? JdbcCatalogue.start() : DynamoDbCatalogue.start()) {
            Path jars = plugin == null ? catalogue.pluginDirectory() : plugin.toAbsolutePath();
            return new Differential(release, catalogue, jars).findDifferences(oneSeed);
        }
    }

    private List<String> runFailovers() {
        List<Casualties> rounds =
                IntStream.rangeClosed(1, failovers).mapToObj(this::casualties).toList();
        Route route = pgbouncer ? Route.PGBOUNCER : Route.DIRECT;
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                Scenario scenario = new FailoverScenario(catalogue, rounds, route, seed);
                SoakRun run = new SoakRun(catalogue, scenario)) {
            return run.findFaults();
        }
    }

    private Casualties casualties(int failover) {
        if (!killBroker) {
            return Casualties.NO_BROKER;
        }
        return failover % 3 == 0 ? Casualties.ALL_BROKERS : Casualties.ONE_BROKER;
    }

    private List<String> runOutages() {
        Duration length = Duration.ofMillis((long) (minutes * 60_000));
        try (CatalogueServer catalogue =
                        store == Store.POSTGRES ? JdbcCatalogue.start() : DynamoDbCatalogue.startWithWriteFaults();
                OutageScenario scenario = new OutageScenario(catalogue, length, seed);
                SoakRun run = new SoakRun(catalogue, scenario)) {
            if (plant) {
                scenario.plantLostSegment();
            }
            return run.findFaults();
        }
    }
}

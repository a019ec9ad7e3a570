package dev.shelfmark.soak;

import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bin/soak}. */
@Command(
        name = "bin/soak",
        mixinStandardHelpOptions = true,
        usageHelpAutoWidth = true,
        description = {
            "Runs three Kafka brokers with Shelfmark, kills and freezes them, takes the database away, and checks that"
                    + " every record can be read and that the catalogue and the remote storage agree.",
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

    private Soak() {}

    /** Runs the command and ends the JVM with its exit code. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new Soak())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(args));
    }

    @Override
    public Integer call() {
        Duration length = Duration.ofMillis((long) (minutes * 60_000));
        try (CatalogueServer catalogue = store == Store.POSTGRES ? JdbcCatalogue.start() : DynamoDbCatalogue.start();
                SoakRun run = new SoakRun(catalogue, length, seed, plant)) {
            List<String> faults = run.findFaults();
            System.out.println(faults.isEmpty() ? "No fault found." : "Found " + faults.size() + " faults.");
            return faults.isEmpty() ? 0 : 1;
        }
    }
}

package dev.shelfmark.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.servers.BuildConsole;
import dev.shelfmark.servers.PgBouncer;
import dev.shelfmark.soak.FailoverScenario.Casualties;
import dev.shelfmark.soak.FailoverScenario.Route;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.opentest4j.TestAbortedException;

/** Runs {@code bin/soak} briefly, with outages, a planted fault, and failovers. */
@Tag("long-plugin")
final class SoakTest {

    private static final String SEED_PROPERTY = "compat.soak.seed";
    private static final long SEED = Long.getLong(SEED_PROPERTY, 7);

    private Supplier<String> timeline = () -> "The cluster has not started.";

    /** The test's own output goes to a file, which may be gone by the time that somebody reads the build's log. */
    @RegisterExtension
    final AfterEachCallback reportFailure = test -> test.getExecutionException()
            .filter(failure -> !(failure instanceof TestAbortedException))
            .ifPresent(failure ->
                    BuildConsole.warn("SoakTest#" + test.getRequiredTestMethod().getName() + " has failed with -D"
                            + SEED_PROPERTY + "=" + SEED + ": " + failure + "\n" + timeline.get() + "\n"));

    @BeforeAll
    static void skip() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    @Test
    void findsNoFaultInAMinute() {
        assertThat(faults(Duration.ofMinutes(1), false)).isEmpty();
    }

    @Test
    void findsALostSegment() {
        assertThat(faults(Duration.ofSeconds(40), true)).isNotEmpty().allMatch(fault -> fault.contains("kept-0"));
    }

    @Test
    void failoversNeedNoRepairWhicheverBrokersDie() {
        assertThat(faultsOfFailovers(Route.DIRECT, Casualties.NO_BROKER, Casualties.ONE_BROKER, Casualties.ALL_BROKERS))
                .isEmpty();
    }

    @Test
    void failoversBehindPgBouncerNeedNoRepair() {
        PgBouncer.abortIfMissing();
        assertThat(faultsOfFailovers(Route.PGBOUNCER, Casualties.ONE_BROKER, Casualties.ALL_BROKERS))
                .isEmpty();
    }

    private List<String> faultsOfFailovers(Route route, Casualties... rounds) {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                FailoverScenario scenario = new FailoverScenario(catalogue, List.of(rounds), route, SEED);
                SoakRun run = new SoakRun(catalogue, scenario)) {
            timeline = run::timeline;
            return run.findFaults();
        }
    }

    private List<String> faults(Duration length, boolean plant) {
        try (CatalogueServer catalogue = JdbcCatalogue.start();
                OutageScenario scenario = new OutageScenario(catalogue, length, SEED);
                SoakRun run = new SoakRun(catalogue, scenario)) {
            timeline = run::timeline;
            if (plant) {
                scenario.plantLostSegment();
            }
            return run.findFaults();
        }
    }
}

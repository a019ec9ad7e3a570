package dev.shelfmark.soak;

import static dev.shelfmark.soak.SoakRun.pause;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.harness.FaultProxy;
import dev.shelfmark.compat.harness.WriteFault;
import dev.shelfmark.retry.Deadline;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Kills, freezes and cuts off brokers, while the database is unreachable or works only in part. */
final class OutageScenario implements Scenario {

    private static final int POOL_SIZE = 4;

    /** The pools of three brokers, and that of a killed one whose statements still wait. */
    private static final int MOST_SESSIONS = 4 * POOL_SIZE;

    /** Shorter than any fault of the database, so that deletions fail and retention must repeat them. */
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(1);

    /** The most time that one fault of the database and the pause after it get on average. */
    private static final Duration LONGEST_TURN = Duration.ofSeconds(13);

    private final CatalogueServer catalogue;
    private final Duration length;
    private final Random brokerFaults;
    private final Random databaseFaults;
    private final Map<String, String> settings;
    private final FaultProxy proxy;
    private final List<Consumer<SoakRun>> plantedFaults = new ArrayList<>();

    private record DatabaseFault(String description, Supplier<WriteFault.Injection> start) {
        static DatabaseFault of(String description, Runnable start, WriteFault.Injection end) {
            return new DatabaseFault(description, () -> {
                start.run();
                return end;
            });
        }
    }

    /** Starts a proxy between the brokers and the catalogue's database. */
    OutageScenario(CatalogueServer catalogue, Duration length, long seed) {
        this.catalogue = catalogue;
        this.length = length;
        this.brokerFaults = new Random(seed);
        this.databaseFaults = new Random(seed + 1);
        settings = new HashMap<>(catalogue.brokerSettings());
        String key = settings.containsKey("jdbc.url") ? "jdbc.url" : "dynamodb.endpoint";
        String address = settings.getOrDefault(key, "");
        URI server = URI.create(address.replace("jdbc:", ""));
        settings.put("write.timeout.ms", Long.toString(WRITE_TIMEOUT.toMillis()));
        if (catalogue instanceof JdbcCatalogue) {
            settings.put("jdbc.pool.max.size", Integer.toString(POOL_SIZE));
        }
        proxy = new FaultProxy(server.getHost(), server.getPort());
        settings.put(key, address.replace(server.getAuthority(), proxy.host() + ":" + proxy.port()));
    }

    /** Also removes a segment from the catalogue halfway through, which the run's checks must find. */
    void plantLostSegment() {
        plantedFaults.add(run -> {
            pause(length.dividedBy(2));
            run.removeSegment();
        });
    }

    @Override
    public Map<String, String> brokerSettings() {
        return settings;
    }

    @Override
    public void disturb(SoakRun run) {
        Deadline end = Deadline.in(length);
        List<Callable<Object>> tasks = new ArrayList<>();
        tasks.add(run.task("broker faults", () -> disturbBrokers(run, end)));
        tasks.add(run.task("database faults", () -> disturbDatabase(run, end)));
        plantedFaults.forEach(fault -> tasks.add(run.task("planting a fault", () -> fault.accept(run))));
        Concurrently.run(tasks, length.plusMinutes(10));
    }

    private void disturbBrokers(SoakRun run, Deadline end) {
        pause(Duration.ofSeconds(5));
        for (int turn = 0; run.running() && !end.passed(); turn++) {
            Broker broker = run.cluster().broker(1 + brokerFaults.nextInt(3));
            Duration lasting = Duration.ofMillis(500 + brokerFaults.nextInt(9_500));
            if (turn % 3 == 0) {
                run.note("kill " + broker + " for " + lasting.toMillis() + " ms");
                broker.kill();
                pause(lasting);
                broker.start();
                run.cluster().awaitUp(broker);
            } else if (turn % 3 == 1) {
                run.cutOffLeader(lasting);
            } else {
                run.note("freeze " + broker + " for " + lasting.toMillis() + " ms");
                broker.pause();
                pause(lasting);
                broker.resume();
            }
            pause(Duration.ofMillis(3_000 + brokerFaults.nextInt(5_000)));
        }
    }

    /** Causes every fault at least once. A short run makes them shorter. */
    private void disturbDatabase(SoakRun run, Deadline end) {
        List<DatabaseFault> faults = databaseFaults();
        Collections.shuffle(faults, databaseFaults);
        long turnMillis = Math.max(1, Math.min(LONGEST_TURN.toMillis(), length.toMillis() / faults.size()));
        pause(Duration.ofSeconds(5));
        for (int turn = 0; run.running() && (turn < faults.size() || !end.passed()); turn++) {
            DatabaseFault fault = faults.get(turn % faults.size());
            Duration lasting = WRITE_TIMEOUT.plusMillis(databaseFaults.nextLong(turnMillis));
            run.note(fault.description() + " for " + lasting.toMillis() + " ms");
            WriteFault.Injection injection = fault.start().get();
            try (injection) {
                pause(lasting);
            }
            pause(Duration.ofMillis(turnMillis / 4 + databaseFaults.nextLong(turnMillis) / 3));
        }
    }

    /** Returns a fault that, before it ends, checks that the brokers' sessions have stayed within their pools. */
    private WriteFault.Injection countingSessions(WriteFault.Injection injection) {
        return () -> {
            try (injection) {
                if (catalogue instanceof JdbcCatalogue postgres) {
                    assertThat(postgres.writeFaults().brokerSessions())
                            .as("sessions of brokers")
                            .isLessThanOrEqualTo(MOST_SESSIONS);
                }
            }
        };
    }

    private List<DatabaseFault> databaseFaults() {
        List<DatabaseFault> faults = new ArrayList<>(List.of(
                DatabaseFault.of("refuse connections to the database", proxy::refuse, proxy::heal),
                DatabaseFault.of("lose an answer of the database", () -> proxy.swallowAnswer(3), proxy::heal),
                DatabaseFault.of("keep the database silent", proxy::blackHole, proxy::heal),
                DatabaseFault.of("stop the database", catalogue::stop, catalogue::resume)));
        for (WriteFault fault : WriteFault.values()) {
            faults.add(
                    new DatabaseFault("fail writes (" + fault + ")", () -> countingSessions(catalogue.inject(fault))));
        }
        if (catalogue instanceof JdbcCatalogue postgres) {
            faults.add(new DatabaseFault(
                    "warn at each commit",
                    () -> countingSessions(postgres.writeFaults().warnAtEachCommit())));
        }
        return faults;
    }

    @Override
    public void close() {
        proxy.close();
    }
}

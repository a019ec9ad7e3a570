package dev.shelfmark.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.servers.LocalPostgres;
import dev.shelfmark.servers.PgBouncer;
import dev.shelfmark.servers.PostgresStandby;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BinaryOperator;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * Fails PostgreSQL over to an asynchronous standby, again and again. Each failover loses uploads of every broker whose
 * local copies are gone, and the deletion of a topic. Leaders move before and after it. Brokers may die
 * with the primary. Nobody runs {@code repair}.
 */
final class FailoverScenario implements Scenario {

    /** What dies with the primary. */
    enum Casualties {
        NO_BROKER,
        /** It stays down until the others have taken over, as when a zone fails. */
        ONE_BROKER,
        /** They start again with nothing but their disks. */
        ALL_BROKERS
    }

    /** How the brokers reach the database. */
    enum Route {
        DIRECT,
        /** In transaction mode. */
        PGBOUNCER
    }

    private static final List<Integer> BROKERS = List.of(1, 2, 3);
    private static final Duration LIMIT = Duration.ofSeconds(90);

    /** Enough for at least one complete segment. */
    private static final int RECORDS_PER_STEP = 100;

    private final JdbcCatalogue catalogue;
    private final PostgresStandby standby;
    private final @Nullable PgBouncer pooler;
    private final List<Casualties> rounds;
    private final Random random;
    private final List<Probe> probes = new ArrayList<>();
    private final Map<Casualties, Duration> longestPauses = new EnumMap<>(Casualties.class);

    /** A topic that one broker leads at each failover. It shows what was lost, and when tiering continues. */
    private record Probe(int leader, TieredTopic topic, Ledger ledger) {}

    /** @param rounds one element for each failover */
    FailoverScenario(JdbcCatalogue catalogue, List<Casualties> rounds, Route route, long seed) {
        this.catalogue = catalogue;
        this.standby = new PostgresStandby(catalogue.server());
        this.pooler = route == Route.PGBOUNCER ? startPooler(catalogue.server()) : null;
        this.rounds = List.copyOf(rounds);
        this.random = new Random(seed);
    }

    /** Has the one setting that docs/guides/postgresql.md advises, and gives the role the limit that roles.sql would. */
    private static PgBouncer startPooler(LocalPostgres server) {
        server.execute(JdbcCatalogue.DATABASE, "alter role broker set statement_timeout = '20s'");
        return new PgBouncer(
                server, PgBouncer.Mode.TRANSACTION, Map.of("broker", server.password()), "query_wait_timeout = 20");
    }

    /** Uses the plugin's default poll interval, on which the pauses depend. */
    @Override
    public Map<String, String> brokerSettings() {
        Map<String, String> settings = catalogue.brokerSettings();
        settings.remove("cluster.state.poll.ms");
        if (pooler != null) {
            settings.put(
                    "jdbc.url",
                    "jdbc:postgresql://" + pooler.host() + ":" + pooler.port() + "/" + JdbcCatalogue.DATABASE);
        }
        return settings;
    }

    @Override
    public void disturb(SoakRun run) {
        for (int broker : BROKERS) {
            TieredTopic topic = run.cluster().create(SoakRun.everywhere("probe-" + broker));
            probes.add(new Probe(broker, topic, new Ledger(topic, 0)));
        }
        for (int number = 1; number <= rounds.size() && run.running(); number++) {
            failOver(run, number);
        }
    }

    private void failOver(SoakRun run, int number) {
        probes.forEach(probe -> moveLeader(probe.topic(), probe.leader()));
        TieredTopic scratch = createTieredTopic(run, "scratch-" + number);
        String position = standby.primaryPosition();
        Awaitility.await("the standby to catch up").atMost(LIMIT).until(() -> standby.hasReplayed(position));

        run.note("failover " + number + " of " + rounds.size() + ": replication stops");
        standby.stopReplication();
        moveLeaders(run);
        delete(run, scratch);
        tierMore();

        Casualties casualties = rounds.get(number - 1);
        if (casualties == Casualties.ALL_BROKERS) {
            run.withoutTraffic(() -> replacePrimary(run, casualties));
        } else {
            replacePrimary(run, casualties);
        }
        moveLeaders(run);
        probes.forEach(probe -> probe.ledger().verify());
    }

    /** Also measures how long it takes from the promotion until every probe has uploaded again. */
    private void replacePrimary(SoakRun run, Casualties casualties) {
        TestCluster cluster = run.cluster();
        Map<TieredTopic, Long> localStarts = probes.stream()
                .collect(Collectors.toMap(
                        Probe::topic, probe -> probe.topic().offsets(0).localStart()));
        List<Broker> victims = switch (casualties) {
            case NO_BROKER -> List.of();
            case ONE_BROKER -> List.of(cluster.broker(randomBroker()));
            case ALL_BROKERS -> cluster.brokers();
        };
        victims.forEach(Broker::kill);
        standby.replacePrimary();
        run.note("the primary has crashed" + (victims.isEmpty() ? "" : ", with " + victims) + "; the standby lacks "
                + countLostRecords(localStarts) + " records that only the remote tier has");

        long began = System.nanoTime();
        standby.promote();
        if (casualties == Casualties.ALL_BROKERS) {
            startDeadBrokers(cluster);
        }
        tierMore();
        Duration pause = Duration.ofNanos(System.nanoTime() - began);
        longestPauses.merge(casualties, pause, BinaryOperator.maxBy(Comparator.naturalOrder()));
        run.note("tiering continues " + pause.toMillis() + " ms after the promotion");
        probes.forEach(probe -> probe.ledger().verify());
        startDeadBrokers(cluster);
    }

    private static void startDeadBrokers(TestCluster cluster) {
        List<Broker> dead =
                cluster.brokers().stream().filter(broker -> !broker.alive()).toList();
        dead.forEach(Broker::start);
        dead.forEach(cluster::awaitUp);
    }

    private static TieredTopic createTieredTopic(SoakRun run, String name) {
        TieredTopic topic = run.cluster().create(SoakRun.everywhere(name));
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(RECORDS_PER_STEP);
        }
        topic.awaitTiered(0);
        return topic;
    }

    /** Waits for the end of the deletion, because Kafka does not repeat one that an outage interrupts. */
    private void delete(SoakRun run, TieredTopic topic) {
        topic.delete();
        Awaitility.await("the deletion of " + topic)
                .atMost(LIMIT)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> assertThat(catalogue.records(run.cluster().clusterId(), topic.id(), 0))
                        .noneMatch(row -> row.state().live()));
    }

    private void tierMore() {
        probes.forEach(probe -> probe.ledger().write(RECORDS_PER_STEP));
        probes.forEach(probe -> probe.topic().awaitTiered(0));
    }

    /** Proves that the standby lacks acknowledged uploads of every broker. Nobody can write to it yet. */
    private long countLostRecords(Map<TieredTopic, Long> localStarts) {
        long total = 0;
        for (Map.Entry<TieredTopic, Long> localStart : localStarts.entrySet()) {
            TieredTopic topic = localStart.getKey();
            long known = (long) catalogue.server().number(JdbcCatalogue.DATABASE, """
        select coalesce(max(highest_offset) + 1, 0)
        from shelfmark.epoch_highest_offset join shelfmark.topic_partition using (partition_id)
        where topic_name = '%s'
        """.formatted(topic.name()));
            long lost = localStart.getValue() - known;
            assertThat(lost).as("records of %s that the failover loses", topic).isPositive();
            total += lost;
        }
        return total;
    }

    private void moveLeaders(SoakRun run) {
        run.topics().forEach(topic -> moveLeader(topic, randomBroker()));
    }

    private int randomBroker() {
        return BROKERS.get(random.nextInt(BROKERS.size()));
    }

    private static void moveLeader(TieredTopic topic, int leader) {
        List<Integer> replicas = new ArrayList<>(BROKERS);
        Collections.rotate(replicas, -BROKERS.indexOf(leader));
        // The election fails if the broker is not back in sync, or leads already.
        Awaitility.await().atMost(LIMIT).ignoreExceptions().untilAsserted(() -> topic.lead(0, leader, replicas));
    }

    /**
     * An upload that was under way, or that only a dead leader knew of, has left objects without a row. {@code clean} deletes
     * them only if other segments have their records, and the run reads every record afterwards.
     */
    @Override
    public void removeLeftovers(SoakRun run) {
        // A lost deletion of a topic is replayed within a minute. On a busy machine, a single check can take longer
        // than
        // that, so the one that counts has to begin afterwards.
        BooleanSupplier findsNothing = () -> shelfmark(run, "check").exit() == 0;
        if (!Deadline.in(LIMIT).await(Duration.ofSeconds(1), findsNothing)) {
            shelfmark(run, "check").exits(0);
        }
        shelfmark(run, "clean", "--age", "0s", "--plan", "plan.jsonl").exits(0);
        shelfmark(run, "clean", "--age", "0s", "--plan", "plan.jsonl", "--yes").exits(0);
    }

    @Override
    public void check(SoakRun run) {
        probes.forEach(probe -> probe.ledger().verify());
        // The next move of the leader would hide a quarantine.
        assertThat(run.cluster().brokers())
                .flatMap(broker -> broker.quarantineWarnings())
                .isEmpty();
        shelfmark(run, "check").exits(0);
        longestPauses.forEach((casualties, pause) -> run.note(Collections.frequency(rounds, casualties)
                + " failovers with the death of " + casualties + ": the longest pause was " + pause.toMillis()
                + " ms"));
    }

    /** Runs a subcommand with the brokers and the bucket. */
    private ShelfmarkCommand.Result shelfmark(SoakRun run, String... subcommand) {
        TestCluster cluster = run.cluster();
        List<String> arguments = new ArrayList<>(List.of(subcommand));
        arguments.addAll(
                List.of("--bucket", cluster.remoteTier().toAbsolutePath().toString()));
        ShelfmarkCommand command = ShelfmarkCommand.in(
                cluster.directory().resolve("tool"), catalogue.ownerSettings(), cluster.bootstrapServers());
        ShelfmarkCommand.Result result = command.run(arguments.toArray(String[]::new));
        run.note("shelfmark " + String.join(" ", subcommand) + ":\n" + result.output());
        return result;
    }

    @Override
    public void close() {
        probes.forEach(probe -> probe.ledger().close());
        if (pooler != null) {
            pooler.close();
        }
        standby.close();
    }
}

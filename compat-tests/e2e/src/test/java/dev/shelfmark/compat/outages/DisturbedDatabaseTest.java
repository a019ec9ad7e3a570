package dev.shelfmark.compat.outages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.FaultProxy;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two real brokers whose database connections are cut or hang. Instead of measuring time, the tests require progress
 * before they end the fault.
 */
@Tag("long-plugin")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DisturbedDatabaseTest {

    private static final Duration STALE = Duration.ofSeconds(1);
    private static final Duration LIMIT = Duration.ofSeconds(50);
    private static final int SERVED = 10;

    private JdbcCatalogue catalogue;
    private FaultProxy way;
    private TestCluster cluster;

    @BeforeAll
    void start() {
        SkippedBackEnds.abortIfNamed("postgres");
        catalogue = JdbcCatalogue.start();
        way = new FaultProxy("127.0.0.1", catalogue.server().port());
        Map<String, String> settings = catalogue.brokerSettings();
        settings.put("jdbc.url", "jdbc:postgresql://" + way.host() + ":" + way.port() + "/" + JdbcCatalogue.DATABASE);
        settings.put("cache.leader.max.staleness.ms", Long.toString(STALE.toMillis()));
        cluster = TestCluster.builder()
                .brokers(2)
                .brokerConfig("replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector")
                .catalogue(catalogue.brokerProperties(settings))
                .startAfter(catalogue::register);
    }

    @AfterAll
    void stop() {
        if (cluster != null) {
            cluster.close();
        }
        if (way != null) {
            way.close();
        }
        if (catalogue != null) {
            catalogue.close();
        }
    }

    private TieredTopic tiered(String name, int partitions) {
        TieredTopic topic = cluster.create(TopicSpec.named(name, 1, 2).partitions(partitions));
        for (int partition = 0; partition < partitions; partition++) {
            try (Ledger ledger = new Ledger(topic, partition)) {
                ledger.write(200);
                topic.awaitTiered(partition);
                assertThat(ledger.verify().records()).isEqualTo(200);
            }
        }
        return topic;
    }

    @Test
    void cutConnectionsLogOneLineAndThePoolLogsNothing() {
        TieredTopic topic = tiered("cut", 1);
        Broker leader = topic.leader(0);
        List<String> ofThePool = leader.warningsOf("com.zaxxer.hikari");
        int warned = leader.logLines("lost a connection to PostgreSQL").size();
        try (Ledger ledger = new Ledger(topic, 0)) {
            for (int i = 0; i < 20; i++) {
                way.cut();
                ledger.write(20);
            }
            topic.awaitTiered(0);
        }
        assertThat(leader.warningsOf("com.zaxxer.hikari")).isEqualTo(ofThePool);
        assertThat(leader.logLines("lost a connection to PostgreSQL").size() - warned)
                .isLessThanOrEqualTo(1);
    }

    @Test
    void aLedPartitionInMemoryIsReadWhileTheDatabaseIsSilent() {
        TieredTopic topic = tiered("led", 1);
        way.blackHole();
        try (Flood readers = new Flood(cluster.bootstrapServers(), topic.leader(0), topic.partition(0), SERVED)) {
            // Long enough for the cache to need a version check.
            readers.measure(STALE.multipliedBy(2), Duration.ofMillis(1));
            try (Flood late = new Flood(cluster.bootstrapServers(), topic.leader(0), topic.partition(0), SERVED)) {
                Awaitility.await("consumers to be served while the database is silent")
                        .atMost(LIMIT)
                        .until(() -> readers.served() == SERVED && late.served() == SERVED);
            }
        } finally {
            way.heal();
        }
    }

    @Test
    void aFollowersReaderThreadsAreNotBlockedWhileTheDatabaseIsSilent() {
        TieredTopic topic = tiered("followed", 1);
        TieredTopic led = cluster.create(TopicSpec.named("led-by-the-other", 2, 1));
        try (Ledger ledger = new Ledger(led, 0)) {
            ledger.write(200);
            led.awaitTiered(0);
            assertThat(ledger.verify().records()).isEqualTo(200);
        }
        way.blackHole();
        // More consumers than the broker has remote readers, all on a partition that needs the database.
        topic.lead(0, 2, List.of(2, 1));
        try (Flood vain = new Flood(cluster.bootstrapServers(), cluster.broker(2), topic.partition(0), 2 * SERVED)) {
            vain.measure(Duration.ofSeconds(2), Duration.ofMillis(1));
            try (Flood readers = new Flood(cluster.bootstrapServers(), cluster.broker(2), led.partition(0), SERVED)) {
                Awaitility.await("consumers of a partition in memory to be served")
                        .atMost(LIMIT)
                        .until(() -> readers.served() == SERVED);
                assertThat(vain.records()).as("records that need the database").isZero();
            }
            Awaitility.await("reads to fail")
                    .atMost(LIMIT)
                    .until(() -> !cluster.broker(2)
                            .logLines("The catalogue cannot answer now")
                            .isEmpty());
            assertThat(cluster.broker(2).logLines("remoteLogSegmentMetadata("))
                    .as("stack traces of failed reads, which consumers repeat at once")
                    .isEmpty();
        } finally {
            way.heal();
        }
    }

    @Test
    void aDeletionWhileTheDatabaseIsSilentHoldsUpNoOtherTopicAndCanBeFinished(@TempDir Path directory) {
        TieredTopic topic = tiered("deleted-in-silence", 10);
        way.blackHole();
        try {
            topic.delete();
            List<Integer> replicas = new ArrayList<>(List.of(1, 2));
            TieredTopic next = cluster.create(
                    new TopicSpec("created-in-silence", List.of(replicas), Map.of("min.insync.replicas", "2")));
            try (Ledger ledger = new Ledger(next, 0)) {
                // Each broker applies the creation after the deletion, on the thread that waits for the database.
                Awaitility.await("the new topic to accept records")
                        .atMost(LIMIT)
                        .ignoreExceptions()
                        .until(() -> {
                            ledger.write(1);
                            return true;
                        });
            }
            assertThat(cluster.brokers())
                    .anySatisfy(broker -> assertThat(broker.logLines("its deletion could not be recorded"))
                            .singleElement()
                            .asString()
                            .contains(topic.name(), topic.id().toString()));
        } finally {
            way.heal();
        }

        assertThat(topic.remoteSegments(0)).isNotEmpty();
        followTheWarning(directory);
        assertThat(topic.remoteSegments(0)).isEmpty();
    }

    /** Runs each command in the brokers' warning as it stands, and then with --yes, but does not wait for --age. */
    private void followTheWarning(Path directory) {
        String warning = cluster.brokers().stream()
                .flatMap(broker -> broker.logLines("its deletion could not be recorded").stream())
                .findFirst()
                .orElseThrow();
        ShelfmarkCommand shelfmark =
                ShelfmarkCommand.in(directory, catalogue.ownerSettings(), cluster.bootstrapServers());
        String options = " --age 0s --bucket " + cluster.remoteTier().toAbsolutePath();
        Pattern.compile("'shelfmark ([^']+)'").matcher(warning).results().forEach(advised -> {
            String command =
                    advised.group(1).replace("FILE", directory.resolve("plan").toString()) + options;
            assertThat(shelfmark.run(command.split(" ", -1)).output()).contains("--yes");
            assertThat(shelfmark.run((command + " --yes").split(" ", -1)).output())
                    .containsPattern("(repaired|deleted) \\d+");
        });
    }

    /** Kafka removes a local segment once its upload counts. A failover would then lose the only record of it. */
    @Test
    void noLocalSegmentIsRemovedWhileNoStandbyHasItsUpload() {
        TieredTopic topic = tiered("unreplicated", 1);
        long localStart = topic.offsets(0).localStart();
        try (Ledger ledger = new Ledger(topic, 0)) {
            standby("ghost");
            try {
                ledger.write(200);
                for (int round = 0; round < 10; round++) {
                    String end = round % 2 == 0 ? "pg_cancel_backend" : "pg_terminate_backend";
                    Awaitility.await("a commit to wait for the standby")
                            .atMost(LIMIT)
                            .until(() -> !catalogue
                                    .server()
                                    .query(
                                            "postgres",
                                            "select " + end
                                                    + "(pid) from pg_stat_activity where wait_event = 'SyncRep'")
                                    .isEmpty());
                }
                assertThat(topic.offsets(0).localStart()).isEqualTo(localStart);
            } finally {
                standby("");
            }
            assertThat(topic.awaitTiered(0).localStart()).isGreaterThan(localStart);
        }
    }

    private void standby(String name) {
        catalogue.server().execute("postgres", "alter system set synchronous_standby_names = '" + name + "'");
        catalogue.server().execute("postgres", "select pg_reload_conf()");
        Awaitility.await()
                .atMost(LIMIT)
                .until(() -> catalogue
                        .server()
                        .query("postgres", "show synchronous_standby_names")
                        .equals(List.of(name)));
    }
}

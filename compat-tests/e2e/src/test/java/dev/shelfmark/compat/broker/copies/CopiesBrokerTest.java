package dev.shelfmark.compat.broker.copies;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Somebody has copied a cluster's id, a broker's disks or the database. Only the original may write. */
@Tag("long-plugin")
final class CopiesBrokerTest {

    private static final String COPY = "restored";
    private static final String TWIN = "another process is running as broker 1";

    @BeforeAll
    static void skip() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    @Test
    void aSecondClusterWithTheSameIdOrTheSameDisksIsRefused(@TempDir Path snapshots) throws IOException {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster production = on(catalogue).startAfter(catalogue::register)) {
            TieredTopic topic = production.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(300);
                topic.awaitTiered(0);
                Set<String> objects = topic.remoteSegments(0);
                Broker original = production.broker(1);

                try (TestCluster staging = on(catalogue)
                        .clusterId(production.clusterId())
                        // A long poll gives production time to answer on a busy machine.
                        .brokerConfig("rlmm.config.cluster.state.poll.ms", "5000")
                        .start()) {
                    Broker copy = staging.broker(1);
                    awaitLine(copy, TWIN + " of cluster " + production.clusterId() + ": " + original.pid());

                    copy.kill();
                    original.stop();
                    FileTrees.copy(original.data(), snapshots.resolve("data"));
                    original.start();
                    production.awaitUp(original);
                    ledger.verify();
                    copy.configure("log.dirs", snapshots.resolve("data").toString());
                    copy.start();
                    staging.awaitUp(copy);
                    Kafka.answer(
                            staging.admin().deleteTopics(Set.of(topic.name())).all(), "deleting the copy's topic");
                    awaitLine(copy, "its deletion could not be recorded");
                    awaitLine(copy, "this one is " + copy.pid());
                }

                ledger.write(300);
                assertThat(topic.awaitTiered(0).start()).isZero();
                assertThat(topic.remoteSegments(0)).containsAll(objects);
                assertThat(ledger.verify().records()).isEqualTo(600);
                assertThat(original.logLines(TWIN)).isEmpty();
            }
        }
    }

    @Test
    void aBrokerWithoutItsFilesRefusesAnEmptyCatalogue() throws IOException {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = on(catalogue).startAfter(clusterId -> registerAndCopy(catalogue, clusterId))) {
            String empty = catalogue.server().url(COPY);
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(300);
                topic.awaitTiered(0);
            }
            Broker broker = cluster.broker(1);
            broker.stop();
            Files.delete(broker.data().resolve("shelfmark-catalogue-checkpoint"));
            Files.delete(broker.journal());

            broker.configure("rlmm.config.jdbc.url", empty);
            broker.start();
            cluster.awaitUp(broker);

            awaitLine(broker, "was registered as new and never imported");
            SingleBroker.stays(
                    "the log start", () -> assertThat(topic.offsets(0).start()).isZero());
        }
    }

    @Test
    void aBrokerOnACopyOfTheDatabaseWaitsForTheOtherBrokers() {
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = on(catalogue).brokers(2).startAfter(catalogue::register)) {
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(300);
                topic.awaitTiered(0);
                Set<String> objects = topic.remoteSegments(0);
                awaitLine(cluster.broker(2), "the catalogue is ready");
                Broker first = cluster.broker(1);
                first.stop();
                String copy = copyDatabase(catalogue);

                first.configure("rlmm.config.jdbc.url", copy);
                first.start();
                cluster.awaitUp(first);
                awaitLine(first, "the brokers [2] do not answer there");
                ledger.write(300);
                SingleBroker.stays(
                        "the remote tier",
                        () -> assertThat(topic.remoteSegments(0)).isEqualTo(objects));

                cluster.broker(2).configure("rlmm.config.jdbc.url", copy);
                cluster.restart(cluster.broker(2));
                assertThat(topic.awaitTiered(0).start()).isZero();
                assertThat(ledger.verify().records()).isEqualTo(600);
            }
        }
    }

    /** Copies the database before a broker has written to it. */
    private static void registerAndCopy(JdbcCatalogue catalogue, String clusterId) {
        catalogue.register(clusterId);
        copyDatabase(catalogue);
    }

    /** Returns the copy's URL. PostgreSQL copies a database only while nobody is connected to it. */
    private static String copyDatabase(JdbcCatalogue catalogue) {
        for (String statement : new String[] {
            "alter database catalogue allow_connections false",
            "select pg_terminate_backend(pid) from pg_stat_activity where datname = 'catalogue'",
            "create database " + COPY + " template catalogue",
            "alter database catalogue allow_connections true"
        }) {
            catalogue.server().execute("postgres", statement);
        }
        return catalogue.server().url(COPY);
    }

    private static TestCluster.Builder on(JdbcCatalogue catalogue) {
        return TestCluster.builder().catalogue(catalogue.brokerProperties());
    }

    private static void awaitLine(Broker broker, String text) {
        TwoBrokers.eventually(
                broker + " to log: " + text,
                () -> assertThat(broker.logLines(text)).isNotEmpty());
    }
}

package dev.shelfmark.bench;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import java.util.Map;
import java.util.function.ObjDoubleConsumer;

/**
 * Measures a broker's restart as consumers feel it: from the start of the process until they have their records.
 *
 * <p>The same broker alternates between the two managers. That is possible because nothing is uploaded after the import,
 * and the metadata topic gets no cutover marker.
 *
 * @param partitions how many tiered partitions the broker leads
 * @param read how many of them the consumer reads
 * @param deletedSegments how many segments have been uploaded and deleted before, in all partitions together
 */
record Restart(int partitions, int read, int deletedSegments) {

    private static final int MOST_PARTITIONS_IN_A_GIB = 1_000;
    private static final String TIERED_ROW = "a tiered record of each partition, s";
    private static final String TASK_INTERVAL = "remote.log.manager.task.interval.ms";
    private static final Map<String, String> KAFKAS_DEFAULT = Map.of(
            "rlmm.config.remote.log.metadata.topic.replication.factor", "1",
            "rlmm.config.remote.log.metadata.topic.min.isr", "1");

    void measure(int rounds, Results results) {
        String heading = "restart, " + read + " of " + partitions + " partitions read, " + deletedSegments + " deleted";
        Results into = results.under(heading);
        Bench.step("prepare the " + heading);
        try (JdbcCatalogue database = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .asInProduction(partitions > MOST_PARTITIONS_IN_A_GIB ? 2048 : 1024)
                        .catalogue(KAFKAS_DEFAULT)
                        .brokerConfig(TASK_INTERVAL, "3000")
                        .start()) {
            AgedTopic topic = BrokerWatch.get(cluster.broker(1), () -> prepare(cluster, database));
            Bench.declareReady(database, cluster);

            Map<String, String> shelfmark = database.brokerProperties(Bench.pluginSettings(database));
            useKafkasIntervalsAndThreads(cluster.broker(1));
            Bench.step("restart once to fill the plugin's journal and Kafka's cache of remote indexes");
            restart(topic, shelfmark, (row, seconds) -> {});
            for (int round = 0; round < rounds; round++) {
                restart(topic, KAFKAS_DEFAULT, into::kafka);
                restart(topic, shelfmark, into::shelfmark);
            }
            if (deletedSegments == 0 && read < partitions) {
                into.judge(TIERED_ROW, Target.RESTART);
            }
        }
    }

    private AgedTopic prepare(TestCluster cluster, JdbcCatalogue database) {
        AgedTopic topic = AgedTopic.create(cluster, partitions, deletedSegments / partitions);
        Bench.step("import the metadata topic");
        ShelfmarkCommand.in(cluster.directory().resolve("tool"), database.ownerSettings(), cluster.bootstrapServers())
                .asInProduction("")
                .start("migrate", "--import-only")
                .await(Bench.LIMIT)
                .exits(0);
        return topic;
    }

    /** A test cluster runs its tasks far more often than a real one, which only the preparation needs. */
    private static void useKafkasIntervalsAndThreads(Broker broker) {
        broker.unset(
                TASK_INTERVAL,
                "log.initial.task.delay.ms",
                "log.retention.check.interval.ms",
                "num.io.threads",
                "num.network.threads");
    }

    private void restart(AgedTopic aged, Map<String, String> manager, ObjDoubleConsumer<String> into) {
        TestCluster cluster = aged.topic().cluster();
        Broker broker = cluster.broker(1);
        broker.stop();
        // A start reads the log so far, which grows by tens of megabytes each time.
        FileTrees.delete(broker.log());
        broker.useCatalogue(manager);
        String address = cluster.bootstrapServers();
        try (var local = new WaitingConsumer(address, aged.partitions().subList(0, 1), aged.localOffset());
                var tiered = new WaitingConsumer(address, aged.partitions().subList(0, read), aged.tieredOffset())) {
            broker.start();
            long begin = System.nanoTime();
            BrokerWatch.during(broker, () -> {
                into.accept("a local record, s", local.secondsSince(begin));
                into.accept(TIERED_ROW, tiered.secondsSince(begin));
            });
        }
    }
}

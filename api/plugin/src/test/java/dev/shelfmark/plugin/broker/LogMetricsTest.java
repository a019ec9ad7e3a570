package dev.shelfmark.plugin.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.plugin.join.FakeBroker.GaugeMXBean;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.management.JMException;
import javax.management.ObjectName;
import javax.management.StandardMBean;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LogMetricsTest {

    /** Has no metrics, and looks for them once while it runs and once from a shutdown hook, in which Kafka stops a broker. */
    static final class StoppingBroker {
        private StoppingBroker() {}

        public static void main(String[] unused) {
            LogMetrics metrics = new LogMetrics("orders", 0);
            System.out.println("hidden while running: " + metrics.isAnyHidden());
            Runtime.getRuntime()
                    .addShutdownHook(
                            new Thread(() -> System.out.println("hidden while stopping: " + metrics.isAnyHidden())));
        }
    }

    /**
     * Has metrics that match its log. Kafka removes them one by one during a shutdown, which would make those of a
     * deleted namesake look as if they were still changing.
     */
    static final class StoppingLeader {
        static final TopicIdPartition ORDERS = new TopicIdPartition(new Uuid(7, 7), 0, "orders");

        private StoppingLeader() {}

        public static void main(String[] arguments) throws JMException {
            show("LogStartOffset", () -> 500);
            show("NumLogSegments", () -> 1);
            show("Size", () -> 1);
            LogDirectories logs = new LogDirectories(Path.of(arguments[0]), 1);
            printLogStart("running", logs);
            Runtime.getRuntime().addShutdownHook(new Thread(() -> printLogStart("stopping", logs)));
        }

        private static void show(String metric, GaugeMXBean gauge) throws JMException {
            ObjectName name = new ObjectName(LogMetrics.MBEANS + ",topic=orders,partition=0,name=" + metric);
            ManagementFactory.getPlatformMBeanServer()
                    .registerMBean(new StandardMBean(gauge, GaugeMXBean.class, true), name);
        }

        private static void printLogStart(String state, LogDirectories logs) {
            try {
                ReplicaFolder folder = logs.replicaFolders("orders", KafkaMapping.key("c", ORDERS))
                        .get(0);
                System.out.println("log start while " + state + ": " + folder.logStart());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    @Test
    void metricsThatAreMissingDuringAShutdownAreNotBlamedOnAFilter(@TempDir Path directory) throws Exception {
        assertThat(outputOf(StoppingBroker.class, directory))
                .contains("hidden while running: true", "hidden while stopping: false");
    }

    @Test
    void aMetricProvesNoLogStartDuringAShutdown(@TempDir Path directory) throws Exception {
        Path log = Files.createDirectory(directory.resolve("orders-0"));
        Files.write(
                log.resolve("partition.metadata"),
                List.of("version: 0", "topic_id: " + StoppingLeader.ORDERS.topicId()));
        Files.write(log.resolve("leader-epoch-checkpoint"), List.of("0", "1", "2 500"));
        Files.write(log.resolve("00000000000000000500.log"), new byte[1]);
        Files.write(directory.resolve("log-start-offset-checkpoint"), List.of("0", "1", "orders 0 100"));

        assertThat(outputOf(StoppingLeader.class, directory))
                .contains("log start while running: 500", "log start while stopping: 100");
    }

    private static List<String> outputOf(Class<?> main, Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process broker = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        main.getName(),
                        directory.toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(broker.waitFor(1, TimeUnit.MINUTES)).isTrue();
        } finally {
            broker.destroyForcibly();
        }
        return Files.readAllLines(output);
    }
}

package dev.shelfmark.plugin.broker;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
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

    @Test
    void metricsThatAreMissingDuringAShutdownAreNotBlamedOnAFilter(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process broker = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        StoppingBroker.class.getName())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(broker.waitFor(1, TimeUnit.MINUTES)).isTrue();
        } finally {
            broker.destroyForcibly();
        }

        assertThat(Files.readAllLines(output)).contains("hidden while running: true", "hidden while stopping: false");
    }
}

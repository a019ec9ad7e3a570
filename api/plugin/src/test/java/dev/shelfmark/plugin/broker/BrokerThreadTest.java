package dev.shelfmark.plugin.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.ReadCircuitBreaker.ReadPolicy;
import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.retry.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The table of broker threads in {@code docs/design/internals.md}: the names that Kafka gives, and the longest wait of each. */
class BrokerThreadTest {

    /** As Kafka 4.0 to 4.4 name them; the last three are threads of requests, of schedules, and of an embedded broker's tests. */
    @ParameterizedTest
    @CsvSource({
        "remote-log-reader-7, REMOTE_READER",
        "kafka-1-metadata-loader-event-handler, METADATA",
        "kafka-rlm-copy-thread-pool-0, COPY",
        "kafka-rlm-expiration-thread-pool-3, RETENTION",
        "kafka-rlm-follower-thread-pool-1, FOLLOWER",
        "kafka-rlm-renamed-pool-1, OTHER",
        "shelfmark-1-loader-1, PLUGIN",
        "ReplicaFetcherThread-0-2, OTHER",
        "ReplicaAlterLogDirsThread-0, OTHER",
        "data-plane-kafka-request-handler-4, OTHER",
        "kafka-scheduler-2, OTHER",
        "main, OTHER"
    })
    void aThreadIsRecognisedByItsName(String name, BrokerThread expected) {
        assertThat(BrokerThread.named(name)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "REMOTE_READER, 500, 250",
        "METADATA, 5000, 5000",
        "COPY, 15000, 0",
        "RETENTION, 15000, 0",
        "OTHER, 500, 5000"
    })
    void eachThreadHasItsReadPolicy(BrokerThread thread, long silence, long retryAfter) {
        assertThat(thread.readPolicy())
                .isEqualTo(new ReadPolicy(
                        Duration.ofMillis(silence),
                        Duration.ofMillis(retryAfter),
                        thread != BrokerThread.RETENTION && thread != BrokerThread.OTHER));
    }

    @Test
    void theDocumentedTimeoutsMatchTheCode() throws IOException {
        assertThat(row("`remote-log-reader-N`"))
                .contains(ms(BrokerThread.REMOTE_READER) + " for the store")
                .contains("delayed by " + BrokerThread.FAILURE_DELAY.toMillis() + " ms")
                .contains("one try each "
                        + BrokerThread.REMOTE_READER.readPolicy().retryAfter().toMillis() + " ms");
        assertThat(row("`ReplicaFetcherThread-…`"))
                .contains(ms(BrokerThread.OTHER))
                .contains(BrokerThread.STATE_WAIT.toMillis() + " ms for the cluster's state during a migration")
                .contains("one try each "
                        + BrokerThread.OTHER.readPolicy().retryAfter().toSeconds() + " s");
        assertThat(row("`kafka-N-metadata-loader-event-handler`"))
                .contains(BrokerThread.METADATA.readPolicy().idleTimeout().toSeconds() + " s for the list")
                .contains(BrokerThread.METADATA_WAIT.toSeconds() + " s for the writes");
        assertThat(row("`kafka-rlm-…-thread-pool-N`"))
                .contains(BrokerThread.COPY.readPolicy().idleTimeout().toSeconds() + " s", RlmmConfig.WRITE_TIMEOUT_MS);
    }

    private static String ms(BrokerThread thread) {
        return thread.readPolicy().idleTimeout().toMillis() + " ms";
    }

    private static String row(String thread) throws IOException {
        try (Stream<String> lines = Files.lines(Path.of("..", "..", "docs", "design/internals.md"))) {
            List<String> rows =
                    lines.filter(line -> line.startsWith("| " + thread)).toList();
            assertThat(rows).as("rows of " + thread).hasSize(1);
            return rows.get(0);
        }
    }

    @Test
    void aConsumersFailedLookupIsDelayed() throws Exception {
        FutureTask<Duration> took = new FutureTask<>(() -> {
            long began = System.nanoTime();
            RuntimeException failure = new IllegalStateException();
            assertThat(BrokerThread.delayed(failure, Ticker.SYSTEM)).isSameAs(failure);
            return Duration.ofNanos(System.nanoTime() - began);
        });
        new Thread(took, "remote-log-reader-0").start();
        assertThat(took.get(1, TimeUnit.MINUTES)).isGreaterThanOrEqualTo(BrokerThread.FAILURE_DELAY);
    }
}

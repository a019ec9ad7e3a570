package dev.shelfmark.plugin.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.plugin.broker.LocalLogs;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.store.PartitionKey;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When a partition's folder is read, and what happens if that fails. */
class LogComparisonTest {

    private static final PartitionKey ORDERS = new PartitionKey("c", new UUID(1, 2), 0);

    private final Assignments assignments = new Assignments();
    private final Journal journal;
    private final LogComparison comparison;
    private boolean isReadable = true;
    private int reads;

    LogComparisonTest(@TempDir Path directory) throws IOException {
        journal = new Journal(
                PluginEnvironment.SYSTEM.stateDirectory(directory, directory),
                "c",
                1,
                new ManualThread(),
                Clock.systemUTC());
        journal.open("catalogue-1");
        comparison = new LogComparison(new Logs(), journal, assignments);
    }

    private final class Logs implements LocalLogs {
        @Override
        public EpochOffset lastRemoteOffset(String topic, PartitionKey key) throws IOException {
            reads++;
            if (!isReadable) {
                throw new IOException("Input/output error");
            }
            return new EpochOffset(4, 99);
        }

        @Override
        public long logStartOffset(String topic, PartitionKey key) {
            return 0;
        }
    }

    @Test
    void aFolderIsReadOnceForEachReplica() {
        comparison.compareOnce(ORDERS, "orders");
        comparison.retryFailures();
        comparison.compareOnce(ORDERS, "orders");
        assertThat(reads).isOne();
        assertThat(journal.watermark(ORDERS).offsets()).isEqualTo(Map.of(4, 99L));

        comparison.onStopped(ORDERS);
        comparison.compareOnce(ORDERS, "orders");
        assertThat(reads).isEqualTo(2);
    }

    @Test
    void aFailureIsReportedWhileThePartitionIsAssignedUntilARetrySucceeds() {
        isReadable = false;
        comparison.compareOnce(ORDERS, "orders");
        assertThat(comparison.failure()).isEmpty();
        assignments.onLeadershipChanges(Map.of(), Map.of(ORDERS, "orders"));
        isReadable = true;

        comparison.compareOnce(ORDERS, "orders");
        comparison.retryFailures();
        assertThat(reads).isOne();
        assertThat(comparison.failure()).get(STRING).contains("orders-0", "Input/output error");

        comparison.compareOnce(ORDERS, "orders");
        assertThat(comparison.failure()).isEmpty();
        assertThat(journal.watermark(ORDERS).offsets()).isEqualTo(Map.of(4, 99L));
    }
}

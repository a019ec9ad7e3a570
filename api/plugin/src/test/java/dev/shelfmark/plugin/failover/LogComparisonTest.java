package dev.shelfmark.plugin.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.plugin.broker.Lineage;
import dev.shelfmark.plugin.broker.LocalLogs;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.store.PartitionKey;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a partition's folder is read, and what happens if that fails. */
class LogComparisonTest {

    private static final PartitionKey ORDERS = new PartitionKey("c", new UUID(1, 2), 0);

    private final Assignments assignments = new Assignments();
    private final Journal journal;
    private final LogComparison comparison;
    private boolean isReadable = true;
    private int reads;
    private long logStart;
    private EpochOffset lastRemote = new EpochOffset(4, 99);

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
            return lastRemote;
        }

        @Override
        public Optional<Set<String>> folderNames() {
            return Optional.of(Set.of());
        }

        @Override
        public Set<Path> folders(String topic, PartitionKey key) {
            return Set.of();
        }

        @Override
        public LogStart logStart(String topic, PartitionKey key) {
            return new LogStart(logStart, 0, logStart, false, Lineage.UNKNOWN);
        }
    }

    /** The journal survives, and the new process compares again. */
    private Watermark watermarkAfterARestart() {
        new LogComparison(new Logs(), journal, assignments).compareOnce(ORDERS, "orders");
        return journal.watermark(ORDERS);
    }

    @Test
    void recordsBeforeTheLogStartNeedNotBeTieredEvenIfAKillSetsItBack() {
        logStart = 100;
        comparison.compareOnce(ORDERS, "orders");
        assertThat(journal.watermark(ORDERS)).isEqualTo(Watermark.NONE);

        logStart = 0;
        assertThat(watermarkAfterARestart()).isEqualTo(Watermark.NONE);
    }

    /** Offsets up to 99 were tiered, and all records are still on disk. */
    private void turnTieringOffAndOn() {
        journal.append(ORDERS, new JournalEntry.WatermarkOnly(Watermark.of(0, 4, 99, Instant.EPOCH)));
        journal.onStopped(ORDERS);
        comparison.onStopped(ORDERS);
        lastRemote = EpochOffset.NONE;
        comparison.compareOnce(ORDERS, "orders");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void whatKafkaDropsAfterTieringWasTurnedOffAndOnIsNoMissedUpload(boolean isKilled) {
        turnTieringOffAndOn();
        lastRemote = new EpochOffset(4, 99);
        if (isKilled) {
            comparison.repeatForReturned();
            comparison.compareOnce(ORDERS, "orders");
        } else {
            comparison.close();
        }

        assertThat(watermarkAfterARestart()).isEqualTo(Watermark.NONE);
    }

    @Test
    void aJournalThatHasMissedAllSinceTieringWasTurnedOnIsStillNoticed() {
        turnTieringOffAndOn();
        lastRemote = new EpochOffset(4, 99);

        assertThat(watermarkAfterARestart().offsets()).isEqualTo(Map.of(4, 99L));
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

package dev.shelfmark.tool.restore.topic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.storage.reader.OffsetRange;
import dev.shelfmark.tool.storage.reader.RemoteStorage;
import dev.shelfmark.tool.storage.reader.StoragePlugin;
import dev.shelfmark.tool.storage.reader.TieredLogReader;
import dev.shelfmark.tool.storage.reader.TieredPartition;
import dev.shelfmark.tool.support.cli.ConfigFile;
import dev.shelfmark.tool.support.kafka.LogRange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which records a copy gets, although a transaction index lacks an abort. */
class DeletedLogTest {
    private final TieredPartition orders;
    private final List<SegmentRecord> rows = new ArrayList<>();

    /** Producer 7 aborts the offsets 0 and 2, and commits 6. Producer 8 commits 1 and 3. */
    DeletedLogTest(@TempDir Path directory) throws IOException {
        orders = new TieredPartition(directory);
        rows.add(orders.transactional(7).transactional(8).upload());
        rows.add(orders.transactional(7).transactional(8).upload());
        rows.add(orders.abort(7).commit(8).transactional(7).commit(7).upload());
        Files.delete(orders.object(rows.get(2), "TRANSACTION"));
    }

    @Test
    void noAbortedRecordIsCopied() {
        assertThat(copied(null)).containsExactly(1L, 3L, 6L);
    }

    @Test
    void theMarkerMayBeAmongTheRecordsThatAreStillServed() {
        assertThat(copied(new LogRange(2, 0, 8))).containsExactly(1L);
    }

    @Test
    void aMarkerBehindAGapDecidesNothingBeforeTheGap() {
        rows.remove(1);

        assertThat(copied(null)).containsExactly(6L);
    }

    @Test
    void aTransactionMayHaveBegunInAMissingFirstSegment() throws IOException {
        SegmentRecord first = orders.transactional(9, 0).upload();
        SegmentRecord second = orders.transactional(9, 1).commit(9).upload();
        DeletedLog skipping = logOf(List.of(first, second), null).without(Set.of(first));

        assertThat(read(skipping).afterGaps()).containsExactly(new OffsetRange(9, 10));
        assertThat(read(logOf(List.of(second), null)).afterGaps())
                .as("a log whose start has simply expired")
                .isEmpty();
    }

    private record Read(List<Long> offsets, List<OffsetRange> afterGaps) {}

    private List<Long> copied(@Nullable LogRange served) {
        return read(logOf(rows, served)).offsets();
    }

    private DeletedLog logOf(List<SegmentRecord> segments, @Nullable LogRange served) {
        var partition = new ListedPartition(orders.rows.key(), "orders", 1, segments.size(), PartitionDeletion.NONE);
        return DeletedLog.of(partition, segments, served);
    }

    private Read read(DeletedLog log) {
        StoragePlugin plugin =
                StoragePlugin.start("broker", Utils.propsToStringMap(ConfigFile.properties(orders.brokerFile)));
        List<Long> offsets = new ArrayList<>();
        try (RemoteStorage storage = new RemoteStorage(plugin, Duration.ofMinutes(1), Double.POSITIVE_INFINITY);
                TieredLogReader reader = log.open(storage, () -> {})) {
            for (Record record = reader.next(); record != null; record = reader.next()) {
                offsets.add(record.offset());
            }
            return new Read(offsets, List.copyOf(reader.transactionsAfterGaps().values()));
        }
    }
}

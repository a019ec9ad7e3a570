package dev.shelfmark.tool.check.data;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.tool.storage.reader.BatchReader;
import dev.shelfmark.tool.storage.reader.RemoteStorage;
import dev.shelfmark.tool.storage.reader.SegmentFault;
import dev.shelfmark.tool.storage.reader.SegmentIndexes;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.function.ObjIntConsumer;
import org.apache.kafka.common.message.AbortedTxn;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/** Reads a whole segment, and compares its records with its row and its indexes. */
final class SegmentVerifier {

    private final RemoteStorage storage;
    private final RemoteLogSegmentMetadata segment;

    SegmentVerifier(RemoteStorage storage, RemoteLogSegmentMetadata segment) {
        this.storage = storage;
        this.segment = segment;
    }

    /**
     * The indexes that have no checksum. We can detect damage to them only by comparing them with the records and the
     * row.
     */
    record Indexes(
            List<SegmentIndexes.OffsetEntry> offsets,
            List<SegmentIndexes.TimeEntry> times,
            List<AbortedTxn> aborts,
            NavigableMap<Long, Integer> epochs) {}

    /**
     * Throws if the segment has a fault. If both the records and an index are damaged, we report the damage to the
     * records.
     */
    void verify() throws SegmentFault {
        Indexes indexes;
        try {
            indexes = readIndexes();
        } catch (SegmentFault e) {
            if (e.kind() == SegmentFault.Kind.DAMAGED_INDEX) {
                readRecords((batch, position) -> {});
            }
            throw e;
        }
        IndexComparison comparison = new IndexComparison(KafkaMapping.record(segment), indexes);
        readRecords(comparison::add);
        Optional<String> mismatch = comparison.finish();
        if (mismatch.isEmpty()) {
            return;
        }
        if (!readIndexes().equals(indexes)) {
            throw new SegmentFault(SegmentFault.Kind.NOT_READ, "two reads of its indexes returned different bytes");
        }
        throw new SegmentFault(SegmentFault.Kind.DAMAGED_INDEX, mismatch.get());
    }

    private Indexes readIndexes() throws SegmentFault {
        SegmentIndexes indexes = new SegmentIndexes(storage, segment);
        // The producer snapshot has a CRC, so reading it verifies it.
        indexes.openTransactions();
        return new Indexes(indexes.offsets(), indexes.times(), indexes.abortedTransactions(), indexes.leaderEpochs());
    }

    private void readRecords(ObjIntConsumer<RecordBatch> withPosition) throws SegmentFault {
        try (BatchReader batches = new BatchReader(storage, segment)) {
            for (RecordBatch batch = batches.next(); batch != null; batch = batches.next()) {
                withPosition.accept(batch, batches.position() - batch.sizeInBytes());
            }
        }
    }
}

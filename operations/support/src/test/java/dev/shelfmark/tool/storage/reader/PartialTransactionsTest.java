package dev.shelfmark.tool.storage.reader;

import static dev.shelfmark.tool.storage.reader.TransactionOutcomes.Outcome.ABORTED;
import static dev.shelfmark.tool.storage.reader.TransactionOutcomes.Outcome.COMMITTED;
import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

final class PartialTransactionsTest {

    private final PartialTransactions partial = new PartialTransactions();
    private long offset;

    private RecordBatch next(long producer, int sequence) {
        return MemoryRecords.withTransactionalRecords(
                        offset++, Compression.NONE, producer, (short) 0, sequence, 0, new SimpleRecord(new byte[1]))
                .batchIterator()
                .next();
    }

    @Test
    void onlyAProducersFirstTransactionAfterEachGapMayLackItsStart() {
        partial.pass(next(7, 5), COMMITTED);
        partial.passGap();
        partial.pass(next(7, 20), COMMITTED);
        partial.pass(next(7, 21), COMMITTED);
        partial.passMarker(next(7, 0));
        partial.pass(next(7, 22), COMMITTED);
        partial.passGap();
        partial.pass(next(7, 40), COMMITTED);

        assertThat(partial.withoutStart().get(7L)).containsExactly(new OffsetRange(1, 3), new OffsetRange(5, 6));
    }

    @Test
    void aTransactionThatBeginsAfterTheGapOrIsAbortedLacksNothing() {
        partial.passGap();
        partial.pass(next(7, 0), COMMITTED);
        partial.pass(next(7, 1), COMMITTED);
        partial.passMarker(next(8, 0));
        partial.pass(next(8, 9), COMMITTED);
        partial.pass(next(9, 9), ABORTED);

        assertThat(partial.withoutStart().entries()).isEmpty();
    }
}

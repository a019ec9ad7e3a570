package dev.shelfmark.tool.storage.reader;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimap;
import com.google.common.collect.MultimapBuilder;
import dev.shelfmark.tool.storage.reader.TransactionOutcomes.Outcome;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Collects the transactions of which a reader sees only a part, because a gap or the end of the tiered log cuts them. Each
 * has a range of its own, since the same producer's transactions in between may be whole.
 */
final class PartialTransactions {

    private final ListMultimap<Long, OffsetRange> withoutEnd =
            MultimapBuilder.treeKeys().arrayListValues().build();
    private final ListMultimap<Long, OffsetRange> withoutStart =
            MultimapBuilder.treeKeys().arrayListValues().build();

    /** The producers whose last range belongs to their current transaction. */
    private final Set<Long> growing = new HashSet<>();

    /** The producers that have had a batch or a marker since the last gap. */
    private final Set<Long> seenSinceGap = new HashSet<>();

    private boolean hasPassedGap;

    Multimap<Long, OffsetRange> withoutEnd() {
        return withoutEnd;
    }

    /** Nothing marks the beginning of a transaction, so some of these may be whole. */
    Multimap<Long, OffsetRange> withoutStart() {
        return withoutStart;
    }

    void passGap() {
        hasPassedGap = true;
        growing.clear();
        seenSinceGap.clear();
    }

    void passMarker(RecordBatch marker) {
        growing.remove(marker.producerId());
        seenSinceGap.add(marker.producerId());
    }

    /** Takes note of a transactional batch. */
    void pass(RecordBatch batch, Outcome outcome) {
        long producer = batch.producerId();
        // With sequence 0, the producer has written nothing before in its epoch, which a transaction cannot outlast.
        boolean mayLackStart = hasPassedGap && seenSinceGap.add(producer) && batch.baseSequence() != 0;
        if (outcome == Outcome.UNKNOWN) {
            add(batch, withoutEnd.get(producer));
        } else if (outcome == Outcome.COMMITTED && (mayLackStart || growing.contains(producer))) {
            add(batch, withoutStart.get(producer));
        }
    }

    private void add(RecordBatch batch, List<OffsetRange> ofProducer) {
        boolean isFirst = growing.add(batch.producerId()) || ofProducer.isEmpty();
        long start = isFirst
                ? batch.baseOffset()
                : ofProducer.remove(ofProducer.size() - 1).start();
        ofProducer.add(new OffsetRange(start, batch.nextOffset()));
    }
}

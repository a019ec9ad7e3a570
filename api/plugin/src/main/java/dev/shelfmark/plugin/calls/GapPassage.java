package dev.shelfmark.plugin.calls;

import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.errors.LogThrottle;
import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.plugin.broker.LocalLogs;
import dev.shelfmark.plugin.broker.LocalLogs.LogStart;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leads a consumer past a gap in the tiered log. Without a segment, Kafka answers that the offset is out of range, and
 * the consumer skips to the end of the log or starts over. Given the next segment, Kafka serves that one from its
 * beginning, and every client takes the gap for a compacted range.
 *
 * <p>A consumer never comes back for what it has passed, so we pass only a gap that the store has just confirmed, in a
 * partition that lacks no row. Thread-safe.
 */
public final class GapPassage {

    private static final Logger LOG = LoggerFactory.getLogger(GapPassage.class);

    private final SegmentCatalogue catalogue;
    private final Predicate<PartitionKey> mayLackRows;
    private final LocalLogs logs;
    private final Runnable onPassed;
    private final LogThrottle warnings = new LogThrottle(Duration.ofMinutes(10));

    public GapPassage(
            SegmentCatalogue catalogue, Predicate<PartitionKey> mayLackRows, LocalLogs logs, Runnable onPassed) {
        this.catalogue = catalogue;
        this.mayLackRows = mayLackRows;
        this.logs = logs;
        this.onPassed = onPassed;
    }

    /**
     * Returns the segment from which a consumer continues after a lookup has found nothing, or empty if the offset is
     * out of range after all.
     *
     * @throws StoreException if the gap may be only apparent
     */
    Optional<SegmentRecord> nextSegment(String topic, PartitionKey key, EpochOffset asked) {
        // We read the log before the rows. If Kafka drops local segments in between, we then err on the safe side.
        LogStart log = readLog(topic, key);
        if (asked.offset() < log.offset() || asked.offset() >= log.localOffset()) {
            return Optional.empty();
        }
        List<EpochOffset> epochs = log.lineage().from(asked.offset());
        if (epochs.isEmpty() || epochs.get(0).epoch() != asked.epoch()) {
            throw doubt(
                    key,
                    "leader-epoch-checkpoint does not have offset " + asked.offset() + " in epoch " + asked.epoch(),
                    null);
        }
        PartitionIndex index = catalogue.confirmedIndex(key);
        if (mayLackRows.test(key)) {
            throw doubt(key, "it is quarantined, or this broker has yet to check that", null);
        }
        if (isExpiring(index, log, asked)) {
            return Optional.empty();
        }
        // A segment that starts after the first local offset would take the consumer past records on the disk.
        Optional<EpochOffset> next = firstHeld(index, epochs).filter(held -> held.offset() <= log.localOffset());
        next.filter(held -> held.offset() > asked.offset())
                .ifPresent(held -> recordPass(topic, key, asked.offset(), held.offset()));
        return next.flatMap(held -> index.lookup(held.epoch(), held.offset(), Function.identity()));
    }

    private LogStart readLog(String topic, PartitionKey key) {
        try {
            return logs.logStart(topic, key);
        } catch (IOException e) {
            throw doubt(key, "Kafka's files cannot be read: " + e, e);
        }
    }

    private static StoreException doubt(PartitionKey key, String why, @Nullable IOException cause) {
        return new StoreException.Unavailable(
                "partition " + key + " has a gap that cannot be passed now, because " + why, cause);
    }

    /**
     * Whether retention is deleting the offset, although this broker's log start offset is still below it. A failed
     * upload can leave a segment in deletion inside a gap too, but retention never leaves a finished one behind.
     */
    private static boolean isExpiring(PartitionIndex index, LogStart log, EpochOffset asked) {
        boolean isBeingDeleted = false;
        for (Iterator<SegmentRecord> rows = index.list(Function.identity()); rows.hasNext(); ) {
            SegmentRecord row = rows.next();
            if (row.startOffset() > asked.offset()) {
                break;
            }
            if (row.finished() && row.endOffset() >= log.offset()) {
                return false;
            }
            LeaderEpochs epochs = row.leaderEpochs();
            isBeingDeleted |= row.state() == SegmentState.DELETE_SEGMENT_STARTED
                    && epochs.holds(epochs.position(asked.epoch()), asked.offset(), row.endOffset());
        }
        return isBeingDeleted;
    }

    /**
     * Returns the lowest offset that a finished segment holds in one of these epochs, before the next one starts. We
     * judge offsets rather than whole segments, because an unclean election at offset 250 abandons only half of the
     * segment from 200 to 299, which may be the only one with offset 200.
     */
    private static Optional<EpochOffset> firstHeld(PartitionIndex index, List<EpochOffset> epochs) {
        for (int i = 0; i < epochs.size(); i++) {
            EpochOffset start = epochs.get(i);
            long end = i + 1 < epochs.size() ? epochs.get(i + 1).offset() : Long.MAX_VALUE;
            OptionalLong held = index.firstHeld(start.epoch(), start.offset());
            if (held.isPresent() && held.getAsLong() < end) {
                return Optional.of(new EpochOffset(start.epoch(), held.getAsLong()));
            }
        }
        return Optional.empty();
    }

    private void recordPass(String topic, PartitionKey key, long from, long next) {
        onPassed.run();
        warnings.log(
                List.of(key, next),
                omitted -> LOG.warn(
                        "Cluster {}: no segment holds the offsets {} to {} of {}-{}, so a consumer's read continues"
                                + " after this gap ({} more such reads since the last line). Run 'shelfmark check'"
                                + " unless these records were given up on purpose",
                        key.clusterId(),
                        from,
                        next - 1,
                        topic,
                        key.partition(),
                        omitted));
    }
}

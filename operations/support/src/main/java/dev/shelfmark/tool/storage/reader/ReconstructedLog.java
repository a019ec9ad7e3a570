package dev.shelfmark.tool.storage.reader;

import com.google.common.collect.Iterables;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentRecord.EpochRange;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;

/**
 * Reconstructs a partition's log from its tiered segments. After an unclean leader election, some segments may hold
 * records that were later truncated from the log. To leave those out, we follow the leader epochs backwards from the
 * newest one, which gives the history as the last leader saw it.
 */
public final class ReconstructedLog {
    /**
     * The records of one leader epoch within one segment.
     *
     * @param end exclusive
     * @param previous the preceding epoch in the same segment, or -1
     */
    private record Run(int epoch, long start, long end, int previous, SegmentRecord segment) {}

    /** The offsets of the log that are read from one segment. */
    public record Slice(SegmentRecord segment, OffsetRange offsets) {}

    private final long logStart;
    private final NavigableMap<Integer, List<Run>> runs = new TreeMap<>();
    private final NavigableMap<Integer, Long> epochs = new TreeMap<>();
    private final Set<SegmentRecord> segments = new HashSet<>();
    private final List<OffsetRange> gaps = new ArrayList<>();
    private final List<Slice> slices = new ArrayList<>();

    /**
     * Reconstructs the log.
     *
     * @param rows the partition's live segments, in any order
     * @param logStart records below this offset are known to be deleted
     */
    public ReconstructedLog(Collection<SegmentRecord> rows, long logStart) {
        this(rows, logStart, epoch -> logStart, epoch -> Long.MAX_VALUE);
    }

    /** Reconstructs the log without the records that its leader does not have. */
    public ReconstructedLog(Collection<SegmentRecord> rows, LeaderLog log) {
        this(rows, log.start(), log::startOf, log::endOf);
    }

    private ReconstructedLog(
            Collection<SegmentRecord> rows, long logStart, IntToLongFunction epochStart, IntToLongFunction epochEnd) {
        this.logStart = logStart;
        rows.stream()
                .filter(row -> row.state() == SegmentState.COPY_SEGMENT_FINISHED)
                .forEach(row -> addRuns(row, epochStart, epochEnd));
        runs.values().forEach(ofEpoch -> ofEpoch.sort(Comparator.comparingLong(Run::start)));
        Optional<Run> first = Optional.ofNullable(runs.lastEntry())
                .map(newest -> newest.getValue().get(0));
        while (first.isPresent()) {
            Run run = first.get();
            epochs.put(run.epoch(), run.start());
            first = epochBefore(run);
        }
        collectSegments();
    }

    private void addRuns(SegmentRecord segment, IntToLongFunction epochStart, IntToLongFunction epochEnd) {
        int previous = -1;
        for (EpochRange range : segment.epochRanges()) {
            long start = Math.max(range.start(), epochStart.applyAsLong(range.epoch()));
            long end = Math.min(range.endExclusive(), epochEnd.applyAsLong(range.epoch()));
            if (start < end) {
                runs.computeIfAbsent(range.epoch(), epoch -> new ArrayList<>())
                        .add(new Run(range.epoch(), start, end, previous, segment));
                previous = range.epoch();
            }
        }
    }

    /**
     * Returns the first run of the preceding epoch. The preceding epoch is the one before {@code next} in the same
     * segment; failing that, an epoch that ends where {@code next} begins; failing that, the newest earlier epoch.
     */
    private Optional<Run> epochBefore(Run next) {
        List<List<Run>> earlier = runs.headMap(next.epoch(), false).descendingMap().values().stream()
                .filter(ofEpoch -> ofEpoch.get(0).start() < next.start())
                .toList();
        int named = runsOf(next.epoch()).stream().mapToInt(Run::previous).max().orElseThrow();
        return firstWith(earlier, run -> run.epoch() == named)
                .or(() -> firstWith(earlier, run -> run.end() == next.start()))
                .or(() -> firstWith(earlier, run -> true));
    }

    private static Optional<Run> firstWith(List<List<Run>> epochs, Predicate<Run> wanted) {
        return epochs.stream()
                .filter(ofEpoch -> ofEpoch.stream().anyMatch(wanted))
                .findFirst()
                .map(ofEpoch -> ofEpoch.get(0));
    }

    private List<Run> runsOf(int epoch) {
        return Objects.requireNonNull(runs.get(epoch));
    }

    private void collectSegments() {
        long covered = epochs.isEmpty() ? 0 : epochs.firstEntry().getValue();
        for (int epoch : epochs.keySet()) {
            var next = epochs.higherEntry(epoch);
            long epochEnd = next == null ? Long.MAX_VALUE : next.getValue();
            runsOf(epoch).sort(Comparator.comparingLong(Run::start).thenComparing(run -> !endsInLog(run.segment())));
            for (Run run : runsOf(epoch)) {
                if (run.start() >= epochEnd) {
                    break;
                }
                if (run.start() > covered) {
                    gaps.add(new OffsetRange(covered, run.start()));
                }
                long end = Math.min(run.end(), epochEnd);
                if (end > covered || endsInLog(run.segment())) {
                    segments.add(run.segment());
                }
                if (end > covered) {
                    addSlice(run.segment(), Math.max(covered, run.start()), end);
                    covered = end;
                }
            }
        }
    }

    /** Adds a slice, or extends the last one if the new offsets continue it in the same segment. */
    private void addSlice(SegmentRecord segment, long start, long end) {
        Slice last = Iterables.getLast(slices, null);
        if (last != null && last.segment().equals(segment) && last.offsets().end() == start) {
            slices.set(
                    slices.size() - 1,
                    new Slice(segment, new OffsetRange(last.offsets().start(), end)));
        } else {
            slices.add(new Slice(segment, new OffsetRange(start, end)));
        }
    }

    /**
     * Whether a segment's last record belongs to the log. Segments for which this is false are only used as a last
     * resort, because Kafka would continue reading into their stale records.
     */
    public boolean endsInLog(SegmentRecord segment) {
        int epoch = segment.leaderEpochs().lastEpoch();
        var next = epochs.higherEntry(epoch);
        return epochs.containsKey(epoch) && (next == null || segment.endOffset() < next.getValue());
    }

    /** Returns the first offset of each leader epoch of the log. */
    public NavigableMap<Integer, Long> epochs() {
        return epochs;
    }

    /** Returns the offset below which records are known to be deleted. */
    public long logStart() {
        return logStart;
    }

    /**
     * Returns the segments of the log. If two segments hold the same record, lookups must prefer the later segment in
     * this list.
     */
    public List<SegmentRecord> segments() {
        return segments.stream()
                .sorted(Comparator.comparing(this::endsInLog).thenComparingLong(SegmentRecord::finishedVersion))
                .toList();
    }

    /** Returns the segment that holds the last record. */
    public Optional<SegmentRecord> last() {
        return Optional.ofNullable(Iterables.getLast(slices, null)).map(Slice::segment);
    }

    /**
     * Returns the segment from which each range of the log is read, in offset order and without overlaps or stale
     * records.
     */
    public List<Slice> slices() {
        return slices;
    }

    /** Returns the offsets within the log that are not in any segment. */
    public List<OffsetRange> gaps() {
        return gaps;
    }
}

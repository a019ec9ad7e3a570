package dev.shelfmark.tool.check.snapshot;

import com.google.common.base.Suppliers;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.log.RecordSet;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The segments of a partition that consumers can read once the partition is repaired. Immutable. */
public final class SegmentCoverage {

    public static final SegmentCoverage EMPTY = new SegmentCoverage(List.of(), List.of());

    private final List<SegmentRecord> readable;
    private final List<SegmentRecord> intact;

    /** Computed lazily, because most partitions never need it. */
    private final Supplier<Set<UUID>> ids;

    /**
     * @param readable the segments that a lookup can return
     * @param intact the readable segments whose objects have no known fault
     */
    public SegmentCoverage(List<SegmentRecord> readable, List<SegmentRecord> intact) {
        List<SegmentRecord> sorted = new ArrayList<>(readable);
        sorted.sort(Comparator.comparingLong(SegmentRecord::startOffset));
        this.readable = Collections.unmodifiableList(sorted);
        this.intact = List.copyOf(intact);
        this.ids = Suppliers.memoize(
                () -> sorted.stream().map(SegmentRecord::segmentId).collect(Collectors.toSet()));
    }

    /** Returns a copy that also includes these segments, which are assumed to be intact. */
    public SegmentCoverage with(List<SegmentRecord> rebuilt) {
        return new SegmentCoverage(
                Stream.concat(readable.stream(), rebuilt.stream()).toList(),
                Stream.concat(intact.stream(), rebuilt.stream()).toList());
    }

    /** The readable segments, by start offset. */
    public List<SegmentRecord> segments() {
        return readable;
    }

    /** Whether nothing is known to be wrong with the objects of any readable segment. */
    public boolean isIntact() {
        return intact.size() == readable.size();
    }

    public boolean contains(UUID segmentId) {
        return ids.get().contains(segmentId);
    }

    /**
     * Returns a new set with the records of the intact segments. A segment counts as a duplicate only if all its
     * records are in this set.
     */
    public RecordSet intactRecords() {
        RecordSet records = new RecordSet();
        intact.forEach(records::add);
        return records;
    }
}

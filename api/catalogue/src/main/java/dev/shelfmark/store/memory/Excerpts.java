package dev.shelfmark.store.memory;

import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.Excerpt;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Selects the segments of an {@link Excerpt} from all of a partition's segments. */
final class Excerpts {

    private Excerpts() {}

    static Excerpt of(Excerpt.Request request, PartitionSummary summary, Collection<SegmentRecord> all) {
        List<Long> starts = all.stream()
                .filter(SegmentRecord::finished)
                .map(SegmentRecord::startOffset)
                .toList();
        long after = starts.stream()
                .filter(start -> start > request.upTo())
                .sorted()
                .limit(Excerpt.MARGIN)
                .reduce(request.upTo(), Math::max);
        long before = starts.stream()
                .filter(start -> start < request.from())
                .sorted(Comparator.reverseOrder())
                .limit(Excerpt.MARGIN)
                .reduce(Math::min)
                .orElse(-1L);
        Set<SegmentRecord> segments = new LinkedHashSet<>();
        for (SegmentRecord segment : all) {
            boolean isIncluded = segment.finished()
                    ? segment.startOffset() <= after
                    : segment.state().live();
            if (isIncluded || segment.startOffset() >= before) {
                segments.add(segment);
            }
        }
        all.stream()
                .filter(segment -> !segment.state().live() && segment.startOffset() <= after)
                .sorted(Comparator.comparingLong(SegmentRecord::startOffset).reversed())
                .limit(Excerpt.MARGIN)
                .forEach(segments::add);
        all.stream()
                .sorted(Comparator.comparingLong(SegmentRecord::version).reversed())
                .limit(Excerpt.MARGIN)
                .forEach(segments::add);
        return new Excerpt(summary, List.copyOf(segments), after, before);
    }
}

package dev.shelfmark.tool;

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
        // Each end reaches a margin of finished segments further into the log than the request does.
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
        // Both ends show how uploads and deletions progress, and an unfinished one may be stuck anywhere in between.
        for (SegmentRecord segment : all) {
            boolean isIncluded = segment.finished()
                    ? segment.startOffset() <= after
                    : segment.state().live();
            if (isIncluded || segment.startOffset() >= before) {
                segments.add(segment);
            }
        }
        // The segments that have expired last show how far retention has got.
        all.stream()
                .filter(segment -> !segment.state().live() && segment.startOffset() <= after)
                .sorted(Comparator.comparingLong(SegmentRecord::startOffset).reversed())
                .limit(Excerpt.MARGIN)
                .forEach(segments::add);
        // The latest changes show when anything last happened, wherever in the log that was.
        all.stream()
                .sorted(Comparator.comparingLong(SegmentRecord::version).reversed())
                .limit(Excerpt.MARGIN)
                .forEach(segments::add);
        return new Excerpt(summary, List.copyOf(segments), after, before);
    }
}

package dev.shelfmark.tool.migrate;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.tool.support.cluster.Coverage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicIdPartition;

/**
 * The offsets that {@code --accept-missing-offsets} gives up. The operator can only have meant those that a run finds at
 * its first look, so the number does not cover a later loss, even if a restart has removed the first gap by then.
 */
final class AcceptedLoss {
    private final long limit;
    private final Map<TopicIdPartition, RangeSet<Long>> accepted = new HashMap<>();
    private boolean hasLooked;

    AcceptedLoss(long limit) {
        this.limit = limit;
    }

    /** Takes note of a look for missing offsets, which may have found none. */
    void found(List<Coverage.Gap> gaps) {
        if (!hasLooked && MissingOffsets.count(gaps) <= limit) {
            gaps.forEach(gap -> accepted.computeIfAbsent(gap.partition(), unused -> TreeRangeSet.create())
                    .add(offsets(gap)));
        }
        hasLooked = true;
    }

    boolean covers(Coverage.Gap gap) {
        RangeSet<Long> offsets = accepted.get(gap.partition());
        return offsets != null && offsets.encloses(offsets(gap));
    }

    private static Range<Long> offsets(Coverage.Gap gap) {
        return Range.closedOpen(gap.start(), gap.end() + 1);
    }
}

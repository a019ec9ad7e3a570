package dev.shelfmark.tool.migrate.run;

import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.tool.support.log.Gap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicIdPartition;

/**
 * The offsets whose loss the operator has accepted with {@code --accept-missing-offsets N}. These are the offsets that
 * the run's first search finds missing, provided that there are at most N. Offsets that go missing later are never
 * accepted, even if the total is still at most N because a broker's restart has removed an earlier gap.
 */
public final class AcceptedOffsets {
    private final long limit;
    private final Map<TopicIdPartition, RangeSet<Long>> accepted = new HashMap<>();
    private List<Gap> gaps = List.of();
    private long count;
    private boolean hasLooked;

    AcceptedOffsets(long limit) {
        this.limit = limit;
    }

    /**
     * Records the result of a search for missing offsets, which may have found none.
     *
     * @param losses those of the gaps that need to be accepted, because the catalogue has no record that they were given up
     */
    public void found(List<Gap> gaps, List<Gap> losses) {
        if (hasLooked) {
            return;
        }
        hasLooked = true;
        this.gaps = gaps;
        if (Gap.count(losses) <= limit) {
            count = Gap.count(losses);
            losses.forEach(gap -> accepted.computeIfAbsent(gap.partition(), unused -> TreeRangeSet.create())
                    .add(gap.offsets()));
        }
    }

    /** Returns how many offsets the option has accepted. */
    public long count() {
        return count;
    }

    /** Returns all gaps that the first search has found. Consumer groups need care at each, whether it is accepted or not. */
    public List<Gap> gaps() {
        return gaps;
    }

    public boolean covers(Gap gap) {
        RangeSet<Long> offsets = accepted.get(gap.partition());
        return offsets != null && offsets.encloses(gap.offsets());
    }
}

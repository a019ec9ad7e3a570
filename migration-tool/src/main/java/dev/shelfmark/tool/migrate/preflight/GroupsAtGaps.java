package dev.shelfmark.tool.migrate.preflight;

import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.support.groups.GroupGuard;
import dev.shelfmark.tool.support.groups.LostRange;
import dev.shelfmark.tool.support.groups.SkipOption;
import dev.shelfmark.tool.support.log.CatalogueGaps;
import dev.shelfmark.tool.support.log.Gap;
import java.util.List;

/**
 * Protects the consumer groups from missing offsets whose loss the operator has accepted, unless the plugin will take
 * them past the gap. A restart elects new leaders, which may move the log start offset past the other gaps, so the
 * groups must have passed those before the first restart.
 */
public final class GroupsAtGaps {

    private GroupsAtGaps() {}

    /**
     * Fails if a group could skip intact records.
     *
     * @param restartsFollow whether to move the stopped groups, instead of only listing them
     */
    public static void protect(Migration run, SkipOption option, boolean restartsFollow) {
        List<Gap> unpassed =
                run.acceptedLoss().gaps().stream().filter(gap -> !gap.isInner()).toList();
        if (unpassed.size() < run.acceptedLoss().gaps().size()) {
            run.progress()
                    .warning("consumers get past a gap between two segments only after the cutover. Until then, a"
                            + " consumer that reaches such a gap may skip to the end of the log");
        }
        List<LostRange> ranges = CatalogueGaps.lostRanges(unpassed, run.kafka());
        GroupGuard guard = new GroupGuard(run.kafka().groups(), option, run.progress());
        if (restartsFollow) {
            guard.clear(ranges);
        } else {
            guard.check(ranges);
        }
    }
}

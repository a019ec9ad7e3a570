package dev.shelfmark.tool.setup;

import dev.shelfmark.tool.support.groups.GroupGuard;
import dev.shelfmark.tool.support.groups.LostRange;
import java.util.List;

/** Takes the consumer groups past the tiered records that {@code init --accept-data-loss} gives up. */
final class UnreadRecords {

    private final GroupGuard groups;
    private final List<LostRange> ranges;
    private final boolean isPaused;

    /**
     * @param isPaused whether the brokers run the plugin, which serves no tiered record of an unregistered cluster
     */
    UnreadRecords(GroupGuard groups, List<LostRange> ranges, boolean isPaused) {
        this.groups = groups;
        this.ranges = ranges;
        this.isPaused = isPaused;
    }

    /** Changes nothing. Kafka's own manager may still serve the records, so a group must then read them, even if it is stopped. */
    void requireNoSkips() {
        groups.check(ranges.stream()
                .map(range -> isPaused ? range.whilePaused() : range.asReadable())
                .toList());
    }

    /** Moves the stopped groups, and fails if one turns out to be running. */
    GroupGuard.Recheck moveGroups() {
        return groups.clear(ranges);
    }
}

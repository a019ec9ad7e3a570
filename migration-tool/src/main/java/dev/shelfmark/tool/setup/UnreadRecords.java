package dev.shelfmark.tool.setup;

import dev.shelfmark.tool.support.groups.GroupGuard;
import dev.shelfmark.tool.support.groups.Loss;
import java.util.List;

/**
 * Takes the consumer groups past the tiered records that {@code init --accept-data-loss} gives up.
 *
 * @param isPaused whether the brokers run the plugin, which serves no tiered record of an unregistered cluster
 */
record UnreadRecords(GroupGuard groups, List<Loss> losses, boolean isPaused) {

    /** Changes nothing. Kafka's own manager may still serve the records, so a group must then read them, even if it is stopped. */
    void requireNoSkips() {
        if (isPaused) {
            groups.requireNoSkipsWhilePaused(losses);
        } else {
            groups.requirePassed(losses.stream()
                    .map(loss -> Loss.ofReadableRecords(loss.partition(), loss.logStart(), loss.end()))
                    .toList());
        }
    }

    /** Moves the stopped groups, and fails if one turns out to be running. */
    void moveGroups() {
        groups.moveStoppedGroups(losses);
        groups.requirePassed(losses);
    }

    /** Returns whether every group is still past the records. */
    boolean lookAgain() {
        return groups.lookAgain(losses);
    }
}

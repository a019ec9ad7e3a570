package dev.shelfmark.tool.migrate.preflight;

import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.support.cluster.Coverage;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.groups.GroupGuard;
import dev.shelfmark.tool.support.groups.Loss;
import dev.shelfmark.tool.support.groups.SkipOption;
import java.util.List;

/**
 * Protects the consumer groups from missing offsets whose loss the operator has accepted. A restart elects new leaders,
 * which move the log start offset past such offsets, so the groups must have passed them before the first restart.
 */
public final class GroupsAtGaps {

    private GroupsAtGaps() {}

    /**
     * Fails if a group could skip intact records.
     *
     * @param restartsFollow whether to move the stopped groups, instead of only listing them
     */
    public static void protect(Migration run, SkipOption option, boolean restartsFollow) {
        List<Loss> losses = Coverage.losses(run.acceptedLoss.gaps(), run.kafka);
        if (losses.isEmpty()) {
            return;
        }
        GroupGuard guard = new GroupGuard(run.kafka.groups(), option, run.progress);
        if (restartsFollow) {
            // The restarts give the offsets up, so this command has no change of its own to make.
            if (!guard.giveUp(losses, () -> {})) {
                throw CommandException.refused("do not restart any broker while these groups could skip records");
            }
        } else {
            guard.requireNoSkips(losses);
        }
    }
}

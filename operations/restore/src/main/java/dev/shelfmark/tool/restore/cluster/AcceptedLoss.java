package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;

/** How much data loss the operator has agreed to accept in a restored cluster. Each level includes the one before. */
enum AcceptedLoss {
    /** Only the records after the last tiered segment, which no restore can bring back. */
    NONE,
    /**
     * Also records that are missing before the first segment, although neither the catalogue nor the saved retention
     * explains why ({@code --accept-later-start}).
     */
    LATER_START,
    /** Also records that are missing between segments ({@code --accept-gaps}). */
    GAPS;

    /**
     * Checks that this level covers everything that a proposal would lose.
     *
     * @throws CommandException if the proposal loses more than the operator accepts
     */
    void requireCovers(Proposal proposal) {
        if (this != GAPS && !proposal.gaps().isEmpty()) {
            throw CommandException.refused("no segment holds " + Formats.some(proposal.gaps())
                    + ". Check that the bucket is complete. Otherwise add --accept-gaps, and before you start the clients,"
                    + " set auto.offset.reset=none in each group that has not passed the gap"
                    + " (docs/guides/repair.md#move-consumers-past-a-gap)");
        }
        if (this == NONE && !proposal.missingStarts().isEmpty()) {
            throw CommandException.refused("no segment holds " + Formats.some(proposal.missingStarts())
                    + ", and the saved retention does not explain their absence. If their objects are archived or missing, restore them and run 'shelfmark repair' with the bucket."
                    + " If they were deleted on purpose, add --accept-later-start");
        }
    }
}

package dev.shelfmark.tool.restore;

import dev.shelfmark.tool.support.failure.CommandException;

/** Which missing offsets the operator accepts in a restored cluster. */
enum AcceptedLoss {
    /** Only the offsets after the last tiered segment. */
    NONE,
    /** Also records before the first segment, although neither rows nor the saved retention explain them. */
    LATER_START,
    /** Also the offsets between segments. */
    GAPS;

    /**
     * Checks a proposal.
     *
     * @throws CommandException if the proposal loses more than the operator accepts
     */
    void requireCovers(Proposal proposal) {
        if (this != GAPS && !proposal.gaps().isEmpty()) {
            throw CommandException.refused("no segment holds " + Planner.listSome(proposal.gaps())
                    + ". Check that the bucket is complete, or add --accept-gaps");
        }
        if (this == NONE && !proposal.missingStarts().isEmpty()) {
            throw CommandException.refused("no segment holds " + Planner.listSome(proposal.missingStarts())
                    + ", and the saved retention does not explain their absence. If their objects are archived or missing, restore them and run 'shelfmark repair' with the bucket."
                    + " If they were deleted on purpose since the backup, add --accept-later-start");
        }
    }
}

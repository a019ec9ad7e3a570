package dev.shelfmark.tool.repair;

import dev.shelfmark.tool.support.failure.ExitCode;

/** A way to repair a cluster's catalogue. {@link RepairPlanner} chooses one. */
interface Repair {

    /** Prints what {@link #apply} would do, and changes nothing. */
    ExitCode preview();

    /** Changes the rows. It is safe to call this again after a failure. */
    ExitCode apply();
}

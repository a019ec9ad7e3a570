package dev.shelfmark.tool.repair;

import dev.shelfmark.tool.check.run.CheckScope;
import dev.shelfmark.tool.support.failure.ExitCode;
import java.util.List;

/** A way to repair a cluster's catalogue. {@link RepairPlanner} chooses one. */
interface Repair {

    /** Returns the partitions that the repair covers, each in the mode in which it is repaired. */
    List<CheckScope> scopes();

    /** Prints what {@link #apply} would do, and changes nothing. */
    ExitCode preview();

    /** Changes the rows. It is safe to call this again after a failure. */
    ExitCode apply();
}

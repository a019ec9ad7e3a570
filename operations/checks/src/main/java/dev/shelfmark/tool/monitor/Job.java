package dev.shelfmark.tool.monitor;

/** Work that the monitor repeats on a thread of its own. */
interface Job {

    /** Does the next piece of work if its time has come, and returns whether it has. An outage is logged, not thrown. */
    boolean runIfDue();
}

package dev.shelfmark.tool.backup;

import java.util.ArrayList;
import java.util.List;

/** Collects what a new backup lacks. Each omission is a sentence without its full stop. */
final class Shortfalls {
    final List<String> omissions = new ArrayList<>();
    boolean failsTheRun;

    /** Adds something that the cluster may well have, so that an earlier backup may be the better one. */
    void add(String omission) {
        omissions.add(omission);
        failsTheRun = true;
    }

    /** Adds something that is gone, or that the earlier backups lack too. */
    void tolerate(String omission) {
        omissions.add(omission);
    }
}

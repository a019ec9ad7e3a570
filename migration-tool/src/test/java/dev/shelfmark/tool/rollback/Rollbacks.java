package dev.shelfmark.tool.rollback;

import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.support.groups.SkipOption;
import java.util.Map;
import java.util.Optional;

/** Lets tests run the steps of a rollback without the command. */
public final class Rollbacks {

    private Rollbacks() {}

    /** Returns a rollback that has written no cutover marker, and has no bucket. */
    public static Rollback of(Migration run) {
        return new Rollback(run, Map.of(), new LossCheck(run, Optional.empty(), false, new SkipOption()));
    }
}

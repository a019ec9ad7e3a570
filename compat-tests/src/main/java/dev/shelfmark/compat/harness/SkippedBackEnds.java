package dev.shelfmark.compat.harness;

import dev.shelfmark.servers.BuildConsole;
import java.util.List;
import org.junit.jupiter.api.Assumptions;

/** Implements {@code -Dcompat.skip=postgres,dynamodb}, the only way to skip a back end. */
public final class SkippedBackEnds {

    private static final String PROPERTY = "compat.skip";

    private SkippedBackEnds() {}

    /** If the back end is to be skipped, prints a warning and aborts the test. */
    public static void abortIfNamed(String backEnd) {
        if (List.of(System.getProperty(PROPERTY, "").split(",", -1)).contains(backEnd)) {
            String loud = "NOT TESTED: '" + backEnd + "', because of -D" + PROPERTY;
            BuildConsole.warn(loud);
            Assumptions.abort(loud);
        }
    }
}

package dev.shelfmark.compat;

import dev.shelfmark.servers.BuildConsole;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Assumptions;

/** The programs that some tests need on the PATH. */
public final class Programs {

    private Programs() {}

    /**
     * Aborts the test with a warning if a program is missing. CI must have it.
     *
     * @param subject what the test would have covered
     */
    public static void abortIfMissing(String program, String subject) {
        boolean there = Arrays.stream(System.getenv("PATH").split(File.pathSeparator, -1))
                .anyMatch(folder -> Files.isExecutable(Path.of(folder, program)));
        if (!there && System.getenv("CI") == null) {
            String loud = "NOT TESTED: " + subject + ", because '" + program + "' is not on the PATH";
            BuildConsole.warn(loud);
            Assumptions.abort(loud);
        }
    }
}

package dev.shelfmark.servers;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/** Writes to the console of the build. {@link System#err} cannot, because the build sends it to a file. */
public final class BuildConsole {

    private static final PrintStream CONSOLE =
            new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8);

    private BuildConsole() {}

    /** Prints a line that stands out, for example that something was not tested. */
    public static void warn(String message) {
        CONSOLE.println("**** " + message + " ****");
    }
}

package dev.shelfmark.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs other programs. */
public final class Program {

    private static final int LIMIT_SECONDS = 180;

    private Program() {}

    /** Starts a program and appends its output to a file. */
    public static Process start(Path output, List<String> command) {
        try {
            return new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()))
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + command.get(0), e);
        }
    }

    /** Runs a program and waits for it. It must succeed within three minutes. */
    public static void run(Path output, List<String> command) {
        if (exitCode(start(output, command)) != 0) {
            try {
                throw new IllegalStateException(command.get(0) + " failed:\n" + Files.readString(output));
            } catch (IOException e) {
                throw new UncheckedIOException("cannot read " + output, e);
            }
        }
    }

    static int exitCode(Process process) {
        try {
            if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new IllegalStateException("a program took more than " + LIMIT_SECONDS + " s");
            }
            return process.exitValue();
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while a program runs", e);
        }
    }
}

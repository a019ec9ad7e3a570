package dev.shelfmark.compat.broker;

import dev.shelfmark.servers.Program;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A child process that writes its output to a file. */
final class ChildProcess {

    private static final Duration KILL_LIMIT = Duration.ofSeconds(20);
    private static final File NOTHING = new File("/dev/null");

    private final String name;
    private final Process process;

    private ChildProcess(String name, Process process) {
        this.name = name;
        this.process = process;
    }

    /**
     * Starts a process.
     *
     * @param tied whether its standard input is a pipe that closes when this JVM exits
     */
    static ChildProcess start(String name, List<String> command, Path log, boolean tied) {
        return start(name, command, log, tied, Path.of("").toAbsolutePath());
    }

    /** Starts a process in a working directory. */
    static ChildProcess start(String name, List<String> command, Path log, boolean tied, Path directory) {
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        if (!tied) {
            builder.redirectInput(NOTHING);
        }
        try {
            return new ChildProcess(name, builder.start());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + name + " (" + command.get(0) + ")", e);
        }
    }

    boolean alive() {
        return process.isAlive();
    }

    long pid() {
        return process.pid();
    }

    /** Waits for the process and returns its exit code. */
    int awaitExit(Duration limit) {
        if (!exited(limit)) {
            kill();
            throw new IllegalStateException(name + " did not end within " + limit + "; it is killed");
        }
        return process.exitValue();
    }

    /** Sends SIGTERM, then SIGKILL after the limit. Returns whether SIGTERM was enough. */
    boolean terminate(Duration limit) {
        // Not Process.destroy(): that also closes the pipe to the process, and its OrphanGuard halts it at once.
        boolean unused = process.toHandle().destroy();
        boolean ended = exited(limit);
        if (!ended) {
            kill();
        }
        return ended;
    }

    /** SIGKILL. */
    void kill() {
        process.destroyForcibly();
        if (!exited(KILL_LIMIT)) {
            throw new IllegalStateException(name + " (process " + pid() + ") survives SIGKILL");
        }
    }

    /** Sends a signal, such as {@code STOP}. */
    void signal(String signal) {
        Program.run(NOTHING.toPath(), List.of("kill", "-" + signal, Long.toString(pid())));
    }

    private boolean exited(Duration limit) {
        try {
            return process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for " + name, e);
        }
    }

    /** The last lines of a log file. */
    static String tail(Path log, int lines) {
        List<String> all = Files.exists(log) ? FileTrees.read(log).lines().toList() : List.of();
        return String.join("\n", all.subList(Math.max(0, all.size() - lines), all.size()));
    }
}

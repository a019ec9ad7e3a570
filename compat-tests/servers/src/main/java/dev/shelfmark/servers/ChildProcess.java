package dev.shelfmark.servers;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A child process that writes its output to a file. */
public final class ChildProcess {

    /** The log of a process whose output nobody needs. */
    public static final Path NO_LOG = Path.of("/dev/null");

    private static final Duration RUN_LIMIT = Duration.ofMinutes(3);
    private static final Duration KILL_LIMIT = Duration.ofSeconds(20);

    private final String name;
    private final Path log;
    private final Process process;

    /** Starts a process. Its standard input is a pipe that closes when this JVM exits. */
    public ChildProcess(String name, ProcessBuilder builder, Path log) {
        this.name = name;
        this.log = log;
        try {
            this.process = builder.redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + name, e);
        }
    }

    /**
     * Starts a command.
     *
     * @param tied whether the process is killed when this JVM ends, even if it ends by SIGKILL
     */
    public static ChildProcess start(String name, List<String> command, Path log, boolean tied) {
        // The shell leaves a watcher that waits for the pipe to close, then becomes the command and keeps its id.
        String watch = "exec 3<&0; (read -r _ <&3; kill -KILL $$) 2>/dev/null & exec \"$@\"";
        List<String> line = new ArrayList<>(tied ? List.of("sh", "-c", watch, name) : List.of());
        line.addAll(command);
        return new ChildProcess(name, new ProcessBuilder(line), log);
    }

    /** Runs a command, which must succeed within three minutes. */
    public static void run(Path log, List<String> command) {
        ChildProcess child = start(command.get(0), command, log, false);
        if (child.awaitExit(RUN_LIMIT) != 0) {
            throw new IllegalStateException(child + " failed:\n" + child.output());
        }
    }

    /** The content of the log. Its last character may be incomplete. */
    public String output() {
        return outputAfter(0);
    }

    /** The content of the log without its first bytes. */
    public String outputAfter(long bytes) {
        try (InputStream in = Files.newInputStream(log)) {
            in.skipNBytes(bytes);
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + log, e);
        }
    }

    /** Returns whether the process has not ended. */
    public boolean alive() {
        return process.isAlive();
    }

    /** Returns the operating system's id of the process. */
    public long pid() {
        return process.pid();
    }

    /** Waits for the process and returns its exit code. */
    public int awaitExit(Duration limit) {
        if (!exited(limit)) {
            kill();
            throw new IllegalStateException(name + " did not end within " + limit + "; it is killed");
        }
        return process.exitValue();
    }

    /** Sends SIGTERM, then SIGKILL after the limit. Returns whether SIGTERM was enough. */
    public boolean terminate(Duration limit) {
        // Not Process.destroy(): that also closes the pipe to the process, which kills a tied one at once.
        boolean unused = process.toHandle().destroy();
        boolean ended = exited(limit);
        if (!ended) {
            kill();
        }
        return ended;
    }

    /** SIGKILL. */
    public void kill() {
        process.destroyForcibly();
        if (!exited(KILL_LIMIT)) {
            throw new IllegalStateException(name + " (process " + pid() + ") survives SIGKILL");
        }
    }

    /** Sends a signal, such as {@code STOP}. */
    public void signal(String signal) {
        // Every shell has kill built in, whereas minimal systems lack the program.
        run(NO_LOG, List.of("sh", "-c", "kill -s $0 $1", signal, Long.toString(pid())));
    }

    private boolean exited(Duration limit) {
        try {
            return process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for " + name, e);
        }
    }

    @Override
    public String toString() {
        return name;
    }
}

package dev.shelfmark.tool.support.console;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.threads.DaemonThreads;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Reader;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Reads an operator's answers from the terminal. */
public final class Keyboard {

    private final BufferedReader in;

    /** Creates a keyboard that reads lines from a terminal. */
    public Keyboard(Reader in) {
        this.in = new BufferedReader(in);
    }

    /** Returns the next line; empty if the input ends, the time is up, or the command is stopped. */
    public Optional<String> readLine(Duration limit, BooleanSupplier stopped) {
        CompletableFuture<Optional<String>> line = new CompletableFuture<>();
        // Use a daemon thread, because a read from a terminal cannot be interrupted.
        new DaemonThreads("shelfmark-keyboard")
                .newThread(() -> line.complete(read()))
                .start();
        Deadline.in(limit).await(() -> line.isDone() || stopped.getAsBoolean());
        return line.getNow(Optional.empty());
    }

    private Optional<String> read() {
        try {
            return Optional.ofNullable(in.readLine());
        } catch (IOException terminalGone) {
            return Optional.empty();
        }
    }
}

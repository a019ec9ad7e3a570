package dev.shelfmark.tool.monitor;

import com.google.common.base.Throwables;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.failure.Secrets;
import java.io.PrintWriter;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;

/** The monitor's log, which has the details that metrics cannot carry. It says each thing once. Thread-safe. */
final class Log implements Messages {

    private final PrintWriter err;
    private final ToolContext context;
    private final Secrets secrets;
    private final Set<String> notes = new HashSet<>();
    private Set<Tally.Key> open = Set.of();

    Log(PrintWriter err, ToolContext context) {
        this.err = err;
        this.context = context;
        this.secrets = Secrets.inEnvironment(context.environment());
    }

    @Override
    public synchronized void line(String text) {
        err.println(
                Formats.time(context.now()) + " " + secrets.hide(text).strip().replaceAll("\\s*\\R\\s*", " "));
        err.flush();
    }

    @Override
    public synchronized void note(String text) {
        if (notes.add(text)) {
            Messages.super.note(text);
        }
    }

    /** Reports that a job could not do its work, unless that is only because the command is stopping. */
    void failure(String work, RuntimeException failure) {
        if (context.stopped().getAsBoolean() || Thread.currentThread().isInterrupted()) {
            return;
        }
        boolean isBug = !(failure instanceof CommandException) && ExitCode.of(failure) == ExitCode.INTERNAL;
        warning(work + " failed: "
                + (isBug ? "internal error: " + Throwables.getStackTraceAsString(failure) : failure.getMessage()));
    }

    /** Reports the findings that have begun or ended since the last call. */
    synchronized void changes(Supplier<Tally> current) {
        Tally findings = current.get();
        findings.entries().forEach((key, entry) -> {
            if (!open.contains(key)) {
                line("found " + describe(key) + ": " + entry.example());
            }
        });
        open.stream()
                .filter(key -> !findings.entries().containsKey(key))
                .forEach(key -> line("ended: " + describe(key)));
        open = Set.copyOf(findings.entries().keySet());
    }

    private static String describe(Tally.Key key) {
        return key.kind() + " in " + (key.topic().isEmpty() ? "cluster " + key.cluster() : key.topic());
    }
}

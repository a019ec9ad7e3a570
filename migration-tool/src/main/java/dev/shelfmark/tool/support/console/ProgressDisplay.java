package dev.shelfmark.tool.support.console;

import java.io.PrintWriter;
import java.util.Locale;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Shows a command's progress on a terminal, where it is redrawn in place. A log, such as that of a Kubernetes Job, gets the
 * messages, and the bar as a new line every 30 seconds.
 */
public final class ProgressDisplay implements Messages {

    private static final int WIDTH = 30;
    private static final int WIDTH_OF_FIGURES = 70;
    private static final double NANOS = 1e9;
    private static final long REDRAWN_NANOS = 200_000_000;
    private static final long LOGGED_NANOS = 30_000_000_000L;

    private final PrintWriter err;
    private final boolean terminal;
    private final LongSupplier nanoTime;
    private long total;
    private long done;
    private long startedAt;
    private long shownAt;
    private boolean drawn;

    public ProgressDisplay(PrintWriter err, boolean terminal, LongSupplier nanoTime) {
        this.err = err;
        this.terminal = terminal;
        this.nanoTime = nanoTime;
        this.startedAt = nanoTime.getAsLong();
        this.shownAt = startedAt;
    }

    /** Begins a bar for this many records. */
    public void startBar(long records) {
        startBar(records, "reading " + Formats.count(records, "record"));
    }

    /** Begins a bar for this many records, below a line of the caller's. */
    public void startBar(long records, String announcement) {
        total = records;
        done = 0;
        startedAt = nanoTime.getAsLong();
        shownAt = startedAt;
        line(announcement);
    }

    /** Counts records that were processed. */
    public void advance(long records) {
        done += records;
        if (isRedrawDue() || (terminal && done == total)) {
            show(bar());
        } else if (!terminal && nanoTime.getAsLong() - shownAt >= LOGGED_NANOS) {
            shownAt = nanoTime.getAsLong();
            line(bar());
        }
    }

    private String bar() {
        double seconds = Math.max(1e-3, (nanoTime.getAsLong() - startedAt) / NANOS);
        double share = total == 0 ? 1 : (double) done / total;
        double rate = done / seconds;
        int cells = Math.max(WIDTH / 3, Math.min(WIDTH, Terminal.widthOf(err) - WIDTH_OF_FIGURES));
        int filled = (int) (share * cells);
        String left = done == 0 ? "?" : Formats.duration(1_000 * (long) Math.ceil((total - done) / rate));
        return String.format(
                Locale.ROOT,
                "[%s%s] %3.0f %%  %s of %s records  %s/s  %s left",
                "#".repeat(filled),
                "-".repeat(cells - filled),
                share * 100,
                Formats.count(done),
                Formats.count(total),
                Formats.count((long) rate),
                left);
    }

    /** Shows the progress of work of unknown length. Evaluates the text only when it is time to print. */
    public void showStatus(Supplier<String> text) {
        if (isRedrawDue()) {
            show(text.get());
        }
    }

    private boolean isRedrawDue() {
        return terminal && nanoTime.getAsLong() - shownAt >= REDRAWN_NANOS;
    }

    private void show(String text) {
        shownAt = nanoTime.getAsLong();
        // A line that the terminal wraps could not be drawn over.
        String line = EscapingWriter.oneLine(text);
        err.print("\r" + line.substring(0, Math.min(line.length(), Terminal.widthOf(err) - 1)) + "\u001b[K");
        err.flush();
        drawn = true;
    }

    /** Prints a message on a line of its own, below the progress bar. */
    @Override
    public void line(String text) {
        end();
        new MessageWriter(err).println(text);
    }

    /** Prints an indented message. Unlike an indented {@link #line}, it is wrapped to fit a terminal. */
    public void paragraph(String indent, String text) {
        end();
        new MessageWriter(err).paragraph(indent, text);
    }

    /** Ends the line of the progress bar, if one is drawn. */
    public void end() {
        if (drawn) {
            err.println();
            drawn = false;
        }
    }
}

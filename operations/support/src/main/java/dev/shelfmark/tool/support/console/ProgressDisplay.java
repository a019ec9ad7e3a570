package dev.shelfmark.tool.support.console;

import java.io.PrintWriter;
import java.util.Locale;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Shows a command's progress. On a terminal, the progress bar is redrawn in place. In a log, such as that of a
 * Kubernetes Job, it is printed as a new line every 30 seconds.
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

    /** Prints an announcement, and begins a bar for this many records below it. */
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

    /**
     * Shows a status line for work of unknown length, on a terminal only. The text is not computed until a redraw is
     * due.
     */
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
        // Truncate the line, because we could not overwrite it if the terminal wrapped it.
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

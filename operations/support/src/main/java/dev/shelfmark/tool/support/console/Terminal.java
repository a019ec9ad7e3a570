package dev.shelfmark.tool.support.console;

import java.io.PrintWriter;
import java.io.Writer;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * An output stream that a person is watching, with its width and whether it supports colours. Any other stream may be
 * read by a program, so its output has no colours, and does not depend on the terminal's width.
 */
public final class Terminal extends PrintWriter {

    /** A severity at the beginning of a message or of a line of text, or in a table's cell. */
    private static final Pattern SEVERITY =
            Pattern.compile("(?<=^|  |^shelfmark: |severity: )(loss|error|warning)(?=:|  |$)");

    private final int width;
    private final boolean colours;

    /** Creates a terminal that is {@code width} characters wide. */
    public Terminal(Writer stream, int width, boolean colours) {
        super(stream, true);
        this.width = width;
        this.colours = colours;
    }

    /** Asks picocli about the terminal of this process, as it does for the help. Picocli respects {@code NO_COLOR}. */
    public static Terminal detect(Writer stream) {
        return new Terminal(stream, new UsageMessageSpec().autoWidth(true).width(), Ansi.AUTO.enabled());
    }

    /** Returns a terminal with the same width and colours, for another output stream. */
    public Terminal alike(Writer stream) {
        return new Terminal(stream, width, colours);
    }

    private static Optional<Terminal> behind(PrintWriter out) {
        if (out instanceof EscapingWriter escaping) {
            return behind(escaping.target());
        }
        return out instanceof Terminal terminal ? Optional.of(terminal) : Optional.empty();
    }

    /** Returns how many characters fit on a line of a stream, which is unlimited unless the stream is a terminal. */
    static int widthOf(PrintWriter out) {
        return behind(out).map(terminal -> terminal.width).orElse(Integer.MAX_VALUE);
    }

    /** Prints a human-readable line. If the stream supports colours, the first severity in the line is coloured. */
    static void show(PrintWriter out, String line) {
        behind(out)
                .filter(terminal -> terminal.colours)
                .ifPresentOrElse(
                        terminal -> terminal.println(coloured(EscapingWriter.keepingLayout(line))),
                        () -> out.println(line));
    }

    /** Like {@link #show}, but leaves flushing to the caller, because a system call for each row slows a long table down. */
    static void showRow(PrintWriter out, String line) {
        if (behind(out).isPresent()) {
            show(out, line);
        } else {
            out.write(line + System.lineSeparator());
        }
    }

    /** Only the severity is passed to picocli as markup, because the rest of the line may contain untrusted names. */
    private static String coloured(String line) {
        return SEVERITY.matcher(line).replaceFirst(severity -> {
            String style = switch (severity.group()) {
                case "loss" -> "bold,red";
                case "error" -> "red";
                default -> "yellow";
            };
            return Matcher.quoteReplacement(Ansi.ON.string("@|" + style + " " + severity.group() + "|@"));
        });
    }
}

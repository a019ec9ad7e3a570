package dev.shelfmark.tool.support.console;

import java.io.PrintWriter;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Prints human-readable messages to standard error. On a {@link Terminal}, long messages are word-wrapped. In a log,
 * each message stays on one line, so that it can be searched for.
 */
public final class MessageWriter extends EscapingWriter implements Messages {

    /** A word with the spaces before it. A quoted command, such as 'shelfmark state', counts as one word. */
    private static final Pattern WORD = Pattern.compile(" *(?:\\(?'(?:shelfmark|kafka-)[^']{0,45}'[^ ]*|[^ ]+)");

    private static final String CONTINUATION = "  ";

    public MessageWriter(PrintWriter target) {
        super(target);
    }

    /** Prints a message. An indented message is never wrapped, because it is meant to be copied, such as a command. */
    @Override
    public void println(String message) {
        if (message.startsWith(" ")) {
            super.println(message);
        } else {
            paragraph("", message);
        }
    }

    @Override
    public void line(String text) {
        println(text);
    }

    /** Prints what to do, with numbers if there are several steps. Further lines of a step are commands to be copied. */
    public void steps(List<String> steps) {
        for (int i = 0; i < steps.size(); i++) {
            List<String> lines = steps.get(i).lines().toList();
            paragraph(CONTINUATION, (steps.size() == 1 ? "" : (i + 1) + ". ") + lines.get(0));
            lines.stream().skip(1).forEach(command -> println("     " + command.strip()));
        }
    }

    /** Prints a message, indenting each line into which it is wrapped. */
    public void paragraph(String indent, String message) {
        int width = Terminal.widthOf(this);
        EscapingWriter lines = new EscapingWriter(target());
        if (indent.length() + message.length() <= width || message.contains("\n") || message.isBlank()) {
            Terminal.show(lines, indent + message);
            return;
        }
        List<String> words =
                WORD.matcher(message).results().map(MatchResult::group).toList();
        Formats.fill(lines, width, indent, indent.isEmpty() ? CONTINUATION : indent, words);
    }
}

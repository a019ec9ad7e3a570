package dev.shelfmark.tool.support.console;

import java.io.PrintWriter;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Prints messages for people on the error stream. On a {@link Terminal}, a long message is broken between its words. In a
 * log it stays on one line, so that it can be searched for.
 */
public final class MessageWriter extends EscapingWriter implements Messages {

    /** A word with the spaces before it. A quoted command, such as 'shelfmark state', counts as one word. */
    private static final Pattern WORD = Pattern.compile(" *(?:\\(?'(?:shelfmark|kafka-)[^']{0,45}'[^ ]*|[^ ]+)");

    private static final String CONTINUATION = "  ";

    public MessageWriter(PrintWriter target) {
        super(target);
    }

    /** Prints a message. One that is indented is never broken, because it is something to copy, such as a command. */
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

    /** Prints a message with an indentation, which each of its lines gets. */
    public void paragraph(String indent, String message) {
        int width = Terminal.widthOf(this);
        EscapingWriter lines = new EscapingWriter(target());
        if (indent.length() + message.length() <= width || message.contains("\n")) {
            Terminal.show(lines, indent + message);
            return;
        }
        String line = indent;
        for (String word :
                WORD.matcher(message).results().map(MatchResult::group).toList()) {
            if (line.isBlank() || line.length() + word.length() <= width) {
                line += word;
            } else {
                Terminal.show(lines, line);
                line = (indent.isEmpty() ? CONTINUATION : indent) + word.stripLeading();
            }
        }
        Terminal.show(lines, line);
    }
}

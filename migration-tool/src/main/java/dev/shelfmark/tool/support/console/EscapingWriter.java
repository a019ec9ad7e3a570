package dev.shelfmark.tool.support.console;

import java.io.PrintWriter;
import java.util.HexFormat;

/**
 * Prints text that may contain names from outside, such as object keys. Characters that control a terminal or reorder
 * text are printed as Unicode escapes, which JSON strings allow too. Line ends and tabs pass.
 */
public sealed class EscapingWriter extends PrintWriter permits MessageWriter {

    private final PrintWriter target;

    public EscapingWriter(PrintWriter target) {
        // Flushes after printf, which the target cannot tell from other writes.
        super(target, true);
        this.target = target;
    }

    /** Escapes line ends and tabs too, for a text that must stay on its line. */
    public static String oneLine(String text) {
        return escape(text, false);
    }

    static String keepingLayout(String text) {
        return escape(text, true);
    }

    PrintWriter target() {
        return target;
    }

    private static String escape(String text, boolean keepLayout) {
        StringBuilder safe = new StringBuilder(text.length());
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            boolean control = Character.isISOControl(c) || Character.getType(c) == Character.FORMAT;
            if (!control || (keepLayout && (c == '\n' || c == '\t' || text.startsWith("\r\n", i)))) {
                safe.append(c);
            } else {
                safe.append("\\u").append(HexFormat.of().toHexDigits(c));
            }
        }
        return safe.toString();
    }

    @Override
    public void write(String text, int from, int length) {
        target.write(escape(text.substring(from, from + length), true));
    }

    @Override
    public void write(char[] text, int from, int length) {
        write(new String(text, from, length));
    }

    @Override
    public void write(int c) {
        write(String.valueOf((char) c));
    }

    /** Leaves it to the target whether a line is flushed. */
    @Override
    public void println() {
        target.println();
    }
}

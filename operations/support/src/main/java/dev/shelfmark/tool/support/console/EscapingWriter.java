package dev.shelfmark.tool.support.console;

import java.io.PrintWriter;
import java.util.HexFormat;

/**
 * A writer for text that may contain untrusted names, such as object keys. Characters that could control a terminal or
 * reorder text are printed as Unicode escapes, which are also valid in JSON strings. Newlines and tabs are unchanged.
 */
public sealed class EscapingWriter extends PrintWriter permits MessageWriter {

    private final PrintWriter target;

    public EscapingWriter(PrintWriter target) {
        // Enable auto-flush, because the target cannot tell printf from other writes, and so would not flush after it.
        super(target, true);
        this.target = target;
    }

    /** Escapes a text that must stay on one line, including its newlines and tabs. */
    public static String oneLine(String text) {
        return escape(text, false);
    }

    static boolean isPrintableAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) < ' ' || text.charAt(i) > '~') {
                return false;
            }
        }
        return true;
    }

    static String keepingLayout(String text) {
        return escape(text, true);
    }

    PrintWriter target() {
        return target;
    }

    private static String escape(String text, boolean keepLayout) {
        int plain = 0;
        while (plain < text.length() && isPlain(text, plain, keepLayout)) {
            plain++;
        }
        if (plain == text.length()) {
            return text;
        }
        StringBuilder safe = new StringBuilder(text.length()).append(text, 0, plain);
        for (int i = plain; i < text.length(); i++) {
            char c = text.charAt(i);
            if (isPlain(text, i, keepLayout)) {
                safe.append(c);
            } else {
                safe.append("\\u").append(HexFormat.of().toHexDigits(c));
            }
        }
        return safe.toString();
    }

    private static boolean isPlain(String text, int index, boolean keepLayout) {
        char c = text.charAt(index);
        if (c < ' ') {
            return keepLayout && (c == '\n' || c == '\t' || text.startsWith("\r\n", index));
        }
        return c <= '~' || !(Character.isISOControl(c) || Character.getType(c) == Character.FORMAT);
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

    /** Delegates to the target, so that the target decides whether to flush the line. */
    @Override
    public void println() {
        target.println();
    }
}

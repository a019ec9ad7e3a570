package dev.shelfmark.tool.support.console;

/** Prepares users' text for the commands that messages advise, so that those commands can be pasted into a shell. */
public final class Shell {

    private Shell() {}

    /** Returns the text as one word of a POSIX shell, in quotes only if it needs them. */
    public static String quote(String text) {
        return text.matches("[\\w.,:/@%+=-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}

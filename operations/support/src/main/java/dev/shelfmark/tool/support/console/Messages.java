package dev.shelfmark.tool.support.console;

/** Prints messages for people, with the same labels in every command. A labelled message stays one message, even if it quotes a line break from the catalogue. */
@FunctionalInterface
public interface Messages {

    /** Prints a message without a label. */
    void line(String text);

    /** Says that something is wrong, although the command carries on. */
    default void warning(String text) {
        line("warning: " + EscapingWriter.oneLine(text));
    }

    /** Mentions something that may well be intended. */
    default void note(String text) {
        line("note: " + EscapingWriter.oneLine(text));
    }

    /** Tells the operator what to do next. */
    default void next(String text) {
        line("next: " + EscapingWriter.oneLine(text));
    }
}

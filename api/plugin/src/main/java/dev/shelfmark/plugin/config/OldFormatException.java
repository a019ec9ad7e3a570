package dev.shelfmark.plugin.config;

import java.io.IOException;
import java.util.List;

/** A journal or a checkpoint in a format that this release no longer reads. The message says what to do. */
public final class OldFormatException extends IOException {

    private OldFormatException() {
        super("it is from Shelfmark 0.7.0 or earlier, which is too old for this release: roll back with that release,"
                + " and only then remove the journal and the checkpoint"
                + " (docs/reference/versions.md#if-you-have-tried-070)");
    }

    /** Throws if a file's lines begin with the old format's version. */
    public static void throwIfOld(List<String> lines) throws OldFormatException {
        if (!lines.isEmpty() && lines.get(0).equals("version 1")) {
            throw new OldFormatException();
        }
    }
}

package dev.shelfmark.tool.support.cli;

import dev.shelfmark.text.TextFiles;
import dev.shelfmark.tool.support.console.Formats;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.function.ObjLongConsumer;

/** Reads a file that may be too large for the heap line by line, with a limit for each line. */
public final class BoundedLines {

    /** Many times the longest line that names the objects of a segment, whose keys have at most 1,024 bytes. */
    private static final int MOST_CHARACTERS = 65_536;

    private BoundedLines() {}

    /**
     * Passes each line that is not blank to the consumer, with its number. The caller closes the stream.
     *
     * @throws IOException with a message to which the caller adds the file's name
     */
    public static void forEach(InputStream in, ObjLongConsumer<String> lines) throws IOException {
        Reader text = TextFiles.reader(in, StandardCharsets.UTF_8);
        char[] buffer = new char[MOST_CHARACTERS];
        StringBuilder line = new StringBuilder();
        long number = 1;
        for (int length = text.read(buffer); length >= 0; length = text.read(buffer)) {
            for (int i = 0; i < length; i++) {
                if (buffer[i] == '\n') {
                    pass(line, number++, lines);
                } else if (line.append(buffer[i]).length() > MOST_CHARACTERS) {
                    throw new IOException("line " + number + " is longer than the limit of "
                            + Formats.count(MOST_CHARACTERS, "character"));
                }
            }
        }
        pass(line, number, lines);
    }

    private static void pass(StringBuilder line, long number, ObjLongConsumer<String> lines) {
        String text = line.toString().strip();
        line.setLength(0);
        if (!text.isEmpty()) {
            lines.accept(text, number);
        }
    }
}

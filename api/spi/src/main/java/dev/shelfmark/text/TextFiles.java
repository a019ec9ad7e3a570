package dev.shelfmark.text;

import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;

/**
 * Reads files that a person may have edited. Editors on Windows begin a file with a byte order mark, which Java would
 * take for a part of the first line.
 */
public final class TextFiles {

    private static final String MARK = "\uFEFF";

    private TextFiles() {}

    /** Reads the lines of a file in UTF-8, and fails at a byte that is not valid there. */
    public static List<String> lines(Path file) throws IOException {
        try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
            Charset charset = skipMark(in, StandardCharsets.UTF_8);
            BufferedReader text = new BufferedReader(new InputStreamReader(in, charset.newDecoder()));
            List<String> lines = new ArrayList<>();
            for (String line = text.readLine(); line != null; line = text.readLine()) {
                lines.add(line);
            }
            return lines;
        }
    }

    /**
     * Reads a properties file in ISO 8859-1, as brokers and Kafka's commands do.
     *
     * @throws IllegalArgumentException if the file has a malformed escape
     */
    public static Properties properties(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            Properties properties = new Properties();
            properties.load(reader(in, StandardCharsets.ISO_8859_1));
            return properties;
        }
    }

    /** Decodes a stream in the usual encoding, unless its mark is that of UTF-16. The caller closes the stream. */
    public static Reader reader(InputStream bytes, Charset usual) throws IOException {
        InputStream in = new BufferedInputStream(bytes);
        return new InputStreamReader(in, skipMark(in, usual));
    }

    /** Returns the encoding of the rest. The mark of UTF-8 changes nothing, so that a value means the same without it. */
    private static Charset skipMark(InputStream in, Charset usual) throws IOException {
        for (Charset marked : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
            byte[] mark = MARK.getBytes(marked);
            in.mark(mark.length);
            if (Arrays.equals(in.readNBytes(mark.length), mark)) {
                return marked.equals(StandardCharsets.UTF_8) ? usual : marked;
            }
            in.reset();
        }
        return usual;
    }
}

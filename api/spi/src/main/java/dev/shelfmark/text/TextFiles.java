package dev.shelfmark.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.FileUtils;
import org.apache.commons.io.input.BOMInputStream;

/**
 * Reads files that a person may have edited, up to a limit. Editors on Windows begin a file with a byte order mark,
 * which Java would take for a part of the first line.
 *
 * <p>The message of an exception gives the cause, such as "line 3 is not valid UTF-8", and the caller adds the file's
 * name. It never quotes the file, which may hold a secret.
 */
public final class TextFiles {

    /** The limit for settings, passwords and other files that are typed by hand. */
    public static final int SMALL = 1 << 20;

    private static final Set<String> BROKER_KEYS = Set.of(
            "node.id", "broker.id", "process.roles", "listeners", "log.dirs", "remote.log.storage.manager.class.name");

    private TextFiles() {}

    /** Reads a whole file. A pipe or a device has no size, so it is refused when it has delivered too much. */
    public static byte[] bytes(Path file, int limit) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            if (Files.size(file) > limit) {
                throw tooLarge(limit);
            }
            return bytes(in, limit);
        }
    }

    /** Reads the rest of a stream, which the caller closes. */
    public static byte[] bytes(InputStream in, int limit) throws IOException {
        byte[] content = in.readNBytes(limit);
        if (in.read() >= 0) {
            throw tooLarge(limit);
        }
        return content;
    }

    private static IOException tooLarge(int limit) {
        return new IOException("it is larger than the limit of "
                + FileUtils.byteCountToDisplaySize(limit).replaceFirst("([KMG])B", "$1iB"));
    }

    /** Reads a file in UTF-8, or in UTF-16 if it has that mark. */
    public static String text(Path file, int limit) throws IOException {
        return decode(bytes(file, limit), UTF_8);
    }

    /** Reads the lines of a small file. */
    public static List<String> lines(Path file) throws IOException {
        return text(file, SMALL).lines().toList();
    }

    /** Reads the first line of a file, and trims it as Kafka trims a password in a setting. */
    public static String password(Path file) throws IOException {
        String password = lines(file).stream().findFirst().orElse("").trim();
        if (password.isEmpty()) {
            throw new IOException("its first line is empty");
        }
        return password;
    }

    /**
     * Reads a small properties file in ISO 8859-1, as Kafka's commands do, but after its byte order mark. A file that
     * turns out to be a broker's is read {@linkplain #brokerProperties as the broker reads it}.
     */
    public static Properties properties(Path file) throws IOException {
        byte[] content = bytes(file, SMALL);
        Properties typed = parse(decode(content, ISO_8859_1));
        if (!isBrokers(typed.keySet())) {
            return typed;
        }
        Properties broker = brokerProperties(content);
        if (!isBrokers(broker.keySet())) {
            throw new IOException("it begins with a byte order mark, so Kafka cannot read it; save it without one");
        }
        return broker;
    }

    /** Whether the keys are those of a broker's file. */
    public static boolean isBrokers(Set<?> keys) {
        return BROKER_KEYS.stream().anyMatch(keys::contains);
    }

    /** Reads a broker's file exactly as Kafka does, for which a byte order mark is a part of the first key. */
    public static Properties brokerProperties(byte[] content) throws IOException {
        return parse(new String(content, ISO_8859_1));
    }

    private static Properties parse(String text) throws IOException {
        Properties properties = new Properties();
        try {
            properties.load(new StringReader(text));
            return properties;
        } catch (IllegalArgumentException malformedEscape) {
            throw new IOException(
                    "line " + lineOfMalformedEscape(text) + " has \\u without four hexadecimal digits; write a"
                            + " backslash as \\\\",
                    malformedEscape);
        }
    }

    private static long lineOfMalformedEscape(String text) {
        return 1
                + text.lines()
                        .takeWhile(line -> line.matches("\\s*[#!].*")
                                || !line.replace("\\\\", "").matches(".*\\\\u(?!\\p{XDigit}{4}).*"))
                        .count();
    }

    /** Decodes a stream in the usual encoding, unless its mark is that of UTF-16. The caller closes the stream. */
    public static Reader reader(InputStream bytes, Charset usual) throws IOException {
        BOMInputStream in = withoutMark(bytes);
        return new InputStreamReader(in, charset(in, usual));
    }

    private static String decode(byte[] content, Charset usual) throws IOException {
        BOMInputStream in = withoutMark(new ByteArrayInputStream(content));
        Charset charset = charset(in, usual);
        ByteBuffer rest = ByteBuffer.wrap(in.readAllBytes());
        try {
            return charset.newDecoder().decode(rest).toString();
        } catch (CharacterCodingException e) {
            long line = (new String(rest.array(), 0, rest.position(), charset) + "?")
                    .lines()
                    .count();
            throw new IOException("line " + line + " is not valid " + charset.name(), e);
        }
    }

    private static BOMInputStream withoutMark(InputStream bytes) throws IOException {
        return BOMInputStream.builder()
                .setInputStream(bytes)
                .setByteOrderMarks(ByteOrderMark.UTF_8, ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
                .get();
    }

    /** The mark of UTF-8 changes nothing, so that a value means the same without it. */
    private static Charset charset(BOMInputStream in, Charset usual) throws IOException {
        return in.hasBOM() && !in.hasBOM(ByteOrderMark.UTF_8) ? Charset.forName(in.getBOMCharsetName()) : usual;
    }
}

package dev.shelfmark.tool.bucket;

import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Reader;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A listing made earlier, as text with one object per line, in one of these forms:
 *
 * <ul>
 *   <li>The output of {@code aws s3 ls --recursive}: {@code 2026-05-03 10:15:30      12345 tier/orders-…}.
 *   <li>CSV with a header line that names {@code key}, {@code size} and {@code lastModified} in any order.
 *   <li>An S3 inventory, which is CSV without a header: bucket, URL-encoded key, size, last modified.
 * </ul>
 */
public final class TextListing implements ObjectListing {

    private static final Pattern LS = Pattern.compile("(\\d{4}-\\d{2}-\\d{2}) (\\d{2}:\\d{2}:\\d{2})\\s+(\\d+) (.+)");

    private final String name;
    private final Reader reader;
    private final ZoneId zone;

    private int keyColumn = 1;
    private int sizeColumn = 2;
    private int modifiedColumn = 3;
    private boolean encodedKeys = true;

    /**
     * Creates a listing that can be read once.
     *
     * @param name for error messages
     * @param reader the lines; {@link #forEach} closes it
     * @param zone the zone of times that do not name one
     */
    public TextListing(String name, Reader reader, ZoneId zone) {
        this.name = name;
        this.reader = reader;
        this.zone = zone;
    }

    /**
     * Opens a listing in a file. Times that name no zone are in this machine's.
     *
     * @throws ToolFailure if the file cannot be read
     */
    public static TextListing of(Path file) {
        try {
            return new TextListing(file.toString(), Files.newBufferedReader(file), ZoneId.systemDefault());
        } catch (IOException e) {
            throw unreadable(file.toString(), e);
        }
    }

    private static ToolFailure unreadable(String name, IOException e) {
        return ToolFailure.usage("can't read the listing " + name + ": " + FileErrors.reason(e), e);
    }

    @Override
    public void forEach(Consumer<StoredObject> objects) {
        try (BufferedReader lines = new BufferedReader(reader)) {
            long number = 0;
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                number++;
                if (!line.isBlank() && !(number == 1 && header(line))) {
                    objects.accept(parse(line, number));
                }
            }
        } catch (IOException e) {
            throw unreadable(name, e);
        }
    }

    /** Whether the line names columns. If so, remembers their positions. */
    private boolean header(String line) {
        List<String> names = fields(line).stream()
                .map(field -> field.strip().toLowerCase(Locale.ROOT).replace("_", ""))
                .toList();
        int key = names.indexOf("key");
        if (key < 0) {
            return false;
        }
        keyColumn = key;
        sizeColumn = names.indexOf("size");
        modifiedColumn = Math.max(names.indexOf("lastmodified"), names.indexOf("lastmodifieddate"));
        encodedKeys = false;
        return true;
    }

    private StoredObject parse(String line, long number) {
        Matcher ls = LS.matcher(line);
        try {
            if (ls.matches()) {
                return new StoredObject(
                        ls.group(4), Long.parseLong(ls.group(3)), moment(ls.group(1) + "T" + ls.group(2)));
            }
            List<String> fields = fields(line);
            if (fields.size() > keyColumn && fields.size() > 1) {
                String key = fields.get(keyColumn);
                String size = field(fields, sizeColumn);
                String modified = field(fields, modifiedColumn);
                return new StoredObject(
                        encodedKeys ? URLDecoder.decode(key, StandardCharsets.UTF_8) : key,
                        size.isEmpty() ? 0 : Long.parseLong(size),
                        modified.isEmpty() ? null : moment(modified));
            }
        } catch (NumberFormatException | DateTimeParseException e) {
            throw malformed(number, e);
        }
        throw malformed(number, null);
    }

    private ToolFailure malformed(long number, @Nullable RuntimeException cause) {
        return ToolFailure.usage(
                "line " + number + " of the listing " + name + " is neither of 'aws s3 ls --recursive' nor of an S3"
                        + " inventory, nor CSV with a header line that names key, size and lastModified",
                cause == null ? new IllegalArgumentException("unknown form") : cause);
    }

    private static String field(List<String> fields, int column) {
        return column >= 0 && column < fields.size() ? fields.get(column).strip() : "";
    }

    private Instant moment(String text) {
        if (text.endsWith("Z")) {
            return Instant.parse(text);
        }
        return LocalDateTime.parse(text.replace(' ', 'T')).atZone(zone).toInstant();
    }

    /** Splits a line of CSV, as RFC 4180 defines it. */
    public static List<String> fields(String line) {
        List<String> fields = new ArrayList<>();
        StringBuilder field = new StringBuilder();
        boolean quoted = false;
        for (int i = 0; i < line.length(); i++) {
            char c = line.charAt(i);
            if (c == '"' && quoted && i + 1 < line.length() && line.charAt(i + 1) == '"') {
                field.append('"');
                i++;
            } else if (c == '"') {
                quoted = !quoted;
            } else if (c == ',' && !quoted) {
                fields.add(field.toString());
                field.setLength(0);
            } else {
                field.append(c);
            }
        }
        fields.add(field.toString());
        return fields;
    }
}

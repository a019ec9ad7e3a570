package dev.shelfmark.tool.storage.bucket;

import com.google.common.hash.Hashing;
import dev.shelfmark.tool.support.cli.BoundedLines;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;

/**
 * An S3 inventory, which is a CSV file without a header. Its columns are the bucket, the URL-encoded key, the size and
 * the last modified date, and its rows may be in any order.
 *
 * @param file the file, which is read as gzip if its name ends with {@code .gz}
 */
public record Inventory(Path file) {

    private static final Pattern LINE =
            Pattern.compile("\"[^\"]*\",\"([^\"]{1,4096})\",\"([0-9]+)\",\"([^\"]+)\"(,.*)?");

    private static final int SAMPLED_KEYS = 10_000;

    /** Passes each object whose key begins with the prefix to the consumer. */
    void list(String prefix, Consumer<StoredObject> objects) {
        try (InputStream raw = Files.newInputStream(file);
                InputStream in = file.toString().endsWith(".gz") ? new GZIPInputStream(raw) : raw) {
            NavigableSet<Long> sample = new TreeSet<>();
            BoundedLines.forEach(in, (line, number) -> {
                StoredObject object = parse(line, number);
                requireNew(object.key(), number, sample);
                if (object.key().startsWith(prefix)) {
                    objects.accept(object);
                }
            });
        } catch (IOException e) {
            throw CommandException.usage("cannot read the inventory " + file + ": " + FileErrors.reason(e), e);
        }
    }

    /**
     * Refuses a file that joins the reports of several days, because it lists objects that were lost long ago. Such
     * reports have most keys in common, so it is enough to remember the keys with the lowest hashes.
     */
    private void requireNew(String key, long number, NavigableSet<Long> sample) {
        long hash = Hashing.murmur3_128().hashUnencodedChars(key).asLong();
        if (sample.size() == SAMPLED_KEYS && hash > sample.last()) {
            return;
        }
        if (!sample.add(hash)) {
            throw CommandException.usage("line " + number + " of " + file + " repeats the key " + key
                    + ", so the file seems to join several reports. Join only the files that the newest"
                    + " manifest.json names (docs/reference/bucket.md#buckets-that-are-too-large-to-list)");
        }
        if (sample.size() > SAMPLED_KEYS) {
            sample.pollLast();
        }
    }

    private StoredObject parse(String line, long number) {
        Matcher fields = LINE.matcher(line);
        try {
            if (!fields.matches()) {
                throw new IllegalArgumentException("other columns");
            }
            String key = URLDecoder.decode(fields.group(1), StandardCharsets.UTF_8);
            return new StoredObject(key, Long.parseLong(fields.group(2)), Instant.parse(fields.group(3)));
        } catch (IllegalArgumentException | DateTimeParseException e) {
            throw CommandException.usage(
                    "line " + number + " of " + file + " is not \"BUCKET\",\"KEY\",\"SIZE\",\"LAST MODIFIED\":"
                            + " give an S3 inventory of the current versions with these fields",
                    e);
        }
    }
}

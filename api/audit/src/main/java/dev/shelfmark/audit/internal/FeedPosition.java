package dev.shelfmark.audit.internal;

import dev.shelfmark.audit.Filter;
import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.PartitionKey;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Base64;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * What is behind the text of a position. Programs store that text, so later releases must be able to read this format. It
 * is compressed with gzip, whose checksum also reveals a text that was cut off.
 *
 * @param clustersInUse the clusters whose brokers have ever used the catalogue. Any other cluster may still have its first
 *     import ahead of it
 */
record FeedPosition(Filter filter, Set<String> clustersInUse, Map<PartitionKey, Cursor> cursors) {

    private static final String FORMAT = "shelfmark1.";

    String text() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(new BufferedOutputStream(new GZIPOutputStream(bytes)))) {
            writeAll(out, filter.cluster().stream().toList());
            writeAll(out, filter.topic().stream().toList());
            writeAll(out, filter.partitions().stream().map(String::valueOf).toList());
            writeAll(out, clustersInUse);
            out.writeInt(cursors.size());
            for (Map.Entry<PartitionKey, Cursor> each : cursors.entrySet()) {
                write(out, each.getKey(), each.getValue());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return FORMAT + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
    }

    private static void writeAll(DataOutput out, Collection<String> texts) throws IOException {
        out.writeInt(texts.size());
        for (String text : new TreeSet<>(texts)) {
            out.writeUTF(text);
        }
    }

    private static void write(DataOutput out, PartitionKey key, Cursor cursor) throws IOException {
        out.writeUTF(key.clusterId());
        out.writeLong(key.topicId().getMostSignificantBits());
        out.writeLong(key.topicId().getLeastSignificantBits());
        out.writeInt(key.partition());
        out.writeUTF(cursor.topicName());
        out.writeLong(cursor.version());
        out.writeLong(cursor.commit().stamp());
        out.writeLong(cursor.liveSegments());
        out.writeLong(cursor.lastEntry().version());
        Instant recordedAt = cursor.lastEntry().recordedAt();
        out.writeLong(recordedAt.getEpochSecond());
        out.writeInt(recordedAt.getNano());
        out.writeLong(cursor.gapsAcceptedUpTo());
    }

    /** Reads the text as a stream, so that only what is a position takes memory, however far the text unpacks. */
    static FeedPosition parse(String text) {
        String problem =
                "this is not a complete position of the history; was it cut off, or written by a newer release?";
        if (!text.startsWith(FORMAT)) {
            throw new IllegalArgumentException(problem);
        }
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(
                new GZIPInputStream(new ByteArrayInputStream(Base64.getUrlDecoder()
                        .decode(text.substring(FORMAT.length()).strip())))))) {
            FeedPosition position = read(in);
            // Reaching the end also verifies the checksum.
            if (in.read() >= 0) {
                throw new IOException("the position is followed by other data");
            }
            return position;
        } catch (IOException | IllegalArgumentException | DateTimeException | ArithmeticException e) {
            throw new IllegalArgumentException(problem, e);
        }
    }

    private static FeedPosition read(DataInput in) throws IOException {
        Filter filter =
                readAll(in).stream().findAny().map(Filter.all()::cluster).orElse(Filter.all());
        filter = readAll(in).stream().findAny().map(filter::topic).orElse(filter);
        List<Integer> numbers = readAll(in).stream().map(Integer::valueOf).toList();
        Set<String> clustersInUse = readAll(in);
        Map<PartitionKey, Cursor> cursors = new LinkedHashMap<>();
        for (int left = in.readInt(); left > 0; left--) {
            cursors.put(
                    new PartitionKey(in.readUTF(), new UUID(in.readLong(), in.readLong()), in.readInt()),
                    new Cursor(
                            in.readUTF(),
                            new CommitId(in.readLong(), in.readLong()),
                            in.readLong(),
                            new Cursor.Entry(in.readLong(), Instant.ofEpochSecond(in.readLong(), in.readInt())),
                            in.readLong()));
        }
        return new FeedPosition(filter.partitions(numbers), clustersInUse, cursors);
    }

    private static Set<String> readAll(DataInput in) throws IOException {
        Set<String> texts = new TreeSet<>();
        for (int left = in.readInt(); left > 0; left--) {
            texts.add(in.readUTF());
        }
        return texts;
    }
}

package dev.shelfmark.tool.bucket;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Groups any number of records by a hash in bounded memory, by means of temporary files. */
public final class SpillFiles<T> implements AutoCloseable {

    /** There are at most 2^6 files, because all of them are open while records are added. */
    private static final int BITS = 6;

    /** The maximum size of a piece in bytes. In memory it needs several times as much. */
    private static final long MOST_HELD = 4 * 1024 * 1024;

    public interface Writing<T> {
        void write(T record, DataOutputStream out) throws IOException;
    }

    public interface Reading<T> {
        T read(DataInputStream in) throws IOException;
    }

    private static final class Part {
        final FileChannel file;
        final DataOutputStream out;
        final IntSummaryStatistics hashes = new IntSummaryStatistics();

        Part(Path directory) throws IOException {
            // On Unix this removes the name at once, so that even a killed command leaves nothing behind.
            file = FileChannel.open(Files.createTempFile(directory, "shelfmark-", null), READ, WRITE, DELETE_ON_CLOSE);
            out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file)));
        }
    }

    private final Path directory;
    private final Writing<T> writing;
    private final Reading<T> reading;
    private final Map<Integer, Part> parts = new TreeMap<>();

    public SpillFiles(Path directory, Writing<T> writing, Reading<T> reading) {
        this.directory = directory;
        this.writing = writing;
        this.reading = reading;
    }

    /** The lowest bits of the hash choose the file. The others are kept, to split it if it gets too large. */
    public void add(int hash, T record) {
        try {
            int number = Math.floorMod(hash, 1 << BITS);
            Part part = parts.get(number);
            if (part == null) {
                part = new Part(directory);
                parts.put(number, part);
            }
            part.hashes.accept(hash);
            part.out.writeInt(hash >>> BITS);
            writing.write(record, part.out);
        } catch (IOException e) {
            throw failed("write", e);
        }
    }

    /** Passes on all records, those of a hash in the same piece and in their order. */
    public void forEachPiece(Consumer<List<T>> pieces) {
        forEachPiece(MOST_HELD, pieces);
    }

    void forEachPiece(long mostHeld, Consumer<List<T>> pieces) {
        for (Part part : parts.values()) {
            if (part.out.size() > mostHeld && part.hashes.getMin() != part.hashes.getMax()) {
                try (SpillFiles<T> split = new SpillFiles<>(directory, writing, reading)) {
                    read(part, split::add);
                    split.forEachPiece(mostHeld, pieces);
                }
            } else {
                List<T> piece = new ArrayList<>();
                read(part, (hash, record) -> piece.add(record));
                pieces.accept(piece);
            }
        }
    }

    private void read(Part part, BiConsumer<Integer, T> records) {
        try {
            part.out.flush();
            DataInputStream in =
                    new DataInputStream(new BufferedInputStream(Channels.newInputStream(part.file.position(0))));
            for (long left = part.hashes.getCount(); left > 0; left--) {
                records.accept(in.readInt(), reading.read(in));
            }
        } catch (IOException e) {
            throw failed("use", e);
        }
    }

    private ToolFailure failed(String what, IOException cause) {
        return ToolFailure.usage(
                "can't " + what + " temporary files in " + directory + ": " + FileErrors.reason(cause)
                        + "; choose another --work-directory",
                cause);
    }

    @Override
    public void close() {
        try {
            for (Part part : parts.values()) {
                // Drops the buffer: on a full disk, writing it would fail.
                part.file.close();
            }
        } catch (IOException e) {
            throw failed("remove", e);
        }
    }
}

package dev.shelfmark.tool.bucket;

import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;

/** Groups any number of records by id in bounded memory, by means of temporary files. */
public final class SpillFiles implements AutoCloseable {

    /** There are at most 2^6 files, because all of them are open while records are added. */
    private static final int MOST_BITS = 6;

    /** The maximum size of a piece in bytes. In memory it needs several times as much. */
    private static final long MOST_HELD = 4 * 1024 * 1024;

    private static final int BUFFER = 16 * 1024;
    private static final long MIX = 0x9E3779B97F4A7C15L;

    private final Path parent;
    private final String name;
    private final int bitsBefore;
    private final int bits;
    private final Path directory;
    private final List<Path> files = new ArrayList<>();
    private final List<OutputStream> unbuffered = new ArrayList<>();
    private final List<DataOutputStream> outputs = new ArrayList<>();
    /** By file, the id of its first record, and whether it has records of other ids, too. */
    private final UUID[] firstIds = new UUID[1 << MOST_BITS];

    private final boolean[] mixed = new boolean[1 << MOST_BITS];
    private final ByteArrayOutputStream record = new ByteArrayOutputStream();

    /**
     * Creates the files. {@link #close()} removes them.
     *
     * @param parent the directory for the files
     * @param name what the records are; part of the files' path
     */
    public SpillFiles(Path parent, String name) {
        this(parent, name, 0, MOST_BITS);
    }

    private SpillFiles(Path parent, String name, int bitsBefore, int bits) {
        this.parent = parent;
        this.name = name;
        this.bitsBefore = bitsBefore;
        this.bits = bits;
        try {
            this.directory = Files.createTempDirectory(parent, "shelfmark-" + name + "-");
        } catch (IOException e) {
            throw failed("write", e);
        }
        try {
            for (int i = 0; i < 1 << bits; i++) {
                files.add(directory.resolve(Integer.toString(i)));
                unbuffered.add(Files.newOutputStream(files.get(i)));
                outputs.add(new DataOutputStream(new BufferedOutputStream(unbuffered.get(i), BUFFER)));
            }
        } catch (IOException e) {
            close();
            throw failed("write", e);
        }
    }

    public interface Writing {
        void to(DataOutputStream out) throws IOException;
    }

    public interface Reading {
        void from(DataInputStream in) throws IOException;
    }

    /** The records of some ids, which fit into memory together. Those of a single id may not. */
    public interface Piece {
        /** Reads the records in the order in which they were added. */
        void read(Function<UUID, Reading> records);
    }

    public void add(UUID id, Writing writing) {
        try {
            record.reset();
            writing.to(new DataOutputStream(record));
            write(id, record.toByteArray());
        } catch (IOException e) {
            throw failed("write", e);
        }
    }

    private void write(UUID id, byte[] content) throws IOException {
        int file = file(id);
        if (firstIds[file] == null) {
            firstIds[file] = id;
        } else if (!firstIds[file].equals(id)) {
            mixed[file] = true;
        }
        DataOutputStream out = outputs.get(file);
        out.writeLong(id.getMostSignificantBits());
        out.writeLong(id.getLeastSignificantBits());
        out.writeInt(content.length);
        out.write(content);
    }

    /** Uses the bits after those that chose the file that was split. */
    private int file(UUID id) {
        long mixed = (id.getMostSignificantBits() ^ id.getLeastSignificantBits()) * MIX;
        return (int) (mixed << bitsBefore >>> (Long.SIZE - bits));
    }

    /** Passes on all records, those of an id in the same piece. None may be added afterwards. */
    public void forEachPiece(Consumer<Piece> pieces) {
        forEachPiece(MOST_HELD, pieces);
    }

    void forEachPiece(long mostHeld, Consumer<Piece> pieces) {
        List<Integer> together = new ArrayList<>();
        long held = 0;
        for (int file = 0; file < files.size(); file++) {
            long size = size(file);
            if (held + size > mostHeld) {
                pass(together, pieces);
                together.clear();
                held = 0;
            }
            if (size > mostHeld && mixed[file] && bitsBefore + bits + MOST_BITS <= Long.SIZE) {
                // Twice the files that equal sizes would need, because sizes differ.
                try (SpillFiles parts = parts(2 * size / mostHeld)) {
                    each(file, parts::write);
                    parts.forEachPiece(mostHeld, pieces);
                }
            } else if (size > 0) {
                together.add(file);
                held += size;
            }
        }
        pass(together, pieces);
    }

    private void pass(List<Integer> together, Consumer<Piece> pieces) {
        if (!together.isEmpty()) {
            pieces.accept(records -> together.forEach(file -> each(
                    file,
                    (id, content) -> records.apply(id).from(new DataInputStream(new ByteArrayInputStream(content))))));
        }
    }

    private long size(int file) {
        try {
            outputs.get(file).close();
            return Files.size(files.get(file));
        } catch (IOException e) {
            throw failed("write", e);
        }
    }

    /** Creates the files over which the records of one are distributed. There may be fewer than wanted. */
    private SpillFiles parts(long wanted) {
        int wantedBits = Long.SIZE - Long.numberOfLeadingZeros(wanted - 1);
        return new SpillFiles(parent, name, bitsBefore + bits, Math.min(MOST_BITS, wantedBits));
    }

    private interface Content {
        void take(UUID id, byte[] content) throws IOException;
    }

    private void each(int file, Content records) {
        try {
            long left = size(file);
            try (DataInputStream in =
                    new DataInputStream(new BufferedInputStream(Files.newInputStream(files.get(file)), BUFFER))) {
                while (left > 0) {
                    UUID id = new UUID(in.readLong(), in.readLong());
                    byte[] content = new byte[in.readInt()];
                    in.readFully(content);
                    left -= 2 * Long.BYTES + Integer.BYTES + content.length;
                    records.take(id, content);
                }
            }
        } catch (IOException e) {
            throw failed("read", e);
        }
    }

    private ToolFailure failed(String what, IOException cause) {
        return ToolFailure.usage(
                "can't " + what + " temporary files in " + parent + ": " + FileErrors.reason(cause)
                        + "; choose another --work-directory",
                cause);
    }

    @Override
    public void close() {
        try {
            for (int i = 0; i < unbuffered.size(); i++) {
                // Drops the buffer: on a full disk, writing it would fail and leave the files behind.
                unbuffered.get(i).close();
                Files.deleteIfExists(files.get(i));
            }
            Files.deleteIfExists(directory);
        } catch (IOException e) {
            throw new UncheckedIOException("can't remove the temporary files in " + directory, e);
        }
    }
}

package dev.shelfmark.tool.storage.bucket;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A multimap that keeps its records as JSON in a temporary file. The records of each key form a linked list in the
 * file, so only the keys and the position of their last record stay in memory. Not thread-safe.
 */
public final class SpillFile<K, T> implements AutoCloseable {

    static final Path DEFAULT_DIRECTORY = Path.of(System.getProperty("java.io.tmpdir"));

    // The mapper for the commands' output rounds times, but a record must come back as it was.
    private static final ObjectMapper MAPPER = new ObjectMapper()
            .registerModule(new JavaTimeModule())
            .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS);

    private record Extent(long position, int length) {}

    private record Link<T>(T record, @Nullable Extent previous) {}

    private final Path directory;
    private final JavaType type;
    private final RandomAccessFile file;
    private final Map<K, Extent> last = new HashMap<>();

    public SpillFile(Path directory, Class<T> records) {
        this.directory = directory;
        this.type = MAPPER.getTypeFactory().constructParametricType(Link.class, records);
        try {
            Path name = Files.createTempFile(directory, "shelfmark-", null);
            this.file = new RandomAccessFile(name.toFile(), "rw");
            // The open file stays usable after its name is deleted, so even a killed command leaves nothing behind.
            Files.delete(name);
        } catch (IOException e) {
            throw failed("write", e);
        }
    }

    /** Appends a record under a key. */
    public void add(K key, T record) {
        try {
            byte[] json = MAPPER.writeValueAsBytes(new Link<>(record, last.get(key)));
            long end = file.length();
            file.seek(end);
            file.write(json);
            last.put(key, new Extent(end, json.length));
        } catch (IOException e) {
            throw failed("write", e);
        }
    }

    /** Returns the keys that have records. */
    public Set<K> keys() {
        return last.keySet();
    }

    /** Reads the records of a key, in the order in which they were added. */
    public Collection<T> get(K key) {
        Deque<T> records = new ArrayDeque<>();
        try {
            for (Extent at = last.get(key); at != null; ) {
                byte[] json = new byte[at.length()];
                file.seek(at.position());
                file.readFully(json);
                Link<T> link = MAPPER.readValue(json, type);
                records.addFirst(link.record());
                at = link.previous();
            }
        } catch (IOException e) {
            throw failed("read", e);
        }
        return records;
    }

    private CommandException failed(String what, IOException cause) {
        String why = FileErrors.reason(cause) + "; choose another --work-directory";
        return CommandException.usage("cannot " + what + " temporary files in " + directory + ": " + why, cause);
    }

    @Override
    public void close() {
        try {
            file.close();
        } catch (IOException e) {
            throw failed("remove", e);
        }
    }
}

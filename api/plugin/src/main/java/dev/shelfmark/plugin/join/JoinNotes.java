package dev.shelfmark.plugin.join;

import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.retry.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A broker's notes, at most one for each replica, and the file that keeps them across restarts. Each line has a topic's
 * id and name, a partition and an offset. If the file fails, the notes in memory still apply. Thread-safe.
 */
final class JoinNotes {

    private static final String FILE = "shelfmark-joins";
    private static final Pattern LINE = Pattern.compile("([\\w-]{22}) ([\\w.-]+) (\\d{1,9}) (\\d{1,18})");

    private final StateDirectory directory;
    private final Ticker ticker;
    private final Map<TopicIdPartition, JoinNote> notes = new ConcurrentHashMap<>();

    /** The file's lines, or null until they have been read. Guarded by this object's lock. */
    private @Nullable List<String> saved;

    private volatile @Nullable String failure;
    private volatile @Nullable String damage;

    JoinNotes(StateDirectory directory, Ticker ticker) {
        this.directory = directory;
        this.ticker = ticker;
    }

    /** Notes an attempt to join. It waits for the disk only if no earlier note covers the offset. */
    void add(TopicIdPartition partition, long offset) {
        JoinNote attempt = JoinNote.ofAttempt(offset, ticker);
        JoinNote earlier = notes.get(partition);
        boolean isRepeated = earlier != null
                && earlier.offset() <= offset
                && notes.replace(partition, earlier, earlier.followedBy(attempt));
        if (!isRepeated) {
            notes.merge(partition, attempt, JoinNote::followedBy);
            sync();
        }
    }

    Optional<JoinNote> of(TopicIdPartition partition) {
        return Optional.ofNullable(notes.get(partition));
    }

    Map<TopicIdPartition, JoinNote> all() {
        return Map.copyOf(notes);
    }

    /** Forgets a note unless another attempt has begun since. The file follows at the next {@link #sync}. */
    void forget(TopicIdPartition partition, JoinNote note) {
        notes.remove(partition, note);
    }

    /** Makes the file and the memory agree. A file that could not be read yet is never overwritten. */
    synchronized void sync() {
        try {
            if (saved == null) {
                saved = read();
                saved.forEach(this::load);
            }
            List<String> lines = notes.entrySet().stream()
                    .map(note -> line(note.getKey(), note.getValue()))
                    .sorted()
                    .toList();
            // A write may have replaced the file although it failed.
            if (!lines.equals(saved) || failure != null) {
                directory.write(FILE, lines);
                saved = lines;
            }
            failure = null;
        } catch (IOException e) {
            failure = directory.path().resolve(FILE) + " cannot be " + (saved == null ? "read" : "written") + " (" + e
                    + "). Correct that before you restart the broker";
        }
    }

    /** The directory would take a file that it cannot reach for a missing one, and we would never look again. */
    private List<String> read() throws IOException {
        Path file = directory.path().resolve(FILE);
        if (!Files.exists(file) && !Files.notExists(file)) {
            throw new IOException("the broker cannot enter " + directory.path());
        }
        return directory.read(FILE).orElse(List.of());
    }

    private static String line(TopicIdPartition partition, JoinNote note) {
        return partition.topicId() + " " + partition.topic() + " " + partition.partition() + " " + note.offset();
    }

    private void load(String line) {
        Matcher words = LINE.matcher(line);
        if (!words.matches()) {
            damage = directory.path().resolve(FILE) + " had a damaged line when the broker started. Replace any late"
                    + " replicas, and then restart the broker to end this warning";
            return;
        }
        TopicIdPartition partition =
                new TopicIdPartition(Uuid.fromString(words.group(1)), Integer.parseInt(words.group(3)), words.group(2));
        JoinNote loaded = JoinNote.ofEarlierProcess(Long.parseLong(words.group(4)), ticker);
        notes.merge(partition, loaded, (newer, older) -> older.followedBy(newer));
    }

    /** Returns why notes may be missing now or after a restart, and what to do. */
    Optional<String> problem() {
        return Optional.ofNullable(failure).or(() -> Optional.ofNullable(damage));
    }
}

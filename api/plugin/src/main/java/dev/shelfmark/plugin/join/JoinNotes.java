package dev.shelfmark.plugin.join;

import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.retry.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A broker's notes, at most one for each replica, and the file that keeps them across restarts. Each line has a topic's
 * id and name, a partition and an offset. If the file fails or its disk hangs, the notes in memory still apply.
 * Thread-safe.
 */
final class JoinNotes {

    private static final String FILE = "shelfmark-joins";
    private static final Pattern LINE = Pattern.compile("([\\w-]{22}) ([\\w.-]+) (\\d{1,9}) (\\d{1,18})");

    /** How long a caller waits for the disk. A replica fetcher holds up all its partitions meanwhile. */
    private static final Duration SYNC_LIMIT = Duration.ofSeconds(5);

    private final StateDirectory directory;
    private final ExecutorService thread;
    private final Ticker ticker;
    private final Map<TopicIdPartition, JoinNote> notes = new ConcurrentHashMap<>();

    // This object's lock guards these three fields, and is never held while the disk is in use.
    private boolean isSyncQueued;
    private Future<?> lastSync = CompletableFuture.completedFuture(true);
    private Future<?> syncOfNewestNote = lastSync;

    /** The file's lines, or null until they have been read. */
    private volatile @Nullable List<String> saved;

    /** True from a timeout until the file has caught up. Nobody waits for the disk meanwhile. */
    private volatile boolean isOverdue;

    private volatile @Nullable String failure;
    private volatile @Nullable String damage;

    /** @param thread is the only thread that uses the file, so that an older write cannot overtake a newer one */
    JoinNotes(StateDirectory directory, ExecutorService thread, Ticker ticker) {
        this.directory = directory;
        this.thread = thread;
        this.ticker = ticker;
    }

    /** Notes an attempt to join, and waits a limited time until the note is on disk. */
    void add(TopicIdPartition partition, long offset) {
        await(addInMemory(partition, offset));
    }

    /** An attempt that an earlier note covers needs no write, but that note may still be on its way to the disk. */
    private synchronized Future<?> addInMemory(TopicIdPartition partition, long offset) {
        JoinNote attempt = JoinNote.ofAttempt(offset, ticker);
        JoinNote earlier = notes.get(partition);
        boolean isRepeated = earlier != null
                && earlier.offset() <= offset
                && notes.replace(partition, earlier, earlier.followedBy(attempt));
        if (!isRepeated) {
            notes.merge(partition, attempt, JoinNote::followedBy);
            syncOfNewestNote = queueSync();
        }
        return syncOfNewestNote;
    }

    /** Whether the first attempt to read the previous process's notes has neither succeeded nor failed yet. */
    boolean isStillReading() {
        return saved == null && failure == null;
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

    /** Makes the file and the memory agree, and waits a limited time for that. */
    void sync() {
        await(queueSync());
    }

    /** A sync that has not begun yet will see the caller's changes too, so at most one is ever queued. */
    private synchronized Future<?> queueSync() {
        if (!isSyncQueued) {
            isSyncQueued = true;
            lastSync = thread.submit(this::syncNow);
        }
        return lastSync;
    }

    private void await(Future<?> sync) {
        if (isOverdue || thread.isShutdown()) {
            return;
        }
        try {
            sync.get(SYNC_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            isOverdue = true;
        } catch (ExecutionException e) {
            failure = describeFailure(String.valueOf(e.getCause()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** A file that could not be read yet is never overwritten. */
    private void syncNow() {
        onSyncBegun();
        try {
            if (saved == null) {
                List<String> found = read();
                found.forEach(this::load);
                saved = found;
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
            onSynced();
        } catch (IOException | RuntimeException e) {
            failure = describeFailure(e.toString());
        }
    }

    private synchronized void onSyncBegun() {
        isSyncQueued = false;
    }

    /** The notes that were added while the disk hung are only saved by the sync that is queued behind this one. */
    private synchronized void onSynced() {
        failure = null;
        if (!isSyncQueued) {
            isOverdue = false;
        }
    }

    private String describeFailure(String cause) {
        return directory.path().resolve(FILE) + " cannot be " + (saved == null ? "read" : "written") + " (" + cause
                + "). Correct that before you restart the broker";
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
        return Optional.ofNullable(failure).or(this::delay).or(() -> Optional.ofNullable(damage));
    }

    private Optional<String> delay() {
        return isOverdue
                ? Optional.of(describeFailure("the disk has not answered within " + SYNC_LIMIT.toSeconds() + " s"))
                : Optional.empty();
    }
}

package dev.shelfmark.plugin.failover;

import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.store.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The journal's file: a header that says whose it is, and then one {@link JournalLine} after the other. One thread writes
 * it, and syncs all lines that have come meanwhile together.
 *
 * <p>If the file cannot be written, tiering goes on from memory. Stopping would fill Kafka's disks, and that is a nearer
 * danger than a kill together with a failover. Thread-safe.
 */
final class JournalFile {

    static final String NAME = "shelfmark-journal";

    private static final Logger LOG = LoggerFactory.getLogger(JournalFile.class);
    private static final String FORMAT = "version 1";
    private static final String CATALOGUE = "catalogue ";

    /** A disk that takes longer for a sync counts as failed. */
    private static final Duration SYNC_LIMIT = Duration.ofSeconds(5);

    /** The file is rewritten when the appended lines exceed its last size, and this. */
    private static final long MIN_APPENDED_BYTES = 1 << 20;

    private static final Future<?> DONE = CompletableFuture.completedFuture(true);

    private final StateDirectory directory;
    private final String clusterId;
    private final List<String> header;
    private final Executor thread;
    private final Supplier<Content> content;

    private @Nullable Batch next;
    private Future<?> lastWrite = DONE;
    private long bytesUntilRewrite;

    /** False from a failure until the next attempt, which writes all that is in memory. */
    private boolean takesLines = true;

    private volatile boolean isWritable;

    /**
     * What a journal's file holds.
     *
     * @param catalogueId the catalogue that the lines are about
     * @param isDamaged whether a line other than the last could not be read. The last one may be torn: its sync has never
     *     ended, so it was never acknowledged
     */
    record Content(String catalogueId, List<JournalLine> lines, boolean isDamaged) {}

    /** The lines of one sync. */
    private static final class Batch {
        private final List<String> lines = new ArrayList<>();
        private final CompletableFuture<Boolean> done = new CompletableFuture<>();
        private boolean rewritesFile;
    }

    /** @param content returns all that is in memory, for a rewrite */
    JournalFile(StateDirectory directory, String clusterId, int brokerId, Executor thread, Supplier<Content> content) {
        this.directory = directory;
        this.clusterId = clusterId;
        this.header = List.of(FORMAT, "cluster " + clusterId, "broker " + brokerId);
        this.thread = thread;
        this.content = content;
        this.isWritable = directory.exists();
    }

    Path path() {
        return directory.path().resolve(NAME);
    }

    /**
     * Returns what the file holds, or empty if there is none.
     *
     * @throws IOException if it cannot be read, or is not this broker's journal; the message says which
     */
    Optional<Content> read() throws IOException {
        Optional<List<String>> file = directory.read(NAME);
        if (file.isEmpty()) {
            return Optional.empty();
        }
        List<String> texts = file.get();
        int first = header.size() + 1;
        if (texts.size() < first
                || !texts.get(0).equals(FORMAT)
                || !texts.get(first - 1).startsWith(CATALOGUE)) {
            throw new IOException("its header is damaged or of another version");
        }
        if (!texts.subList(0, header.size()).equals(header)) {
            throw new IOException(
                    "it is of " + texts.get(2) + " in " + texts.get(1) + ": it was copied from elsewhere");
        }
        List<JournalLine> lines = new ArrayList<>();
        int firstUnreadable = texts.size();
        for (int i = first; i < texts.size(); i++) {
            Optional<JournalLine> line = JournalLine.parse(texts.get(i));
            line.ifPresent(lines::add);
            firstUnreadable = line.isEmpty() ? Math.min(firstUnreadable, i) : firstUnreadable;
        }
        boolean isDamaged = firstUnreadable < texts.size() - 1;
        if (isDamaged) {
            LOG.warn(
                    "Cluster {}: {} is damaged at line {}. This broker uses the intact lines. If the database has failed"
                            + " over while the broker was down, run 'shelfmark check' with the brokers and the bucket",
                    clusterId,
                    path(),
                    firstUnreadable + 1);
        } else if (firstUnreadable < texts.size()) {
            LOG.info(
                    "Cluster {}: the last line of {} is torn, as after a power failure, and is ignored",
                    clusterId,
                    path());
        }
        return Optional.of(new Content(texts.get(first - 1).substring(CATALOGUE.length()), lines, isDamaged));
    }

    /** Queues a line that is already in memory. Never blocks. The result is for {@link #await}. */
    synchronized Future<?> append(JournalLine line) {
        if (!takesLines) {
            return DONE;
        }
        bytesUntilRewrite -= line.size();
        return submit(batch -> {
            batch.lines.add(line.text());
            batch.rewritesFile |= bytesUntilRewrite < 0;
        });
    }

    /** Replaces the file by what is in memory, in the background. */
    synchronized void rewrite() {
        Future<?> unused = submit(batch -> batch.rewritesFile = true);
    }

    private Future<?> submit(Consumer<Batch> work) {
        Batch waiting = next;
        Batch batch = waiting == null ? new Batch() : waiting;
        work.accept(batch);
        next = batch;
        lastWrite = batch.done;
        try {
            if (waiting == null) {
                thread.execute(() -> write(batch));
            }
        } catch (RejectedExecutionException closed) {
            next = null;
            batch.done.completeExceptionally(closed);
        }
        return batch.done;
    }

    private void write(Batch batch) {
        try {
            if (!begin(batch)) {
                return;
            }
            if (batch.rewritesFile) {
                replaceFile();
            } else {
                directory.append(NAME, batch.lines);
            }
        } catch (IOException | RuntimeException e) {
            onFailure(e.toString());
        } finally {
            batch.done.complete(true);
        }
    }

    /** Closes a batch. Returns false if its lines would follow a failed write, which may have left half a line. */
    private synchronized boolean begin(Batch batch) {
        next = null;
        if (batch.rewritesFile) {
            takesLines = true;
            bytesUntilRewrite = MIN_APPENDED_BYTES;
        }
        return takesLines;
    }

    private void replaceFile() throws IOException {
        Content all = content.get();
        List<String> texts = new ArrayList<>(header);
        texts.add(CATALOGUE + all.catalogueId());
        all.lines().forEach(line -> texts.add(line.text()));
        directory.write(NAME, texts);
        onReplaced(all.lines().stream().mapToLong(JournalLine::size).sum());
    }

    private synchronized void onReplaced(long bytes) {
        bytesUntilRewrite += Math.max(0, bytes - MIN_APPENDED_BYTES);
        if (takesLines && !isWritable && directory.exists()) {
            isWritable = true;
            LOG.info("Cluster {}: {} can be written again", clusterId, path());
        }
    }

    private synchronized void onFailure(String why) {
        takesLines = false;
        if (isWritable) {
            isWritable = false;
            LOG.warn(
                    "Cluster {}: {} cannot be written: {}. Tiering goes on, but if this broker stops and the database"
                            + " then loses commits, records can be lost. Free or replace the disk; the broker tries again every minute",
                    clusterId,
                    path(),
                    why);
        }
    }

    /**
     * Waits until a line is synced, or the file has failed.
     *
     * @throws StoreException.Unavailable if the thread is interrupted, or the plugin is closed
     */
    void await(Future<?> write) {
        try {
            write.get(SYNC_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw new StoreException.Unavailable("the plugin is closed", e);
        } catch (TimeoutException e) {
            onFailure("a sync has taken more than " + SYNC_LIMIT.toSeconds() + " s");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoreException.Unavailable("interrupted while waiting for the sync of " + path(), e);
        }
    }

    /** Tries again after a failure. */
    synchronized void retry() {
        if (!takesLines) {
            rewrite();
        }
    }

    /** Returns the last write, for {@link #await}. */
    synchronized Future<?> lastWrite() {
        return takesLines ? lastWrite : DONE;
    }

    boolean isWritable() {
        return isWritable;
    }
}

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
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The journal's file: a header that names its owner, followed by {@link JournalLine}s. A single thread writes the file,
 * and syncs all waiting lines together (group commit).
 *
 * <p>If the file cannot be written, tiering continues with the journal in memory. Stopping would fill Kafka's disks,
 * whereas an outdated journal costs at most a repair ({@link LogComparison}). The file can fall behind in two ways:
 *
 * <ul>
 *   <li>A sync is slow. Callers stop waiting, but their lines are still queued, and are written as soon as the disk answers.
 *   <li>A write fails, and may have left half a line. We then try every few seconds to rewrite the whole file, until we
 *       succeed.
 * </ul>
 *
 * <p>Thread-safe.
 */
final class JournalFile {

    static final String NAME = "shelfmark-journal";

    private static final Logger LOG = LoggerFactory.getLogger(JournalFile.class);
    private static final String FORMAT = "version 2";
    private static final String CATALOGUE = "catalogue ";

    /** How long a caller waits for a sync. */
    private static final Duration SYNC_LIMIT = Duration.ofSeconds(5);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

    /**
     * The file is compacted when the appended lines exceed both this minimum and the file's size after the last
     * rewrite.
     */
    private static final long MIN_APPENDED_BYTES = 1 << 20;

    private static final Future<?> DONE = CompletableFuture.completedFuture(true);

    private final StateDirectory directory;
    private final String clusterId;
    private final List<String> header;
    private final ScheduledExecutorService thread;
    private final Supplier<Content> content;

    /** The batch that the thread will write next. */
    private @Nullable Batch next;

    private Future<?> lastWrite = DONE;
    private int unfinishedBatches;
    private long bytesUntilRewrite;

    /** False between a failed write and the next attempt, which rewrites the whole file from memory. */
    private boolean takesLines = true;

    private boolean isClosed;
    private volatile @Nullable String failure;

    /**
     * What a journal's file holds.
     *
     * @param catalogueId the catalogue that the lines are about
     */
    record Content(String catalogueId, List<JournalLine> lines) {}

    private static final class Batch {
        private final List<String> lines = new ArrayList<>();
        private boolean rewritesFile;
    }

    /** @param content returns the whole journal from memory, for a rewrite */
    JournalFile(
            StateDirectory directory,
            String clusterId,
            int brokerId,
            ScheduledExecutorService thread,
            Supplier<Content> content) {
        this.directory = directory;
        this.clusterId = clusterId;
        this.header = List.of(FORMAT, "cluster " + clusterId, "broker " + brokerId);
        this.thread = thread;
        this.content = content;
    }

    Path path() {
        return directory.path().resolve(NAME);
    }

    /**
     * Returns what the file holds, or empty if there is no file.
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
            throw new IOException("its header is damaged, or was written by another version of Shelfmark");
        }
        if (!texts.subList(0, header.size()).equals(header)) {
            throw new IOException(
                    "it belongs to " + texts.get(2) + " in " + texts.get(1) + ", so it was copied from elsewhere");
        }
        List<JournalLine> lines = new ArrayList<>();
        int firstUnreadable = texts.size();
        for (int i = first; i < texts.size(); i++) {
            Optional<JournalLine> line = JournalLine.parse(texts.get(i));
            line.ifPresent(lines::add);
            firstUnreadable = line.isEmpty() ? Math.min(firstUnreadable, i) : firstUnreadable;
        }
        // A torn last line is harmless, because its sync never finished, so it was never acknowledged.
        if (firstUnreadable < texts.size() - 1) {
            LOG.warn(
                    "Cluster {}: {} is damaged at line {}. This broker uses the intact lines, and reads Kafka's own files to find out how far each partition is tiered",
                    clusterId,
                    path(),
                    firstUnreadable + 1);
        } else if (firstUnreadable < texts.size()) {
            LOG.info(
                    "Cluster {}: the last line of {} is incomplete and will be ignored. This is normal after a power failure",
                    clusterId,
                    path());
        }
        return Optional.of(new Content(texts.get(first - 1).substring(CATALOGUE.length()), lines));
    }

    /** Queues a line that the journal already has in memory. Never blocks. Pass the result to {@link #await}. */
    synchronized Future<?> append(JournalLine line) {
        bytesUntilRewrite -= line.size();
        Batch batch = next == null ? new Batch() : next;
        batch.rewritesFile |= bytesUntilRewrite < 0;
        // A rewrite reads the journal in memory, so we need not queue the line. This keeps a hung disk from filling the
        // heap.
        if (!batch.rewritesFile) {
            batch.lines.add(line.text());
        }
        return submit(batch);
    }

    /** Rewrites the whole file from memory, in the background. */
    synchronized void rewrite() {
        Batch batch = next == null ? new Batch() : next;
        batch.rewritesFile = true;
        Future<?> unused = submit(batch);
    }

    private Future<?> submit(Batch batch) {
        if (isClosed) {
            return CompletableFuture.failedFuture(new IllegalStateException("closed"));
        }
        if (takesLines && next == null) {
            next = batch;
            unfinishedBatches++;
            lastWrite = thread.submit(() -> write(batch));
        }
        return lastWrite;
    }

    private void write(Batch batch) {
        try {
            boolean mayWrite = begin(batch);
            if (mayWrite && batch.rewritesFile) {
                replaceFile();
            } else if (mayWrite) {
                directory.append(NAME, batch.lines);
            }
            onFinished();
        } catch (IOException | RuntimeException | Error e) {
            onFailed(e);
        }
    }

    /** Stops adding lines to a batch. Returns false if the batch must be skipped because an earlier write failed. */
    private synchronized boolean begin(Batch batch) {
        next = null;
        if (batch.rewritesFile) {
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
    }

    private synchronized void onFinished() {
        unfinishedBatches--;
        if (takesLines && failure != null) {
            failure = null;
            LOG.info("Cluster {}: {} can be written again", clusterId, path());
        }
    }

    private synchronized void onFailed(Throwable cause) {
        unfinishedBatches--;
        takesLines = false;
        report(cause.toString());
        Future<?> unused = thread.schedule(this::retry, RETRY_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    private synchronized void retry() {
        if (!takesLines) {
            takesLines = true;
            rewrite();
        }
    }

    /**
     * Reports a slow sync, unless it has just finished, because there might then be no later batch to clear the report.
     */
    private synchronized void onSlowSync() {
        if (unfinishedBatches > 0) {
            report("a sync has taken more than " + SYNC_LIMIT.toSeconds() + " s");
        }
    }

    private void report(String cause) {
        boolean isNew = failure == null;
        failure = "the journal " + path() + " cannot be written (" + cause + "). "
                + "Tiering goes on, but if this broker stops and the database then loses commits, its partitions may need"
                + " a repair. The broker keeps trying; check the disk, its free space and the directory's permissions";
        if (isNew) {
            LOG.warn("Cluster {}: {}", clusterId, failure);
        }
    }

    /**
     * Waits until a line is synced, its write has failed, or the disk has turned out to be slow.
     *
     * @throws StoreException.Unavailable if the thread is interrupted, or the plugin is closed
     */
    void await(Future<?> write) {
        try {
            write.get(SYNC_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw new StoreException.Unavailable("the plugin is closed", e);
        } catch (TimeoutException e) {
            onSlowSync();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoreException.Unavailable("interrupted while waiting for the sync of " + path(), e);
        }
    }

    /** Returns why the file lags behind memory, and what to do; empty while it can be written. */
    Optional<String> failure() {
        return Optional.ofNullable(failure);
    }

    /** Tries once more if the last write failed, and waits a limited time for the queued lines to be written. */
    void close() {
        try {
            await(submitLastWrite());
        } finally {
            thread.shutdown();
        }
    }

    private synchronized Future<?> submitLastWrite() {
        retry();
        isClosed = true;
        return lastWrite;
    }
}

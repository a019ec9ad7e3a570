package dev.shelfmark.compat.remote;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Lets a test control the storage of a broker in another process, through marker files. The test creates
 * {@code before-copy.pause}; the storage creates {@code before-copy.reached} and waits until the test releases it.
 */
public final class StorageControl {

    /** A pause that a test never releases ends after this time. */
    private static final Duration LONGEST_PAUSE = Duration.ofMinutes(3);

    private static final Duration POLL = Duration.ofMillis(20);

    private final Path directory;

    /** Controls the storage that is configured with this directory. */
    public StorageControl(Path directory) {
        this.directory = directory;
    }

    /** From now on, the storage stops at this point. */
    public void pauseAt(StoragePoint point) {
        create(point.fileName("pause"));
    }

    /** From now on, the storage fails at this point, until {@link #release}. */
    public void failAt(StoragePoint point) {
        create(point.fileName("fail"));
    }

    /** Whether the storage has stopped at this point since {@link #pauseAt}. */
    public boolean reached(StoragePoint point) {
        return Files.exists(directory.resolve(point.fileName("reached")));
    }

    /** Ends the pause or failure at this point. */
    public void release(StoragePoint point) {
        delete(point.fileName("fail"));
        delete(point.fileName("pause"));
        delete(point.fileName("reached"));
    }

    /**
     * Called by the storage: pauses or fails if the test asked for it. An interrupt does not end the pause, just as it
     * does not end a real upload: a stale leader's copy may finish late.
     */
    void pass(StoragePoint point) throws IOException {
        if (Files.exists(directory.resolve(point.fileName("fail")))) {
            throw new IOException("failure injected by a test");
        }
        Path pause = directory.resolve(point.fileName("pause"));
        long end = System.nanoTime() + LONGEST_PAUSE.toNanos();
        boolean interrupted = false;
        while (Files.exists(pause) && System.nanoTime() < end) {
            create(point.fileName("reached"));
            LockSupport.parkNanos(POLL.toNanos());
            interrupted |= Thread.interrupted();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void create(String fileName) {
        try {
            Files.createDirectories(directory);
            Files.write(directory.resolve(fileName), new byte[0]);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create the marker " + fileName + " in " + directory, e);
        }
    }

    private void delete(String fileName) {
        try {
            Files.deleteIfExists(directory.resolve(fileName));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete the marker " + fileName + " in " + directory, e);
        }
    }
}

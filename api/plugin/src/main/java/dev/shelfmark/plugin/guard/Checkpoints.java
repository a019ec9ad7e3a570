package dev.shelfmark.plugin.guard;

import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.CoordinationState;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this broker's {@link CatalogueCheckpoint} in memory and in a file. If the file cannot be written, the broker
 * logs a warning and continues with the copy in memory. Only the polling thread calls this class. The file is written
 * on another thread, because a disk that hangs would otherwise stop the polls, and with them the heartbeat that reports
 * the problem.
 */
final class Checkpoints {

    private static final Logger LOG = LoggerFactory.getLogger(Checkpoints.class);

    private static final Duration WRITE_LIMIT = Duration.ofSeconds(5);

    private final String clusterId;
    private final int brokerId;
    private final CheckpointFile file;
    private final ExecutorService writer;

    private String directoryId = TextualId.of(UUID.randomUUID());
    private boolean isLoaded;
    private boolean isNewcomer;

    private @Nullable CatalogueCheckpoint seen;
    private @Nullable CatalogueCheckpoint written;

    private Future<?> lastWrite = CompletableFuture.completedFuture(true);
    private @Nullable String writeFailure;

    /** A file that cannot be read, is damaged, or belongs to another broker. The message says what to do. */
    static final class UnusableFileException extends Exception {
        UnusableFileException(Path file, Exception cause) {
            super(
                    "the file " + file
                            + ", in which this broker records what it has seen of the catalogue, cannot be used: "
                            + causeAndCure(cause),
                    cause);
        }

        private static String causeAndCure(Exception cause) {
            if (cause instanceof AccessDeniedException) {
                return "the broker's user may not read it. Correct the file's owner or permissions";
            }
            return cause.getMessage()
                    + ". Make sure that the database was not restored to an earlier state, and then remove the file";
        }
    }

    Checkpoints(BrokerIdentity broker, StateDirectory directory, ExecutorService writer) {
        this.writer = writer;
        this.clusterId = broker.clusterId();
        this.brokerId = broker.brokerId();
        this.file = new CheckpointFile(directory, "shelfmark-catalogue-checkpoint", clusterId, broker.brokerId());
    }

    Path path() {
        return file.path();
    }

    /**
     * Returns what this broker has seen of the catalogue, or null if it has no checkpoint. The first call reads the
     * file.
     */
    @Nullable
    CatalogueCheckpoint load() throws UnusableFileException {
        if (!isLoaded) {
            try {
                Optional<List<String>> lines = file.read();
                seen = lines.isPresent() ? CatalogueCheckpoint.parse(lines.get()) : null;
                written = seen;
            } catch (IOException | RuntimeException e) {
                throw new UnusableFileException(file.path(), e);
            }
            if (seen != null) {
                directoryId = seen.directoryId();
            }

            isNewcomer = seen == null;
            isLoaded = true;
        }
        return seen;
    }

    /** Makes the next {@link #load} read the file again, because the operator may have removed it. */
    void unload() {
        isLoaded = false;
    }

    /** Whether this process started without a checkpoint. */
    boolean isNewcomer() {
        return isNewcomer;
    }

    String directoryId() {
        return directoryId;
    }

    /** Saves what a poll found, once the broker has accepted the database. */
    void saveAccepted(Observation now) {
        CoordinationState coordination = now.coordination();
        Set<String> replaced = new TreeSet<>(coordination.replaces());
        long counter = coordination.broker(brokerId).counter();
        if (seen != null) {
            replaced.addAll(seen.ids());
            // A failover can lower the stored counter. We keep our higher value, because otherwise an old copy of these
            // disks could look current.
            counter = seen.isAbout(coordination) ? Math.max(counter, seen.counter()) : counter;
            if (!seen.catalogueId().equals(coordination.catalogueId())) {
                LOG.info(
                        "Cluster {}: this broker has accepted the catalogue {} as the replacement of {}",
                        clusterId,
                        coordination.catalogueId(),
                        seen.catalogueId());
            }
        }
        replaced.remove(coordination.catalogueId());
        seen = new CatalogueCheckpoint(
                coordination.catalogueId(),
                replaced,
                AdmissionRules.sourceOfTruth(seen, now),
                now.cluster().revision(),
                now.address(),
                counter,
                directoryId,
                coordination.server().id());
        write(seen);
    }

    /** Returns this broker's counter. Call {@link #saveAccepted} first. */
    long counter() {
        return Objects.requireNonNull(seen).counter();
    }

    /**
     * Raises the counter, but only if the file can be written. Otherwise the file would fall behind the database, and
     * the next start would mistake the disks for a copy.
     */
    void raiseCounter() {
        CatalogueCheckpoint raised = Objects.requireNonNull(seen).withCounter(counter() + 1);
        write(raised);
        if (raised.equals(written)) {
            seen = raised;
        }
    }

    private void write(CatalogueCheckpoint next) {
        boolean isUpToDate = next.equals(written) && writeFailure == null;
        if (isUpToDate || !lastWrite.isDone()) {
            return;
        }
        lastWrite = writer.submit(() -> {
            file.write(next.lines());
            return true;
        });
        try {
            lastWrite.get(WRITE_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
            written = next;
            writeFailure = null;
        } catch (ExecutionException e) {
            report(String.valueOf(e.getCause()));
        } catch (TimeoutException e) {
            report("a write has taken more than " + WRITE_LIMIT.toSeconds() + " s");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoreException.Unavailable("interrupted while writing " + file.path(), e);
        }
    }

    private void report(String cause) {
        boolean isNew = writeFailure == null;
        writeFailure = "the checkpoint " + file.path() + " cannot be written (" + cause
                + "), so after a restart this broker may not notice that the database was restored to an earlier time."
                + " The broker keeps trying; check the disk, its free space and the directory's permissions";
        if (isNew) {
            LOG.warn("Cluster {}: {}", clusterId, writeFailure);
        }
    }

    /** Returns why the file is out of date; empty if the last write succeeded. */
    Optional<String> writeFailure() {
        return Optional.ofNullable(writeFailure);
    }
}

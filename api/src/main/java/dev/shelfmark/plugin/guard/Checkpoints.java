package dev.shelfmark.plugin.guard;

import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.plugin.healing.BrokerIdentity;
import dev.shelfmark.plugin.healing.BrokerMemory;
import dev.shelfmark.plugin.healing.RoundHistory;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.CatalogueProgress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What this broker has seen, in memory and in its two files. If they cannot be written, it warns and remembers until it
 * stops. Only the polling thread calls it, except for {@link #close}.
 */
final class Checkpoints {

    private static final Logger LOG = LoggerFactory.getLogger(Checkpoints.class);

    /** Stands for the catalogue's id while Kafka's metadata topic is the source of truth. */
    private static final String NO_CATALOGUE = "";

    private final String clusterId;
    private final String process;
    private final BrokerMemory memory;
    private final CheckpointFile file;
    private final PartitionVersionCheckpoint partitions;
    private String directoryId = TextualId.of(UUID.randomUUID());
    private boolean isLoaded;
    private boolean isNewcomer;
    private boolean hasOpenedBefore;
    private @Nullable CatalogueCheckpoint seen;
    private @Nullable CatalogueCheckpoint written;

    /** The catalogue whose partitions are in memory; null before the first. */
    private @Nullable String catalogueInMemory;

    private boolean hasWarned;

    /** A file that cannot be read, is damaged, or belongs to another broker. The message says what to do. */
    static final class UnusableFileException extends Exception {
        UnusableFileException(Path file, Exception cause) {
            super(
                    "the file " + file + ", which says how far this broker has seen the catalogue, cannot be used: "
                            + cause.getMessage()
                            + "; make sure that the database was not restored to an earlier state, then remove the file",
                    cause);
        }
    }

    Checkpoints(BrokerIdentity broker, BrokerMemory memory, StateDirectory directory, Ticker ticker) {
        this.clusterId = broker.clusterId();
        this.process = broker.process();
        this.memory = memory;
        this.file = new CheckpointFile(directory, "shelfmark-catalogue-checkpoint", clusterId, broker.brokerId());
        this.partitions = new PartitionVersionCheckpoint(broker, memory, directory, ticker);
        if (!directory.exists()) {
            LOG.warn(
                    "Cluster {}: there is no directory {}, so this broker cannot notice a database that was restored "
                            + "to an earlier state while the broker was down; set rlmm.config.state.directory",
                    clusterId,
                    directory.path());
        }
    }

    Path path() {
        return file.path();
    }

    /** Returns what this broker has seen of the catalogue, or null if nothing. The first call reads the file. */
    @Nullable
    CatalogueCheckpoint load() throws UnusableFileException {
        if (!isLoaded) {
            try {
                Optional<List<String>> lines = file.read();
                seen = lines.isPresent() ? CatalogueCheckpoint.parse(lines.get()) : null;
            } catch (IOException | RuntimeException e) {
                throw new UnusableFileException(file.path(), e);
            }
            if (seen != null && !seen.directoryId().isEmpty()) {
                directoryId = seen.directoryId();
            }
            written = seen;
            hasOpenedBefore = seen != null;
            isNewcomer = seen == null;
            isLoaded = true;
        }
        return seen;
    }

    /** Makes the next {@link #load} read the file again, because the operator may have removed it. */
    void unload() {
        isLoaded = false;
    }

    /** Whether this process, or an earlier one with this directory, has used the catalogue. */
    boolean hasOpenedBefore() {
        return hasOpenedBefore;
    }

    /** Whether this process has started without a checkpoint. */
    boolean isNewcomer() {
        return isNewcomer;
    }

    String directoryId() {
        return directoryId;
    }

    /** Returns the rounds that this broker knows of this catalogue. */
    RoundHistory roundsOf(CatalogueProgress progress) {
        if (seen == null) {
            return RoundHistory.NONE;
        }
        return seen.isAbout(progress) ? seen.rounds() : RoundHistory.ofAccepted(progress);
    }

    /**
     * Makes the memory that of the polled catalogue. The first call reads the partitions' file. Another catalogue's
     * versions begin again, so what was seen, written and cached of the last one is dropped.
     */
    synchronized void switchCatalogue(Observation now) throws UnusableFileException {
        String next = AdmissionRules.isAuthoritative(seen, now) ? now.progress().catalogueId() : NO_CATALOGUE;
        if (next.equals(catalogueInMemory)) {
            return;
        }
        memory.trust().revoke();
        memory.versions().clear();
        memory.journal().clear();
        if (catalogueInMemory == null && !next.equals(NO_CATALOGUE)) {
            try {
                partitions.restore(next);
            } catch (IOException | RuntimeException e) {
                throw new UnusableFileException(partitions.path(), e);
            }
        }
        catalogueInMemory = next;
    }

    /** Saves that this broker takes part in a round. */
    void saveRound(Observation now, RoundHistory history) {
        if (seen != null && seen.isAbout(now.progress())) {
            save(seen.inRound(now.address(), history));
        } else {
            save(checkpointOf(now, now.progress(), history));
        }
    }

    /** Saves what a poll has found in a database that is in order. */
    void saveTrusted(Observation now, CatalogueProgress progress, RoundHistory history) {
        save(checkpointOf(now, progress, history));
        hasOpenedBefore = true;
    }

    private CatalogueCheckpoint checkpointOf(Observation now, CatalogueProgress progress, RoundHistory history) {
        Set<String> replaced = new TreeSet<>(progress.replaces());
        if (seen != null) {
            replaced.addAll(seen.ids());
        }
        replaced.remove(progress.catalogueId());
        NavigableMap<Integer, Long> counters = new TreeMap<>();
        progress.brokers().forEach(broker -> counters.put(broker.brokerId(), broker.counter()));
        return new CatalogueCheckpoint(
                progress.catalogueId(),
                replaced,
                AdmissionRules.isAuthoritative(seen, now),
                now.cluster().revision(),
                now.address(),
                counters,
                directoryId,
                process,
                progress.server(),
                history);
    }

    private synchronized void save(CatalogueCheckpoint next) {
        if (seen != null && !seen.catalogueId().equals(next.catalogueId())) {
            LOG.info(
                    "Cluster {}: the catalogue {} was accepted in the place of {}",
                    clusterId,
                    next.catalogueId(),
                    seen.catalogueId());
        }
        seen = next;
        try {
            // The partitions come first: the other file says that their quarantines have begun.
            partitions.saveIfDue(catalogueInMemory == null ? NO_CATALOGUE : catalogueInMemory);
            if (!next.equals(written)) {
                file.write(next.lines());
                written = next;
            }
            hasWarned = false;
        } catch (IOException | RuntimeException e) {
            warnUnwritable(e);
        }
    }

    /** Saves the latest versions, for the broker's next start. */
    synchronized void close() {
        try {
            if (catalogueInMemory != null) {
                partitions.save(catalogueInMemory);
            }
        } catch (IOException | RuntimeException e) {
            warnUnwritable(e);
        }
    }

    private void warnUnwritable(Exception e) {
        if (!hasWarned) {
            hasWarned = true;
            LOG.warn(
                    "Cluster {}: this broker's checkpoint files cannot be written, so after a restart it may not notice"
                            + " a database that was rolled back by little: {}",
                    clusterId,
                    e.toString());
        }
    }
}

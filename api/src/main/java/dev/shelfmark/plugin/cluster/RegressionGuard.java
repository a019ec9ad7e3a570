package dev.shelfmark.plugin.cluster;

import dev.shelfmark.catalogue.SeenVersions;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.BrokerProgress.Regression;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects, also after a restart, that the database was restored to an earlier state or that another catalogue has taken
 * its place. It compares the progress that the store has recorded for each broker with what this broker has seen, and
 * keeps the latter in a file. Not thread-safe, except for {@link #committed}.
 */
final class RegressionGuard {

    private static final Logger LOG = LoggerFactory.getLogger(RegressionGuard.class);
    private static final String NEXT_STEP =
            "; nothing is answered until an operator has reconciled it: do not restart brokers, and follow docs/restore.md";

    private final String clusterId;
    private final int brokerId;
    private final CheckpointFile file;
    private final PartitionVersionCheckpoint versions;
    private @Nullable CatalogueCheckpoint seen;
    private boolean fileRead;
    private boolean unwritableTold;
    private final DuplicateBrokerGuard process;
    private boolean begun;
    private boolean moved;
    private volatile boolean uncounted;

    /**
     * @param versions what this broker sees of single partitions; forgotten when another catalogue is accepted
     * @param process this process, among those that work as this cluster's brokers
     * @param directory where the files are kept. If it does not exist, the guard forgets what it has seen when the
     *     broker stops
     */
    RegressionGuard(
            String clusterId, int brokerId, SeenVersions versions, DuplicateBrokerGuard process, Path directory) {
        this.clusterId = clusterId;
        this.brokerId = brokerId;
        this.process = process;
        this.file = new CheckpointFile(directory, "shelfmark-catalogue-checkpoint", clusterId, brokerId);
        this.versions = new PartitionVersionCheckpoint(
                versions,
                clusterId,
                new CheckpointFile(directory, "shelfmark-partitions-checkpoint", clusterId, brokerId));
        if (!Files.isDirectory(directory)) {
            LOG.warn(
                    "Cluster {}: there is no directory {}, so this broker cannot notice a database that was restored "
                            + "to an earlier state while the broker was down; set rlmm.config.state.directory",
                    clusterId,
                    directory);
        }
    }

    /** Records that this broker has committed something that its counter does not show yet. Thread-safe. */
    void committed() {
        uncounted = true;
    }

    /**
     * Compares the store's progress with what this broker has seen.
     *
     * @param cluster the cluster's record as just read, or null if there is none
     * @return why the catalogue must not be used, or empty if nothing is wrong
     * @throws StoreException if the store cannot be read
     */
    Optional<String> check(CatalogueStore store, @Nullable ClusterRecord cluster) {
        if (!fileRead) {
            try {
                Optional<List<String>> lines = file.read();
                seen = lines.isPresent() ? CatalogueCheckpoint.parse(lines.get()) : null;
                fileRead = true;
            } catch (IOException | RuntimeException e) {
                return Optional.of(unusable(file.path().toString(), e));
            }
        }
        CatalogueCheckpoint trusted = trusted();
        if (cluster == null) {
            return trusted == null
                    ? Optional.empty()
                    : Optional.of(
                            "cluster " + clusterId + " is unknown to the database, but this broker has worked with"
                                    + " the catalogue " + trusted.catalogueId() + NEXT_STEP);
        }
        SourceOfTruth source = cluster.state().sourceOfTruth();
        // RESTORING names no source of truth, so the previous one still holds.
        return check(
                store,
                cluster,
                source == SourceOfTruth.CATALOGUE || (source == SourceOfTruth.NOWHERE && trusted != null));
    }

    /**
     * Returns what the store is compared with. Null if Kafka's metadata topic was the source of truth, because then the
     * catalogue may be created anew.
     */
    private @Nullable CatalogueCheckpoint trusted() {
        return seen != null && seen.authoritative() ? seen : null;
    }

    private Optional<String> check(CatalogueStore store, ClusterRecord cluster, boolean authoritative) {
        CatalogueProgress progress = progress(store);
        CatalogueCheckpoint trusted = trusted();
        CatalogueCheckpoint last = seen;
        if (last != null) {
            Optional<String> contradiction = last.contradicts(progress)
                    .filter(unused -> last.authoritative())
                    .or(() -> last.fellBack(progress, cluster));
            if (contradiction.isPresent()) {
                warnOthers(store, progress, new Regression(progress.catalogueId(), last.ids(), contradiction.get()));
                return contradiction.map(reason -> reason + NEXT_STEP);
            }
        }
        if (!begun && authoritative) {
            Optional<String> twin = ranElsewhere(trusted, progress);
            if (twin.isPresent()) {
                // Read the file again next time, because the operator may have removed it.
                fileRead = false;
                seen = null;
                process.report(store, progress, twin);
                return twin;
            }
            begun = true;
            moved = trusted != null
                    && trusted.catalogueId().equals(progress.catalogueId())
                    && !trusted.address().equals(store.address());
        }
        Optional<String> noticed = noticedByOthers(progress);
        if (noticed.isPresent()) {
            return noticed.map(reason -> reason + NEXT_STEP);
        }
        Optional<String> notAlone =
                authoritative ? process.check(store, progress).or(() -> elsewhere(store, progress)) : Optional.empty();
        process.report(store, progress, notAlone);
        if (notAlone.isPresent()) {
            return notAlone;
        }
        Set<String> earlier = last == null ? Set.of() : last.ids();
        CatalogueCheckpoint now =
                CatalogueCheckpoint.of(progress, earlier, authoritative, cluster.revision(), store.address());
        try {
            versions.of(now.authoritative() ? now.catalogueId() : "");
            if (versions.exchange(progress) && process.mayWrite()) {
                // The notice is written with the counter.
                uncounted = true;
            }
        } catch (IOException | RuntimeException e) {
            return Optional.of(unusable("shelfmark-partitions-checkpoint", e));
        }
        remember(now);
        return Optional.empty();
    }

    /**
     * Compares this broker's own counter, which nobody else raises, when it starts. If the store has a higher one than
     * the file, the file is a copy: that of a staging cluster, or of disks that were set back. One more is normal after
     * a kill between the two writes.
     */
    private Optional<String> ranElsewhere(@Nullable CatalogueCheckpoint trusted, CatalogueProgress progress) {
        if (trusted != null && !trusted.catalogueId().equals(progress.catalogueId())) {
            // Accepted in the place of the one that the file is about, whose counters say nothing here.
            return Optional.empty();
        }
        long known = trusted == null ? 0 : trusted.counters().getOrDefault(brokerId, 0L);
        long found = progress.broker(brokerId).counter();
        if (found <= (trusted == null ? 0 : known + 1)) {
            return Optional.empty();
        }
        if (trusted == null) {
            LOG.warn(
                    "Cluster {}: the database knows broker {}, but its checkpoint is not in the state directory. That is normal"
                            + " for new disks. Otherwise check the order of log.dirs, and run 'shelfmark check' with the brokers and the"
                            + " bucket: this broker cannot tell whether the database went back",
                    clusterId,
                    brokerId);
            return Optional.empty();
        }
        return Optional.of("broker " + brokerId + " has committed changes that these disks do not know (its counter is "
                + found + ", and the file " + file.path() + " says " + known
                + "): another process runs as broker " + brokerId + " of cluster " + clusterId
                + ", or the disks are an older copy. If this is a copy for tests, give it a catalogue of its own. If the disks"
                + " were set back on purpose, remove the file");
    }

    /**
     * Returns why this database may be a copy, while the other brokers go on with the original. Their changes would be
     * missing here.
     */
    private Optional<String> elsewhere(CatalogueStore store, CatalogueProgress progress) {
        CatalogueCheckpoint before = seen;
        if (!moved || before == null || !before.catalogueId().equals(progress.catalogueId())) {
            return Optional.empty();
        }
        List<Integer> missing = process.missing(store, progress);
        moved = !missing.isEmpty();
        return moved
                ? Optional.of(
                        "this broker was given another database, " + store.address() + " in the place of "
                                + before.address() + ", and the brokers " + missing
                                + " do not answer there. If they use the old one,"
                                + " one of the two is a copy: give all brokers the same, and this one opens with the last. If they"
                                + " are gone for good, run 'shelfmark state forget-broker'. See docs/lifecycle.md#move-the-catalogue")
                : Optional.empty();
    }

    private CatalogueProgress progress(CatalogueStore store) {
        Optional<CatalogueProgress> found = store.progress(clusterId);
        if (found.isEmpty()) {
            store.begin(clusterId, TextualId.of(UUID.randomUUID()));
            found = store.progress(clusterId);
        }
        return found.orElseThrow(() ->
                new StoreException.Unavailable("the id of the catalogue of cluster " + clusterId + " is gone", null));
    }

    private Optional<String> noticedByOthers(CatalogueProgress progress) {
        return progress.brokers().stream()
                .filter(broker -> broker.regression().catalogueId().equals(progress.catalogueId()))
                .findFirst()
                .map(broker -> "broker " + broker.brokerId() + " reports: "
                        + broker.regression().reason());
    }

    private void warnOthers(CatalogueStore store, CatalogueProgress progress, Regression notice) {
        // Asks the store, because a late write of this broker's counter may have replaced the notice.
        BrokerProgress own = progress.broker(brokerId);
        if (own.regression().catalogueId().equals(progress.catalogueId())) {
            return;
        }
        try {
            store.putProgress(clusterId, new BrokerProgress(brokerId, own.counter(), notice));
        } catch (StoreException e) {
            LOG.debug("Cluster {}: the other brokers can't be warned yet", clusterId, e);
        }
    }

    private void remember(CatalogueCheckpoint now) {
        CatalogueCheckpoint before = seen;
        if (before != null && !before.catalogueId().equals(now.catalogueId())) {
            LOG.info(
                    "Cluster {}: the catalogue {} was accepted in the place of {}",
                    clusterId,
                    now.catalogueId(),
                    before.catalogueId());
        }
        seen = now;
        save(() -> {
            if (!now.equals(before)) {
                file.write(now.lines());
            }
            versions.save();
        });
    }

    private interface Saving {
        void run() throws IOException;
    }

    private void save(Saving files) {
        try {
            files.run();
            unwritableTold = false;
        } catch (IOException | RuntimeException e) {
            if (!unwritableTold) {
                unwritableTold = true;
                LOG.warn(
                        "Cluster {}: this broker's checkpoint files can't be written, so a database that goes back by"
                                + " little may not be noticed after a restart: {}",
                        clusterId,
                        e.toString());
            }
        }
    }

    /** Saves what was seen, for the broker's next start. */
    void close() {
        save(versions::close);
    }

    private static String unusable(String file, Exception e) {
        return "the file " + file + ", which says how far this broker has seen the catalogue, cannot be used: "
                + e.getMessage()
                + "; make sure that the database was not restored to an earlier state, then remove the file";
    }

    /**
     * Raises this broker's counter if it has committed something since the last time.
     *
     * @throws StoreException if the counter could not be written; the next call tries again
     */
    void count(CatalogueStore store) {
        CatalogueCheckpoint before = seen;
        if (!uncounted || before == null) {
            return;
        }
        // Reset first: what is committed from here on is counted by the next call.
        uncounted = false;
        try {
            long counter = before.counters().getOrDefault(brokerId, 0L) + 1;
            store.putProgress(clusterId, new BrokerProgress(brokerId, counter, versions.notice()));
            remember(before.counted(brokerId, counter));
        } catch (RuntimeException | Error e) {
            uncounted = true;
            throw e;
        }
    }
}

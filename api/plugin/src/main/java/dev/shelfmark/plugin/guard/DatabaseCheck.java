package dev.shelfmark.plugin.guard;

import dev.shelfmark.catalogue.CheckedServer;
import dev.shelfmark.plugin.broker.BrokerState;
import dev.shelfmark.plugin.broker.LogDirectories;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.plugin.failover.Failover;
import dev.shelfmark.plugin.guard.AdmissionRules.Admission;
import dev.shelfmark.plugin.guard.Checkpoints.UnusableFileException;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.Refusal;
import java.io.IOException;
import java.time.Clock;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides at each poll whether this broker may use the database. It asks two questions, in this order:
 *
 * <ol>
 *   <li>Is this the catalogue that the broker knows? ({@link AdmissionRules}, {@link UnimportedData})
 *   <li>Is this process the broker, and not a copy? ({@link IdentityCheck})
 * </ol>
 *
 * <p>Lost commits are detected separately, for each partition, by {@link Failover}.
 *
 * <p>The result of a poll is a {@link Verdict}, and docs/design/refusals.md describes each refusal. Only the polling
 * thread calls this class, except where a method says otherwise.
 */
public final class DatabaseCheck {

    private static final Logger LOG = LoggerFactory.getLogger(DatabaseCheck.class);

    private final CatalogueStore store;
    private final BrokerIdentity broker;
    private final CheckedServer checkedServer;
    private final Failover failover;
    private final Clock clock;
    private final ExecutorService checkpointWriter;
    private final Checkpoints checkpoints;
    private final OwnRegistration registration;
    private final DuplicateBrokerCheck duplicates;
    private final RefusalNotices notices;
    private final BrokerRecordWriter writer;
    private final IdentityCheck identity;
    private final UnimportedData unimportedData;
    private final SilentBrokers silentBrokers;

    /** The id of the catalogue that the journal belongs to; null until the first catalogue is admitted. */
    private @Nullable String journalledCatalogue;

    private volatile Verdict verdict = new Verdict.Paused("the database has not been reached yet");

    /**
     * Tiered storage is paused until the first successful {@link #check}.
     *
     * @param checkedServer accepted by this check while the broker is admitted
     * @param stateDirectory where the checkpoint is kept
     */
    public DatabaseCheck(
            CatalogueStore store,
            BrokerIdentity broker,
            CheckedServer checkedServer,
            Failover failover,
            StateDirectory stateDirectory,
            LogDirectories logDirectories,
            PluginEnvironment environment) {
        Ticker ticker = environment.ticker();
        this.store = store;
        this.broker = broker;
        this.checkedServer = checkedServer;
        this.failover = failover;
        this.clock = environment.clock();
        this.checkpointWriter = environment.pool(broker.brokerId(), "checkpoint", 1, 1);
        this.checkpoints = new Checkpoints(broker, stateDirectory, checkpointWriter);
        this.registration = new OwnRegistration(store, broker);
        this.duplicates = new DuplicateBrokerCheck(
                broker, registration, () -> failover.hasAssignments() && !BrokerState.isStarting(), ticker);
        this.notices = new RefusalNotices(broker, registration);
        this.writer = new BrokerRecordWriter(store, broker, checkpoints, ticker);
        this.identity = new IdentityCheck(broker, checkpoints, duplicates, new NewAddressCheck(store, broker));
        this.unimportedData = new UnimportedData(broker, logDirectories);
        this.silentBrokers = new SilentBrokers(ticker);
    }

    /**
     * Examines the database, and returns whether this broker may use it.
     *
     * @param cluster the cluster's record as just read, or null if there is none
     * @param serverChanges the store's count of server changes before that read
     * @throws StoreException if the store fails. The last verdict then stands, unless the server has changed
     */
    public Verdict check(@Nullable ClusterRecord cluster, long serverChanges) {
        Verdict next;
        try {
            CatalogueCheckpoint seen = checkpoints.load();
            next = cluster == null ? refuseUnknownCluster(seen) : check(seen, cluster, serverChanges);
        } catch (UnusableFileException e) {
            next = new Verdict.Paused(String.valueOf(e.getMessage()));
        }
        if (!(next instanceof Verdict.Admitted)) {
            checkedServer.revoke();
            silentBrokers.reset();
        }
        verdict = next;
        return next;
    }

    private Verdict refuseUnknownCluster(@Nullable CatalogueCheckpoint seen) {
        if (seen != null && seen.authoritative()) {
            return new Verdict.Paused(AdmissionRules.unknownCluster(broker.clusterId(), seen));
        }
        return new Verdict.Paused("cluster " + broker.clusterId() + " is not registered; run 'shelfmark init' for a new"
                + " cluster, 'shelfmark migrate' for one that has tiered data, or 'shelfmark repair' if its catalogue was"
                + " lost");
    }

    private Verdict check(@Nullable CatalogueCheckpoint seen, ClusterRecord cluster, long serverChanges)
            throws UnusableFileException {
        Observation now = observe(cluster, serverChanges);
        registration.observe(now.coordination());
        Admission admission =
                checkpoints.isNewcomer() ? AdmissionRules.admitNewcomer(seen, now) : AdmissionRules.admit(seen, now);
        if (!(admission instanceof Admission.Admit)) {
            return refuse(admission, now);
        }
        Optional<String> unimported = unimportedData.objection(seen, now);
        if (unimported.isPresent()) {
            return new Verdict.Paused(unimported.get());
        }
        if (!AdmissionRules.isAuthoritative(seen, now)) {
            useCatalogue(Failover.NO_CATALOGUE);
            return admit(now);
        }
        Optional<Refusal> copy = identity.check(seen, now);
        if (copy.isPresent()) {
            return refuseAlone(copy.get(), now);
        }
        if (hasChangedDuringFirstRegistration(now)) {
            return new Verdict.Paused("the cluster's record has just changed");
        }
        useCatalogue(now.coordination().catalogueId());
        return admit(now);
    }

    /**
     * Closes a race with a command that pauses the cluster. That command waits only for registered brokers, so it may
     * have missed this one. After our first registration, we therefore read the cluster's record again.
     */
    private boolean hasChangedDuringFirstRegistration(Observation now) {
        BrokerRegistration before = now.coordination().broker(broker.brokerId()).registration();
        return before.state() == BrokerRegistration.State.NONE
                && !store.cluster(broker.clusterId()).equals(Optional.of(now.cluster()));
    }

    private Observation observe(ClusterRecord cluster, long serverChanges) {
        String clusterId = broker.clusterId();
        Optional<CoordinationState> coordination = store.coordination(clusterId);
        if (coordination.isEmpty()) {
            store.initCatalogueId(clusterId, TextualId.of(UUID.randomUUID()));
            coordination = store.coordination(clusterId);
        }
        if (coordination.isEmpty() || store.serverChanges() != serverChanges) {
            throw new StoreException.Unavailable(
                    "the database server changed while cluster " + clusterId + " was being read", null);
        }
        return new Observation(
                cluster,
                coordination.get(),
                store.address(),
                serverChanges,
                clock.instant().plus(store.clockOffset()));
    }

    private Verdict refuse(Admission admission, Observation now) {
        checkedServer.revoke();
        if (admission instanceof Admission.PauseAlone alone) {
            return refuseAlone(alone.refusal(), now);
        }
        if (admission instanceof Admission.PauseCluster pause) {
            return pauseCluster(pause.refusal(), now);
        }
        return new Verdict.Paused(((Admission.FollowOthers) admission).reason());
    }

    private Verdict refuseAlone(Refusal refusal, Observation now) {
        checkedServer.revoke();
        tryToPublish(() -> notices.publish(refusal, now));
        return new Verdict.Paused(refusal.reason());
    }

    private Verdict pauseCluster(Refusal refusal, Observation now) {
        if (now.coordination().statusOf(broker.brokerId()).pausedBecause().isEmpty()) {
            tryToPublish(() -> writePause(refusal, now));
        }
        return new Verdict.Paused(refusal.reason());
    }

    /** Only the process that is registered as this broker may pause the whole cluster. */
    private void writePause(Refusal refusal, Observation now) {
        CoordinationState coordination = now.coordination();
        if (duplicates.register(checkpoints.directoryId()).isPresent()) {
            notices.publish(
                    new Refusal(Refusal.Kind.FOREIGN_PROCESS, coordination.catalogueId(), Set.of(), refusal.reason()),
                    now);
        } else if (duplicates.isRegistered()) {
            writer.writePause(coordination, refusal);
        }
    }

    /** A refusal stands even if it cannot be written yet. The next poll tries again. */
    private void tryToPublish(Runnable write) {
        try {
            write.run();
        } catch (StoreException e) {
            LOG.debug("Cluster {}: this broker's refusal cannot be written yet", broker.clusterId(), e);
        }
    }

    private void useCatalogue(String catalogueId) throws UnusableFileException {
        if (catalogueId.equals(journalledCatalogue)) {
            return;
        }
        checkedServer.revoke();
        try {
            failover.useCatalogue(catalogueId);
        } catch (IOException | RuntimeException e) {
            throw new UnusableFileException(failover.journalPath(), e);
        }
        journalledCatalogue = catalogueId;
    }

    /** Updates the checkpoint, the repair locks and the cache, and only then lets calls use the database. */
    private Verdict admit(Observation now) {
        checkpoints.saveAccepted(now);
        failover.onPoll(now.cluster().state(), now.coordination().repairLock());
        if (!checkedServer.isAccepted()) {
            failover.onServerChanged();
            checkedServer.accept(now.serverChanges());
        }
        // This comes last, because the background work can run only once the database is accepted.
        failover.afterPoll();
        if (duplicates.isRegistered()) {
            tryToPublish(notices::onAdmitted);
        }
        return new Verdict.Admitted(now.coordination());
    }

    /**
     * Writes this broker's counter and its list of quarantined partitions. This is separate from {@link #check}, so
     * that Kafka's calls need not wait for it.
     *
     * @param admitted the verdict that {@link #check} has just returned
     * @throws StoreException if the record could not be written; the next poll tries again
     */
    public void publishRecord(Verdict.Admitted admitted) {
        if (mayWrite()) {
            CoordinationState coordination = admitted.coordination();
            writer.writeRecord(
                    coordination,
                    QuarantineNotice.of(
                            failover.quarantinedPartitions(),
                            coordination.repairLock().revision()));
            silentBrokers.observe(coordination).forEach(this::markStopped);
        }
    }

    private void markStopped(BrokerRecord silent) {
        BrokerRegistration last = silent.registration();
        store.putRegistration(
                broker.clusterId(),
                silent.brokerId(),
                BrokerRegistration.stopped(last.directoryId())
                        .withQuestion(last.askedBy())
                        .withRefusal(last.refusal()));
    }

    /**
     * Records a failed poll. The other brokers may have been cut off too, so we restart the timers after which we would
     * consider them dead.
     */
    public void onStoreFailure() {
        duplicates.restartWait();
        silentBrokers.reset();
    }

    /** Ends this process's registration, so that the broker may write at once after a restart. */
    public void leave() {
        if (mayWrite()) {
            duplicates.leave();
        }
    }

    /** Shuts down the thread that writes the checkpoint. Thread-safe. */
    public void close() {
        checkpointWriter.shutdown();
    }

    /** Records that this broker has committed something, so that its counter is raised. Thread-safe. */
    public void onCommit() {
        writer.onCommit();
    }

    /** Whether commits may begin: the database is accepted, and no other process can be working as this broker. Thread-safe. */
    public boolean mayWrite() {
        return duplicates.isRegistered() && checkedServer.isAccepted();
    }

    /**
     * Whether the server has changed since the broker was admitted, in which case the next poll must examine the new
     * server. Thread-safe.
     */
    public boolean awaitsExamination() {
        return verdict instanceof Verdict.Admitted && !checkedServer.isAccepted();
    }

    /** Returns why the checkpoint cannot be written, or empty if it can. Only for the polling thread. */
    public Optional<String> checkpointFailure() {
        return checkpoints.writeFailure();
    }

    /** Returns a note if the state directory did not survive the last restart. Only for the polling thread. */
    public Optional<String> lostStateNote() {
        return identity.lostStateNote();
    }

    /** Whether another process may be working as this broker, in which case this process must not write a heartbeat. */
    public boolean isContested() {
        return duplicates.isContested();
    }
}

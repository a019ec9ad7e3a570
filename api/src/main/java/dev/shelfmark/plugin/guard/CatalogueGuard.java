package dev.shelfmark.plugin.guard;

import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.plugin.guard.AdmissionRules.Admission;
import dev.shelfmark.plugin.guard.Checkpoints.UnusableFileException;
import dev.shelfmark.plugin.healing.BrokerIdentity;
import dev.shelfmark.plugin.healing.BrokerMemory;
import dev.shelfmark.plugin.healing.Healer;
import dev.shelfmark.plugin.healing.ProgressWriter;
import dev.shelfmark.plugin.healing.QuarantineKeeper;
import dev.shelfmark.plugin.healing.RoundHistory;
import dev.shelfmark.plugin.healing.SilentBrokers;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Doubt;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.Refusal;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides with each poll whether this broker may use the database. It asks four questions, in this order:
 *
 * <ol>
 *   <li>Is this the catalogue that the broker knows? ({@link AdmissionRules})
 *   <li>Is this process the broker? ({@link DuplicateBrokerGuard})
 *   <li>Has the database failed over? ({@link Healer})
 *   <li>Which partitions must wait all the same? ({@link QuarantineKeeper})
 * </ol>
 *
 * <p>A partition waits if it is <em>suspect</em>, because a read has found too low a version, or if a failover has left a
 * <em>doubt</em>, because some broker could not write its lost commits again.
 *
 * <p>The answer is a {@link Verdict}; docs/ARCHITECTURE.md has the diagram. Only the polling thread calls it, except where
 * a method says otherwise.
 */
public final class CatalogueGuard {

    private static final Logger LOG = LoggerFactory.getLogger(CatalogueGuard.class);

    private final CatalogueStore store;
    private final BrokerIdentity broker;
    private final BrokerMemory memory;
    private final SegmentCatalogue catalogue;
    private final Clock clock;
    private final Checkpoints checkpoints;
    private final DuplicateBrokerGuard duplicates;
    private final ProgressWriter writer;
    private final QuarantineKeeper quarantines;
    private final Healer healer;
    private final SilentBrokers silentBrokers;
    private boolean hasCheckedDisks;
    private long trustedServerChanges;

    /** The checkpoint that was found to be an older copy. It stays one, even if a failover lowers the counter again. */
    private @Nullable CatalogueCheckpoint olderCheckpoint;

    private volatile Verdict verdict = new Verdict.Closed("the store has not been reached yet");

    /**
     * Creates a guard that has seen no poll.
     *
     * @param catalogue its cache is dropped when what it holds may no longer be true
     * @param stateDirectory where the checkpoints are kept; it may not exist
     */
    public CatalogueGuard(
            CatalogueStore store,
            BrokerIdentity broker,
            BrokerMemory memory,
            SegmentCatalogue catalogue,
            Path stateDirectory,
            PluginEnvironment environment) {
        Ticker ticker = environment.ticker();
        this.store = store;
        this.broker = broker;
        this.memory = memory;
        this.catalogue = catalogue;
        this.clock = environment.clock();
        this.checkpoints = new Checkpoints(broker, memory, environment.stateDirectory(stateDirectory), ticker);
        this.duplicates = new DuplicateBrokerGuard(store, broker, memory.assignments()::hasBegun, ticker);
        this.writer = new ProgressWriter(store, broker, memory, ticker);
        this.quarantines = new QuarantineKeeper(store, broker, memory, catalogue, ticker);
        this.healer = new Healer(store, broker, memory, writer, quarantines, ticker);
        this.silentBrokers = new SilentBrokers(ticker);
    }

    /**
     * Examines the database.
     *
     * @param cluster the cluster's record as just read, or null if there is none
     * @param serverChanges the store's count of server changes before that read
     * @throws StoreException if the store fails. The last verdict then stands, but not on another server
     */
    public Verdict check(@Nullable ClusterRecord cluster, long serverChanges) {
        Verdict next;
        try {
            CatalogueCheckpoint seen = checkpoints.load();
            next = cluster == null ? refuseUnknownCluster(seen) : check(seen, cluster, serverChanges);
        } catch (UnusableFileException e) {
            next = new Verdict.Closed(String.valueOf(e.getMessage()));
        }
        if (!(next instanceof Verdict.Open)) {
            memory.trust().revoke();
            silentBrokers.reset();
        }
        verdict = next;
        return next;
    }

    private Verdict refuseUnknownCluster(@Nullable CatalogueCheckpoint seen) {
        if (seen != null && seen.authoritative()) {
            return new Verdict.Closed(AdmissionRules.unknownCluster(broker.clusterId(), seen));
        }
        return new Verdict.Closed("cluster " + broker.clusterId() + " is not registered; run 'shelfmark init' for a new"
                + " cluster, 'shelfmark migrate' for one that has tiered data, or 'shelfmark repair' if its catalogue was"
                + " lost");
    }

    private Verdict check(@Nullable CatalogueCheckpoint seen, ClusterRecord cluster, long serverChanges)
            throws UnusableFileException {
        // Before the read: a partition that becomes suspect later may be the first sign of a later failover.
        Set<PartitionKey> suspects =
                new HashSet<>(memory.versions().suspects().all().keySet());
        Observation now = observe(cluster, serverChanges);
        long seenCounter = seen != null && seen.isAbout(now.progress()) ? seen.counterOf(broker.brokerId()) : 0;
        duplicates.observe(now.progress());
        healer.notePredecessor(now.progress(), seen == null ? "" : seen.process(), seenCounter);

        Admission admission =
                checkpoints.isNewcomer() ? AdmissionRules.admitNewcomer(seen, now) : AdmissionRules.admit(seen, now);
        if (!(admission instanceof Admission.Admit)) {
            return refuse(admission, now);
        }

        RoundHistory history = checkpoints.roundsOf(now.progress());
        Healer.Poll poll = new Healer.Poll(
                now.progress(),
                serverChanges,
                AdmissionRules.evidence(seen, now, trustedServerChanges),
                history,
                seenCounter);
        boolean needsRound = AdmissionRules.holdsRounds(seen, now) && healer.needsRound(poll);
        if (needsRound) {
            // At once, because any of the requests below may fail.
            memory.trust().revoke();
        }

        Optional<Refusal> notThisBroker = proveIdentity(seen, now);
        if (notThisBroker.isPresent()) {
            return refuseAlone(notThisBroker.get(), now);
        }

        checkpoints.switchCatalogue(now);
        if (needsRound) {
            return heal(poll, now);
        }
        quarantines.confirmSuspects(suspects);
        return open(now, now.progress(), history);
    }

    private Observation observe(ClusterRecord cluster, long serverChanges) {
        String clusterId = broker.clusterId();
        Optional<CatalogueProgress> progress = store.progress(clusterId);
        if (progress.isEmpty()) {
            store.initCatalogueId(clusterId, TextualId.of(UUID.randomUUID()));
            progress = store.progress(clusterId);
        }
        if (progress.isEmpty() || store.serverChanges() != serverChanges) {
            throw new StoreException.Unavailable(
                    "the database has changed while cluster " + clusterId + " was read", null);
        }
        return new Observation(
                cluster,
                progress.get(),
                store.address(),
                serverChanges,
                clock.instant().plus(store.clockOffset()));
    }

    private Verdict refuse(Admission admission, Observation now) {
        memory.trust().revoke();
        if (admission instanceof Admission.RefuseAlone alone) {
            return refuseAlone(alone.refusal(), now);
        }
        if (admission instanceof Admission.CloseCluster closing) {
            return closeCluster(closing.refusal(), now);
        }
        return new Verdict.Closed(((Admission.FollowOthers) admission).reason());
    }

    private Verdict refuseAlone(Refusal refusal, Observation now) {
        memory.trust().revoke();
        tellOthers(() -> duplicates.publishRefusal(refusal, now));
        return new Verdict.Closed(refusal.reason());
    }

    private Verdict closeCluster(Refusal refusal, Observation now) {
        if (now.progress().statusOf(broker.brokerId()).closedBecause().isEmpty()) {
            tellOthers(() -> writeClosure(refusal, now));
        }
        return new Verdict.Closed(refusal.reason());
    }

    /** Only the process that is registered as this broker may close the cluster. */
    private void writeClosure(Refusal refusal, Observation now) {
        CatalogueProgress progress = now.progress();
        if (duplicates.register(checkpoints.directoryId()).isPresent()) {
            duplicates.publishRefusal(refusal(Refusal.Kind.STRANGER, progress, refusal.reason()), now);
        } else if (duplicates.isRegistered()) {
            writer.writeStatus(progress, progress.statusOf(broker.brokerId()).withClosure(refusal));
        }
    }

    /** A refusal stands even if the others cannot learn of it yet. The next poll tries again. */
    private void tellOthers(Runnable write) {
        try {
            write.run();
        } catch (StoreException e) {
            LOG.debug("Cluster {}: this broker's refusal cannot be written yet", broker.clusterId(), e);
        }
    }

    /** Returns why this process may be a copy of the broker, or may be alone in a copy of the database. */
    private Optional<Refusal> proveIdentity(@Nullable CatalogueCheckpoint seen, Observation now) {
        if (!AdmissionRules.isAuthoritative(seen, now)) {
            return Optional.empty();
        }
        CatalogueProgress progress = now.progress();
        Optional<String> olderDisks = hasCheckedDisks ? Optional.empty() : checkDisks(seen, progress);
        if (olderDisks.isPresent()) {
            return Optional.of(refusal(Refusal.Kind.OLDER_DISKS, progress, olderDisks.get()));
        }
        Optional<String> rival = duplicates.register(checkpoints.directoryId());
        if (rival.isPresent()) {
            return Optional.of(refusal(Refusal.Kind.DUPLICATE_BROKER, progress, rival.get()));
        }
        if (seen == null || !seen.isAbout(progress) || !AdmissionRules.hasOtherAddress(seen, now)) {
            return Optional.empty();
        }
        List<Integer> missing = duplicates.ask(AdmissionRules.brokersToAsk(broker.brokerId(), seen, progress));
        if (missing.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                refusal(
                        Refusal.Kind.MOVED_ALONE,
                        progress,
                        "this broker was given another database, " + now.address() + " instead of "
                                + seen.address()
                                + ", and the brokers " + missing
                                + " do not answer there. If they use the old one, one of the two"
                                + " is a copy: configure the same database on all brokers. This broker opens once all of them use it. If they are gone"
                                + " permanently, run 'shelfmark state forget-broker'. See docs/lifecycle.md#move-the-catalogue"));
    }

    private Optional<String> checkDisks(@Nullable CatalogueCheckpoint seen, CatalogueProgress progress) {
        int id = broker.brokerId();
        long stored = progress.broker(id).counter();
        if (seen != null && (seen.equals(olderCheckpoint) || AdmissionRules.hasOlderDisks(id, seen, progress))) {
            olderCheckpoint = seen;
            checkpoints.unload();
            return Optional.of(
                    "broker " + id + " has committed changes that these disks do not know (its counter is "
                            + stored + ", and the file " + checkpoints.path() + " says " + seen.counterOf(id)
                            + "): another process runs as broker " + id + " of cluster " + broker.clusterId()
                            + ", or the disks"
                            + " are an older copy. If this is a copy for tests, give it a catalogue and a bucket or prefix of its"
                            + " own (docs/lifecycle.md#copy-a-cluster). If the disks were set back on purpose, remove the file");
        }
        if (seen == null && stored > 0) {
            LOG.warn(
                    "Cluster {}: the database knows broker {}, but its checkpoint is not in the state directory. That is"
                            + " normal for new disks. Otherwise check the order of log.dirs, and run 'shelfmark check' with"
                            + " the brokers and the bucket: this broker cannot tell whether the database was rolled back",
                    broker.clusterId(),
                    id);
        }
        hasCheckedDisks = true;
        return Optional.empty();
    }

    private static Refusal refusal(Refusal.Kind kind, CatalogueProgress progress, String reason) {
        return new Refusal(kind, progress.catalogueId(), Set.of(), reason);
    }

    private Verdict heal(Healer.Poll poll, Observation now) {
        if (!duplicates.isRegistered()) {
            // Registrations are rolled back too. The process that this database names has yet to fail to answer.
            return new Verdict.Healing();
        }
        Healer.Step step = healer.advance(poll, history -> checkpoints.saveRound(now, history));
        if (step instanceof Healer.Step.Healed healed) {
            return open(now, healed.progress(), healed.history());
        }
        if (step instanceof Healer.Step.Stuck stuck) {
            return refuseAlone(refusal(Refusal.Kind.CANNOT_HEAL, now.progress(), stuck.reason()), now);
        }
        return new Verdict.Healing();
    }

    private Verdict open(Observation now, CatalogueProgress progress, RoundHistory history) {
        Doubt doubt = progress.doubt();
        // A broker with new disks skips this: its partitions may be younger than the failover, and their other
        // replicas quarantine those that are not.
        if (doubt.round() > history.doubt().round() && checkpoints.hasOpenedBefore()) {
            quarantines.apply(doubt);
        }
        quarantines.adoptNotices(progress);
        TrustedPoll trusted = new TrustedPoll(now, progress, history.withDoubt(doubt));
        checkpoints.saveTrusted(now, progress, trusted.history());
        healer.onTrustedPoll(progress);

        trustedServerChanges = now.serverChanges();
        if (!memory.trust().isGranted()) {
            catalogue.invalidateCache();
            memory.trust().grant(trustedServerChanges);
        }
        quarantines.release();
        if (now.cluster().state() == ClusterState.READY && duplicates.isRegistered()) {
            quarantines.prove(progress);
        }
        tellOthers(duplicates::onAdmitted);
        return new Verdict.Open(trusted);
    }

    /**
     * Writes this broker's counter and its list of quarantined partitions. This is a step of its own, so that no answer
     * waits for it.
     *
     * @param open the verdict that {@link #check} has just returned
     * @throws StoreException if they could not be written; the next poll tries again
     */
    public void publishProgress(Verdict.Open open) {
        TrustedPoll poll = open.poll();
        QuarantineNotice notice = quarantines.notice();
        if (!mayWrite()) {
            return;
        }
        CatalogueProgress written = writer.writeProgress(poll.progress(), status(poll, notice));
        if (!written.equals(poll.progress())) {
            checkpoints.saveTrusted(poll.observation(), written, poll.history());
        }
        silentBrokers.observe(written).forEach(this::markStopped);
    }

    private BrokerStatus status(TrustedPoll poll, QuarantineNotice notice) {
        CatalogueProgress progress = poll.progress();
        BrokerStatus status = progress.statusOf(broker.brokerId())
                .withDoubt(poll.history().doubt())
                .withQuarantine(notice);
        long lost = notice.partitions().stream()
                .filter(partition -> partition.quarantine().cause() == Quarantine.Cause.ROLLED_BACK)
                .count();
        // A new replica would not learn of a lost partition that the notice has no room for.
        boolean namesAllLost = lost < QuarantineNotice.MAX_NAMED || notice.omitted() == 0;
        if (namesAllLost) {
            return status;
        }
        return status.withClosure(refusal(
                Refusal.Kind.OLDER_CATALOGUE,
                progress,
                "records of at least " + lost + " partitions are lost; follow docs/restore.md"));
    }

    private void markStopped(BrokerProgress silent) {
        BrokerRegistration last = silent.registration();
        store.putRegistration(
                broker.clusterId(),
                silent.brokerId(),
                BrokerRegistration.stopped(last.directoryId())
                        .withQuestion(last.askedBy())
                        .withRefusal(last.refusal()));
    }

    /** Takes note of a poll that has failed. The other brokers may not have reached the store either. */
    public void onStoreFailure() {
        duplicates.restartWait();
        healer.onStoreFailure();
        silentBrokers.reset();
    }

    /**
     * Ends this broker's registration, after its last commits were counted. The database then has all of them, so no
     * healing round waits for this broker. One that is not open stays registered: the database may lack its commits.
     */
    public void leave() {
        if (verdict instanceof Verdict.Open && mayWrite()) {
            duplicates.leave();
        }
    }

    /** Saves what was seen, for the broker's next start. May be called by another thread, once polls have ended. */
    public void close() {
        checkpoints.close();
    }

    /** Records that this broker has committed something, so that its counter is raised. Thread-safe. */
    public void onCommit() {
        writer.onCommit();
    }

    /** Whether commits may begin: the store is trusted, and no other process can be working as this broker. Thread-safe. */
    public boolean mayWrite() {
        return duplicates.isRegistered() && memory.trust().isGranted();
    }

    /** Whether the broker pauses for a failover, or is about to. Thread-safe. */
    public boolean isHealing() {
        Verdict last = verdict;
        return last instanceof Verdict.Healing
                || (last instanceof Verdict.Open && !memory.trust().isGranted());
    }

    /** Whether another process may be working as this broker, so that this one must not write its heartbeat. */
    public boolean isContested() {
        return duplicates.isContested();
    }

    /** Whether the next poll should come soon, because quarantines are about to end. */
    public boolean expectsReleases() {
        return quarantines.expectsReleases();
    }

    /** Returns the healer, whose counts of rounds any thread may read. */
    public Healer healer() {
        return healer;
    }

    /** Returns how many partitions this broker has named as quarantined. Thread-safe. */
    public int quarantinedPartitions() {
        return quarantines.count();
    }
}

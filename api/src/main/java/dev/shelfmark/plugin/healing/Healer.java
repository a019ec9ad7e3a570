package dev.shelfmark.plugin.healing;

import dev.shelfmark.catalogue.JournalReplay;
import dev.shelfmark.catalogue.SeenVersions;
import dev.shelfmark.catalogue.rules.RememberedCommit;
import dev.shelfmark.plugin.healing.RoundRules.Outcome;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.Doubt;
import dev.shelfmark.store.cluster.RoundReport.Suspicion;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes this broker through healing rounds, one step with each poll. It pauses, reports, writes its lost commits again,
 * and waits for the other brokers. {@link RoundRules} makes the decisions. Not thread-safe, except for the counts.
 */
public final class Healer {

    private static final Logger LOG = LoggerFactory.getLogger(Healer.class);

    private final CatalogueStore store;
    private final BrokerIdentity broker;
    private final BrokerMemory memory;
    private final ProgressWriter writer;
    private final QuarantineKeeper quarantines;
    private final Ticker ticker;
    private final RunningBrokers runningBrokers;
    private final AtomicLong rounds = new AtomicLong();
    private final AtomicLong changesWrittenAgain = new AtomicLong();

    /** What the first poll has found of this broker's earlier processes. */
    private @Nullable Predecessor predecessor;

    /** The last mark that a poll has found on a server that was trusted. A later one may have reached another server. */
    private long confirmedMark;

    /**
     * The stored mark at the last failover that this process has noticed itself; 0 for none. Another broker may report a
     * loss long after it has happened, so later marks do not show when that was.
     */
    private long markAtLastFailover;

    private @Nullable HealingRound round;
    private long changesAtLastLogLine;

    /**
     * One poll's view.
     *
     * @param serverChanges the store's count of server changes before {@code progress} was read
     * @param seenCounter this broker's counter in its checkpoint
     */
    public record Poll(
            CatalogueProgress progress,
            long serverChanges,
            FailoverEvidence evidence,
            RoundHistory history,
            long seenCounter) {}

    /** What a poll has led to. */
    public sealed interface Step {

        /** The database has all that brokers can prove. The progress includes this step's writes. */
        record Healed(CatalogueProgress progress, RoundHistory history) implements Step {}

        /** A round is under way. */
        record Paused() implements Step {}

        /** A round cannot end until more brokers answer, or an operator acts. */
        record Stuck(String reason) implements Step {}
    }

    /** Creates a healer that has seen no poll. */
    public Healer(
            CatalogueStore store,
            BrokerIdentity broker,
            BrokerMemory memory,
            ProgressWriter writer,
            QuarantineKeeper quarantines,
            Ticker ticker) {
        this.store = store;
        this.broker = broker;
        this.memory = memory;
        this.writer = writer;
        this.quarantines = quarantines;
        this.ticker = ticker;
        this.runningBrokers = new RunningBrokers(ticker);
    }

    /**
     * Notes what the last process has left. Called with each poll, before this process registers.
     *
     * @param lastProcess the process that has written the checkpoint; empty if there is none
     */
    public void notePredecessor(CatalogueProgress progress, String lastProcess, long seenCounter) {
        if (predecessor == null) {
            predecessor = Predecessor.of(broker.brokerId(), progress, lastProcess, seenCounter);
        }
    }

    /** Whether this broker must take part in a round before it uses the database. */
    public boolean needsRound(Poll poll) {
        return RoundRules.roundToJoin(participant(poll), poll.progress()).isPresent();
    }

    /**
     * Takes the next step of a round that {@link #needsRound} has called for. The trust in the store must be revoked.
     *
     * @param checkpoint saves the history durably, before the store learns of it
     * @throws StoreException if the store fails; the next call continues
     */
    public Step advance(Poll poll, Consumer<RoundHistory> checkpoint) {
        HealingRound current = round == null || isOutdated(round, poll) ? join(poll) : round;
        round = current;
        current.observe(poll.progress());
        RoundHistory history = poll.history().inRound(current.start().number(), current.suspicion());
        checkpoint.accept(history);

        // The first report makes the other brokers pause.
        CatalogueProgress progress = report(current, poll.progress(), history);
        if (current.replay().pendingCommits() > 0) {
            writeAgain(current, progress);
            checkpoint.accept(history.inRound(current.start().number(), current.suspicion()));
            return stepFor(current.evaluateWhileBusy(report(current, progress, history)));
        }
        if (!poll.progress().statusOf(broker.brokerId()).report().isSameAnswer(current.report())) {
            // Only a read that follows the report shows that both are on one server.
            return new Step.Paused();
        }
        Outcome outcome = current.evaluate(progress);
        if (outcome instanceof Outcome.Ended ended) {
            return conclude(current, poll, history, ended.doubt());
        }
        return stepFor(outcome);
    }

    /** Whether another failover, a rollback or a later round has made the reports of this round void. */
    private boolean isOutdated(HealingRound current, Poll poll) {
        HealingRound.Start start = current.start();
        return poll.serverChanges() != start.serverChanges()
                || !poll.progress().server().id().equals(start.serverId())
                || poll.progress().latestRound() > start.number()
                || (current.wasReported()
                        && poll.progress().statusOf(broker.brokerId()).report().round() < start.number());
    }

    private HealingRound join(Poll poll) {
        CatalogueProgress progress = poll.progress();
        RoundRules.Broker participant = participant(poll);
        OptionalLong toJoin = RoundRules.roundToJoin(participant, progress);
        long number = toJoin.orElseThrow();
        long mark = storedMark(progress);
        if (!poll.evidence().isEmpty()) {
            markAtLastFailover = mark;
        }
        HealingRound.Start start = new HealingRound.Start(
                number,
                progress.server().id(),
                poll.serverChanges(),
                number == progress.latestRound() && !progress.isHealing(),
                participant.memoryComplete(),
                awaitedBrokers(poll),
                memory.assignments().ledSinceBefore(markAtLastFailover));
        Suspicion suspicion = RoundRules.suspicion(participant, progress);
        if (!memory.versions().suspects().all().isEmpty()) {
            suspicion = suspicion.max(Suspicion.LOST_COMMITS);
        }
        JournalReplay replay = new JournalReplay(
                store, commitsToCheckBefore(mark), memory.journal().since(mark));
        return new HealingRound(start, suspicion, replay, ticker, broker.answerTime());
    }

    /**
     * Returns those commits before a mark whose absence would show a new loss. This broker must have seen their versions,
     * because a commit with an unknown outcome may never have been applied. A partition that is quarantined, or may have been
     * before it left this broker, is left out: an old loss would hold up each later round.
     */
    private List<RememberedCommit> commitsToCheckBefore(long mark) {
        SeenVersions versions = memory.versions();
        return memory.journal().before(mark).stream()
                .filter(commit -> commit.version() <= versions.versionOf(commit.key()))
                .filter(commit -> !versions.quarantines().contains(commit.key()))
                .toList();
    }

    private RoundRules.Broker participant(Poll poll) {
        return new RoundRules.Broker(
                broker.brokerId(), poll.history(), poll.evidence(), remembersAllCommits(poll.progress()));
    }

    /** Returns the mark after which this database may lack commits of this process; 0 if it may lack all. */
    private long storedMark(CatalogueProgress progress) {
        return Math.min(
                confirmedMark, progress.statusOf(broker.brokerId()).mark().numberOf(broker.process()));
    }

    private boolean remembersAllCommits(CatalogueProgress progress) {
        long mark = storedMark(progress);
        boolean hasEarlierCommits = mark > 0 || (predecessor != null && predecessor.isWhollyIn(progress));
        return hasEarlierCommits && memory.journal().reachesBackTo(mark);
    }

    /** Returns the brokers that may have made lost commits, as far as this one knows. */
    private Set<Integer> awaitedBrokers(Poll poll) {
        Set<Integer> awaited = new TreeSet<>(poll.evidence().lowerCounters());
        awaited.addAll(runningBrokers.notStoppedIn(poll.progress()));
        return awaited;
    }

    private void writeAgain(HealingRound current, CatalogueProgress progress) {
        long before = current.replay().changesWritten();
        try {
            quarantines.addOwnFindings(current.writeAgain(progress, Deadline.in(broker.poll(), ticker)));
        } finally {
            changesWrittenAgain.addAndGet(current.replay().changesWritten() - before);
        }
    }

    private CatalogueProgress report(HealingRound current, CatalogueProgress progress, RoundHistory history) {
        CatalogueProgress written =
                writer.writeStatus(progress, status(progress, history).withReport(current.report()));
        current.onReported();
        return written;
    }

    /** The status names the partitions whose commits were given up, so that no broker opens without knowing them. */
    private BrokerStatus status(CatalogueProgress progress, RoundHistory history) {
        BrokerStatus stored = progress.statusOf(broker.brokerId());
        return stored.withDoubt(stored.doubt().merge(history.doubt())).withQuarantine(quarantines.notice());
    }

    private static Step stepFor(Outcome outcome) {
        if (outcome instanceof Outcome.NoQuorum noQuorum) {
            return new Step.Stuck("the database may have been rolled back, and the brokers " + noQuorum.silentBrokers()
                    + " do not answer in it. Start them, or make sure that all brokers reach the same primary. If they"
                    + " are gone, run 'shelfmark repair' as docs/restore.md says");
        }
        if (outcome instanceof Outcome.NoMemory) {
            return new Step.Stuck("the database was rolled back, or may have been, further than any broker remembers."
                    + " Run 'shelfmark repair' as docs/restore.md says");
        }
        return new Step.Paused();
    }

    private Step conclude(HealingRound ended, Poll poll, RoundHistory history, Doubt doubt) {
        BrokerStatus status = status(poll.progress(), history);
        // Brokers that are down have seen the old counter, and must not find a lower one when they start.
        long counter = Math.max(poll.progress().broker(broker.brokerId()).counter(), poll.seenCounter());
        CatalogueProgress progress = writer.write(
                poll.progress(),
                counter,
                status.withReport(ended.report().asConcluded())
                        .withDoubt(status.doubt().merge(doubt)));

        HealingRound.Start start = ended.start();
        quarantines.onRoundEnded(history.concluded(), start);
        round = null;
        rounds.incrementAndGet();
        logEnd(start.number(), progress.doubt());
        return new Step.Healed(progress, history.afterRound());
    }

    private void logEnd(long number, Doubt doubt) {
        long changes = changesWrittenAgain.get() - changesAtLastLogLine;
        changesAtLastLogLine += changes;
        if (doubt.round() == number) {
            LOG.warn(
                    "Cluster {}: healing round {} has ended: this broker wrote {} lost changes again. Changes of the"
                            + " brokers {} may be missing, so partitions that they may have written are quarantined",
                    broker.clusterId(),
                    number,
                    changes,
                    new TreeSet<>(doubt.missingBrokers()));
        } else {
            LOG.info(
                    "Cluster {}: healing round {} has ended: this broker wrote {} lost changes again",
                    broker.clusterId(),
                    number,
                    changes);
        }
    }

    /** Takes note of a poll that has found the database in order. */
    public void onTrustedPoll(CatalogueProgress progress) {
        if (predecessor != null && rounds.get() == 0) {
            predecessor = predecessor.confirmed();
        }
        round = null;
        confirmedMark = progress.statusOf(broker.brokerId()).mark().numberOf(broker.process());
        runningBrokers.observe(progress);
        memory.journal().evictExpired();
    }

    /** Takes note of a poll that has failed. */
    public void onStoreFailure() {
        if (round != null) {
            round.onStoreFailure();
        }
    }

    /** Returns how many rounds have ended for this process. Thread-safe. */
    public long rounds() {
        return rounds.get();
    }

    /** Returns how many changes of segments this process has written again. Thread-safe. */
    public long changesWrittenAgain() {
        return changesWrittenAgain.get();
    }
}

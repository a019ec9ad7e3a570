package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.audit.status.NextSteps;
import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Clock;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Reads and writes the records that hold each cluster's state. Every write specifies the next revision, so only one of
 * two concurrent writers succeeds. If the response to a write is lost, we read the record back to find out whether the
 * write was applied.
 */
public final class ClusterRecords {

    private static final String HOW_TO_REGISTER =
            "To register a cluster, run 'shelfmark init' if it is new, 'shelfmark migrate' if its metadata is in Kafka's "
                    + "topic, or 'shelfmark repair' if its catalogue was lost";

    /** The message for a catalogue without clusters. */
    public static final String NO_CLUSTER = "the catalogue has no clusters. " + HOW_TO_REGISTER;

    /**
     * How long a claim lasts without renewal. It must be longer than any step of an import, but a command that is
     * killed blocks the next one for this long.
     */
    private static final Duration CLAIM_TERM = Duration.ofSeconds(60);

    private static final int ATTEMPTS = 10;
    private static final Duration PAUSE = Duration.ofMillis(500);

    private final StoreAdministration administration;
    private final Clock clock;
    private final String user;

    public ClusterRecords(StoreAdministration administration, Clock clock, String user) {
        this.administration = administration;
        this.clock = clock;
        this.user = user;
    }

    /**
     * Returns the failure for an unregistered cluster. Its message lists up to ten registered clusters and the next
     * step.
     */
    public static CommandException notRegistered(String clusterId, List<ClusterRecord> registered) {
        String known = registered.stream()
                .map(ClusterRecord::clusterId)
                .sorted()
                .limit(10)
                .collect(Collectors.joining(", "));
        return CommandException.refused("cluster " + clusterId + " is not registered; "
                + (known.isEmpty() ? NO_CLUSTER : "the catalogue has " + known + ". " + HOW_TO_REGISTER));
    }

    /**
     * Fails if a cluster waits for {@code restore finish}. Any other command that resumed its tiered storage would leave
     * it without its saved records and group offsets for good.
     */
    public static void requireNoUnfinishedRestore(ClusterRecord cluster) {
        if (cluster.condition() == CatalogueCondition.RESTORE_UNFINISHED) {
            throw CommandException.refused("the restore of cluster " + cluster.clusterId()
                    + " has not been finished, so nothing was changed. "
                    + NextSteps.asSentence(NextSteps.FOR_UNFINISHED_RESTORE));
        }
    }

    /** Reads a cluster's record; empty if the cluster is not registered. */
    public Optional<ClusterRecord> find(String clusterId) {
        return administration.cluster(clusterId);
    }

    /** Returns a cluster's record, and fails if there is none. */
    public ClusterRecord get(String clusterId) {
        return find(clusterId).orElseThrow(() -> notRegistered(clusterId, administration.clusters()));
    }

    /**
     * Writes the next revision of a record, and fails if somebody else has changed it first. If the record says that a
     * repair is unfinished, the new revision says so too.
     */
    public ClusterRecord move(ClusterRecord from, ClusterState to, String note) {
        return move(from, to, from.condition().afterOtherChange(), note);
    }

    /** Like {@link #move(ClusterRecord, ClusterState, String)}, but also sets the catalogue's condition. */
    public ClusterRecord move(ClusterRecord from, ClusterState to, CatalogueCondition condition, String note) {
        return put(from.clusterId(), to, condition, from.revision() + 1, note)
                .orElseThrow(() -> CommandException.refused(
                        "someone else changed cluster " + from.clusterId() + " in the meantime, so it was not set to "
                                + StateMeaning.name(to) + ". Check 'shelfmark state' before you try again"));
    }

    /**
     * Registers a cluster unless the store already has a record of it, in any state.
     *
     * @return whether this call registered the cluster
     * @throws CommandException if someone else registered it at the same time, or if {@link #put} fails
     */
    public boolean registerIfUnknown(String clusterId, ClusterState state, CatalogueCondition condition, String note) {
        if (find(clusterId).isPresent()) {
            return false;
        }
        if (put(clusterId, state, condition, 1, note).isEmpty()) {
            throw CommandException.refused("someone else registered cluster " + clusterId
                    + " in the meantime. Check 'shelfmark state' and run this again");
        }
        return true;
    }

    /**
     * Writes a record, unless somebody else has already written this revision.
     *
     * @param revision one more than the revision that was read, or 1 for a new cluster
     * @return the record as written, or empty if somebody else got there first
     * @throws CommandException if the outcome is still unknown after several attempts
     */
    public Optional<ClusterRecord> put(
            String clusterId, ClusterState state, CatalogueCondition condition, long revision, String note) {
        // Stores only keep milliseconds, and the record must compare equal when it is read back.
        ClusterRecord next = new ClusterRecord(
                clusterId, state, revision, clock.instant().truncatedTo(ChronoUnit.MILLIS), user, note, condition);
        for (int attempt = 1; ; attempt++) {
            try {
                // putCluster also returns false if our own earlier attempt was applied but its response was lost.
                boolean written =
                        administration.putCluster(next) || find(clusterId).equals(Optional.of(next));
                return written ? Optional.of(next) : Optional.empty();
            } catch (StoreException.OutcomeUnknown | StoreException.Unavailable e) {
                if (attempt == ATTEMPTS) {
                    String what = "it is not known whether cluster " + clusterId + " is now " + StateMeaning.name(state)
                            + ": ";
                    throw CommandException.store(what + e.getMessage() + "; check 'shelfmark state'", e);
                }
            }
            if (!Ticker.SYSTEM.sleep(PAUSE)) {
                throw CommandException.refused("interrupted");
            }
        }
    }

    /**
     * Claims the exclusive right to import or recover a cluster's rows while the cluster is in the state
     * {@code during}. If another command holds the claim, we wait for it to expire, because that command may have been
     * killed. If the claim is renewed instead, we fail.
     *
     * @param checkCancelled throws to end the wait
     */
    public BulkLoader claim(String clusterId, ClusterState during, Consumer<String> notices, Runnable checkCancelled) {
        Supplier<LoadClaim> attempt = () -> administration.claimLoad(clusterId, during, user, CLAIM_TERM);
        LoadClaim claim = attempt.get();
        if (claim instanceof LoadClaim.Held first) {
            notices.accept("waiting: a command started by " + first.holder()
                    + " is still running or was killed; its lock expires at " + first.until());
            claim = Deadline.in(CLAIM_TERM.multipliedBy(2))
                    .poll(
                            PAUSE,
                            () -> {
                                checkCancelled.run();
                                return attempt.get();
                            },
                            latest -> !latest.equals(first));
        }
        if (claim instanceof LoadClaim.Held held) {
            throw CommandException.refused("another import or repair of cluster " + clusterId
                    + " is running, started by " + held.holder() + ". Let it finish, or stop it and run this again");
        }
        return ((LoadClaim.Granted) claim).loader();
    }
}

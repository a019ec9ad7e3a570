package dev.shelfmark.plugin.healing;

import dev.shelfmark.catalogue.Quarantines;
import dev.shelfmark.catalogue.SeenVersions;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.Doubt;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Begins and ends the quarantines of single partitions, and says which of them the other brokers must know. Not
 * thread-safe, except for {@link #count}.
 */
public final class QuarantineKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(QuarantineKeeper.class);

    /** How long a partition that is not assigned is kept in mind, at least. */
    private static final Duration SWEEP_INTERVAL = Duration.ofMinutes(15);

    /** The most serious cause comes first, so that it is named even if the notice is full. */
    private static final Comparator<QuarantinedPartition> ORDER_IN_NOTICE = Comparator.comparing(
                    (QuarantinedPartition partition) -> partition.quarantine().cause())
            .thenComparing(partition -> partition.key().topicId())
            .thenComparingInt(partition -> partition.key().partition());

    private final BrokerIdentity broker;
    private final SeenVersions versions;
    private final Quarantines quarantines;
    private final Assignments assignments;
    private final SegmentCatalogue catalogue;
    private final QuarantineReview review;
    private final Ticker ticker;

    /** Until then the leaders may still be proving their partitions, so followers say nothing. */
    private Deadline leadersTurn;

    private Deadline nextSweep;
    private Set<PartitionKey> unassignedAtLastSweep = Set.of();
    private long acknowledgedFence;
    private Set<PartitionKey> logged = Set.of();
    private volatile int count;

    /** Creates a keeper for the quarantines in this memory. */
    public QuarantineKeeper(
            CatalogueStore store,
            BrokerIdentity broker,
            BrokerMemory memory,
            SegmentCatalogue catalogue,
            Ticker ticker) {
        this.broker = broker;
        this.versions = memory.versions();
        this.quarantines = versions.quarantines();
        this.assignments = memory.assignments();
        this.catalogue = catalogue;
        this.review = new QuarantineReview(store, broker, memory, catalogue);
        this.ticker = ticker;
        this.leadersTurn = Deadline.in(Duration.ZERO, ticker);
        this.nextSweep = Deadline.in(SWEEP_INTERVAL, ticker);
    }

    /** Quarantines those suspects that were found before a poll that has seen no failover: nobody will heal them. */
    public void confirmSuspects(Set<PartitionKey> foundBeforePoll) {
        for (PartitionKey key : foundBeforePoll) {
            versions.suspects().of(key).forEach(reason -> addOwnFinding(key, reason));
        }
        versions.dismissSuspects(foundBeforePoll);
    }

    void addOwnFindings(List<QuarantinedPartition> partitions) {
        partitions.forEach(partition -> addOwnFinding(partition.key(), partition.quarantine()));
    }

    private void addOwnFinding(PartitionKey key, Quarantine reason) {
        // If the partition has moved away, its new replicas learn of the loss only from this broker.
        assignments.remember(Set.of(key));
        add(key, reason);
    }

    /** Lets the suspects be compared again, now that brokers have written what was missing. */
    void onRoundEnded(long concludedBefore, HealingRound.Start round) {
        versions.dismissSuspects(List.copyOf(versions.suspects().all().keySet()));
        if (round.memoryComplete()) {
            review.onOwnCommitsProved(concludedBefore, round.number(), round.ledThroughout());
        }
    }

    /** Quarantines all partitions of this broker. It cannot know which of them the missing brokers have led. */
    public void apply(Doubt doubt) {
        Quarantine unproved = Quarantine.unproved(doubt);
        assignments.known().forEach(key -> add(key, unproved));
        leadersTurn = Deadline.in(broker.answerTime(), ticker);
    }

    /** Quarantines the partitions that other brokers or a repair name. */
    public void adoptNotices(CatalogueProgress progress) {
        for (QuarantinedPartition named : progress.quarantinedPartitions()) {
            if (named.quarantine().cause() != Quarantine.Cause.DAMAGED) {
                add(named.key(), named.quarantine());
            }
        }
        acknowledgedFence = progress.fence().revision();
        if (progress.statuses().values().stream()
                .anyMatch(status -> status.quarantine().omitted() > 0)) {
            // Any partition that this broker has got since the round may be among those that are not named.
            Quarantine unproved = Quarantine.unproved(progress.doubt());
            assignments.assigned().forEach(key -> add(key, unproved));
        }
    }

    private void add(PartitionKey key, Quarantine reason) {
        if (!reason.endsAt(versions.versionOf(key)) && quarantines.add(key, reason)) {
            catalogue.invalidate(key);
        }
    }

    /** Releases the partitions that have been proved complete. */
    public void release() {
        forgetStrayPartitions();
        review(review::releaseProved);
    }

    /** Proves and releases the partitions that this broker can vouch for, as far as half a poll allows. */
    public void prove(CatalogueProgress progress) {
        review(() -> review.prove(progress, Deadline.in(broker.poll().dividedBy(2), ticker)));
    }

    private void review(Runnable step) {
        if (quarantines.all().isEmpty()) {
            return;
        }
        try {
            step.run();
        } catch (StoreException e) {
            // The partitions stay quarantined until the next poll. All others must not wait for them.
            LOG.debug("Cluster {}: the quarantined partitions cannot be reviewed now", broker.clusterId(), e);
        }
    }

    /** Forgets partitions that were deleted or moved while this broker was down, or that only others have named. */
    private void forgetStrayPartitions() {
        if (!nextSweep.passed() || !assignments.hasBegun()) {
            return;
        }
        Set<PartitionKey> unassigned = assignments.known();
        unassigned.addAll(versions.all().keySet());
        unassigned.addAll(quarantines.all().keySet());
        unassigned.removeAll(assignments.assigned());
        List<PartitionKey> stray =
                unassigned.stream().filter(unassignedAtLastSweep::contains).toList();
        versions.forget(stray);
        assignments.forgetUnassigned(stray);
        unassignedAtLastSweep = unassigned;
        nextSweep = Deadline.in(SWEEP_INTERVAL, ticker);
    }

    /** Whether the next poll should come soon, because many partitions are likely to be released. */
    public boolean expectsReleases() {
        return !quarantines.all().isEmpty() && (!leadersTurn.passed() || review.hasProofsLeft());
    }

    /** Returns what this broker tells the others and the command. Logs a line when a partition is new in it. */
    public QuarantineNotice notice() {
        List<QuarantinedPartition> named = new ArrayList<>();
        for (Map.Entry<PartitionKey, List<Quarantine>> entry : quarantines.all().entrySet()) {
            PartitionKey key = entry.getKey();
            for (Quarantine reason : entry.getValue()) {
                if (mustName(key, reason)) {
                    named.add(new QuarantinedPartition(key, assignments.topicNameOf(key), reason));
                }
            }
        }
        for (PartitionKey key : catalogue.damagedPartitions()) {
            if (assignments.isLed(key) && !quarantines.contains(key)) {
                named.add(new QuarantinedPartition(key, assignments.topicNameOf(key), Quarantine.DAMAGED));
            }
        }
        named.sort(ORDER_IN_NOTICE);
        log(named);
        int kept = Math.min(named.size(), QuarantineNotice.MAX_NAMED);
        return new QuarantineNotice(named.subList(0, kept), named.size() - kept, acknowledgedFence);
    }

    private boolean mustName(PartitionKey key, Quarantine reason) {
        return switch (reason.cause()) {
            case ROLLED_BACK -> assignments.isAssigned(key) || assignments.isRemembered(key);
            case UNPROVED ->
                assignments.isAssigned(key)
                        && !review.isAboutToProve(key)
                        && (assignments.isLed(key) || leadersTurn.passed());
            case UNDER_REPAIR, DAMAGED -> assignments.isAssigned(key);
        };
    }

    private void log(List<QuarantinedPartition> named) {
        if (named.isEmpty() && logged.isEmpty()) {
            return;
        }
        Set<PartitionKey> keys = new HashSet<>();
        named.forEach(partition -> keys.add(partition.key()));
        named.stream()
                .filter(partition -> !logged.contains(partition.key()))
                .findFirst()
                .ifPresent(example -> LOG.warn(
                        "Cluster {}: {} partitions are quarantined, such as {}-{} ({}), because {}. Their tiered records"
                                + " cannot be read, and their uploads and retention wait. Other partitions continue."
                                + " Run 'shelfmark repair', and see docs/repair.md",
                        broker.clusterId(),
                        keys.size(),
                        example.topicName(),
                        example.key().partition(),
                        example.key(),
                        example.quarantine().describe()));
        if (keys.isEmpty()) {
            LOG.info("Cluster {}: no partition is quarantined any more", broker.clusterId());
        }
        logged = keys;
        count = keys.size();
    }

    /** Returns how many partitions the last notice was about. Thread-safe. */
    public int count() {
        return count;
    }
}

package dev.shelfmark.plugin.healing;

import dev.shelfmark.catalogue.PartitionVersions;
import dev.shelfmark.catalogue.SeenVersions;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.Quarantine;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Set;

/**
 * Looks at the quarantined partitions. It releases those that have reached the generation that their quarantine asks for,
 * and begins that generation itself where this broker knows that nothing is missing. Not thread-safe.
 */
final class QuarantineReview {

    private final CatalogueStore store;
    private final BrokerIdentity broker;
    private final BrokerMemory memory;
    private final SeenVersions versions;
    private final SegmentCatalogue catalogue;

    /** The partitions whose versions are read next. */
    private final Deque<PartitionKey> turn = new ArrayDeque<>();

    private Witness witness = Witness.NONE;

    /** The partitions that this broker can prove, but had no time for. */
    private Set<PartitionKey> proofsLeft = Set.of();

    QuarantineReview(CatalogueStore store, BrokerIdentity broker, BrokerMemory memory, SegmentCatalogue catalogue) {
        this.store = store;
        this.broker = broker;
        this.memory = memory;
        this.versions = memory.versions();
        this.catalogue = catalogue;
    }

    /** Takes note of a round in which this broker has remembered all of its commits. */
    void onOwnCommitsProved(long concludedBefore, long round, Set<PartitionKey> ledThroughout) {
        witness = witness.extend(concludedBefore, round, ledThroughout);
    }

    /** Whether the time ran out before this broker had proved all partitions that it can. */
    boolean hasProofsLeft() {
        return !proofsLeft.isEmpty();
    }

    boolean isAboutToProve(PartitionKey key) {
        return proofsLeft.contains(key);
    }

    /**
     * Reads the versions of some quarantined partitions, in turns, and releases those that somebody has proved.
     *
     * @throws StoreException if the store fails
     */
    void releaseProved() {
        proofsLeft = Set.of();
        List<PartitionKey> keys = nextTurn();
        if (!keys.isEmpty()) {
            memory.trust().read(() -> PartitionVersions.read(store, keys)).forEach(this::lift);
        }
    }

    /**
     * Proves as many partitions as the time allows.
     *
     * @throws StoreException if the store fails
     */
    void prove(CatalogueProgress progress, Deadline deadline) {
        Deque<PartitionKey> provable = new ArrayDeque<>(provable(progress));
        while (!provable.isEmpty() && !deadline.passed()) {
            prove(provable.removeFirst());
        }
        proofsLeft = Set.copyOf(provable);
    }

    private List<PartitionKey> nextTurn() {
        if (turn.isEmpty()) {
            turn.addAll(versions.quarantines().all().keySet());
        }
        int limit = PartitionVersions.maxPartitions(store);
        List<PartitionKey> keys = new ArrayList<>();
        while (!turn.isEmpty() && keys.size() < limit) {
            keys.add(turn.removeFirst());
        }
        return keys;
    }

    private PartitionHead readHead(PartitionKey key) {
        return memory.trust().read(() -> store.read(key, new Selection.ById(Set.of()), unused -> {}));
    }

    private void lift(PartitionKey key, long version) {
        if (versions.quarantines().of(key).stream().noneMatch(reason -> reason.endsAt(version))) {
            return;
        }
        catalogue.invalidate(key);
        versions.recordVersion(key, version);
        versions.quarantines().lift(key, version);
    }

    /** Returns the partitions for which this broker can rule out every reason of their quarantine. */
    private List<PartitionKey> provable(CatalogueProgress progress) {
        Quarantine latest = Quarantine.unproved(progress.doubt());
        Set<Integer> stillMissing = RoundRules.stillMissing(progress.doubt(), progress);
        if (witness.vouchesForOwnCommits(latest)) {
            stillMissing.remove(broker.brokerId());
        }
        List<PartitionKey> provable = new ArrayList<>();
        versions.quarantines().all().forEach((key, reasons) -> {
            if (reasons.stream().allMatch(reason -> rulesOut(key, reason, latest, stillMissing))) {
                provable.add(key);
            }
        });
        return provable;
    }

    /**
     * Whether this broker knows that a quarantine is groundless.
     *
     * @param latest the quarantine of the latest doubt
     * @param stillMissing the brokers of that doubt whose commits may still be missing
     */
    private boolean rulesOut(PartitionKey key, Quarantine reason, Quarantine latest, Set<Integer> stillMissing) {
        if (reason.cause() != Quarantine.Cause.UNPROVED) {
            return false;
        }
        if (witness.hasLedThroughout(key, reason)) {
            return true;
        }
        if (!reason.equals(latest)) {
            // Who was missing in an earlier round is no longer known.
            return false;
        }
        boolean nobodyElseHasWritten = memory.assignments().isLedSinceCreation(key);
        return stillMissing.isEmpty() || (nobodyElseHasWritten && !stillMissing.contains(broker.brokerId()));
    }

    /** Begins the generation that tells all brokers that no doubt concerns this partition. */
    private void prove(PartitionKey key) {
        long required = versions.quarantines().of(key).stream()
                .mapToLong(Quarantine::requiredVersion)
                .max()
                .orElse(0);
        PartitionHead head;
        try {
            head = readHead(key);
        } catch (StoreException.Corrupt | StoreException.PartialCommit damaged) {
            // A head that cannot be read is as good as lost.
            versions.quarantines().add(key, Quarantine.rolledBack(versions.versionOf(key), 0));
            return;
        }
        long seen = versions.versionOf(key);
        if (head.version() < seen) {
            versions.quarantines().add(key, Quarantine.rolledBack(seen, head.version()));
        } else if (head.version() >= required) {
            lift(key, head.version());
        } else if (commitGeneration(key, head, required)) {
            lift(key, required);
        }
    }

    private boolean commitGeneration(PartitionKey key, PartitionHead head, long version) {
        String topicName = head.version() == 0 ? memory.assignments().topicNameOf(key) : head.topicName();
        PartitionHead next = new PartitionHead(
                version,
                topicName,
                head.liveSegments(),
                head.maxOffsetSpan(),
                head.deletion(),
                Collections.emptyNavigableMap());
        PartitionCommit commit = new PartitionCommit(head.version(), next, List.of(), List.of());
        return memory.journal().commit(store, key, commit) instanceof CommitResult.Committed;
    }
}

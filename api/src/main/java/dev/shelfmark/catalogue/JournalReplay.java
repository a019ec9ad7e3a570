package dev.shelfmark.catalogue;

import dev.shelfmark.catalogue.rules.RecordMerge;
import dev.shelfmark.catalogue.rules.RememberedCommit;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Finds a broker's remembered commits in a store, and writes again those that are missing. The work is done in steps, as
 * a partition may have to wait for the commits of another broker. Not thread-safe.
 *
 * <p>Commits since the store's mark are compared record by record. Those before it should be there, but a broker that had
 * not noticed a loss yet may have written its mark on top of it. So they are compared too, in each partition whose version
 * is too low for them.
 */
public final class JournalReplay {

    private final CatalogueStore store;

    /** The partitions with commits before the mark, until their versions have been read. */
    private final Deque<Partition> unchecked = new ArrayDeque<>();

    /** The other partitions with commits left, in the order of their next turn. */
    private final Deque<Partition> pending = new ArrayDeque<>();

    private final Set<PartitionKey> healedPartitions = new HashSet<>();
    private long changesWritten;
    private boolean foundLoss;

    private static final class Partition {
        private final PartitionKey key;

        /** The commits to find or to write again, oldest first. */
        private final Deque<RememberedCommit> commits = new ArrayDeque<>();

        /** The version of the last commit before the mark; 0 for none. */
        private long versionAtMark;

        /** The version that was found, if it was lower than that at the mark; else 0. */
        private long rolledBackTo;

        private long foundVersion;

        /** How many of the commits are from before the mark, until the version has been read. */
        private int commitsBeforeMark;

        Partition(PartitionKey key) {
            this.key = key;
        }

        void addBeforeMark(RememberedCommit commit) {
            commits.add(commit);
            commitsBeforeMark++;
            versionAtMark = Math.max(versionAtMark, commit.version());
        }

        /** Keeps the commits before the mark only if the store's version shows that some of them are lost. */
        void compareWith(long storedVersion) {
            foundVersion = storedVersion;
            if (storedVersion >= versionAtMark) {
                dropCommitsBeforeMark();
            } else {
                rolledBackTo = storedVersion;
            }
        }

        void dropCommitsBeforeMark() {
            for (; commitsBeforeMark > 0; commitsBeforeMark--) {
                commits.removeFirst();
            }
        }

        /**
         * Whether a record is gone although the version has reached its commit. It was lost, and a new leader has used its
         * version again. Or it was deleted and purged, and must not come back. Only a repair can tell which.
         */
        boolean mayBePurged(RememberedCommit commit, Set<UUID> storedIds) {
            return commit.version() <= rolledBackTo
                    && commit.segments().stream().anyMatch(segment -> !storedIds.contains(segment.segmentId()));
        }
    }

    /**
     * Prepares a replay. Both lists are in the order in which the commits were made.
     *
     * @param beforeMark the commits that the store should have, by the mark that it holds
     * @param sinceMark the commits that it may lack
     */
    public JournalReplay(CatalogueStore store, List<RememberedCommit> beforeMark, List<RememberedCommit> sinceMark) {
        this.store = store;
        Map<PartitionKey, Partition> partitions = new LinkedHashMap<>();
        for (RememberedCommit commit : beforeMark) {
            partitions.computeIfAbsent(commit.key(), Partition::new).addBeforeMark(commit);
        }
        for (RememberedCommit commit : sinceMark) {
            partitions.computeIfAbsent(commit.key(), Partition::new).commits.add(commit);
        }
        for (Partition partition : partitions.values()) {
            (partition.commitsBeforeMark > 0 ? unchecked : pending).add(partition);
        }
    }

    /**
     * Gives each partition a turn, as far as the time allows.
     *
     * @throws StoreException if the store fails; the next call continues
     */
    public void advance(Deadline deadline) {
        while (!unchecked.isEmpty() && !deadline.passed()) {
            checkNextVersions();
        }
        for (int turns = pending.size(); turns > 0 && !deadline.passed(); turns--) {
            Partition partition = pending.removeFirst();
            try {
                replay(partition, deadline);
            } finally {
                if (!partition.commits.isEmpty()) {
                    pending.addLast(partition);
                }
            }
        }
    }

    private void checkNextVersions() {
        List<PartitionKey> keys = unchecked.stream()
                .limit(PartitionVersions.maxPartitions(store))
                .map(partition -> partition.key)
                .toList();
        Map<PartitionKey, Long> versions = PartitionVersions.read(store, keys);
        for (PartitionKey key : keys) {
            Partition partition = unchecked.removeFirst();
            Long version = versions.get(key);
            if (version == null) {
                // A damaged head is no sign of a loss, and must not hold up the other partitions.
                partition.dropCommitsBeforeMark();
            } else {
                partition.compareWith(version);
            }
            if (!partition.commits.isEmpty()) {
                pending.addLast(partition);
            }
        }
    }

    private void replay(Partition partition, Deadline deadline) {
        try {
            boolean advanced;
            do {
                advanced = replayBatch(partition);
            } while (advanced && !partition.commits.isEmpty() && !deadline.passed());
        } catch (StoreException.Corrupt | StoreException.Unsupported | StoreException.PartialCommit damaged) {
            // Its commits stay pending, so it is quarantined in the end. The other partitions continue.
            foundLoss = true;
        }
    }

    /** Merges as many commits as one commit can hold. Returns whether any of them is done. */
    private boolean replayBatch(Partition partition) {
        Set<UUID> ids = new HashSet<>();
        List<RememberedCommit> batch = nextBatch(partition, ids);
        Map<UUID, SegmentRecord> stored = new HashMap<>();
        PartitionHead head =
                store.read(partition.key, new Selection.ById(ids), row -> stored.put(row.segmentId(), row));
        partition.foundVersion = head.version();

        RecordMerge merge = new RecordMerge(head, stored);
        int done = 0;
        for (RememberedCommit commit : batch) {
            RecordMerge.Result result =
                    partition.mayBePurged(commit, stored.keySet()) ? RecordMerge.Result.BLOCKED : merge.merge(commit);
            if (result == RecordMerge.Result.BLOCKED) {
                foundLoss = true;
                break;
            }
            foundLoss |= result == RecordMerge.Result.MERGED && commit.acknowledged();
            done++;
        }

        Optional<PartitionCommit> commit = merge.commit();
        if (commit.isPresent() && !write(partition.key, commit.get())) {
            return false;
        }
        for (int i = 0; i < done; i++) {
            partition.commits.removeFirst();
        }
        return done > 0;
    }

    /** Returns the next commits, and collects the ids of their segments. */
    private List<RememberedCommit> nextBatch(Partition partition, Set<UUID> ids) {
        List<RememberedCommit> batch = new ArrayList<>();
        int records = 0;
        for (RememberedCommit commit : partition.commits) {
            records += commit.segments().size();
            if (records > store.maxSegmentsPerCommit() && !batch.isEmpty()) {
                break;
            }
            batch.add(commit);
            commit.segments().forEach(segment -> ids.add(segment.segmentId()));
        }
        return batch;
    }

    /** Returns false if another broker came first. */
    private boolean write(PartitionKey key, PartitionCommit commit) {
        if (store.commit(key, commit) instanceof CommitResult.VersionConflict) {
            return false;
        }
        healedPartitions.add(key);
        changesWritten += commit.changes().size();
        return true;
    }

    /** Gives up the commits that are left. Returns their partitions, which must be quarantined. */
    public List<QuarantinedPartition> abandon() {
        List<QuarantinedPartition> lost = new ArrayList<>();
        for (Partition partition : unfinished()) {
            RememberedCommit last = partition.commits.getLast();
            lost.add(new QuarantinedPartition(
                    partition.key, last.topicName(), Quarantine.rolledBack(last.version(), partition.foundVersion)));
        }
        unchecked.clear();
        pending.clear();
        return lost;
    }

    private List<Partition> unfinished() {
        List<Partition> partitions = new ArrayList<>(unchecked);
        partitions.addAll(pending);
        return partitions;
    }

    /** Returns how many commits have been neither found nor written again. */
    public int pendingCommits() {
        int commits = 0;
        for (Partition partition : unfinished()) {
            commits += partition.commits.size();
        }
        return commits;
    }

    /** Whether the store has lacked a commit that it had acknowledged. */
    public boolean foundLoss() {
        return foundLoss;
    }

    /** Returns how many changes of segments were written again. */
    public long changesWritten() {
        return changesWritten;
    }

    /** Returns in how many partitions something was written again. */
    public int healedPartitions() {
        return healedPartitions.size();
    }
}

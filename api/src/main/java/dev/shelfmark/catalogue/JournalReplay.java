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
 * <p>Each commit since the store's mark is compared record by record. For those before it, the partition's version is
 * enough. It is compared all the same, because a broker that has not noticed a loss yet may have written its mark on top
 * of it.
 */
public final class JournalReplay {

    private final CatalogueStore store;

    /** The partitions with commits left, in the order of their next turn. */
    private final Deque<Partition> pending = new ArrayDeque<>();

    private final Set<PartitionKey> healedPartitions = new HashSet<>();
    private long changesWritten;
    private boolean foundLoss;

    private static final class Partition {
        private final PartitionKey key;

        /** The commits before the mark, until the partition's version has been compared with them. */
        private final List<RememberedCommit> beforeMark = new ArrayList<>();

        /** The commits to find or to write again, oldest first. */
        private final Deque<RememberedCommit> commits = new ArrayDeque<>();

        private long foundVersion;

        Partition(PartitionKey key) {
            this.key = key;
        }

        int pendingCommits() {
            return beforeMark.size() + commits.size();
        }

        RememberedCommit lastCommit() {
            return commits.isEmpty() ? beforeMark.get(beforeMark.size() - 1) : commits.getLast();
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
        for (RememberedCommit commit : sinceMark) {
            partitions.computeIfAbsent(commit.key(), Partition::new).commits.add(commit);
        }
        for (RememberedCommit commit : beforeMark) {
            partitions.computeIfAbsent(commit.key(), Partition::new).beforeMark.add(commit);
        }
        pending.addAll(partitions.values());
    }

    /**
     * Gives each partition a turn, as far as the time allows.
     *
     * @throws StoreException if the store fails; the next call continues
     */
    public void advance(Deadline deadline) {
        for (int turns = pending.size(); turns > 0 && !deadline.passed(); turns--) {
            Partition partition = pending.removeFirst();
            try {
                replay(partition, deadline);
            } finally {
                if (partition.pendingCommits() > 0) {
                    pending.addLast(partition);
                }
            }
        }
    }

    private void replay(Partition partition, Deadline deadline) {
        try {
            if (!partition.beforeMark.isEmpty()) {
                findLossBeforeMark(partition);
            }
            boolean continues = true;
            while (continues && !partition.commits.isEmpty()) {
                continues = replayBatch(partition) && !deadline.passed();
            }
        } catch (StoreException.Corrupt | StoreException.Unsupported | StoreException.PartialCommit damaged) {
            // Its commits stay pending, so it is quarantined in the end. The other partitions continue.
            foundLoss = true;
        }
    }

    /**
     * Adds those commits before the mark to the replay that the partition's version has not reached. The others are left
     * alone: the store may have purged their records since, and a merge would bring deleted segments back.
     */
    private void findLossBeforeMark(Partition partition) {
        long version = store.read(partition.key, new Selection.HeadOnly(), unused -> {})
                .version();
        partition.foundVersion = version;
        List<RememberedCommit> missing = partition.beforeMark.stream()
                .filter(commit -> commit.version() > version)
                .toList();
        partition.beforeMark.clear();
        // A commit that was not acknowledged may never have been applied, so it alone shows no loss.
        if (missing.stream().anyMatch(RememberedCommit::acknowledged)) {
            for (int i = missing.size() - 1; i >= 0; i--) {
                partition.commits.addFirst(missing.get(i));
            }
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
            RecordMerge.Result result = merge.merge(commit);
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
        for (Partition partition : pending) {
            RememberedCommit last = partition.lastCommit();
            lost.add(new QuarantinedPartition(
                    partition.key, last.topicName(), Quarantine.rolledBack(last.version(), partition.foundVersion)));
        }
        pending.clear();
        return lost;
    }

    /** Returns how many commits have been neither found nor written again. */
    public int pendingCommits() {
        int commits = 0;
        for (Partition partition : pending) {
            commits += partition.pendingCommits();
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

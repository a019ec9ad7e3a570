package dev.shelfmark.plugin.failover;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.RepairLock;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The partitions that {@code shelfmark repair} has locked. A lock ends when the repair begins a new generation. Thread-safe. */
final class RepairLocks {

    private volatile Map<PartitionKey, Quarantine> locks = Map.of();

    /**
     * Locks that no longer apply, because the repair has finished with their partitions but has not unlocked them, for
     * example because it was killed.
     */
    private final Map<PartitionKey, Quarantine> ended = new ConcurrentHashMap<>();

    /** Replaces the locks with those that a poll has read. */
    void adopt(RepairLock repairLock) {
        Map<PartitionKey, Quarantine> next = new HashMap<>();
        repairLock.partitions().forEach(partition -> next.put(partition.key(), partition.quarantine()));
        locks = next;
        ended.keySet().retainAll(next.keySet());
    }

    /** Whether a partition is locked, as far as is known without reading it. */
    boolean isLocked(PartitionKey key) {
        Quarantine lock = locks.get(key);
        return lock != null && !lock.equals(ended.get(key));
    }

    /** Whether a partition is still locked, given its current summary. */
    boolean isLockedAt(PartitionKey key, PartitionSummary summary) {
        Quarantine lock = locks.get(key);
        if (lock == null) {
            return false;
        }
        if (lock.endsAt(summary.version())) {
            ended.put(key, lock);
            return false;
        }
        ended.remove(key);
        return true;
    }

    /** Returns the locked partitions, as far as is known without reading them. */
    Map<PartitionKey, Quarantine> all() {
        Map<PartitionKey, Quarantine> held = new HashMap<>(locks);
        held.entrySet().removeAll(ended.entrySet());
        return held;
    }
}

package dev.shelfmark.store.memory;

import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.ZeroPadded;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.store.cluster.RepairLock;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Everything that the reference store keeps about one cluster. The partitions and the claim are guarded by this
 * object's lock.
 */
final class InMemoryCluster {

    final Map<PartitionKey, Partition> partitions = new HashMap<>();
    final Map<Integer, BrokerHeartbeat> heartbeats = new ConcurrentSkipListMap<>();
    final Map<Integer, BrokerRecord> brokers = new ConcurrentSkipListMap<>();
    final Map<Integer, ImportPosition> positions = new ConcurrentHashMap<>();

    /** For each source of an import, how far its partitions have been loaded beyond its position. */
    final Map<Integer, Map<PartitionKey, Long>> loaded = new HashMap<>();

    Optional<InMemoryBulkLoader> claim = Optional.empty();
    volatile Optional<ClusterRecord> record = Optional.empty();
    private Optional<String> catalogueId = Optional.empty();
    private Set<String> replaces = Set.of();
    private RepairLock repairLock = RepairLock.NONE;

    /** The keys of all partitions, by their position in a listing. */
    private final NavigableMap<String, PartitionKey> listingOrder = new TreeMap<>();

    /** The live segments of the partition that was listed last, so that its next page need not sort them again. */
    private final Map<PartitionKey, NavigableMap<String, SegmentRecord>> lastListed = new HashMap<>();

    static final class Partition {
        PartitionSummary summary = PartitionSummary.NEW;
        final Map<UUID, SegmentRecord> segments = new LinkedHashMap<>();
        final Map<UUID, Instant> deletedAt = new HashMap<>();

        /** The recorded state changes, each with its expiry time. */
        final Map<RecordedChange, Instant> history = new LinkedHashMap<>();
    }

    /** Returns a partition. For an unknown key it returns an empty partition, without storing it. */
    Partition partition(PartitionKey key) {
        return partitions.getOrDefault(key, new Partition());
    }

    /**
     * Returns up to {@code count} partitions, keyed by their position in a listing. They start after the position
     * {@code after}, or at the beginning if that is null.
     */
    synchronized NavigableMap<String, ListedPartition> partitionsAfter(@Nullable String after, int count) {
        NavigableMap<String, ListedPartition> found = new TreeMap<>();
        Map.Entry<String, PartitionKey> next =
                after == null ? listingOrder.firstEntry() : listingOrder.higherEntry(after);
        while (next != null && found.size() < count) {
            PartitionKey key = next.getValue();
            found.put(next.getKey(), ListedPartition.of(key, partition(key).summary));
            next = listingOrder.higherEntry(next.getKey());
        }
        return found;
    }

    /** Returns a partition's live segments as {@code sort} orders them. The caller must not change the result. */
    NavigableMap<String, SegmentRecord> liveInOrder(
            PartitionKey key, Supplier<NavigableMap<String, SegmentRecord>> sort) {
        lastListed.keySet().retainAll(Set.of(key));
        return lastListed.computeIfAbsent(key, unused -> sort.get());
    }

    /** Writes a summary and segments if the partition is at the expected commit, and returns whether it was. */
    boolean write(PartitionKey key, CommitId expected, PartitionSummary summary, List<SegmentRecord> segments) {
        Partition partition = partition(key);
        if (!partition.summary.lastCommit().matches(expected)) {
            return false;
        }
        lastListed.remove(key);
        if (partitions.put(key, partition) == null) {
            listingOrder.put(positionOf(key), key);
        }
        partition.summary = summary.after(partition.summary);
        segments.forEach(segment -> partition.segments.put(segment.segmentId(), segment));
        return true;
    }

    private static String positionOf(PartitionKey key) {
        return TextualId.of(key.topicId()) + ZeroPadded.of(key.partition(), ZeroPadded.LONG);
    }

    synchronized boolean removeSummary(PartitionKey key, long version) {
        Partition partition = partitions.get(key);
        if (partition == null || partition.summary.version() != version || !partition.segments.isEmpty()) {
            return false;
        }
        partitions.remove(key);
        listingOrder.remove(positionOf(key));
        return true;
    }

    synchronized boolean putRecord(ClusterRecord next) {
        boolean follows = record.map(ClusterRecord::revision).orElse(0L) == next.revision() - 1;
        if (follows) {
            record = Optional.of(next);
        }
        return follows;
    }

    synchronized Optional<CoordinationState> coordination() {
        return catalogueId.map(id ->
                new CoordinationState(id, replaces, List.copyOf(brokers.values()), repairLock, DatabaseServer.UNKNOWN));
    }

    synchronized boolean replaceCatalogueId(Optional<String> current, String next, Set<String> accepted) {
        if (!catalogueId.equals(current)) {
            return false;
        }
        catalogueId = Optional.of(next);
        replaces = Set.copyOf(accepted);
        repairLock = new RepairLock(repairLock.revision(), List.of());
        return true;
    }

    synchronized boolean putRepairLock(RepairLock next) {
        boolean follows = catalogueId.isPresent() && repairLock.revision() == next.revision() - 1;
        if (follows) {
            repairLock = next;
        }
        return follows;
    }

    synchronized void putBrokerRecord(BrokerRecord next) {
        BrokerRecord last = broker(next.brokerId());
        if (next.counter() >= last.counter()) {
            brokers.put(next.brokerId(), next.withRegistration(last.registration()));
        }
    }

    synchronized void putRegistration(int id, BrokerRegistration registration) {
        brokers.put(id, broker(id).withRegistration(registration));
    }

    private BrokerRecord broker(int id) {
        return brokers.getOrDefault(id, new BrokerRecord(id, 0, BrokerStatus.NONE));
    }
}

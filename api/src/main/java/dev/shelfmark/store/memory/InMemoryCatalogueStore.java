package dev.shelfmark.store.memory;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.BrokerProgress.Presence;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.ClusterRecord;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The reference implementation of the SPI, for tests. Several stores on one {@link Database} behave like several
 * brokers on one server. The data is lost with the {@link Database}, so no provider offers this store to brokers.
 */
public final class InMemoryCatalogueStore implements CatalogueStore {

    private static final int MAX_SEGMENTS_PER_COMMIT = 100;

    private final Database database;
    private final Retention retention;
    private final StoreListener listener;
    private volatile boolean closed;

    public InMemoryCatalogueStore(Database database, Retention retention, StoreListener listener) {
        this.database = database;
        this.retention = retention;
        this.listener = listener;
    }

    /** The "server" that several stores share. */
    public static final class Database {
        final Map<String, ClusterRecord> clusters = new TreeMap<>();
        final Map<PartitionKey, Partition> partitions = new HashMap<>();
        final Map<String, InMemoryBulkLoader.Import> imports = new HashMap<>();
        final Map<String, NavigableMap<Integer, BrokerHeartbeat>> heartbeats = new HashMap<>();
        final Map<String, InMemoryProgress> progress = new HashMap<>();
        final Clock clock;

        /** Creates an empty database. The clock dates deletions and the history. */
        public Database(Clock clock) {
            this.clock = clock;
        }

        /** See {@link StoreAdministration#putCluster}. */
        public synchronized boolean putCluster(ClusterRecord next) {
            ClusterRecord current = clusters.get(next.clusterId());
            if ((current == null ? 0 : current.revision()) != next.revision() - 1) {
                return false;
            }
            clusters.put(next.clusterId(), next);
            return true;
        }

        /** See {@link StoreAdministration#clusters}. */
        public synchronized List<ClusterRecord> clusters() {
            return List.copyOf(clusters.values());
        }

        synchronized InMemoryProgress progressOf(String clusterId) {
            return progress.computeIfAbsent(clusterId, unused -> new InMemoryProgress());
        }

        synchronized InMemoryBulkLoader.Import importOf(String clusterId) {
            return imports.computeIfAbsent(clusterId, unused -> new InMemoryBulkLoader.Import());
        }

        /** Removes a broker's progress, as the restore of a backup from before its first change does. */
        public synchronized void forgetProgress(String clusterId, int brokerId) {
            progressOf(clusterId).forget(brokerId);
        }

        /** Removes a partition's head and leaves its segments, as a restore that ended half way does. */
        public synchronized void loseHead(PartitionKey key) {
            partitions.getOrDefault(key, new Partition()).head = PartitionHead.NEW;
        }

        /** See {@link StoreAdministration#heartbeats}. */
        public synchronized List<BrokerHeartbeat> heartbeats(String clusterId) {
            return List.copyOf(
                    heartbeats.getOrDefault(clusterId, new TreeMap<>()).values());
        }
    }

    static final class Partition {
        PartitionHead head = PartitionHead.NEW;
        final Map<UUID, SegmentRecord> segments = new LinkedHashMap<>();
        final Map<UUID, Instant> deletedAt = new HashMap<>();
        final List<Kept> history = new ArrayList<>();

        /** @param until when the entry expires */
        record Kept(RecordedChange change, Instant until) {}
    }

    @Override
    public void verify() {
        ensureOpen();
        listener.requested("verify", 0, 0);
    }

    @Override
    public Optional<ClusterRecord> cluster(String clusterId) {
        ensureOpen();
        listener.requested("cluster", 1, 0);
        synchronized (database) {
            return Optional.ofNullable(database.clusters.get(clusterId));
        }
    }

    @Override
    public PartitionHead read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        ensureOpen();
        PartitionHead head;
        List<SegmentRecord> selected;
        synchronized (database) {
            Partition partition = database.partitions.getOrDefault(key, new Partition());
            head = partition.head;
            selected = select(partition.segments, selection);
        }
        listener.requested("read", selected.size(), 0);
        selected.forEach(segments);
        return head;
    }

    private static List<SegmentRecord> select(Map<UUID, SegmentRecord> byIds, Selection selection) {
        Collection<SegmentRecord> all = byIds.values();
        Stream<SegmentRecord> live =
                all.stream().filter(segment -> segment.state().live());
        if (selection instanceof Selection.HeadOnly) {
            return List.of();
        } else if (selection instanceof Selection.All) {
            return live.toList();
        } else if (selection instanceof Selection.ChangedSince changed) {
            return all.stream()
                    .filter(segment -> segment.version() > changed.version())
                    .toList();
        } else if (selection instanceof Selection.ById byId) {
            return byId.segmentIds().stream()
                    .filter(byIds::containsKey)
                    .map(byIds::get)
                    .toList();
        } else if (selection instanceof Selection.Holding holding) {
            return live.filter(segment -> segment.holds(holding.offset()))
                    .filter(segment -> segment.finished() || !holding.finishedOnly())
                    .toList();
        } else if (selection instanceof Selection.WithTxnIndex page) {
            return live.filter(SegmentRecord::finished)
                    .filter(segment -> !segment.txnIndexEmpty() && segment.endOffset() >= page.offset())
                    .filter(segment -> page.after() == null || position(segment).compareTo(page.after()) > 0)
                    .sorted(Comparator.comparing(InMemoryCatalogueStore::position))
                    .limit(page.limit())
                    .toList();
        }
        throw new IllegalArgumentException("unknown selection " + selection);
    }

    private static Selection.Position position(SegmentRecord segment) {
        return new Selection.Position(segment.startOffset(), segment.segmentId());
    }

    @Override
    public CommitResult commit(PartitionKey key, PartitionCommit commit) {
        ensureOpen();
        if (commit.segments().size() > MAX_SEGMENTS_PER_COMMIT) {
            throw new StoreException.Unsupported(
                    commit.segments().size() + " segments in one commit; at most " + MAX_SEGMENTS_PER_COMMIT, null);
        }
        int kept = retention.keepsHistory() ? commit.changes().size() : 0;
        listener.requested("commit", commit.segments().size() + kept, 0);
        synchronized (database) {
            Partition partition = database.partitions.getOrDefault(key, new Partition());
            if (partition.head.version() != commit.expectedVersion()
                    || commit.newSegments().stream().anyMatch(partition.segments::containsKey)) {
                return new CommitResult.VersionConflict();
            }
            database.partitions.put(key, partition);
            partition.head = commit.head().after(partition.head);
            for (SegmentRecord segment : commit.segments()) {
                partition.segments.put(segment.segmentId(), segment);
                if (segment.state().live()) {
                    partition.deletedAt.remove(segment.segmentId());
                } else {
                    partition.deletedAt.putIfAbsent(segment.segmentId(), database.clock.instant());
                }
            }
            keep(partition, commit.changes());
            return new CommitResult.Committed();
        }
    }

    private void keep(Partition partition, List<StateChange> changes) {
        if (retention.keepsHistory()) {
            Instant now = database.clock.instant();
            for (StateChange change : changes) {
                partition.history.add(
                        new Partition.Kept(new RecordedChange(change, now), now.plus(retention.history())));
            }
        }
    }

    @Override
    public int maxSegmentsPerCommit() {
        return MAX_SEGMENTS_PER_COMMIT;
    }

    @Override
    public int purgeDeleted(String clusterId, int limit) {
        ensureOpen();
        Instant before = database.clock.instant().minus(retention.deletedSegments());
        List<UUID> purged = new ArrayList<>();
        synchronized (database) {
            database.partitions.forEach((key, partition) -> {
                Iterator<Map.Entry<UUID, Instant>> due =
                        partition.deletedAt.entrySet().iterator();
                while (key.clusterId().equals(clusterId) && due.hasNext() && purged.size() < limit) {
                    Map.Entry<UUID, Instant> next = due.next();
                    if (next.getValue().isBefore(before)) {
                        partition.segments.remove(Objects.requireNonNull(next.getKey()));
                        purged.add(next.getKey());
                        due.remove();
                    }
                }
            });
        }
        listener.requested("purge", purged.size(), 0);
        return purged.size();
    }

    @Override
    public int purgeHistory(int limit) {
        ensureOpen();
        int purged = 0;
        synchronized (database) {
            Instant now = database.clock.instant();
            for (Partition partition : database.partitions.values()) {
                Iterator<Partition.Kept> kept = partition.history.iterator();
                while (kept.hasNext() && purged < limit) {
                    if (!kept.next().until().isAfter(now)) {
                        kept.remove();
                        purged++;
                    }
                }
            }
        }
        listener.requested("purge.history", purged, 0);
        return purged;
    }

    @Override
    public void heartbeat(BrokerHeartbeat beat) {
        ensureOpen();
        listener.requested("heartbeat", 1, 0);
        synchronized (database) {
            database.heartbeats
                    .computeIfAbsent(beat.clusterId(), unused -> new TreeMap<>())
                    .put(beat.brokerId(), beat);
        }
    }

    @Override
    public Optional<CatalogueProgress> progress(String clusterId) {
        ensureOpen();
        listener.requested("progress", 1, 0);
        return database.progressOf(clusterId).found();
    }

    @Override
    public void begin(String clusterId, String catalogueId) {
        ensureOpen();
        listener.requested("progress.begin", 1, 0);
        database.progressOf(clusterId).begin(catalogueId);
    }

    @Override
    public void putProgress(String clusterId, BrokerProgress progress) {
        ensureOpen();
        listener.requested("progress.put", 1, 0);
        database.progressOf(clusterId).put(progress);
    }

    @Override
    public void putPresence(String clusterId, int brokerId, Presence presence) {
        ensureOpen();
        listener.requested("progress.presence", 1, 0);
        database.progressOf(clusterId).put(brokerId, presence);
    }

    @Override
    public String address() {
        return "memory-" + System.identityHashCode(database);
    }

    @Override
    public CatalogueListing listing() {
        return new InMemoryCatalogueListing(database, listener);
    }

    @Override
    public void close() {
        closed = true;
    }

    private void ensureOpen() {
        if (closed) {
            throw new StoreException.Unavailable("the store is closed", null);
        }
    }
}

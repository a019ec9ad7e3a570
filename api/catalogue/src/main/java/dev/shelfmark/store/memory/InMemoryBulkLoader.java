package dev.shelfmark.store.memory;

import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The {@link BulkLoader} of the reference store. */
final class InMemoryBulkLoader implements BulkLoader {

    private final InMemoryCluster cluster;
    private final Clock clock;
    private final ClusterState during;
    private final String holder;
    private final Duration term;
    private Instant until;

    /** Creates a loader that does not hold the claim yet. */
    InMemoryBulkLoader(InMemoryCluster cluster, Clock clock, ClusterState during, String holder, Duration term) {
        this.cluster = cluster;
        this.clock = clock;
        this.during = during;
        this.holder = holder;
        this.term = term;
        this.until = clock.instant().plus(term);
    }

    LoadClaim claim() {
        synchronized (cluster) {
            InMemoryBulkLoader other = cluster.claim.orElse(null);
            if (other != null && other.until.isAfter(clock.instant())) {
                return new LoadClaim.Held(other.holder, other.until);
            }
            cluster.claim = Optional.of(this);
            return new LoadClaim.Granted(this);
        }
    }

    @Override
    public boolean empty() {
        synchronized (cluster) {
            return cluster.partitions.isEmpty();
        }
    }

    @Override
    public Map<Integer, ImportPosition> positions() {
        return Map.copyOf(cluster.positions);
    }

    @Override
    public Map<PartitionKey, Long> progress(int source) {
        synchronized (cluster) {
            return Map.copyOf(loaded(source));
        }
    }

    private Map<PartitionKey, Long> loaded(int source) {
        return cluster.loaded.computeIfAbsent(source, unused -> new HashMap<>());
    }

    @Override
    public int maxSegmentsPerLoad() {
        return 1000;
    }

    @Override
    public LoadResult load(List<PartitionLoad> loads) {
        synchronized (cluster) {
            LoadResult permitted = renew();
            return permitted != LoadResult.LOADED || loads.stream().allMatch(this::write)
                    ? permitted
                    : LoadResult.VERSION_CONFLICT;
        }
    }

    private boolean write(PartitionLoad load) {
        load.requireAtMost(maxSegmentsPerLoad());
        CommitId expected = new CommitId(load.expectedVersion(), CommitId.NO_STAMP);
        if (!cluster.write(load.key(), expected, load.summary(), load.added())) {
            return false;
        }
        InMemoryCluster.Partition partition = cluster.partition(load.key());
        load.replaced().forEach(segment -> partition.segments.put(segment.segmentId(), segment));
        load.removed().forEach(partition.segments::remove);
        loaded(load.source()).put(load.key(), load.nextOffset());
        return true;
    }

    @Override
    public LoadResult setPosition(int source, ImportPosition position) {
        synchronized (cluster) {
            LoadResult permitted = renew();
            if (permitted == LoadResult.LOADED) {
                cluster.positions.put(source, position);
                loaded(source).values().removeIf(reached -> reached <= position.nextOffset());
            }
            return permitted;
        }
    }

    @Override
    public LoadResult renew() {
        synchronized (cluster) {
            if (cluster.claim.orElse(null) != this) {
                return LoadResult.CLAIM_LOST;
            }
            if (cluster.record.filter(record -> record.state() == during).isEmpty()) {
                return LoadResult.NOT_IMPORTING;
            }
            until = clock.instant().plus(term);
            return LoadResult.LOADED;
        }
    }

    @Override
    public void close() {
        synchronized (cluster) {
            cluster.claim = cluster.claim.filter(loader -> loader != this);
        }
    }
}

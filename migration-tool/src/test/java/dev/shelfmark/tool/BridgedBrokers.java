package dev.shelfmark.tool;

import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerHeartbeat.Mode;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Writes the heartbeats of brokers: each acknowledges the record of its cluster, unless it is deaf. */
public final class BridgedBrokers implements AutoCloseable {

    static final Duration LEASE = Duration.ofSeconds(1);

    /** The running brokers. {@code BRIDGE} follows the record; {@code CATALOGUE} keeps the long lease. */
    public final Map<Integer, Mode> modes = new ConcurrentHashMap<>();

    public final Set<Integer> deaf = ConcurrentHashMap.newKeySet();

    /** What a broker reports about Kafka's own manager in each state, unless all is well. */
    public final Map<Integer, Map<ClusterState, TopicManagerStatus>> topicManagers = new ConcurrentHashMap<>();

    /** The state that a broker gives to every revision, as after a poll of a database that has failed over since. */
    public final Map<Integer, ClusterState> claimedStates = new ConcurrentHashMap<>();

    /** Whether a broker of a ready cluster writes one heartbeat for each revision, as within a minute real ones do. */
    public volatile boolean quietWhenReady;

    /** The date of the heartbeats. */
    public volatile Instant time = Instant.EPOCH;

    private final InMemoryCatalogueStore.Database database;
    private final Map<Integer, ClusterRecord> acknowledged = new TreeMap<>();
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private long beats;

    public BridgedBrokers(InMemoryCatalogueStore.Database database, Integer... ids) {
        this.database = database;
        for (Integer id : ids) {
            modes.put(id, Mode.BRIDGE);
        }
        var unused = thread.scheduleWithFixedDelay(this::beat, 0, 20, TimeUnit.MILLISECONDS);
    }

    /** Waits until each has written a heartbeat in its mode, acting on the cluster's record as it is. */
    public void awaitAll(String clusterId) {
        long limit = System.nanoTime() + Duration.ofSeconds(30).toNanos();
        while (!actingOnTheRecord(clusterId).containsAll(modes.keySet())) {
            if (System.nanoTime() > limit) {
                throw new AssertionError("only " + actingOnTheRecord(clusterId) + " of " + modes.keySet()
                        + " act on the record of " + clusterId);
            }
            Thread.onSpinWait();
        }
    }

    /** Stops a broker's heartbeats after one more. */
    public void stopAfterNextBeat(String clusterId, int id) {
        long seen = beats(clusterId, id);
        long limit = System.nanoTime() + Duration.ofSeconds(30).toNanos();
        while (beats(clusterId, id) == seen) {
            if (System.nanoTime() > limit) {
                throw new AssertionError("broker " + id + " of " + clusterId + " writes no further heartbeat");
            }
            Thread.onSpinWait();
        }
        synchronized (this) {
            modes.remove(id);
        }
    }

    private long beats(String clusterId, int id) {
        return database.heartbeats(clusterId).stream()
                .filter(beat -> beat.brokerId() == id)
                .mapToLong(BrokerHeartbeat::beats)
                .sum();
    }

    private Set<Integer> actingOnTheRecord(String clusterId) {
        long revision = database.clusters().stream()
                .filter(cluster -> cluster.clusterId().equals(clusterId))
                .mapToLong(ClusterRecord::revision)
                .max()
                .orElse(0);
        return database.heartbeats(clusterId).stream()
                .filter(beat -> beat.acknowledgedRevision() == revision
                        && beat.version().equals(version(modes.get(beat.brokerId()))))
                .map(BrokerHeartbeat::brokerId)
                .collect(Collectors.toSet());
    }

    /** Writes a heartbeat of each broker. */
    public synchronized void beat() {
        try (InMemoryCatalogueStore store = new InMemoryCatalogueStore(database, Retention.NONE, StoreListener.NONE)) {
            for (ClusterRecord cluster : database.clusters()) {
                modes.forEach((id, mode) -> {
                    ClusterRecord seen = deaf.contains(id) ? acknowledged.getOrDefault(id, cluster) : cluster;
                    if (seen.equals(acknowledged.put(id, seen)) && quietWhenReady && !seen.migrating()) {
                        return;
                    }
                    store.heartbeat(new BrokerHeartbeat(
                            cluster.clusterId(),
                            id,
                            "start",
                            ++beats,
                            seen.migrating() ? mode : Mode.CATALOGUE,
                            version(mode),
                            claimedStates.getOrDefault(id, seen.state()),
                            seen.revision(),
                            LEASE,
                            time,
                            deaf.contains(id) ? "2 writes that are under way" : "",
                            seen.migrating() && mode == Mode.BRIDGE
                                    ? topicManager(id, seen.state())
                                    : TopicManagerStatus.NOT_REPORTED,
                            Map.of()));
                });
            }
        }
    }

    private static String version(@Nullable Mode mode) {
        return mode == Mode.CATALOGUE ? "0.9" : "1.0";
    }

    private TopicManagerStatus topicManager(int id, ClusterState state) {
        boolean usesTopic = state.sourceOfTruth() == ClusterState.SourceOfTruth.TOPIC;
        return topicManagers
                .getOrDefault(id, Map.of())
                .getOrDefault(state, usesTopic ? TopicManagerStatus.RUNNING : TopicManagerStatus.STARTABLE);
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}

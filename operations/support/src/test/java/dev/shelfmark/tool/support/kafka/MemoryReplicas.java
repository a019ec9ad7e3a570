package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Maps;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.common.TopicPartition;

/** The replicas of {@link MemoryBrokers}. They are whole unless a test says otherwise, and waiting takes no time. */
public final class MemoryReplicas implements Replicas {

    /** A replica's log. One without an epoch at its start is late, unless it is empty. */
    public record Log(long start, boolean hasEpochAtStart, long end) {
        public static final Log WHOLE = new Log(0, true, 1_000);
        public static final Log LATE = new Log(0, false, 1_000);
        public static final Log EMPTY = new Log(0, false, 0);
    }

    private static final int LOCAL_RECORDS = 200;

    public final Map<Replica, Log> logs = new ConcurrentHashMap<>();

    /** Assignments that differ from {@link MemoryBrokers#replicas} and {@link MemoryBrokers#leader}. */
    public final Map<TopicPartition, Assignment> assigned = new ConcurrentHashMap<>();

    /** The brokers that do not answer. */
    public final Set<Integer> silent = ConcurrentHashMap.newKeySet();

    /** The replicas whose brokers have not created their logs yet. */
    public final Set<Replica> withoutLog = ConcurrentHashMap.newKeySet();

    /** Turns the true assignments into those that a client is told, which may be stale. */
    public UnaryOperator<Map<TopicPartition, Assignment>> metadata = UnaryOperator.identity();

    /** The broker of each request so far. */
    public final List<Integer> requests = new CopyOnWriteArrayList<>();

    /** Runs after each round of requests. */
    public Runnable onAsked = () -> {};

    /** Runs whenever somebody waits. */
    public Runnable onPause = () -> {};

    final MemoryBrokers brokers;
    private final MemoryReassigner reassigner = new MemoryReassigner(this);
    private final AtomicLong nanos = new AtomicLong();

    MemoryReplicas(MemoryBrokers brokers) {
        this.brokers = brokers;
    }

    /** Gives a partition of an existing topic these replicas, which are in sync and of which the first leads. */
    public void assign(TopicPartition partition, Integer... replicas) {
        assign(partition, replicas[0], List.of(replicas), Set.of(replicas));
    }

    public void assign(TopicPartition partition, int leader, List<Integer> replicas, Set<Integer> inSync) {
        brokers.topics.forEach((id, topic) -> {
            if (topic.name().equals(partition.topic())) {
                assigned.put(partition, new Assignment(id, leader, replicas, inSync, Set.of()));
            }
        });
    }

    /** Makes a replica late. If the broker does not hold the partition yet, it becomes a follower that is in sync. */
    public void makeLate(TopicPartition partition, int broker) {
        Assignment now = assignments(List.of(partition.topic())).get(partition);
        List<Integer> replicas = now == null ? brokers.replicas : now.replicas();
        if (now == null || !replicas.contains(broker)) {
            assign(
                    partition,
                    Stream.concat(replicas.stream(), Stream.of(broker))
                            .distinct()
                            .toArray(Integer[]::new));
        }
        logs.put(new Replica(partition, broker), Log.LATE);
    }

    public void makeWhole(TopicPartition partition, int broker) {
        logs.remove(new Replica(partition, broker));
    }

    @Override
    public Map<TopicPartition, Assignment> assignments(Collection<String> topics) {
        return metadata.apply(atTheController(topics));
    }

    Map<TopicPartition, Assignment> atTheController(Collection<String> topics) {
        Map<TopicPartition, Assignment> all = new HashMap<>();
        Integer leader = brokers.leader;
        brokers.localStarts
                .keySet()
                .forEach(partition -> all.put(
                        partition.topicPartition(),
                        new Assignment(
                                partition.topicId(),
                                leader == null || brokers.leaderless.contains(partition.topic()) ? -1 : leader,
                                leader == null || brokers.replicas.contains(leader)
                                        ? brokers.replicas
                                        : List.of(leader),
                                Set.copyOf(brokers.replicas),
                                Set.of())));
        all.putAll(assigned);
        all.entrySet()
                .removeIf(partition -> !topics.contains(partition.getKey().topic())
                        || !brokers.topics.containsKey(partition.getValue().topicId()));
        return all;
    }

    @Override
    public Map<Replica, Answer<ListOffsetsResultInfo>> ask(Set<Replica> replicas, OffsetKind kind) {
        requests.addAll(replicas.stream().map(Replica::broker).collect(Collectors.toSet()));
        Map<Replica, Answer<ListOffsetsResultInfo>> answers = Maps.toMap(replicas, replica -> {
            Log log = logs.getOrDefault(replica, Log.WHOLE);
            if (silent.contains(replica.broker())) {
                return new Unknown(Cause.SILENT, "broker " + replica.broker() + " does not answer").answer();
            }
            if (withoutLog.contains(replica)) {
                return new Unknown(Cause.NO_LOG, "broker " + replica.broker() + " has no log of the partition")
                        .answer();
            }
            if (kind == OffsetKind.LOCAL_START) {
                return MemoryBrokers.offset(Math.max(log.start(), log.end() - LOCAL_RECORDS), 0);
            }
            return kind == OffsetKind.END
                    ? MemoryBrokers.offset(log.end(), 0)
                    : MemoryBrokers.offset(log.start(), log.hasEpochAtStart() ? 0 : -1);
        });
        onAsked.run();
        return answers;
    }

    @Override
    public MemoryReassigner reassigner() {
        return reassigner;
    }

    /** Returns how long callers have waited in all. */
    public Duration waited() {
        return Duration.ofNanos(nanos.get());
    }

    @Override
    public Ticker ticker() {
        return new Ticker() {
            @Override
            public long nanoTime() {
                return nanos.get();
            }

            @Override
            public boolean sleep(Duration pause) {
                nanos.addAndGet(pause.toNanos());
                reassigner.advance();
                onPause.run();
                return true;
            }
        };
    }
}

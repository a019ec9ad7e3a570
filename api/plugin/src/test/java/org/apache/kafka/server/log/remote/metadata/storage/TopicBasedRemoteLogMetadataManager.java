package org.apache.kafka.server.log.remote.metadata.storage;

import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;

/**
 * Stands in for Kafka's class of this name. It keeps a topic for each cluster in memory, and can be made to sleep between a
 * call and its record, as a process that is stopped there does.
 */
public final class TopicBasedRemoteLogMetadataManager implements RemoteLogMetadataManager {

    private static final Map<String, Topic> TOPICS = new ConcurrentHashMap<>();

    /** A cluster's topic, and the managers that were created for it. */
    public static final class Topic {
        public final Map<Uuid, RemoteLogSegmentMetadata> segments = new ConcurrentHashMap<>();
        public final List<TopicBasedRemoteLogMetadataManager> managers = new CopyOnWriteArrayList<>();
        /** Until this latch opens, calls wait before their record is written. */
        public volatile CountDownLatch sleep = new CountDownLatch(0);
        /** Until this latch opens, records are written but not acknowledged. */
        public volatile CountDownLatch acknowledgement = new CountDownLatch(0);

        public final AtomicInteger asleep = new AtomicInteger();
        /** Runs in each manager's configure. */
        public volatile Runnable beforeConfigure = () -> {};
        /** Runs when a manager is assigned partitions. */
        public volatile Runnable beforeLeadership = () -> {};
        /** Runs when a manager is notified that the broker is ready. */
        public volatile Runnable beforeReady = () -> {};
        /** Runs when a manager is given a report. */
        public volatile Runnable beforeWrite = () -> {};
        /** Runs when a manager is closed. */
        public volatile Runnable beforeClose = () -> {};
    }

    private Topic topic = new Topic();
    public volatile boolean started;
    public volatile boolean closed;
    public final Set<TopicIdPartition> assigned = ConcurrentHashMap.newKeySet();

    /** The topic of a cluster. */
    public static Topic of(String clusterId) {
        return TOPICS.computeIfAbsent(clusterId, unused -> new Topic());
    }

    @Override
    public void configure(Map<String, ?> configs) {
        topic = of(String.valueOf(configs.get("cluster.id")));
        topic.managers.add(this);
        topic.beforeConfigure.run();
    }

    /** As Kafka's from 4.2 on. */
    public void onBrokerReady() {
        topic.beforeReady.run();
        started = true;
    }

    private void ensureStarted() {
        if (!started || closed) {
            throw new IllegalStateException("started: " + started + ", closed: " + closed);
        }
    }

    private CompletableFuture<Void> write(Runnable change) {
        topic.beforeWrite.run();
        ensureStarted();
        try {
            topic.asleep.incrementAndGet();
            if (!topic.sleep.await(60, TimeUnit.SECONDS)) {
                throw new IllegalArgumentException("slept for too long");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        change.run();
        CountDownLatch acknowledgement = topic.acknowledgement;
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        if (!acknowledgement.await(60, TimeUnit.SECONDS)) {
                            throw new IllegalArgumentException("not acknowledged");
                        }
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                },
                task -> new Thread(task).start());
    }

    @Override
    public CompletableFuture<Void> addRemoteLogSegmentMetadata(RemoteLogSegmentMetadata segment) {
        return write(() -> topic.segments.put(segment.remoteLogSegmentId().id(), segment));
    }

    @Override
    public CompletableFuture<Void> updateRemoteLogSegmentMetadata(RemoteLogSegmentMetadataUpdate update) {
        return write(() -> topic.segments.computeIfPresent(
                update.remoteLogSegmentId().id(), (id, segment) -> segment.createWithUpdates(update)));
    }

    @Override
    public CompletableFuture<Void> putRemotePartitionDeleteMetadata(RemotePartitionDeleteMetadata deletion) {
        return write(() -> {});
    }

    @Override
    public Optional<RemoteLogSegmentMetadata> remoteLogSegmentMetadata(
            TopicIdPartition partition, int epoch, long offset) {
        return list(partition).stream()
                .filter(segment -> segment.startOffset() <= offset && offset <= segment.endOffset())
                .findFirst();
    }

    @Override
    public Optional<Long> highestOffsetForEpoch(TopicIdPartition partition, int epoch) {
        return list(partition).stream().map(RemoteLogSegmentMetadata::endOffset).max(Long::compare);
    }

    @Override
    public Iterator<RemoteLogSegmentMetadata> listRemoteLogSegments(TopicIdPartition partition) {
        return list(partition).iterator();
    }

    /** As in Kafka's, this list is sorted, and a segment replaces an earlier one with the same start. */
    @Override
    public Iterator<RemoteLogSegmentMetadata> listRemoteLogSegments(TopicIdPartition partition, int epoch) {
        Map<Long, RemoteLogSegmentMetadata> byStart = new TreeMap<>();
        list(partition).stream()
                .sorted(Comparator.comparingLong(RemoteLogSegmentMetadata::eventTimestampMs))
                .forEach(segment -> byStart.put(segment.startOffset(), segment));
        return byStart.values().iterator();
    }

    private List<RemoteLogSegmentMetadata> list(TopicIdPartition partition) {
        ensureStarted();
        return topic.segments.values().stream()
                .filter(segment ->
                        segment.remoteLogSegmentId().topicIdPartition().equals(partition))
                .toList();
    }

    @Override
    public void onPartitionLeadershipChanges(Set<TopicIdPartition> leaders, Set<TopicIdPartition> followers) {
        topic.beforeLeadership.run();
        assigned.addAll(leaders);
        assigned.addAll(followers);
    }

    @Override
    public void onStopPartitions(Set<TopicIdPartition> partitions) {
        assigned.removeAll(partitions);
    }

    @Override
    public long remoteLogSize(TopicIdPartition partition, int epoch) {
        return list(partition).stream()
                .mapToLong(RemoteLogSegmentMetadata::segmentSizeInBytes)
                .sum();
    }

    @Override
    public boolean isReady(TopicIdPartition partition) {
        return started && !closed && assigned.contains(partition);
    }

    @Override
    public void close() {
        topic.beforeClose.run();
        closed = true;
    }
}

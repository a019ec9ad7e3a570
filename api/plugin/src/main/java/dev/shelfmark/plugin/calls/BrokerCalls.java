package dev.shelfmark.plugin.calls;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.kafka.TopicCall;
import dev.shelfmark.plugin.bridge.Bridge;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.plugin.broker.ControllerContact;
import dev.shelfmark.plugin.broker.LogStartProtection;
import dev.shelfmark.plugin.broker.MetadataThread;
import dev.shelfmark.plugin.broker.RestartedFollowers;
import dev.shelfmark.plugin.broker.RetentionCycles;
import dev.shelfmark.plugin.join.LateReplicas;
import dev.shelfmark.plugin.writes.DeletionWrites;
import dev.shelfmark.plugin.writes.WriteRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/**
 * The entry point for Kafka's reads, writes and leadership callbacks. Each method implements one call for both sources
 * of truth, and the {@link Bridge} chooses between them. Lists also pass through {@link RetentionCycles} and
 * {@link LogStartProtection}, which keep Kafka from deleting too much. {@link ControllerContact} holds back a leader
 * that Kafka may have replaced, {@link LateReplicas} one that lacks its earlier epochs, and {@link RestartedFollowers} a
 * follower that may yet have to truncate. Thread-safe.
 */
public final class BrokerCalls {

    private final Bridge bridge;
    private final CatalogueReads reads;
    private final Announcements announcements;
    private final DeletionWrites deletions;
    private final RetentionCycles retention;
    private final LogStartProtection logStart;
    private final ControllerContact contact;
    private final LateReplicas lateReplicas;
    private final RestartedFollowers restartedFollowers;
    private final MetadataThread metadataThread;

    public BrokerCalls(
            Bridge bridge,
            CatalogueReads reads,
            Announcements announcements,
            DeletionWrites deletions,
            RetentionCycles retention,
            LogStartProtection logStart,
            ControllerContact contact,
            LateReplicas lateReplicas,
            RestartedFollowers restartedFollowers,
            MetadataThread metadataThread) {
        this.bridge = bridge;
        this.reads = reads;
        this.announcements = announcements;
        this.deletions = deletions;
        this.retention = retention;
        this.logStart = logStart;
        this.contact = contact;
        this.lateReplicas = lateReplicas;
        this.restartedFollowers = restartedFollowers;
        this.metadataThread = metadataThread;
    }

    public CompletableFuture<Void> add(RemoteLogSegmentMetadata segment) {
        String call = "add";
        contact.checkUpload(call);
        TopicIdPartition partition = segment.topicIdPartition();
        lateReplicas.check(partition);
        retention.onUpload(segment);
        return bridge.write(new WriteRequest(
                call, partition, KafkaMapping.event(segment), topic -> topic.addRemoteLogSegmentMetadata(segment)));
    }

    public CompletableFuture<Void> update(RemoteLogSegmentMetadataUpdate update) {
        MetadataEvent event = KafkaMapping.event(update).because(metadataThread.reasonFor(update.state()));
        CompletableFuture<Void> answer = bridge.write(new WriteRequest(
                "update", update.topicIdPartition(), event, topic -> topic.updateRemoteLogSegmentMetadata(update)));
        if (update.state() == RemoteLogSegmentState.COPY_SEGMENT_FINISHED) {
            retention.onUploadFinishing(update.remoteLogSegmentId(), answer);
        }
        return answer;
    }

    public CompletableFuture<Void> deletePartition(RemotePartitionDeleteMetadata deletion) {
        return bridge.write(new WriteRequest(
                "delete-partition",
                deletion.topicIdPartition(),
                KafkaMapping.event(deletion),
                topic -> topic.putRemotePartitionDeleteMetadata(deletion)));
    }

    public Optional<RemoteLogSegmentMetadata> lookup(TopicIdPartition partition, int epoch, long offset)
            throws RemoteStorageException {
        Optional<RemoteLogSegmentMetadata> found = read(
                Read.LOOKUP,
                () -> reads.lookup(partition, epoch, offset),
                topic -> topic.remoteLogSegmentMetadata(partition, epoch, offset));
        found.ifPresent(segment -> lateReplicas.onLookup(partition, segment));
        return found;
    }

    public Optional<RemoteLogSegmentMetadata> nextWithTxnIndex(TopicIdPartition partition, int epoch, long offset)
            throws RemoteStorageException {
        return read(
                Read.NEXT_WITH_TXN_INDEX,
                () -> reads.nextWithTxnIndex(partition, epoch, offset),
                topic -> topic.nextSegmentWithTxnIndex(partition, epoch, offset));
    }

    public Optional<Long> highestOffset(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        restartedFollowers.check(partition);
        Optional<Long> highest = read(
                Read.HIGHEST_OFFSET,
                () -> reads.highestOffset(partition, epoch),
                topic -> topic.highestOffsetForEpoch(partition, epoch));
        // We also record an answer from the topic, because Kafka does not ask again after a cutover.
        retention.onHighestOffsetAnswered(partition, highest);
        return highest;
    }

    /** Lists a partition's segments. Retention and a topic's deletion begin with this call. */
    public Iterator<RemoteLogSegmentMetadata> list(TopicIdPartition partition) throws RemoteStorageException {
        retention.end();
        boolean isDeletion = metadataThread.isCalling();
        if (!isDeletion) {
            contact.checkRetention(Read.LIST.label);
        }
        // With ZooKeeper, any request handler may delete a topic. A renamed task is stopped at the list of an epoch.
        if (BrokerThread.runsALeadersTask()) {
            lateReplicas.check(partition);
        }
        try {
            Iterator<RemoteLogSegmentMetadata> segments = read(
                    Read.LIST,
                    () -> isDeletion ? reads.listForDeletion(partition) : reads.list(partition),
                    topic -> select(topic.listRemoteLogSegments(partition), segment -> true));
            return LogStartProtection.highestFirst(retention.begin(partition, segments));
        } catch (ReplicaNotAvailableException e) {
            if (isDeletion) {
                deletions.logAbandoned(partition, e);
            }
            throw e;
        }
    }

    public Iterator<RemoteLogSegmentMetadata> list(TopicIdPartition partition, int epoch)
            throws RemoteStorageException {
        if (BrokerThread.mayRunALeadersTask()) {
            lateReplicas.check(partition);
        }
        if (!retention.isRunningOn(partition)
                && LogStartProtection.appliesToCaller()
                && mustHideSegments(partition, epoch)) {
            return Collections.emptyIterator();
        }
        Iterator<RemoteLogSegmentMetadata> segments =
                read(Read.LIST_EPOCH, () -> reads.list(partition, epoch), listInTopic(partition, epoch));
        if (retention.isRunningOn(partition)) {
            // Kafka selects what to delete from this list, and the store may have been slow since the cycle began.
            contact.checkRetention(Read.LIST_EPOCH.label);
        }
        return retention.ofEpoch(partition, logStart.withoutStranded(partition, segments));
    }

    /**
     * In an epoch's list, Kafka's own manager replaces a segment by a later one with the same start. If a cycle had
     * taken the later one for the copy, it would see neither, so such a cycle gets all its lists from the partition's.
     */
    private TopicCall<Iterator<RemoteLogSegmentMetadata>> listInTopic(TopicIdPartition partition, int epoch) {
        if (!retention.mayHideCopiesOf(partition)) {
            return topic -> topic.listRemoteLogSegments(partition, epoch);
        }
        return topic -> select(
                topic.listRemoteLogSegments(partition),
                segment -> segment.segmentLeaderEpochs().containsKey(epoch));
    }

    /** Returns the wanted segments by start offset. Kafka's own manager lists a partition in the order of a hash table. */
    private static Iterator<RemoteLogSegmentMetadata> select(
            Iterator<RemoteLogSegmentMetadata> segments, Predicate<RemoteLogSegmentMetadata> isWanted) {
        List<RemoteLogSegmentMetadata> all = new ArrayList<>();
        segments.forEachRemaining(all::add);
        return all.stream()
                .filter(isWanted)
                .sorted(Comparator.comparingLong(RemoteLogSegmentMetadata::startOffset))
                .iterator();
    }

    private boolean mustHideSegments(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        return logStart.mustHide(
                partition,
                epoch,
                read(Read.LIST_EPOCH, () -> reads.peek(partition), topic -> topic.listRemoteLogSegments(partition)));
    }

    public long sizeInBytes(TopicIdPartition partition, int epoch) throws RemoteStorageException {
        return read(
                Read.SIZE, () -> reads.sizeInBytes(partition, epoch), topic -> topic.remoteLogSize(partition, epoch));
    }

    private interface CatalogueCall<T> {
        T get() throws RemoteStorageException;
    }

    private <T> T read(Read read, CatalogueCall<T> ofCatalogue, TopicCall<T> ofTopic) throws RemoteStorageException {
        try {
            return switch (bridge.sourceToRead()) {
                case CATALOGUE -> ofCatalogue.get();
                case TOPIC -> bridge.readTopic(ofTopic);
                case NEITHER -> {
                    if (!reads.mayAnswerFromMemory()) {
                        throw reads.reject(read);
                    }
                    yield ofCatalogue.get();
                }
            };
        } catch (ReplicaNotAvailableException e) {
            throw reads.delayed(e);
        }
    }

    /** Records what this broker leads and follows. Never blocks or throws. */
    public void onLeadershipChanges(Set<TopicIdPartition> leaders, Set<TopicIdPartition> followers) {
        metadataThread.onAnnouncement();
        retention.onBecomeLeader(leaders);
        retention.onResignation(followers);
        lateReplicas.onLeadershipChanges(leaders, followers);
        restartedFollowers.onLeadershipChanges(leaders, followers);
        announcements.onLeadershipChanges(leaders, followers);
        bridge.onLeadershipChanges(leaders, followers);
    }

    /** Forgets partitions that this broker no longer has. Never blocks or throws. */
    public void onStopPartitions(Set<TopicIdPartition> partitions) {
        retention.onStopPartitions(partitions);
        lateReplicas.onStopPartitions(partitions);
        restartedFollowers.forget(partitions);
        announcements.onStopPartitions(partitions);
        bridge.onStopPartitions(partitions);
    }

    /** Returns whether Kafka may use a partition. Never waits for the store, and never throws. */
    public boolean isReady(TopicIdPartition partition) {
        // Each of Kafka's tasks begins with this call, so the thread's previous retention cycle is over.
        retention.end();
        restartedFollowers.onPoll(partition);
        // Refusing the lists is not enough, because a leader without any epoch moves its log start offset unasked.
        if (BrokerThread.runsALeadersTask() && lateReplicas.mustWait(partition)) {
            return false;
        }
        return bridge.isReady(partition);
    }
}

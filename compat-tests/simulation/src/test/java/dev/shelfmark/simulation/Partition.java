package dev.shelfmark.simulation;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.store.PartitionKey;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;

/** The truth about a partition: its replicas, its objects, and which records have expired. */
final class Partition {

    /** The topic's {@code retention.bytes}: about a minute and a half of records. */
    static final long RETENTION_BYTES = 60;

    final TopicIdPartition id;
    final Map<Integer, Replica> replicas = new TreeMap<>();
    final Map<Uuid, RemoteLogSegmentMetadata> bucket = new LinkedHashMap<>();

    /** The segments whose objects a fault has destroyed, and the records that only they had. */
    final Set<Uuid> lostSegments = new HashSet<>();

    private final Set<EpochOffset> lostRecords = new HashSet<>();

    /** How often a consumer has passed a gap. */
    int passes;

    /** Every intact record from this offset on must stay readable. */
    long retainedFrom;

    /** The end of the last upload that a leader has seen acknowledged. */
    long highestAcknowledged = -1;

    int leaderEpoch = -1;
    boolean isTiered = true;

    /** Whether Kafka is deleting all of its segments. */
    boolean isBeingDeleted;

    @Nullable
    Leadership leadership;

    Partition(TopicIdPartition id, List<Integer> brokers) {
        this.id = id;
        for (int broker : brokers) {
            replicas.put(broker, new Replica(broker));
            replica(broker).isInSync = true;
        }
    }

    /** Every seventh record is the marker of an aborted transaction. Returns the first at or after an offset. */
    static long nextAbortMarker(long offset) {
        return offset + Math.floorMod(-offset, 7);
    }

    PartitionKey key() {
        return KafkaMapping.key(Database.CLUSTER, id);
    }

    Replica replica(int broker) {
        return Objects.requireNonNull(replicas.get(broker));
    }

    List<Replica> inSync() {
        return replicas.values().stream().filter(replica -> replica.isInSync).toList();
    }

    /**
     * Empties the replicas, as the loss of their disks does. Kafka then elects the last known leader, so a follower that
     * has kept its disk loses its records too.
     */
    void startAgain(boolean followersKeepTheirDisks) {
        int last = inSync().get(0).broker;
        replicas.replaceAll(
                (broker, replica) -> followersKeepTheirDisks && broker != last ? replica : new Replica(broker));
        replicas.values().forEach(replica -> replica.isInSync = replica.broker == last);
        retainedFrom = 0;
        highestAcknowledged = -1;
    }

    /** Destroys every object that has a log's record at this offset, and returns them. */
    List<RemoteLogSegmentMetadata> loseObjectsWith(long offset, Replica log) {
        List<RemoteLogSegmentMetadata> lost = bucket.values().stream()
                .filter(object -> log.holds(object, offset))
                .toList();
        lost.forEach(object -> lostSegments.add(object.remoteLogSegmentId().id()));
        bucket.keySet().removeAll(lostSegments);
        lost.stream()
                .flatMapToLong(object -> LongStream.rangeClosed(object.startOffset(), object.endOffset()))
                .filter(each -> bucket.values().stream().noneMatch(object -> log.holds(object, each)))
                .forEach(each -> lostRecords.add(new EpochOffset(log.epochAt(each), each)));
        return lost;
    }

    /** Puts lost objects back, as from a versioned bucket. Their records must be readable once a repair has run. */
    void restoreObjects(List<RemoteLogSegmentMetadata> objects, Replica log) {
        for (RemoteLogSegmentMetadata object : objects) {
            bucket.put(object.remoteLogSegmentId().id(), object);
            lostSegments.remove(object.remoteLogSegmentId().id());
            lostRecords.removeIf(record -> log.holds(object, record.offset()));
        }
    }

    /** Returns the first offset of a log, from this one on, whose record has not been lost. */
    long firstIntact(Replica log, long from) {
        long offset = from;
        while (lostRecords.contains(new EpochOffset(log.epochAt(offset), offset))) {
            offset++;
        }
        return offset;
    }

    /** Kafka has learned how far a replica is tiered, and usually drops its local copies at once. */
    void onTold(Replica replica, long highestTiered) {
        replica.highestTiered = Math.max(replica.highestTiered, highestTiered);
        if (!replica.keepsTieredRecords) {
            replica.dropLocalSegments(replica.highestTiered);
        }
    }

    @Override
    public String toString() {
        return id.topic();
    }
}

package dev.shelfmark.tool.migrate.exporting;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.MetadataTopic;
import dev.shelfmark.tool.kafka.TopicInfo;
import dev.shelfmark.tool.migrate.verify.Verification;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.metadata.storage.KafkaCaches;
import org.apache.kafka.server.log.remote.metadata.storage.RemoteLogMetadataTopicPartitioner;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * One pass that brings the metadata topic up to date with the catalogue. It replays the topic into Kafka's own cache
 * and writes the events that are missing. Where none are missing, it compares the answers of both.
 *
 * <p>In memory are the cache of one metadata partition and the records of one user partition at a time.
 */
public final class CatalogueExport {
    /** How long a permission to write counts, so that a process that was suspended asks again. */
    private static final Duration PERMISSION = Duration.ofMillis(200);

    private final CatalogueStore store;
    private final Brokers kafka;
    private final Verification verification;
    private final Runnable mayWrite;
    private final Map<Uuid, TopicInfo> topics;
    private final RemoteLogMetadataSerde serde = new RemoteLogMetadataSerde();
    private boolean complete = true;

    /** @param mayWrite throws if the topic must not be written to any more */
    public CatalogueExport(CatalogueStore store, Brokers kafka, Verification verification, Runnable mayWrite) {
        this.store = store;
        this.kafka = kafka;
        this.verification = verification;
        this.mayWrite = mayWrite;
        this.topics = kafka.topics();
    }

    /**
     * Reads the topic once and writes what it lacks.
     *
     * @param topic the part of the topic that this export has written. Segments that only it has are deleted
     * @return whether nothing was missing, and no partition changed meanwhile
     */
    public boolean pass(MetadataTopic topic) {
        String clusterId = kafka.clusterId();
        RemoteLogMetadataTopicPartitioner partitioner =
                new RemoteLogMetadataTopicPartitioner(topic.partitions().size());
        Map<Integer, List<TopicIdPartition>> partitions = new HashMap<>();
        for (PartitionSummary summary : store.listing().partitions(clusterId)) {
            TopicIdPartition partition = named(summary);
            partitions
                    .computeIfAbsent(partitioner.metadataPartition(partition), unused -> new ArrayList<>())
                    .add(partition);
        }
        kafka.write(writer -> verification.replay(kafka, topic, (caches, target) -> {
            for (TopicIdPartition partition : partitions.getOrDefault(target, List.of())) {
                write(writer, target, missing(KafkaMapping.key(clusterId, partition), partition, caches));
            }
        }));
        return complete;
    }

    /** Kafka's cache tells partitions apart by the topic's name too, which the catalogue may not know. */
    private TopicIdPartition named(PartitionSummary summary) {
        Uuid id = KafkaMapping.uuid(summary.key().topicId());
        TopicInfo topic = topics.get(id);
        return new TopicIdPartition(id, summary.key().partition(), topic == null ? summary.topicName() : topic.name());
    }

    private List<RemoteLogMetadata> missing(PartitionKey key, TopicIdPartition partition, KafkaCaches caches) {
        Map<UUID, SegmentRecord> records = new LinkedHashMap<>();
        PartitionHead head =
                store.read(key, new Selection.ChangedSince(0), segment -> records.put(segment.segmentId(), segment));
        boolean inTopic = caches.partitions().contains(partition);
        if (!inTopic && head.liveSegments() == 0 && !topics.containsKey(partition.topicId())) {
            return List.of();
        }
        List<RemoteLogMetadata> missing = MissingEvents.events(partition, caches, head, records.values());
        complete &= missing.isEmpty()
                && (inTopic ? verification.compare(caches, partition, head) : head.liveSegments() == 0);
        return missing;
    }

    private void write(BiConsumer<Integer, byte[]> writer, int target, List<RemoteLogMetadata> events) {
        Deadline permitted = null;
        for (RemoteLogMetadata event : events) {
            // Never between a segment's first event and the next: by itself, the first sets a finished segment back.
            if (permitted == null || (permitted.passed() && event instanceof RemoteLogSegmentMetadata)) {
                permitted = Deadline.in(PERMISSION);
                mayWrite.run();
            }
            writer.accept(target, serde.serialize(event));
        }
    }
}

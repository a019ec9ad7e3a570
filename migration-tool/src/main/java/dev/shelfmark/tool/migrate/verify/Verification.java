package dev.shelfmark.tool.migrate.verify;

import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.cli.console.ProgressListener;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.EventDecoder;
import dev.shelfmark.tool.kafka.MetadataReader;
import dev.shelfmark.tool.kafka.MetadataTopic;
import dev.shelfmark.tool.kafka.MetadataTopic.Offsets;
import dev.shelfmark.tool.migrate.verify.Difference.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.ObjIntConsumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.metadata.storage.KafkaCaches;
import org.apache.kafka.server.log.remote.metadata.storage.RemoteLogMetadataTopicPartitioner;
import org.jspecify.annotations.Nullable;

/**
 * Compares the catalogue with Kafka's own cache, which it rebuilds from the metadata topic, one metadata partition at a
 * time. It changes nothing, and collects the results of one pass over the topic.
 */
public final class Verification {
    private final CatalogueStore store;
    private final SegmentCatalogue catalogue;
    private final String clusterId;
    private final EventDecoder decoder;
    private final ProgressListener listener;
    private final Runnable proceed;

    /** The first unexpected difference of each partition. */
    private final Map<PartitionKey, Difference> different = new LinkedHashMap<>();

    /** Partitions with events in a metadata partition where Kafka does not read them. */
    private final Set<PartitionKey> misplaced = new HashSet<>();

    private long partitions;
    private long questions;
    private long holes;
    private @Nullable Difference lastHole;

    /** @param proceed called often; throws to end the comparison */
    public Verification(
            CatalogueStore store, String clusterId, EventDecoder decoder, ProgressListener listener, Runnable proceed) {
        this.store = store;
        // The cached partition must stay valid during its comparison. Background loads are not needed.
        CatalogueSettings settings = new CatalogueSettings(
                100_000, Duration.ofHours(1), Duration.ofHours(1), Duration.ZERO, Duration.ofMinutes(5));
        this.catalogue = new SegmentCatalogue(store, settings, CatalogueListener.NONE, task -> {
            throw new RejectedExecutionException("nothing is read ahead of need");
        });
        this.clusterId = clusterId;
        this.decoder = decoder;
        this.listener = listener;
        this.proceed = proceed;
    }

    /** Compares every partition of either side. The catalogue must be imported exactly up to the topic's end offsets. */
    public void compareAll(Brokers kafka, MetadataTopic topic) {
        RemoteLogMetadataTopicPartitioner partitioner =
                new RemoteLogMetadataTopicPartitioner(topic.partitions().size());
        Set<PartitionKey> seen = new HashSet<>();
        replay(kafka, topic, (caches, source) -> {
            for (TopicIdPartition partition : caches.partitions()) {
                PartitionKey key = KafkaMapping.key(clusterId, partition);
                seen.add(key);
                if (partitioner.metadataPartition(partition) != source) {
                    misplaced.add(key);
                } else if (!compare(caches, partition)) {
                    different.put(
                            key, new Difference(Kind.PARTITION, partition.topicPartition(), "writers", "none", "one"));
                }
            }
        });
        different.keySet().removeAll(misplaced);

        Set<Uuid> topics = kafka.topics().keySet();
        for (PartitionSummary partition : store.listing().partitions(clusterId).beforeEachPage(proceed)) {
            PartitionKey key = partition.key();
            if (!seen.contains(key) && matters(partition, topics)) {
                TopicPartition name = new TopicPartition(partition.topicName(), key.partition());
                different.put(
                        key,
                        new Difference(Kind.PARTITION, name, "events", "none", partition.liveSegments() + " segments"));
            }
        }
    }

    /** Whether a partition has segments, or highest offsets that a broker may ask for. */
    private boolean matters(PartitionSummary partition, Set<Uuid> topics) {
        return partition.liveSegments() > 0
                || (topics.contains(KafkaMapping.uuid(partition.key().topicId()))
                        && partition.deletion() != PartitionDeletion.DELETE_PARTITION_FINISHED
                        && !head(partition.key()).highestOffsets().isEmpty());
    }

    /** Reads the topic, and passes on Kafka's cache of each metadata partition with that partition's number. */
    public void replay(Brokers kafka, MetadataTopic topic, ObjIntConsumer<KafkaCaches> each) {
        listener.begins(topic.records());
        try (MetadataReader reader = kafka.reader()) {
            for (Offsets offsets : topic.partitions()) {
                KafkaCaches caches = new KafkaCaches();
                reader.read(offsets.partition(), offsets.start(), offsets.end(), (records, position) -> {
                    records.forEach(record -> decoder.read(record).ifPresent(caches::handle));
                    listener.read(records.size());
                    proceed.run();
                });
                each.accept(caches, offsets.partition());
            }
        }
    }

    private boolean compare(KafkaCaches caches, TopicIdPartition partition) {
        return compare(caches, partition, head(KafkaMapping.key(clusterId, partition)));
    }

    /** Compares one partition. Returns false, and counts nothing, if it has changed since the head was read. */
    public boolean compare(KafkaCaches caches, TopicIdPartition partition, PartitionHead head) {
        proceed.run();
        PartitionKey key = KafkaMapping.key(clusterId, partition);
        List<Difference> found = new ArrayList<>();
        PartitionComparison comparison = new PartitionComparison(caches, catalogue, partition, key, found::add);
        comparison.compare(head);
        catalogue.forget();
        if (head(key).version() != head.version()) {
            return false;
        }
        partitions++;
        questions += comparison.questions();
        for (Difference difference : found) {
            if (!difference.kind().expected()) {
                different.putIfAbsent(key, difference);
            } else if (difference.kind() == Kind.READ_HOLE_IN_KAFKA) {
                holes++;
                lastHole = difference;
            }
        }
        return true;
    }

    private PartitionHead head(PartitionKey key) {
        return store.read(key, new Selection.HeadOnly(), segment -> {});
    }

    /**
     * Says what was compared.
     *
     * @throws ToolFailure with the next step, if there was an unexpected difference
     */
    public String result(String nextStep) {
        if (!different.isEmpty()) {
            throw ToolFailure.refused(
                    "the catalogue differs from Kafka's cache in " + different.size() + " partitions, for example "
                            + different.values().iterator().next() + ". " + nextStep);
        }
        String result =
                String.format(Locale.ROOT, "%,d partitions match (%,d lookups compared)", partitions, questions);
        return misplaced.isEmpty()
                ? result
                : result + ", except for " + misplaced.size()
                        + " with events in metadata partitions that Kafka does not read";
    }

    /** Describes the lookups that only the catalogue answers, if there are any. */
    public Optional<String> readHoles() {
        return Optional.ofNullable(lastHole).map(hole -> holes + " lookups, for example " + hole);
    }
}

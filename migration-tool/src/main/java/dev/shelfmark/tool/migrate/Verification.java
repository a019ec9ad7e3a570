package dev.shelfmark.tool.migrate;

import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MetadataReader;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.MetadataTopic.Offsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.ObjIntConsumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.metadata.storage.KafkaCache;
import org.jspecify.annotations.Nullable;

/**
 * Compares the catalogue with Kafka's own cache, which it rebuilds from the metadata topic, one metadata partition at a
 * time. It changes nothing, and collects the results of one pass over the topic.
 */
final class Verification {
    private final Migration run;
    private final SegmentCatalogue catalogue;
    private final EventDecoder decoder;
    private final Runnable checkCancelled;

    /** The first unexpected difference of each partition. */
    private final Map<PartitionKey, String> different = new LinkedHashMap<>();

    /** Partitions with events in a metadata partition where Kafka does not read them. */
    private final Set<PartitionKey> misplaced = new HashSet<>();

    private long partitions;
    private long questions;
    private long holes;
    private @Nullable String lastHole;

    /**
     * Prepares a comparison of the catalogue with the metadata topic.
     *
     * @param checkCancelled called often; throws to end the comparison
     */
    Verification(Migration run, EventDecoder decoder, Runnable checkCancelled) {
        this.run = run;
        // The cache holds one partition, of any size: Kafka's cache of it, which is far larger, is in memory anyway.
        // It must stay valid during its comparison. Background loads are not needed.
        CatalogueSettings settings = new CatalogueSettings(
                Integer.MAX_VALUE, Duration.ofHours(1), Duration.ofHours(1), Duration.ZERO, Duration.ofMinutes(5));
        this.catalogue = new SegmentCatalogue(run.store, settings, CatalogueListener.NONE, task -> {
            throw new RejectedExecutionException("nothing is read ahead of need");
        });
        this.decoder = decoder;
        this.checkCancelled = checkCancelled;
    }

    /** Compares every partition of either side. The catalogue must be imported exactly up to the topic's end offsets. */
    void compareAll(MetadataTopic topic) {
        Set<PartitionKey> seen = new HashSet<>();
        replay(topic, (caches, source) -> {
            caches.forEach((partition, cache) -> {
                PartitionKey key = run.key(partition);
                seen.add(key);
                if (topic.partitionOf(partition) != source) {
                    misplaced.add(key);
                } else if (!compare(cache, partition, head(key))) {
                    different.put(key, partition.topicPartition() + ", to which someone else writes");
                }
            });
        });
        different.keySet().removeAll(misplaced);

        Set<Uuid> topics = run.kafka.topics().keySet();
        for (PartitionSummary partition :
                run.store.listing().partitions(run.clusterId).beforeEachPage(checkCancelled)) {
            PartitionKey key = partition.key();
            if (!seen.contains(key) && needsComparison(partition, topics)) {
                String name = partition.topicName() + "-" + key.partition();
                different.put(key, name + ", which has " + partition.liveSegments() + " segments but no events");
            }
        }
    }

    /** Whether a partition has segments, or highest offsets that a broker may ask for. */
    private boolean needsComparison(PartitionSummary partition, Set<Uuid> topics) {
        return partition.liveSegments() > 0
                || (topics.contains(KafkaMapping.uuid(partition.key().topicId()))
                        && partition.deletion() != PartitionDeletion.DELETE_PARTITION_FINISHED
                        && !head(partition.key()).highestOffsets().isEmpty());
    }

    /** Reads the topic, and passes on Kafka's caches of each metadata partition with that partition's number. */
    void replay(MetadataTopic topic, ObjIntConsumer<Map<TopicIdPartition, KafkaCache>> each) {
        run.progress.startBar(topic.records());
        try (MetadataReader reader = run.kafka.reader()) {
            for (Offsets offsets : topic.partitions()) {
                Map<TopicIdPartition, KafkaCache> caches = new HashMap<>();
                reader.read(offsets.partition(), offsets.start(), offsets.end(), (records, position) -> {
                    for (MetadataRecord record : records) {
                        decoder.decode(record, ignoredByKafka -> {}).ifPresent(read -> {
                            TopicIdPartition partition = read.metadata().topicIdPartition();
                            caches.computeIfAbsent(partition, KafkaCache::new).handle(read.metadata());
                        });
                    }
                    run.progress.advance(records.size());
                    checkCancelled.run();
                });
                each.accept(caches, offsets.partition());
            }
        }
    }

    /** Compares one partition. Returns false, and counts nothing, if it has changed since the head was read. */
    boolean compare(KafkaCache cache, TopicIdPartition partition, PartitionHead head) {
        checkCancelled.run();
        PartitionKey key = run.key(partition);
        PartitionComparison comparison = new PartitionComparison(cache, catalogue, partition, key);
        comparison.compare(head);
        catalogue.invalidateCache();
        if (head(key).version() != head.version()) {
            return false;
        }
        partitions++;
        questions += comparison.questions;
        if (comparison.difference != null) {
            different.putIfAbsent(key, comparison.difference);
        }
        holes += comparison.readHoles.size();
        comparison.readHoles.forEach(hole -> lastHole = hole);
        return true;
    }

    private PartitionHead head(PartitionKey key) {
        return run.store.read(key, new Selection.HeadOnly(), segment -> {});
    }

    /**
     * Says what was compared.
     *
     * @throws CommandException with the next step, if there was an unexpected difference
     */
    String result(String nextStep) {
        if (!different.isEmpty()) {
            throw CommandException.refused(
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
    Optional<String> readHoles() {
        return Optional.ofNullable(lastHole).map(hole -> holes + " lookups, for example " + hole);
    }
}

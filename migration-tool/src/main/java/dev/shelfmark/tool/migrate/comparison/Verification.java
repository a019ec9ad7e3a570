package dev.shelfmark.tool.migrate.comparison;

import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.migrate.importer.EventDecoder;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MetadataReader;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.MetadataTopic.Offsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.ObjIntConsumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.metadata.storage.KafkaCache;

/**
 * Compares the catalogue with Kafka's own cache, which it rebuilds from the metadata topic, one metadata partition at a
 * time. It changes nothing. An instance collects the results of one pass over the topic.
 */
public final class Verification {
    private final Migration run;
    private final PartitionSets sets;
    private final EventDecoder decoder;
    private final Runnable checkCancelled;

    /** One unexpected difference for each partition that has any. */
    private final Map<PartitionKey, String> different = new LinkedHashMap<>();

    /** Partitions that have events in the wrong metadata partition, where Kafka does not look for them. */
    private final Set<PartitionKey> misplaced = new HashSet<>();

    private final List<ReadHole> holes = new ArrayList<>();

    private long partitions;
    private long questions;

    /**
     * Prepares a comparison of the catalogue with the metadata topic.
     *
     * @param checkCancelled is called often and only on the caller's thread, and may throw to abort the comparison
     */
    public Verification(Migration run, EventDecoder decoder, Runnable checkCancelled) {
        this.run = run;
        this.sets = new PartitionSets(run.store(), checkCancelled);
        this.decoder = decoder;
        this.checkCancelled = checkCancelled;
    }

    /**
     * Compares every partition that is in the topic or in the catalogue. The topic must have been imported exactly up
     * to its end offsets.
     */
    public void compareAll(MetadataTopic topic) {
        Set<Uuid> topics = run.kafka().topics().keySet();
        Set<PartitionKey> seen = new HashSet<>();
        replay(topic, (caches, source) -> {
            List<TopicIdPartition> readByKafka = new ArrayList<>();
            for (TopicIdPartition partition : caches.keySet()) {
                // An old topic may have millions of deleted partitions, so we remember a partition only if its topic
                // still exists or it has segments.
                if (topics.contains(partition.topicId())
                        || !Objects.requireNonNull(caches.get(partition))
                                .segments()
                                .isEmpty()) {
                    seen.add(run.key(partition));
                }
                if (topic.partitionOf(partition) == source) {
                    readByKafka.add(partition);
                } else {
                    misplaced.add(run.key(partition));
                }
            }
            List<TopicIdPartition> changed = sets.readEach(run.clusterId(), readByKafka, (partition, catalogue) -> {
                KafkaCache cache = Objects.requireNonNull(caches.get(partition));
                // No broker asks for the offsets of a deleted topic, and a repair may have removed its summaries.
                compare(cache, partition, catalogue, topics.contains(partition.topicId()));
            });
            changed.forEach(partition -> different.put(
                    run.key(partition), partition.topicPartition() + ", which another process is writing to"));
        });
        different.keySet().removeAll(misplaced);
        seen.addAll(misplaced);
        seen.addAll(different.keySet());
        findPartitionsWithoutEvents(seen, topics);
    }

    /**
     * Finds partitions that are in the catalogue but have no events in the topic. That counts as a difference if the
     * partition has segments, or highest offsets that a broker may ask for.
     */
    private void findPartitionsWithoutEvents(Set<PartitionKey> withEvents, Set<Uuid> topics) {
        List<PartitionKey> empty = new ArrayList<>();
        for (ListedPartition partition :
                run.store().listing().partitions(run.clusterId()).beforeEachPage(checkCancelled)) {
            PartitionKey key = partition.key();
            if (withEvents.contains(key)) {
                continue;
            }
            if (partition.liveSegments() > 0) {
                recordWithoutEvents(key, partition.topicName(), partition.liveSegments());
            } else if (topics.contains(KafkaMapping.uuid(key.topicId()))
                    && partition.deletion() != PartitionDeletion.DELETE_PARTITION_FINISHED) {
                empty.add(key);
            }
        }
        sets.summaries(empty).forEach((key, summary) -> {
            if (!summary.highestOffsets().isEmpty()) {
                recordWithoutEvents(key, summary.topicName(), 0);
            }
        });
    }

    private void recordWithoutEvents(PartitionKey key, String topicName, long segments) {
        different.put(
                key,
                topicName + "-" + key.partition() + ", which has " + Formats.count(segments, "segment")
                        + " but no events");
    }

    /**
     * Replays the topic into Kafka's caches. After each metadata partition, it calls {@code each} with the caches and
     * that partition's number. Another thread replays the next partition meanwhile, so the caches of two are in memory.
     */
    public void replay(MetadataTopic topic, ObjIntConsumer<Map<TopicIdPartition, KafkaCache>> each) {
        run.progress().startBar(topic.records());
        BooleanSupplier whileWaiting = () -> {
            checkCancelled.run();
            return false;
        };
        try (MetadataReader reader = run.kafka().metadataTopic().reader();
                Workers replaying = new Workers(1, 2, whileWaiting)) {
            for (Offsets offsets : topic.partitions()) {
                replaying.start(() -> replay(reader, offsets), caches -> each.accept(caches, offsets.partition()));
            }
            replaying.finish();
        }
    }

    private Map<TopicIdPartition, KafkaCache> replay(MetadataReader reader, Offsets offsets) {
        Map<TopicIdPartition, KafkaCache> caches = new HashMap<>();
        reader.read(offsets.partition(), offsets.start(), offsets.end(), (records, position) -> {
            for (MetadataRecord record : records) {
                decoder.decode(record, ignoredByKafka -> {}).ifPresent(read -> {
                    TopicIdPartition partition = read.metadata().topicIdPartition();
                    caches.computeIfAbsent(partition, KafkaCache::new).handle(read.metadata());
                });
            }
            run.progress().advance(records.size());
            run.cancellation().check();
        });
        return caches;
    }

    /**
     * Compares one partition, and adds the outcome to the results.
     *
     * @param withStoredOffsets whether to {@linkplain PartitionComparison#compareStoredOffsets compare these} too
     */
    public void compare(
            KafkaCache cache, TopicIdPartition partition, PartitionIndex catalogue, boolean withStoredOffsets) {
        checkCancelled.run();
        PartitionKey key = run.key(partition);
        PartitionComparison comparison = new PartitionComparison(cache, catalogue, partition, key);
        comparison.compare();
        if (withStoredOffsets) {
            comparison.compareStoredOffsets();
        }
        partitions++;
        questions += comparison.questions;
        if (comparison.difference != null) {
            different.putIfAbsent(key, comparison.difference);
        }
        holes.addAll(comparison.readHoles);
    }

    /**
     * Returns a summary of a successful comparison.
     *
     * @throws CommandException if there was an unexpected difference; the message ends with {@code nextStep}
     */
    public String result(String nextStep) {
        if (!different.isEmpty()) {
            throw CommandException.refused(
                    "the catalogue differs from Kafka's cache in " + Formats.count(different.size(), "partition")
                            + ", for example " + different.values().iterator().next() + ". " + nextStep);
        }
        String result = Formats.count(partitions, "partition") + (partitions == 1 ? " matches (" : " match (")
                + Formats.count(questions, "lookup") + " compared)";
        return misplaced.isEmpty()
                ? result
                : result + ", except for " + misplaced.size()
                        + " with events in metadata partitions that Kafka does not read";
    }

    /** Whether at least one partition has been compared. */
    public boolean hasCompared() {
        return partitions > 0;
    }

    /** Returns the offsets for which the catalogue finds a segment but Kafka's cache does not. */
    public List<ReadHole> readHoles() {
        return List.copyOf(holes);
    }
}

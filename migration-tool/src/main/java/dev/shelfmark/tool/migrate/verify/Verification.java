package dev.shelfmark.tool.migrate.verify;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.cli.console.ProgressListener;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.BoundedRead;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.MetadataReader;
import dev.shelfmark.tool.kafka.MetadataRecord;
import dev.shelfmark.tool.kafka.MetadataTopic;
import dev.shelfmark.tool.kafka.MetadataTopic.Offsets;
import dev.shelfmark.tool.migrate.importing.DryRunLoader;
import dev.shelfmark.tool.migrate.verify.Difference.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.metadata.storage.KafkaCaches;
import org.apache.kafka.server.log.remote.metadata.storage.RemoteLogMetadataTopicPartitioner;
import org.apache.kafka.server.log.remote.metadata.storage.RemoteLogSegmentMetadataSnapshot;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;

/**
 * Compares the catalogue with Kafka's own cache, which it rebuilds from the metadata topic, one metadata partition
 * after the other. If a partition has changed since the topic's last event, because brokers write to the catalogue or
 * an import is running, it is compared with the result of applying the topic's events by the catalogue's rules. Finally
 * it looks for partitions that only the catalogue has.
 *
 * <p>It needs an auditor's rights and changes nothing.
 */
public final class Verification {

    static final Duration STALL = Duration.ofSeconds(60);

    private final CatalogueStore store;
    private final KafkaComparison comparison;
    private final CatalogueOnly catalogueOnly;
    private final String clusterId;
    private final MetadataTopic topic;
    private final Brokers cluster;
    private final ProgressListener listener;
    private final BooleanSupplier stopped;
    private final Consumer<Difference> differences;
    private final RemoteLogMetadataTopicPartitioner partitioner;
    private boolean standsStill;
    private long same;
    private long movedOn;
    private long newSince;
    private final Set<PartitionKey> seen = new HashSet<>();
    private final Set<PartitionKey> split = new HashSet<>();
    private long questions;

    /**
     * Creates a comparison.
     *
     * @param listing lists the catalogue's partitions
     * @param cluster the cluster of the topic
     * @param topic the topic's state; nothing after its end offsets is compared
     * @param differences receives all differences, including expected ones
     */
    public Verification(
            CatalogueStore store,
            CatalogueListing listing,
            Brokers cluster,
            MetadataTopic topic,
            ProgressListener listener,
            BooleanSupplier stopped,
            Consumer<Difference> differences) {
        this.store = store;
        this.clusterId = cluster.clusterId();
        this.comparison = new KafkaComparison(store, clusterId, differences);
        this.catalogueOnly = new CatalogueOnly(store, listing, cluster, topic);
        this.topic = topic;
        this.cluster = cluster;
        this.listener = listener;
        this.stopped = stopped;
        this.differences = differences;
        this.partitioner =
                new RemoteLogMetadataTopicPartitioner(topic.partitions().size());
    }

    /** Declares that neither side changes any more. Then every partition must match as it is now. */
    public Verification ofWhatStandsStill() {
        standsStill = true;
        return this;
    }

    /** The number of user partitions compared with Kafka's cache. */
    public long same() {
        return same;
    }

    /** The number of user partitions that have changed since the topic's last event. */
    public long movedOn() {
        return movedOn;
    }

    /**
     * The number of user partitions of which some events are in a metadata partition where Kafka does not read them.
     * They are not compared.
     */
    public long misplaced() {
        return split.size();
    }

    /** The number of user partitions that only the catalogue has, because brokers now write to it. */
    public long newSince() {
        return newSince;
    }

    /** The number of answers compared. */
    public long questions() {
        return questions;
    }

    public void run() {
        listener.begins(topic.records());
        try (MetadataReader reader = cluster.reader()) {
            for (Offsets offsets : topic.partitions()) {
                if (offsets.end() > offsets.start()) {
                    run(offsets, reader);
                }
            }
            newSince = catalogueOnly.find(seen, reader, differences, this::ensureGoingOn);
        }
    }

    private void run(Offsets offsets, MetadataReader reader) {
        KafkaCaches kafka = new KafkaCaches();
        RemoteLogMetadataSerde serde = new RemoteLogMetadataSerde();
        try (DryRunLoader rehearsal = new DryRunLoader(clusterId, topic)) {
            read(offsets, reader, records -> {
                rehearsal.load(offsets.partition(), records);
                for (MetadataRecord record : records) {
                    byte[] value = record.value();
                    RemoteLogMetadata event = value == null ? null : serde.deserialize(value);
                    if (event != null && !(event instanceof RemoteLogSegmentMetadataSnapshot)) {
                        kafka.handle(event);
                    }
                }
            });
            for (TopicIdPartition partition : kafka.partitions()) {
                compare(kafka, rehearsal.store(), partition, offsets.partition());
            }
        }
    }

    private void compare(KafkaCaches kafka, CatalogueStore rehearsed, TopicIdPartition partition, int source) {
        ensureGoingOn();
        PartitionKey key = KafkaMapping.key(clusterId, partition);
        seen.add(key);
        if (partitioner.metadataPartition(partition) != source) {
            split.add(key);
        }
        if (split.contains(key)) {
            return;
        }
        if (standsStill) {
            if (!compareWithKafka(kafka, partition, key, comparison.head(key), true)) {
                differences.accept(
                        difference(partition, Kind.BEHIND, "changes", "none any more", "some while it was compared"));
            }
            return;
        }
        List<SegmentRecord> then = new ArrayList<>();
        PartitionHead headThen = rehearsed.read(key, new Selection.All(), then::add);
        PartitionHead head = comparison.head(key);
        // Versions may differ although the answers agree: after an export, both sides have counted different changes.
        if (compareWithKafka(kafka, partition, key, head, head.version() == headThen.version())) {
            return;
        }
        Map<UUID, SegmentRecord> now = new HashMap<>();
        PartitionHead headNow = store.read(key, new Selection.All(), segment -> put(now, segment));
        if (headNow.version() < headThen.version()) {
            differences.accept(difference(
                    partition,
                    Kind.BEHIND,
                    "changes",
                    headThen.version() + " in the topic",
                    headNow.version() + " taken in"));
            return;
        }
        movedOn++;
        questions += then.size();
        new ChangedSince(
                        headThen,
                        headNow,
                        (kind, question, topicSays, catalogueSays) ->
                                differences.accept(difference(partition, kind, question, topicSays, catalogueSays)))
                .compare(then, now);
    }

    /**
     * Returns whether the comparison counts. It does not if the partition changed meanwhile, or if it differs and may
     * have changed since the topic's last event.
     */
    private boolean compareWithKafka(
            KafkaCaches kafka, TopicIdPartition partition, PartitionKey key, PartitionHead head, boolean asItStands) {
        List<Difference> found = new ArrayList<>();
        long asked = comparison.compare(kafka, partition, key, head, found);
        boolean asExpected =
                found.stream().allMatch(difference -> difference.kind().expected());
        if (asked == KafkaComparison.MOVED || !(asItStands || asExpected)) {
            return false;
        }
        same++;
        questions += asked;
        found.forEach(differences);
        return true;
    }

    private static void put(Map<UUID, SegmentRecord> segments, SegmentRecord segment) {
        if (segment.state().live()) {
            segments.put(segment.segmentId(), segment);
        } else {
            segments.remove(segment.segmentId());
        }
    }

    private static Difference difference(
            TopicIdPartition partition, Kind kind, String question, Object kafka, Object catalogue) {
        return new Difference(
                kind,
                partition.topic(),
                partition.topicId().toString(),
                partition.partition(),
                question,
                kafka.toString(),
                catalogue.toString());
    }

    private void read(Offsets offsets, MetadataReader reader, Consumer<List<MetadataRecord>> sink) {
        long[] reported = {offsets.start()};
        new BoundedRead(reader, STALL)
                .read(offsets.partition(), offsets.start(), offsets.end(), (records, position) -> {
                    sink.accept(records);
                    listener.read(position - reported[0]);
                    reported[0] = position;
                    ensureGoingOn();
                    return true;
                });
    }

    private void ensureGoingOn() {
        if (stopped.getAsBoolean()) {
            throw ToolFailure.refused("stopped before everything was compared");
        }
    }
}

package dev.shelfmark.tool.assess;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.tool.support.kafka.Assignment;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Estimates heap usage, disk space and cost. The constants come from docs/design/performance.md and
 * docs/guides/dynamodb.md.
 */
final class Estimates {

    private static final long DEFAULT_HEAP_PER_SEGMENT = 583;
    private static final long SHELFMARK_HEAP_PER_SEGMENT = 88;

    /** The overhead of the three objects that wrap a segment's custom metadata in Kafka's cache. */
    private static final long HEAP_PER_CUSTOM_METADATA = 48;

    /**
     * A database is hard to justify if no broker needs more heap than this, and the metadata topic has at most
     * {@link #HARMLESS_EVENTS} events.
     */
    private static final long HARMLESS_HEAP = 128L << 20;

    private static final long HARMLESS_EVENTS = 1_000_000;

    /** For a segment that a broker has written, whose updates leave free space behind. An imported one takes less. */
    private static final long POSTGRES_BYTES_PER_SEGMENT = 474;

    private static final long POSTGRES_HISTORY_BYTES_PER_SEGMENT = 4 * 157;
    private static final long CONNECTIONS_PER_BROKER = 10;

    private static final long DYNAMODB_BYTES_PER_SEGMENT = 3_000;
    private static final long DYNAMODB_HISTORY_BYTES_PER_SEGMENT = 1_400;
    private static final double DOLLARS_PER_UPLOAD = 43 * 0.625 / 1e6;
    private static final double DOLLARS_PER_REPLICA_AND_MONTH = 2_592_000 / 30.0 * 0.125 / 1e6;
    private static final double DOLLARS_PER_BYTE_AND_MONTH = (0.25 + 0.20) / 1e9;
    private static final double DOLLARS_PER_BROKER_AND_MONTH = 0.12;

    private static final long POLLS_PER_MONTH = 576_000;
    private static final long MINUTES_PER_MONTH = 43_200;
    private static final long COMMITS_PER_SEGMENT = 4;

    /**
     * The monthly cost of one broker's polls, for each read unit that a poll consumes. A poll reads all brokers'
     * records, so it needs one more unit for every eight brokers.
     */
    private static final double DOLLARS_PER_POLLED_UNIT_AND_MONTH = POLLS_PER_MONTH * 0.125 / 1e6;

    private static final double DOLLARS_PER_BROKER_RECORD = 2 * 0.625 / 1e6;

    private static final double DOLLARS_PER_READ_UNIT = 0.125 / 1e6;
    private static final long ROUNDS_PER_MONTH = 8_640;

    /** What the monitor reads of a partition that never changes: its summary in each round, and a little each day. */
    private static final long MONITOR_UNITS_PER_PARTITION = 9_400;

    private static final long READ_UNITS_PER_EXCERPT = 8;
    private static final double READ_UNITS_PER_ROW = 0.15;

    private static final int DAYS_PER_MONTH = 30;

    private Estimates() {}

    /**
     * Estimates each broker's heap. Kafka's own manager caches the segments of every replica on the broker, whereas
     * Shelfmark caches only the partitions that the broker leads.
     */
    static List<Assessment.BrokerHeap> heaps(String clusterId, ClusterLayout layout, List<LiveTotals> partitions) {
        Map<PartitionKey, LiveTotals> byKey = new HashMap<>();
        partitions.forEach(partition -> byKey.put(partition.key(), partition));
        Map<Integer, Assessment.BrokerHeap> heaps = new TreeMap<>();
        layout.knownBrokers().forEach(broker -> heaps.put(broker, new Assessment.BrokerHeap(broker, 0, 0, 0)));
        for (ClusterLayout.Topic topic : layout.topics()) {
            topic.partitions().forEach((name, partition) -> {
                LiveTotals totals =
                        byKey.get(new PartitionKey(clusterId, KafkaMapping.uuid(topic.id()), name.partition()));
                if (totals != null) {
                    partition
                            .replicas()
                            .forEach(broker ->
                                    heaps.computeIfPresent(broker, (id, heap) -> add(heap, partition, totals)));
                }
            });
        }
        return List.copyOf(heaps.values());
    }

    private static Assessment.BrokerHeap add(Assessment.BrokerHeap heap, Assignment partition, LiveTotals totals) {
        long custom = totals.withCustomMetadata() * HEAP_PER_CUSTOM_METADATA + totals.customMetadataBytes();
        boolean leads = partition.leader() == heap.broker();
        return new Assessment.BrokerHeap(
                heap.broker(),
                heap.segments() + totals.live(),
                heap.defaultHeapBytes() + totals.live() * DEFAULT_HEAP_PER_SEGMENT + custom,
                heap.shelfmarkHeapBytes() + (leads ? totals.live() * SHELFMARK_HEAP_PER_SEGMENT + custom : 0));
    }

    static boolean defaultSuffices(long events, List<Assessment.BrokerHeap> heaps) {
        return events <= HARMLESS_EVENTS && heaps.stream().allMatch(heap -> heap.defaultHeapBytes() <= HARMLESS_HEAP);
    }

    /**
     * Estimates the catalogue's size and cost. We assume that segments are deleted as fast as they are uploaded, so the
     * estimate tends to be high.
     */
    static Assessment.CatalogueNeeds catalogue(ClusterLayout layout, long liveSegments, double uploadsPerDay) {
        long recent = Math.round(uploadsPerDay * EventCounter.RECENT.toDays());
        long rows = liveSegments + recent;
        long brokers = layout.knownBrokers().size();
        List<Assignment> partitions = layout.topics().stream()
                .filter(ClusterLayout.Topic::tiered)
                .flatMap(topic -> topic.partitions().values().stream())
                .toList();
        long replicas = partitions.stream()
                .mapToLong(partition -> partition.replicas().size())
                .sum();
        long dynamoDbBytes = rows * DYNAMODB_BYTES_PER_SEGMENT + recent * DYNAMODB_HISTORY_BYTES_PER_SEGMENT;
        double uploadsPerMonth = uploadsPerDay * DAYS_PER_MONTH;
        // A broker writes its record once a minute, and with each poll that follows a commit.
        double brokerRecords = brokers * MINUTES_PER_MONTH
                + Math.min(uploadsPerMonth * COMMITS_PER_SEGMENT, (double) brokers * POLLS_PER_MONTH);
        double dollars = uploadsPerMonth * DOLLARS_PER_UPLOAD
                + brokerRecords * DOLLARS_PER_BROKER_RECORD
                + replicas * DOLLARS_PER_REPLICA_AND_MONTH
                + dynamoDbBytes * DOLLARS_PER_BYTE_AND_MONTH
                + monitoringDollars(partitions.size(), rows, uploadsPerMonth)
                + brokers * DOLLARS_PER_BROKER_AND_MONTH
                + brokers * (1 + brokers / 8.0) * DOLLARS_PER_POLLED_UNIT_AND_MONTH;
        return new Assessment.CatalogueNeeds(
                Math.round(uploadsPerDay),
                rows * POSTGRES_BYTES_PER_SEGMENT + recent * POSTGRES_HISTORY_BYTES_PER_SEGMENT,
                brokers * CONNECTIONS_PER_BROKER,
                dynamoDbBytes,
                Math.round(dollars * 100) / 100.0);
    }

    /** Estimates what {@code shelfmark monitor} reads from DynamoDB in a month, with its default settings. */
    static double monitoringDollars(long partitions, long rows, double uploadsPerMonth) {
        // A segment's upload and its deletion each make one round read the ends of the partition again.
        double excerpts = Math.min(2 * uploadsPerMonth, (double) partitions * ROUNDS_PER_MONTH);
        double units = partitions * MONITOR_UNITS_PER_PARTITION
                + excerpts * READ_UNITS_PER_EXCERPT
                + rows * READ_UNITS_PER_ROW * DAYS_PER_MONTH;
        return units * DOLLARS_PER_READ_UNIT;
    }
}

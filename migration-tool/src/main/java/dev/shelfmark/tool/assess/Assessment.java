package dev.shelfmark.tool.assess;

import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.run.RecentLeftovers;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import java.util.List;
import java.util.stream.Stream;

/**
 * What {@code assess} has found. The component names are also the field names in the JSON output, which
 * docs/reference/output.md explains.
 *
 * @param bucketCompared whether the findings include the bucket's objects
 * @param notExamined the parts that could not be examined, each with the reason
 * @param topicsWithRetentionBytes how many tiered topics set {@code retention.bytes}, which can make Kafka delete too
 *     much if remote deletions fail
 */
record Assessment(
        String clusterId,
        Counts counts,
        List<TopicSize> largestTopics,
        List<BrokerHeap> brokers,
        CatalogueNeeds catalogue,
        boolean bucketCompared,
        List<FindingCount> findings,
        List<LateReplica> lateReplicas,
        RecentLeftovers recent,
        List<String> notExamined,
        List<Obstacle> obstacles,
        boolean defaultSuffices,
        long topicsWithRetentionBytes) {

    /**
     * What the metadata topic holds.
     *
     * @param liveSegments the segments that are not deleted
     * @param finishedSegments the live segments whose upload has finished, which is what {@code shelfmark topics}
     *     counts
     * @param expiredSegments the finished segments that lie below the log start offset, and so cannot be read
     * @param deadSegments the segments that are deleted, but whose events brokers still replay
     */
    record Counts(
            long events,
            long skippedEvents,
            long readMs,
            long partitions,
            long liveSegments,
            long finishedSegments,
            long finishedBytes,
            long expiredSegments,
            long deadSegments) {}

    /** The number and total size of a topic's readable segments. */
    record TopicSize(String topic, String topicId, long segments, long bytes) {}

    /** A broker's estimated heap with Kafka's own manager, and its maximum heap with Shelfmark. */
    record BrokerHeap(int broker, long segments, long defaultHeapBytes, long shelfmarkHeapBytes) {}

    /** What the catalogue would need on each store, with the plugin's default settings. */
    record CatalogueNeeds(
            long segmentsPerDay,
            long postgresBytes,
            long postgresConnections,
            long dynamoDbBytes,
            double dynamoDbDollarsPerMonth) {}

    /**
     * A summary of all findings that have the same kind and severity.
     *
     * @param bytes the total size of the objects that could be deleted
     * @param topics the first few of the affected topics
     */
    record FindingCount(
            FindingType kind,
            FindingCause.Severity severity,
            long count,
            long bytes,
            String example,
            List<String> topics) {

        static final int MOST_TOPICS = 10;

        FindingCount plus(FindingCount other) {
            List<String> both = Stream.concat(topics.stream(), other.topics.stream())
                    .distinct()
                    .limit(MOST_TOPICS)
                    .toList();
            return new FindingCount(kind, severity, count + other.count, bytes + other.bytes, example, both);
        }
    }

    record LateReplica(String topic, int partition, int broker) {}
}

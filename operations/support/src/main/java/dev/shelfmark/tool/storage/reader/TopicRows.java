package dev.shelfmark.tool.storage.reader;

import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** Finds the rows of the one topic whose records a command reads. */
public final class TopicRows {

    private TopicRows() {}

    /**
     * Checks that the partitions all belong to one topic. A name alone may match several, because it may have been
     * reused or exist in several clusters.
     *
     * @throws CommandException if there are several topics, or none
     */
    public static void requireOneTopic(List<ListedPartition> partitions) {
        List<String> topics = partitions.stream()
                .map(partition -> partition.topicName() + " with id "
                        + TextualId.of(partition.key().topicId()) + " in cluster "
                        + partition.key().clusterId())
                .distinct()
                .toList();
        if (topics.isEmpty()) {
            throw CommandException.refused(
                    "this topic has no tiered segments. Run 'shelfmark topics' to list the tiered topics");
        }
        if (topics.size() > 1) {
            throw CommandException.usage("several topics match, such as " + topics.get(0) + " and " + topics.get(1)
                    + "; give --topic ID, and --cluster if necessary");
        }
    }

    /**
     * Reads a partition's live rows as of a single version.
     *
     * @throws CommandException if their number does not match the partition summary
     */
    public static List<SegmentRecord> live(CatalogueListing listing, ListedPartition partition) {
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        PartitionSummary summary =
                listing.read(partition.key(), new Selection.All(), row -> rows.put(row.segmentId(), row));
        List<SegmentRecord> live = rows.values().stream()
                .filter(row -> row.state().live())
                .map(row -> DeletionMark.applyTo(row, summary))
                .toList();
        if (live.size() != summary.liveSegments()) {
            throw CommandException.refused("the catalogue has " + live.size() + " of the " + summary.liveSegments()
                    + " segments of " + partition.topicName() + "-"
                    + partition.key().partition()
                    + "; run 'shelfmark repair' with the bucket first");
        }
        return live;
    }

    /**
     * Returns a topic's log start offsets by partition number, or an empty map if the brokers do not have the topic.
     */
    public static Map<Integer, Long> logStarts(Brokers brokers, List<ListedPartition> partitions) {
        ListedPartition any = partitions.get(0);
        Uuid id = KafkaMapping.uuid(any.key().topicId());
        Map<Integer, Long> starts = new HashMap<>();
        if (brokers.topics().containsKey(id)) {
            Set<TopicPartition> names = partitions.stream()
                    .map(partition ->
                            new TopicPartition(any.topicName(), partition.key().partition()))
                    .collect(Collectors.toSet());
            brokers.logRanges(names).forEach((name, range) -> starts.put(name.partition(), range.start()));
        }
        return starts;
    }
}

package dev.shelfmark.tool.storage.reader;

import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.TopicStatus.Presence;
import java.util.Collection;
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
     * Adds a partition's deleted rows to its live ones.
     *
     * @param live must have been read first, so that a row that is deleted between the two reads is not missed
     */
    public static List<SegmentRecord> withDeleted(
            CatalogueListing listing, PartitionKey key, Collection<SegmentRecord> live) {
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        live.forEach(row -> rows.put(row.segmentId(), row));
        listing.segments(key, CatalogueListing.Kept.DELETED).forEach(row -> rows.put(row.segmentId(), row));
        return List.copyOf(rows.values());
    }

    /**
     * Splits a partition's rows into its logs, for a command that reads only live segments. Deleted rows matter to it
     * only if a live segment lies outside the newest log, so most partitions are spared reading them.
     */
    public static SuccessiveLogs logs(CatalogueListing listing, PartitionKey key, Collection<SegmentRecord> live) {
        ReconstructedLog newest = new ReconstructedLog(live, 0);
        boolean isOneLog = live.stream().filter(SegmentRecord::finished).allMatch(newest::endsInLog);
        return SuccessiveLogs.of(isOneLog ? live : withDeleted(listing, key, live));
    }

    /**
     * Returns where a topic's logs begin and end, by partition number, or an empty map if the topic has been deleted.
     *
     * @throws CommandException if this login cannot tell whether the topic exists
     */
    public static Map<Integer, LogRange> logRanges(Brokers brokers, List<ListedPartition> partitions) {
        String topic = partitions.get(0).topicName();
        Uuid id = KafkaMapping.uuid(partitions.get(0).key().topicId());
        Presence presence = brokers.topicStatus(id, topic).presence();
        if (presence == Presence.HIDDEN) {
            // The brokers have refused this name, so a grant on it shuts nobody out.
            throw CommandException.refused("cannot tell whether " + topic + " still exists, because this login may"
                    + " not describe it. Grant the login Describe on the literal name " + topic
                    + ", even if the topic has been deleted, or use another login");
        }
        Map<Integer, LogRange> ranges = new HashMap<>();
        if (presence == Presence.PRESENT) {
            Set<TopicPartition> names = partitions.stream()
                    .map(partition -> new TopicPartition(topic, partition.key().partition()))
                    .collect(Collectors.toSet());
            brokers.logRanges(names).forEach((name, range) -> ranges.put(name.partition(), range));
        }
        return ranges;
    }
}

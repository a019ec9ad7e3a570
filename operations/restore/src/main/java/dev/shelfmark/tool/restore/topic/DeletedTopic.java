package dev.shelfmark.tool.restore.topic;

import com.google.common.collect.Maps;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.storage.reader.TopicRows;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.listing.CatalogueReader;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The records of one topic that brokers no longer serve.
 *
 * @param logs the partitions that have such records
 * @param partitions how many partitions the topic had at least
 * @param hasAbandonedSegments whether some of those records cannot be copied; see {@link DeletedLog#abandoned}
 */
record DeletedTopic(List<DeletedLog> logs, int partitions, boolean hasAbandonedSegments) {

    /**
     * Finds the selected topic. If several topics have had its name, those without deleted records are ignored.
     *
     * @param deletedSince segments that were deleted before this time are left out
     */
    static DeletedTopic find(
            CatalogueReader catalogue,
            Brokers cluster,
            PartitionFilter filter,
            Instant deletedSince,
            ToolContext context,
            Messages messages) {
        PartitionFilter ofCluster = new PartitionFilter(
                Objects.requireNonNullElseGet(filter.cluster(), cluster::clusterId),
                filter.topic(),
                filter.partitions());
        Map<UUID, List<ListedPartition>> topics = catalogue.partitions(ofCluster, List.of()).stream()
                .collect(Collectors.groupingBy(partition -> partition.key().topicId()));
        List<DeletedLog> all = new ArrayList<>();
        for (List<ListedPartition> partitions : topics.values()) {
            Map<ListedPartition, List<SegmentRecord>> rows = Maps.toMap(partitions, partition -> {
                context.requireRunning();
                return DeletedLog.readRows(catalogue.listing(), partition, deletedSince);
            });
            Map<Integer, LogRange> served = TopicRows.logRanges(cluster, partitions);
            rows.forEach((partition, itsRows) -> all.add(
                    DeletedLog.of(partition, itsRows, served.get(partition.key().partition()))));
        }
        if (catalogue.unreadableRows() > 0) {
            throw CommandException.refused(
                    "the topic may have partitions whose rows cannot be read; run 'shelfmark check'");
        }
        all.stream().filter(log -> !log.abandoned().isEmpty()).forEach(log -> messages.warning(describeAbandoned(log)));
        List<DeletedLog> logs =
                all.stream().filter(log -> !log.deleted().isEmpty()).toList();
        if (logs.isEmpty()) {
            throw CommandException.refused(filter + " has no deleted segments that the command can copy. It copies"
                    + " only the offsets below the log start offset, and the catalogue keeps their rows only for"
                    + " deleted.segments.retention.ms");
        }
        TopicRows.requireOneTopic(logs.stream().map(DeletedLog::partition).toList());
        UUID id = logs.get(0).partition().key().topicId();
        all.removeIf(log -> !log.partition().key().topicId().equals(id));
        return new DeletedTopic(
                logs,
                all.stream().mapToInt(DeletedLog::number).max().orElseThrow() + 1,
                all.stream().anyMatch(log -> !log.abandoned().isEmpty()));
    }

    private static String describeAbandoned(DeletedLog log) {
        List<SegmentRecord> rows = log.abandoned();
        long first = rows.stream().mapToLong(SegmentRecord::startOffset).min().orElseThrow();
        long last = rows.stream().mapToLong(SegmentRecord::endOffset).max().orElseThrow();
        int epoch = rows.stream()
                .mapToInt(row -> row.leaderEpochs().lastEpoch())
                .max()
                .orElseThrow();
        return "records in " + Formats.count(rows.size(), "segment") + " of " + log.name() + " (topic id "
                + TextualId.of(log.partition().key().topicId()) + ", offsets " + first + " to " + last
                + ", up to leader epoch " + epoch
                + ") cannot be copied, because the log has lost them, for example to an"
                + " empty replica or in an unclean election. To read them, see"
                + " docs/guides/restore-topic.md#a-partition-has-started-again";
    }
}

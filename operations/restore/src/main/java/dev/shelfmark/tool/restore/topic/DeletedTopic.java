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
import dev.shelfmark.tool.support.log.LeaderLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/**
 * The records of one topic that brokers no longer serve.
 *
 * @param logs the partitions that have such records
 * @param partitions how many partitions the topic had at least
 * @param hasAbandonedSegments whether some of those records cannot be copied; see {@link DeletedLog#abandoned}
 */
record DeletedTopic(List<DeletedLog> logs, int partitions, boolean hasAbandonedSegments) {

    /**
     * Finds what could be copied of the selected topic. If several topics have had its name, those without such records
     * are ignored.
     */
    static Sources findSources(
            CatalogueReader catalogue,
            Brokers cluster,
            PartitionFilter filter,
            Sources.Wanted wanted,
            ToolContext context,
            Messages messages) {
        PartitionFilter ofCluster = new PartitionFilter(
                Objects.requireNonNullElseGet(filter.cluster(), cluster::clusterId),
                filter.topic(),
                filter.partitions());
        Map<UUID, List<ListedPartition>> topics = catalogue.partitions(ofCluster, List.of()).stream()
                .collect(Collectors.groupingBy(partition -> partition.key().topicId()));
        List<Sources> all = new ArrayList<>();
        for (List<ListedPartition> partitions : topics.values()) {
            Map<ListedPartition, List<SegmentRecord>> rows = Maps.toMap(partitions, partition -> {
                context.requireRunning();
                return TopicRows.withDeleted(
                        catalogue.listing(), partition.key(), TopicRows.live(catalogue.listing(), partition));
            });
            Map<Integer, LogRange> served = TopicRows.logRanges(cluster, partitions);
            Sources sources = new Sources(wanted);
            rows.forEach((partition, itsRows) -> {
                LogRange range = served.get(partition.key().partition());
                boolean lacksEpoch = range != null && range.leaderEpoch() < 0;
                sources.add(partition, itsRows, range, lacksEpoch ? askLeader(cluster, partition) : null);
            });
            all.add(sources);
        }
        if (catalogue.unreadableRows() > 0) {
            throw CommandException.refused(
                    "the topic may have partitions whose rows cannot be read; run 'shelfmark check'");
        }
        List<Sources> usable = all.stream().filter(Sources::hasRecords).toList();
        if (usable.isEmpty()) {
            all.forEach(sources -> warnOfAbandoned(sources.served(), messages));
            throw CommandException.refused(filter + " has no deleted segments that the command can copy. It copies"
                    + " only the offsets below the log start offset, or the earlier log of a partition that has started"
                    + " again, and the catalogue keeps deleted rows only for deleted.segments.retention.ms");
        }
        TopicRows.requireOneTopic(
                usable.stream().map(sources -> sources.partitions().get(0)).toList());
        return usable.get(0);
    }

    private static @Nullable LeaderLog askLeader(Brokers cluster, ListedPartition partition) {
        TopicPartition name =
                new TopicPartition(partition.topicName(), partition.key().partition());
        return LeaderLog.require(cluster, Set.of(name)).get(name);
    }

    /** Chooses among the sources, and warns of the records that cannot be copied. */
    static DeletedTopic of(Sources sources, CommandSpec command, Messages messages) {
        List<DeletedLog> chosen = sources.choose(command, messages);
        warnOfAbandoned(chosen, messages);
        int lastPartition = sources.partitions().stream()
                .mapToInt(partition -> partition.key().partition())
                .max()
                .orElseThrow();
        return new DeletedTopic(
                chosen.stream().filter(log -> !log.deleted().isEmpty()).toList(),
                lastPartition + 1,
                chosen.stream().anyMatch(log -> !log.abandoned().isEmpty()));
    }

    private static void warnOfAbandoned(List<DeletedLog> logs, Messages messages) {
        logs.stream()
                .filter(log -> !log.abandoned().isEmpty())
                .forEach(log -> messages.warning(describeAbandoned(log)));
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
                + ") cannot be copied, because an unclean election has given their offsets to other records";
    }
}

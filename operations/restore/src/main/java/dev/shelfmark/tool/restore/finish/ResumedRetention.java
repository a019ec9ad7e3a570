package dev.shelfmark.tool.restore.finish;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.groups.LostRange;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.Unknown;
import dev.shelfmark.tool.support.log.CountedLog;
import dev.shelfmark.tool.support.log.LeaderLog;
import dev.shelfmark.tool.support.log.RetentionLimits;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** Works out what the brokers will delete as soon as a topic has its saved retention again. */
final class ResumedRetention {

    /**
     * How much tiered data expires at once. More follows as the records age and the logs grow.
     *
     * @param losses the beginning of each log that is deleted
     */
    record Forecast(long segments, long bytes, long totalSegments, List<LostRange> losses) {
        /** Completes a sentence that begins with the limits, such as "retention.ms=1000". */
        public String describe() {
            if (totalSegments == 0) {
                return "has no tiered segments to delete";
            }

            return segments == 0
                    ? "is not exceeded yet by the " + Formats.count(totalSegments, "segment") + " in remote storage"
                    : "deletes at least " + Formats.count(segments) + " of " + Formats.count(totalSegments, "segment")
                            + " (" + Formats.bytes(bytes) + ") at once";
        }
    }

    private final Map<TopicPartition, LeaderLog> logs;
    private final Map<TopicIdPartition, PartitionLog> disks;
    private final CatalogueStore store;
    private final String clusterId;

    /** Asks the leaders about the logs of these partitions. */
    ResumedRetention(Brokers brokers, CatalogueStore store, List<Plan.Partition> partitions) {
        this.logs = LeaderLog.require(
                brokers, partitions.stream().map(Plan.Partition::name).collect(Collectors.toSet()));
        this.disks = Answer.onlyKnown(
                brokers.logs(partitions.stream().map(Plan.Partition::topic).collect(Collectors.toSet())));
        this.store = store;
        this.clusterId = brokers.clusterId();
    }

    Forecast of(List<Plan.Partition> partitions, RetentionLimits limits, Instant now) {
        long total = 0;
        List<SegmentRecord> deleted = new ArrayList<>();
        List<LostRange> losses = new ArrayList<>();
        for (Plan.Partition partition : partitions) {
            LeaderLog log = logs.get(partition.name());
            if (log == null) {
                throw Unknown.DELETED.failure("resume the retention of " + partition.name());
            }
            var id = new TopicIdPartition(Uuid.fromString(partition.topicId()), partition.name());
            Map<UUID, SegmentRecord> rows = new HashMap<>();
            store.read(KafkaMapping.key(clusterId, id), new Selection.All(), row -> rows.put(row.segmentId(), row));
            List<SegmentRecord> segments = rows.values().stream()
                    .filter(row ->
                            row.finished() && log.mayHave(row.leaderEpochs().lastEpoch(), row.endOffset()))
                    .toList();
            long untiered = limits.bytes() < 0 || segments.isEmpty()
                    ? 0
                    : CountedLog.untieredBytes(segments, disks.get(id))
                            .orElseThrow(() -> CommandException.kafka(
                                    "cannot tell what retention.bytes would delete from " + partition.name()
                                            + ", because its leader has not reported the size of its log",
                                    null));
            CountedLog.Cycle cycle =
                    CountedLog.withPlugin(segments, log.start(), untiered).cycle(limits, now);
            if (cycle.newStart() > log.start()) {
                losses.add(LostRange.ofBeginning(partition.name(), log.start(), cycle.newStart()));
            }
            total += segments.size();
            segments.stream().filter(cycle::deletes).forEach(deleted::add);
        }
        return new Forecast(deleted.size(), CountedLog.bytesOf(deleted), total, losses);
    }
}

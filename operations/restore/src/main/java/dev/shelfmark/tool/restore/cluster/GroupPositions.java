package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.restore.files.SettingsBackup.Position;
import dev.shelfmark.tool.storage.reader.OffsetRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * Decides where each group continues in the restored logs. A consumer without a position starts at the log's end by
 * default, so a group that read a topic also needs a position in the partitions that are newer than the backup.
 */
final class GroupPositions {
    private static final int NO_EPOCH = -1;

    private final Set<String> savedIds;
    private final Map<String, Plan.Topic> topics;
    private final Map<TopicPartition, List<OffsetRange>> gaps;
    private final Set<TopicPartition> withAnotherLog;
    private final Remarks remarks;

    GroupPositions(SettingsBackup backup, List<Plan.Topic> topics, List<Proposal.Row> rows, Remarks remarks) {
        this.savedIds = backup.topicsById().keySet();
        this.topics = topics.stream().collect(Collectors.toMap(Plan.Topic::name, topic -> topic));
        this.gaps = rows.stream()
                .collect(Collectors.toMap(
                        row -> row.partition().name(), row -> row.lost().gaps()));
        this.withAnotherLog = rows.stream()
                .filter(row -> !row.lost().isInBackup())
                .map(row -> row.partition().name())
                .collect(Collectors.toSet());
        this.remarks = remarks;
    }

    /** Returns the offsets to set, by group id, for the saved consumer groups or for the saved share groups. */
    Map<String, List<Position>> plan(Map<String, List<Position>> savedGroups) {
        Map<String, List<Position>> groups = new TreeMap<>();
        savedGroups.forEach((group, saved) -> byTopic(saved).forEach((name, positions) -> {
            Plan.Topic topic = topics.get(name);
            if (topic != null) {
                // Offsets in an earlier topic of the same name say nothing about this one.
                Map<Integer, Position> usable = savedIds.contains(topic.id()) ? positions : Map.of();
                groups.computeIfAbsent(group, id -> new ArrayList<>()).addAll(plan(group, topic, usable));
            }
        }));
        return groups;
    }

    private static Map<String, Map<Integer, Position>> byTopic(List<Position> positions) {
        Map<String, Map<Integer, Position>> byTopic = new TreeMap<>();
        positions.forEach(position -> byTopic.computeIfAbsent(position.topic(), name -> new HashMap<>())
                .put(position.partition(), position));
        return byTopic;
    }

    private List<Position> plan(String group, Plan.Topic topic, Map<Integer, Position> usable) {
        List<Position> planned = new ArrayList<>();
        for (Plan.Partition partition : topic.partitions()) {
            Position saved = usable.get(partition.number());
            if (saved != null && !withAnotherLog.contains(partition.name())) {
                planned.add(withinLog(group, saved, partition));
            } else if (hadRestoredRecords(topic, partition)) {
                remarks.note(
                        "groups that follow auto.offset.reset in some partitions, because they had no position"
                                + " there although the partition had records",
                        group);
            } else {
                remarks.note(
                        "groups that start at the beginning of some partitions, because the backup has no position"
                                + " for them",
                        group);
                planned.add(new Position(
                        topic.name(), partition.number(), partition.log().start(), NO_EPOCH, ""));
            }
        }
        return planned;
    }

    /** Whether the backup shows that some of the partition's restored records were already there. */
    private static boolean hadRestoredRecords(Plan.Topic topic, Plan.Partition partition) {
        Plan.Log log = partition.log();
        return log.segments() > 0
                ? partition.savedEnd() > log.start()
                : topic.records().stream().anyMatch(record -> record.partition() == partition.number());
    }

    /**
     * Moves an offset to a restored record, because a group outside the log would skip records. So would one in a gap,
     * once the resumed retention has deleted the segments before that gap.
     */
    private Position withinLog(String group, Position saved, Plan.Partition partition) {
        Plan.Log log = partition.log();
        if (saved.offset() > log.end()) {
            remarks.note(
                    "groups that had already read some of the lost records, and will continue with the first new"
                            + " record",
                    group);
        }
        if (saved.offset() < log.start()) {
            remarks.note("groups that skip unread records, because the log starts after their offset", group);
        }
        long offset = Math.max(log.start(), Math.min(saved.offset(), log.end()));
        for (OffsetRange gap : gaps.getOrDefault(partition.name(), List.of())) {
            if (gap.contains(offset)) {
                remarks.note("groups that continue after a gap that they had reached", group);
                offset = gap.end();
            }
        }
        boolean isUnmoved = offset == saved.offset();
        int epoch = isUnmoved && log.epochs().containsKey(saved.leaderEpoch()) ? saved.leaderEpoch() : NO_EPOCH;
        // Some clients note in the metadata which later offsets they have finished, and from the log's end on, those
        // offsets belong to new records.
        String metadata = isUnmoved && offset < log.end() ? saved.metadata() : "";
        return new Position(saved.topic(), saved.partition(), offset, epoch, metadata);
    }
}

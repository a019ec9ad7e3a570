package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.SettingsBackup.Log;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** The logs' offsets for a backup. It does without some rather than fail, because a cluster in trouble needs its backup most. */
final class LogOffsets {
    private final TolerantLeaders leaders;
    private final Map<TopicPartition, Long> starts;
    private final Map<TopicPartition, LogRange> ranges;
    private final Map<TopicPartition, Long> tieredEnds;

    /** Asks the leaders of these topics. */
    LogOffsets(Brokers cluster, Collection<TopicDescription> topics, Function<String, TopicInfo> settings) {
        Set<TopicPartition> partitions = topics.stream()
                .flatMap(topic -> KafkaClients.partitions(topic).stream())
                .collect(Collectors.toSet());
        leaders = new TolerantLeaders(cluster);
        starts = leaders.logStarts(partitions);
        ranges = leaders.logRanges(partitions);
        Set<TopicPartition> tiered = partitions.stream()
                .filter(partition -> settings.apply(partition.topic()).tiered() && !leaders.isUnanswered(partition))
                .collect(Collectors.toSet());
        tieredEnds = tieredEnds(cluster, tiered);
    }

    /** Whatever precedes the local log is tiered, and that is all that a new leader or one before Kafka 3.9 can tell. */
    private static Map<TopicPartition, Long> tieredEnds(Brokers cluster, Set<TopicPartition> partitions) {
        Map<TopicPartition, Long> ends = new HashMap<>();
        if (partitions.isEmpty()) {
            return ends;
        }
        cluster.askLeaders(partitions, OffsetKind.LOCAL_START)
                .forEach((partition, answer) -> ends.put(partition, answer.offset()));
        try {
            cluster.askLeaders(partitions, OffsetKind.LATEST_TIERED)
                    .forEach((partition, answer) -> ends.merge(partition, answer.offset() + 1, Math::max));
        } catch (CommandException e) {
            if (!(e.getCause() instanceof UnsupportedVersionException)) {
                throw e;
            }
        }
        return ends;
    }

    /** A known start is kept even if the end is unknown, or a restore would bring back records that were deleted. */
    Log of(TopicPartition partition) {
        LogRange range = ranges.getOrDefault(partition, LogRange.UNKNOWN);
        return range.start() < 0
                ? Log.withoutEnd(Math.max(0, starts.getOrDefault(partition, 0L)))
                : new Log(range.start(), range.end(), tieredEnds.getOrDefault(partition, -1L));
    }

    /** Whether the leaders have told every offset of this topic. */
    boolean isComplete(TopicDescription topic) {
        return KafkaClients.partitions(topic).stream().noneMatch(leaders::isUnanswered);
    }

    /** Says which offsets of these topics are unknown. Only an unknown start makes the backup incomplete. */
    void reportUnanswered(Set<String> topics, Shortfalls shortfalls, Messages messages) {
        Predicate<TopicPartition> isSaved = partition -> topics.contains(partition.topic());
        Predicate<TopicPartition> hasStart = partition -> starts.getOrDefault(partition, -1L) >= 0;
        leaders.explain(isSaved.and(hasStart)).forEach(why -> messages.warning("the backup lacks offsets of " + why));
        leaders.explain(isSaved.and(hasStart.negate()))
                .forEach(why -> shortfalls.add("the backup lacks the log start offset of " + why));
    }
}

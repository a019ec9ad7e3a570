package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.SettingsBackup.Log;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;

/** The logs' offsets for a backup. It does without some rather than fail, because a cluster in trouble needs its backup most. */
final class LogOffsets {
    private final TolerantLeaders leaders;
    private final Map<TopicPartition, Long> starts = new HashMap<>();
    private final Map<TopicPartition, Long> ends = new HashMap<>();
    private final Map<TopicPartition, Long> tieredEnds = new HashMap<>();

    /** Asks the leaders of these topics. */
    LogOffsets(Brokers cluster, Collection<TopicDescription> topics, Function<String, TopicInfo> settings) {
        Set<TopicPartition> partitions = topics.stream()
                .flatMap(topic -> KafkaClients.partitions(topic).stream())
                .collect(Collectors.toSet());
        leaders = new TolerantLeaders(cluster);
        keep(leaders.offsets(partitions, OffsetKind.START), starts::put);
        keep(leaders.offsets(partitions, OffsetKind.END), ends::put);
        Set<TopicPartition> tiered = partitions.stream()
                .filter(partition -> settings.apply(partition.topic()).tiered() && !leaders.isUnanswered(partition))
                .collect(Collectors.toSet());
        // Whatever precedes the local log is tiered, and that is all that a new leader or one before Kafka 3.9 can
        // tell.
        keep(cluster.askLeaders(tiered, OffsetKind.LOCAL_START), tieredEnds::put);
        keep(
                cluster.askLeaders(tiered, OffsetKind.LATEST_TIERED),
                (partition, last) -> tieredEnds.merge(partition, last + 1, Math::max));
    }

    private static void keep(
            Map<TopicPartition, Answer<ListOffsetsResultInfo>> answers, BiConsumer<TopicPartition, Long> each) {
        Answer.onlyKnown(answers).forEach((partition, known) -> each.accept(partition, known.offset()));
    }

    /** A known start is kept even if the end is unknown, or a restore would bring back records that were deleted. */
    Log of(TopicPartition partition) {
        long start = starts.getOrDefault(partition, 0L);
        Long end = ends.get(partition);
        return end == null ? Log.withoutEnd(start) : new Log(start, end, tieredEnds.getOrDefault(partition, -1L));
    }

    /** Whether the leaders have told every offset of this topic. */
    boolean isComplete(TopicDescription topic) {
        return KafkaClients.partitions(topic).stream().noneMatch(leaders::isUnanswered);
    }

    /** Says which offsets of these topics are unknown. Only an unknown start makes the backup incomplete. */
    void reportUnanswered(Set<String> topics, Shortfalls shortfalls, Messages messages) {
        Predicate<TopicPartition> isSaved = partition -> topics.contains(partition.topic());
        Predicate<TopicPartition> hasStart = starts::containsKey;
        leaders.explain(isSaved.and(hasStart)).forEach(why -> messages.warning("the backup lacks offsets of " + why));
        leaders.explain(isSaved.and(hasStart.negate()))
                .forEach(why -> shortfalls.add("the backup lacks the log start offset of " + why));
    }
}

package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import dev.shelfmark.tool.support.console.Formats;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;

/**
 * Asks leaders for offsets in such a way that a partition without an answer costs only that partition. Such a partition
 * gets an unknown value, and is never skipped, because a skipped partition would look deleted. Use this only in
 * commands that change nothing, and that {@linkplain #explain say} what they have left out.
 *
 * <p>A partition that has failed to answer is not asked again, so use a new instance for each run. Not thread-safe.
 */
public final class TolerantLeaders implements Leaders {

    private final Brokers brokers;
    private final Set<TopicPartition> asked = new HashSet<>();
    private final Map<TopicPartition, String> whyUnanswered = new TreeMap<>(KafkaClients.BY_NAME);

    public TolerantLeaders(Brokers brokers) {
        this.brokers = brokers;
    }

    /** Returns each partition's log start offset, or -1 if it is unknown. */
    public Map<TopicPartition, Long> logStarts(Set<TopicPartition> partitions) {
        return Maps.transformValues(ask(partitions, OffsetKind.START), OffsetAnswer::offset);
    }

    /** Returns the first offset on the disk of each partition's leader, or -1 if it is unknown. */
    public Map<TopicPartition, Long> localStarts(Set<TopicPartition> partitions) {
        return Maps.transformValues(ask(partitions, OffsetKind.LOCAL_START), OffsetAnswer::offset);
    }

    /** A partition gets {@link LogRange#UNKNOWN} if any of its offsets has been missing, or if it no longer exists. */
    @Override
    public Map<TopicPartition, LogRange> logRanges(Set<TopicPartition> partitions) {
        Map<TopicPartition, OffsetAnswer> starts = ask(partitions, OffsetKind.START);
        Map<TopicPartition, LogRange> ranges = new HashMap<>();
        ask(partitions, OffsetKind.END).forEach((partition, end) -> {
            OffsetAnswer start = starts.getOrDefault(partition, end);
            ranges.put(
                    partition,
                    end.isKnown() ? new LogRange(start.offset(), start.leaderEpoch(), end.offset()) : LogRange.UNKNOWN);
        });
        return ranges;
    }

    /** A partition gets {@link TieredOffsets#UNKNOWN} if any of its offsets has been missing. */
    @Override
    public Map<TopicIdPartition, TieredOffsets> tieredOffsets(Predicate<TopicIdPartition> wanted) {
        Map<TopicPartition, TopicIdPartition> ids = brokers.tieredPartitions().stream()
                .filter(wanted)
                .collect(Collectors.toMap(TopicIdPartition::topicPartition, id -> id));
        Map<TopicPartition, OffsetAnswer> localStarts = ask(ids.keySet(), OffsetKind.LOCAL_START);
        Map<TopicIdPartition, TieredOffsets> offsets = new HashMap<>();
        ask(ids.keySet(), OffsetKind.LATEST_TIERED).forEach((partition, latest) -> {
            long localStart = localStarts.getOrDefault(partition, latest).offset();
            offsets.put(
                    ids.get(partition),
                    latest.isKnown() ? new TieredOffsets(localStart, latest.offset()) : TieredOffsets.UNKNOWN);
        });
        return offsets;
    }

    @Override
    public Map<TopicIdPartition, PartitionLog> logs(Collection<String> topics) {
        Map<TopicIdPartition, PartitionLog> logs = brokers.logs(topics, unanswered());
        int known = whyUnanswered.size();
        Set<TopicPartition> led = new HashSet<>();
        for (PartitionLog log : logs.values()) {
            // Callers report the partitions that have never had a leader, but cannot know of one that has lost it.
            if (log.leader() >= 0 || asked.contains(log.partition())) {
                led.add(log.partition());
                log.whyIncomplete().ifPresent(why -> whyUnanswered.putIfAbsent(log.partition(), why));
            }
        }
        afterAsking(led, known);
        return logs;
    }

    private Map<TopicPartition, OffsetAnswer> ask(Set<TopicPartition> partitions, OffsetKind kind) {
        int known = whyUnanswered.size();
        Map<TopicPartition, OffsetAnswer> answers = askOnce(partitions, kind);
        afterAsking(partitions, known);
        return answers;
    }

    /**
     * An outage that begins during a run usually hits many partitions. So when one more has fallen silent, we ask all
     * the others together. If we met them one by one, we would wait for each of them.
     */
    private void afterAsking(Set<TopicPartition> partitions, int unansweredBefore) {
        if (whyUnanswered.size() > unansweredBefore) {
            Set<TopicPartition> others = Sets.difference(asked, partitions);
            askOnce(others, OffsetKind.START);
            askOnce(others, OffsetKind.END);
        }
        asked.addAll(partitions);
    }

    private Map<TopicPartition, OffsetAnswer> askOnce(Set<TopicPartition> partitions, OffsetKind kind) {
        Set<TopicPartition> answering = Set.copyOf(Sets.difference(partitions, whyUnanswered.keySet()));
        Map<TopicPartition, OffsetAnswer> answers =
                new HashMap<>(answering.isEmpty() ? Map.of() : brokers.askLeaders(answering, kind));
        for (TopicPartition partition : partitions) {
            OffsetAnswer answer = answers.computeIfAbsent(partition, notAsked -> OffsetAnswer.unknown(-1));
            if (!answer.isKnown()) {
                whyUnanswered.putIfAbsent(partition, kind.whyUnknown(answer.leader()));
            }
        }
        return answers;
    }

    /** Returns the partitions of which any offset has been missing so far. */
    public Set<TopicPartition> unanswered() {
        return Set.copyOf(whyUnanswered.keySet());
    }

    /** Whether any offset of this partition has been missing so far. */
    public boolean isUnanswered(TopicPartition partition) {
        return whyUnanswered.containsKey(partition);
    }

    /**
     * Names the unanswered partitions among the wanted ones, with one text for each likely cause, as in
     * "orders-0, orders-3, because broker 4 does not answer".
     */
    public List<String> explain(Predicate<TopicPartition> wanted) {
        Map<String, List<TopicPartition>> byCause = new TreeMap<>();
        Maps.filterKeys(whyUnanswered, wanted::test)
                .forEach((partition, why) -> byCause.computeIfAbsent(why, unused -> new ArrayList<>())
                        .add(partition));
        return byCause.entrySet().stream()
                .map(cause ->
                        Formats.some(cause.getValue(), KafkaClients.NAMED_PARTITIONS) + ", because " + cause.getKey())
                .toList();
    }
}

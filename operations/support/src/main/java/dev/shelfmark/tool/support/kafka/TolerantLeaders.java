package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;

/**
 * Asks leaders for offsets in such a way that a partition without an answer costs only that partition. Its answer is
 * {@link Unknown}. Use this only in
 * commands that change nothing, and that {@linkplain #explain say} what they have left out.
 *
 * <p>A partition that has failed to answer is not asked again, so use a new instance for each run. Not thread-safe.
 */
public final class TolerantLeaders implements Leaders {

    private final Brokers brokers;
    private final Set<TopicPartition> asked = new HashSet<>();
    private final Map<TopicPartition, Unknown> whyUnanswered = new TreeMap<>(KafkaClients.BY_NAME);

    public TolerantLeaders(Brokers brokers) {
        this.brokers = brokers;
    }

    @Override
    public Map<TopicPartition, Answer<ListOffsetsResultInfo>> offsets(Set<TopicPartition> partitions, OffsetKind kind) {
        int known = whyUnanswered.size();
        var answers = askOnce(partitions, answering -> brokers.askLeaders(answering, kind));
        afterAsking(partitions, known);
        return answers;
    }

    @Override
    public Map<TopicPartition, Answer<NavigableMap<Integer, Long>>> epochEnds(
            Map<TopicPartition, Integer> firstEpochs) {
        int known = whyUnanswered.size();
        var answers = askOnce(
                firstEpochs.keySet(),
                answering -> brokers.epochEnds(Maps.filterKeys(firstEpochs, answering::contains)));
        afterAsking(firstEpochs.keySet(), known);
        return answers;
    }

    @Override
    public Map<TopicIdPartition, Answer<PartitionLog>> logs(Collection<String> topics) {
        var logs = brokers.logs(topics, whyUnanswered.keySet());
        int known = whyUnanswered.size();
        Set<TopicPartition> led = new HashSet<>();
        logs.forEach((id, log) -> {
            // Callers report the partitions that have never had a leader, but cannot know of one that has lost it.
            if (!log.is(Cause.NO_LEADER) || asked.contains(id.topicPartition())) {
                led.add(id.topicPartition());
                log.unknown().ifPresent(why -> whyUnanswered.putIfAbsent(id.topicPartition(), why));
            }
        });
        afterAsking(led, known);
        return logs;
    }

    @Override
    public <T> Map<TopicPartition, T> usable(String action, Map<TopicPartition, Answer<T>> answers) {
        return Answer.onlyKnown(answers);
    }

    /**
     * An outage that begins during a run usually hits many partitions. So when one more has fallen silent, we ask all
     * the others together. If we met them one by one, we would wait for each of them.
     */
    private void afterAsking(Set<TopicPartition> partitions, int unansweredBefore) {
        if (whyUnanswered.size() > unansweredBefore) {
            Set<TopicPartition> others = Sets.difference(asked, partitions);
            askOnce(others, answering -> brokers.askLeaders(answering, OffsetKind.START));
            askOnce(others, answering -> brokers.askLeaders(answering, OffsetKind.END));
        }
        asked.addAll(partitions);
    }

    private <T> Map<TopicPartition, Answer<T>> askOnce(
            Set<TopicPartition> partitions, Function<Set<TopicPartition>, Map<TopicPartition, Answer<T>>> question) {
        Set<TopicPartition> answering = Set.copyOf(Sets.difference(partitions, whyUnanswered.keySet()));
        Map<TopicPartition, Answer<T>> answers =
                new HashMap<>(answering.isEmpty() ? Map.of() : question.apply(answering));
        answers.forEach((partition, answer) -> answer.unknown()
                // A broker that is too old for one question still answers the others.
                .filter(unknown -> unknown.cause() != Cause.TOO_OLD)
                .ifPresent(unknown -> whyUnanswered.put(partition, unknown)));
        for (TopicPartition partition : partitions) {
            answers.computeIfAbsent(
                    partition,
                    skipped ->
                            Objects.requireNonNull(whyUnanswered.get(skipped)).answer());
        }
        return answers;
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
                .forEach((partition, unknown) -> byCause.computeIfAbsent(unknown.why(), unused -> new ArrayList<>())
                        .add(partition));
        return byCause.entrySet().stream()
                .map(cause ->
                        Formats.some(cause.getValue(), KafkaClients.NAMED_PARTITIONS) + ", because " + cause.getKey())
                .toList();
    }
}

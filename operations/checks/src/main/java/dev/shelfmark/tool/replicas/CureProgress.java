package dev.shelfmark.tool.replicas;

import com.google.common.collect.Maps;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import dev.shelfmark.tool.support.kafka.Replica;
import dev.shelfmark.tool.support.kafka.Replicas;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.common.TopicPartition;

/** Tells the operator how the cure advances, and the cure for how long it has not. */
final class CureProgress {

    private static final Duration BETWEEN_LINES = Duration.ofSeconds(30);

    private final Replicas replicas;
    private final ProgressDisplay display;

    /** What has been seen so far. Only something new is progress, so that a state that flaps does not keep us waiting. */
    private final Set<List<Object>> states = new HashSet<>();

    private final Set<List<Object>> announced = new HashSet<>();
    private final Map<Replica, Long> ends = new HashMap<>();
    private long advancedAt;
    private Deadline nextLine;

    CureProgress(Replicas replicas, ProgressDisplay display) {
        this.replicas = replicas;
        this.display = display;
        this.advancedAt = replicas.ticker().nanoTime();
        this.nextLine = Deadline.in(BETWEEN_LINES, replicas.ticker());
    }

    void advanced() {
        advancedAt = replicas.ticker().nanoTime();
    }

    /** Shows the state of the unfinished partitions, and returns for how long none of them has advanced. */
    Duration observe(List<PartitionReplicas> unfinished, int total) {
        Map<Replica, Replica> leaders = new HashMap<>();
        for (PartitionReplicas partition : unfinished) {
            if (states.add(stateOf(partition))) {
                advanced();
            }
            if (partition.need() == CureStep.CATCHING_UP) {
                TopicPartition name = partition.name();
                partition
                        .reassignment()
                        .adding()
                        .forEach(broker ->
                                leaders.put(new Replica(name, broker), new Replica(name, partition.leader())));
            }
        }
        long behind = offsetsBehind(leaders);
        String status = Formats.count(unfinished.size()) + " of " + Formats.count(total, "partition") + " left"
                + (leaders.isEmpty() ? "" : "; new replicas have " + Formats.count(behind, "offset") + " to go");
        display.showStatus(() -> status);
        if (nextLine.passed()) {
            nextLine = Deadline.in(BETWEEN_LINES, replicas.ticker());
            display.line(status);
        }
        return Duration.ofNanos(replicas.ticker().nanoTime() - advancedAt);
    }

    private static List<Object> stateOf(PartitionReplicas partition) {
        return List.of(partition.name(), partition.need(), partition.assignment(), partition.late());
    }

    private long offsetsBehind(Map<Replica, Replica> leaders) {
        Set<Replica> asked = new HashSet<>(leaders.keySet());
        asked.addAll(leaders.values());
        Map<Replica, Long> known = Maps.transformValues(
                Answer.onlyKnown(replicas.ask(asked, OffsetKind.END)), ListOffsetsResultInfo::offset);
        long behind = 0;
        for (Map.Entry<Replica, Replica> join : leaders.entrySet()) {
            long end = known.getOrDefault(join.getKey(), -1L);
            if (end > ends.getOrDefault(join.getKey(), 0L)) {
                ends.put(join.getKey(), end);
                advanced();
            }
            behind += Math.max(0, known.getOrDefault(join.getValue(), -1L) - Math.max(0, end));
        }
        return behind;
    }

    /** Says that a step was taken, unless it was only repeated because the brokers had not shown its result yet. */
    void announce(CureStep step, List<PartitionReplicas> partitions) {
        List<TopicPartition> names = partitions.stream()
                .filter(partition -> announced.add(stateOf(partition)))
                .map(PartitionReplicas::name)
                .toList();
        String what = switch (step) {
            case ELECTION -> "electing whole leaders of ";
            case SPARE_REPLICA, ADDITIONAL_REPLICA -> "adding spare replicas to ";
            case REMOVAL -> "removing late replicas of ";
            case ADDING_BACK -> "adding back the replicas of ";
            case ORIGINAL_ORDER -> "restoring the original replicas of ";
            default -> "cured ";
        };
        if (!names.isEmpty()) {
            display.line(what + Formats.some(names));
        }
    }
}

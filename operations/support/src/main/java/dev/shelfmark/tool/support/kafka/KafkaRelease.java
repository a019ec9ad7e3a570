package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;

/** Finds out whether the brokers' release of Kafka can run the plugin. */
public final class KafkaRelease {

    private KafkaRelease() {}

    /**
     * Says which brokers are older than Kafka 3.9, and so too old for the plugin; empty if none is known to be. Brokers do
     * not report their version, so we ask each one that leads a partition for an offset that only 3.9 and later know.
     *
     * @param task what needs the plugin, such as "a migration"
     */
    public static Optional<String> whyTooOldFor(String task, Brokers brokers, ClusterLayout layout) {
        Map<Integer, TopicPartition> oneLedByEach = new TreeMap<>();
        layout.topics()
                .forEach(topic ->
                        topic.partitions().forEach((name, each) -> oneLedByEach.putIfAbsent(each.leader(), name)));
        var answers = brokers.askLeaders(Set.copyOf(oneLedByEach.values()), OffsetKind.LATEST_TIERED);
        oneLedByEach
                .values()
                .removeIf(partition ->
                        !Objects.requireNonNull(answers.get(partition)).is(Cause.TOO_OLD));
        List<String> old = oneLedByEach.keySet().stream().map(String::valueOf).toList();
        if (old.isEmpty()) {
            return Optional.empty();
        }
        String who = old.size() == 1 ? "broker " + old.get(0) + " runs" : "brokers " + String.join(", ", old) + " run";
        return Optional.of(task + " needs Kafka 3.9 or newer, but " + who + " an older release");
    }

    /**
     * Fails if a broker is too old for the plugin. A command that needs the plugin calls this first, because its other
     * refusals, such as "the cluster is not registered", would suggest steps that cannot work on such a cluster.
     */
    public static void requireFor(String task, Brokers brokers) {
        whyTooOldFor(task, brokers, brokers.layout()).ifPresent(why -> {
            throw CommandException.refused(why);
        });
    }
}

package dev.shelfmark.tool.support.kafka;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;

/** Groups whose offsets stand in memory. */
public final class MemoryGroups implements Groups {

    private final Map<String, Map<TopicPartition, Long>> offsets = new TreeMap<>();

    /** The groups that have members. */
    public final Set<String> running = new TreeSet<>();

    public final Set<String> shareGroups = new TreeSet<>();
    public final Set<String> hidden = new TreeSet<>();
    public Optional<String> whyIncomplete = Optional.empty();

    /** Runs whenever a command gives consumers time to commit. */
    public Runnable onAwaitCommits = () -> {};

    public void commit(String group, TopicPartition partition, long offset) {
        offsets.computeIfAbsent(group, id -> new HashMap<>()).put(partition, offset);
    }

    public long offset(String group, TopicPartition partition) {
        return Objects.requireNonNull(offsets.getOrDefault(group, Map.of()).get(partition));
    }

    @Override
    public Listing list(Set<TopicPartition> partitions) {
        List<Group> groups = offsets.entrySet().stream()
                .filter(group -> !hidden.contains(group.getKey()))
                .map(group -> {
                    Map<TopicPartition, Long> asked = new HashMap<>(group.getValue());
                    asked.keySet().retainAll(partitions);
                    return new Group(
                            group.getKey(),
                            shareGroups.contains(group.getKey()),
                            running.contains(group.getKey()),
                            asked);
                })
                .filter(group -> !group.offsets().isEmpty())
                .toList();
        return new Listing(groups, Set.copyOf(hidden), whyIncomplete);
    }

    @Override
    public boolean move(Group group, Map<TopicPartition, Long> to) {
        if (running.contains(group.id())) {
            return false;
        }
        to.forEach((partition, offset) -> commit(group.id(), partition, offset));
        return true;
    }

    @Override
    public void awaitCommits() {
        onAwaitCommits.run();
    }
}

package dev.shelfmark.tool.support.groups;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;
import dev.shelfmark.tool.support.kafka.Groups.Group;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/**
 * A group that has not yet passed the lost offsets of a partition.
 *
 * @param offset the group's committed offset
 * @param resumesAt the first offset from there on that is not lost
 * @param nextLoss where the next loss after {@code resumesAt} begins, if there is one
 */
record Exposure(Group group, TopicPartition partition, long offset, long resumesAt, Optional<Long> nextLoss) {

    /** Returns the exposures by group and partition. */
    static List<Exposure> of(Collection<Group> groups, Collection<Loss> losses) {
        ListMultimap<TopicPartition, Loss> byPartition = Multimaps.index(
                losses.stream()
                        .sorted(Comparator.comparingLong(Loss::start).thenComparingLong(Loss::end))
                        .toList(),
                Loss::partition);
        List<Exposure> exposures = new ArrayList<>();
        for (Group group : groups) {
            group.offsets()
                    .forEach((partition, offset) -> of(group, partition, offset, byPartition.get(partition))
                            .ifPresent(exposures::add));
        }
        exposures.sort(Comparator.comparing((Exposure exposure) -> exposure.group.id())
                .thenComparing(exposure -> exposure.partition.topic())
                .thenComparingInt(exposure -> exposure.partition.partition()));
        return exposures;
    }

    private static Optional<Exposure> of(Group group, TopicPartition partition, long offset, List<Loss> inOrder) {
        long resumesAt = offset;
        for (Loss loss : inOrder) {
            if (offset < loss.logStart()) {
                return Optional.empty();
            }
            if (resumesAt < loss.start()) {
                return Optional.of(new Exposure(group, partition, offset, resumesAt, Optional.of(loss.start())));
            }
            resumesAt = Math.max(resumesAt, loss.end());
        }
        return resumesAt == offset
                ? Optional.empty()
                : Optional.of(new Exposure(group, partition, offset, resumesAt, Optional.empty()));
    }

    /** Whether the group's next record is a lost one. */
    boolean hasReachedLoss() {
        return resumesAt > offset;
    }

    boolean isMovable() {
        return hasReachedLoss() && !group.hasMembers();
    }

    /** Whether a move is all that the group needs. */
    boolean isCuredByMove() {
        return isMovable() && nextLoss.isEmpty();
    }

    /** Says where the group is, and what it needs. */
    String describe() {
        String where = group.id() + " is at offset " + offset + " of " + partition;
        if (!hasReachedLoss()) {
            return where + ", and must read up to offset " + nextLoss.orElseThrow();
        }
        String move = group.hasMembers()
                ? ", and must be stopped, so that it can be moved to offset "
                : ", is stopped, and can be moved to offset ";
        return where
                + move
                + resumesAt
                + nextLoss.map(next -> ". It must then read up to offset " + next)
                        .orElse("");
    }
}

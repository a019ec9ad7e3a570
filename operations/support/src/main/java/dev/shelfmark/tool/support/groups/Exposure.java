package dev.shelfmark.tool.support.groups;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;
import dev.shelfmark.tool.support.console.Shell;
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
 * @param ahead the ranges that end after {@code offset}, in order; never empty
 */
record Exposure(Group group, TopicPartition partition, long offset, long resumesAt, List<LostRange> ahead) {

    /** Returns the exposures by group and partition. */
    static List<Exposure> of(Collection<Group> groups, Collection<LostRange> ranges) {
        ListMultimap<TopicPartition, LostRange> byPartition = Multimaps.index(
                ranges.stream()
                        .sorted(Comparator.comparingLong(LostRange::start).thenComparingLong(LostRange::end))
                        .toList(),
                LostRange::partition);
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

    private static Optional<Exposure> of(Group group, TopicPartition partition, long offset, List<LostRange> inOrder) {
        List<LostRange> ahead = inOrder.stream()
                .filter(range -> range.logStart() <= offset && offset < range.end())
                .toList();
        long resumesAt = offset;
        for (LostRange range : ahead) {
            if (range.start() <= resumesAt) {
                resumesAt = Math.max(resumesAt, range.end());
            }
        }
        return ahead.isEmpty()
                ? Optional.empty()
                : Optional.of(new Exposure(group, partition, offset, resumesAt, ahead));
    }

    /** Returns the first range that a move would not take the group past. */
    private Optional<LostRange> next() {
        return ahead.stream().filter(range -> range.start() > resumesAt).findFirst();
    }

    /**
     * A share group is never reset: it waits at a gap, and follows the log start offset. So it can lose only records
     * that are still readable now.
     */
    boolean couldSkip() {
        return !group.isShareGroup() || ahead.stream().anyMatch(LostRange::isReadable);
    }

    boolean isMovable() {
        return resumesAt > offset && !group.hasMembers();
    }

    /** Whether a move is all that the group needs. */
    boolean isCuredByMove() {
        return isMovable() && next().isEmpty();
    }

    GroupAdvice advice() {
        GroupAdvice advice = adviceForConsumers();
        return advice == GroupAdvice.FAIL_THERE && group.isShareGroup() ? GroupAdvice.WAIT_THERE : advice;
    }

    private GroupAdvice adviceForConsumers() {
        GroupAdvice own = ahead.get(0).advice();
        if (resumesAt == offset || own == GroupAdvice.PASS_WITH_PLUGIN || own == GroupAdvice.NEXT_UPLOAD) {
            return own;
        }
        if (group.hasMembers()) {
            return GroupAdvice.STOP;
        }
        // If a move should have been enough, it has not lasted, because a consumer runs without being a member.
        GroupAdvice afterTheMove = next().map(LostRange::advice).orElse(GroupAdvice.STOP);
        return afterTheMove == GroupAdvice.READ_ON ? GroupAdvice.MOVE_FIRST : afterTheMove;
    }

    /** Says where the group is, and what lies before it. */
    String describe() {
        String text = Shell.quote(group.id()) + " is at offset " + offset + " of " + partition;
        if (resumesAt > offset) {
            text += group.hasMembers()
                    ? ", is running in the gap"
                    : ", has no members, and can be moved to offset " + resumesAt;
        }
        text += next().map(Exposure::describeNext).orElse("");
        return couldSkip() ? text : text + ". As a share group, it waits at a gap instead of skipping";
    }

    private static String describeNext(LostRange range) {
        if (!range.isReadable()) {
            return ", and would reach a gap at offset " + range.start();
        }
        return switch (range.advice()) {
            case READ_ON -> ", and must read up to offset " + range.end();
            case MOVE_BY_HAND -> ", and must be reset to offset " + range.end();
            default -> ", before a gap that ends at offset " + range.end();
        };
    }
}

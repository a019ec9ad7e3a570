package dev.shelfmark.tool.replicas;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.google.common.collect.Sets;
import dev.shelfmark.tool.support.console.Json;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Assignment;
import dev.shelfmark.tool.support.kafka.Reassigner;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * What the cure saves about a partition before it changes anything, because Kafka forgets a removed replica. The names
 * of the components are the keys of its stored form.
 *
 * @param replicas the list that the partition had, and gets back
 * @param moved the brokers that the cure may have added or removed
 * @param unservedStart the log start offset from before the election, until a whole leader has served it; otherwise -1
 */
record SavedAssignment(String topicId, List<Integer> replicas, Set<Integer> moved, long unservedStart) {

    static SavedAssignment of(Assignment assignment) {
        return new SavedAssignment(assignment.topicId().toString(), assignment.replicas(), Set.of(), -1);
    }

    static SavedAssignment parse(TopicPartition partition, String note) {
        SavedAssignment saved = parseOrNull(note);
        if (saved == null) {
            throw CommandException.refused("the group " + Reassigner.GROUP + " has an offset of " + partition
                    + " that this release has not saved. If a newer release began the cure, finish it with that one."
                    + " Otherwise, delete the group with kafka-consumer-groups.sh");
        }
        return saved;
    }

    private static @Nullable SavedAssignment parseOrNull(String note) {
        try {
            return Json.MAPPER
                    .readerFor(SavedAssignment.class)
                    .withFeatures(
                            DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES,
                            DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
                    .readValue(note);
        } catch (JsonProcessingException notOurs) {
            return null;
        }
    }

    String note() {
        return Json.line(this);
    }

    /** Whether the partition differs from the saved one only by what the cure has done. */
    boolean explains(Assignment now) {
        return topicId.equals(now.topicId().toString())
                && moved.containsAll(Sets.symmetricDifference(Set.copyOf(replicas), Set.copyOf(now.replicas())));
    }

    /** The brokers whose replicas the cure has begun to replace. */
    Set<Integer> replaced() {
        return Sets.intersection(moved, Set.copyOf(replicas));
    }

    SavedAssignment moving(Collection<Integer> brokers) {
        Set<Integer> all = new TreeSet<>(moved);
        all.addAll(brokers);
        return new SavedAssignment(topicId, replicas, all, unservedStart);
    }

    SavedAssignment withUnservedStart(long offset) {
        return new SavedAssignment(topicId, replicas, moved, offset);
    }
}

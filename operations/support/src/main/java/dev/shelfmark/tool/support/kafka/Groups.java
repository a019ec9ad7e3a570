package dev.shelfmark.tool.support.kafka;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/** The committed offsets of a cluster's consumer groups, Streams groups and share groups. */
public interface Groups {

    /**
     * A group and its offsets.
     *
     * @param hasMembers false if the group is stopped, but also if its consumers assign themselves their partitions
     * @param offsets the next offset that the group will read in each partition. A share group may have read
     *     further, and has no offset where it has read everything
     */
    record Group(String id, boolean isShareGroup, boolean hasMembers, Map<TopicPartition, Long> offsets) {}

    /**
     * What the brokers have told this login.
     *
     * @param groups the groups that have an offset in one of the requested partitions
     * @param hidden the groups whose offsets this login may not read
     * @param whyIncomplete why there may be further groups, as a clause that can follow "because"
     */
    record Listing(List<Group> groups, Set<String> hidden, Optional<String> whyIncomplete) {
        public static final Listing NONE = new Listing(List.of(), Set.of(), Optional.empty());
    }

    /** Returns the groups with their offsets in these partitions. */
    Listing list(Set<TopicPartition> partitions);

    /** Commits offsets for a stopped group. Returns false if the brokers refuse, because the group has members. */
    boolean move(Group group, Map<TopicPartition, Long> offsets);

    /** Waits long enough for a running consumer with Kafka's default settings to commit its position. */
    void awaitCommits();
}

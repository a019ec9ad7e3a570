package dev.shelfmark.tool.check.run;

import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.CheckSummary.Unexamined;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.Sources;
import dev.shelfmark.tool.check.snapshot.TopicExistence;
import dev.shelfmark.tool.check.snapshot.Topics;
import dev.shelfmark.tool.support.kafka.Acls;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Keeps account of what one run could not examine, so that its silence is not taken for health. */
final class Omissions {

    private final Sources sources;
    private final Topics topics;
    private final Set<CheckSummary.Omission> all = new HashSet<>();
    private final Set<String> hiddenTopics = new TreeSet<>();
    private final Map<TopicPartition, UUID> existingPartitions = new HashMap<>();
    private @Nullable String whyOffsetsAreUnknown;

    Omissions(Sources sources, Topics topics) {
        this.sources = sources;
        this.topics = topics;
    }

    void add(Unexamined what, String reason) {
        all.add(new CheckSummary.Omission(what, reason));
    }

    void addLeaderless(Unexamined what, TopicIdPartition partition) {
        add(what, "a partition of " + partition.topic() + " has no leader");
    }

    /** Records that no partition's tiered offsets are known. */
    void addUnknownOffsets(String why) {
        whyOffsetsAreUnknown = why;
        add(Unexamined.COVERAGE, why);
    }

    /** Records and returns what could not be examined in a partition. */
    Set<CheckSummary.Omission> inPartition(PartitionSnapshot snapshot, Optional<String> whyListingIsIncomplete) {
        if (snapshot.topic().existence() == TopicExistence.PRESENT) {
            existingPartitions.put(
                    snapshot.partition().topicPartition(), snapshot.key().topicId());
        }
        String topic = snapshot.topic().name();
        if (topics.isHidden(snapshot.key().topicId())) {
            hiddenTopics.add(topic);
            return Set.of(new CheckSummary.Omission(Unexamined.PARTITIONS, hidden(topic)));
        }
        if (sources.isUnanswered(snapshot.partition().topicPartition())) {
            return Set.of(new CheckSummary.Omission(Unexamined.PARTITIONS, "the partition's leader does not answer"));
        }
        if ((snapshot.isLeaderless() || snapshot.isLeftOut())
                && !topics.wasDeletedSince(snapshot.key().topicId())) {
            addLeaderless(Unexamined.PARTITIONS, snapshot.partition());
            return Set.of(new CheckSummary.Omission(Unexamined.PARTITIONS, CheckSummary.NO_LEADER));
        }
        if (whyOffsetsAreUnknown != null) {
            return Set.of(new CheckSummary.Omission(Unexamined.COVERAGE, whyOffsetsAreUnknown));
        }
        if (snapshot.lacksTieredOffsets()) {
            return Set.of(new CheckSummary.Omission(
                    Unexamined.PARTITIONS, "the partition's leader is changing; run this again"));
        }
        return whyListingIsIncomplete
                .map(why -> Set.of(new CheckSummary.Omission(Unexamined.OBJECTS, why)))
                .orElse(Set.of());
    }

    /** Returns all omissions. Call this last, because a leader can fall silent in any step, including the probes. */
    Set<CheckSummary.Omission> finish() {
        sources.explainUnanswered(this::stillExists)
                .forEach(why -> add(Unexamined.PARTITIONS, "did not examine " + why));
        addHiddenTopics();
        return all;
    }

    /** A leader also gives no offsets for a topic that is being deleted. */
    private boolean stillExists(TopicPartition partition) {
        UUID topicId = existingPartitions.get(partition);
        return topicId != null && !topics.wasDeletedSince(topicId);
    }

    private static String hidden(String topics) {
        return "the brokers hide topics from this login (" + topics + "). " + Acls.ADVICE;
    }

    private void addHiddenTopics() {
        if (!sources.filter().isPartial()) {
            hiddenTopics.addAll(topics.withoutSettings());
        }
        if (sources.brokers() != null && topics.all().isEmpty()) {
            add(Unexamined.COVERAGE, "the cluster has no topics, or this login cannot see any. " + Acls.ADVICE);
        }
        if (!hiddenTopics.isEmpty()) {
            String names = hiddenTopics.stream().limit(5).collect(Collectors.joining(", "));
            add(Unexamined.PARTITIONS, hidden(names));
        }
    }
}

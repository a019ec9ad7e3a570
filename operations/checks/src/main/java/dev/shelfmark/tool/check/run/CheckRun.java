package dev.shelfmark.tool.check.run;

import com.google.common.collect.Sets;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.CheckSummary.Unexamined;
import dev.shelfmark.tool.check.finding.CheckedPartition;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.rules.EndedTopics;
import dev.shelfmark.tool.check.run.PartitionCheck.Evaluation;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.Sources;
import dev.shelfmark.tool.check.snapshot.TopicExistence;
import dev.shelfmark.tool.check.snapshot.Topics;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import dev.shelfmark.tool.support.kafka.Unknown;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * One run of the checker over the selected partitions of a cluster. The {@link SnapshotReader} reads each partition, the
 * {@link PartitionCheck} judges it, and this class keeps account of what could not be examined.
 */
public final class CheckRun {

    /** The message for a partition that cannot be fully checked because it has no leader. */
    public static final String NO_LEADER =
            "the partition has no leader, so its tiered offsets are unknown. Start one of its"
                    + " replicas or delete the topic, and then run this again";

    private final ConsistencyChecker checker;
    private final Sources sources;
    private final Topics topics;
    private final CheckScope scope;
    private final SnapshotReader reader;
    private final @Nullable OutcomeCheck outcomes;
    private final PartitionCheck check;

    private final Set<CheckSummary.Omission> omissions = new HashSet<>();
    private final Set<String> hiddenTopics = new TreeSet<>();
    private final Set<PartitionKey> reportedAsDamaged = new HashSet<>();
    private final Map<TopicPartition, UUID> existingPartitions = new HashMap<>();
    private @Nullable String whyOffsetsAreUnknown;

    private long partitions;
    private long segments;
    private long rows;

    /**
     * @param outcomes null to leave out the outcomes, for example because a repair cannot fix them
     */
    CheckRun(ConsistencyChecker checker, Sources sources, CheckScope scope, @Nullable OutcomeCheck outcomes) {
        this.checker = checker;
        this.sources = sources;
        this.topics = checker.topics();
        this.scope = scope;
        checker.whyBucketIsUnlisted()
                .ifPresent(why -> omit(Unexamined.OBJECTS, "did not look for missing or orphaned objects: " + why));
        this.reader = new SnapshotReader(checker, sources, scope, outcomes, checker.options().quick);
        this.outcomes = outcomes;
        this.check = new PartitionCheck(reader, topics, scope.mode(), why -> omit(Unexamined.WORK_IN_PROGRESS, why));
    }

    /** Checks each partition, and passes its findings to the consumer, ordered by cause. */
    CheckSummary run(Consumer<List<Finding>> found) {
        return run((partition, rows) -> found.accept(partition.findings()), found);
    }

    /**
     * Checks each partition.
     *
     * @param checked receives each partition's result, with the snapshot that it is based on
     * @param found receives the findings that are only known once all partitions have been checked
     */
    CheckSummary run(BiConsumer<CheckedPartition, PartitionSnapshot> checked, Consumer<List<Finding>> found) {
        forEachPartition(checked);
        unreadableSummaries(reportedAsDamaged).forEach(summary -> found.accept(List.of(summary)));
        if (outcomes != null) {
            outcomes.finish().forEach(finding -> found.accept(List.of(finding)));
            outcomes.whyNotExamined().ifPresent(reason -> omit(Unexamined.SIZES, reason));
        }
        recordUnanswered();
        recordHiddenTopics();
        reader.whyListingIsIncomplete().ifPresent(reason -> omit(Unexamined.OBJECTS, reason));
        reader.whySizesWereNotCompared().ifPresent(reason -> omit(Unexamined.SIZES, reason));
        return new CheckSummary(partitions, segments, rows, omissions);
    }

    /** Checks each partition, and passes the result to the consumer. */
    void forEachPartition(BiConsumer<CheckedPartition, PartitionSnapshot> checked) {
        reader.forEach(readTieredOffsets(), first -> {
            Evaluation evaluation = check.examine(first);
            checked.accept(conclude(evaluation), evaluation.snapshot());
        });
    }

    private Function<PartitionKey, @Nullable Answer<TieredOffsets>> readTieredOffsets() {
        Map<PartitionKey, Answer<TieredOffsets>> offsets = new HashMap<>();
        Brokers brokers = sources.brokers();
        Leaders leaders = sources.leaders();
        if (brokers == null || leaders == null) {
            return offsets::get;
        }
        try {
            // One partition without a leader would make the whole request time out and fail.
            Set<TopicIdPartition> leaderless = Sets.filter(brokers.leaderlessTieredPartitions(), this::isExamined);
            for (TopicIdPartition id : leaderless) {
                offsets.put(keyOf(id), Unknown.LEADERLESS.answer());
                omit(Unexamined.COVERAGE, noLeader(id));
            }
            Set<TopicIdPartition> led = Set.copyOf(
                    Sets.filter(brokers.tieredPartitions(), id -> isExamined(id) && !leaderless.contains(id)));
            leaders.tiered(led).forEach((id, tiered) -> {
                if (tiered.is(Cause.TOO_OLD)) {
                    throw tiered.unknown().orElseThrow().failure("list the offsets of " + id.topicPartition());
                }
                offsets.put(keyOf(id), tiered);
            });
            return offsets::get;
        } catch (CommandException e) {
            whyOffsetsAreUnknown =
                    "records may be missing before a partition's first segment or after its last, because the brokers' tiered offsets are unknown: "
                            + e.getMessage();
            omit(Unexamined.COVERAGE, whyOffsetsAreUnknown);
            Unknown unknown = new Unknown(Cause.FAILED, whyOffsetsAreUnknown);
            return key -> unknown.answer();
        }
    }

    private boolean isExamined(TopicIdPartition id) {
        return scope.partitions().test(keyOf(id)) && sources.filter().selects(keyOf(id), id.topic());
    }

    private PartitionKey keyOf(TopicIdPartition id) {
        return KafkaMapping.key(sources.clusterId(), id);
    }

    private CheckedPartition conclude(Evaluation evaluation) {
        PartitionSnapshot snapshot = evaluation.snapshot();
        if (topics.listed().containsKey(snapshot.key()) || snapshot.hasObjects()) {
            partitions++;
        }
        if (snapshot.topic().existence() == TopicExistence.PRESENT) {
            existingPartitions.put(
                    snapshot.partition().topicPartition(), snapshot.key().topicId());
        }
        rows += snapshot.rows().all().size();
        segments += snapshot.rows().live().stream()
                .filter(row -> row.finished() || row.finishedVersion() != 0)
                .count();
        checker.noteGivenUp(snapshot, evaluation.givenUp());
        List<Finding> findings = evaluation.findings();
        // These findings already cover a damaged summary, so unreadableSummaries() must not report it a second time.
        if (!snapshot.rows().unreadable().isEmpty() || findings.stream().anyMatch(Finding::needsRecovery)) {
            reportedAsDamaged.add(snapshot.key());
        }
        if (outcomes != null) {
            findings = outcomes.add(snapshot.withoutEarlierLog(), findings);
            findings = EndedTopics.confirm(snapshot, findings, sources);
        }
        return new CheckedPartition(
                snapshot.place(),
                findings,
                evaluation.givenUp(),
                recordOmissions(snapshot),
                snapshot.rows().newestVersion());
    }

    /**
     * Returns a finding for each unreadable entry in the cluster's list of partitions, unless the entry is out of scope
     * or already reported. A finding gets the action that discards the entry only if the operator has selected that
     * partition.
     */
    private List<Finding> unreadableSummaries(Set<PartitionKey> alreadyReported) {
        List<Finding> findings = new ArrayList<>();
        for (Finding summary : topics.unreadable()) {
            Finding.Place place = summary.place();
            boolean hasKey = place.partition() != null;
            if (!isInScope(place) || (hasKey && alreadyReported.contains(place.key()))) {
                continue;
            }
            if (hasKey && sources.filter().selects(place.key(), topics.name(place.key()))) {
                findings.add(summary.withAction(new Finding.DiscardUnreadable()));
            } else {
                findings.add(summary);
            }
        }
        return findings;
    }

    private boolean isInScope(Finding.Place place) {
        return place.clusterId().equals(sources.clusterId())
                && (place.partition() == null
                        ? scope.required().isEmpty()
                        : scope.partitions().test(place.key()));
    }

    /** Records and returns what could not be examined in a partition. */
    private Set<CheckSummary.Omission> recordOmissions(PartitionSnapshot snapshot) {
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
            omit(Unexamined.PARTITIONS, noLeader(snapshot.partition()));
            return Set.of(new CheckSummary.Omission(Unexamined.PARTITIONS, NO_LEADER));
        }
        if (whyOffsetsAreUnknown != null) {
            return Set.of(new CheckSummary.Omission(Unexamined.COVERAGE, whyOffsetsAreUnknown));
        }
        if (snapshot.lacksTieredOffsets()) {
            return Set.of(new CheckSummary.Omission(
                    Unexamined.PARTITIONS, "the partition's leader is changing; run this again"));
        }
        return reader.whyListingIsIncomplete()
                .map(why -> Set.of(new CheckSummary.Omission(Unexamined.OBJECTS, why)))
                .orElse(Set.of());
    }

    private static String noLeader(TopicIdPartition partition) {
        return "a partition of " + partition.topic() + " has no leader";
    }

    /** This comes last, because a leader can fall silent in any step, including the probes. */
    private void recordUnanswered() {
        TolerantLeaders leaders = sources.tolerant();
        if (leaders != null) {
            leaders.explain(this::stillExists).forEach(why -> omit(Unexamined.PARTITIONS, "did not examine " + why));
        }
    }

    /** A leader also gives no offsets for a topic that is being deleted. */
    private boolean stillExists(TopicPartition partition) {
        UUID topicId = existingPartitions.get(partition);
        return topicId != null && !topics.wasDeletedSince(topicId);
    }

    private static String hidden(String topics) {
        return "the brokers hide topics from this login (" + topics + "). " + Acls.ADVICE;
    }

    private void recordHiddenTopics() {
        if (!sources.filter().isPartial()) {
            hiddenTopics.addAll(topics.withoutSettings());
        }
        if (sources.brokers() != null && topics.all().isEmpty()) {
            omit(Unexamined.COVERAGE, "the cluster has no topics, or this login cannot see any. " + Acls.ADVICE);
        }
        if (!hiddenTopics.isEmpty()) {
            String names = hiddenTopics.stream().limit(5).collect(Collectors.joining(", "));
            omit(Unexamined.PARTITIONS, hidden(names));
        }
    }

    private void omit(Unexamined what, String reason) {
        omissions.add(new CheckSummary.Omission(what, reason));
    }
}

package dev.shelfmark.tool.check.run;

import com.google.common.collect.Sets;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.CheckSummary.Unexamined;
import dev.shelfmark.tool.check.finding.CheckedPartition;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.rules.AbandonedEpochCheck;
import dev.shelfmark.tool.check.rules.AbandonedSegments;
import dev.shelfmark.tool.check.rules.EndedTopics;
import dev.shelfmark.tool.check.rules.RowRules;
import dev.shelfmark.tool.check.rules.SegmentRules;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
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
import dev.shelfmark.tool.support.log.LeaderLog;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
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
 * One run of the checker over the selected partitions of a cluster.
 *
 * <p>Brokers keep writing while we read a partition, which can produce false findings. We therefore accept findings
 * only if the partition's version was the same before and after the read, and otherwise read it again. If it changes
 * during every read, we report only the findings that appeared each time. We then also drop any mismatch between the
 * summary and the rows, because the two can only be compared at the same version.
 */
public final class CheckRun {

    /** The message for a partition that cannot be fully checked because it has no leader. */
    public static final String NO_LEADER =
            "the partition has no leader, so its tiered offsets are unknown. Start one of its"
                    + " replicas or delete the topic, and then run this again";

    private static final Set<FindingCause> OF_MISSING_OBJECTS =
            Set.of(FindingCause.ROW_WITHOUT_OBJECT, FindingCause.DAMAGED_OBJECT);
    private static final int MAX_READS = 5;
    private static final Backoff PAUSES = new Backoff(Duration.ofMillis(50), Duration.ofMillis(100));

    /** One read of a partition, with the resulting findings. */
    private record Evaluation(PartitionSnapshot snapshot, List<Finding> findings) {

        long version() {
            return snapshot.rows().summary().version();
        }

        boolean missesObjects() {
            return findings.stream().map(Finding::cause).anyMatch(OF_MISSING_OBJECTS::contains);
        }

        Set<Object> identities() {
            return findings.stream().map(Finding::identity).collect(Collectors.toSet());
        }
    }

    private final Sources sources;
    private final Topics topics;
    private final CheckScope scope;
    private final SnapshotReader reader;
    private final @Nullable OutcomeCheck outcomes;
    private final @Nullable AbandonedEpochCheck epochs;

    private final Set<CheckSummary.Omission> omissions = new HashSet<>();
    private final Set<String> hiddenTopics = new TreeSet<>();
    private final Set<PartitionKey> reportedAsDamaged = new HashSet<>();
    private final Map<TopicPartition, UUID> existingPartitions = new HashMap<>();
    private @Nullable String whyOffsetsAreUnknown;
    private final Instant began;

    /** Null without brokers, and once they have failed to answer. */
    private @Nullable AbandonedSegments abandoned;

    private long partitions;
    private long segments;
    private long rows;

    /**
     * @param outcomes null to look at neither outcomes nor abandoned epochs, for example because a repair cannot fix them
     */
    CheckRun(ConsistencyChecker checker, Sources sources, CheckScope scope, @Nullable OutcomeCheck outcomes) {
        this.sources = sources;
        this.topics = checker.topics();
        this.scope = scope;
        this.began = checker.now();
        checker.whyBucketIsUnlisted()
                .ifPresent(why -> omit(Unexamined.OBJECTS, "did not look for missing or orphaned objects: " + why));
        this.reader = new SnapshotReader(checker, sources, scope, outcomes, checker.options().quick);
        this.outcomes = outcomes;
        this.epochs = outcomes == null || sources.brokers() == null || checker.options().quick
                ? null
                : new AbandonedEpochCheck(sources, topics);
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
        checkEpochs(found);
        recordUnanswered();
        recordHiddenTopics();
        reader.whyListingIsIncomplete().ifPresent(reason -> omit(Unexamined.OBJECTS, reason));
        reader.whySizesWereNotCompared().ifPresent(reason -> omit(Unexamined.SIZES, reason));
        return new CheckSummary(partitions, segments, rows, omissions);
    }

    private void checkEpochs(Consumer<List<Finding>> found) {
        try {
            if (epochs != null) {
                epochs.finish(found);
            }
        } catch (CommandException e) {
            omit(Unexamined.COVERAGE, AbandonedEpochCheck.whyNotExamined(e));
        }
    }

    /** Checks each partition, and passes the result to the consumer. */
    void forEachPartition(BiConsumer<CheckedPartition, PartitionSnapshot> checked) {
        reader.forEach(readTieredOffsets(), first -> {
            Evaluation evaluation = evaluateUntilStable(first);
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
            abandoned = new AbandonedSegments(
                    leaders, led.stream().map(TopicIdPartition::topicPartition).collect(Collectors.toSet()), began);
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
        List<Finding> findings = evaluation.findings();
        // These findings already cover a damaged summary, so unreadableSummaries() must not report it a second time.
        if (!snapshot.rows().unreadable().isEmpty() || findings.stream().anyMatch(Finding::needsRecovery)) {
            reportedAsDamaged.add(snapshot.key());
        }
        if (outcomes != null) {
            findings = outcomes.add(snapshot, findings, reader.mayMissObjects());
            findings = EndedTopics.confirm(snapshot, findings, sources);
        }
        if (epochs != null) {
            epochs.add(snapshot);
        }
        return new CheckedPartition(
                snapshot.place(),
                findings,
                recordOmissions(snapshot),
                snapshot.rows().newestVersion());
    }

    /** Reads a partition again for as long as it has findings and keeps changing. */
    private Evaluation evaluateUntilStable(PartitionSnapshot first) {
        Evaluation latest = evaluate(first);
        if (latest.findings().isEmpty()) {
            return latest;
        }
        // If objects are missing and brokers are writing, use version -1 to force a second read. We searched the bucket
        // after reading the rows, so a broker may have deleted the segment in between.
        long versionBefore = latest.missesObjects() && !first.isPaused() ? -1 : topics.version(first.key());
        Set<Object> inEveryRead = new HashSet<>(latest.identities());
        for (int reads = 1; !latest.findings().isEmpty() && latest.version() != versionBefore; reads++) {
            if (reads == MAX_READS) {
                omit(
                        Unexamined.WORK_IN_PROGRESS,
                        "some partitions kept changing while they were read, so their partition summaries"
                                + " were not checked");
                List<Finding> confirmed = latest.findings().stream()
                        .filter(finding -> finding.cause() != FindingCause.SUMMARY_MISMATCH)
                        .filter(finding -> inEveryRead.contains(finding.identity()))
                        .toList();
                return new Evaluation(latest.snapshot(), confirmed);
            }
            if (reads > 1) {
                Ticker.SYSTEM.sleep(PAUSES.pause(reads));
            }
            versionBefore = latest.version();
            latest = evaluate(first.withRows(reader.readAgain(latest.snapshot())));
            inEveryRead.retainAll(latest.identities());
        }
        return latest;
    }

    private Evaluation evaluate(PartitionSnapshot read) {
        reader.readObjects(read);
        PartitionSnapshot snapshot = withEpochEnds(read);
        List<Finding> ofSegments = segmentFindings(snapshot);
        if (ofSegments.stream().anyMatch(finding -> needsCurrentLog(finding, snapshot))) {
            ofSegments = segmentFindings(withEpochEnds(reader.withCurrentLog(snapshot)));
        }
        if (snapshot.rows().isExcerpt() && ofSegments.stream().anyMatch(CheckRun::isLoss)) {
            // Read the whole partition, because the rows outside the excerpt may show that the records have expired, or
            // that another segment holds them.
            return evaluate(snapshot.withRows(reader.readRows(snapshot.key())));
        }
        List<Finding> findings = new ArrayList<>(ofSegments);
        if (reader.mayMissObjects()) {
            // Such a listing cannot prove that records are lost.
            findings.replaceAll(
                    finding -> finding.action() instanceof Finding.MoveConsumers ? finding.withAction(null) : finding);
        }
        if (abandoned == null) {
            // A segment that reaches beyond the end of the log may still be needed up to where its epoch was cut.
            findings.replaceAll(finding -> finding.cause() == FindingCause.ROW_OUTSIDE_LOG && !snapshot.isPaused()
                    ? finding.withAction(null)
                    : finding);
        }
        findings.addAll(RowRules.evaluate(snapshot));
        List<Quarantine> quarantines = topics.quarantineStatus()
                .quarantinesAt(snapshot.key(), snapshot.rows().summary().version());
        if (scope.mode() == CatalogueMode.IN_USE && !quarantines.isEmpty()) {
            findings.add(Finding.ofQuarantines(snapshot.place(), quarantines));
        }
        findings.sort(Comparator.comparing(Finding::cause));
        return new Evaluation(snapshot, findings);
    }

    /** Stops asking after a failure that no silent leader explains, because each may take as long as the client's timeout. */
    private PartitionSnapshot withEpochEnds(PartitionSnapshot snapshot) {
        if (abandoned == null) {
            return snapshot;
        }
        TopicPartition partition = snapshot.partition().topicPartition();
        try {
            Answer<Map<Integer, Long>> ends = abandoned.epochEnds(snapshot);
            return ends.is(Cause.DELETED) || (ends.known().isEmpty() && sources.isUnanswered(partition))
                    ? snapshot.withLog(null)
                    : snapshot.withEpochEnds(ends.orFail(LeaderLog.ACTION + " " + partition));
        } catch (CommandException e) {
            abandoned = null;
            omit(Unexamined.COVERAGE, AbandonedEpochCheck.whyNotExamined(e));
            return snapshot;
        }
    }

    private static List<Finding> segmentFindings(PartitionSnapshot snapshot) {
        return SegmentRules.evaluate(snapshot).stream()
                .filter(finding -> !snapshot.rows().isDueToOmittedRows(finding))
                .toList();
    }

    private static boolean isLoss(Finding finding) {
        return finding.cause().severity() == FindingCause.Severity.LOSS;
    }

    /**
     * Whether to fetch the log's offsets again before reporting a finding. A serious finding may be a false alarm if
     * the log's start or end has moved since the run began, and the log's size may show that objects have expired.
     */
    private static boolean needsCurrentLog(Finding finding, PartitionSnapshot snapshot) {
        return switch (finding.cause().severity()) {
            case LOSS -> true;
            case ERROR -> !snapshot.isPaused();
            case WARNING -> finding.cause() == FindingCause.POSSIBLE_LAST_COPY;
        };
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

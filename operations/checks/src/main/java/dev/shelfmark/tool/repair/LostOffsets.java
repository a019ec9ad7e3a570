package dev.shelfmark.tool.repair;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Lists;
import com.google.common.collect.RangeSet;
import com.google.common.collect.Sets;
import com.google.common.collect.Table;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.finding.CheckSummary.Unexamined;
import dev.shelfmark.tool.check.finding.CheckedPartition;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.run.BucketIndex;
import dev.shelfmark.tool.check.run.CheckScope;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.support.cluster.Statuses;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.groups.GroupAdvice;
import dev.shelfmark.tool.support.groups.GroupGuard;
import dev.shelfmark.tool.support.groups.LostRange;
import dev.shelfmark.tool.support.groups.SkipOption;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.log.CatalogueGaps;
import dev.shelfmark.tool.support.log.EarlierLog;
import dev.shelfmark.tool.support.log.Gap;
import dev.shelfmark.tool.support.log.Gap.Position;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Finds the offsets that {@code --retire} and {@code --accept-data-loss} give up. The brokers take consumers past a gap
 * between two segments, and this class takes the groups past the other gaps before consumers can notice.
 *
 * <p>In a partition that is in use, consumers notice as soon as the row is retired, so the groups are moved first. In
 * a locked or paused partition, they notice only when tiered storage resumes. There, the groups are moved after the
 * rows have been repaired, because only then is it certain which gaps remain.
 */
final class LostOffsets {

    private final CheckSession session;
    private final ConsistencyChecker checker;
    private final RepairPolicy policy;

    /** Null without brokers. */
    private final @Nullable GroupGuard guard;

    /** The gaps in partitions that stay in use, and in those that are paused or that the repair will lock. */
    private final Set<Gap> inUse = new LinkedHashSet<>();

    private final Set<Gap> paused = new LinkedHashSet<>();

    /** The gaps of the named topics that were given up earlier, and in which a stopped group may be waiting by now. */
    private final Set<Gap> earlier = new LinkedHashSet<>();

    /** The gaps that are safe for every group, unless the operator has accepted it. */
    private final List<Gap> cleared = new ArrayList<>();

    private final List<GroupGuard.Recheck> rechecks = new ArrayList<>();

    /** The lost segments that the examination has found and the repair has not retired, by partition and finding. */
    private final Table<PartitionKey, Object, Finding> toRetire = HashBasedTable.create();

    /** The earlier logs that the repair does not retire, in the partitions whose new log begins with a gap. */
    private final Map<TopicIdPartition, List<SegmentRecord>> earlierLogs = new HashMap<>();

    LostOffsets(CheckSession session, ConsistencyChecker checker, RepairPolicy policy, SkipOption option) {
        this.session = session;
        this.checker = checker;
        this.policy = policy;
        Brokers brokers = session.brokers();
        this.guard = brokers == null ? null : new GroupGuard(brokers.groups(), option, session.progress());
    }

    /** Finds what the repair would give up, and has the leaders confirm it. Call this first. */
    void examine(List<CheckScope> scopes) {
        for (CheckScope scope : scopes) {
            List<GivenUp> found = find(scope);
            for (GivenUp givenUp : found) {
                if (isConfirmed(givenUp)) {
                    requireEarlierLogToSurvive(givenUp, found);
                    (scope.mode() == CatalogueMode.IN_USE && !isPaused(givenUp.gap()) ? inUse : paused)
                            .add(givenUp.gap());
                }
            }
        }
    }

    /** A gap on the leader's disk is not given up yet, so it counts only if this run retires its row. */
    private void requireEarlierLogToSurvive(GivenUp givenUp, List<GivenUp> all) {
        Gap gap = givenUp.gap();
        if (policy.acceptsDataLoss() || (gap.position() == Position.ON_DISK && !givenUp.hasRow())) {
            return;
        }
        lossOfEarlierLog(gap, Lists.transform(all, GivenUp::gap)).ifPresent(loss -> {
            throw CommandException.refused("nothing was changed, because giving up " + gap + " would also give up "
                            + loss + ". The next leader would move the log's start past the gap, and Kafka would"
                            + " then delete every segment that ends before that start")
                    .withSteps(List.of(
                            "If you need the earlier log's records, first save them with 'shelfmark restore topic' ("
                                    + EarlierLog.GUIDE + ").",
                            "Then add --include EARLIER_LOG, which gives up the whole earlier log of each selected"
                                    + " partition of the topics in --retire."));
        });
    }

    /**
     * Describes the segments of an earlier log that Kafka deletes once the log's start has moved past a gap.
     *
     * @param all may have the rest of the same hole, which is a gap of its own if it is on the leader's disk
     */
    private Optional<String> lossOfEarlierLog(Gap gap, List<Gap> all) {
        List<SegmentRecord> earlierLog = earlierLogs.get(gap.partition());
        if (earlierLog == null || !gap.beginsLog()) {
            return Optional.empty();
        }
        long nextStart = all.stream()
                .filter(rest -> rest.partition().equals(gap.partition()) && rest.start() == gap.end())
                .mapToLong(Gap::end)
                .findAny()
                .orElse(gap.end());
        List<SegmentRecord> passed =
                earlierLog.stream().filter(row -> row.endOffset() < nextStart).toList();
        if (passed.isEmpty()) {
            return Optional.empty();
        }
        long first = passed.stream().mapToLong(SegmentRecord::startOffset).min().orElseThrow();
        long last = passed.stream().mapToLong(SegmentRecord::endOffset).max().orElseThrow();
        return Optional.of(
                EarlierLog.describeSize(passed) + " of the earlier log (offsets " + first + " to " + last + ")");
    }

    /** Says what would be given up, and fails if a group would skip intact records. */
    void preview() {
        List<Gap> all = Stream.concat(inUse.stream(), paused.stream()).toList();
        if (guard == null || all.isEmpty()) {
            return;
        }
        print("would give up ", all);
        session.progress()
                .warning("if these offsets held the marker of an aborted transaction, read_committed consumers will"
                        + " receive that transaction's records from the earlier segments");
        guard.check(unpassed(all));
        session.progress().next("add --yes to give up these offsets");
    }

    /** Fails if a group would skip intact records, and otherwise moves the stopped groups in the partitions in use. */
    void beforeRepair() {
        if (guard != null) {
            guard.check(unpassed(paused));
            rechecks.add(guard.clear(unpassed(Sets.union(inUse, earlier))));
        }
    }

    /** Takes the groups past the gaps that remain in locked or paused partitions, whose rows have been repaired. */
    void beforeResuming(CheckScope scope) {
        if (guard != null) {
            List<Gap> gaps = find(scope).stream().map(GivenUp::gap).toList();
            rechecks.add(guard.clear(unpassed(gaps)));
            cleared.addAll(gaps);
        }
    }

    /** Whether a finding is a gap that this run gives up. */
    boolean givesUp(Finding finding) {
        Gap gap = finding.gap();
        return gap != null
                && gap.position() != Position.ON_DISK
                && (paused.contains(gap)
                        || inUse.stream()
                                .filter(gap::isPartOf)
                                .flatMap(this::asRepaired)
                                .anyMatch(gap::isPartOf));
    }

    /** Notes the changes that the repair has made. */
    void noteApplied(List<Finding> applied) {
        applied.stream()
                .filter(finding -> finding.cause() == FindingCause.ROW_WITHOUT_OBJECT)
                .forEach(finding -> toRetire.remove(finding.place().key(), finding.identity()));
    }

    /** A segment keeps its row if its objects have returned since the examination, and then leaves no gap. */
    private Stream<Gap> asRepaired(Gap examined) {
        List<SegmentRecord> kept = toRetire.row(keyOf(examined)).values().stream()
                .map(LostOffsets::rowOf)
                .toList();
        return examined.without(kept).stream();
    }

    /** Records what was given up, looks at the groups again, and returns whether all are still safe. */
    boolean afterRepair() {
        inUse.stream().flatMap(this::asRepaired).forEach(cleared::add);
        new GapRecords(session, checker).update(cleared);
        print("gave up ", cleared);
        return rechecks.stream().filter(recheck -> !recheck.isStillClear()).count() == 0;
    }

    /** Returns the ranges of the gaps that some running broker would not take consumers past. */
    private List<LostRange> unpassed(Collection<Gap> gaps) {
        boolean allPass = gaps.stream().anyMatch(Gap::isInner) && allBrokersPass();
        Map<Boolean, List<Gap>> byPause = gaps.stream()
                .filter(gap -> !(allPass && gap.isInner()))
                .collect(Collectors.partitioningBy(this::isPaused));
        List<LostRange> ranges = new ArrayList<>();
        byPause.forEach((isPaused, some) -> CatalogueGaps.lostRanges(some, brokers())
                .forEach(range -> ranges.add(
                        isPaused && range.advice() != GroupAdvice.PASS_WITH_PLUGIN ? range.whilePaused() : range)));
        return ranges;
    }

    /** A broker that refuses the catalogue writes no heartbeat, so a recovery would wait for one for ever. */
    private boolean allBrokersPass() {
        return !checker.isInUse() || Statuses.allPassGaps(checker.readStatus(), brokers());
    }

    /** Whether a change must be left to another run, because its segment went missing after {@link #examine}. */
    boolean isUnexamined(Finding finding, CatalogueMode mode) {
        return mode == CatalogueMode.IN_USE
                && finding.cause() == FindingCause.ROW_WITHOUT_OBJECT
                && !toRetire.contains(finding.place().key(), finding.identity());
    }

    private void print(String verb, List<Gap> gaps) {
        String when = " once the next leader has moved the log's start past the gap";
        for (Gap gap : gaps) {
            TopicPartition partition = gap.partition().topicPartition();
            Optional<String> alsoLost = lossOfEarlierLog(gap, gaps).map(loss -> loss + " of " + partition);
            if (gap.position() == Position.ON_DISK) {
                // Nothing is given up yet, so there is still time.
                alsoLost.ifPresent(loss -> session.progress()
                        .warning("Kafka deletes " + loss + when + " at offsets " + gap.start() + " to " + gap.last()
                                + ". If you need those records, save them now (" + EarlierLog.GUIDE + ")"));
            } else {
                String atAnEnd = gap.isInner()
                        ? ""
                        : ", at an end of the tiered log (docs/guides/repair.md#if-the-first-or-last-segment-is-lost)";
                session.print(verb + "offsets " + gap.start() + " to " + gap.last() + " of " + partition + atAnEnd);
                alsoLost.ifPresent(loss -> session.print(verb + loss + ", which Kafka deletes" + when));
            }
        }
    }

    /**
     * Offsets that no segment will hold after the repair.
     *
     * @param hasRow whether the gap only arises because a row is retired
     */
    private record GivenUp(Gap gap, boolean hasRow) {}

    private List<GivenUp> find(CheckScope scope) {
        if (policy.retirableTopics().isEmpty() && !policy.acceptsDataLoss()) {
            return List.of();
        }
        List<GivenUp> gaps = new ArrayList<>();
        checker.checkEach(scope, partition -> {
            List<Finding> findings = partition.findings();
            List<Finding> retired = findings.stream()
                    .filter(finding -> finding.cause() == FindingCause.ROW_WITHOUT_OBJECT && policy.retires(finding))
                    .toList();
            retired.forEach(finding -> toRetire.put(finding.place().key(), finding.identity(), finding));
            if (!retired.isEmpty() && scope.mode() == CatalogueMode.IN_USE) {
                requireLeader(partition, retired.get(0));
            }
            if (scope.mode() == CatalogueMode.IN_USE && policy.isRetirable(partition.place())) {
                earlier.addAll(partition.givenUp());
            }
            RangeSet<Long> ofRetired = offsets(retired, all -> true);
            boolean hasLeader =
                    partition.omissions().stream().noneMatch(omission -> omission.what() == Unexamined.PARTITIONS);
            for (Finding finding : hasLeader ? givenUp(findings, ofRetired) : List.<Finding>of()) {
                Gap gap = Objects.requireNonNull(finding.gap());
                gaps.add(new GivenUp(gap, ofRetired.intersects(gap.offsets())));
                if (gap.beginsLog()) {
                    earlierLogs.put(gap.partition(), keptOfEarlierLog(findings));
                }
            }
        });
        return guard == null ? List.of() : gaps;
    }

    private List<SegmentRecord> keptOfEarlierLog(List<Finding> findings) {
        return findings.stream()
                .filter(finding -> finding.cause() == FindingCause.EARLIER_LOG && policy.keeps(finding))
                .map(LostOffsets::rowOf)
                .toList();
    }

    /** Returns the row of a finding whose action is to retire it. */
    private static SegmentRecord rowOf(Finding finding) {
        return Objects.requireNonNull(((Finding.PutRow) Objects.requireNonNull(finding.action())).before());
    }

    /** Without the leader's offsets, a lost segment at either end of the log would not even show as a gap. */
    private void requireLeader(CheckedPartition partition, Finding lost) {
        String need = "To give up this segment, the command must ask its leader and look at the consumer groups, ";
        if (guard == null) {
            throw lost.toRefusal(need + "so add --bootstrap-server. Nothing was changed");
        }
        partition.omissions().stream().findAny().ifPresent(omission -> {
            throw lost.toRefusal(need + "but " + omission.reason() + ". Nothing was changed");
        });
    }

    /** Returns those of a partition's gaps that the operator gives up. */
    private List<Finding> givenUp(List<Finding> findings, RangeSet<Long> ofRetired) {
        if (findings.stream().anyMatch(finding -> finding.cause() == FindingCause.UNREADABLE_ROW)) {
            // Unreadable rows look like gaps until they are rewritten, and nothing else is changed before that.
            return List.of();
        }
        // Only a current listing shows that no repair can fill an older gap.
        BucketIndex index = checker.bucketIndex();
        boolean isListed = index != null && !index.bucket().hasInventory();
        // As long as a lost segment keeps its row, consumers wait in front of it.
        RangeSet<Long> kept = offsets(findings, policy::needsRetireOption);
        return findings.stream()
                .filter(finding -> finding.gap() != null)
                .filter(gap -> policy.acceptsDataLoss()
                        || ofRetired.intersects(gap.offsets())
                        || (policy.isRetirable(gap.place()) && isListed))
                .filter(gap -> !kept.intersects(gap.offsets()))
                .toList();
    }

    private static RangeSet<Long> offsets(Collection<Finding> findings, Predicate<Finding> wanted) {
        return TreeRangeSet.create(
                findings.stream().filter(wanted).map(Finding::offsets).toList());
    }

    /** A leader may serve a gap that has no row, for example in a topic that was once compacted. Groups get past it. */
    private boolean isConfirmed(GivenUp givenUp) {
        Gap gap = givenUp.gap();
        LeaderConfirmation leader = new LeaderConfirmation(brokers(), session.trustsBucket());
        if (gap.position() == Position.ON_DISK || leader.isLost(gap, !isPaused(gap))) {
            return true;
        }
        if (givenUp.hasRow()) {
            throw LeaderConfirmation.stillServed(gap);
        }
        return false;
    }

    private boolean isPaused(Gap gap) {
        return !checker.isInUse() || !checker.topics().quarantinesOf(keyOf(gap)).isEmpty();
    }

    private PartitionKey keyOf(Gap gap) {
        return KafkaMapping.key(checker.clusterId(), gap.partition());
    }

    private Brokers brokers() {
        return Objects.requireNonNull(session.brokers());
    }
}

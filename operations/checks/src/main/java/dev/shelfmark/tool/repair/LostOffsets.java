package dev.shelfmark.tool.repair;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.finding.CheckSummary.Unexamined;
import dev.shelfmark.tool.check.finding.CheckedPartition;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.rules.GapRules;
import dev.shelfmark.tool.check.run.BucketIndex;
import dev.shelfmark.tool.check.run.CheckScope;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.repair.RepairPolicy.Permission;
import dev.shelfmark.tool.support.cluster.Coverage;
import dev.shelfmark.tool.support.cluster.Coverage.Position;
import dev.shelfmark.tool.support.groups.GroupGuard;
import dev.shelfmark.tool.support.groups.Loss;
import dev.shelfmark.tool.support.groups.SkipOption;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Finds the offsets that {@code --retire} and {@code --accept-data-loss} give up, and takes the consumer groups past
 * them before consumers can notice.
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

    /** The losses in partitions that are in use, in those that only the repair will lock, and in paused ones. */
    private final List<Loss> inUse = new ArrayList<>();

    private final List<Loss> toBeLocked = new ArrayList<>();
    private final List<Loss> paused = new ArrayList<>();

    /** The losses that every group has passed, unless the operator has accepted it. */
    private final List<Loss> passed = new ArrayList<>();

    /** The transaction markers directly before losses. A group that stands there has reached the loss. */
    private final List<Loss> markers = new ArrayList<>();

    private final Set<Object> examinedRows = new HashSet<>();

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
            Map<Boolean, List<Coverage.Gap>> byPause = find(scope).stream()
                    .filter(this::isConfirmed)
                    .map(GivenUp::gap)
                    .collect(Collectors.partitioningBy(this::isPaused));
            byPause.forEach((isPaused, gaps) -> {
                List<Loss> unpaused = scope.mode() == CatalogueMode.IN_USE ? inUse : toBeLocked;
                (isPaused ? paused : unpaused).addAll(lossesOf(gaps));
                if (!isPaused) {
                    markers.addAll(lossesOf(markersBefore(gaps)));
                }
            });
        }
    }

    /** Says what would be given up, lists the groups, and fails if one would skip intact records. */
    void preview() {
        List<Loss> readable = new ArrayList<>(inUse);
        readable.addAll(toBeLocked);
        readable.forEach(loss -> print("would give up ", loss));
        paused.forEach(loss -> print("would give up ", loss));
        if (guard != null) {
            guard.requireNoSkips(withMarkers(readable));
            guard.requireNoSkipsWhilePaused(paused);
        }
        if (!readable.isEmpty() || !paused.isEmpty()) {
            session.progress().next("add --yes to move the stopped groups, and to give up these offsets");
        }
    }

    /**
     * Fails if a group would skip intact records. Where the leader has confirmed the loss, the stopped groups are moved
     * even then, so that their applications need not wait for a group that is further back.
     */
    void beforeRepair() {
        if (guard != null) {
            guard.requireNoSkipsWhilePaused(paused);
            guard.requireNoSkips(withMarkers(toBeLocked));
            pass(guard, inUse);
        }
    }

    /** Takes the groups past the gaps that remain in locked or paused partitions, whose rows have been repaired. */
    void beforeResuming(CheckScope scope) {
        if (guard != null) {
            pass(guard, lossesOf(find(scope).stream().map(GivenUp::gap).toList()));
        }
    }

    private void pass(GroupGuard groups, List<Loss> losses) {
        groups.moveStoppedGroups(withMarkers(losses));
        groups.requirePassed(withMarkers(losses));
        passed.addAll(losses);
    }

    /** Says what was given up, looks at the groups again, and returns whether all are still past the losses. */
    boolean afterRepair() {
        passed.forEach(loss -> print("gave up ", loss));
        if (guard == null || passed.isEmpty()) {
            return true;
        }
        boolean havePassed = guard.lookAgain(passed);
        if (havePassed) {
            session.progress().next("start the groups that you have stopped");
        }
        return havePassed;
    }

    /** Whether a change must be left to another run, because its segment went missing after {@link #examine}. */
    boolean isUnexamined(Finding finding, CatalogueMode mode) {
        return mode == CatalogueMode.IN_USE
                && finding.cause() == FindingCause.ROW_WITHOUT_OBJECT
                && !examinedRows.contains(finding.identity());
    }

    private void print(String verb, Loss loss) {
        if (loss.start() < loss.end()) {
            session.print(verb + loss);
        }
    }

    /**
     * Offsets that no segment will hold after the repair.
     *
     * @param hasRow whether the gap only arises because a row is retired
     */
    private record GivenUp(Coverage.Gap gap, boolean hasRow) {}

    private List<GivenUp> find(CheckScope scope) {
        if (policy.retirableTopics().isEmpty() && !policy.permits(Permission.ACCEPT_DATA_LOSS)) {
            return List.of();
        }
        List<GivenUp> gaps = new ArrayList<>();
        checker.checkEach(scope, partition -> {
            List<Finding> findings = partition.findings();
            List<Finding> retired = findings.stream()
                    .filter(finding -> finding.cause() == FindingCause.ROW_WITHOUT_OBJECT && policy.retires(finding))
                    .toList();
            retired.forEach(finding -> examinedRows.add(finding.identity()));
            if (!retired.isEmpty() && scope.mode() == CatalogueMode.IN_USE) {
                requireLeader(partition, retired.get(0));
            }
            RangeSet<Long> ofRetired = offsets(retired, all -> true);
            boolean hasLeader =
                    partition.omissions().stream().noneMatch(omission -> omission.what() == Unexamined.PARTITIONS);
            for (Finding gap : hasLeader ? givenUp(findings, ofRetired) : List.<Finding>of()) {
                gaps.add(new GivenUp(gapOf(gap), ofRetired.intersects(GapRules.offsetsOf(gap))));
            }
        });
        return guard == null ? List.of() : gaps;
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
                .filter(finding -> finding.cause() == FindingCause.GAP || finding.cause() == FindingCause.ONLY_LOCAL)
                .filter(gap -> policy.permits(Permission.ACCEPT_DATA_LOSS)
                        || ofRetired.intersects(GapRules.offsetsOf(gap))
                        || (policy.isRetirable(gap.place()) && isListed))
                .filter(gap -> !kept.intersects(GapRules.offsetsOf(gap)))
                .toList();
    }

    private static RangeSet<Long> offsets(List<Finding> findings, Predicate<Finding> wanted) {
        return TreeRangeSet.create(
                findings.stream().filter(wanted).map(GapRules::offsetsOf).toList());
    }

    private static Coverage.Gap gapOf(Finding finding) {
        PartitionKey key = finding.place().key();
        Range<Long> range = GapRules.offsetsOf(finding);
        return new Coverage.Gap(
                new TopicIdPartition(
                        KafkaMapping.uuid(key.topicId()),
                        key.partition(),
                        finding.place().topic()),
                range.lowerEndpoint(),
                range.upperEndpoint(),
                finding.cause() == FindingCause.ONLY_LOCAL ? Position.LOCAL : Position.BETWEEN_SEGMENTS);
    }

    private List<Loss> lossesOf(List<Coverage.Gap> gaps) {
        return gaps.isEmpty() ? List.of() : Coverage.losses(gaps, brokers());
    }

    /** A leader may serve a gap that has no row, for example in a topic that was once compacted. Groups get past it. */
    private boolean isConfirmed(GivenUp givenUp) {
        Coverage.Gap gap = givenUp.gap();
        if (gap.position() == Position.LOCAL || leaders().isLost(gap, !isPaused(gap))) {
            return true;
        }
        if (givenUp.hasRow()) {
            throw LeaderConfirmation.stillServed(gap);
        }
        return false;
    }

    private boolean isPaused(Coverage.Gap gap) {
        PartitionKey key = KafkaMapping.key(checker.clusterId(), gap.partition());
        return !checker.isInUse() || !checker.topics().quarantinesOf(key).isEmpty();
    }

    private List<Coverage.Gap> markersBefore(List<Coverage.Gap> gaps) {
        return gaps.stream()
                .filter(gap -> gap.position() != Position.LOCAL)
                .map(gap -> new Coverage.Gap(
                        gap.partition(), leaders().startOfMarkersBefore(gap), gap.start(), gap.position()))
                .filter(before -> before.start() < before.end())
                .toList();
    }

    private List<Loss> withMarkers(List<Loss> losses) {
        Stream<Loss> adjacent = markers.stream()
                .filter(before -> losses.stream()
                        .anyMatch(loss -> loss.partition().equals(before.partition()) && loss.start() == before.end()));
        return Stream.concat(losses.stream(), adjacent).toList();
    }

    private LeaderConfirmation leaders() {
        return new LeaderConfirmation(brokers(), session.trustsBucket());
    }

    private Brokers brokers() {
        return Objects.requireNonNull(session.brokers());
    }
}

package dev.shelfmark.tool.repair;

import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.CheckSummary.Unexamined;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingCause.Remedy;
import dev.shelfmark.tool.check.finding.FindingCause.Severity;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.rules.ExpiredRows;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.KnownTopic;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.cluster.StaleOffsets;
import dev.shelfmark.tool.support.console.Shell;
import dev.shelfmark.tool.support.log.EarlierLog;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The conclusions from one pass over the findings: whether tiered storage must be paused for the repair, which problems
 * remain afterwards, and whether tiered storage may then resume.
 *
 * @param reasonToRecover the first finding that can only be repaired while its partition is locked or tiered storage is
 *     paused, or null
 * @param topicsToRetire the topics with rows that will only be repaired with {@code --retire}
 * @param topicsWithEarlierLog the topics with an earlier log that the repair does not retire
 * @param topicsWithExpiredRows the ids of the topics with rows that are left to the brokers' retention
 * @param unfinished a line for each thing that the operator still has to do, although tiered storage may resume
 * @param losses the causes of data loss that remain after the repair
 * @param hasUnexpectedLoss whether a loss remains other than the gaps in the topics of {@code --retire}
 * @param notApplied how many changes could not be applied
 */
record RepairPlan(
        RepairPolicy policy,
        CheckSummary summary,
        @Nullable Finding reasonToRecover,
        List<String> topicsToRetire,
        List<String> topicsWithEarlierLog,
        Set<UUID> topicsWithExpiredRows,
        List<String> unfinished,
        List<FindingCause> losses,
        boolean hasUnexpectedLoss,
        long notApplied) {

    /** Whether the repair of a catalogue in use leaves nothing for the operator to decide. */
    boolean isResolved(ConsistencyChecker checker) {
        // Without the bucket, nothing shows that a gap cannot be filled.
        boolean areLossesExpected = checker.bucketIndex() == null ? losses.isEmpty() : !hasUnexpectedLoss;
        return notApplied == 0
                && reasonToRecover == null
                && summary.coversAllOffsets()
                && !summary.omitted(Unexamined.OBJECTS)
                && topicsToRetire.isEmpty()
                && unfinished.isEmpty()
                && (areLossesExpected || policy.acceptsDataLoss());
    }

    /** Whether finished rows remain whose segments the bucket or the brokers' log lacks, and that the operator must decide on. */
    boolean hasRowsToGiveUp() {
        return hasUnreadableRows() || hasUnacceptedEarlierLog();
    }

    boolean hasUnreadableRows() {
        return losses.stream().anyMatch(cause -> cause.remedy() == Remedy.RETIRE && cause != FindingCause.EARLIER_LOG);
    }

    /** No consumer gets stuck at an earlier log, but the brokers of a clone that began with empty disks show one too. */
    private boolean hasUnacceptedEarlierLog() {
        return losses.contains(FindingCause.EARLIER_LOG) && !policy.acceptsDataLoss();
    }

    /** Returns the two options with which a recovery goes on in spite of an earlier log, without a full stop. */
    String waysPastEarlierLog(String clusterId) {
        return "If the brokers have lost their disks, or an unclean election has abandoned these records, add"
                + " --accept-data-loss " + clusterId
                + ", which keeps the earlier log. Read the plan before you add --yes,"
                + " because that option also gives up every gap of every selected topic, and a gap at the start of a"
                + " log costs the earlier log's segments that end within that gap. If you do not need the earlier log,"
                + " add --retire "
                + Shell.quote(String.join(",", topicsWithEarlierLog)) + " --include EARLIER_LOG instead. That gives up"
                + " the whole earlier log of each selected partition of all topics in --retire, together with their"
                + " lost segments and gaps (" + EarlierLog.GUIDE + ")";
    }

    /** Explains why tiered storage must remain paused after the repair, or returns empty if it may resume. */
    Optional<String> reasonToStayPaused(ConsistencyChecker checker) {
        String omissions = String.join("; ", summary.warnings());
        if (hasUnacceptedEarlierLog()) {
            return Optional.of("the catalogue has an earlier log, whose records the brokers' logs lack. First "
                    + ClusterIdentity.CHECK_FIRST + ". " + waysPastEarlierLog(checker.clusterId()));
        }
        if (hasUnreadableRows()) {
            return Optional.of(
                    "consumers would get stuck at segments that they cannot read. First " + ClusterIdentity.CHECK_FIRST
                            + ". Then restore the missing objects or disks. To give up their records instead, add --retire "
                            + Shell.quote(topicsToRetire.isEmpty() ? "TOPIC" : String.join(",", topicsToRetire)));
        }
        if (summary.omitted(Unexamined.PARTITIONS)) {
            return Optional.of(omissions);
        }

        List<KnownTopic> topics = topicsWithExpiredRows.stream()
                .map(id -> checker.topics().topic(id, Optional::empty))
                .toList();
        Optional<String> unprotected = ExpiredRows.reasonToStayPaused(topics, checker::readStatus);
        if (unprotected.isPresent()) {
            return unprotected;
        }
        // --accept-data-loss overrides the reasons below, but not those above.
        if (policy.acceptsDataLoss()) {
            return Optional.empty();
        }
        String howToAccept =
                ". To accept the permanent loss of the missing records, add --accept-data-loss " + checker.clusterId();
        // An incomplete listing only matters if records are missing, because it may have overlooked their objects.
        if (summary.omitted(Unexamined.COVERAGE) || (summary.omitted(Unexamined.OBJECTS) && !losses.isEmpty())) {
            return Optional.of(omissions + howToAccept);
        }
        if (!losses.isEmpty()) {
            return Optional.of("records cannot be read: 'shelfmark check' shows "
                    + losses.stream().map(FindingCause::kind).distinct().toList()
                    + ". Make sure that --bucket is the bucket that the brokers use, rather than a copy" + howToAccept);
        }
        if (notApplied > 0) {
            return Optional.of("not all changes were applied; run this again" + howToAccept);
        }
        return Optional.empty();
    }

    /** Collects a plan without keeping the findings, of which there may be millions. */
    static final class Builder {

        private final RepairPolicy policy;
        private final Set<String> topicsToRetire = new TreeSet<>();
        private final Set<String> topicsWithEarlierLog = new TreeSet<>();
        private final Set<UUID> topicsWithExpiredRows = new HashSet<>();
        private final Set<String> unfinished = new TreeSet<>();
        private final Set<FindingCause> losses = EnumSet.noneOf(FindingCause.class);
        private @Nullable Finding reasonToRecover;
        private boolean hasUnexpectedLoss;
        private long notApplied;

        Builder(RepairPolicy policy) {
            this.policy = policy;
        }

        /** Adds the findings of one partition. */
        void add(List<Finding> findings) {
            if (reasonToRecover == null) {
                reasonToRecover = findings.stream()
                        .filter(policy::needsRecovery)
                        .findFirst()
                        .orElse(null);
            }
            if (findings.stream()
                    .anyMatch(finding -> finding.cause() == FindingCause.UNREADABLE_ROW && policy.rewrites(finding))) {
                // Gaps are expected until the unreadable rows are rewritten, but missing segments may betray a copy.
                findings.stream().filter(policy::keeps).forEach(this::addRemaining);
                return;
            }
            findings.stream()
                    .filter(finding -> !policy.retires(finding) && !policy.rewrites(finding))
                    .forEach(this::addRemaining);
        }

        private void addRemaining(Finding finding) {
            String topic = finding.place().topic();
            if (finding.cause() == FindingCause.TIERING_OFF || finding.cause() == FindingCause.DELETING_WITH_OFFSETS) {
                unfinished.add(StaleOffsets.leaveTieringOff(topic));
            } else if (finding.cause() == FindingCause.EXPIRED_ROW) {
                topicsWithExpiredRows.add(finding.place().key().topicId());
            } else if (finding.cause() == FindingCause.EARLIER_LOG) {
                topicsWithEarlierLog.add(topic);
                unfinished.add("the segments of the earlier log of " + topic + " stay only until the new log's start"
                        + " has passed them. Bring that log's records back if you need them ("
                        + EarlierLog.GUIDE + "), and only then give it up with 'shelfmark repair --retire "
                        + Shell.quote(topic) + " --include EARLIER_LOG'");
            } else if (policy.needsRetireOption(finding)) {
                topicsToRetire.add(topic);
            } else if (finding.cause() == FindingCause.ROW_WITHOUT_OBJECT) {
                unfinished.add(
                        "some lost segments of " + topic + " are more recent than --age, and the leader may still"
                                + " have their records on disk. Save those first"
                                + " (docs/guides/repair.md#save-records-that-only-the-brokers-have), and then run 'shelfmark"
                                + " repair " + retireAtOnce(topic) + "'");
            } else if (finding.cause() == FindingCause.DELETED_TOPIC && policy.isRetirable(finding.place())) {
                unfinished.add(
                        "some rows of " + topic + " can only be retired once they are older than --age. If no broker"
                                + " is still deleting them, run 'shelfmark repair " + retireAtOnce(topic) + "'");
            } else if (finding.isDamagedDuplicate()
                    || (finding.cause().remedy() == Remedy.REWRITE && !policy.mayRewrite())) {
                unfinished.add("lookups in " + topic + " may fail until you follow the advice for " + finding.kind());
            }
            if (finding.cause().severity() == Severity.LOSS) {
                losses.add(finding.cause());
                hasUnexpectedLoss |= finding.kind() != FindingType.GAP || !policy.isRetirable(finding.place());
            }
        }

        /** Selects the topic, because a short {@code --age} would take other topics' uploads for abandoned. */
        private static String retireAtOnce(String topic) {
            return "--topic " + Shell.quote(topic) + " --retire " + Shell.quote(topic) + " --age 0s";
        }

        void addNotApplied(int changes) {
            notApplied += changes;
        }

        /** Adds a loss that a separate check has found. */
        void addLoss(FindingCause cause) {
            losses.add(cause);
            hasUnexpectedLoss = true;
        }

        RepairPlan build(CheckSummary summary) {
            return new RepairPlan(
                    policy,
                    summary,
                    reasonToRecover,
                    List.copyOf(topicsToRetire),
                    List.copyOf(topicsWithEarlierLog),
                    Set.copyOf(topicsWithExpiredRows),
                    List.copyOf(unfinished),
                    List.copyOf(losses),
                    hasUnexpectedLoss,
                    notApplied);
        }
    }
}

package dev.shelfmark.tool.repair;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.FindingsTable;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.Outcome;
import dev.shelfmark.tool.check.run.BucketIndex;
import dev.shelfmark.tool.check.run.CheckScope;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.cluster.StaleOffsets;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Shell;
import dev.shelfmark.tool.support.log.EarlierLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks partitions, repairs the findings that the {@link RepairPolicy} selects, and prints every finding with its
 * outcome. A preview does the same without writing anything.
 *
 * <p>One run may cover several sets of partitions, each given as a {@link CheckScope}, and prints them all in a single
 * table. For example, {@link PartitionRepair} calls {@link #run(CheckScope)} for each batch of locked partitions, again
 * for the rest of the cluster, and then calls {@link #complete}. If a run that applies repairs is closed before it is
 * complete, it reports how far it got instead of the totals.
 */
final class RepairRun implements AutoCloseable {

    /** How many partitions are repaired in parallel while the next one is being checked. */
    private static final int WRITERS = 4;

    /** To limit memory use, a partition with more findings than this is repaired before the next one is checked. */
    private static final int MAX_QUEUED_FINDINGS = 10_000;

    private final CheckSession session;
    private final ConsistencyChecker checker;
    private final RepairPolicy policy;
    private final FindingsTable table;

    /** Null in a preview. */
    private final @Nullable RepairExecutor executor;

    /** Null in a preview. */
    private final @Nullable LostOffsets lostOffsets;

    private final List<CheckSummary> summaries = new ArrayList<>();
    private final Set<String> topicsToRetire = new TreeSet<>();
    private final List<String> earlierLogsGivenUp = new ArrayList<>();
    private long repaired;
    private long notApplied;
    private boolean isComplete;

    private RepairRun(
            CheckSession session,
            ConsistencyChecker checker,
            RepairPolicy policy,
            @Nullable RepairExecutor executor,
            @Nullable LostOffsets lostOffsets) {
        this.session = session;
        this.checker = checker;
        this.policy = policy;
        this.executor = executor;
        this.lostOffsets = lostOffsets;
        this.table = session.newTable(checker.advice());
    }

    /** Returns a run that prints what it would do. */
    static RepairRun previewing(CheckSession session, ConsistencyChecker checker, RepairPolicy policy) {
        return new RepairRun(session, checker, policy, null, null);
    }

    /** Returns a run that repairs what the policy selects. */
    static RepairRun applying(
            CheckSession session,
            ConsistencyChecker checker,
            RepairPolicy policy,
            RepairExecutor executor,
            LostOffsets lostOffsets) {
        return new RepairRun(session, checker, policy, executor, lostOffsets);
    }

    /** Runs over a single scope, then completes and closes this run. */
    RepairPlan runOnce(CheckScope scope) {
        try {
            RepairPlan plan = run(scope);
            complete();
            return plan;
        } finally {
            close();
        }
    }

    /**
     * Checks and repairs the partitions in a scope, and returns the conclusions from their findings. With
     * {@code --rewrite}, damaged rows are removed first, so that the main pass finds them missing and rebuilds them.
     */
    RepairPlan run(CheckScope scope) {
        if (executor == null) {
            return checkAndRepair(scope, policy, selected -> Set.of(), Outcome.WOULD_REPAIR);
        }
        if (scope.mode() == CatalogueMode.PAUSED && policy.mayRewrite()) {
            long unreadablePartitions = removeDamagedRows(scope, executor);
            if (unreadablePartitions > 0) {
                // Go round again, because the store only now accepts changes to the other rows of these partitions.
                removeDamagedRows(scope, executor);
            }
            repaired += unreadablePartitions;
        }
        // This pass rebuilds the removed rows from their objects. Rows that are still damaged are only reported.
        return checkAndRepair(scope, policy.withoutRewriting(), executor::apply, Outcome.REPAIRED);
    }

    /**
     * Removes the rows that are to be rewritten. In each partition, this discards the unreadable rows if there are any,
     * and otherwise retires the rows that contradict their objects.
     *
     * @return the number of partitions that had unreadable rows
     */
    private long removeDamagedRows(CheckScope scope, RepairExecutor writer) {
        AtomicLong unreadablePartitions = new AtomicLong();
        checker.checkPartitions(scope, findings -> {
            Optional<Finding> unreadable = findings.stream()
                    .filter(finding -> finding.action() instanceof Finding.DiscardUnreadable)
                    .findFirst();
            if (unreadable.isPresent()) {
                // A single action discards all of the partition's unreadable rows.
                writer.apply(List.of(unreadable.get()));
                unreadablePartitions.incrementAndGet();
            } else if (findings.stream().anyMatch(policy::rewrites)) {
                writer.apply(findings.stream()
                        .filter(finding -> policy.rewrites(finding) || finding.action() instanceof Finding.PutSummary)
                        .toList());
            }
        });
        checker.reloadTopics();
        return unreadablePartitions.get();
    }

    /**
     * Checks the partitions, passes the findings that are to be repaired to {@code writer}, and prints all findings.
     *
     * @param writer repairs the selected findings of one partition, and returns those that could not be applied
     * @param success the outcome to show for the findings that were applied
     */
    private RepairPlan checkAndRepair(
            CheckScope scope, RepairPolicy permitted, Function<List<Finding>, Set<Finding>> writer, Outcome success) {
        RepairPlan.Builder builder = new RepairPlan.Builder(permitted);
        CheckSummary summary;
        try (Workers writers = new Workers(WRITERS, WRITERS, session.context().stopped())) {
            summary = checker.checkPartitions(scope, findings -> {
                builder.add(findings);
                // This partition was quarantined after the repair was planned, so it is not locked and must be left
                // alone.
                List<Finding> selected = Finding.hasQuarantine(findings)
                        ? List.of()
                        : permitted.select(findings, scope.mode()).stream()
                                .filter(finding ->
                                        lostOffsets == null || !lostOffsets.isUnexamined(finding, scope.mode()))
                                .toList();
                writers.start(() -> writer.apply(selected), failed -> {
                    keepAccountOf(selected.stream()
                            .filter(finding -> !failed.contains(finding))
                            .toList());
                    builder.addNotApplied(failed.size());
                    table.add(withoutGroupCommands(findings), outcomes(Set.copyOf(selected), failed, success));
                });
                if (findings.size() > MAX_QUEUED_FINDINGS) {
                    writers.finish();
                }
            });
            writers.finish();
        }
        RepairPlan plan = builder.build(summary);
        summaries.add(summary);
        notApplied += plan.notApplied();
        topicsToRetire.addAll(plan.topicsToRetire());
        return plan;
    }

    /** Notes what was applied in one partition, so that the last lines report that rather than what was planned. */
    private void keepAccountOf(List<Finding> applied) {
        List<SegmentRecord> earlierLog = applied.stream()
                .filter(finding -> finding.cause() == FindingCause.EARLIER_LOG)
                .map(finding -> ((Finding.PutRow) Objects.requireNonNull(finding.action())).after())
                .toList();
        if (!earlierLog.isEmpty()) {
            Finding.Place place = applied.get(0).place();
            earlierLogsGivenUp.add("the earlier log of " + place.topic() + "-" + place.partition() + " ("
                    + EarlierLog.describeSize(earlierLog) + ")");
        }
        repaired += applied.size() - earlierLog.size();
        if (lostOffsets != null) {
            lostOffsets.noteApplied(applied);
        }
    }

    private Function<Finding, Outcome> outcomes(Set<Finding> selected, Set<Finding> failed, Outcome success) {
        return finding -> {
            if (failed.contains(finding)) {
                return Outcome.NOT_APPLIED;
            }
            if (lostOffsets != null && lostOffsets.givesUp(finding)) {
                return Outcome.GIVEN_UP;
            }
            if (finding.cause() == FindingCause.EARLIER_LOG && selected.contains(finding)) {
                return executor == null ? Outcome.WOULD_GIVE_UP : Outcome.GIVEN_UP;
            }
            return selected.contains(finding) ? success : outcomeOfUnrepaired(finding);
        };
    }

    /** The table would advise moving the groups by hand, which {@link LostOffsets} does for this command. */
    private static List<Finding> withoutGroupCommands(List<Finding> findings) {
        return findings.stream()
                .map(finding -> finding.action() instanceof Finding.MoveConsumers ? finding.withAction(null) : finding)
                .toList();
    }

    private Outcome outcomeOfUnrepaired(Finding finding) {
        return policy.needsRetireOption(finding) ? Outcome.NEEDS_RETIRE : Outcome.LEFT;
    }

    /** Prints the findings of a partition that we are not going to repair. */
    void showUnrepaired(List<Finding> findings) {
        table.add(withoutGroupCommands(findings), this::outcomeOfUnrepaired);
        findings.stream()
                .filter(policy::needsRetireOption)
                .forEach(finding -> topicsToRetire.add(finding.place().topic()));
    }

    /** Checks a scope without repairing it, and prints its findings along with hints on how to repair them. */
    void showUnrepaired(CheckScope scope) {
        table.complete(List.of(checker.checkPartitions(scope, this::showUnrepaired)));
        printHints();
        adviseRetirement();
    }

    /** Prints what has become of a partition's quarantines, if it had any. */
    void showQuarantines(Finding.Place place, List<Quarantine> quarantines, Outcome outcome) {
        if (!quarantines.isEmpty()) {
            table.add(List.of(Finding.ofQuarantines(place, quarantines)), finding -> outcome);
        }
    }

    /** Marks the run as complete, so that {@link #close} prints the totals. */
    void complete() {
        table.complete(summaries);
        isComplete = true;
    }

    @Override
    public void close() {
        table.close();
        if (isComplete) {
            printHints();
            session.print(totals());
            adviseRetirement();
        } else if (executor != null && executor.changes() > 0) {
            session.print("stopped after " + Formats.count(executor.changes(), "change")
                    + ". These changes are kept, and you can run the same command again to continue");
        }
        earlierLogsGivenUp.forEach(log -> session.print((executor == null ? "would give up " : "gave up ") + log));
    }

    private void printHints() {
        BucketIndex index = checker.bucketIndex();
        if (index != null && table.counts().containsKey(FindingCause.MISSING_ROW)) {
            index.bucket()
                    .customMetadataWarning()
                    .ifPresent(warning -> session.progress().warning(warning));
        }
        if (executor == null && table.counts().containsKey(FindingCause.MISSING_ROW)) {
            session.print("before you add rows, " + ClusterIdentity.CHECK_FIRST);
        }
        if (table.counts().keySet().stream().anyMatch(FindingCause::withdrawsOffsets)) {
            session.progress().warning("a topic's tiering is off. " + StaleOffsets.KEEP_LOCAL_RECORDS);
        }
    }

    private void adviseRetirement() {
        if (!topicsToRetire.isEmpty()) {
            String rescue = table.counts().containsKey(FindingCause.DELETED_TOPIC)
                    ? "if a topic was lost rather than deleted, first save its records with 'shelfmark restore topic'; "
                    : "";
            session.print(rescue + "before you give up the segments that are marked 'needs --retire', "
                    + ClusterIdentity.CHECK_FIRST + ". Then add --retire "
                    + Shell.quote(String.join(",", topicsToRetire)));
        }
    }

    private String totals() {
        if (executor == null) {
            return "would repair " + Formats.count(repaired) + "; nothing is changed without --yes";
        }
        String failed = "; " + Formats.count(notApplied) + " had changed in the meantime, or exceed the store's limits";
        return "repaired " + Formats.count(repaired) + (notApplied > 0 ? failed : "");
    }
}

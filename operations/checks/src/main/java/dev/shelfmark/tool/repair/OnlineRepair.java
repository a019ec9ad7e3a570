package dev.shelfmark.tool.repair;

import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.run.CheckScope;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.support.failure.ExitCode;
import java.util.List;

/** Repairs a catalogue that has lost nothing, while brokers keep using it. */
final class OnlineRepair implements Repair {

    private final CheckSession session;
    private final ConsistencyChecker checker;
    private final RepairPolicy policy;
    private final LostOffsets lostOffsets;

    OnlineRepair(CheckSession session, ConsistencyChecker checker, RepairPolicy policy, LostOffsets lostOffsets) {
        this.session = session;
        this.checker = checker;
        this.policy = policy;
        this.lostOffsets = lostOffsets;
    }

    @Override
    public List<CheckScope> scopes() {
        return List.of(CheckScope.all(CatalogueMode.IN_USE));
    }

    @Override
    public ExitCode preview() {
        RepairPlan plan = RepairRun.previewing(session, checker, policy).runOnce(CheckScope.all(CatalogueMode.IN_USE));
        new SummaryRemoval(session, checker).preview();
        return exitCode(plan);
    }

    @Override
    public ExitCode apply() {
        RepairExecutor executor = new RepairExecutor(session.store().store(), checker::requireReady);
        RepairPlan plan = RepairRun.applying(session, checker, policy, executor, lostOffsets)
                .runOnce(CheckScope.all(CatalogueMode.IN_USE));
        new SummaryRemoval(session, checker).apply();
        return exitCode(plan);
    }

    private ExitCode exitCode(RepairPlan plan) {
        plan.unfinished().forEach(session::print);
        return plan.isResolved(checker) ? ExitCode.OK : ExitCode.REFUSED;
    }
}

package dev.shelfmark.tool.repair;

import dev.shelfmark.tool.check.CatalogueMode;
import dev.shelfmark.tool.check.CheckScope;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.ConsistencyChecker;
import dev.shelfmark.tool.support.failure.ExitCode;

/** Repairs a catalogue that has lost nothing, while brokers keep using it. */
record OnlineRepair(CheckSession session, ConsistencyChecker checker, RepairPolicy policy) implements Repair {

    @Override
    public ExitCode preview() {
        return exitCode(RepairPass.previewing(session, checker, policy).runOnce(CheckScope.all(CatalogueMode.IN_USE)));
    }

    @Override
    public ExitCode apply() {
        RepairExecutor executor = new RepairExecutor(session.store().store(), checker::requireReady);
        return exitCode(
                RepairPass.applying(session, checker, policy, executor).runOnce(CheckScope.all(CatalogueMode.IN_USE)));
    }

    private static ExitCode exitCode(RepairPlan plan) {
        return plan.isResolved() ? ExitCode.OK : ExitCode.REFUSED;
    }
}

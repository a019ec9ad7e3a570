package dev.shelfmark.tool;

import dev.shelfmark.tool.check.CheckCommand;
import dev.shelfmark.tool.clean.CleanCommand;
import dev.shelfmark.tool.dump.DumpCommand;
import dev.shelfmark.tool.explain.ExplainCommand;
import dev.shelfmark.tool.inspect.HistoryCommand;
import dev.shelfmark.tool.inspect.SegmentsCommand;
import dev.shelfmark.tool.inspect.TopicsCommand;
import dev.shelfmark.tool.monitor.MonitorCommand;
import dev.shelfmark.tool.repair.RepairCommand;
import dev.shelfmark.tool.replicas.ReplicasCommand;
import dev.shelfmark.tool.report.ReportCommand;
import java.util.List;

/** The commands of this module. */
public final class CheckCommands implements Commands {

    @Override
    public List<Class<?>> list() {
        return List.of(
                ExplainCommand.class,
                HistoryCommand.class,
                SegmentsCommand.class,
                TopicsCommand.class,
                DumpCommand.class,
                ReportCommand.class,
                CheckCommand.class,
                MonitorCommand.class,
                CleanCommand.class,
                ReplicasCommand.class,
                RepairCommand.class);
    }
}

package dev.shelfmark.tool;

import dev.shelfmark.tool.audit.ExplainCommand;
import dev.shelfmark.tool.audit.HistoryCommand;
import dev.shelfmark.tool.audit.SegmentsCommand;
import dev.shelfmark.tool.audit.TopicsCommand;
import dev.shelfmark.tool.audit.dump.DumpCommand;
import dev.shelfmark.tool.audit.report.ReportCommand;
import dev.shelfmark.tool.check.CheckCommand;
import dev.shelfmark.tool.monitor.MonitorCommand;
import dev.shelfmark.tool.repair.CleanCommand;
import dev.shelfmark.tool.repair.RepairCommand;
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
                RepairCommand.class);
    }
}

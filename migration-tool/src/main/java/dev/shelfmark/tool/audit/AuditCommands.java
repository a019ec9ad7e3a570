package dev.shelfmark.tool.audit;

import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Durations;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import picocli.CommandLine;

/** The audit's commands. */
public final class AuditCommands {

    private AuditCommands() {}

    public static List<Object> of(ToolContext context) {
        return List.of(
                new TopicsCommand(context),
                new PartitionsCommand(context),
                new SegmentsCommand(context),
                new HistoryCommand(context),
                new LookupCommand(context),
                new CheckCommand(context),
                new OrphansCommand(context),
                new ReportCommand(context));
    }

    /** Registers the converters for durations and points in time. */
    public static void registerConverters(CommandLine commandLine, Clock clock) {
        commandLine
                .registerConverter(Duration.class, new Durations.AgeConverter())
                .registerConverter(Instant.class, new Durations.MomentConverter(clock));
    }
}

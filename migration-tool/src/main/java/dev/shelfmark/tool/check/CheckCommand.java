package dev.shelfmark.tool.check;

import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.check.data.DataCheck;
import dev.shelfmark.tool.check.data.ReadDataOptions;
import dev.shelfmark.tool.storage.reader.PluginOptions;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.ExitCode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark check}: finds what is wrong, and changes nothing. */
@Command(
        name = "check",
        description = {
            "Finds what is wrong with the catalogue. It compares the rows with the brokers' logs and with the"
                    + " bucket's objects, if these are named. For each finding it prints the severity and the remedy."
                    + " Run a remedy with the same brokers and bucket."
                    + " docs/reference/findings.md explains each kind.",
            "Without a store it checks __remote_log_metadata instead, and needs neither a database nor the plugin.",
            "Changes nothing. Needs Describe on every topic, and with a store an auditor's privileges. The exit code is 1 if"
                    + " it finds something, or cannot examine something."
        },
        footer = {
            "",
            "Example: everything, then quickly without listing the bucket",
            "  shelfmark check",
            "  shelfmark check --bucket none"
        })
public final class CheckCommand extends ToolCommand {

    @Mixin
    private final SessionOptions options = new SessionOptions();

    @Mixin
    private final ReadDataOptions readData = new ReadDataOptions();

    @Mixin
    private final PluginOptions plugin = new PluginOptions();

    @Option(
            names = "--only",
            paramLabel = "KIND",
            split = ",",
            description =
                    "Show only what could not be examined, and findings of these kinds: ${COMPLETION-CANDIDATES}.")
    private Set<FindingType> only = EnumSet.noneOf(FindingType.class);

    @Option(
            names = "--metrics",
            paramLabel = "FILE",
            description =
                    "Also write how many findings of each kind there are, and since when, to FILE for node exporter's"
                            + " textfile collector. The name must end in .prom. FILE is replaced only by a check that ran to its end.")
    private @Nullable Path metricsFile;

    @Override
    protected void run() {
        options.validate();
        Optional<CheckMetrics> metrics = Optional.ofNullable(metricsFile).map(CheckMetrics::new);
        useMetadataTopicIfNoStore(options.brokers);
        try (CheckSession session = new CheckSession(options, target(), context(), out(), progress());
                DataCheck data = readData.start(plugin, context(), progress())) {
            List<ConsistencyChecker> checkers = session.openClusters();
            List<CheckSummary> summaries = new ArrayList<>();
            FindingsTable table = session.newTable();
            try (table) {
                for (ConsistencyChecker checker : checkers) {
                    summaries.add(check(session, checker, data, findings -> show(findings, table, metrics)));
                }
                table.complete(summaries);
            }
            metrics.ifPresent(file -> file.write(context().now()));
            if (data != null) {
                err().println(data.summary());
            }
            printNotes(checkers);
            printVerdict(table, summaries);
        }
    }

    private static CheckSummary check(
            CheckSession session, ConsistencyChecker checker, @Nullable DataCheck data, Consumer<List<Finding>> found) {
        boolean rowsAreCurrent = !checker.isCopyOfMetadataTopic();
        if (rowsAreCurrent) {
            session.requireRightBucket(checker, modeOf(checker.state()));
        }
        CheckSummary summary = checker.check(found);
        if (rowsAreCurrent && data != null) {
            DataFindings.check(data, checker.sources(), found);
        }
        found.accept(summary.omissionsAsFindings(checker.sources().clusterId()));
        return summary;
    }

    private static CatalogueMode modeOf(ClusterState state) {
        return state == ClusterState.RESTORING ? CatalogueMode.CLOSED : CatalogueMode.IN_USE;
    }

    private void show(List<Finding> findings, FindingsTable table, Optional<CheckMetrics> metrics) {
        if (findings.isEmpty()) {
            return;
        }
        // What was not examined may hide a finding of any kind.
        List<Finding> shown = findings.stream()
                .filter(finding ->
                        only.isEmpty() || only.contains(finding.kind()) || finding.kind() == FindingType.NOT_EXAMINED)
                .toList();
        table.add(shown, finding -> Outcome.FOUND);
        metrics.ifPresent(file -> shown.forEach(file::add));
    }

    /** Names what is off or was left out by the operator's choice, so that "no findings" promises no more than it can. */
    private void printNotes(List<ConsistencyChecker> checkers) {
        for (ConsistencyChecker checker : checkers) {
            checker.notes()
                    .forEach(note -> err().println("note: " + checker.sources().clusterId() + ": " + note));
        }
        if (!options.bucket.given()) {
            err().println("note: no bucket is named (--bucket), so missing and orphaned objects were not looked for");
        }
        if (options.brokers.connection().isEmpty()) {
            err().println(
                            "note: no brokers are named (--bootstrap-server), so the rows were not compared with their logs"
                                    + (options.bucket.given()
                                            ? ", and objects before a partition's first row count as expired"
                                            : ""));
        }
    }

    private void printVerdict(FindingsTable table, List<CheckSummary> summaries) {
        long partitions = summaries.stream().mapToLong(CheckSummary::partitions).sum();
        long segments = summaries.stream().mapToLong(CheckSummary::segments).sum();
        String totals = Formats.count(partitions, "partition") + ", " + Formats.count(segments, "segment");
        if (table.counts().isEmpty()) {
            err().println("no findings: " + totals);
        } else {
            err().println("checked " + totals);
            exitWith(ExitCode.REFUSED.code());
        }
    }
}

package dev.shelfmark.tool.check;

import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.check.data.DataCheck;
import dev.shelfmark.tool.check.data.ReadDataOptions;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.finding.Outcome;
import dev.shelfmark.tool.check.run.BucketIndex;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.check.snapshot.ProbeOption;
import dev.shelfmark.tool.storage.reader.PluginOptions;
import dev.shelfmark.tool.support.cli.ClusterOption;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark check}: looks for problems in the catalogue and the bucket, without changing anything. */
@Command(
        name = "check",
        description = {
            "Looks for problems by comparing the catalogue with the brokers' logs and with the"
                    + " objects in the bucket, as far as these are configured. Each finding comes with a"
                    + " severity and advice. If the advice includes a command, run it with the same brokers"
                    + " and bucket. docs/reference/findings.md explains each kind of finding.",
            "If no store is configured, the command checks __remote_log_metadata instead, so it also"
                    + " works on a cluster without Shelfmark.",
            "This command is read-only. With a store, it needs the auditor's privileges. The exit code is 1 if"
                    + " there are findings or if something could not be examined. " + Acls.ADVICE + "."
        },
        footer = {
            "",
            "Example: a quick check for urgent problems, then a full one",
            "  shelfmark check --quick",
            "  shelfmark check",
            "Without a configuration file or a database:",
            "  shelfmark check --bootstrap-server broker:9092"
        })
public final class CheckCommand extends ToolCommand {

    @Option(
            names = "--quick",
            description = "Look only for urgent problems: stalled uploads, failing deletions, quarantines, safeguards"
                    + " that are off, and gaps at either end of the tiered log. This skips the bucket and the"
                    + " middle of each partition.")
    private boolean quick;

    @Mixin
    private final SessionOptions options = new SessionOptions();

    @Mixin
    private final ProbeOption probe = new ProbeOption();

    @Mixin
    private final ReadDataOptions readData = new ReadDataOptions();

    @Mixin
    private final PluginOptions plugin = new PluginOptions();

    @Option(
            names = "--only",
            paramLabel = "KIND",
            split = ",",
            description = "Show only findings of these kinds, plus anything that could not be examined for them:"
                    + " ${COMPLETION-CANDIDATES}.")
    private Set<FindingType> only = EnumSet.noneOf(FindingType.class);

    @Override
    protected boolean onlyReads() {
        return true;
    }

    @Override
    protected void run() {
        options.validate();
        options.thresholds.probing(probe).forReadingOnly();
        if (quick) {
            limitToQuickCheck();
        }
        chooseSource();
        try (DataCheck data = readData.start(plugin, context(), progress());
                CheckSession session = new CheckSession(options, target(), context(), out(), progress())) {
            List<ConsistencyChecker> checkers = session.openClusters();
            List<CheckSummary> summaries = new ArrayList<>();
            FindingsTable table = session.newTable(checkers.get(0).advice());
            try (table) {
                for (ConsistencyChecker checker : checkers) {
                    summaries.add(check(session, checker, data, findings -> show(findings, table)));
                }
                table.complete(summaries);
            }

            if (data != null) {
                err().println(data.summary());
            }
            printNotes(checkers);
            printVerdict(table, summaries);
        }
    }

    private void chooseSource() {
        options.selection.validate();
        ClusterOption cluster = options.selection.cluster();
        Brokers brokers = chooseCluster(cluster, options.brokers);
        if (cluster.excludesBrokers()) {
            options.brokers.ignoreFile();
            options.bucket.ignoreFile();
        }
        if (!namesStore()) {
            useMetadataTopicIfNoStore(brokers);
        } else if (brokers != null && !cluster.isAll()) {
            try {
                useSourceOfTruth(cluster, brokers);
            } catch (CommandException e) {
                // What the brokers report to the store is still worth checking, and the segments show as NOT_EXAMINED.
                err().warning(String.valueOf(e.getMessage()));
            }
        }
    }

    private void limitToQuickCheck() {
        options.bucket.ignoreFile();
        if (options.bucket.given() || options.depth() == BucketIndex.Depth.EVERY_SEGMENT || readData.isAsked()) {
            throw CommandException.usage("--quick does not look at the bucket, so it cannot be combined with --bucket,"
                    + " --compare, --read-data or --verify-keys");
        }
        options.thresholds.quick = true;
        probe.offByDefault();
    }

    private CheckSummary check(
            CheckSession session, ConsistencyChecker checker, @Nullable DataCheck data, Consumer<List<Finding>> found) {
        boolean rowsAreCurrent = checker.whyOutdated().isEmpty();
        if (rowsAreCurrent && !options.trustBucket) {
            checker.dropBucketIfSuspect(modeOf(checker.topics().status().state()));
        }
        CheckSummary summary = checker.check(found);
        if (rowsAreCurrent && data != null) {
            DataFindings.check(data, session, checker, found);
        } else if (data != null) {
            found.accept(List.of(DataFindings.nothingOpened(checker.clusterId())));
        }
        found.accept(summary.omissionsAsFindings(checker.clusterId()));
        Brokers brokers = session.brokers();
        if (brokers != null && !brokers.clusterId().equals(checker.clusterId())) {
            err().note(
                            checker.clusterId()
                                    + ": did not compare the rows with the brokers' logs, because the configured brokers belong to another cluster");
        }
        return summary;
    }

    private static CatalogueMode modeOf(ClusterState state) {
        return state == ClusterState.RECOVERING ? CatalogueMode.PAUSED : CatalogueMode.IN_USE;
    }

    private void show(List<Finding> findings, FindingsTable table) {
        if (findings.isEmpty()) {
            return;
        }
        table.add(findings.stream().filter(this::isSelected).toList(), finding -> Outcome.FOUND);
    }

    /** What was not examined is shown if it could hide a finding of a selected kind, and missing objects stand for their gap. */
    private boolean isSelected(Finding finding) {
        return only.isEmpty()
                || only.contains(finding.kind())
                || (finding.cause() == FindingCause.ROW_WITHOUT_OBJECT && only.contains(FindingType.GAP))
                || (finding.cause() == FindingCause.REPLICA_NOT_EXAMINED
                        ? only.contains(FindingType.LATE_REPLICA)
                        : finding.kind() == FindingType.NOT_EXAMINED);
    }

    /**
     * Lists the safeguards and checks that the operator has turned off or not configured, so that "no findings" does
     * not give a false sense of security.
     */
    private void printNotes(List<ConsistencyChecker> checkers) {
        for (ConsistencyChecker checker : checkers) {
            checker.notes().forEach(note -> err().note(checker.clusterId() + ": " + note));
        }
        if (quick) {
            err().note(
                            "a quick check does not look for missing or orphaned objects. It can also miss gaps, leftovers and"
                                    + " damaged rows in the middle of a partition, gaps after an unclean election, wrong partition"
                                    + " summaries, and overdue purges."
                                    + " Run 'shelfmark check' without --quick for those");
        } else if (!options.bucket.given()) {
            err().note("did not look for missing or orphaned objects, because "
                    + (options.bucket.isNone() ? "the bucket is set to 'none'" : "no bucket is configured")
                    + " (--bucket)");
        }
        if (options.brokers.connection().isEmpty()) {
            err().note("did not compare the rows with the brokers' logs, because "
                    + (options.brokers.isNone() ? "the brokers are set to 'none'" : "no brokers are configured")
                    + " (--bootstrap-server)"
                    + (options.bucket.given()
                            ? ". Objects before a partition's first row are assumed to have expired"
                            : ""));
        }
    }

    private void printVerdict(FindingsTable table, List<CheckSummary> summaries) {
        long partitions = summaries.stream().mapToLong(CheckSummary::partitions).sum();
        long segments = summaries.stream().mapToLong(CheckSummary::segments).sum();
        String totals = Formats.count(partitions, "partition") + ", " + Formats.count(segments, "segment")
                + (quick ? " read by a quick check" : "");
        if (table.counts().isEmpty()) {
            err().println("no findings: " + totals);
        } else {
            err().println("checked " + totals);
            exitWith(ExitCode.REFUSED.code());
        }
    }
}

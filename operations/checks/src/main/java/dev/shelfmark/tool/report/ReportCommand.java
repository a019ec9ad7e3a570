package dev.shelfmark.tool.report;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.check.BucketComparison;
import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.run.Checkers;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.listing.CatalogueReader;
import dev.shelfmark.tool.support.listing.InspectCommand;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark report}: writes an HTML file about the catalogue. */
@Command(
        name = "report",
        description = {
            "Writes a self-contained HTML report with totals, uploads per day, the biggest topics, a"
                    + " map of each partition's offsets, and the findings and notes of 'check'.",
            "With a store, it needs the auditor's privileges. The report uses the brokers if they are configured, and"
                    + " the bucket if the configuration file names one. The exit code is 1 if something could not be examined,"
                    + " and is not affected by findings."
        },
        footer = {"", "Example:", "  shelfmark report --file tiered.html"})
public final class ReportCommand extends InspectCommand {

    @Option(
            names = "--file",
            paramLabel = "FILE",
            defaultValue = "shelfmark-report.html",
            description = "The file to write, which is replaced if it exists. The default is ${DEFAULT-VALUE}.")
    private Path file = Path.of("shelfmark-report.html");

    @Mixin
    private final CheckOptions options = new CheckOptions();

    @Override
    protected void run(CatalogueReader reader) {
        ResultFile result = new ResultFile("--file", file);
        options.forReadingOnly();
        ReportPage page = readPage(reader, brokers());
        progress().end();
        result.write(page::writeTo);
        err().println("wrote " + file + ": " + Formats.count(page.figures().partitions(), "partition") + ", "
                + Formats.count(page.findings().count(), "finding"));
    }

    private ReportPage readPage(CatalogueReader reader, @Nullable Brokers brokers) {
        Instant now = context().now();
        CatalogueListing listing = reader.listing();
        Report report = new Report(target().copy().isPresent() ? Advice.WITHOUT_CATALOGUE : Advice.WITH_CATALOGUE);
        if (mayLackRows()) {
            report.warn(
                    "The catalogue may lack rows, so the figures may be too low. Run 'shelfmark state' to see why.");
        }
        target().copy()
                .ifPresent(copy -> report.summarize(new Report.Section(
                        "Source",
                        List.of("The segments were read from " + MetadataTopic.NAME
                                + ", which is the cluster's source of truth."))));
        List<String> clusters = filter().clusters(listing);
        Checkers checkers = new Checkers(filter(), brokers, options, context(), progress());
        for (String cluster : clusters) {
            // We assume that the file's bucket belongs to the cluster of the brokers.
            boolean ownsBucket = brokers == null
                    ? clusters.size() == 1 && !isAboutAnotherCluster()
                    : brokers.clusterId().equals(cluster);
            if (!ownsBucket
                    && (brokers != null
                            || isAboutAnotherCluster()
                            || BucketOptions.inFile(spec()).isPresent())) {
                warn(
                        report,
                        "cluster " + cluster
                                + " was not compared with its brokers and its bucket. Write its report with a configuration file that names them");
                exitWith(ExitCode.REFUSED.code());
            }
            CheckSummary summary = check(() -> checkers.of(cluster, target(), listing), ownsBucket, report);
            summary.warnings().forEach(warning -> warn(report, warning));
            if (!summary.isComplete()) {
                exitWith(ExitCode.REFUSED.code());
            }
        }

        return report.readPage(reader, filter(), brokers, scope(clusters), now);
    }

    /** If the bucket cannot be listed, the report says so and does without it. */
    private CheckSummary check(Supplier<ConsistencyChecker> newChecker, boolean ownsBucket, Report report) {
        boolean isListed = false;
        try (BucketComparison bucket = ownsBucket ? BucketComparison.ofFile(spec(), context()) : null) {
            if (bucket != null) {
                ConsistencyChecker checker = newChecker.get();
                bucket.listFor(checker);
                isListed = true;
                CheckSummary summary = check(checker, report);
                if (filter().topic() != null && report.has(FindingType.MISSING_OBJECT)) {
                    bucket.doubtAboutTopic(checker).ifPresent(doubt -> warn(report, doubt));
                }
                return summary;
            }
        } catch (CommandException e) {
            if (isListed) {
                // The report already has some of the findings, which a second check would add again.
                throw e;
            }
            warn(report, BucketComparison.whyNotExamined(e));
            exitWith(ExitCode.REFUSED.code());
        }
        report.noteMissingBucket();
        return check(newChecker.get(), report);
    }

    /** The notes name what is no finding, but what an auditor still has to know, above all the given-up gaps. */
    private CheckSummary check(ConsistencyChecker checker, Report report) {
        CheckSummary summary = checker.check(findings -> findings.forEach(finding -> add(finding, report)));
        List<String> notes = checker.notes().stream()
                .map(note -> "Cluster " + checker.clusterId() + ": " + note + ".")
                .toList();
        if (!notes.isEmpty()) {
            report.summarize(new Report.Section("Notes", notes));
        }
        return summary;
    }

    private void add(Finding finding, Report report) {
        report.add(finding);
        if (finding.kind() == FindingType.NOT_EXAMINED) {
            err().warning(finding.detail());
            exitWith(ExitCode.REFUSED.code());
        }
    }

    private void warn(Report report, String reason) {
        err().warning(reason);
        report.warn("Not everything was examined: " + reason + ".");
    }

    private String scope(List<String> clusters) {
        String scope = "Cluster " + String.join(" and ", clusters);
        PartitionFilter within = new PartitionFilter(null, filter().topic(), filter().partitions());
        return within.isPartial() ? scope + ", only " + within : scope;
    }
}

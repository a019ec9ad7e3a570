package dev.shelfmark.tool.repair;

import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.bucket.Bucket;
import dev.shelfmark.tool.cli.console.Formats;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code shelfmark check}: finds what is wrong, and changes nothing. */
@Command(
        name = "check",
        description = {
            "Finds what is wrong with the catalogue: by itself, with --bootstrap-server against the brokers' logs, and"
                    + " with --bucket against the objects. Prints each cause, how bad it is, and the command that mends"
                    + " it. Work in progress is not reported. docs/repair.md explains each kind.",
            "Changes nothing. Needs an auditor's rights, and the right to describe every topic. Exit code 1 if it finds"
                    + " something."
        },
        footer = {
            "",
            "Example:",
            "  shelfmark check --config auditor.properties \\",
            "      --bootstrap-server broker:9092 --bucket s3://tiered"
        })
public final class CheckCommand extends SurveyCommand {

    @Option(
            names = "--only",
            paramLabel = "KIND",
            split = ",",
            description = "Show only findings of these kinds: ${COMPLETION-CANDIDATES}.")
    private Set<FindingType> only = EnumSet.noneOf(FindingType.class);

    @Option(
            names = "--metrics",
            paramLabel = "FILE",
            description =
                    "Also write how many findings of each kind there are, and since when, to FILE for node exporter's"
                            + " textfile collector. The name must end in .prom. FILE is replaced only by a check that ran to its end.")
    private @Nullable Path metricsFile;

    private @Nullable CheckMetrics metrics;

    @Override
    void validate() {
        metrics = metricsFile == null ? null : new CheckMetrics(metricsFile);
    }

    @Override
    boolean run(List<ConsistencyChecker> checkers, @Nullable Bucket bucket) {
        List<ConsistencyChecker.Run> runs = new ArrayList<>();
        FindingsTable table = table();
        try (table) {
            for (ConsistencyChecker checker : checkers) {
                requireRightBucket(checker, bucket, checker.state() == ClusterState.RESTORING);
                runs.add(checker.check(findings -> show(findings, table)));
            }
            table.complete(runs);
        }
        if (bucket != null && brokerOptions.connection().isEmpty()) {
            err().println("only with --bootstrap-server can it tell whether objects before the first row have expired");
        }
        if (metrics != null) {
            metrics.write(context().now());
        }
        boolean well = table.counts().isEmpty();
        long partitions = runs.stream().mapToLong(run -> run.partitions).sum();
        long segments = runs.stream().mapToLong(run -> run.segments).sum();
        err().println((well ? "no anomalies found: " : "checked ") + Formats.count(partitions, "partition") + ", "
                + Formats.count(segments, "segment"));
        return well;
    }

    private void show(List<Finding> findings, FindingsTable table) {
        List<Finding> shown = findings.stream()
                .filter(finding -> only.isEmpty() || only.contains(finding.kind()))
                .toList();
        table.add(shown, finding -> "found");
        if (metrics != null) {
            shown.forEach(metrics::add);
        }
    }
}

package dev.shelfmark.tool.repair;

import dev.shelfmark.tool.bucket.Bucket;
import dev.shelfmark.tool.cli.ResultFile;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.repair.Kind.Remedy;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code shelfmark clean}: deletes objects that no row needs, and changes no row. */
@Command(
        name = "clean",
        description = {
            "Deletes objects that have no live row and that nothing can read again. Run 'repair' first: it retires the"
                    + " rows of abandoned uploads and of deleted topics.",
            "Without --yes it writes a plan and shows it. With --yes it judges everything again, and deletes only what"
                    + " is in the plan and has not changed. It refuses unless every cluster of the catalogue is ready,"
                    + " and if the catalogue lacks segments that the bucket has.",
            "Needs --bootstrap-server, --bucket, an auditor's rights, and the right to delete objects."
        },
        footer = {
            "",
            "Example: plan, then delete",
            "  shelfmark clean --config auditor.properties --plan plan.jsonl \\",
            "      --bootstrap-server broker:9092 --bucket s3://tiered",
            "  shelfmark clean --config auditor.properties --plan plan.jsonl \\",
            "      --bootstrap-server broker:9092 --bucket s3://tiered --yes"
        })
public final class CleanCommand extends SurveyCommand {

    @Option(
            names = "--plan",
            paramLabel = "FILE",
            defaultValue = "shelfmark-clean.jsonl",
            description =
                    "The plan: a line of JSON for each segment. Remove a line to keep its objects. The default is ${DEFAULT-VALUE}.")
    private Path planFile = Path.of("shelfmark-clean.jsonl");

    @Option(names = "--yes", description = "Delete what the plan names.")
    private boolean yes;

    @Option(
            names = "--include",
            paramLabel = "KIND",
            split = ",",
            description =
                    "Also plan objects that may be the last copy of their records: OUTSIDE_LOG, UNREADABLE_SEGMENT,"
                            + " OBJECT_OF_UNKNOWN_TOPIC.")
    private Set<Kind> include = EnumSet.noneOf(Kind.class);

    private Predicate<Finding> wanted =
            finding -> finding.kind().remedy() == Remedy.CLEAN || include.contains(finding.kind());

    @Override
    void validate() {
        if (!bucketOptions.given() || brokerOptions.connection().isEmpty()) {
            throw ToolFailure.usage(
                    "give --bucket and --bootstrap-server: only the brokers know what their logs still need");
        }
        for (Kind kind : include) {
            if (kind.remedy() != Remedy.CLEAN_IF_NAMED) {
                throw ToolFailure.usage("--include does not take " + kind + "; see 'shelfmark clean --help'");
            }
        }
        if (yes) {
            wanted = CleanPlan.approvedBy(planFile);
        } else {
            new ResultFile("--plan", planFile);
        }
    }

    @Override
    int run(List<Survey> surveys, @Nullable Bucket bucket) {
        Survey survey = single(surveys);
        try (Requests pool = new Requests(requests, context().stopped());
                CleanPlan plan = new CleanPlan(bucketOptions.workDirectory())) {
            Cleaner cleaner = new Cleaner(survey.sources(), Objects.requireNonNull(bucket), pool);
            survey.ofCluster().forEach(CleanCommand::requireTrust);
            cleaner.requireWholeCatalogue();
            requireRightBucket(survey, bucket, false);
            // The plan is complete before anything is deleted, because any partition may show that the catalogue is
            // old.
            plan(survey, plan);
            if (!yes) {
                plan.saveAs(planFile);
                err().println("would delete " + plan + " in " + bucket + "; the plan is " + planFile
                        + ", and --yes applies it");
                return ExitCode.OK.code();
            }
            try {
                plan.forEachBatch(batch -> {
                    cleaner.delete(batch);
                    progress().soFar(cleaner::toString);
                });
            } finally {
                progress().line(cleaner.toString());
            }
            return (cleaner.keptSome() ? ExitCode.REFUSED : ExitCode.OK).code();
        }
    }

    private void plan(Survey survey, CleanPlan plan) {
        try (FindingsTable table = table()) {
            survey.run(false, findings -> {
                findings.forEach(CleanCommand::requireTrust);
                List<Finding> ofObjects = findings.stream()
                        .filter(finding -> finding.kind().remedy() == Remedy.CLEAN
                                || finding.kind().remedy() == Remedy.CLEAN_IF_NAMED)
                        .toList();
                Set<Finding> planned = ofObjects.stream()
                        .filter(finding -> finding.action() != null && wanted.test(finding))
                        .collect(Collectors.toCollection(LinkedHashSet::new));
                planned.forEach(plan::add);
                table.add(ofObjects, finding -> planned.contains(finding) ? "planned" : "left");
            });
            table.complete();
        }
        warnOfDoubts(survey);
        if (!survey.sawAllGaps()) {
            throw ToolFailure.refused(
                    "objects may be the last copy of records that brokers miss, so nothing is deleted; run this again when every partition has a leader");
        }
    }

    private static void requireTrust(Finding finding) {
        Kind kind = finding.kind();
        if (kind.remedy() == Remedy.RECOVER
                || kind == Kind.FOREIGN_BROKER
                || kind == Kind.CLOSED_BROKER
                || kind == Kind.UNREADABLE_ROW) {
            throw refusal(
                    finding,
                    "This catalogue may not know every object that is needed, so nothing is deleted. Is it"
                            + " the one that the brokers use? 'shelfmark check' names the next step");
        }
    }
}

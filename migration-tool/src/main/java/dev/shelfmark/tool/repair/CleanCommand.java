package dev.shelfmark.tool.repair;

import dev.shelfmark.tool.bucket.Bucket;
import dev.shelfmark.tool.cli.ResultFile;
import dev.shelfmark.tool.cli.Workers;
import dev.shelfmark.tool.cli.console.Formats;
import dev.shelfmark.tool.cli.failure.CommandException;
import dev.shelfmark.tool.repair.FindingType.Remedy;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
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

    private static final Set<Remedy> OF_OBJECTS = Set.of(Remedy.CLEAN, Remedy.CLEAN_IF_NAMED);
    private static final Set<FindingType> UNTRUSTED =
            Set.of(FindingType.FOREIGN_BROKER, FindingType.CLOSED_BROKER, FindingType.UNREADABLE_ROW);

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
    private Set<FindingType> include = EnumSet.noneOf(FindingType.class);

    private Predicate<Finding> wanted =
            finding -> finding.kind().remedy() == Remedy.CLEAN || include.contains(finding.kind());

    private final LongSummaryStatistics sizes = new LongSummaryStatistics();
    private long changed;

    @Override
    void validate() {
        if (!bucketOptions.given() || brokerOptions.connection().isEmpty()) {
            throw CommandException.usage(
                    "give --bucket and --bootstrap-server: only the brokers know what their logs still need");
        }
        for (FindingType kind : include) {
            if (kind.remedy() != Remedy.CLEAN_IF_NAMED) {
                throw CommandException.usage("--include does not take " + kind + "; see 'shelfmark clean --help'");
            }
        }
        if (yes) {
            wanted = CleanPlan.approvedBy(planFile);
        } else {
            // Fails now, and not after the listing.
            new ResultFile("--plan", planFile);
        }
    }

    @Override
    boolean run(List<ConsistencyChecker> checkers, @Nullable Bucket bucket) {
        ConsistencyChecker checker = single(checkers);
        try (Workers pool = new Workers(requests, requests, context().stopped())) {
            ObjectDeleter cleaner = new ObjectDeleter(checker.sources(), Objects.requireNonNull(bucket), pool);
            checker.clusterFindings().forEach(this::requireTrust);
            cleaner.requireReadyClusters();
            // Also those of other clusters: it must be known which topics they have.
            checker.topics().unreadable().forEach(this::requireTrust);
            requireRightBucket(checker, bucket, false);
            if (!yes) {
                new ResultFile("--plan", planFile)
                        .write(out -> requireAllGaps(forEachPartition(checker, "planned", new CleanPlan(out)::add)));
                err().println("would delete " + total() + " in " + bucket + "; the plan is " + planFile
                        + ", and --yes applies it");
                return true;
            }
            // Everything is judged before anything is deleted: any partition may show that the catalogue is old.
            requireAllGaps(checker.run(false, findings -> findings.forEach(this::requireTrust)));
            try {
                return forEachPartition(checker, FindingsTable.DELETED, cleaner::delete).sawAllGaps && changed == 0;
            } finally {
                String left = changed > 0 ? "; " + Formats.count(changed, "segment") + " had changed: plan again" : "";
                progress().line("deleted " + total() + left);
            }
        }
    }

    /** @param work gets a partition's findings whose objects are to go, and passes on each that it has dealt with */
    private ConsistencyChecker.Run forEachPartition(
            ConsistencyChecker checker, String result, BiConsumer<List<Finding>, Consumer<Finding>> work) {
        try (FindingsTable table = table()) {
            ConsistencyChecker.Run run = checker.run(false, all -> {
                all.forEach(this::requireTrust);
                List<Finding> findings = all.stream()
                        .filter(finding -> OF_OBJECTS.contains(finding.kind().remedy()))
                        .toList();
                List<Finding> chosen = findings.stream()
                        .filter(finding -> finding.action() != null && wanted.test(finding))
                        .toList();
                Set<Finding> done = new HashSet<>();
                work.accept(chosen, finding -> {
                    done.add(finding);
                    finding.objects().files().values().forEach(object -> sizes.accept(object.size()));
                    progress().soFar(() -> result + " " + total());
                });
                changed += chosen.size() - done.size();
                table.add(findings, finding -> done.contains(finding) ? result : "left");
            });
            table.complete(List.of(run));
            return run;
        }
    }

    private String total() {
        return Formats.count(sizes.getCount(), "object") + " of " + Formats.bytes(sizes.getSum());
    }

    private static void requireAllGaps(ConsistencyChecker.Run run) {
        if (!run.sawAllGaps) {
            throw CommandException.refused(
                    String.join("; ", run.doubts()) + ". Objects may be the last copy of records that"
                            + " brokers miss, so nothing is deleted; run this again when every partition has a leader");
        }
    }

    private void requireTrust(Finding finding) {
        if (finding.needsRecovery() || UNTRUSTED.contains(finding.kind())) {
            throw refusal(
                    finding,
                    "This catalogue may not know every object that is needed, so nothing "
                            + (yes && sizes.getCount() > 0 ? "more " : "")
                            + "is deleted. Is it the one that the brokers use? 'shelfmark check' names the next step");
        }
    }
}

package dev.shelfmark.tool.repair;

import dev.shelfmark.tool.check.BucketOwnership;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.Finding;
import dev.shelfmark.tool.check.FindingCause.Remedy;
import dev.shelfmark.tool.check.FindingType;
import dev.shelfmark.tool.check.SessionOptions;
import dev.shelfmark.tool.support.cli.Confirmation;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.failure.CommandException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark clean}: deletes objects that no row needs, and changes no row. */
@Command(
        name = "clean",
        description = {
            "Deletes orphaned objects: those that have no live row, and that no consumer can read again. Run"
                    + " 'repair' first: it retires the rows of abandoned uploads and of deleted topics.",
            "Without --yes, this is a dry run that writes a plan. With --yes it checks everything again, and"
                    + " deletes only what is in the plan and has not changed. It refuses unless every cluster of the"
                    + " catalogue is ready, and if the catalogue lacks segments that the bucket has.",
            "Needs the brokers, the bucket, an auditor's privileges, and the permission to delete objects."
        },
        footer = {
            "",
            "Example: a dry run that writes the plan, then the deletion",
            "  shelfmark clean --plan plan.jsonl",
            "  shelfmark clean --plan plan.jsonl --yes"
        })
public final class CleanCommand extends ToolCommand {

    @Mixin
    private final SessionOptions options = new SessionOptions();

    @Option(
            names = "--plan",
            paramLabel = "FILE",
            defaultValue = "shelfmark-clean.jsonl",
            description =
                    "The plan: a line of JSON for each segment. Remove a line to keep its objects. The default is ${DEFAULT-VALUE}.")
    private Path planFile = Path.of("shelfmark-clean.jsonl");

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Option(
            names = "--include",
            paramLabel = "KIND",
            split = ",",
            description = "Also plan objects that may be the last copy of their records: DAMAGED_SEGMENT, OUTSIDE_LOG,"
                    + " UNDELETED_SEGMENT, OBJECT_OF_UNKNOWN_TOPIC. Objects with a live row are never planned.")
    private Set<FindingType> include = EnumSet.noneOf(FindingType.class);

    @Override
    protected void run() {
        validate();
        try (CheckSession session = new CheckSession(options, target(), context(), out(), progress())) {
            // The file comes first, so that a wrong name fails before the bucket is listed.
            if (confirmation.isGiven()) {
                Predicate<Finding> approved = CleanPlan.approvedBy(planFile);
                exitWith(openCleanup(session).delete(approved, options.requests).code());
            } else {
                ResultFile file = new ResultFile("--plan", planFile);
                exitWith(openCleanup(session).plan(include, file).code());
                err().println("the plan is " + planFile + ", and --yes applies it");
            }
        }
    }

    private Cleanup openCleanup(CheckSession session) {
        return new Cleanup(session, session.openCluster(BucketOwnership.KNOWN_TOPICS, options.depth()));
    }

    private void validate() {
        options.validate();
        options.requireBucketOfTheseBrokers();
        if (!options.bucket.given() || options.brokers.connection().isEmpty()) {
            throw CommandException.usage(
                    "give --bucket and --bootstrap-server, or name both in the configuration file: only the brokers know what their logs still need");
        }
        for (FindingType kind : include) {
            if (kind.causes().stream().noneMatch(cause -> cause.remedy() == Remedy.CLEAN_IF_NAMED)) {
                throw CommandException.usage("--include does not take " + kind + "; see 'shelfmark clean --help'");
            }
        }
    }
}

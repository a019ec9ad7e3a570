package dev.shelfmark.tool.clean;

import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.SessionOptions;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause.Remedy;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.support.cli.Confirmation;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaRelease;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark clean}: deletes orphaned objects from the bucket. It never changes rows. */
@Command(
        name = "clean",
        description = {
            "Deletes orphaned objects, which have no live row and can never be read by a consumer"
                    + " again. Run 'repair' first, so that the rows of abandoned uploads and deleted"
                    + " topics are retired.",
            "Without --yes, the command only writes a plan. With --yes, it checks everything again,"
                    + " and deletes the objects in the plan that have not changed since. It refuses to run"
                    + " unless every cluster is ready or bridged, or if the bucket contains"
                    + " segments that are missing from the catalogue.",
            "After a rollback, it deletes only the objects of rows that a command has retired. It then reads Kafka's"
                    + " metadata topic, with as much heap as 'assess', to make sure that Kafka does not use them.",
            "Needs the brokers, the bucket, the auditor's privileges, and permission to delete objects."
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
            description = "The plan file, which has one line of JSON per segment. Remove a line to keep that"
                    + " segment's objects. The default is ${DEFAULT-VALUE}.")
    private Path planFile = Path.of("shelfmark-clean.jsonl");

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Option(
            names = "--include",
            paramLabel = "KIND",
            split = ",",
            description = "Also include objects of these kinds, which may be the last copy of their records:"
                    + " POSSIBLE_LAST_COPY, DAMAGED_SEGMENT, OUTSIDE_LOG, UNDELETED_SEGMENT,"
                    + " OBJECT_OF_UNKNOWN_TOPIC. Objects that"
                    + " have a live row are never included.")
    private Set<FindingType> include = EnumSet.noneOf(FindingType.class);

    @Override
    protected void run() {
        validate();
        // Deal with the plan file first, so that a wrong name fails before the bucket is listed.
        if (confirmation.isGiven()) {
            Predicate<Finding> approved = CleanPlan.approvedBy(planFile);
            withCleanup(cleanup -> cleanup.delete(approved, options.requests));
        } else {
            ResultFile file = new ResultFile("--plan", planFile);
            withCleanup(cleanup -> cleanup.plan(include, file));
        }
    }

    private void withCleanup(Function<Cleanup, ExitCode> work) {
        try (CheckSession session = new CheckSession(options, target(), context(), out(), progress())) {
            ConsistencyChecker checker = session.connectForChanges();
            Brokers brokers = Objects.requireNonNull(session.brokers());
            KafkaRelease.requireFor("'shelfmark clean'", brokers);
            if (checker.state() != ClusterState.BRIDGED) {
                clean(session, checker, new CleanScope.Ready(session.listing()), work);
                return;
            }
            err().note("the cluster is bridged, so only the objects of retired rows can be deleted");
            try (TopicCopy topic = copyMetadataTopic(brokers)) {
                BridgedListing rows = new BridgedListing(checker.clusterId(), topic, session.listing());
                clean(
                        session,
                        session.connectToCopy(checker.clusterId(), topic, rows),
                        new CleanScope.Bridged(rows),
                        work);
            }
        }
    }

    private TopicCopy copyMetadataTopic(Brokers brokers) {
        try {
            return topicCopyOpener().copyMetadataTopic(brokers, progress());
        } catch (CommandException e) {
            throw CommandException.as(
                    e, "nothing is deleted, because Kafka's metadata topic cannot be used: " + e.getMessage());
        }
    }

    private void clean(
            CheckSession session, ConsistencyChecker checker, CleanScope scope, Function<Cleanup, ExitCode> work) {
        session.listBucket(checker, options.depth());
        exitWith(work.apply(new Cleanup(session, checker, scope)).code());
    }

    private void validate() {
        options.validate();
        options.requireBucketOfTheseBrokers();
        if (!options.bucket.given() || options.brokers.connection().isEmpty()) {
            throw CommandException.usage(
                    "give --bucket and --bootstrap-server, or set both in the configuration file. The"
                            + " brokers are required because only they know which segments their logs still need");
        }
        for (FindingType kind : include) {
            if (kind.causes().stream().noneMatch(cause -> cause.remedy() == Remedy.CLEAN_IF_NAMED)) {
                throw CommandException.usage("--include does not take " + kind + "; see 'shelfmark clean --help'");
            }
        }
    }
}

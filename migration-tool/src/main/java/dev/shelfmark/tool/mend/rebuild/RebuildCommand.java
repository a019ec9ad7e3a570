package dev.shelfmark.tool.mend.rebuild;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.bucket.ObjectSource;
import dev.shelfmark.tool.bucket.S3Bucket;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.cli.Target;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.mend.MendCommand;
import dev.shelfmark.tool.mend.rebuild.plan.KnownTopics;
import dev.shelfmark.tool.mend.rebuild.plan.RebuildSettings;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code shelfmark rebuild}: rebuilds the catalogue from the remote storage. */
@Command(
        name = "rebuild",
        description = {
            "Adds the segments in the remote storage to an empty catalogue, or to an older one that was restored from "
                    + "a backup. Works only while the cluster is restoring; an unknown cluster is registered as "
                    + "restoring. Needs the owner's rights.",
            "No object is deleted. Rows that contradict the storage stay as they are and are reported. Rows of "
                    + "segments that end below the log start offset are marked as deleted. If a run was stopped, "
                    + "run it again; on a complete catalogue it changes nothing. docs/rebuild.md describes the whole "
                    + "procedure and what cannot be recovered. Exit code 1 if a segment needs your attention; the "
                    + "others are added."
        },
        footer = {
            "",
            "Example: what would be added, then add it, then let brokers use it",
            "  shelfmark rebuild --config owner.properties --bootstrap-server broker:9092 \\",
            "      --bucket tier --layout aiven --dry-run --plan plan.jsonl",
            "  shelfmark rebuild --config owner.properties --bootstrap-server broker:9092 \\",
            "      --bucket tier --layout aiven",
            "  shelfmark state accept-restored MkU3OEVBNTcwNTJENDM2Qg --yes \\",
            "      --config owner.properties",
            "  shelfmark state set MkU3OEVBNTcwNTJENDM2Qg ready --config owner.properties \\",
            "      --yes --note rebuilt"
        })
public final class RebuildCommand extends MendCommand {

    @Option(names = "--dry-run", description = "Read and compare everything and print the report, but change nothing.")
    private boolean dryRun;

    @Option(
            names = "--plan",
            paramLabel = "FILE",
            description = "Write to FILE what is done with each segment and why, one line of JSON each.")
    private @Nullable Path plan;

    @Option(
            names = "--include-below-log-start",
            description = "Also add segments that end below their log start offset; brokers then delete them.")
    private boolean includeBelowLogStart;

    @Option(
            names = "--include-unknown-topics",
            description =
                    "Also add segments of topics that the brokers (or, without --bootstrap-server, the catalogue) "
                            + "do not know. They may belong to another cluster.")
    private boolean includeUnknownTopics;

    @Option(
            names = "--requests",
            paramLabel = "N",
            defaultValue = "32",
            description = "Read up to N segments at once. The default is ${DEFAULT-VALUE}.")
    private int requests = 32;

    @Option(
            names = "--requests-per-second",
            paramLabel = "N",
            defaultValue = "0",
            description = "Read at most N segments a second; 0, the default, means no limit.")
    private double requestsPerSecond;

    @Option(
            names = "--clock-skew",
            paramLabel = "AGE",
            defaultValue = "5m",
            description =
                    "How far the storage's clock may be ahead of this machine's. The default is ${DEFAULT-VALUE}.")
    private Duration clockSkew = Duration.ofMinutes(5);

    @Option(
            names = "--work-directory",
            paramLabel = "DIR",
            description = "Where temporary files are written, about 1 KB for each segment; the default is Java's.")
    private Path workDirectory = Path.of(System.getProperty("java.io.tmpdir", "."));

    public RebuildCommand(ToolContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        if (requests < 1 || requests > S3Bucket.MOST_CONNECTIONS) {
            throw ToolFailure.usage("--requests must be from 1 to " + S3Bucket.MOST_CONNECTIONS);
        }
        output.require(RebuildReport.COLUMNS);
        SegmentLayout chosen = layout.layout();
        Target store = target();
        if (plan != null) {
            FileErrors.ensureWritable("--plan", plan);
        }
        try (ObjectSource objects = source.open();
                Brokers asked = connect()) {
            return run(store, chosen, objects, asked);
        }
    }

    private int run(Target target, SegmentLayout chosen, ObjectSource objects, @Nullable Brokers asked) {
        RebuildSettings settings = settings(clusterId(asked));
        try (StoreAdministration administration = target.administration();
                CatalogueStore store = target.store();
                PlanFile planFile = plan == null ? null : new PlanFile(plan)) {
            store.verify();
            RebuildOutput told = new RebuildOutput(err(), progress(), planFile);
            if (dryRun) {
                RestoringGate.require(administration, settings.clusterId());
                rebuild(target, settings, chosen, asked, store, null, told).run(objects, context.stopped());
            } else {
                try (RestoringGate gate = RestoringGate.open(
                        administration, settings.clusterId(), context.clock(), context.user(), told::notice)) {
                    CatalogueWriter writer = new CatalogueWriter(store, context.clock(), gate::check);
                    rebuild(target, settings, chosen, asked, store, writer, told)
                            .run(objects, context.stopped());
                }
            }
            progress().end();
            return report(settings, told.report(), asked != null);
        } finally {
            progress().end();
        }
    }

    private static Rebuild rebuild(
            Target target,
            RebuildSettings settings,
            SegmentLayout chosen,
            @Nullable Brokers asked,
            CatalogueStore store,
            @Nullable CatalogueWriter writer,
            RebuildListener listener) {
        KnownTopics topics;
        try (CatalogueListing listing = target.listing()) {
            topics = TopicFacts.collect(listing, settings.clusterId(), asked);
        }
        return new Rebuild(settings, chosen, topics, store, writer, listener);
    }

    private RebuildSettings settings(String clusterId) {
        return new RebuildSettings(
                clusterId,
                requests,
                requestsPerSecond,
                includeBelowLogStart,
                includeUnknownTopics,
                context.clock().instant().plus(clockSkew),
                workDirectory);
    }

    private int report(RebuildSettings settings, RebuildReport report, boolean askedBrokers) {
        output.print(report.table(), out());
        new RebuildSummary(report, err()).print(settings.clusterId(), dryRun, askedBrokers);
        return report.trouble() || report.segments() == 0 ? ExitCode.REFUSED.code() : ExitCode.OK.code();
    }
}

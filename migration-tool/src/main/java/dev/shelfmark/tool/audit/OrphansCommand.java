package dev.shelfmark.tool.audit;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.audit.orphans.Orphan;
import dev.shelfmark.tool.audit.orphans.OrphanDeletion;
import dev.shelfmark.tool.audit.orphans.OrphanKind;
import dev.shelfmark.tool.audit.orphans.OrphanSearch;
import dev.shelfmark.tool.audit.walk.SegmentGrouping;
import dev.shelfmark.tool.bucket.ObjectLayout;
import dev.shelfmark.tool.bucket.ObjectListing;
import dev.shelfmark.tool.bucket.ObjectOptions;
import dev.shelfmark.tool.bucket.S3Bucket;
import dev.shelfmark.tool.bucket.S3Options;
import dev.shelfmark.tool.bucket.TextListing;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.console.RowWriter;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.inspect.CatalogueWalk;
import dev.shelfmark.tool.inspect.InspectCommand;
import dev.shelfmark.tool.inspect.PartitionFilter;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark orphans}: compares the catalogue with the objects in the remote storage. */
@Command(
        name = "orphans",
        description = {
            "Compares the objects of the remote storage with the catalogue: objects that no segment needs, segments "
                    + "without objects, and segments that lack some. Changes within --age count as in progress. "
                    + "Objects are listed from an S3 bucket, or read from what 'aws s3 ls --recursive' or an S3 "
                    + "inventory wrote.",
            "Nothing is deleted, unless --delete names a file that an earlier run has written with --output csv: "
                    + "then each object in it is checked again, in the catalogue and in the bucket, and --yes "
                    + "deletes those that are still orphans. Exit code 1 if it finds an orphan."
        },
        footer = {
            "",
            "Example: what leaks, then delete it",
            "  shelfmark orphans --config auditor.properties \\",
            "      --bucket tier --layout aiven --output csv > leaks.csv",
            "  shelfmark orphans --config auditor.properties \\",
            "      --bucket tier --layout aiven --delete leaks.csv",
            "  shelfmark orphans --config auditor.properties \\",
            "      --bucket tier --layout aiven --delete leaks.csv --yes",
            "",
            "Example: from a listing",
            "  aws s3 ls --recursive s3://tier |",
            "  shelfmark orphans --config auditor.properties --layout aiven --listing -"
        })
public final class OrphansCommand extends InspectCommand {

    private static final List<Column> COLUMNS = List.of(
            Column.of("kind"),
            Column.of("cluster"),
            Column.of("topic"),
            Column.of("partition"),
            Column.of("segmentId").onlyWide(),
            Column.note("key"),
            Column.bytes("size"),
            Column.date("lastModified"),
            Column.note("detail"));
    /** After how many objects it is checked again that every cluster is ready. */
    private static final int JUDGED_BETWEEN_CHECKS = 200;

    private static final List<Column> DELETED = List.of(Column.bytes("size"), Column.of("outcome"), Column.note("key"));

    @Mixin
    private final ObjectOptions objects = new ObjectOptions();

    @Option(
            names = {"--bucket", "--s3-bucket"},
            paramLabel = "BUCKET",
            description = "List this bucket, below --prefix.")
    private @Nullable String bucket;

    @Mixin
    private final S3Options s3Options = new S3Options();

    @Option(
            names = "--listing",
            paramLabel = "FILE",
            description =
                    "Read the objects from FILE instead, or from the standard input when it is -: lines of 'aws s3 ls"
                            + " --recursive' (times are taken as of this machine's time zone), or an S3 inventory "
                            + "or other CSV.")
    private @Nullable String listing;

    @Option(
            names = "--listed-at",
            paramLabel = "WHEN",
            description = "When the listing was made; the default is the time of its newest object.")
    private @Nullable Instant listedAt;

    @Option(
            names = "--age",
            paramLabel = "AGE",
            defaultValue = "24h",
            description =
                    "Changes within AGE before the listing count as in progress. The default is ${DEFAULT-VALUE}.")
    private Duration age = Duration.ofDays(1);

    @Option(
            names = "--delete",
            paramLabel = "FILE",
            description =
                    "Instead of searching, show which objects of FILE, written by an earlier run, could be deleted.")
    private @Nullable Path delete;

    @Option(names = "--yes", description = "With --delete: delete them.")
    private boolean yes;

    @Option(
            names = "--unknown-topics",
            description = "With --delete: include objects of topics that the catalogue never knew, such as those that "
                    + "were deleted before"
                    + " it was introduced. They may be those of another cluster that uses the bucket. With a --layout"
                    + " without {topicId}: include objects of segments that the catalogue does not know.")
    private boolean unknownTopics;

    @Option(
            names = "--work-directory",
            paramLabel = "DIR",
            description = "Where temporary files are written, about 250 bytes for each object; the default is Java's.")
    private Path workDirectory = Path.of(System.getProperty("java.io.tmpdir", "."));

    @Mixin
    private final OutputOption output = new OutputOption();

    public OrphansCommand(ToolContext context) {
        super(context);
    }

    @Override
    protected int run(CatalogueListing catalogue) {
        if (!filter().equals(PartitionFilter.ALL)) {
            throw ToolFailure.usage(
                    "orphans are always searched in the whole catalogue, because an object may belong to any "
                            + "cluster: leave out --cluster, --topic and --partition");
        }
        if (delete != null) {
            return delete(catalogue, delete);
        }
        if (yes) {
            throw ToolFailure.usage("--yes is for --delete: only listed objects can be deleted");
        }
        if (unknownTopics) {
            throw ToolFailure.usage("--unknown-topics is for --delete: a search always includes all objects");
        }
        if ((bucket == null) == (listing == null)) {
            throw ToolFailure.usage("no objects to compare: give --bucket BUCKET or --listing FILE");
        }
        unfinished(catalogue)
                .ifPresent(cluster -> err().println("warning: cluster " + cluster.clusterId() + " is "
                        + cluster.state().name().toLowerCase(Locale.ROOT)
                        + ": the catalogue does not know all its segments, so some of what follows may be needed"));
        if (bucket != null) {
            try (S3Bucket s3 = s3Options.bucket(bucket, objects.prefix())) {
                return search(catalogue, s3, listedAt == null ? context.clock().instant() : listedAt);
            }
        }
        return search(catalogue, open(String.valueOf(listing)).below(objects.prefix()), listedAt);
    }

    private static Optional<ClusterRecord> unfinished(CatalogueListing catalogue) {
        return catalogue.clusters().stream()
                .filter(cluster -> cluster.state() != ClusterState.READY)
                .findFirst();
    }

    private static TextListing open(String name) {
        return name.equals("-")
                ? new TextListing(
                        name, new InputStreamReader(System.in, StandardCharsets.UTF_8), ZoneId.systemDefault())
                : TextListing.of(Path.of(name));
    }

    private int search(CatalogueListing catalogue, ObjectListing listed, @Nullable Instant moment) {
        ObjectLayout layout = objects.layout();
        CatalogueWalk walk = walk(catalogue);
        Map<OrphanKind, long[]> sums = new EnumMap<>(OrphanKind.class);
        try (SegmentGrouping segments = new SegmentGrouping(workDirectory)) {
            OrphanSearch search;
            // Closed before the summary, so that the summary comes last where both go to the same place.
            try (RowWriter rows = output.rows(out(), COLUMNS)) {
                search = new OrphanSearch(layout, age, segments, orphan -> {
                    progress().end();
                    long[] sum = sums.computeIfAbsent(orphan.kind(), unused -> new long[2]);
                    sum[0]++;
                    sum[1] += orphan.size();
                    print(rows, orphan);
                });
                search.run(listed, this::objectsListed, moment, walk);
                progress().end();
                if (rows.rows() == 0 && output.isTable()) {
                    rows.abandon();
                }
                rows.complete();
            }
            sums.forEach((kind, sum) -> err().println(String.format(
                    Locale.ROOT, "%,d x %s, %,d bytes: %s %s", sum[0], kind, sum[1], kind.meaning(), kind.advice())));
            if (segments.foreignObjects() > 0) {
                err().println(String.format(
                        Locale.ROOT,
                        "note: %,d objects of %,d bytes do not match the layout and were skipped",
                        segments.foreignObjects(),
                        segments.foreignBytes()));
            }
            err().println(String.format(
                    Locale.ROOT,
                    "%s%,d objects, %,d segments; %,d too young to judge",
                    verdict(sums.isEmpty(), search.inFlight() > 0),
                    segments.objects(),
                    walk.segments(),
                    search.inFlight()));
        }
        return sums.isEmpty() ? ExitCode.OK.code() : ExitCode.REFUSED.code();
    }

    private void objectsListed(long objectsSoFar) {
        progress().soFar(() -> String.format(Locale.ROOT, "listed %,d objects", objectsSoFar));
    }

    private static String verdict(boolean nothingFound, boolean someTooYoung) {
        if (!nothingFound) {
            return "compared ";
        }
        return someTooYoung ? "no orphans found among what is old enough to judge: " : "no orphans found: ";
    }

    private static void print(RowWriter rows, Orphan orphan) {
        rows.row(
                orphan.kind(),
                orphan.clusterId(),
                orphan.topic(),
                orphan.partition(),
                orphan.segmentId(),
                orphan.key(),
                orphan.size(),
                orphan.lastModified(),
                orphan.detail());
    }

    private static void requireReady(CatalogueListing catalogue) {
        unfinished(catalogue).ifPresent(cluster -> {
            throw ToolFailure.refused("cluster " + cluster.clusterId()
                    + " is not ready: the catalogue does not know all its segments, so nothing more is deleted");
        });
    }

    private int delete(CatalogueListing catalogue, Path file) {
        if (bucket == null) {
            throw ToolFailure.usage("--delete needs --bucket BUCKET, from which the objects are deleted");
        }
        requireReady(catalogue);
        try (S3Bucket s3 = s3Options.bucket(bucket, objects.prefix());
                RowWriter rows = output.rows(out(), DELETED)) {
            OrphanDeletion deletion = new OrphanDeletion(s3, objects.prefix(), objects.layout(), yes, unknownTopics);
            deletion.run(file, walk(catalogue), (object, outcome) -> {
                progress().end();
                rows.row(object.size(), outcome, object.key());
                if ((deletion.deletable() + deletion.left()) % JUDGED_BETWEEN_CHECKS == 0) {
                    requireReady(catalogue);
                }
            });
            progress().end();
            err().println(String.format(
                    Locale.ROOT,
                    "%s %,d objects of %,d bytes; left %,d alone%s",
                    yes ? "deleted" : "would delete",
                    deletion.deletable(),
                    deletion.bytes(),
                    deletion.left(),
                    yes ? "" : "; --yes deletes them"));
            rows.complete();
        }
        return ExitCode.OK.code();
    }
}

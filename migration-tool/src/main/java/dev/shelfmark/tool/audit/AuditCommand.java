package dev.shelfmark.tool.audit;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.PacedListing;
import dev.shelfmark.tool.audit.walk.CatalogueWalk;
import dev.shelfmark.tool.audit.walk.PartitionFilter;
import dev.shelfmark.tool.cli.ToolCommand;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The base of the audit's commands: opens the store's listings, selects clusters, topics and partitions, and limits the
 * read rate.
 */
abstract class AuditCommand extends ToolCommand {

    private static final int PAGE_SIZE = CatalogueListing.MAX_PAGE;

    @Option(
            names = "--cluster",
            paramLabel = "ID",
            description = "Only this Kafka cluster; the default is all clusters in the catalogue.")
    private @Nullable String cluster;

    @Option(
            names = "--topic",
            paramLabel = "PATTERN",
            description = "Only topics with this name or id. In a name, * stands for any characters and ? for one.")
    private @Nullable String topic;

    @Option(
            names = "--partition",
            paramLabel = "N",
            split = ",",
            description = "Only partitions of these numbers, separated by commas.")
    private Set<Integer> partitions = new HashSet<>();

    @Option(
            names = "--rows-per-second",
            paramLabel = "N",
            defaultValue = "20000",
            description = "Read at most N rows a second, to leave capacity for brokers; a request counts as at "
                    + "least 100 rows. The default is ${DEFAULT-VALUE}.")
    private double rowsPerSecond = 20_000;

    AuditCommand(ToolContext context) {
        super(context);
    }

    @Override
    public final Integer call() {
        if (!(rowsPerSecond > 0)) {
            throw ToolFailure.usage("--rows-per-second must be above 0");
        }
        if (partitions.stream().anyMatch(number -> number < 0)) {
            throw ToolFailure.usage("--partition must be 0 or more");
        }
        try (CatalogueListing listing = PacedListing.of(target().listing(), rowsPerSecond)) {
            listing.verify();
            return run(listing);
        } finally {
            progress().end();
        }
    }

    /** Does the work and returns the exit code. */
    abstract int run(CatalogueListing listing);

    final PartitionFilter filter() {
        return new PartitionFilter(cluster, topic, partitions);
    }

    final CatalogueWalk walk(CatalogueListing listing) {
        return new CatalogueWalk(listing, filter(), PAGE_SIZE, context.stopped(), this::pagePassed);
    }

    private void pagePassed(CatalogueWalk walk) {
        progress()
                .soFar(() -> String.format(
                        Locale.ROOT,
                        "read %,d %s of %,d partitions",
                        walk.changes() > 0 ? walk.changes() : walk.segments(),
                        walk.changes() > 0 ? "changes" : "segments",
                        walk.partitions()));
    }

    /** Warns about an unreadable row. The command continues. */
    final void unreadable(CatalogueWalk.UnreadablePartition row) {
        progress().end();
        err().println("warning: partition " + row.id() + " of cluster " + row.clusterId() + " can't be read: "
                + row.reason());
    }
}

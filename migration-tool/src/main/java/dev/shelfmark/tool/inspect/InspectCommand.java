package dev.shelfmark.tool.inspect;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Unreadable;
import dev.shelfmark.store.admin.PacedListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.cli.ToolCommand;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Human;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.Refusals;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The base of the commands that read the catalogue: opens the store's listings, selects clusters, topics and partitions, and limits the
 * read rate.
 */
public abstract class InspectCommand extends ToolCommand {

    static final int ROWS_PER_SECOND = 20_000;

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
            defaultValue = "" + ROWS_PER_SECOND,
            description = "Read at most N rows a second, to leave capacity for brokers; a request counts as at "
                    + "least 100 rows. The default is ${DEFAULT-VALUE}.")
    private double rowsPerSecond = ROWS_PER_SECOND;

    protected InspectCommand(ToolContext context) {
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
            try (StoreAdministration administration = target().administration()) {
                Refusals.warn(administration, err());
            }
            return run(listing);
        } finally {
            progress().end();
        }
    }

    /** Does the work and returns the exit code. */
    protected abstract int run(CatalogueListing listing);

    protected final PartitionFilter filter() {
        return new PartitionFilter(cluster, topic, partitions);
    }

    protected final CatalogueWalk walk(CatalogueListing listing) {
        return new CatalogueWalk(listing, filter(), CatalogueListing.MAX_PAGE, context.stopped(), this::pagePassed);
    }

    private void pagePassed(CatalogueWalk walk) {
        progress()
                .soFar(() -> "read " + Human.count(walk.segments()) + " rows of " + Human.count(walk.partitions())
                        + " partitions");
    }

    /** Warns about an unreadable row. The command continues. */
    protected final void unreadable(CatalogueWalk.UnreadablePartition row) {
        progress().end();
        err().println("warning: partition " + row.id() + " of cluster " + row.clusterId() + " can't be read: "
                + row.reason());
    }

    /** Returns what warns about the unreadable rows of a partition. */
    final <T> Consumer<Unreadable<T>> unreadable(String what, PartitionKey key) {
        return row -> {
            progress().end();
            err().println("warning: " + what + " " + row.id() + " of " + key + " can't be read: " + row.reason());
        };
    }
}

package dev.shelfmark.tool.inspect;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.PacedListing;
import dev.shelfmark.store.admin.Pages;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cli.ToolCommand;
import dev.shelfmark.tool.cli.console.Formats;
import dev.shelfmark.tool.cli.failure.CommandException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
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
                    + "least 100 rows. The default is ${DEFAULT-VALUE}, and no limit while every cluster is restoring.")
    private double rowsPerSecond = ROWS_PER_SECOND;

    private long requests;

    @Override
    protected final void run() {
        if (!(rowsPerSecond > 0)) {
            throw CommandException.usage("--rows-per-second must be above 0");
        }
        if (partitions.stream().anyMatch(number -> number < 0)) {
            throw CommandException.usage("--partition must be 0 or more");
        }
        CatalogueListing listing = target().listing();
        listing.verify();
        target().warnOfRefusals();
        // No broker needs the capacity of a closed catalogue, and all wait for its recovery.
        boolean closed = listing.clusters().stream().allMatch(cluster -> cluster.state() == ClusterState.RESTORING);
        run(closed && rowsPerSecond == ROWS_PER_SECOND ? listing : PacedListing.of(listing, rowsPerSecond));
    }

    /** Does the work. */
    protected abstract void run(CatalogueListing listing);

    protected final PartitionFilter filter() {
        return new PartitionFilter(cluster, topic, partitions);
    }

    /**
     * Returns the selected partitions by topic and number.
     *
     * @throws CommandException if there are partitions, but none matches
     */
    protected final List<PartitionSummary> partitions(CatalogueListing listing) {
        List<PartitionSummary> selected = new ArrayList<>();
        Set<String> names = new TreeSet<>();
        PartitionFilter filter = filter();
        for (String id : filter.clusters(listing)) {
            for (PartitionSummary partition : watched(listing.partitions(id), "cluster " + id)) {
                names.add(partition.topicName());
                if (filter.passes(partition.key(), partition.topicName())) {
                    selected.add(partition);
                }
            }
        }
        if (selected.isEmpty() && !names.isEmpty()) {
            String hint = topic == null || names.contains(topic)
                    ? "; 'shelfmark topics --by-partition' lists them"
                    : CommandException.didYouMean(
                            topic, names, "; 'shelfmark explain' tells why a topic is not tiered");
            throw CommandException.refused("no partition in the catalogue matches " + filter + hint);
        }
        selected.sort(Comparator.comparing(PartitionSummary::topicName)
                .thenComparing(partition ->
                        partition.key().clusterId() + partition.key().topicId())
                .thenComparing(partition -> partition.key().partition()));
        return selected;
    }

    /** Returns the readable rows. Warns about the others, shows progress, and fails when the command is stopped. */
    protected final <T> Pages<T> watched(Pages<T> pages, Object place) {
        Pages<T> readable = pages.onUnreadable(row ->
                progress().line("warning: row " + row.id() + " of " + place + " can't be read: " + row.reason()));
        return readable.beforeEachPage(() -> {
            context().requireRunning();
            requests++;
            progress().soFar(() -> "read " + Formats.count(requests) + " pages, now of " + place);
        });
    }

    /** Converts a timestamp of Kafka, which is negative if it is not known. */
    static @Nullable Instant instant(long ms) {
        return ms < 0 ? null : Instant.ofEpochMilli(ms);
    }
}

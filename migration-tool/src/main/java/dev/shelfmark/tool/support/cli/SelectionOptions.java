package dev.shelfmark.tool.support.cli;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.PacedListing;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select clusters, topics and partitions, and that limit how fast their rows are read. */
public final class SelectionOptions {

    /** The default limit. */
    public static final int ROWS_PER_SECOND = 20_000;

    @Option(
            names = "--cluster",
            paramLabel = "ID",
            description = "Include only this Kafka cluster. The default is all clusters in the catalogue.")
    private @Nullable String cluster;

    @Option(
            names = "--topic",
            paramLabel = "PATTERN",
            description = "Include only topics with this name or id. A name may contain the wildcards * and ?.")
    private @Nullable String topic;

    @Option(
            names = "--partition",
            paramLabel = "N",
            split = ",",
            description = "Include only these partitions, separated by commas.")
    private Set<Integer> partitions = new HashSet<>();

    @Option(
            names = "--rows-per-second",
            paramLabel = "N",
            defaultValue = "" + ROWS_PER_SECOND,
            description = "Read at most N rows per second, to leave capacity for the brokers. Each request counts"
                    + " as at least 100 rows. The default is ${DEFAULT-VALUE}, or unlimited if every"
                    + " cluster is restoring.")
    private double rowsPerSecond = ROWS_PER_SECOND;

    /** Returns the filter that the options describe. */
    public PartitionFilter filter() {
        return new PartitionFilter(cluster, topic, partitions);
    }

    /**
     * Opens the store's listings at the chosen read rate, and warns if brokers refuse the catalogue.
     *
     * @throws CommandException if an option is out of range
     */
    public CatalogueListing openListing(StoreHandle store) {
        if (!(rowsPerSecond > 0)) {
            throw CommandException.usage("--rows-per-second must be above 0");
        }
        if (partitions.stream().anyMatch(number -> number < 0)) {
            throw CommandException.usage("--partition must be 0 or more");
        }
        CatalogueListing listing = store.listing();
        listing.verify();
        store.warnOfRefusals();
        // No broker needs the capacity of a paused catalogue, and all brokers wait for its recovery.
        boolean closed = listing.clusters().stream().allMatch(cluster -> cluster.state() == ClusterState.RESTORING);
        return closed && rowsPerSecond == ROWS_PER_SECOND ? listing : paced(listing, rowsPerSecond);
    }

    /** Limits the rate at which a catalogue is read. A copy in memory needs no limit. */
    public static CatalogueListing paced(CatalogueListing listing, double rowsPerSecond) {
        return listing instanceof TopicCopy ? listing : PacedListing.of(listing, rowsPerSecond);
    }
}

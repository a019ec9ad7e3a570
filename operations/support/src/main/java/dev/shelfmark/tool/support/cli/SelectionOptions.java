package dev.shelfmark.tool.support.cli;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.PacedListing;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that select clusters, topics and partitions, and that limit how fast their rows are read. */
public final class SelectionOptions {

    /** The options that select topics and partitions, which a command without a catalogue can use alone. */
    public static final class Topics {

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

        public void validate() {
            if (partitions.stream().anyMatch(number -> number < 0)) {
                throw CommandException.usage("--partition must be 0 or more");
            }
        }

        /** Returns the filter within a cluster, or within all if that is null. */
        public PartitionFilter filter(@Nullable String cluster) {
            return new PartitionFilter(cluster, topic, partitions);
        }
    }

    @Mixin
    private final ClusterOption cluster = new ClusterOption();

    @Mixin
    private final Topics topics = new Topics();

    @Option(
            names = "--rows-per-second",
            paramLabel = "N",
            description = "Read at most N rows per second. Each request counts as at least 100 rows. Even without"
                    + " this limit, a long run keeps the database busy for at most half of the time, and reads"
                    + " at most 20000 rows per second from DynamoDB, unless every cluster is recovering.")
    private @Nullable Double rowsPerSecond;

    public ClusterOption cluster() {
        return cluster;
    }

    /** Returns the filter that the options describe. */
    public PartitionFilter filter() {
        return topics.filter(cluster.id());
    }

    /** Fails if an option is out of range. */
    public void validate() {
        if (rowsPerSecond != null && !(rowsPerSecond > 0)) {
            throw CommandException.usage("--rows-per-second must be above 0");
        }
        topics.validate();
    }

    /** Opens the store's listings at the chosen read rate, and warns if brokers refuse the catalogue. */
    public CatalogueListing openListing(StoreHandle store) {
        validate();
        CatalogueListing listing = store.listing();
        listing.verify();
        store.warnOfRefusals();
        if (rowsPerSecond != null && store.copy().isEmpty()) {
            return PacedListing.of(listing, rowsPerSecond);
        }
        // If every cluster is paused, read at full speed: no broker is using the store, and all are waiting for us.
        boolean isPaused = listing.clusters().stream().allMatch(cluster -> cluster.state() == ClusterState.RECOVERING);
        return isPaused ? listing : store.pacedListing();
    }
}

package dev.shelfmark.tool.check;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.StoreHandle;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.cluster.SourceOfTruthNotice;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.io.PrintWriter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Holds the connections and the console that one run of {@code check}, {@code repair} or {@code clean} uses. Closing
 * the session disconnects from the brokers and the bucket, but leaves the store open.
 */
public final class CheckSession implements AutoCloseable {

    /**
     * How many segment reads may be queued. This is enough to keep the workers busy while we wait for the next page of
     * the bucket's listing.
     */
    static final int READ_AHEAD = 1_000;

    private final SessionOptions options;
    private final StoreHandle store;
    private final ToolContext context;
    private final PrintWriter out;
    private final ProgressDisplay progress;
    private final Deque<Runnable> closeActions = new ArrayDeque<>();

    /** Creates a session, without connecting to the brokers or the bucket yet. */
    public CheckSession(
            SessionOptions options, StoreHandle store, ToolContext context, PrintWriter out, ProgressDisplay progress) {
        this.options = options;
        this.store = store;
        this.context = context;
        this.out = out;
        this.progress = progress;
    }

    public StoreHandle store() {
        return store;
    }

    public ToolContext context() {
        return context;
    }

    public ProgressDisplay progress() {
        return progress;
    }

    /** Prints a line for the operator on standard error. */
    public void print(String message) {
        progress.line(message);
    }

    /** Returns an empty table in the format that the options ask for. */
    public FindingsTable newTable() {
        return new FindingsTable(options, Advice.of(store.listing()), out, progress);
    }

    /**
     * Returns a checker for each selected cluster. If a bucket is configured, this also lists the bucket, and only one
     * cluster may be selected.
     */
    List<ConsistencyChecker> openClusters() {
        if (options.bucket.given()) {
            ConsistencyChecker checker = connectToCluster(BucketOwnership.KNOWN_TOPICS);
            checker.listBucket(openBucket(checker.sources().clusterId(), options.depth()));
            return List.of(checker);
        }
        return connect(BucketOwnership.KNOWN_TOPICS);
    }

    /** Returns a checker without listing the bucket. Fails if more than one cluster is selected. */
    public ConsistencyChecker connectToCluster(BucketOwnership ownership) {
        List<ConsistencyChecker> checkers = connect(ownership);
        if (checkers.size() > 1) {
            throw CommandException.usage(
                    "the catalogue has several clusters: choose one with --bootstrap-server or --cluster");
        }
        return checkers.get(0);
    }

    /**
     * Lists the bucket, if one is configured, for a command that changes something. Fails if the keys do not match the
     * configured layout, even with {@code --trust-bucket}, because every segment would then seem to be lost.
     */
    public void listBucket(ConsistencyChecker checker, BucketIndex.Depth depth) {
        if (options.bucket.given()) {
            checker.listBucket(openBucket(checker.sources().clusterId(), depth));
            checker.whyBucketIsUnlisted().ifPresent(why -> {
                throw CommandException.refused(why + ". Nothing was changed");
            });
        }
    }

    private List<ConsistencyChecker> connect(BucketOwnership ownership) {
        PartitionFilter filter = options.selection.filter();
        CatalogueListing listing = options.selection.openListing(store);
        options.thresholds.expect(store.retention());
        Brokers brokers = options.brokers.connect(context, filter.cluster());
        if (brokers != null) {
            closeActions.push(brokers::close);
        }
        List<String> clusterIds = clusterIds(filter, listing, brokers, ownership);
        for (String id : clusterIds) {
            SourceOfTruthNotice.of(id, store.administration().cluster(id), context.now())
                    .ifPresent(notice -> progress.note(notice));
        }
        List<ConsistencyChecker> checkers = clusterIds.stream()
                .map(id -> new Sources(id, filter, listing, store.administration(), brokers, ownership))
                .map(sources -> new ConsistencyChecker(sources, options.thresholds, context, progress))
                .toList();
        requireMatch(filter, listing, checkers);
        return checkers;
    }

    /**
     * Returns the clusters to check. They need not be registered, because a lost catalogue no longer knows its cluster.
     */
    private static List<String> clusterIds(
            PartitionFilter filter, CatalogueListing listing, @Nullable Brokers brokers, BucketOwnership ownership) {
        if (brokers != null) {
            return List.of(brokers.clusterId());
        }
        if (filter.cluster() != null && ownership == BucketOwnership.ALL_TOPICS) {
            return List.of(filter.cluster());
        }
        return filter.clusters(listing);
    }

    private static void requireMatch(
            PartitionFilter filter, CatalogueListing listing, List<ConsistencyChecker> checkers) {
        if (filter.isPartial()
                && checkers.stream()
                        .allMatch(checker -> checker.topics().selected().isEmpty())) {
            Set<String> names = new TreeSet<>();
            for (ConsistencyChecker checker : checkers) {
                // The checker may have listed only the selected topics, which is not enough to suggest a name.
                listing.partitions(checker.sources().clusterId())
                        .onUnreadable(hasNoName -> {})
                        .forEach(partition -> names.add(partition.topicName()));
            }
            throw filter.noMatch(names);
        }
    }

    private BucketIndex openBucket(String clusterId, BucketIndex.Depth depth) {
        Bucket bucket = options.bucket.open();
        closeActions.push(bucket::close);
        Workers requests = new Workers(options.requests, READ_AHEAD, context.stopped());
        closeActions.push(requests::close);
        BucketIndex index = new BucketIndex(bucket, clusterId, requests, depth, options.bucket.workDirectory());
        closeActions.push(index::close);
        return index;
    }

    /** Fails if the bucket appears to be the wrong one, unless {@code --trust-bucket} was given. */
    public void requireRightBucket(ConsistencyChecker checker, CatalogueMode mode) {
        BucketIndex index = checker.bucketIndex();
        if (index == null || options.trustBucket) {
            return;
        }
        new WrongBucketCheck(checker, index, mode)
                .require(". If this is the right bucket, add --trust-bucket. Nothing was changed");
    }

    @Override
    public void close() {
        closeActions.forEach(Runnable::run);
    }
}

package dev.shelfmark.tool.check;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.run.BucketIndex;
import dev.shelfmark.tool.check.run.Checkers;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.run.WrongBucketCheck;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.StoreHandle;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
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
    private final CatalogueListing listing;
    private final @Nullable Brokers brokers;
    private final Deque<Runnable> closeActions = new ArrayDeque<>();

    /** Connects to the store and the brokers, but not to the bucket yet. */
    public CheckSession(
            SessionOptions options, StoreHandle store, ToolContext context, PrintWriter out, ProgressDisplay progress) {
        this.options = options;
        this.store = store;
        this.context = context;
        this.out = out;
        this.progress = progress;
        this.listing = options.selection.openListing(store);
        this.brokers = options.brokers.connect(context, filter().cluster());
        if (brokers != null) {
            closeActions.push(brokers::close);
        }
    }

    /** The partitions that the operator has selected. */
    public PartitionFilter filter() {
        return options.selection.filter();
    }

    /** The store's listings, at the chosen read rate. */
    public CatalogueListing listing() {
        return listing;
    }

    /** Null if no brokers are configured. */
    public @Nullable Brokers brokers() {
        return brokers;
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
    public FindingsTable newTable(Advice advice) {
        return new FindingsTable(options, advice, out, progress);
    }

    /**
     * Returns a checker for each selected cluster. If a bucket is configured, this also lists the bucket, and only one
     * cluster may be selected.
     */
    List<ConsistencyChecker> openClusters() {
        if (options.bucket.given()) {
            ConsistencyChecker checker = connectToCluster();
            checker.listBucket(openBucket(checker.clusterId(), options.depth()));
            return List.of(checker);
        }
        return connect();
    }

    /** Returns a checker without listing the bucket. Fails if more than one cluster is selected. */
    private ConsistencyChecker connectToCluster() {
        List<ConsistencyChecker> checkers = connect();
        if (checkers.size() > 1) {
            throw CommandException.usage(
                    "the catalogue has several clusters: choose one with --bootstrap-server or --cluster");
        }
        return checkers.get(0);
    }

    /** Returns a checker for a command that changes something. Fails if the brokers are another cluster with the catalogue's id. */
    public ConsistencyChecker connectForChanges() {
        if (options.selection.cluster().isAll()) {
            throw CommandException.usage("this command changes one cluster at a time, so give --cluster its id");
        }
        ConsistencyChecker checker = connectToCluster();
        if (brokers != null) {
            new ClusterIdentity(store.store(), brokers).requireSameCluster(context.now());
        }
        return checker;
    }

    /** Returns a checker that reads a copy of Kafka's metadata topic instead of the store, through the given listing. */
    public ConsistencyChecker connectToCopy(String clusterId, TopicCopy copy, CatalogueListing rows) {
        return new Checkers(filter(), brokers, options.thresholds, context, progress)
                .ofCopy(clusterId, copy, rows, store);
    }

    /**
     * Lists the bucket, if one is configured, for a command that changes something. Fails if the keys do not match the
     * configured layout, even with {@code --trust-bucket}, because every segment would then seem to be lost.
     */
    public void listBucket(ConsistencyChecker checker, BucketIndex.Depth depth) {
        if (options.bucket.given()) {
            checker.listBucket(openBucket(checker.clusterId(), depth));
            checker.whyBucketIsUnlisted().ifPresent(why -> {
                throw CommandException.refused(why + ". Nothing was changed");
            });
        }
    }

    private List<ConsistencyChecker> connect() {
        List<String> clusterIds = clusterIds();
        Checkers builder = new Checkers(filter(), brokers, options.thresholds, context, progress);
        List<ConsistencyChecker> checkers =
                clusterIds.stream().map(id -> builder.of(id, store, listing)).toList();
        requireMatch(checkers);
        return checkers;
    }

    /**
     * Returns the clusters to check. They need not be registered, because a lost catalogue no longer knows its cluster.
     */
    private List<String> clusterIds() {
        if (brokers != null && !options.selection.cluster().isAll()) {
            return List.of(brokers.clusterId());
        }
        String named = filter().cluster();
        return named != null && options.thresholds.ownsAllTopics ? List.of(named) : filter().clusters(listing);
    }

    private void requireMatch(List<ConsistencyChecker> checkers) {
        if (filter().isPartial()
                && checkers.stream()
                        .allMatch(checker -> checker.topics().selected().isEmpty())) {
            Set<String> names = new TreeSet<>();
            for (ConsistencyChecker checker : checkers) {
                // The checker may have listed only the selected topics, which is not enough to suggest a name.
                listing.partitions(checker.clusterId())
                        .onUnreadable(hasNoName -> {})
                        .forEach(partition -> names.add(partition.topicName()));
            }
            throw filter().noMatch(names);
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

    /** Whether the operator vouches that the brokers, the bucket and the database belong together. */
    public boolean trustsBucket() {
        return options.trustBucket;
    }

    /** Fails if the bucket appears to be the wrong one, unless {@code --trust-bucket} was given. */
    public void requireRightBucket(ConsistencyChecker checker, CatalogueMode mode) {
        BucketIndex index = checker.bucketIndex();
        if (index == null || options.trustBucket) {
            return;
        }
        new WrongBucketCheck(checker, index, mode)
                .require(". First " + ClusterIdentity.CHECK_FIRST
                        + ". If this is the right bucket, add --trust-bucket. Nothing was changed");
    }

    @Override
    public void close() {
        closeActions.forEach(Runnable::run);
    }
}

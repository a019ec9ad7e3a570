package dev.shelfmark.tool.check.run;

import com.google.common.collect.Comparators;
import com.google.common.collect.Streams;
import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.audit.status.Refusals;
import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.CheckedPartition;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.outcome.Observations;
import dev.shelfmark.tool.check.rules.ClusterRules;
import dev.shelfmark.tool.check.rules.ExpiredRows;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.Sources;
import dev.shelfmark.tool.check.snapshot.Topics;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.cluster.OutdatedCatalogue;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.log.Gap;
import dev.shelfmark.tool.support.log.GivenUpGaps;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a cluster's catalogue is internally consistent, and that it agrees with the brokers' logs and with the
 * bucket. Changes nothing.
 */
public final class ConsistencyChecker {

    private final Sources sources;
    private final CheckOptions options;
    private final ToolContext context;
    private final ProgressDisplay progress;
    private final Set<String> notes = new LinkedHashSet<>();
    private final Set<PartitionKey> withGivenUpGaps = new HashSet<>();

    private Topics topics;
    private @Nullable BucketIndex index;
    private @Nullable String whyBucketIsUnlisted;
    private List<Finding> ofBucket = List.of();

    /** Creates a checker, which immediately reads the cluster's topics from the catalogue and the brokers. */
    ConsistencyChecker(Sources sources, CheckOptions options, ToolContext context, ProgressDisplay progress) {
        this.sources = sources;
        this.options = options;
        this.context = context;
        this.progress = progress;
        this.topics = Topics.read(sources, options, Set.of(), context.now());
    }

    public String clusterId() {
        return sources.clusterId();
    }

    /** Returns the advice that fits this checker's findings. */
    public Advice advice() {
        return sources.hasDatabase() ? Advice.WITH_CATALOGUE : Advice.WITHOUT_CATALOGUE;
    }

    public boolean selectsAllTopics() {
        return sources.filter().topic() == null;
    }

    /** Returns a reader of all selected partitions, for a pass that applies no rules. */
    SnapshotReader newReader(CatalogueMode mode, boolean endsOnly) {
        return new SnapshotReader(this, sources, CheckScope.all(mode), null, endsOnly);
    }

    /** The topics as they were last read; see {@link #reloadTopics}. */
    public Topics topics() {
        return topics;
    }

    CheckOptions options() {
        return options;
    }

    public Instant now() {
        return context.now();
    }

    /** The listing of the bucket, or null if no bucket is being compared. */
    public @Nullable BucketIndex bucketIndex() {
        return index;
    }

    /** Asks the catalogue and the brokers again which topics and partitions exist. */
    public void reloadTopics() {
        topics = Topics.read(sources, options, index == null ? Set.of() : index.partitions(), context.now());
    }

    /** Lists a bucket, so that all later runs compare the catalogue with it. */
    public void listBucket(BucketIndex bucket) {
        index = bucket;
        Map<UUID, String> names = new HashMap<>();
        topics.selected().forEach(key -> names.put(key.topicId(), topics.name(key)));
        // If the catalogue is empty, we will need every segment's description, so we start reading during the listing.
        Predicate<UUID> readNow = topicId -> topics.listed().isEmpty() && topics.isOurs(topicId);
        bucket.list(names, sources.filter(), topics::version, readNow, progressCounter("segments listed"));
        if (bucket.partitions().isEmpty() && !bucket.bucket().hasInventory()) {
            bucket.bucket().keyOfAnotherLayout(names).ifPresent(key -> {
                index = null;
                whyBucketIsUnlisted = "cannot list the segments in " + bucket.bucket() + ", because keys such as " + key
                        + " do not follow this --layout (docs/reference/bucket.md)";
            });
        }
        reloadTopics();
    }

    /**
     * Decides, before any run of a command that only reads, whether the bucket may be the wrong one or an old copy. For that,
     * {@link WrongBucketCheck} reads the partitions on its own, and a single missing segment can be enough if it is the newest.
     * Later runs then leave the bucket out and say so, instead of reporting a loss, but still report everything else.
     */
    public void dropBucketIfSuspect(CatalogueMode mode) {
        if (index == null) {
            return;
        }
        WrongBucketCheck.Verdict verdict = new WrongBucketCheck(this, index, mode).judgeByBroker();
        ofBucket = verdict.findings();
        if (verdict.doubt() != null) {
            index = null;
            whyBucketIsUnlisted = verdict.doubt() + ". First " + ClusterIdentity.CHECK_FIRST
                    + ". If this is the right bucket, run 'shelfmark check --trust-bucket'";
        }
    }

    /** Returns why the bucket passed to {@link #listBucket} is left out of all runs; empty if it is compared. */
    public Optional<String> whyBucketIsUnlisted() {
        return Optional.ofNullable(whyBucketIsUnlisted);
    }

    public void requireRunning() {
        context.requireRunning();
    }

    /** Returns a counter that shows progress, and fails when the command is stopped. */
    Runnable progressCounter(String what) {
        AtomicLong steps = new AtomicLong();
        return () -> {
            context.requireRunning();
            steps.incrementAndGet();
            progress.showStatus(() -> what + ": " + Formats.count(steps.get()));
        };
    }

    /** Reads the cluster's current status. The status in {@link #topics} may be older. */
    public ClusterStatus readStatus() {
        return sources.readStatus(context.now());
    }

    /** Reads the cluster's current {@linkplain ClusterStatus#state state}. */
    public ClusterState state() {
        return readStoredStatus().state();
    }

    private ClusterStatus readStoredStatus() {
        return ClusterStatus.read(sources.administration(), sources.clusterId(), context.now());
    }

    /** Returns why Kafka's metadata topic is the source of truth, although this checker reads a catalogue; empty if it is not. */
    public Optional<String> whyOutdated() {
        return OutdatedCatalogue.why(topics.status(), sources.administration(), sources.listing(), sources.brokers());
    }

    /** Reads what the brokers' plugins report during a migration or after a rollback, while a copy stands in for the catalogue. */
    public Optional<ClusterStatus> statusOfPlugin() {
        return sources.readStatusOfPlugin(context.now());
    }

    /** Reads the brokers' current refusals from the store. */
    public Refusals refusals() {
        return readStatus().refusals();
    }

    /** Whether the cluster was ready when the topics were read, and no broker refused the catalogue. */
    public boolean isInUse() {
        return topics.status().state() == ClusterState.READY
                && !topics.status().refusals().isCatalogueRefused();
    }

    /** Whether the brokers run the plugin, and none has reported a problem with its protection of retention. */
    public boolean protectsRetention() {
        return sources.hasDatabase()
                && ExpiredRows.unprotectedBroker(topics.status()).isEmpty();
    }

    public void requireReady() {
        ClusterState state = state();
        if (state != ClusterState.READY) {
            throw CommandException.refused("cluster " + sources.clusterId() + " is " + StateMeaning.name(state)
                    + ", so its rows cannot be changed. Run 'shelfmark state' to see the next step");
        }
    }

    /**
     * Finds what is now wrong with the cluster as a whole, and with the settings of its topics, for a command that is about
     * to change something. Fails if the heartbeats cannot be read, because they may show a broker of another cluster.
     */
    public List<Finding> clusterFindings() {
        ClusterStatus status = readStatus();
        status.whyHeartbeatsAreUnknown().ifPresent(why -> {
            throw CommandException.store(why + ". Nothing was changed", null);
        });
        return clusterFindings(status);
    }

    private List<Finding> clusterFindings(ClusterStatus status) {
        TopicCopy copy = sources.copy();
        if (copy == null) {
            return ClusterRules.evaluate(sources, status, topics, notes::add);
        }
        List<Finding> findings = new ArrayList<>(ClusterRules.evaluateWithoutCatalogue(sources, topics, copy));
        statusOfPlugin()
                .ifPresent(
                        plugin -> findings.addAll(ClusterRules.ofProblems(clusterId(), plugin.problems(), notes::add)));
        return findings;
    }

    /** Returns the first two finished segments that a consumer reads from this offset on. */
    public List<SegmentRecord> nextTwoSegments(PartitionKey key, long offset) {
        return Streams.stream(sources.listing().segments(key, Kept.LIVE).onUnreadable(reportedByCheck -> {}))
                .filter(row -> row.finished() && row.endOffset() >= offset)
                .collect(Comparators.least(2, Comparator.comparingLong(SegmentRecord::endOffset)));
    }

    /** What a check noticed besides its findings, such as an untested Kafka version. */
    public Set<String> notes() {
        return notes;
    }

    /** Remembers a partition that has given-up gaps on record, and adds a note for each of these gaps. */
    void noteGivenUp(PartitionSnapshot snapshot, List<Gap> gaps) {
        GivenUpGaps recorded = snapshot.rows().givenUp();
        if (!recorded.isEmpty()) {
            withGivenUpGaps.add(snapshot.key());
        }
        gaps.forEach(gap -> notes.add(
                "consumers pass the gap in " + gap + ", which was given up at " + Formats.time(recorded.timeOf(gap))));
    }

    /** The partitions in which the runs so far have found the record of a given-up gap. */
    public Set<PartitionKey> partitionsWithGivenUpGaps() {
        return Set.copyOf(withGivenUpGaps);
    }

    /**
     * Passes all findings to the consumer, first those about the whole cluster, and then those of each partition.
     *
     * @throws CommandException if the brokers or the bucket cannot be read, or the command is stopped
     */
    public CheckSummary check(Consumer<List<Finding>> reported) {
        return check(Observations.ofSingleRun(), reported);
    }

    /** Like {@link #check(Consumer)}, but also judges by what earlier checks have seen, and adds what this one sees. */
    public CheckSummary check(Observations observations, Consumer<List<Finding>> reported) {
        Consumer<List<Finding>> found = reporting(reported);
        // The monitor leaves the replicas to its quick rounds.
        return observations.isSingleRun() || options.quick
                ? ReplicaCheck.around(
                        sources, topics, observations, found, notes::add, late -> checkRows(observations, late, found))
                : checkRows(observations, List.of(), found);
    }

    private CheckSummary checkRows(
            Observations observations, List<Finding> lateReplicas, Consumer<List<Finding>> found) {
        List<Finding> ofCluster = clusterFindings(topics.status());
        Optional<String> whyOutdated = whyOutdated();
        if (whyOutdated.isPresent()) {
            // Brokers are not meant to use the catalogue in this state, and it lacks their changes since the import.
            found.accept(ofCluster.stream()
                    .filter(finding -> finding.cause() != FindingCause.CLUSTER_PAUSED)
                    .toList());
            String reason = "the segments were not examined, because " + whyOutdated.get()
                    + ". Check this cluster alone, with its brokers (--bootstrap-server) and a login that may read that topic. If the catalogue was lost, follow docs/guides/recovery.md";
            return new CheckSummary(
                    0, 0, 0, Set.of(new CheckSummary.Omission(CheckSummary.Unexamined.COVERAGE, reason)));
        }
        found.accept(ofCluster);
        found.accept(ofBucket);
        if (ofCluster.stream().anyMatch(Finding::needsRecovery)) {
            return checkPartitions(CheckScope.all(CatalogueMode.PAUSED), found);
        }
        if (topics.status().state() != ClusterState.READY) {
            // Brokers that do not use the catalogue upload nothing, and do not answer timestamp lookups.
            return checkPartitions(found);
        }
        OutcomeCheck outcomes = new OutcomeCheck(this, sources, observations, notes::add).besides(lateReplicas);
        return run(new CheckRun(this, sources, CheckScope.all(CatalogueMode.IN_USE), outcomes), found);
    }

    /** Checks all selected partitions of a catalogue that is in use, without looking at outcomes. */
    public CheckSummary checkPartitions(Consumer<List<Finding>> found) {
        return checkPartitions(CheckScope.all(CatalogueMode.IN_USE), found);
    }

    /** Checks the partitions in a scope, without looking at outcomes. */
    public CheckSummary checkPartitions(CheckScope scope, Consumer<List<Finding>> found) {
        return run(new CheckRun(this, sources, scope, null), found);
    }

    /** Passes the result for each partition of a scope to the consumer, even if the partition has no findings. */
    public void checkEach(CheckScope scope, Consumer<CheckedPartition> checked) {
        new CheckRun(this, sources, scope, null).forEachPartition((partition, snapshot) -> checked.accept(partition));
        progress.end();
    }

    /** Passes a current snapshot of each of these partitions to the consumer. */
    public void readEach(Set<PartitionKey> keys, Consumer<PartitionSnapshot> read) {
        new CheckRun(this, sources, new CheckScope(CatalogueMode.IN_USE, keys::contains, keys), null)
                .forEachPartition((partition, snapshot) -> read.accept(snapshot));
        progress.end();
    }

    /**
     * Checks the partitions of the selected topic as {@link #check} does, but in any state of the cluster, and also passes on
     * their rows.
     *
     * @param keys the topic's partitions, which are examined even if they have never been tiered
     * @param stoppedLeaders the partitions whose leaders are known not to use the catalogue. We do not look for their
     *     stalls, because such a leader does not answer requests for offsets by timestamp
     * @param later receives the findings about the whole topic, and those that are only known at the end
     */
    public CheckSummary checkTopic(
            Set<PartitionKey> keys,
            Set<PartitionKey> stoppedLeaders,
            BiConsumer<CheckedPartition, PartitionSnapshot> each,
            Consumer<List<Finding>> later) {
        later.accept(ClusterRules.ofTopicSettings(sources, topics));
        Observations observations = Observations.ofSingleRun();
        CheckSummary summary = ReplicaCheck.around(sources, topics, observations, later, notes::add, late -> {
            OutcomeCheck outcomes = new OutcomeCheck(this, sources, observations, notes::add)
                    .except(stoppedLeaders)
                    .besides(late);
            return new CheckRun(this, sources, new CheckScope(CatalogueMode.IN_USE, keys::contains, keys), outcomes)
                    .run(
                            (partition, snapshot) ->
                                    each.accept(partition.withFindings(shown(partition.findings())), snapshot),
                            reporting(later));
        });
        progress.end();
        return summary;
    }

    /** Wraps a consumer so that it gets only the findings that an operator should see. */
    private Consumer<List<Finding>> reporting(Consumer<List<Finding>> reported) {
        return findings -> reported.accept(shown(findings));
    }

    private List<Finding> shown(List<Finding> findings) {
        return new ShownFindings(sources.hasDatabase(), index != null, options.quick).among(findings);
    }

    private CheckSummary run(CheckRun check, Consumer<List<Finding>> found) {
        CheckSummary summary = check.run(found);
        progress.end();
        return summary;
    }
}

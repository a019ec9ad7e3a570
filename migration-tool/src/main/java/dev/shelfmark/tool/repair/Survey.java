package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Human;
import dev.shelfmark.tool.cli.console.ProgressDisplay;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.inspect.PartitionFilter;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.LogRange;
import dev.shelfmark.tool.repair.Kind.Remedy;
import dev.shelfmark.tool.repair.Kind.Severity;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Gathers the evidence on a cluster, one partition at a time, and lets the rules judge it. Changes nothing.
 *
 * <p>Brokers write while a partition is read. So findings count only if its version was the same before and after;
 * otherwise it is read again. If it changes during every read, only what all reads agree on counts, and no mismatch of
 * the head, which has a meaning only at one version.
 */
public final class Survey {

    static final Comparator<PartitionKey> ORDER =
            Comparator.comparing(PartitionKey::topicId).thenComparingInt(PartitionKey::partition);

    private static final int MAX_READS = 5;
    private static final Backoff PAUSES = new Backoff(Duration.ofMillis(50), Duration.ofMillis(100));

    /**
     * Whom a survey asks, and about what.
     *
     * @param brokers null if none are named, or if they form another cluster
     */
    public record Sources(
            String clusterId,
            PartitionFilter filter,
            CatalogueListing listing,
            StoreAdministration administration,
            @Nullable Brokers brokers) {}

    private final Sources sources;
    private final @Nullable Brokers brokers;
    private final SurveyOptions options;
    private final ToolContext context;
    private final ProgressDisplay progress;
    private final Set<String> doubts = new TreeSet<>();

    private Topics topics;
    private @Nullable BucketIndex index;
    private boolean allTopicsAreOurs;
    private long partitions;
    private long segments;
    private boolean localStartsKnown;
    private boolean leaderless;

    /** Reads the cluster's topics. */
    public Survey(Sources sources, SurveyOptions options, ToolContext context, ProgressDisplay progress) {
        this.sources = sources;
        this.brokers = sources.brokers();
        this.options = options;
        this.context = context;
        this.progress = progress;
        this.topics = readTopics();
    }

    private Topics readTopics() {
        return new Topics(
                sources.clusterId(),
                sources.listing(),
                brokers,
                context.clock().instant().minus(options.age));
    }

    Sources sources() {
        return sources;
    }

    /** The number of partitions with rows or objects in the last run. */
    long partitions() {
        return partitions;
    }

    /** The number of rows in the last run. */
    long segments() {
        return segments;
    }

    /** What the last run could not find out, as clauses. */
    public Set<String> doubts() {
        return doubts;
    }

    /** Whether the brokers, if any are named, let the last run see gaps before the first segment and after the last. */
    boolean sawAllGaps() {
        return brokers == null || (localStartsKnown && !topics.all().isEmpty());
    }

    /** Whether the last run has left out the objects of some partitions, because the brokers did not speak of them. */
    boolean skippedSome() {
        return leaderless || !topics.hidden().isEmpty();
    }

    /** Whether the filter selects anything that the catalogue or the brokers have. */
    boolean selectsSomething() {
        return topics.expected().stream().anyMatch(this::selected);
    }

    private boolean selected(PartitionKey key) {
        Topics.Topic topic = topics.all().get(key.topicId());
        return !topics.foreign(key.topicId()) && sources.filter().passes(key, topic == null ? "" : topic.name());
    }

    /**
     * Lists a bucket, with which all later runs compare the catalogue.
     *
     * @param ours whether topics that only the bucket has count as this cluster's
     */
    void list(BucketIndex bucket, boolean ours) {
        index = bucket;
        allTopicsAreOurs = ours;
        Map<UUID, String> names = new HashMap<>();
        topics.expected().stream()
                .filter(this::selected)
                .forEach(key -> names.put(
                        key.topicId(),
                        Objects.requireNonNull(topics.all().get(key.topicId())).name()));
        // An empty catalogue needs every segment, so reading need not wait for the end of the listing.
        bucket.list(
                names,
                sources.filter().topic() != null,
                topicId -> topics.listed().isEmpty() && isOurs(topicId),
                listed -> step(() -> "listed " + Human.count(listed) + " segments"));
        topics = readTopics();
    }

    private boolean isOurs(UUID topicId) {
        return topics.all().containsKey(topicId) || (allTopicsAreOurs && !topics.foreign(topicId));
    }

    private void step(Supplier<String> soFar) {
        if (context.stopped().getAsBoolean()) {
            throw ToolFailure.refused("stopped before the end; run the same command again");
        }
        progress.soFar(soFar);
    }

    /**
     * Says why the bucket looks like a wrong one: it has nothing of the cluster, or ends before the catalogue does. Lost
     * objects look different, because a lifecycle rule or a person leaves the later uploads.
     */
    Optional<String> suspicion(boolean closed) {
        BucketIndex bucket = Objects.requireNonNull(index);
        if (bucket.partitions().stream().noneMatch(key -> isOurs(key.topicId()))) {
            boolean expected = closed
                    || !bucket.partitions().isEmpty()
                    || topics.listed().values().stream()
                            .anyMatch(partition -> partition.liveSegments() > 0 && selected(partition.key()));
            return expected ? Optional.of("has no segment of cluster " + sources.clusterId()) : Optional.empty();
        } else if (topics.listed().isEmpty()) {
            return Optional.empty();
        }
        LongSummaryStatistics there = new LongSummaryStatistics();
        LongSummaryStatistics lost = new LongSummaryStatistics();
        List<BucketIndex.Segment> lastWithoutRow = new ArrayList<>();
        forEach(closed, Map.of(), read -> {
            Evidence evidence = read.get();
            bucket.lookForLost(evidence);
            for (SegmentRecord row : evidence.rows().in(COPY_SEGMENT_FINISHED)) {
                // The row's time, because the objects of a copy have the time of the copying.
                if (evidence.objectsOf(row) != null) {
                    there.accept(row.eventTimestampMs());
                } else if (evidence.lost(row)) {
                    lost.accept(row.eventTimestampMs());
                }
            }
            if (evidence.topic().standing() != Topics.Standing.UNKNOWN) {
                List<BucketIndex.Segment> withoutRow = Objects.requireNonNull(evidence.objects()).values().stream()
                        .filter(segment ->
                                segment.complete() && !evidence.rows().byId().containsKey(segment.id()))
                        .toList();
                // Only some layouts have the offset in their keys.
                withoutRow.stream()
                        .max(Comparator.comparing(BucketIndex.Segment::firstKey))
                        .ifPresent(lastWithoutRow::add);
                withoutRow.stream()
                        .max(Comparator.comparing(BucketIndex.Segment::writtenMs))
                        .ifPresent(lastWithoutRow::add);
            }
        });
        return lost.getMax() > there.getMax()
                        && lastWithoutRow.stream().allMatch(segment -> bucket.uploadedMs(segment) < lost.getMax())
                ? Optional.of("lacks the newest segment of the catalogue, of " + Instant.ofEpochMilli(lost.getMax())
                        + ", and " + Human.count(lost.getCount() - 1) + " more")
                : Optional.empty();
    }

    /** Finds everything, for those who only read: what {@link #ofCluster} and {@link #run} find, and stalled uploads. */
    public void check(Consumer<List<Finding>> found) {
        List<Finding> ofCluster = ofCluster();
        found.accept(ofCluster);
        boolean closed = ofCluster.stream().anyMatch(finding -> finding.kind().remedy() == Remedy.RECOVER);
        // Brokers that do not use the catalogue upload nothing, and do not answer questions about timestamps.
        if (closed || state() != ClusterState.READY) {
            run(closed, found);
            return;
        }
        Uploads uploads = new Uploads(
                brokers, topics.expected().stream().filter(this::selected).toList(), topics);
        examineAll(false, (evidence, findings) -> found.accept(uploads.judge(evidence, findings)), found);
    }

    /** The cluster's state. One that is not registered is as closed as one that is restoring. */
    ClusterState state() {
        return sources.administration()
                .cluster(sources.clusterId())
                .map(ClusterRecord::state)
                .orElse(ClusterState.RESTORING);
    }

    /** Finds what is wrong with the cluster as a whole, and with the settings of its topics. */
    List<Finding> ofCluster() {
        return ClusterRules.judge(sources, topics, context.clock().instant());
    }

    /**
     * Passes on the findings of one partition after another, each in the order of their kinds.
     *
     * @param closed whether to judge the catalogue as one that is being recovered
     */
    public void run(boolean closed, Consumer<List<Finding>> found) {
        examineAll(closed, (evidence, findings) -> found.accept(findings), found);
    }

    private void examineAll(
            boolean closed, BiConsumer<Evidence, List<Finding>> examined, Consumer<List<Finding>> unreadable) {
        doubts.clear();
        leaderless = false;
        forEach(closed, localStarts(), read -> examine(read, examined));
        // Last, so that a head that was mended meanwhile is not among them.
        sources.listing()
                .partitions(sources.clusterId())
                .onUnreadable(row -> unreadable.accept(List.of(Finding.of(
                        Kind.UNREADABLE_ROW,
                        new Finding.Place(sources.clusterId(), row.id(), "", null),
                        row.reason()))))
                .forEach(readable -> {});
        if (brokers != null && topics.all().isEmpty()) {
            doubts.add("the brokers show this login no topic");
        }
        if (!topics.hidden().isEmpty()) {
            doubts.add("the brokers hide topics from this login ("
                    + topics.hidden().stream().limit(5).collect(Collectors.joining(", "))
                    + "); grant it Describe and DescribeConfigs on every topic");
        }
        progress.end();
    }

    private Map<PartitionKey, Long> localStarts() {
        Map<PartitionKey, Long> starts = new HashMap<>();
        localStartsKnown = false;
        try {
            if (brokers != null) {
                brokers.localStarts()
                        .forEach((partition, start) ->
                                starts.put(KafkaMapping.key(sources.clusterId(), partition), start));
                localStartsKnown = true;
            }
        } catch (ToolFailure e) {
            doubts.add("it is not known what brokers have in the remote storage only: " + e.getMessage());
        }
        return starts;
    }

    /** Passes on, for each selected partition, a function that reads its evidence. */
    private void forEach(boolean closed, Map<PartitionKey, Long> localStarts, Consumer<Supplier<Evidence>> each) {
        partitions = 0;
        segments = 0;
        BucketIndex bucket = index;
        Set<PartitionKey> left = new TreeSet<>(ORDER);
        left.addAll(topics.expected());
        left.addAll(bucket == null ? Set.of() : bucket.partitions());
        left.removeIf(key -> !selected(key));
        Map<PartitionKey, LogRange> logs = topics.logs(left);
        BiConsumer<PartitionKey, Map<UUID, BucketIndex.Segment>> visit = (key, objects) -> {
            if (left.remove(key)) {
                partitions += topics.listed().containsKey(key) || !objects.isEmpty() ? 1 : 0;
                Topics.Topic topic = topic(key, objects);
                each.accept(() -> new Evidence(
                        key,
                        topic,
                        rows(key, closed),
                        logs.getOrDefault(key, LogRange.UNKNOWN),
                        localStarts.getOrDefault(key, 0L),
                        bucket == null ? null : objects,
                        closed,
                        context.clock().instant(),
                        options));
            }
        };
        if (bucket != null) {
            bucket.forEach(visit);
        }
        List.copyOf(left).forEach(key -> visit.accept(key, new ConcurrentSkipListMap<>()));
    }

    private Topics.Topic topic(PartitionKey key, Map<UUID, BucketIndex.Segment> objects) {
        Topics.Topic known = topics.all().get(key.topicId());
        return known != null
                ? known
                : topics.discover(key.topicId(), Objects.requireNonNull(index).topicName(objects), allTopicsAreOurs);
    }

    private Rows rows(PartitionKey key, boolean closed) {
        Rows rows = Rows.read(
                sources.listing(),
                key,
                listedVersion(key),
                () -> step(() -> "read " + Human.count(partitions) + " partitions"));
        if (index != null && closed) {
            // Rows that come back get the same fields of custom metadata as those that are left.
            for (SegmentRecord row : rows.in(COPY_SEGMENT_FINISHED)) {
                index.bucket().learnFrom(row.customMetadata());
            }
        }
        return rows;
    }

    private long listedVersion(PartitionKey key) {
        PartitionSummary listed = topics.listed().get(key);
        return listed == null ? 0 : listed.version();
    }

    private void examine(Supplier<Evidence> read, BiConsumer<Evidence, List<Finding>> examined) {
        Evidence evidence = read.get();
        List<Finding> findings = judge(evidence);
        long before = listedVersion(evidence.key());
        Set<Object> always = identities(findings);
        for (int reads = 1; !findings.isEmpty() && evidence.rows().head().version() != before; reads++) {
            if (reads == MAX_READS) {
                findings.removeIf(
                        finding -> finding.kind() == Kind.HEAD_MISMATCH || !always.contains(finding.identity()));
                doubts.add("some partitions changed during every read, so their heads were not compared");
                break;
            }
            LockSupport.parkNanos(PAUSES.pause(reads).toNanos());
            before = evidence.rows().head().version();
            evidence = read.get();
            findings = judge(evidence);
            always.retainAll(identities(findings));
        }
        segments += evidence.rows().all().size();
        examined.accept(evidence, findings);
    }

    private static Set<Object> identities(List<Finding> findings) {
        return findings.stream().map(Finding::identity).collect(Collectors.toCollection(HashSet::new));
    }

    private List<Finding> judge(Evidence evidence) {
        Topics.Standing standing = evidence.topic().standing();
        if (index != null) {
            if (standing == Topics.Standing.PRESENT || standing == Topics.Standing.ASSUMED) {
                index.describe(evidence);
            }
            index.lookForLost(evidence);
        }
        if (standing == Topics.Standing.PRESENT && evidence.log().start() < 0) {
            leaderless = true;
            doubts.add("a partition of " + evidence.topic().name() + " has no leader");
        }
        List<Finding> findings = SegmentRules.judge(evidence);
        if (findings.stream()
                .anyMatch(finding -> finding.kind().severity() == Severity.LOSS
                        || (finding.kind().severity() == Severity.ERROR && !evidence.closed()))) {
            // Retention and producers have moved the log since it was asked for.
            LogRange log = topics.logs(List.of(evidence.key())).getOrDefault(evidence.key(), evidence.log());
            findings = SegmentRules.judge(evidence.with(log));
        }
        findings.addAll(RowRules.judge(evidence));
        findings.sort(Comparator.comparing(Finding::kind));
        return findings;
    }
}

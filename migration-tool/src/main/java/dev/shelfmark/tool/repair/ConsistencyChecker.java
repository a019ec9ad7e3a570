package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cli.PartitionFilter;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Formats;
import dev.shelfmark.tool.cli.console.ProgressDisplay;
import dev.shelfmark.tool.cli.failure.CommandException;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.LogRange;
import dev.shelfmark.tool.kafka.PartitionLog;
import dev.shelfmark.tool.repair.FindingType.Severity;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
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
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Gathers the evidence on a cluster, one partition at a time, and lets the rules judge it. Changes nothing.
 *
 * <p>Brokers write while a partition is read. So findings count only if its version was the same before and after;
 * otherwise it is read again. If it changes during every read, only what all reads agree on counts, and no mismatch of
 * the head, which has a meaning only at one version.
 */
public final class ConsistencyChecker {

    private static final Comparator<PartitionKey> ORDER =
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
    private final CheckOptions options;
    private final ToolContext context;
    private final ProgressDisplay progress;

    private Topics topics;
    private @Nullable BucketIndex index;

    /** Reads the cluster's topics. */
    public ConsistencyChecker(Sources sources, CheckOptions options, ToolContext context, ProgressDisplay progress) {
        this.sources = sources;
        this.brokers = sources.brokers();
        this.options = options;
        this.context = context;
        this.progress = progress;
        this.topics = new Topics(sources, options, context.now());
    }

    Sources sources() {
        return sources;
    }

    Topics topics() {
        return topics;
    }

    /** Asks the catalogue and the brokers anew which topics and partitions there are. */
    void reloadTopics() {
        topics = new Topics(sources, options, context.now());
    }

    /** Lists a bucket, with which all later runs compare the catalogue. */
    void list(BucketIndex bucket) {
        index = bucket;
        Map<UUID, String> names = new HashMap<>();
        topics.selected().forEach(key -> names.put(key.topicId(), topics.name(key)));
        // An empty catalogue needs every segment, so reading need not wait for the end of the listing.
        Predicate<UUID> readNow = topicId -> topics.listed().isEmpty() && topics.isOurs(topicId);
        bucket.list(names, sources.filter().topic() != null, readNow, steps("segments listed"));
        reloadTopics();
    }

    /** Returns a counter that shows progress, and fails when the command is stopped. */
    private Runnable steps(String what) {
        AtomicLong steps = new AtomicLong();
        return () -> {
            context.requireRunning();
            steps.incrementAndGet();
            progress.soFar(() -> what + ": " + Formats.count(steps.get()));
        };
    }

    /**
     * Says why the bucket looks like a wrong one: it has nothing of the cluster, or ends before the catalogue does. Lost
     * objects look different, because a lifecycle rule or a person leaves the later uploads.
     */
    Optional<String> suspicion(boolean closed) {
        BucketIndex bucket = Objects.requireNonNull(index);
        if (bucket.partitions().stream().noneMatch(key -> topics.isOurs(key.topicId()))) {
            boolean expected = closed
                    || !bucket.partitions().isEmpty()
                    || topics.listed().values().stream()
                            .anyMatch(partition -> partition.liveSegments() > 0 && topics.selected(partition.key()));
            return expected ? Optional.of("has no segment of cluster " + sources.clusterId()) : Optional.empty();
        } else if (topics.listed().isEmpty()) {
            return Optional.empty();
        }
        LongSummaryStatistics there = new LongSummaryStatistics();
        LongSummaryStatistics lost = new LongSummaryStatistics();
        List<BucketIndex.Segment> lastWithoutRow = new ArrayList<>();
        Run run = new Run(closed);
        run.gather(snapshot -> {
            bucket.searchLostObjects(snapshot);
            // A broker may have deleted a segment since its row was read.
            PartitionRows after = snapshot.lost().isEmpty() ? snapshot.rows() : run.rows(snapshot.key());
            for (SegmentRecord row : snapshot.rows().in(COPY_SEGMENT_FINISHED)) {
                // The row's time, because the objects of a copy have the time of the copying.
                if (snapshot.objectsOf(row) != null) {
                    there.accept(row.eventTimestampMs());
                } else if (snapshot.lost(row) && row.equals(after.byId().get(row.segmentId()))) {
                    lost.accept(row.eventTimestampMs());
                }
            }
            List<BucketIndex.Segment> withoutRow = Objects.requireNonNull(snapshot.objects()).values().stream()
                    .filter(segment ->
                            segment.complete() && !snapshot.rows().byId().containsKey(segment.id()))
                    .toList();
            if (snapshot.topic().existence() != Topics.TopicExistence.UNKNOWN && !withoutRow.isEmpty()) {
                // Only some layouts have the offset in their keys.
                lastWithoutRow.add(Collections.max(withoutRow, Comparator.comparing(BucketIndex.Segment::firstKey)));
                lastWithoutRow.add(Collections.max(
                        withoutRow,
                        Comparator.comparing(segment -> segment.stored().writtenMs())));
            }
        });
        return lost.getMax() > there.getMax()
                        && lastWithoutRow.stream().allMatch(segment -> bucket.uploadedMs(segment) < lost.getMax())
                ? Optional.of("lacks the newest segment of the catalogue, of " + Instant.ofEpochMilli(lost.getMax())
                        + ", and " + Formats.count(lost.getCount() - 1) + " more")
                : Optional.empty();
    }

    /** The cluster's state. One that is not registered is as closed as one that is restoring. */
    ClusterState state() {
        return sources.administration()
                .cluster(sources.clusterId())
                .map(ClusterRecord::state)
                .orElse(ClusterState.RESTORING);
    }

    /** Finds what is wrong with the cluster as a whole, and with the settings of its topics. */
    List<Finding> clusterFindings() {
        return ClusterRules.evaluate(sources, topics, context.now());
    }

    /** Finds everything, for those who only read: what {@link #clusterFindings} and {@link #run} find, and stalled uploads. */
    public Run check(Consumer<List<Finding>> found) {
        List<Finding> clusterFindings = clusterFindings();
        found.accept(clusterFindings);
        Run run = new Run(clusterFindings.stream().anyMatch(Finding::needsRecovery));
        // Brokers that do not use the catalogue upload nothing, and do not answer questions about timestamps.
        if (!run.closed && state() == ClusterState.READY) {
            Set<String> names = topics.selected().stream()
                    .map(key -> Objects.requireNonNull(topics.all().get(key.topicId())))
                    .filter(topic -> topic.existence().exists())
                    .map(Topics.Topic::name)
                    .collect(Collectors.toSet());
            run.uploading = brokers == null ? Map.of() : brokers.logs(names);
        }
        return run.judgeAll(found);
    }

    /**
     * Passes on the findings of one partition after another, each in the order of their kinds.
     *
     * @param closed whether to judge the catalogue as one that is being recovered
     */
    public Run run(boolean closed, Consumer<List<Finding>> found) {
        return new Run(closed).judgeAll(found);
    }

    /** One pass over the selected partitions. */
    public final class Run {

        private final boolean closed;
        private final Set<String> doubts = new TreeSet<>();
        private final Runnable pages = steps("pages read");
        private final Map<PartitionKey, Long> localStarts = new HashMap<>();

        /** The brokers' logs; null unless it looks for stalled uploads. */
        private @Nullable Map<TopicIdPartition, PartitionLog> uploading;

        /** The number of partitions with rows or objects. */
        long partitions;

        long segments;

        /** Whether the brokers, if any are named, let it see gaps before the first segment and after the last. */
        boolean sawAllGaps = true;

        /** Whether it has left out the objects of some partitions, because the brokers did not speak of them. */
        boolean skippedSome;

        private Run(boolean closed) {
            this.closed = closed;
        }

        /** What it could not find out, as clauses. */
        public Set<String> doubts() {
            return doubts;
        }

        private Run judgeAll(Consumer<List<Finding>> found) {
            if (brokers != null) {
                askForLocalStarts(brokers);
            }
            Set<PartitionKey> reported = new HashSet<>();
            gather(snapshot -> {
                List<Finding> findings = judgeSettled(snapshot);
                // A head that is only missing is no loss: it comes back when its partition is mended.
                if (!snapshot.rows().unreadable().isEmpty() || findings.stream().anyMatch(Finding::needsRecovery)) {
                    reported.add(snapshot.key());
                }
                found.accept(findings);
            });
            for (Finding head : topics.unreadable()) {
                PartitionKey key =
                        head.place().partition() == null ? null : head.place().key();
                if (head.place().clusterId().equals(sources.clusterId()) && !reported.contains(key)) {
                    boolean selected = key != null && sources.filter().passes(key, topics.name(key));
                    found.accept(List.of(head.withAction(selected ? new Finding.DiscardUnreadable() : null)));
                }
            }
            if (brokers != null && topics.all().isEmpty()) {
                sawAllGaps = false;
                doubts.add("the brokers show this login no topic");
            }
            if (!topics.hidden().isEmpty()) {
                skippedSome = true;
                doubts.add("the brokers hide topics from this login ("
                        + topics.hidden().stream().limit(5).collect(Collectors.joining(", "))
                        + "); grant it Describe and DescribeConfigs on every topic");
            }
            progress.end();
            return this;
        }

        private void askForLocalStarts(Brokers cluster) {
            try {
                cluster.localStarts()
                        .forEach((id, start) -> localStarts.put(KafkaMapping.key(sources.clusterId(), id), start));
            } catch (CommandException e) {
                sawAllGaps = false;
                doubts.add("it is not known what brokers have in the remote storage only: " + e.getMessage());
            }
        }

        private void gather(Consumer<PartitionSnapshot> each) {
            Set<PartitionKey> keys = new TreeSet<>(ORDER);
            keys.addAll(topics.selected());
            if (index != null) {
                index.partitions().stream().filter(topics::selected).forEach(keys::add);
            }
            Map<PartitionKey, LogRange> logs = topics.logs(keys);
            for (PartitionKey key : keys) {
                Map<UUID, BucketIndex.Segment> objects = index == null ? Map.of() : index.segments(key);
                partitions += topics.listed().containsKey(key) || !objects.isEmpty() ? 1 : 0;
                each.accept(new PartitionSnapshot(
                        key,
                        topics.topic(key.topicId(), () -> index == null ? Optional.empty() : index.topicName(objects)),
                        rows(key),
                        logs.getOrDefault(key, LogRange.UNKNOWN),
                        localStarts.getOrDefault(key, sawAllGaps ? 0L : -1L),
                        index == null ? null : objects,
                        closed,
                        context.now(),
                        options));
            }
        }

        private PartitionRows rows(PartitionKey key) {
            PartitionRows rows = PartitionRows.read(sources.listing(), key, topics.version(key), pages);
            if (index != null && closed) {
                // Rows that come back get the same fields of custom metadata as those that are left.
                for (SegmentRecord row : rows.in(COPY_SEGMENT_FINISHED)) {
                    index.bucket().learnFrom(row.customMetadata());
                }
            }
            return rows;
        }

        /** Reads a partition again as long as it has findings and changes. */
        private List<Finding> judgeSettled(PartitionSnapshot first) {
            PartitionSnapshot snapshot = first;
            List<Finding> findings = evaluate(snapshot);
            long before = topics.version(snapshot.key());
            Map<Object, Integer> seen = new HashMap<>();
            for (int reads = 1; !findings.isEmpty() && snapshot.rows().head().version() != before; reads++) {
                findings.forEach(finding -> seen.merge(finding.identity(), 1, Integer::sum));
                if (reads == MAX_READS) {
                    findings.removeIf(finding -> finding.kind() == FindingType.HEAD_MISMATCH
                            || seen.getOrDefault(finding.identity(), 0) < MAX_READS);
                    doubts.add("some partitions changed during every read, so their heads were not compared");
                    break;
                }
                Backoff.sleep(PAUSES.pause(reads));
                before = snapshot.rows().head().version();
                snapshot = snapshot.with(rows(snapshot.key()), snapshot.log());
                findings = evaluate(snapshot);
            }
            segments += snapshot.rows().all().size();
            if (uploading != null) {
                RowRules.addStall(snapshot, uploading.get(snapshot.partition()), brokers, findings);
            }
            return findings;
        }

        private List<Finding> evaluate(PartitionSnapshot snapshot) {
            if (index != null) {
                if (snapshot.topic().existence().exists()) {
                    index.describe(snapshot);
                }
                index.searchLostObjects(snapshot);
            }
            if (snapshot.lost().stream().anyMatch(snapshot::isInFlight)) {
                doubts.add("the bucket lacks objects of rows that are younger than --age; those rows are left alone");
            }
            if (snapshot.isLeaderless()) {
                skippedSome = true;
                doubts.add("a partition of " + snapshot.topic().name() + " has no leader");
            }
            List<Finding> findings = SegmentRules.evaluate(snapshot);
            if (findings.stream()
                    .map(finding -> finding.kind().severity())
                    .anyMatch(severity -> severity == Severity.LOSS || (severity == Severity.ERROR && !closed))) {
                // Retention and producers have moved the log since it was asked for.
                LogRange log = topics.logs(List.of(snapshot.key())).getOrDefault(snapshot.key(), snapshot.log());
                findings = SegmentRules.evaluate(snapshot.with(snapshot.rows(), log));
            }
            findings.addAll(RowRules.evaluate(snapshot));
            findings.sort(Comparator.comparing(Finding::kind));
            return findings;
        }
    }
}

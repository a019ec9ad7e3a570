package dev.shelfmark.tool.assess;

import com.google.common.collect.Maps;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.check.BucketComparison;
import dev.shelfmark.tool.check.run.Checkers;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.run.RecentLeftovers;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.migrate.preflight.KafkaRules;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.report.Report;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.listing.CatalogueReader;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Assesses a cluster by importing its metadata topic into an in-memory store, and examining that copy. */
final class Assessor {

    private static final int LARGEST_TOPICS = 5;

    private final Brokers kafka;
    private final MetadataTopicCopy copy;
    private final ToolContext context;
    private final ProgressDisplay progress;

    Assessor(Brokers kafka, MetadataTopicCopy copy, ToolContext context, ProgressDisplay progress) {
        this.kafka = kafka;
        this.copy = copy;
        this.context = context;
        this.progress = progress;
    }

    /** An assessment, and the findings for its HTML report. */
    record Result(Assessment assessment, Report report) {}

    /**
     * Assesses the cluster.
     *
     * @param bucket the bucket to compare with, or null
     */
    Result assess(CheckOptions options, @Nullable BucketComparison bucket) {
        EventCounter events = copy.events();
        TrialImport trial = copy.trial();
        ClusterLayout layout = kafka.layout();
        List<Obstacle> obstacles = new ArrayList<>(trial.checkLayout(layout));
        KafkaRules.oldBrokers(kafka, layout).ifPresent(obstacles::add);
        long began = System.nanoTime();
        copy.catchUp();
        Duration readTime = Duration.ofNanos(System.nanoTime() - began);

        if (events.events() == 0 && layout.topics().stream().noneMatch(ClusterLayout.Topic::tiered)) {
            throw CommandException.refused("the cluster does not use tiered storage: " + MetadataTopic.NAME
                    + " is empty, and no topic has remote.storage.enable=true. To start with Shelfmark, run"
                    + " 'shelfmark init'");
        }

        if (obstacles.stream().noneMatch(obstacle -> obstacle.kind() == Obstacle.Kind.OLD_KAFKA)) {
            obstacles.addAll(trial.missingOffsets());
        }
        ConsistencyChecker checker = checker(options, bucket);
        FindingTally findings = FindingTally.of(checker);
        checker.notes().forEach(progress::note);
        RecentLeftovers recent = RecentLeftovers.of(checker);

        trial.unreadableRecords().ifPresent(obstacles::add);

        Map<PartitionKey, Long> starts = Maps.transformValues(
                checker.topics().logs(checker.topics().listed().keySet()), LeaderLog::start);
        List<LiveTotals> partitions = new ArrayList<>();
        // Read the store directly, without catching up, so that the totals agree with the counts of events.
        copy.store()
                .listing()
                .partitions(kafka.clusterId())
                .forEach(partition -> partitions.add(
                        LiveTotals.read(copy.store(), partition, starts.getOrDefault(partition.key(), 0L))));
        Assessment.Counts counts = counts(partitions, readTime);
        List<Assessment.BrokerHeap> heaps = Estimates.heaps(kafka.clusterId(), layout, partitions);
        Assessment assessment = new Assessment(
                kafka.clusterId(),
                counts,
                largestTopics(partitions),
                heaps,
                Estimates.catalogue(layout, counts.liveSegments(), events.uploadsPerDay()),
                bucket != null,
                findings.counts(),
                findings.lateReplicas(),
                recent,
                findings.notExamined(),
                obstacles,
                Estimates.defaultSuffices(counts.events(), heaps),
                layout.topics().stream()
                        .map(ClusterLayout.Topic::settings)
                        .filter(topic -> topic != null && topic.tiered() && topic.retentionBytes() >= 0)
                        .count());
        return new Result(assessment, findings.report());
    }

    private ConsistencyChecker checker(CheckOptions options, @Nullable BucketComparison bucket) {
        progress.line("checking the segments");
        ConsistencyChecker checker = new Checkers(PartitionFilter.ALL, kafka, options, context, progress)
                .ofCopy(kafka.clusterId(), copy, null);
        if (bucket != null) {
            bucket.listFor(checker);
        }
        return checker;
    }

    private Assessment.Counts counts(List<LiveTotals> partitions, Duration readTime) {
        long live = partitions.stream().mapToLong(LiveTotals::live).sum();
        return new Assessment.Counts(
                copy.events().events(),
                copy.trial().skippedEvents(),
                readTime.toMillis(),
                partitions.size() + copy.forgottenPartitions(),
                live,
                partitions.stream().mapToLong(LiveTotals::finished).sum(),
                partitions.stream().mapToLong(LiveTotals::finishedBytes).sum(),
                partitions.stream()
                        .mapToLong(each -> each.finished() - each.readable())
                        .sum(),
                copy.events().uploads() - live);
    }

    private static List<Assessment.TopicSize> largestTopics(List<LiveTotals> partitions) {
        Map<UUID, List<LiveTotals>> byTopic = partitions.stream()
                .collect(Collectors.groupingBy(each -> each.key().topicId()));
        return byTopic.values().stream()
                .map(topic -> new Assessment.TopicSize(
                        topic.get(0).topic(),
                        TextualId.of(topic.get(0).key().topicId()),
                        topic.stream().mapToLong(LiveTotals::readable).sum(),
                        topic.stream().mapToLong(LiveTotals::readableBytes).sum()))
                .filter(topic -> topic.segments() > 0)
                .sorted(Comparator.comparingLong(Assessment.TopicSize::bytes)
                        .reversed()
                        .thenComparing(Assessment.TopicSize::topic))
                .limit(LARGEST_TOPICS)
                .toList();
    }

    /** Writes the HTML report about the copy. */
    void writeReport(Result result, ResultFile file) {
        Report report = result.report();
        new AssessmentPrinter(result.assessment()).sections(true).forEach(report::summarize);
        report.warn("This is a copy of Kafka's metadata topic, made by 'shelfmark assess'.");
        report.write(file, new CatalogueReader(copy.store().listing(), context, progress), kafka, context.now());
    }
}

package dev.shelfmark.tool.check;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.PartitionScan;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Applies the rules of {@code check} to the partitions of one topic, for {@code explain}. Unlike a {@link CheckRun}, it
 * lists neither the bucket nor the cluster's other topics, and it returns the rows along with the findings.
 */
public final class TopicCheck {

    /** The rows of a partition, and what is wrong with it. */
    public record Checked(PartitionRows rows, List<Finding> findings) {}

    private final CatalogueListing listing;
    private final @Nullable Brokers brokers;
    private final String name;
    private final Map<PartitionKey, PartitionLog> logs;
    private final BucketFindings withBucket;
    private final CheckOptions options;
    private final Instant now;
    private final StallCheck stalls;
    private final @Nullable AbandonedEpochCheck epochs;
    private final Map<TopicPartition, LogRange> ranges;

    /**
     * Prepares the check.
     *
     * @param logs empty if the brokers were not asked, or do not have the topic
     * @param withBucket the findings from a comparison with the bucket. If such a comparison was made, they replace the
     *     findings that the rows alone suggest
     */
    public TopicCheck(
            CatalogueListing listing,
            @Nullable Brokers brokers,
            String name,
            Map<PartitionKey, PartitionLog> logs,
            BucketFindings withBucket,
            CheckOptions options,
            Instant now) {
        this.listing = listing;
        this.brokers = brokers;
        this.name = name;
        this.logs = logs;
        this.withBucket = withBucket;
        this.options = options;
        this.now = now;
        Map<TopicIdPartition, PartitionLog> byId = new HashMap<>();
        logs.forEach(
                (key, log) -> byId.put(new TopicIdPartition(KafkaMapping.uuid(key.topicId()), log.partition()), log));
        this.stalls = new StallCheck(listing, brokers, byId, now);
        this.epochs = brokers == null ? null : new AbandonedEpochCheck(brokers);
        this.ranges = askForRanges(logs.values());
    }

    private Map<TopicPartition, LogRange> askForRanges(Collection<PartitionLog> of) {
        Set<TopicPartition> led = of.stream()
                .filter(log -> log.start() >= 0)
                .map(PartitionLog::partition)
                .collect(Collectors.toSet());
        return brokers == null || led.isEmpty() ? Map.of() : brokers.logRanges(led);
    }

    /**
     * Reads and checks a partition.
     *
     * @param tiered the leader's offsets, fetched before this call; null if the leader did not answer
     * @param isTiering false if the leader is known not to use this catalogue. We then skip the search for stalls,
     *     because such a leader does not answer requests for offsets by timestamp
     */
    public Checked check(PartitionKey key, @Nullable TieredOffsets tiered, boolean isTiering) {
        PartitionLog log = logs.get(key);
        PartitionSnapshot snapshot = snapshot(key, read(key), tiered, ranges);
        List<Finding> findings = evaluate(snapshot);
        if (!findings.isEmpty()) {
            // Brokers keep uploading and deleting while we read, so we confirm the findings with a second read.
            long version = snapshot.rows().summary().version();
            PartitionRows again = read(key);
            snapshot = snapshot(key, again, tiered, askForRanges(log == null ? List.of() : List.of(log)));
            Set<Object> before = findings.stream().map(Finding::identity).collect(Collectors.toSet());
            findings = evaluate(snapshot);
            if (again.summary().version() != version) {
                findings.removeIf(finding ->
                        finding.cause() == FindingCause.HEAD_MISMATCH || !before.contains(finding.identity()));
            }
        }
        findings = withBucket.of(key).orElse(findings);
        if (epochs != null) {
            epochs.add(snapshot);
        }
        if (isTiering) {
            findings = stalls.withStalls(snapshot, findings);
        }
        return new Checked(snapshot.rows(), EndedTopics.confirm(snapshot, findings, brokers));
    }

    /**
     * Returns the findings that are only known once all partitions have been checked, and those about the topic's
     * settings.
     */
    public List<Finding> finish() {
        List<Finding> findings = new ArrayList<>();
        logs.entrySet().stream()
                .findAny()
                .flatMap(any -> ClusterRules.ofSettings(
                        any.getKey().clusterId(),
                        any.getKey().topicId(),
                        any.getValue().topic()))
                .ifPresent(findings::add);
        try {
            if (epochs != null) {
                epochs.finish(findings::addAll);
            }
        } catch (CommandException e) {
            Finding.Place topic =
                    new Finding.Place(Objects.requireNonNull(brokers).clusterId(), name, "", null);
            findings.add(Finding.of(FindingCause.NOT_EXAMINED, topic, AbandonedEpochCheck.whyNotExamined(e)));
        }
        return findings;
    }

    private PartitionRows read(PartitionKey key) {
        return PartitionRows.read(PartitionScan.Partition.of(listing, key), 0, () -> {});
    }

    private static List<Finding> evaluate(PartitionSnapshot snapshot) {
        List<Finding> findings = new ArrayList<>(SegmentRules.evaluate(snapshot));
        findings.addAll(RowRules.evaluate(snapshot));
        return findings;
    }

    private PartitionSnapshot snapshot(
            PartitionKey key, PartitionRows rows, @Nullable TieredOffsets tiered, Map<TopicPartition, LogRange> known) {
        PartitionLog log = logs.get(key);
        KnownTopic topic = log == null
                ? new KnownTopic(name, existenceWithoutLog(rows), null, Map.of(), false)
                : new KnownTopic(
                        name,
                        TopicExistence.PRESENT,
                        log.topic(),
                        log.leader() < 0 ? Map.of() : Map.of(key.partition(), log.leader()),
                        false);
        LogRange range = log == null ? LogRange.UNKNOWN : known.getOrDefault(log.partition(), LogRange.UNKNOWN);
        return new PartitionSnapshot(key, topic, rows, range, tiered, log, null, CatalogueMode.IN_USE, now, options);
    }

    private TopicExistence existenceWithoutLog(PartitionRows rows) {
        return brokers == null ? TopicExistence.ASSUMED : TopicExistence.ofDeletedTopic(rows.all(), options, now);
    }

    /**
     * Returns the partitions whose first upload is queued behind the backlog of other partitions. Call this after all
     * partitions have been checked.
     */
    public Set<Integer> queuedPartitions() {
        return stalls.neverStarted(true).stream()
                .map(stall -> stall.place().key().partition())
                .collect(Collectors.toSet());
    }
}

package dev.shelfmark.tool.rollback;

import com.google.common.collect.ImmutableMap;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.run.TopicRules;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import dev.shelfmark.tool.support.log.CountedLog;
import dev.shelfmark.tool.support.log.RetentionLimits;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Finds the topics in which second copies would make Kafka's retention delete too early once the plugin is gone. */
final class EarlyExpiry {

    private final Migration run;
    private final CountedSegments counted;

    EarlyExpiry(Migration run, CountedSegments counted) {
        this.run = run;
        this.counted = counted;
    }

    /**
     * What the fullest partition of a topic needs.
     *
     * @param limit a {@code retention.bytes} that keeps as many records as today's
     * @param isDue whether Kafka would delete a segment at once, rather than when the topic has filled up
     */
    private record Excess(TopicIdPartition partition, long countedTwice, long limit, boolean isDue) {
        Excess with(Excess other) {
            Excess larger = limit >= other.limit ? this : other;
            return new Excess(larger.partition, larger.countedTwice, larger.limit, isDue || other.isDue);
        }
    }

    /**
     * Returns an error for each topic that would lose a segment at once, and a warning for each of the others.
     *
     * @param ignored segments that are about to be retired
     * @param otherCure a way out that comes before raising the limit, as a clause that can be followed by "or"
     */
    List<Obstacle> find(
            List<Overlap> overlaps, Set<SegmentRecord> ignored, Map<Uuid, TopicInfo> topics, String otherCure) {
        Map<TopicIdPartition, Overlap> limited = overlaps.stream()
                .map(overlap -> overlap.keeping(row -> !ignored.contains(row)))
                .filter(overlap -> overlap.bytesOfSecondCopies() > 0
                        && isLimited(topics.get(overlap.partition().topicId())))
                .collect(ImmutableMap.toImmutableMap(Overlap::partition, overlap -> overlap));
        Map<TopicIdPartition, PartitionLog> logs = Answer.onlyKnown(run.kafka()
                .logs(limited.keySet().stream().map(TopicIdPartition::topic).collect(Collectors.toSet())));
        Map<String, Excess> needs = new TreeMap<>();
        counted.readEach(List.copyOf(limited.keySet()), (partition, rows) -> {
            Overlap overlap = Objects.requireNonNull(limited.get(partition));
            TopicInfo topic = Objects.requireNonNull(topics.get(partition.topicId()));
            List<SegmentRecord> segments = rows.stream()
                    .filter(row -> !ignored.contains(row) && overlap.log().contains(row))
                    .toList();
            CountedLog log = CountedLog.withoutPlugin(
                    segments, overlap.log().start(), untieredBytes(segments, logs.get(partition), topic));
            // Kafka deletes the oldest segment if retention.bytes would remain without it.
            long left = log.bytes()
                    - (segments.isEmpty() ? 0 : log.segments().get(0).sizeInBytes());
            long twice = overlap.bytesOfSecondCopies();
            long limit = Math.max(topic.retentionBytes() + twice, left + 1);
            boolean isDue = RetentionLimits.of(topic).isReachedBy(left);
            needs.merge(topic.name(), new Excess(partition, twice, limit, isDue), Excess::with);
        });
        return needs.values().stream().map(need -> loss(need, otherCure)).toList();
    }

    static boolean isLimited(@Nullable TopicInfo topic) {
        return topic != null && topic.tiered() && topic.retentionBytes() >= 0;
    }

    /**
     * Errs on the large side: a segment that begins before the leader's disk is not subtracted, and without Describe on the
     * cluster, which the size on disk needs, we assume a full active segment.
     */
    private static long untieredBytes(List<SegmentRecord> segments, @Nullable PartitionLog log, TopicInfo topic) {
        List<SegmentRecord> onDisk = segments.stream()
                .filter(row -> log != null && row.startOffset() >= log.localStart())
                .toList();
        return CountedLog.untieredBytes(onDisk, log).orElse(topic.segmentBytes());
    }

    private Obstacle loss(Excess excess, String otherCure) {
        String problem =
                "without the plugin, Kafka would count " + Formats.bytes(excess.countedTwice) + " of second copies in "
                        + excess.partition.topicPartition() + " towards retention.bytes, and "
                        + (excess.isDue ? "delete the oldest records" : "keep that much less once the topic is full");
        String raise = (excess.isDue ? otherCure + ", or" : "Unless you have done so,")
                + " raise the limit until today's segments have expired. " + TopicRules.MANAGED_TOPICS
                + ":\nkafka-configs.sh " + run.options().brokers.forKafkasTools() + " --alter --topic "
                + excess.partition.topic() + " --add-config retention.bytes=" + excess.limit;
        Obstacle loss = Obstacle.error(Obstacle.Kind.SECOND_COPIES, problem, List.of(raise));
        return excess.isDue ? loss : loss.asWarning();
    }
}

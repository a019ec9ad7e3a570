package dev.shelfmark.tool.migrate.preflight;

import com.google.common.collect.Maps;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.tool.check.BucketComparison;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.run.CheckScope;
import dev.shelfmark.tool.check.run.Checkers;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.Unknown;
import dev.shelfmark.tool.support.log.Gap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/** Finds out where the records are that brokers count as tiered, but for which no segment is known. */
final class MissingRecords {

    /** Where some records are. */
    enum Place {
        BUCKET("in the bucket"),
        DISK("on the brokers' disks"),
        PERHAPS_BUCKET("no longer on the brokers' disks, but perhaps in the bucket"),
        NOWHERE("neither on the brokers' disks nor in the bucket");

        private final String text;

        Place(String text) {
            this.text = text;
        }
    }

    /**
     * Consecutive offsets that are in the same place.
     *
     * @param beginsLog whether no segment precedes them. A new leader moves the log start offset to the first segment
     */
    record Part(TopicIdPartition partition, long start, long end, Place place, boolean beginsLog) {
        @Override
        public String toString() {
            return "offsets " + start + " to " + end + " of " + partition.topicPartition() + " are " + place.text
                    + danger();
        }

        private String danger() {
            if (beginsLog && place != Place.NOWHERE) {
                return "; a restart or a leader change gives them up for good";
            }
            return place == Place.DISK ? "; they will not be uploaded, so local retention deletes them for good" : "";
        }
    }

    private final Migration run;
    private final List<Gap> gaps;
    private final Map<TopicIdPartition, Answer<PartitionLog>> logs;

    /** The offsets of the segments that a repair would restore from the bucket. */
    private final Map<PartitionKey, RangeSet<Long>> rebuildable = new HashMap<>();

    /** The offsets that other objects may hold, for example damaged ones. */
    private final Map<PartitionKey, RangeSet<Long>> doubtful = new HashMap<>();

    private @Nullable String whyBucketIsUnknown;

    /**
     * Asks the brokers about their logs, and searches the bucket.
     *
     * @param gaps by ascending offset within each partition
     * @param bucket opens the bucket, or returns null if there is none to search
     */
    MissingRecords(Migration run, List<Gap> gaps, Supplier<@Nullable BucketComparison> bucket) {
        this.run = run;
        this.gaps = gaps;
        this.logs = run.kafka()
                .logs(gaps.stream().map(gap -> gap.partition().topic()).collect(Collectors.toSet()));
        try (BucketComparison opened = bucket.get()) {
            whyBucketIsUnknown = opened == null
                    ? "the configuration file names no bucket (docs/reference/bucket.md)"
                    : search(opened);
        } catch (CommandException e) {
            run.cancellation().check();
            whyBucketIsUnknown = e.getMessage();
        }
    }

    /** Asks the rules of {@code check} what a recovery would find. Returns what they could not examine, or null. */
    private @Nullable String search(BucketComparison bucket) {
        ConsistencyChecker checker = new Checkers(
                        PartitionFilter.ALL, run.kafka(), new CheckOptions(), run.context(), run.progress())
                .ofCatalogue(run.clusterId(), run.store().listing(), run.administration());
        bucket.listFor(checker);
        List<PartitionKey> keys =
                gaps.stream().map(gap -> run.key(gap.partition())).toList();
        CheckSummary summary =
                checker.checkPartitions(CheckScope.locked(keys), findings -> findings.forEach(this::note));
        return summary.coversAllOffsets() && !summary.omitted(CheckSummary.Unexamined.OBJECTS)
                ? null
                : String.join("; ", summary.warnings());
    }

    private void note(Finding finding) {
        boolean isUnprovedGap = finding.kind() == FindingType.GAP && finding.action() == null;
        if (finding.cause() == FindingCause.MISSING_ROW || isUnprovedGap) {
            offsetsIn(isUnprovedGap ? doubtful : rebuildable, finding.place().key())
                    .add(Range.closedOpen(
                            Objects.requireNonNull(finding.startOffset()),
                            Objects.requireNonNull(finding.endOffset()) + 1));
        }
    }

    private static RangeSet<Long> offsetsIn(Map<PartitionKey, RangeSet<Long>> offsets, PartitionKey key) {
        return offsets.computeIfAbsent(key, unused -> TreeRangeSet.create());
    }

    /** Returns why the bucket could not be searched completely, or null if it was. */
    @Nullable
    String whyBucketIsUnknown() {
        return whyBucketIsUnknown;
    }

    /** Returns the logs of all partitions of a topic that has missing records. */
    List<Answer<PartitionLog>> logsOf(String topic) {
        return List.copyOf(Maps.filterKeys(logs, id -> id.topic().equals(topic)).values());
    }

    /** Returns all missing offsets, ordered by partition and offset. */
    List<Part> parts() {
        List<Part> parts = new ArrayList<>();
        Map<TopicIdPartition, Long> firstCovered = new HashMap<>();
        for (Gap gap : gaps) {
            long logStart = logs.getOrDefault(gap.partition(), Unknown.DELETED.answer())
                    .map(PartitionLog::start)
                    .orElse(gap.start());
            boolean beginsLog = gap.start() <= firstCovered.getOrDefault(gap.partition(), logStart);
            if (beginsLog) {
                firstCovered.put(gap.partition(), gap.end());
            }
            parts.addAll(split(gap, beginsLog));
        }
        parts.sort(Comparator.comparing((Part part) -> part.partition().topic())
                .thenComparingInt(part -> part.partition().partition())
                .thenComparingLong(Part::start));
        return parts;
    }

    private List<Part> split(Gap gap, boolean beginsLog) {
        PartitionKey key = run.key(gap.partition());
        Range<Long> offsets = gap.offsets();
        RangeSet<Long> inBucket = offsetsIn(rebuildable, key);
        Map<Range<Long>, Place> places = new HashMap<>();
        inBucket.subRangeSet(offsets).asRanges().forEach(range -> places.put(range, Place.BUCKET));
        for (Range<Long> range : inBucket.complement().subRangeSet(offsets).asRanges()) {
            boolean isDoubtful =
                    whyBucketIsUnknown != null || offsetsIn(doubtful, key).intersects(range);
            Place ifRemote = isDoubtful ? Place.PERHAPS_BUCKET : Place.NOWHERE;
            places.put(range, gap.position() == Gap.Position.ON_DISK ? Place.DISK : ifRemote);
        }
        List<Part> parts = new ArrayList<>();
        places.forEach((range, place) -> parts.add(
                new Part(gap.partition(), range.lowerEndpoint(), range.upperEndpoint() - 1, place, beginsLog)));
        return parts;
    }
}

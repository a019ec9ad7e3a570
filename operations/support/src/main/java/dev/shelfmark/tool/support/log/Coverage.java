package dev.shelfmark.tool.support.log;

import com.google.common.collect.Streams;
import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.groups.GroupAdvice;
import dev.shelfmark.tool.support.groups.LostRange;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds offsets that brokers consider tiered, but for which the catalogue has no segment. Such gaps are dangerous,
 * because brokers would raise the log start offset permanently, or consumers would skip the records.
 */
public final class Coverage {
    /** Where a gap lies in its partition's log. */
    public enum Position {
        /** At the log start offset, or directly before records that only the leader's disk has. */
        AT_AN_END,
        /** Between two segments, of which the second starts no later than the leader's disk. */
        BETWEEN_SEGMENTS,
        /** On the leader's disk: the records can be read until local retention deletes them. */
        LOCAL
    }

    /** A range of offsets that is not in any readable segment of the catalogue. Like every range, it excludes its end. */
    public record Gap(TopicIdPartition partition, long start, long end, Position position) {
        /** Returns the last missing offset, which is what messages and findings show. */
        public long last() {
            return end - 1;
        }

        /** Whether the plugin takes consumers past the gap, on every replica that has none of its records on disk. */
        public boolean isPassed() {
            return position == Position.BETWEEN_SEGMENTS;
        }

        @Override
        public String toString() {
            return partition.topicPartition() + " (offsets " + start + " to " + last() + ")";
        }
    }

    /** Returns how many offsets the gaps have together. */
    public static long count(List<Gap> gaps) {
        return gaps.stream().mapToLong(gap -> gap.end() - gap.start()).sum();
    }

    private Coverage() {}

    /**
     * Finds the gaps in the wanted partitions, each of which must have a leader, up to its latest tiered offset. A
     * partition with corrupt rows is treated as having no segments at all.
     */
    public static List<Gap> gaps(Brokers brokers, CatalogueStore store, Predicate<TopicIdPartition> wanted) {
        return gaps(brokers, brokers.clusterId(), store, brokers.tieredOffsets(wanted));
    }

    /** Finds the gaps, given the offsets that the leaders have just reported. A log that is unknown has none. */
    public static List<Gap> gaps(
            Leaders leaders, String clusterId, CatalogueStore store, Map<TopicIdPartition, TieredOffsets> tiered) {
        SegmentCatalogue catalogue =
                new SegmentCatalogue(store, CatalogueSettings.defaults(), CatalogueListener.NONE, unused -> {});

        // Act as the leader, so that the catalogue loads the partitions in bulk. We only need each partition once, so
        // we release it after listing it, to make room for the next ones.
        catalogue.onBecomeLeader(tiered.keySet().stream()
                .map(partition -> KafkaMapping.key(clusterId, partition))
                .collect(Collectors.toCollection(LinkedHashSet::new)));
        var epochEnds = LeaderLog.endsOf(
                leaders,
                tiered.keySet().stream().map(TopicIdPartition::topicPartition).collect(Collectors.toSet()));
        return find(leaders, tiered, partition -> {
            PartitionKey key = KafkaMapping.key(clusterId, partition);
            Iterator<SegmentRecord> segments = catalogue.list(key, Function.identity());
            catalogue.onStopPartitions(Set.of(key));
            IntToLongFunction endOf = epochEnds.apply(partition.topicPartition());
            return Streams.stream(segments)
                    .flatMap(segment -> LeaderLog.beforeCut(segment, endOf))
                    .iterator();
        });
    }

    /** Returns all offsets that brokers consider tiered, as the gaps that an empty catalogue would have. */
    public static List<Gap> allTiered(Brokers brokers) {
        return find(brokers, brokers.tieredOffsets(all -> true), partition -> Collections.emptyIterator());
    }

    /** Returns what the groups need if the brokers do not pass the gaps. Leaves out the partitions that have been deleted. */
    public static List<LostRange> lostRanges(List<Gap> gaps, Brokers brokers) {
        Map<TopicPartition, LogRange> logs = brokers.logRanges(partitionsOf(gaps));
        Set<TopicIdPartition> onDisk = gaps.stream()
                .filter(gap -> gap.position() == Position.LOCAL)
                .map(Gap::partition)
                .collect(Collectors.toSet());
        List<LostRange> ranges = new ArrayList<>();
        for (Gap gap : gaps) {
            TopicPartition partition = gap.partition().topicPartition();
            LogRange log = logs.get(partition);
            if (log != null) {
                // An upload does not help a gap whose later offsets count as tiered, but are only on the leader's disk.
                GroupAdvice ifLast =
                        onDisk.contains(gap.partition()) ? GroupAdvice.FAIL_THERE : GroupAdvice.NEXT_UPLOAD;
                GroupAdvice atAnEnd = gap.start() <= log.start() ? GroupAdvice.STOP : ifLast;
                LostRange range = new LostRange(
                        partition,
                        log.start(),
                        gap.start(),
                        gap.end(),
                        gap.isPassed() ? GroupAdvice.PASS_WITH_PLUGIN : atAnEnd);
                ranges.add(gap.position() == Position.LOCAL ? range.asReadable() : range);
            }
        }
        return ranges;
    }

    private static Set<TopicPartition> partitionsOf(List<Gap> gaps) {
        return gaps.stream().map(gap -> gap.partition().topicPartition()).collect(Collectors.toSet());
    }

    /** Describes gaps in a few words, such as "orders-0 (offsets 0 to 99) and 3 more". */
    public static String describe(List<Gap> gaps) {
        return Formats.some(gaps, 1);
    }

    /**
     * Returns a leader's offsets as they will be once it has consulted the catalogue. A leader that does not know any
     * tiered offset yet adopts the highest offset from the partition summary, as far as its log has that epoch.
     */
    public static TieredOffsets expectedBy(
            TieredOffsets ofLeader, PartitionSummary summary, LogRange log, IntToLongFunction endOf) {
        Map.Entry<Integer, Long> highest = summary.highestOffsets().lastEntry();
        // After an unclean election the summary's last epoch may not be in the log.
        if (ofLeader.latestTiered() >= 0 || highest == null || highest.getKey() < log.leaderEpoch()) {
            return ofLeader;
        }
        return new TieredOffsets(
                ofLeader.localStart(), Math.min(highest.getValue(), endOf.applyAsLong(highest.getKey()) - 1));
    }

    /**
     * Brokers keep uploading and deleting while we compare. To keep either from looking like a gap, the tiered offsets
     * must be read before the catalogue, and the log start offsets after it.
     */
    private static List<Gap> find(
            Leaders leaders,
            Map<TopicIdPartition, TieredOffsets> tieredOffsets,
            Function<TopicIdPartition, Iterator<SegmentRecord>> segments) {
        List<Gap> gaps = new ArrayList<>();
        tieredOffsets.forEach((partition, tiered) -> {
            try {
                gaps.addAll(fromZero(partition, tiered, segments.apply(partition)));
            } catch (StoreException.Corrupt e) {
                gaps.addAll(fromZero(partition, tiered, Collections.emptyIterator()));
            }
        });
        Map<TopicPartition, LogRange> logs = Answer.onlyKnown(leaders.ranges(partitionsOf(gaps)));
        List<Gap> inLogs = new ArrayList<>();
        for (Gap gap : gaps) {
            LogRange log = logs.get(gap.partition().topicPartition());
            if (log != null) {
                inLogs.addAll(within(log, gap));
            }
        }
        return inLogs;
    }

    /**
     * Finds the gaps between a partition's log start offset and the last offset that its leader considers tiered.
     *
     * @param tiered must have been fetched before the segments were read
     * @param log must have been fetched after the segments were read, or else retention may look like a gap
     * @param segments ordered by start offset; only the finished ones count
     */
    public static List<Gap> gaps(
            TopicIdPartition partition, LogRange log, TieredOffsets tiered, List<SegmentRecord> segments) {
        return fromZero(partition, tiered, segments.iterator()).stream()
                .flatMap(gap -> within(log, gap).stream())
                .toList();
    }

    private static List<Gap> fromZero(
            TopicIdPartition partition, TieredOffsets tiered, Iterator<SegmentRecord> segments) {
        List<Gap> gaps = new ArrayList<>();
        long next = 0;
        while (next < tiered.end() && segments.hasNext()) {
            SegmentRecord segment = segments.next();
            if (segment.state() == SegmentState.COPY_SEGMENT_FINISHED) {
                long end = Math.min(segment.startOffset(), tiered.end());
                gaps.addAll(splitAt(tiered.localStart(), partition, next, end, segment.startOffset()));
                next = Math.max(next, segment.endOffset() + 1);
            }
        }
        gaps.addAll(splitAt(tiered.localStart(), partition, next, tiered.end(), Long.MAX_VALUE));
        return gaps;
    }

    /**
     * Splits a range at the first local offset, and returns the parts that are not empty.
     *
     * @param nextSegment where the following segment starts; {@code Long.MAX_VALUE} if there is none
     */
    public static List<Gap> splitAt(
            long localStart, TopicIdPartition partition, long start, long end, long nextSegment) {
        List<Gap> parts = new ArrayList<>();
        long remoteEnd = Math.min(end, localStart);
        if (start < remoteEnd) {
            Position position = nextSegment <= localStart ? Position.BETWEEN_SEGMENTS : Position.AT_AN_END;
            parts.add(new Gap(partition, start, remoteEnd, position));
        }
        long firstLocal = Math.max(start, localStart);
        if (firstLocal < end) {
            parts.add(new Gap(partition, firstLocal, end, Position.LOCAL));
        }
        return parts;
    }

    /** Clips a gap to the log, leaving out what retention has deleted or an unclean election has truncated. */
    private static List<Gap> within(LogRange log, Gap gap) {
        long start = Math.max(gap.start(), log.start());
        long end = Math.min(gap.end(), log.end());
        if (start >= end) {
            return List.of();
        }
        boolean isFirst = start == log.start() && gap.position() != Position.LOCAL;
        return List.of(new Gap(gap.partition(), start, end, isFirst ? Position.AT_AN_END : gap.position()));
    }
}

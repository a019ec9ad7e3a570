package dev.shelfmark.tool.cluster;

import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.LogRange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;

/**
 * Compares what brokers have in the remote storage only with the segments of the catalogue. If the catalogue lacks such
 * offsets, brokers raise log start offsets for good, or consumers skip the records.
 */
public final class Coverage {

    /**
     * Offsets that no readable segment of the catalogue holds.
     *
     * @param atAnEnd whether they are the first or the last that the partition has in the remote storage only
     */
    public record Gap(TopicIdPartition partition, long start, long end, boolean atAnEnd) {
        @Override
        public String toString() {
            return partition.topicPartition() + " (offsets " + start + " to " + end + ")";
        }
    }

    private Coverage() {}

    /** Finds what the catalogue lacks. A partition whose rows are damaged lacks everything. */
    public static List<Gap> gaps(Brokers brokers, CatalogueStore store) {
        SegmentCatalogue catalogue =
                new SegmentCatalogue(store, CatalogueSettings.defaults(), CatalogueListener.NONE, unused -> {});
        return gaps(brokers, key -> catalogue.list(key, Function.identity()));
    }

    /** Finds everything that brokers have in the remote storage only. */
    public static List<Gap> remoteOnly(Brokers brokers) {
        return gaps(brokers, key -> Collections.emptyIterator());
    }

    /** Describes gaps in a few words, such as "orders-0 (offsets 0 to 99) and 3 more". */
    public static String describe(List<Gap> gaps) {
        return gaps.get(0) + (gaps.size() == 1 ? "" : " and " + (gaps.size() - 1) + " more");
    }

    /**
     * Brokers delete from both sides meanwhile: local segments that were tiered, and remote ones. So the first local
     * offsets are older than what is read of the catalogue, and the log starts are newer.
     */
    private static List<Gap> gaps(Brokers brokers, Function<PartitionKey, Iterator<SegmentRecord>> segments) {
        String clusterId = brokers.clusterId();
        List<Gap> gaps = new ArrayList<>();
        brokers.localStarts().forEach((partition, localStart) -> {
            try {
                gaps.addAll(gaps(partition, localStart, segments.apply(KafkaMapping.key(clusterId, partition))));
            } catch (StoreException.Corrupt e) {
                gaps.addAll(gaps(partition, localStart, Collections.emptyIterator()));
            }
        });
        Set<TopicPartition> partitions =
                gaps.stream().map(gap -> gap.partition().topicPartition()).collect(Collectors.toSet());
        Map<TopicPartition, LogRange> logs = partitions.isEmpty() ? Map.of() : brokers.logRanges(partitions);
        return gaps.stream()
                .flatMap(
                        gap -> Optional.ofNullable(logs.get(gap.partition().topicPartition()))
                                .flatMap(log -> from(log.start(), gap))
                                .stream())
                .toList();
    }

    /** Finds what segments, ordered by start offset, lack between a partition's log start and its first local offset. */
    public static List<Gap> gaps(
            TopicIdPartition partition, long logStart, long localStart, List<SegmentRecord> segments) {
        return gaps(partition, localStart, segments.iterator()).stream()
                .flatMap(gap -> from(logStart, gap).stream())
                .toList();
    }

    private static List<Gap> gaps(TopicIdPartition partition, long localStart, Iterator<SegmentRecord> segments) {
        List<Gap> gaps = new ArrayList<>();
        long next = 0;
        while (next < localStart && segments.hasNext()) {
            SegmentRecord segment = segments.next();
            if (segment.state() == SegmentState.COPY_SEGMENT_FINISHED) {
                if (segment.startOffset() > next) {
                    long end = Math.min(segment.startOffset(), localStart) - 1;
                    gaps.add(new Gap(partition, next, end, end == localStart - 1));
                }
                next = Math.max(next, segment.endOffset() + 1);
            }
        }
        if (next < localStart) {
            gaps.add(new Gap(partition, next, localStart - 1, true));
        }
        return gaps;
    }

    /** Leaves out what retention has deleted. */
    private static Optional<Gap> from(long logStart, Gap gap) {
        if (gap.end() < logStart) {
            return Optional.empty();
        }
        return Optional.of(new Gap(
                gap.partition(), Math.max(gap.start(), logStart), gap.end(), gap.start() <= logStart || gap.atAnEnd()));
    }
}

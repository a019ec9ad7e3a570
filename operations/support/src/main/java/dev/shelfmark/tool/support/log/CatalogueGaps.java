package dev.shelfmark.tool.support.log;

import com.google.common.collect.Maps;
import com.google.common.collect.Streams;
import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.tool.support.groups.GroupAdvice;
import dev.shelfmark.tool.support.groups.LostRange;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.log.Gap.Position;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads a whole catalogue as a broker would, and has the {@link GapFinder} compare it with the leaders' logs. A
 * partition with corrupt rows is treated as having no segments at all.
 *
 * <p>Brokers keep uploading and deleting while we compare. To keep either from looking like a gap, we ask for the tiered
 * offsets before we read the catalogue, and ask again afterwards where the logs with gaps start.
 */
public final class CatalogueGaps {

    /** What the catalogue has of one partition. */
    private record Rows(Map<Integer, Long> highestOffsets, List<SegmentRecord> finished) {
        static final Rows NONE = new Rows(Map.of(), List.of());
    }

    private CatalogueGaps() {}

    /** Finds the gaps in the wanted partitions, each of which must have a leader. */
    public static List<Gap> find(Brokers brokers, CatalogueStore store, Predicate<TopicIdPartition> wanted) {
        return find(brokers, brokers.clusterId(), store, brokers.tieredOffsets(wanted));
    }

    /** Finds the gaps, given the offsets that the leaders have just reported. A log that is unknown has none. */
    public static List<Gap> find(
            Leaders leaders, String clusterId, CatalogueStore store, Map<TopicIdPartition, TieredOffsets> tiered) {
        SegmentCatalogue catalogue =
                new SegmentCatalogue(store, CatalogueSettings.defaults(), CatalogueListener.NONE, unused -> {});
        // Act as the leader, so that the catalogue loads the partitions in bulk.
        catalogue.onBecomeLeader(tiered.keySet().stream()
                .map(partition -> KafkaMapping.key(clusterId, partition))
                .collect(Collectors.toCollection(LinkedHashSet::new)));
        return compare(leaders, tiered, partition -> read(catalogue, KafkaMapping.key(clusterId, partition)));
    }

    /** Returns all offsets that brokers consider tiered, as the gaps that an empty catalogue would have. */
    public static List<Gap> allTiered(Brokers brokers) {
        return compare(
                brokers,
                Maps.filterValues(brokers.tieredOffsets(all -> true), tiered -> tiered.end() > 0),
                partition -> Rows.NONE);
    }

    private static Rows read(SegmentCatalogue catalogue, PartitionKey key) {
        try {
            return new Rows(
                    catalogue.highestOffsets(key),
                    Streams.stream(catalogue.list(key, Function.identity()))
                            .filter(SegmentRecord::finished)
                            .toList());
        } catch (StoreException.Corrupt e) {
            return Rows.NONE;
        } finally {
            // We need each partition only once, so we make room for the next ones.
            catalogue.onStopPartitions(Set.of(key));
        }
    }

    private static List<Gap> compare(
            Leaders leaders, Map<TopicIdPartition, TieredOffsets> tiered, Function<TopicIdPartition, Rows> catalogue) {
        Map<TopicPartition, LeaderLog> logs = LeaderLog.require(
                leaders,
                tiered.keySet().stream().map(TopicIdPartition::topicPartition).collect(Collectors.toSet()));
        List<Gap> gaps = new ArrayList<>();
        tiered.forEach((partition, offsets) -> {
            LeaderLog log = logs.get(partition.topicPartition());
            if (log != null) {
                Rows rows = catalogue.apply(partition);
                gaps.addAll(new GapFinder(partition, List.of())
                        .inLog(log, offsets, rows.highestOffsets(), rows.finished()));
            }
        });
        Map<TopicPartition, LeaderLog> now = LeaderLog.require(leaders, partitionsOf(gaps));
        return gaps.stream()
                .flatMap(gap -> Optional.ofNullable(now.get(gap.partition().topicPartition()))
                        .flatMap(log -> gap.from(log.start()).flatMap(left -> left.before(log.end())))
                        .stream())
                .toList();
    }

    /** Removes the {@linkplain ExpiredOffsets expired offsets} from gaps. Every finished row counts as readable. */
    public static List<Gap> withoutExpired(List<Gap> gaps, Brokers brokers, CatalogueListing listing, Instant now) {
        Set<TopicPartition> partitions =
                partitionsOf(gaps.stream().filter(CatalogueGaps::mayHaveExpired).toList());
        Map<TopicPartition, LeaderLog> logs = LeaderLog.require(brokers, partitions);
        Map<TopicIdPartition, PartitionLog> onDisk = Answer.onlyKnown(
                brokers.logs(partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet())));
        List<Gap> left = new ArrayList<>();
        for (Gap gap : gaps) {
            PartitionLog disk = onDisk.get(gap.partition());
            LeaderLog log = logs.get(gap.partition().topicPartition());
            if (disk == null || log == null || !mayHaveExpired(gap)) {
                left.add(gap);
            } else {
                List<SegmentRecord> rows = allRows(listing, KafkaMapping.key(brokers.clusterId(), gap.partition()));
                List<SegmentRecord> finished =
                        rows.stream().filter(SegmentRecord::finished).toList();
                gap.from(new ExpiredOffsets(disk.topic(), log, disk, now).firstRetained(rows, finished, gap.end()))
                        .ifPresent(left::add);
            }
        }
        return left;
    }

    private static boolean mayHaveExpired(Gap gap) {
        return gap.beginsLog() && gap.position() != Position.ON_DISK;
    }

    private static List<SegmentRecord> allRows(CatalogueListing listing, PartitionKey key) {
        List<SegmentRecord> rows = new ArrayList<>();
        try {
            for (Kept kept : Kept.values()) {
                listing.segments(key, kept).forEach(rows::add);
            }
            return rows;
        } catch (StoreException.Corrupt damaged) {
            // Corrupt rows cannot prove that anything has expired, so the gap stays and is reported.
            return List.of();
        }
    }

    /** Returns what the groups need if the brokers do not pass the gaps. Leaves out the partitions that have been deleted. */
    public static List<LostRange> lostRanges(List<Gap> gaps, Brokers brokers) {
        Map<TopicPartition, LogRange> logs = brokers.logRanges(partitionsOf(gaps));
        Set<TopicIdPartition> onDisk = gaps.stream()
                .filter(gap -> gap.position() == Position.ON_DISK)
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
                        gap.isInner() ? GroupAdvice.PASS_WITH_PLUGIN : atAnEnd);
                ranges.add(gap.position() == Position.ON_DISK ? range.asReadable() : range);
            }
        }
        return ranges;
    }

    private static Set<TopicPartition> partitionsOf(List<Gap> gaps) {
        return gaps.stream().map(gap -> gap.partition().topicPartition()).collect(Collectors.toSet());
    }
}

package dev.shelfmark.tool.report;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import dev.shelfmark.audit.internal.Values;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.SegmentSum;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Json;
import dev.shelfmark.tool.support.kafka.TopicStatus;
import dev.shelfmark.tool.support.listing.TopicPresence;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/** Adds up the figures of a report. Its memory grows with the number of partitions, not with that of segments. */
final class ReportFigures {

    private static final int DAYS = 60;
    private static final int MAP_CELLS = 192;

    /** Above this number of partitions the maps are coarser, so that a browser can still open the file. */
    private static final int MANY_PARTITIONS = 10_000;

    private static final int COARSE_MAP_CELLS = 24;

    /**
     * A topic with its partitions.
     *
     * @param partitions each as the JSON array that the page's script reads
     */
    record Topic(String cluster, String name, String id, boolean deleted, SegmentSum totals, List<String> partitions) {

        Topic plus(SegmentSum more) {
            return new Topic(cluster, name, id, deleted, totals.plus(more), partitions);
        }
    }

    private record TopicKey(String clusterId, UUID topicId) {}

    private final long newSinceMs;
    private final TopicPresence presence;
    private final ReportFindings findings;
    private final int mapCells;

    private final Multiset<SegmentState> states = HashMultiset.create();
    private final Map<TopicKey, Topic> topics = new LinkedHashMap<>();
    private final NavigableMap<LocalDate, Long> bytesByDay = new TreeMap<>();
    private SegmentSum totals = SegmentSum.ZERO;
    private SegmentSum expired = SegmentSum.ZERO;

    ReportFigures(Instant now, int partitions, TopicPresence presence, ReportFindings findings) {
        this.newSinceMs = now.minus(Duration.ofDays(1)).toEpochMilli();
        this.presence = presence;
        this.findings = findings;
        this.mapCells = partitions > MANY_PARTITIONS ? COARSE_MAP_CELLS : MAP_CELLS;

        for (int i = 0; i < DAYS; i++) {
            bytesByDay.put(Formats.day(now).minusDays(i), 0L);
        }
    }

    /** Adds a partition with its live segments, by start offset. */
    void add(ListedPartition partition, Iterator<SegmentRecord> live) {
        PartitionKey key = partition.key();
        TopicKey topicKey = new TopicKey(key.clusterId(), key.topicId());
        Topic topic = topics.computeIfAbsent(topicKey, unused -> newTopic(partition));
        CoverageMap map = new CoverageMap(mapCells);
        SegmentSum own = SegmentSum.ZERO;
        long logStart = presence.logStart(Values.partition(partition));
        while (live.hasNext()) {
            SegmentRecord segment = live.next();
            if (segment.finished() && segment.endOffset() < logStart) {
                expired = expired.plus(SegmentSum.of(segment, newSinceMs));
                continue;
            }
            map.add(segment);
            states.add(segment.state());
            if (segment.finished()) {
                own = own.plus(SegmentSum.of(segment, newSinceMs));
                LocalDate day = Formats.day(Instant.ofEpochMilli(segment.eventTimestampMs()));
                bytesByDay.computeIfPresent(day, (unused, bytes) -> bytes + segment.sizeInBytes());
            }
        }
        totals = totals.plus(own);
        topics.put(topicKey, topic.plus(own));
        // Offsets are strings, because they may exceed the range of JavaScript's numbers.
        topic.partitions()
                .add(Json.line(List.of(
                        key.partition(),
                        own.segments(),
                        own.bytes(),
                        findings.countOf(key),
                        Long.toString(map.start()),
                        Long.toString(map.end()),
                        Long.toString(map.width()),
                        map.runs())));
    }

    private Topic newTopic(ListedPartition partition) {
        PartitionKey key = partition.key();
        boolean deleted = presence.of(Values.partition(partition)).equals(Optional.of(TopicStatus.Presence.GONE))
                || partition.deletion() == PartitionDeletion.DELETE_PARTITION_FINISHED;
        return new Topic(
                key.clusterId(),
                partition.topicName(),
                TextualId.of(key.topicId()),
                deleted,
                SegmentSum.ZERO,
                new ArrayList<>());
    }

    SegmentSum totals() {
        return totals;
    }

    /** The finished segments below their log start offsets, which the other figures leave out. */
    SegmentSum expired() {
        return expired;
    }

    int segmentsIn(SegmentState state) {
        return states.count(state);
    }

    Collection<Topic> topics() {
        return topics.values();
    }

    int partitions() {
        return topics().stream().mapToInt(topic -> topic.partitions().size()).sum();
    }

    NavigableMap<LocalDate, Long> bytesByDay() {
        return bytesByDay;
    }
}

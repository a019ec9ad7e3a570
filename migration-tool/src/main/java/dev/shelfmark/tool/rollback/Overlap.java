package dev.shelfmark.tool.rollback;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.log.CountedLog;
import dev.shelfmark.tool.support.log.LeaderLog;
import dev.shelfmark.tool.support.log.RecordSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicIdPartition;

/**
 * The segments of a partition that share records with others.
 *
 * @param segments only those that the log {@linkplain LeaderLog#contains contains}. Kafka does not count the others, and
 *     they cannot stand in for a live segment, although an abandoned segment may well have all of its offsets
 */
record Overlap(TopicIdPartition partition, LeaderLog log, List<SegmentRecord> segments) {

    /** Returns what Kafka's own manager counts towards {@code retention.bytes}, and the plugin does not. */
    long bytesOfSecondCopies() {
        return CountedLog.bytesOf(segments)
                - CountedLog.withPlugin(segments, log.start(), 0).bytes();
    }

    /** Returns the finished segments whose records the smallest cover of intact segments has, in every epoch. */
    List<SegmentRecord> dispensable(Predicate<SegmentRecord> isIntact) {
        List<SegmentRecord> intact =
                segments.stream().filter(isIntact.and(SegmentRecord::finished)).toList();
        Set<SegmentRecord> kept =
                Set.copyOf(CountedLog.withPlugin(intact, log.start(), 0).segments());
        RecordSet records = new RecordSet();
        kept.forEach(records::add);
        return segments.stream()
                .filter(segment -> segment.finished() && !kept.contains(segment))
                // A late leader may report too high a log start offset, so the records below it need a copy too.
                .filter(segment -> records.covers(segment, 0))
                .toList();
    }

    Overlap keeping(Predicate<SegmentRecord> wanted) {
        return new Overlap(partition, log, segments.stream().filter(wanted).toList());
    }
}

package dev.shelfmark.tool.assess;

import dev.shelfmark.tool.support.kafka.MetadataRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * Counts the events in the metadata topic, and estimates the recent upload rate. An event that is read twice counts
 * only once.
 */
final class EventCounter {

    /** How long the catalogue keeps deleted segments and history by default. */
    static final Duration RECENT = Duration.ofDays(7);

    /** The minimum period over which we compute a rate, because a shorter one would be guesswork. */
    private static final Duration SHORTEST_HISTORY = Duration.ofHours(1);

    private final Instant now;
    private final Map<Integer, Long> nextOffsets = new HashMap<>();
    private long events;
    private long uploads;
    private final Map<TopicIdPartition, History> histories = new HashMap<>();
    private boolean lacksBeginning;

    /**
     * The combined history of the partitions passed to {@link #forget}. {@link #forgottenRate} is the sum of their
     * rates.
     */
    private History forgotten = new History(Long.MAX_VALUE, 0);

    private double forgottenRate;

    /** The time of the first upload, and the number of uploads within {@link #RECENT}. */
    private record History(long firstMs, long recentUploads) {
        History plus(History other) {
            return new History(Math.min(firstMs, other.firstMs), recentUploads + other.recentUploads);
        }
    }

    EventCounter(Instant now) {
        this.now = now;
    }

    void count(MetadataRecord record, RemoteLogMetadata event) {
        if (record.offset() < nextOffsets.getOrDefault(record.partition(), 0L)) {
            return;
        }
        lacksBeginning |= record.offset() > 0 && !nextOffsets.containsKey(record.partition());
        nextOffsets.put(record.partition(), record.offset() + 1);
        events++;
        if (event instanceof RemoteLogSegmentMetadata) {
            uploads++;
            long timeMs = event.eventTimestampMs();
            // Skip segments without a timestamp, which are the dummy segments that a rollback writes to preserve a
            // highest offset.
            if (timeMs > 0) {
                boolean isRecent = timeMs > now.minus(RECENT).toEpochMilli();
                histories.merge(event.topicIdPartition(), new History(timeMs, isRecent ? 1 : 0), History::plus);
            }
        }
    }

    /** Frees the memory for a partition that will have no more events. Its uploads still count. */
    void forget(TopicIdPartition partition) {
        History history = histories.remove(partition);
        if (history != null) {
            forgotten = forgotten.plus(history);
            forgottenRate += rateOf(history);
        }
    }

    long events() {
        return events;
    }

    /** Returns the number of uploads that the topic records as started. */
    long uploads() {
        return uploads;
    }

    /**
     * Returns the upload rate over the last seven days, or over the whole history if that is shorter. If the topic's
     * beginning is missing, as it is after a rollback, each partition's history goes back only as far as its retention.
     * We then compute a rate for each partition, and add up the rates.
     */
    double uploadsPerDay() {
        if (lacksBeginning) {
            return forgottenRate
                    + histories.values().stream().mapToDouble(this::rateOf).sum();
        }
        return rateOf(histories.values().stream().reduce(forgotten, History::plus));
    }

    private double rateOf(History history) {
        long lengthMs = Math.max(now.toEpochMilli() - history.firstMs(), SHORTEST_HISTORY.toMillis());
        return (double) history.recentUploads() * Duration.ofDays(1).toMillis() / Math.min(lengthMs, RECENT.toMillis());
    }
}

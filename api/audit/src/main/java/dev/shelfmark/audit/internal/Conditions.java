package dev.shelfmark.audit.internal;

import dev.shelfmark.audit.Filter;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChange.OfSegment;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.admin.SegmentCriteria;
import dev.shelfmark.store.admin.TopicPattern;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** A {@link Filter} in the store's terms. */
final class Conditions {

    private final Filter filter;
    private final Optional<TopicPattern> topics;
    private final Optional<UUID> segmentId;
    private final SegmentCriteria criteria;

    /** Uses the default states if the filter names none. */
    Conditions(Filter filter, Set<SegmentState> defaultStates) {
        this.filter = filter;
        this.topics = filter.topic().map(TopicPattern::new);
        this.segmentId = filter.segment().map(TextualId::parse);
        Set<SegmentState> named = filter.states().stream()
                .map(state -> SegmentState.valueOf(state.name()))
                .collect(Collectors.toSet());
        this.criteria = new SegmentCriteria(
                named.isEmpty() ? defaultStates : named,
                filter.since().map(Conditions::millis).orElse(Long.MIN_VALUE),
                filter.until().map(Conditions::lastMillisBefore).orElse(Long.MAX_VALUE),
                filter.olderThan().map(Conditions::lastMillisBefore).orElse(Long.MAX_VALUE),
                filter.fromOffset().orElse(Long.MIN_VALUE));
    }

    /**
     * Converts a time to epoch milliseconds, clamping values such as {@link Instant#MAX} that do not fit into a
     * {@code long}.
     */
    static long millis(Instant time) {
        if (time.isAfter(Instant.ofEpochMilli(Long.MAX_VALUE))) {
            return Long.MAX_VALUE;
        }
        return time.isAfter(Instant.ofEpochMilli(Long.MIN_VALUE + 1)) ? time.toEpochMilli() : Long.MIN_VALUE + 1;
    }

    private static long lastMillisBefore(Instant time) {
        return millis(time) - 1;
    }

    Optional<TopicPattern> topics() {
        return topics;
    }

    /** Returns the key of the selected partition, if the filter names a topic id and exactly one partition. */
    Optional<PartitionKey> onlyKey(String clusterId) {
        return topics.flatMap(TopicPattern::id)
                .filter(id -> filter.partitions().size() == 1)
                .map(id -> new PartitionKey(
                        clusterId, id, filter.partitions().iterator().next()));
    }

    SegmentCriteria criteria() {
        return criteria;
    }

    boolean includesDeleted() {
        return criteria.states().contains(SegmentState.DELETE_SEGMENT_FINISHED);
    }

    /**
     * Whether the store can add up the selected segments. It can do so only for live segments, and cannot filter by
     * segment id.
     */
    boolean fitTotalsOfStore() {
        return !includesDeleted() && segmentId.isEmpty();
    }

    boolean selectsNumber(PartitionKey key) {
        return filter.partitions().isEmpty() || filter.partitions().contains(key.partition());
    }

    boolean selects(SegmentRecord segment) {
        return criteria.selects(segment)
                && segmentId.map(segment.segmentId()::equals).orElse(true);
    }

    /**
     * A change to the whole partition has neither a segment id nor a segment state, so a filter on either excludes it.
     */
    boolean selects(RecordedChange recorded) {
        long recordedMs = recorded.recordedAt().toEpochMilli();
        if (recordedMs < criteria.minEventTimestampMs() || recordedMs > criteria.maxEventTimestampMs()) {
            return false;
        }
        if (recorded.change() instanceof OfSegment change) {
            return criteria.states().contains(change.to())
                    && segmentId.map(change.segmentId()::equals).orElse(true);
        }
        return filter.states().isEmpty() && segmentId.isEmpty();
    }
}

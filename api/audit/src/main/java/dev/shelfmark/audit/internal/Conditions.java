package dev.shelfmark.audit.internal;

import dev.shelfmark.audit.Filter;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.ChangeSearch;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.admin.SegmentCriteria;
import dev.shelfmark.store.admin.SegmentSearch;
import dev.shelfmark.store.admin.TopicPattern;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** A {@link Filter} in the store's terms. */
final class Conditions {

    static final Set<SegmentState> LIVE =
            Set.copyOf(EnumSet.complementOf(EnumSet.of(SegmentState.DELETE_SEGMENT_FINISHED)));

    private final Filter filter;
    private final Optional<TopicPattern> topics;
    private final Optional<UUID> segmentId;
    private final SegmentCriteria criteria;
    private final SegmentSearch segments;
    private final ChangeSearch changes;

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
        this.segments = new SegmentSearch(criteria, Long.MIN_VALUE, segmentId.orElse(null));
        this.changes = new ChangeSearch(criteria.minEventTimestampMs(), named, segmentId.orElse(null));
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

    SegmentSearch segments() {
        return segments;
    }

    ChangeSearch changes() {
        return changes;
    }

    /**
     * Returns the segments among which the store can search. That is pointless if all live segments are wanted. For live and
     * deleted ones together it would be wrong, because two searches could both miss a segment that is being deleted.
     */
    Optional<Kept> searchable() {
        if (includesDeleted()) {
            return criteria.states().size() == 1 ? Optional.of(Kept.DELETED) : Optional.empty();
        }
        boolean selectsAll = segmentId.isEmpty() && criteria.equals(SegmentCriteria.inStates(LIVE));
        return selectsAll ? Optional.empty() : Optional.of(Kept.LIVE);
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

    boolean selects(RecordedChange recorded) {
        return changes.selects(recorded) && recorded.recordedAt().toEpochMilli() <= criteria.maxEventTimestampMs();
    }
}

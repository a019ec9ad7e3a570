package dev.shelfmark.jdbc.listing;

import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.ChangeSearch;
import dev.shelfmark.store.admin.SegmentCriteria;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jdbi.v3.core.statement.Query;

/** The SQL equivalent of {@link SegmentCriteria#selects}, and the parameters of a {@link ChangeSearch}. */
final class SqlCriteria {

    /** The condition on the segment {@code s}. It passes an unknown state, so that the row is reported as unreadable. */
    static final String CONDITION = """
            s.state <> all (:otherStates) and s.event_timestamp_ms between :minEventTimestampMs and :maxEventTimestampMs
            and s.max_timestamp_ms <= :maxTimestampMs and s.end_offset >= :minEndOffset
            """;

    /** A time in the year 33,658. */
    private static final double MAX_SECONDS = 1e12;

    private SqlCriteria() {}

    static Query bind(Query query, SegmentCriteria criteria) {
        return query.bind("otherStates", codesOfAllBut(criteria.states()))
                .bind("minEventTimestampMs", criteria.minEventTimestampMs())
                .bind("maxEventTimestampMs", criteria.maxEventTimestampMs())
                .bind("maxTimestampMs", criteria.maxTimestampMs())
                .bind("minEndOffset", criteria.minEndOffset());
    }

    static Query bind(Query query, ChangeSearch search) {
        long sinceMs = search.sinceMs();
        // One millisecond earlier, because the value is a floating-point number.
        double sinceSeconds = sinceMs <= 0 ? Double.NEGATIVE_INFINITY : Math.min((sinceMs - 1) / 1000.0, MAX_SECONDS);
        return query.bind("sinceSeconds", sinceSeconds)
                .bind("otherStates", search.states().isEmpty() ? new Integer[0] : codesOfAllBut(search.states()))
                .bind("segmentId", Objects.toString(search.segmentId(), null));
    }

    private static Integer[] codesOfAllBut(Set<SegmentState> states) {
        return Stream.of(SegmentState.values())
                .filter(state -> !states.contains(state))
                .map(state -> (int) state.code())
                .toArray(Integer[]::new);
    }
}

package dev.shelfmark.jdbc.listing;

import java.util.UUID;
import org.jdbi.v3.core.statement.Query;
import org.jspecify.annotations.Nullable;

/**
 * A row's sort key in a listing, which tells the next page where to continue.
 *
 * @param number a partition's number, a segment's start offset, or a change's version
 * @param id the topic's or the segment's id; all zeros for a change
 */
record Position(long number, UUID id) {

    /** Sorts before all rows, even damaged ones with a negative number. */
    private static final Position START = of(Long.MIN_VALUE);

    /** Returns a position in a listing whose rows have no ids. */
    static Position of(long number) {
        return new Position(number, new UUID(0, 0));
    }

    /** Parses the result of {@link #text}. Null stands for the start of the listing. */
    static Position parse(@Nullable String text) {
        if (text == null) {
            return START;
        }
        String[] parts = text.split("/", 2);
        if (parts.length < 2) {
            throw new IllegalArgumentException("'" + text + "' is not a position of this store's listings");
        }
        return new Position(Long.parseLong(parts[0]), UUID.fromString(parts[1]));
    }

    /** Binds the parameters {@code afterNumber} and {@code afterId} to the position with this text. */
    static Query bind(@Nullable String after, Query query) {
        Position position = parse(after);
        return query.bind("afterNumber", position.number()).bind("afterId", position.id());
    }

    String text() {
        return number + "/" + id;
    }
}

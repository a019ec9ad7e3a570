package dev.shelfmark.tool.inspect;

import dev.shelfmark.audit.Filter;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Applies the options {@code --since} and {@code --until}. */
final class Period {

    private Period() {}

    /** Narrows a filter, and refuses times that are swapped, because their empty result would look like an answer. */
    static Filter narrow(Filter filter, @Nullable Instant since, @Nullable Instant until) {
        if (since != null && until != null && since.isAfter(until)) {
            throw CommandException.usage("--since is later than --until, so swap the two");
        }
        Filter begun = since == null ? filter : filter.since(since);
        return until == null ? begun : begun.until(until);
    }
}

package dev.shelfmark.store.admin;

import dev.shelfmark.store.StateChange;
import java.time.Instant;
import java.util.Objects;

/**
 * A change in a partition's history.
 *
 * @param change the change
 * @param recordedAt when the change was committed, by the database's clock if the store can use it, and otherwise by
 *     the writer's clock. Use it for display, but never for ordering
 */
public record RecordedChange(StateChange change, Instant recordedAt) {
    public RecordedChange {
        Objects.requireNonNull(change, "change");
        Objects.requireNonNull(recordedAt, "recordedAt");
    }
}

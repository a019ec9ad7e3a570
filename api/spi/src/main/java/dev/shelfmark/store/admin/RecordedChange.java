package dev.shelfmark.store.admin;

import dev.shelfmark.store.StateChange;
import java.time.Instant;
import java.util.Objects;

/**
 * A change in a partition's history.
 *
 * @param change the change
 * @param recordedAt when it was committed, for display, never for ordering. By the database's clock if a commit can use
 *     it, otherwise by the clock of the process that committed
 */
public record RecordedChange(StateChange change, Instant recordedAt) {
    public RecordedChange {
        Objects.requireNonNull(change, "change");
        Objects.requireNonNull(recordedAt, "recordedAt");
    }
}

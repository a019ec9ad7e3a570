package dev.shelfmark.audit;

import java.util.List;

/**
 * One answer of {@link Catalogue#changesAfter}. Store the changes and the position in one transaction, so that a crash
 * neither loses nor repeats a change.
 *
 * @param changes about 10,000 changes at most, oldest first within each partition; empty if nothing has happened
 * @param position the position after these changes. It may be new even if there are no changes, so always store it
 * @param hasMore whether further changes are waiting, so that you should ask again at once
 */
public record Changes(List<Change> changes, String position, boolean hasMore) {
    /** Copies the list. */
    public Changes {
        changes = List.copyOf(changes);
    }
}

package dev.shelfmark.plugin.guard;

import dev.shelfmark.store.cluster.CoordinationState;

/** What a poll has found out about the database. These are the states of the {@link CatalogueGuard}. */
public sealed interface Verdict {

    /** The database has this broker's catalogue. The cluster's state says what it may be used for. */
    record Admitted(CoordinationState coordination) implements Verdict {}

    /**
     * The database must not be used.
     *
     * @param reason what is wrong and what to do; for display only
     */
    record Paused(String reason) implements Verdict {}
}

package dev.shelfmark.plugin.guard;

import dev.shelfmark.store.cluster.CoordinationState;

/** A poll's conclusion about the database. The verdicts are also the states of the {@link DatabaseCheck}. */
public sealed interface Verdict {

    /** The database has this broker's catalogue. The cluster's state says what the catalogue may be used for. */
    record Admitted(CoordinationState coordination) implements Verdict {}

    /**
     * The database must not be used.
     *
     * @param reason what is wrong and what to do; for display only
     */
    record Paused(String reason) implements Verdict {}
}

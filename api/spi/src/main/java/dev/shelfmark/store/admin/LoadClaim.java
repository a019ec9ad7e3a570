package dev.shelfmark.store.admin;

import java.time.Instant;

/** The answer to a claim for the right to load a cluster's metadata. */
public sealed interface LoadClaim {

    /**
     * The claim is granted until its term ends or the loader is closed.
     *
     * @param loader holds the claim
     */
    record Granted(BulkLoader loader) implements LoadClaim {}

    /**
     * Another holder has the claim.
     *
     * @param holder the name that the holder gave
     * @param until when the claim ends unless it is renewed, by the store's clock
     */
    record Held(String holder, Instant until) implements LoadClaim {}
}

package dev.shelfmark.store.admin;

import java.time.Instant;

/**
 * The result of {@link StoreAdministration#claimLoad}, which asks for the exclusive right to load a cluster's metadata.
 */
public sealed interface LoadClaim {

    /**
     * The claim is granted until its term ends or the loader is closed.
     *
     * @param loader holds the claim
     */
    record Granted(BulkLoader loader) implements LoadClaim {}

    /**
     * Another loader holds the claim.
     *
     * @param holder the name that the holder gave when it took the claim
     * @param until when, by the store's clock, the claim will end unless it is renewed
     */
    record Held(String holder, Instant until) implements LoadClaim {}
}

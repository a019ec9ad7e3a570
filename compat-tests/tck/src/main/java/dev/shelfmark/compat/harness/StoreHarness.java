package dev.shelfmark.compat.harness;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import java.time.Duration;

/**
 * One database, and the ways in which the suite opens it. Tests share the database, and each uses its own cluster ids.
 * The test closes whatever it opens. Pass each {@code listener} to the store, which reports its requests to it.
 */
public interface StoreHarness extends AutoCloseable {

    /** The retention for tests that do not depend on it. */
    Retention A_DAY = new Retention(Duration.ofDays(1), Duration.ofDays(1));

    /** Opens a store as another broker would: it shares only the server with the stores opened before. */
    CatalogueStore open(Retention retention, StoreListener listener);

    /**
     * Opens a store into whose connections the test can inject faults, usually through a {@link FaultProxy}. Give it
     * the shortest timeouts that it allows, because tests wait for them.
     */
    FaultyStore openFaulty(StoreListener listener);

    /** Like {@link #openFaulty}, but with the owner's privileges. Override it if that store has only a broker's. */
    default FaultyStore openFaultyAsOwner() {
        return openFaulty(StoreListener.NONE);
    }

    /** The longest time that any call of an {@link #openFaulty} store can take. */
    Duration callLimit();

    /** Opens the administration, with the owner's privileges. */
    StoreAdministration administration();

    /** Opens a listing, with only an auditor's privileges. */
    CatalogueListing listing(StoreListener listener);

    /** Whether the database expires records by itself, so that {@link CatalogueStore#purgeDeleted} has no work. */
    boolean recordsExpireByThemselves();

    /** Removes a partition's summary and leaves its segments, as an incomplete restore might. */
    void loseSummary(PartitionKey key);

    /** Releases the database. */
    @Override
    void close();
}

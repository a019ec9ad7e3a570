package dev.shelfmark.compat.harness;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import java.util.UUID;

/** A harness for a back end that has a schema and access privileges, and whose records a test can corrupt. */
public interface CorruptibleHarness extends StoreHarness {

    /** Opens a store with a broker's privileges where no schema exists. The test closes it. */
    CatalogueStore openWithoutSchema();

    /**
     * Opens a store whose credentials are wrong or have no privileges. The test closes it.
     *
     * @param secret the password or key to configure
     */
    CatalogueStore openWithoutRights(String secret);

    /** Gives a cluster's record a state that no version knows. */
    void corruptClusterState(String clusterId);

    /** Makes a broker's status unreadable, and leaves its counter. */
    void corruptStatus(String clusterId, int brokerId);

    /** Gives a broker's registration a state that no version knows. */
    void corruptRegistration(String clusterId, int brokerId);

    /** Gives a segment's record a state that no version knows. */
    void corruptSegmentState(PartitionKey key, UUID segmentId);

    /** Gives a partition's summary a state of deletion that no version knows. */
    void corruptSummary(PartitionKey key);

    /** Removes a segment's record and leaves its summary, as a restore that cuts a commit in half does. */
    void loseSegment(PartitionKey key, UUID segmentId);

    /** Removes the highest offset of a leader epoch, and leaves the summary and the segments. */
    void loseHighestOffset(PartitionKey key, int epoch);

    /** Opens a store into whose writes the test can inject faults. The test closes the store. */
    DegradableStore openDegradable();
}

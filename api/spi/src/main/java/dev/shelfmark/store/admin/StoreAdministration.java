package dev.shelfmark.store.admin;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.RepairLock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Administers a back end, with the privileges of its owner. Brokers do not use it. Methods fail like those of
 * {@link CatalogueStore}. Apart from {@link #migrate}, they refuse to change a catalogue whose schema this build does
 * not support.
 */
public interface StoreAdministration extends AutoCloseable {

    /**
     * Creates the schema, or upgrades it to this build's version. Does nothing if the schema is up to date. If a run is
     * interrupted, the next run completes the work. If two runs overlap, one waits for the other.
     *
     * @return what was done, one line per step, for display
     * @throws StoreException.SchemaMismatch if the schema is newer than this build, or too old for it to upgrade
     */
    List<String> migrate();

    /**
     * Returns the schema's version and what {@link #migrate} would do.
     *
     * @throws StoreException.SchemaMismatch if the schema is too old for this build to upgrade
     */
    SchemaStatus schema();

    /**
     * Returns those pending steps of {@link #schema} that an auditor's privileges can show, apart from what {@link
     * #whyNothingIsPurged} reports. This is cheap enough to ask every few minutes.
     */
    default List<String> pendingUpgrade() {
        return schema().pending();
    }

    /**
     * Returns the privileges that {@link #migrate} would grant, one line per role, and changes nothing. They are not among
     * the steps of {@link #schema}, because the schema is up to date without them.
     */
    default List<String> pendingGrants() {
        return List.of();
    }

    /**
     * Returns the minimum privileges that brokers, auditors and the owner need for the objects that {@link #migrate}
     * has created, one per line. The operator grants them outside the store, for example as IAM policies. The list is
     * empty if {@link #migrate} has granted them itself. If it could not grant them because brokers have no login of
     * their own, the list explains that.
     */
    List<String> privileges();

    /**
     * Creates the roles for the owner, the brokers and auditors, and whatever else {@link #migrate} needs. Requires an
     * administrator's login. Atomic and idempotent. An existing role keeps its password.
     *
     * @param passwords takes the name of a missing role, and returns its password. It is called before anything is
     *     changed, so that the caller can save the password first
     * @return what was done, one line per step, for display
     * @throws StoreException.Unsupported if the back end has no roles of its own
     */
    default List<String> createRoles(UnaryOperator<String> passwords) {
        throw noRoles();
    }

    /** Returns what {@link #createRoles} would do, one line per step, and changes nothing. */
    default List<String> pendingRoles() {
        return List.of();
    }

    /**
     * Checks that {@link #createRoles} is allowed, and changes nothing.
     *
     * @throws StoreException.AccessDenied if this login is not an administrator
     * @throws StoreException.Unsupported if the back end has no roles of its own
     */
    default void verifyAdministrator() {
        throw noRoles();
    }

    private static StoreException noRoles() {
        return new StoreException.Unsupported("this store has no roles to create; leave out --create-roles", null);
    }

    /**
     * Checks that {@link #migrate} is allowed, as far as the back end can tell, and changes nothing.
     *
     * @throws StoreException.AccessDenied if this login lacks a privilege, or a role that is to be granted does not exist
     */
    default void verifyOwner() {}

    /**
     * Returns the settings that brokers need to use this catalogue, in display order. Secrets and the prefix
     * {@code rlmm.config.} are left out.
     */
    default Map<String, String> brokerSettings() {
        return Map.of();
    }

    /**
     * Checks that the rows of deleted segments and the history will be purged, either by the back end or by the
     * brokers. Returns empty if so, and otherwise the reason, worded as part of a sentence for the operator. Needs an
     * auditor's privileges.
     *
     * @throws StoreException.AccessDenied if this login may not read the back end's settings
     */
    default Optional<String> whyNothingIsPurged() {
        return Optional.empty();
    }

    /**
     * Whether the back end refuses everybody's changes, as a database may whose disk is full. A store that {@linkplain
     * dev.shelfmark.store.StoreContext.Role#READER only reads} may still answer then. Needs an auditor's privileges.
     */
    default boolean isReadOnly() {
        return false;
    }

    /**
     * Limits how long each later request of this store may take, including those of its listing and its loaders. A request
     * that exceeds its limit fails as if its connection had broken. The default does nothing, which suits a store that never waits.
     *
     * @param limit is asked before each request, on any thread. If it is empty, only the configured timeouts apply
     */
    default void limitRequests(Supplier<Optional<Duration>> limit) {}

    /** Returns the records of all clusters, ordered by cluster id. */
    List<ClusterRecord> clusters();

    /** Returns a cluster's record, like {@link CatalogueStore#cluster}. */
    Optional<ClusterRecord> cluster(String clusterId);

    /**
     * Writes a cluster's record if the current one has the preceding revision, {@code next.revision() - 1}. A missing
     * record counts as revision 0.
     *
     * @return false, without changing anything, if the current record has any other revision
     */
    boolean putCluster(ClusterRecord next);

    /**
     * Returns the last heartbeat of each broker, ordered by broker id, except those that {@link #forgetBroker} has
     * removed. Sees every heartbeat that was acknowledged before the call.
     */
    List<BrokerHeartbeat> heartbeats(String clusterId);

    /**
     * Removes a broker's heartbeat and clears its registration. The broker's counter stays, so that an old copy of its
     * disks can still be recognised. Idempotent.
     */
    void forgetBroker(String clusterId, int brokerId);

    /**
     * Removes all of a cluster's data, and finally its record. This is not atomic, so the caller must first pause
     * tiered storage. If a call is interrupted, the next call completes the work.
     *
     * @param deleted periodically receives the number of partitions that this call has removed so far
     */
    void deleteCluster(String clusterId, LongConsumer deleted);

    /**
     * Removes the summary, the highest offsets and the history of a partition that has no segment records, live or
     * deleted. The partition is then no longer listed, and looks as if it had never been written. A broker that still
     * has the partition would conclude that commits were lost, so the caller must be sure that the topic is deleted. A
     * concurrent listing must not see the half-removed partition as damaged.
     *
     * @param version the version that the partition must have
     * @return false, without changing anything, if the partition has a different version, has a segment, or does not
     *     exist
     */
    boolean removeSummary(PartitionKey key, long version);

    /**
     * Makes a partition readable again, by removing unreadable segments and highest offsets, and resetting unreadable
     * values in its summary. Nothing else changes, so the summary may no longer match the segments. This is idempotent
     * but not atomic, so the caller must first pause tiered storage.
     */
    void discardUnreadable(PartitionKey key);

    /**
     * Makes a cluster's {@link #coordination} readable again, by resetting each status, registration and repair lock
     * that cannot be read. This is idempotent, but not atomic.
     *
     * <p>The discarded parts may have held pauses and quarantines. The caller must therefore pause tiered storage
     * first, and may resume it only after verifying that the catalogue is complete and giving it a new id. The default
     * does nothing, which suits a store whose data is always readable.
     */
    default void discardUnreadableCoordination(String clusterId) {}

    /** Same as {@link CatalogueStore#clockOffset}. */
    default Duration clockOffset() {
        return Duration.ZERO;
    }

    /** Same as {@link CatalogueStore#coordination}. */
    Optional<CoordinationState> coordination(String clusterId);

    /**
     * Gives a cluster's catalogue a new id, so that brokers accept it as a replacement for the catalogues that they
     * have seen.
     *
     * @param current the id that the catalogue is expected to have; empty for none
     * @param next the new id
     * @param replaces the ids of all catalogues that this one replaces
     * @return false, without changing anything, if the catalogue's id is not {@code current}
     */
    boolean replaceCatalogueId(String clusterId, Optional<String> current, String next, Set<String> replaces);

    /**
     * Replaces a catalogue's repair lock if the current lock has the preceding revision. When the catalogue gets a new
     * id, the lock is released, but keeps its revision.
     *
     * @return false, without changing anything, if the current lock has any other revision or the catalogue has no id
     */
    boolean putRepairLock(String clusterId, RepairLock next);

    /**
     * Claims the exclusive right to load a cluster's metadata.
     *
     * @param clusterId the cluster. Its state is not checked until something is loaded
     * @param during the state that the cluster must be in for the loader to write
     * @param holder the name of the holder, for display
     * @param term how long the claim lasts after the last change or renewal, by the store's clock
     */
    LoadClaim claimLoad(String clusterId, ClusterState during, String holder, Duration term);

    /**
     * Returns the position of each import source, such as a partition of the metadata topic. This method needs no
     * claim, so a running import may advance the positions at any moment.
     */
    Map<Integer, BulkLoader.ImportPosition> importPositions(String clusterId);

    @Override
    void close();

    /**
     * The state of a schema.
     *
     * @param current the version of the existing schema, or 0 if there is none
     * @param supported this build's version
     * @param pending what {@link #migrate} would do, one line per step
     */
    record SchemaStatus(int current, int supported, List<String> pending) {
        public SchemaStatus {
            pending = List.copyOf(pending);
        }
    }
}

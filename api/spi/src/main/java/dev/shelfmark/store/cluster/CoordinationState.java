package dev.shelfmark.store.cluster;

import dev.shelfmark.store.StoreException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The state through which a cluster's brokers and the command coordinate: the catalogue's identity, each broker's
 * record, and the repair lock.
 *
 * @param catalogueId a random id in Kafka's textual form. A restored backup has the id of the original
 * @param replaces the ids of earlier catalogues that this catalogue replaces, as confirmed by a recovery
 * @param brokers each broker's record, ordered by broker id
 * @param repairLock the partitions that are under repair
 * @param server the server that this was read from
 */
public record CoordinationState(
        String catalogueId,
        Set<String> replaces,
        List<BrokerRecord> brokers,
        RepairLock repairLock,
        DatabaseServer server) {

    public CoordinationState {
        if (catalogueId.isEmpty()) {
            throw new IllegalArgumentException("catalogueId is empty");
        }
        replaces = Set.copyOf(replaces);
        brokers = List.copyOf(brokers);
    }

    /**
     * Creates the exception for a part of the coordination state that a store cannot understand.
     *
     * @param part names the part in the store's terms, such as a table and a row
     */
    public static StoreException.Corrupt unreadable(String part, RuntimeException cause) {
        return new StoreException.Corrupt(
                part + " cannot be read (" + cause.getMessage() + "). Unless a newer build wrote it, run"
                        + " 'shelfmark repair'",
                cause);
    }

    /** Returns a broker's record. An unknown broker has a counter of 0, and no status or registration. */
    public BrokerRecord broker(int brokerId) {
        for (BrokerRecord broker : brokers) {
            if (broker.brokerId() == brokerId) {
                return broker;
            }
        }
        return new BrokerRecord(brokerId, 0, BrokerStatus.NONE);
    }

    /** Returns a broker's status for this catalogue. A status for an earlier catalogue is ignored. */
    public BrokerStatus statusOf(int brokerId) {
        return broker(brokerId).status().about(catalogueId);
    }

    /** Returns each broker's status for this catalogue, by broker id. */
    public Map<Integer, BrokerStatus> statuses() {
        Map<Integer, BrokerStatus> statuses = new TreeMap<>();
        for (BrokerRecord broker : brokers) {
            statuses.put(broker.brokerId(), broker.status().about(catalogueId));
        }
        return statuses;
    }

    /**
     * Returns the partitions that the repair lock or a broker lists as quarantined, the locked ones first. A quarantine may
     * have {@linkplain Quarantine#endsAt ended} since it was listed.
     */
    public List<QuarantinedPartition> quarantines() {
        List<QuarantinedPartition> listed = new ArrayList<>(repairLock.partitions());
        statuses().forEach((id, status) -> {
            for (QuarantinedPartition partition : status.quarantine().partitions()) {
                // A DAMAGED quarantine does not end at any version. Only the broker that listed it can withdraw it, so
                // ignore it once that broker has stopped.
                if (partition.quarantine().cause() != Quarantine.Cause.DAMAGED || isRunning(id)) {
                    listed.add(partition);
                }
            }
        });
        return listed;
    }

    /** Returns a lower bound for the number of quarantines that running brokers have no room to list. */
    public int unlistedQuarantines() {
        return statuses().entrySet().stream()
                .filter(status -> isRunning(status.getKey()))
                .mapToInt(status -> status.getValue().quarantine().omitted())
                .max()
                .orElse(0);
    }

    private boolean isRunning(int brokerId) {
        return broker(brokerId).registration().isRunning();
    }

    /** Returns a copy of this state with the given broker's record added or replaced. */
    public CoordinationState with(BrokerRecord next) {
        List<BrokerRecord> all = new ArrayList<>(brokers);
        all.removeIf(broker -> broker.brokerId() == next.brokerId());
        all.add(next);
        all.sort(Comparator.comparingInt(BrokerRecord::brokerId));
        return new CoordinationState(catalogueId, replaces, all, repairLock, server);
    }
}

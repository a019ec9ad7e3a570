package dev.shelfmark.tool.repair;

import com.google.common.collect.Maps;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.RepairLock;
import dev.shelfmark.tool.check.finding.CheckedPartition;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Locks and unlocks partitions in a catalogue's {@link RepairLock}, and waits for brokers to acknowledge a change. */
final class PartitionLocker {

    private static final int ATTEMPTS = 10;
    private static final Backoff PAUSES = new Backoff(Duration.ofMillis(50), Duration.ofSeconds(1));

    private final StoreAdministration administration;
    private final Brokers brokers;
    private final BrokerWait brokerWait;

    PartitionLocker(StoreAdministration administration, Brokers brokers, BrokerWait brokerWait) {
        this.administration = administration;
        this.brokers = brokers;
        this.brokerWait = brokerWait;
    }

    /**
     * Returns the entry that locks a partition. The entry requires a new generation of the partition's version, so
     * merely recounting the summary does not end the quarantine.
     */
    static QuarantinedPartition entryOf(CheckedPartition partition) {
        Finding.Place place = partition.place();
        return new QuarantinedPartition(
                place.key(),
                place.topic(),
                Quarantine.underRepair(Generations.firstVersionAfter(partition.newestVersion())));
    }

    Set<PartitionKey> lockedKeys() {
        return coordination().repairLock().partitions().stream()
                .map(QuarantinedPartition::key)
                .collect(Collectors.toSet());
    }

    /** Locks partitions, replacing their earlier entries, and returns the lock's new revision. */
    long add(List<QuarantinedPartition> added) {
        return replace(added.stream().map(QuarantinedPartition::key).collect(Collectors.toSet()), added);
    }

    /** Unlocks partitions. Brokers keep refusing a partition until its version is high enough to end the quarantine. */
    void remove(Set<PartitionKey> removed) {
        if (!removed.isEmpty()) {
            replace(removed, List.of());
        }
    }

    /**
     * Updates the lock, and returns its new revision. This is idempotent, so we can simply retry if a response is lost.
     */
    private long replace(Set<PartitionKey> removed, List<QuarantinedPartition> added) {
        for (int attempt = 1; ; attempt++) {
            try {
                RepairLock current = coordination().repairLock();
                List<QuarantinedPartition> partitions = new ArrayList<>(current.partitions());
                partitions.removeIf(partition -> removed.contains(partition.key()));
                partitions.addAll(added);
                RepairLock next = new RepairLock(current.revision() + 1, partitions);
                if (!administration.putRepairLock(brokers.clusterId(), next)) {
                    throw new StoreException.Unavailable(
                            "the list of partitions that are locked for repair keeps changing; run the same command again",
                            null);
                }
                return next.revision();
            } catch (StoreException.OutcomeUnknown | StoreException.Unavailable e) {
                if (attempt == ATTEMPTS || !Ticker.SYSTEM.sleep(PAUSES.pause(attempt))) {
                    throw e;
                }
            }
        }
    }

    /** Waits until the running brokers have acknowledged a revision, and returns the brokers that have not done so in time. */
    Set<Integer> awaitBrokers(long revision) {
        return brokerWait.until(() -> brokersYetToAcknowledge(revision).isEmpty())
                ? Set.of()
                : brokersYetToAcknowledge(revision);
    }

    /**
     * Asks Kafka for the running brokers on every call, because Kafka takes a few seconds to notice that one has died.
     */
    private Set<Integer> brokersYetToAcknowledge(long revision) {
        Set<Integer> active = brokers.activeBrokers();
        CoordinationState coordination = coordination();
        Set<Integer> unacknowledged = new TreeSet<>();
        for (BrokerRecord broker : coordination.brokers()) {
            int id = broker.brokerId();
            if (active.contains(id)
                    && broker.registration().state() != BrokerRegistration.State.NONE
                    && !hasAcknowledged(coordination.statusOf(id), revision)) {
                unacknowledged.add(id);
            }
        }
        return unacknowledged;
    }

    Set<Integer> brokersThatAcknowledged(long revision) {
        return Maps.filterValues(coordination().statuses(), status -> hasAcknowledged(status, revision))
                .keySet();
    }

    private static boolean hasAcknowledged(BrokerStatus status, long revision) {
        return status.quarantine().acknowledgedLock() >= revision;
    }

    private CoordinationState coordination() {
        return administration
                .coordination(brokers.clusterId())
                .orElseThrow(() -> CommandException.refused("the catalogue of cluster " + brokers.clusterId()
                        + " has lost its id during the repair; run this again"));
    }
}

package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Judges brokers by the age of their heartbeats, which they write every minute. Methods take the time by the command's
 * clock.
 */
public final class Heartbeats {

    /** After this long a broker no longer uses the catalogue. */
    public static final Duration SILENT = Duration.ofMinutes(5);

    private static final Duration RECENT = Duration.ofHours(1);

    private Heartbeats() {}

    /**
     * Converts the command's time to the store's, by which brokers date what they write. The clock offset is known only
     * after a cluster's record was read.
     */
    public static Instant storeTime(StoreAdministration administration, Instant now) {
        return now.plus(administration.clockOffset());
    }

    /**
     * Returns the brokers that have used a cluster's catalogue within an hour, but are neither registered with Kafka nor have a replica. They
     * belong to another cluster with the same id, whose topics look as if they had been deleted. A broker that
     * has shut down does not count, because a scale-down leaves such brokers.
     */
    public static List<Integer> foreignBrokers(StoreAdministration administration, Brokers brokers, Instant now) {
        Set<Integer> registered = brokers.registeredBrokers().keySet();
        Set<Integer> stopped = stoppedBrokers(administration, brokers.clusterId());
        List<Integer> unlisted = writtenWithin(RECENT, administration, brokers.clusterId(), now).stream()
                .map(BrokerHeartbeat::brokerId)
                .filter(id -> !registered.contains(id) && !stopped.contains(id))
                .toList();
        if (unlisted.isEmpty()) {
            return unlisted;
        }
        // Kafka 3.9 does not list a broker that is down. Only then is it worth describing every topic.
        Set<Integer> known = brokers.layout().knownBrokers();
        return unlisted.stream().filter(id -> !known.contains(id)).toList();
    }

    /**
     * Returns the last heartbeats of the brokers that are neither silent nor shut down. A broker on the bridge counts until it
     * is silent: it does not register, so a registration that says "stopped" may be that of an earlier process.
     */
    public static List<BrokerHeartbeat> ofRunningBrokers(
            StoreAdministration administration, String clusterId, Instant now) {
        Set<Integer> stopped = stoppedBrokers(administration, clusterId);
        return writtenWithin(SILENT, administration, clusterId, now).stream()
                .filter(beat -> beat.mode() == BrokerHeartbeat.Mode.BRIDGE || !stopped.contains(beat.brokerId()))
                .toList();
    }

    private static Set<Integer> stoppedBrokers(StoreAdministration administration, String clusterId) {
        return Refusals.readableCoordination(administration, clusterId).stream()
                .flatMap(coordination -> coordination.brokers().stream())
                .filter(broker -> broker.registration().state() == BrokerRegistration.State.STOPPED)
                .map(BrokerRecord::brokerId)
                .collect(Collectors.toSet());
    }

    private static List<BrokerHeartbeat> writtenWithin(
            Duration age, StoreAdministration administration, String clusterId, Instant now) {
        Instant since = storeTime(administration, now).minus(age);
        return administration.heartbeats(clusterId).stream()
                .filter(beat -> beat.at().isAfter(since))
                .toList();
    }

    /**
     * Returns which of these {@link Brokers#registeredBrokers} are active, but have no heartbeat that matches {@code
     * such}.
     */
    public static Set<Integer> brokersWithout(
            Map<Integer, Boolean> brokers, List<BrokerHeartbeat> heartbeats, Predicate<BrokerHeartbeat> such) {
        Map<Integer, Boolean> left = new TreeMap<>(brokers);
        left.values().removeIf(active -> !active);
        heartbeats.stream().filter(such).forEach(beat -> left.remove(beat.brokerId()));
        return left.keySet();
    }

    /** Fails unless a broker's last heartbeat is at least this old. */
    public static void requireSilence(
            StoreAdministration administration, BrokerHeartbeat last, Duration silence, Instant now) {
        Instant end = last.at().plus(silence);
        if (end.isAfter(storeTime(administration, now))) {
            throw CommandException.refused("broker " + last.brokerId() + " of cluster " + last.clusterId()
                    + " may still be running, because it wrote a heartbeat at " + Formats.time(last.at())
                    + ". If it has stopped permanently, try again after " + Formats.time(end)
                    + ", or see docs/guides/lifecycle.md");
        }
    }
}

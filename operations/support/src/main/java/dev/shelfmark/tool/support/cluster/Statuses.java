package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.audit.status.Problem;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Helpers that add information from Kafka to a {@link ClusterStatus}, and print its problems. */
public final class Statuses {

    private Statuses() {}

    /**
     * Reads a cluster's status.
     *
     * @param brokers null if none are configured, or if they belong to another cluster
     */
    public static ClusterStatus read(
            StoreAdministration store, String clusterId, @Nullable Brokers brokers, Instant now) {
        ClusterStatus stored = ClusterStatus.read(store, clusterId, now);
        return brokers == null ? stored : withKafka(stored, brokers);
    }

    /**
     * Whether a heartbeat shows that every running broker has the plugin, which takes consumers past a gap between two
     * segments. Kafka's own manager does not.
     */
    public static boolean allPassGaps(ClusterStatus status, Brokers brokers) {
        return status.whyHeartbeatsAreUnknown().isEmpty()
                && brokersWithout(brokers.activeBrokers(), status.runningBrokers(), any -> true)
                        .isEmpty();
    }

    /** Asks Kafka which brokers the cluster has. */
    public static ClusterStatus withKafka(ClusterStatus stored, Brokers brokers) {
        Map<Integer, Boolean> known = new HashMap<>(brokers.registeredBrokers());
        if (!stored.withKafkaBrokers(known).foreignBrokers().isEmpty()) {
            // A broker may only look foreign because Kafka 3.9 does not list brokers that are down. The replica
            // assignments would show it, but describing every topic is expensive, so we only do so in this case.
            brokers.layout().knownBrokers().forEach(id -> known.putIfAbsent(id, false));
        }
        return stored.withKafkaBrokers(known);
    }

    /** Prints a cluster's problems, and then each next step once. */
    public static void print(String clusterId, List<Problem> problems, Messages messages) {
        for (Problem problem : problems) {
            if (problem.kind() == Problem.Kind.NOTE) {
                messages.note(clusterId + ": " + problem.text());
            } else {
                messages.warning(clusterId + ": " + problem.text());
            }
        }
        problems.stream()
                .map(Problem::next)
                .filter(step -> !step.isEmpty())
                .distinct()
                .forEach(step -> messages.next(clusterId + ": " + step));
    }

    /** Returns those of the brokers that have no heartbeat that matches the predicate. */
    public static Set<Integer> brokersWithout(
            Set<Integer> brokers, List<BrokerHeartbeat> heartbeats, Predicate<BrokerHeartbeat> such) {
        Set<Integer> left = new TreeSet<>(brokers);
        heartbeats.stream().filter(such).forEach(beat -> left.remove(beat.brokerId()));
        return left;
    }

    /** Fails unless a broker's last heartbeat is at least this old. */
    public static void requireSilence(ClusterStatus status, BrokerHeartbeat last, Duration silence) {
        if (status.isWithin(silence, last)) {
            throw CommandException.refused("broker " + last.brokerId() + " of cluster " + last.clusterId()
                    + " may still be running, because it wrote a heartbeat at " + Formats.time(last.at())
                    + ". If it has stopped permanently, try again after "
                    + Formats.time(last.at().plus(silence))
                    + ", or see docs/guides/lifecycle.md");
        }
    }
}

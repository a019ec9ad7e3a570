package dev.shelfmark.tool.migrate.switchover;

import com.google.common.collect.Sets;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Assignment;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Guides the operator through the rolling restart, by showing each broker's condition and saying when to restart the
 * next one. This is only advice. {@link BrokerAcknowledgements} decides when the cluster may be cut over.
 */
final class RollingRestart {

    /** A broker's progress through the restart, ordered from best to worst. */
    private enum Condition {
        /** Runs the plugin, and serves tiered data. */
        RESTARTED,
        /** Runs without the plugin. */
        NOT_YET_RESTARTED,
        /** Sends no heartbeat, and this login cannot tell whether the broker has the plugin. */
        UNKNOWN,
        /** Is down, or not yet ready after starting. */
        WAITING,
        /** Runs the plugin, and cannot serve tiered data. */
        TROUBLE
    }

    /**
     * A broker's condition, with an explanation.
     *
     * @param detail a sentence about the broker; empty if the condition needs no explanation
     */
    private record Status(Condition condition, String detail) {
        Status worse(Status other) {
            return other.condition.compareTo(condition) > 0 ? other : this;
        }
    }

    /**
     * The number of consecutive checks in which Kafka's own manager may fail to connect before we report trouble. The
     * plugin starts before the broker's listener, and retries only every few seconds.
     */
    private static final int LOOKS_WHILE_CONNECTING = 3;

    private final Migration run;
    private final ReplicaGuard replicas;

    /** For each broker, the number of consecutive calls to {@link #describe} in which it has looked faulty. */
    private final Map<Integer, Integer> faultyLooks = new TreeMap<>();

    RollingRestart(Migration run, ReplicaGuard replicas) {
        this.run = run;
        this.replicas = replicas;
    }

    /**
     * Returns the lines to show, with the advice last. Call it every few seconds.
     *
     * @param objections the reason why each broker is holding up the cutover, by broker id
     */
    List<String> describe(Map<Integer, String> objections) {
        Map<Integer, BrokerHeartbeat> beats = recentHeartbeats();
        Map<Integer, Status> statuses = readStatuses(objections, beats);
        Set<Integer> faulty = with(Condition.TROUBLE, statuses);
        faultyLooks.keySet().retainAll(faulty);
        statuses.replaceAll((id, status) -> faulty.contains(id) ? allowForRestart(id, status, beats.get(id)) : status);

        List<String> lines = new ArrayList<>(List.of("brokers: " + summary(statuses)));
        for (Status status : statuses.values()) {
            if (!status.detail().isEmpty()) {
                lines.add(name(status.condition()) + ": " + status.detail());
            }
        }
        lines.add("next: " + advice(statuses));
        return lines;
    }

    /** A broker that starts or stops looks faulty for a moment, so a fault counts only when it is seen again. */
    private Status allowForRestart(int id, Status fault, @Nullable BrokerHeartbeat beat) {
        int looks = faultyLooks.merge(id, 1, Integer::sum);
        if (beat != null
                && beat.topicManager() == TopicManagerStatus.NO_CONNECTION
                && looks <= LOOKS_WHILE_CONNECTING) {
            return new Status(
                    Condition.WAITING,
                    "broker " + id + " is still starting: Kafka's own manager has not connected yet");
        }
        return looks == 1 ? new Status(Condition.WAITING, fault.detail()) : fault;
    }

    private Map<Integer, Status> readStatuses(Map<Integer, String> objections, Map<Integer, BrokerHeartbeat> beats) {
        ClusterLayout layout = run.kafka().layout();
        Set<Integer> running = Sets.filter(layout.knownBrokers(), layout::isRunning);
        Set<Integer> objected = new TreeSet<>(Sets.intersection(running, objections.keySet()));
        Map<Integer, Config> settings = run.kafka().brokerSettings(objected);

        Map<Integer, Status> statuses = new TreeMap<>();
        objections.forEach((id, objection) -> statuses.put(
                id,
                running.contains(id)
                        ? objectedStatus(id, objection, beats.containsKey(id), settings.get(id))
                        : new Status(Condition.WAITING, objection)));
        running.forEach(id -> statuses.putIfAbsent(id, acceptedStatus(id, beats.get(id))));
        for (int id : layout.brokersOutOfSync()) {
            if (running.contains(id)) {
                statuses.merge(
                        id,
                        new Status(Condition.WAITING, "broker " + id + " has replicas that are not in the ISR"),
                        Status::worse);
            }
        }
        return statuses;
    }

    private Map<Integer, BrokerHeartbeat> recentHeartbeats() {
        return run.readStatus().runningBrokers().stream()
                .collect(Collectors.toMap(BrokerHeartbeat::brokerId, beat -> beat));
    }

    /**
     * Returns the status of a running broker that holds up the cutover.
     *
     * @param settings the settings of the running broker, or null if they are not known
     */
    private static Status objectedStatus(int id, String objection, boolean hasHeartbeat, @Nullable Config settings) {
        ConfigEntry manager = settings == null ? null : settings.get(BrokerInstructions.CLASS_NAME);
        if (manager != null && !BrokerInstructions.isPlugin(String.valueOf(manager.value()))) {
            return new Status(Condition.NOT_YET_RESTARTED, "");
        } else if (hasHeartbeat) {
            return new Status(Condition.TROUBLE, objection);
        } else if (manager == null) {
            return new Status(Condition.UNKNOWN, objection);
        }
        return new Status(
                Condition.TROUBLE,
                "broker " + id + " is running the plugin but has not reached the catalogue, so it cannot serve tiered"
                        + " data. Unless it is still starting, look for the reason in its log, or test it"
                        + " on its machine with 'shelfmark check-broker'");
    }

    private static Status acceptedStatus(int id, @Nullable BrokerHeartbeat beat) {
        return beat != null && beat.topicManager() == TopicManagerStatus.RUNNING
                ? new Status(Condition.RESTARTED, "")
                : new Status(Condition.WAITING, "broker " + id + " is still reading " + MetadataTopic.NAME);
    }

    private static String summary(Map<Integer, Status> statuses) {
        return Stream.of(Condition.values())
                .filter(condition -> !with(condition, statuses).isEmpty())
                .map(condition -> name(condition) + ": " + list(with(condition, statuses)))
                .collect(Collectors.joining("; "));
    }

    private String advice(Map<Integer, Status> statuses) {
        Set<Integer> inTrouble = with(Condition.TROUBLE, statuses);
        if (!inTrouble.isEmpty()) {
            return "do not restart another broker until you have fixed broker " + list(inTrouble);
        }
        Set<Integer> waiting = with(Condition.WAITING, statuses);
        if (!waiting.isEmpty()) {
            return "wait for " + (waiting.size() == 1 ? "broker " : "brokers ") + list(waiting)
                    + " before you restart another broker";
        }
        Optional<Obstacle> late = replicas.objection();
        if (late.isPresent()) {
            return late.get().asReasonFor("do not restart any broker").text();
        }
        ClusterLayout layout = run.kafka().layout();
        Set<Integer> absent = Sets.difference(layout.brokersOutOfSync(), statuses.keySet());
        Optional<String> shortage = absent.isEmpty() ? Optional.empty() : shortage(layout, statuses);
        if (shortage.isPresent()) {
            return "start broker " + list(absent) + " or reassign its replicas first, because " + shortage.get();
        }
        if (!with(Condition.UNKNOWN, statuses).isEmpty()) {
            return "restart the next broker with the plugin only if all restarted brokers are healthy. A broker"
                    + " did not show its settings to this login, so it may be failing rather than not yet restarted. "
                    + Acls.ADVICE;
        }
        return "all " + (absent.isEmpty() ? "" : "running ")
                + "replicas are in sync, so restart the next broker with the plugin";
    }

    /** Says which of the remaining restarts would stop producers because a partition already lacks a replica. */
    private Optional<String> shortage(ClusterLayout layout, Map<Integer, Status> statuses) {
        Set<Integer> left = Sets.difference(statuses.keySet(), with(Condition.RESTARTED, statuses));
        for (ClusterLayout.Topic topic : layout.topics()) {
            // Without the topic's settings, we assume the usual value.
            long needed = topic.settings() == null ? 2 : topic.settings().minInSyncReplicas();
            for (Map.Entry<TopicPartition, Assignment> each : topic.partitions().entrySet()) {
                Assignment partition = each.getValue();
                Set<Integer> holders = Sets.intersection(left, Set.copyOf(partition.replicas()));
                if (!holders.isEmpty()
                        && partition.inSync().size()
                                <= Math.min(needed, partition.replicas().size() - 1)) {
                    return Optional.of("a restart of broker " + list(holders) + " would leave " + each.getKey()
                            + " with fewer than min.insync.replicas, so that writes with acks=all fail meanwhile");
                }
            }
        }
        return Optional.empty();
    }

    private static Set<Integer> with(Condition condition, Map<Integer, Status> statuses) {
        Set<Integer> brokers = new TreeSet<>(statuses.keySet());
        brokers.removeIf(id -> Objects.requireNonNull(statuses.get(id)).condition() != condition);
        return brokers;
    }

    private static String list(Set<Integer> brokers) {
        return brokers.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }

    private static String name(Condition condition) {
        return condition.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}

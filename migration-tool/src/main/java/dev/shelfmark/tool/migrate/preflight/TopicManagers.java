package dev.shelfmark.tool.migrate.preflight;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerHeartbeat.Mode;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.run.StateChanges;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** Reads what the brokers of a migrating cluster report about Kafka's own manager. */
public final class TopicManagers {

    /** Long enough for a migrating broker to write several heartbeats, and to repeat a failed probe. */
    private static final Duration FOR_NEW_HEARTBEATS = Duration.ofSeconds(5);

    /** The maximum duration of a probe. A probe is a broker's test of whether Kafka's own manager could start. */
    private static final Duration FOR_A_PROBE = Duration.ofSeconds(15);

    private static final String SETTINGS = "rlmm.config.remote.log.metadata.";

    private final Migration run;

    public TopicManagers(Migration run) {
        this.run = run;
    }

    /** Describes a broker's status, such as "broker 1 cannot start Kafka's own manager: its login fails". */
    private static String describe(BrokerHeartbeat beat) {
        String cannot = "cannot start Kafka's own manager: ";
        return "broker " + beat.brokerId() + " "
                + switch (beat.topicManager()) {
                    case NOT_REPORTED -> "does not report whether Kafka's own manager could start";
                    case CHECKING -> "is checking whether Kafka's own manager could start";
                    case STARTABLE -> "could start Kafka's own manager";
                    case LOADING -> "has started Kafka's own manager, which is still reading " + MetadataTopic.NAME;
                    case RUNNING -> "runs Kafka's own manager";
                    case NO_CONNECTION -> cannot + "its clients cannot reach any broker";
                    case LOGIN_FAILED -> cannot + "its SASL login or TLS handshake fails";
                    case NOT_AUTHORIZED -> cannot + "its login may not use " + MetadataTopic.NAME;
                    case NO_TOPIC -> cannot + MetadataTopic.NAME + " does not exist";
                    case WRONG_PARTITION_COUNT ->
                        cannot + "it expects a different number of partitions in " + MetadataTopic.NAME;
                    case START_FAILED -> cannot + "the manager or its Kafka clients reject their settings";
                    case NOT_ENOUGH_HEAP ->
                        cannot + "its cache of the broker's segments would not fit into the free heap";
                };
    }

    /** Returns the advice for a status. */
    private String cure(TopicManagerStatus status) {
        String restart = ", and restart the broker";
        return switch (status) {
            case NOT_REPORTED, CHECKING, STARTABLE, LOADING, RUNNING -> "If this persists, check the broker's log";
            case NO_CONNECTION, LOGIN_FAILED, START_FAILED ->
                "Check remote.log.metadata.manager.listener.name and the security settings in " + SETTINGS
                        + "common.client.*" + restart;
            case NOT_AUTHORIZED -> "The manager must be able to read and write that topic. " + Acls.ADVICE;
            case NOT_ENOUGH_HEAP -> "Increase the broker's heap to the size given in its log" + restart;
            case NO_TOPIC -> "If the cluster is ready, create the topic with --metadata-topic-partitions N";
            case WRONG_PARTITION_COUNT ->
                "The topic has "
                        + Formats.count(run.topic().describe().partitions().size(), "partition") + ". Set " + SETTINGS
                        + "topic.num.partitions (50 by default) to that number" + restart;
        };
    }

    /** Returns the obstacle for a broker whose status holds up the next step. */
    Obstacle obstacle(BrokerHeartbeat beat) {
        return Obstacle.error(Obstacle.Kind.MANAGER_CANNOT_START, describe(beat), cure(beat.topicManager()));
    }

    /** Describes a broker's status, and what to do about it. */
    public String explain(BrokerHeartbeat beat) {
        return obstacle(beat).text();
    }

    /** Returns the brokers whose recent heartbeat shows that they are on the short lease of a migration or rollback. */
    List<Integer> withShortLease() {
        return run.readStatus().runningBrokers().stream()
                .filter(beat -> beat.mode() == Mode.BRIDGE)
                .map(BrokerHeartbeat::brokerId)
                .toList();
    }

    /** Returns the heartbeats of the running brokers that report that Kafka's own manager cannot start. */
    List<BrokerHeartbeat> failing() {
        return lasting(TopicManagerStatus::isFailure);
    }

    /**
     * Fails if any running broker reports that Kafka's own manager cannot start, and names all such brokers. A broker
     * that is still starting does not count, because its own listener may not be up yet.
     */
    public void requireStartable() {
        if (reporting(TopicManagerStatus::isFailure).isEmpty()) {
            return;
        }
        run.cancellation()
                .poll(Deadline.in(FOR_A_PROBE), () -> reporting(TopicManagerStatus.CHECKING::equals), List::isEmpty);
        Set<Integer> active = run.kafka().activeBrokers();
        List<String> failures = failing().stream()
                .filter(beat -> active.contains(beat.brokerId()))
                .map(this::explain)
                .toList();
        if (!failures.isEmpty()) {
            throw CommandException.refused(
                    String.join(". ", failures) + ". The catalogue is still the source of truth");
        }
    }

    /**
     * Waits until Kafka's own manager has read the topic on every broker that still runs the plugin.
     *
     * @throws CommandException if a broker cannot start the manager, or the deadline passes
     */
    public void awaitRunning(Deadline deadline) {
        while (true) {
            List<BrokerHeartbeat> late = lasting(status -> status != TopicManagerStatus.RUNNING);
            if (late.isEmpty()) {
                return;
            }
            if (deadline.passed()
                    || late.stream().anyMatch(beat -> beat.topicManager().isFailure())) {
                throw CommandException.refused(StateChanges.describe(run.state().record())
                        + ", but tiered data is not served everywhere: "
                        + String.join("; ", late.stream().map(this::explain).toList())
                        + ". Then run 'shelfmark rollback' again");
            }
            late.forEach(beat -> run.progress().line("waiting: " + describe(beat)));
        }
    }

    /**
     * Returns the heartbeats whose status still matches the predicate after a few seconds. A heartbeat that is not
     * renewed in that time is ignored, because its broker has either stopped or restarted without the plugin.
     */
    private List<BrokerHeartbeat> lasting(Predicate<TopicManagerStatus> such) {
        List<BrokerHeartbeat> first = reporting(such);
        return first.isEmpty()
                ? first
                : run
                        .cancellation()
                        .poll(Deadline.in(FOR_NEW_HEARTBEATS), () -> reporting(such), List::isEmpty)
                        .stream()
                        .filter(beat -> !first.contains(beat))
                        .toList();
    }

    private List<BrokerHeartbeat> reporting(Predicate<TopicManagerStatus> such) {
        return run.administration().heartbeats(run.clusterId()).stream()
                .filter(beat -> beat.mode() == Mode.BRIDGE && such.test(beat.topicManager()))
                .toList();
    }
}

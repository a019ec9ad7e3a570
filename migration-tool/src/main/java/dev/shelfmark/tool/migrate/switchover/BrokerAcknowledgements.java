package dev.shelfmark.tool.migrate.switchover;

import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerHeartbeat.Mode;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import dev.shelfmark.tool.migrate.preflight.KafkaRules;
import dev.shelfmark.tool.migrate.preflight.TopicManagers;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.shared.Cancellation;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.support.console.EscapingWriter;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;

/**
 * Waits until every broker of a cluster has acknowledged a revision of the cluster's record.
 *
 * <p>We learn from the controller which brokers are registered and active, and from each broker's heartbeat which
 * revision it follows. Clocks of different machines are never compared. If we have to wait for a broker's lease to
 * expire, we measure that time on our own clock.
 *
 * <p>A <em>lease</em> is the time for which a broker may rely on the cluster's state after reading it. A cluster is
 * <em>draining</em> while its brokers finish their metadata writes and hold back new ones, just before the source of
 * truth changes.
 */
final class BrokerAcknowledgements {

    /**
     * During a migration, a broker writes several heartbeats within this time, so we assume that it has stopped if it
     * writes none.
     */
    private static final Duration NO_CHANCE = Duration.ofSeconds(5);

    /** Brokers usually answer within this time, so we mention only longer waits to the operator. */
    private static final long USUAL_NANOS = Duration.ofSeconds(2).toNanos();

    private static final Duration MARGIN = Duration.ofSeconds(2);

    private final Migration run;
    private final Switchover.Route route;
    private final Map<Integer, String> seenBefore = new HashMap<>();
    private final Map<Integer, Pulse> pulses = new HashMap<>();
    private final Map<Long, Long> knownSince = new HashMap<>();

    /**
     * The heartbeats as they were just after the cluster began to drain. Only newer heartbeats can acknowledge this
     * drain.
     */
    private @Nullable Map<Integer, String> seenAtDrain;

    private Set<Integer> running = Set.of();

    BrokerAcknowledgements(Migration run, Switchover.Route route) {
        this.run = run;
        this.route = route;
    }

    /**
     * Remembers the current heartbeats, so that {@link #objections} and {@link #awaitServing} can tell which brokers
     * have written a new one since.
     */
    void poll() {
        run.administration().heartbeats(run.clusterId()).forEach(beat -> seenBefore.put(beat.brokerId(), pulse(beat)));
    }

    /**
     * Identifies the last heartbeat that we have seen from a broker.
     *
     * @param nanos when this process first saw it
     */
    private record Pulse(String value, long nanos) {}

    private static String pulse(BrokerHeartbeat beat) {
        return beat.process() + " " + beat.beats();
    }

    /**
     * Returns the brokers that are not ready for the cluster to drain, with the reason for each. Call {@link #poll} a
     * few seconds earlier, so that every broker can write a heartbeat in between.
     */
    Map<Integer, String> objections(ClusterRecord record) {
        Map<Integer, BrokerHeartbeat> beats = beats();
        Map<Integer, String> objections = new TreeMap<>();
        // Kafka 3.9 does not list brokers that are down.
        Map<Integer, Boolean> known = new TreeMap<>(run.kafka().registeredBrokers());
        run.rememberBrokers(known.keySet());
        run.rememberBrokers(beats.keySet());
        run.knownBrokers().forEach(id -> known.putIfAbsent(id, false));
        known.forEach((id, serves) -> {
            BrokerHeartbeat beat = beats.get(id);
            if (!serves) {
                if (!run.options().absent.contains(id)) {
                    objections.put(id, KafkaRules.brokerDown(id).text());
                }
            } else {
                boolean silent = hasUnchangedHeartbeat(id, beat);
                String objection = objection(id, beat, record, silent);
                if (!objection.isEmpty()) {
                    objections.put(id, objection);
                } else if (beat != null && silent) {
                    objections.put(id, "broker " + id + " was running the plugin, but" + describeSilence(beat));
                }
            }
        });
        return objections;
    }

    /**
     * Returns the known brokers that were not running during the last call of {@link #await} or {@link #awaitServing}.
     */
    Set<Integer> notRunning() {
        Set<Integer> brokers = run.knownBrokers();
        brokers.removeAll(running);
        return brokers;
    }

    /**
     * Returns a sentence for an error message that names the brokers on the short lease whose heartbeats have stopped,
     * or an empty string if there are none. We add this hint because Kafka's client does not say which broker failed to
     * answer.
     */
    String silentBrokers() {
        try {
            List<Integer> silent = beats().values().stream()
                    .filter(beat -> beat.mode() == Mode.BRIDGE)
                    .map(BrokerHeartbeat::brokerId)
                    .filter(id -> isSilent(id) && !run.options().absent.contains(id))
                    .toList();
            return silent.isEmpty()
                    ? ""
                    : ". Broker " + Obstacles.some(silent) + " is not sending heartbeats, and may be frozen";
        } catch (StoreException alsoFailing) {
            // The failure that is being reported matters more.
            return "";
        }
    }

    private static String describeSilence(BrokerHeartbeat beat) {
        return " it has stopped sending heartbeats (the last was at " + Formats.time(beat.at())
                + "). Check whether it is frozen, was started without the plugin, or cannot reach the store";
    }

    /**
     * Returns why a broker holds up the next step, or an empty string if it does not.
     *
     * @param silent whether the broker has stopped writing heartbeats
     */
    private String objection(int id, @Nullable BrokerHeartbeat beat, ClusterRecord record, boolean silent) {
        // Anybody with a broker's login can write a heartbeat.
        return EscapingWriter.oneLine(findObjection(id, beat, record, silent));
    }

    private String findObjection(int id, @Nullable BrokerHeartbeat beat, ClusterRecord record, boolean silent) {
        if (beat == null) {
            return "broker " + id
                    + " has never written a heartbeat, so it is either running without the plugin or unable to"
                    + " write to the store";
        } else if (record.migrating() && beat.mode() != Mode.BRIDGE && acknowledges(beat, record)) {
            return "broker " + id + " has not switched to the short lease that this step needs; it runs release "
                    + beat.version();
        } else if (blocks(beat.topicManager(), record.state())
                && (beat.topicManager().isFailure() || acknowledges(beat, record))) {
            return silent
                    ? "broker " + id + " was running the plugin, but" + describeSilence(beat)
                    : new TopicManagers(run).explain(beat);
        } else if (!acknowledges(beat, record)) {
            ClusterState acknowledged = beat.acknowledged();
            return "broker " + id + " has not acknowledged " + StateMeaning.name(record.state()) + " (revision "
                    + record.revision()
                    + "); it has acknowledged "
                    + (acknowledged == null ? "no state" : StateMeaning.name(acknowledged)) + " (revision "
                    + beat.acknowledgedRevision() + ")"
                    + (beat.waitingFor().isEmpty() ? "" : " and is waiting for " + beat.waitingFor())
                    + (silent ? ";" + describeSilence(beat) : "");
        }
        return objectionAfterAcknowledging(beat, record);
    }

    /**
     * Returns an objection if a rollback is exporting the catalogue and the broker is waiting for something, such as a
     * replay of its journal. We must not drain then, because that would block the commits that the broker is waiting
     * for.
     */
    private String objectionAfterAcknowledging(BrokerHeartbeat beat, ClusterRecord record) {
        boolean precedesDrain = record.preparingRollback() && route.to() == ClusterState.BRIDGED;
        return precedesDrain && !beat.waitingFor().isEmpty()
                ? "broker " + beat.brokerId() + " is waiting for " + beat.waitingFor()
                : "";
    }

    /** Whether the status of Kafka's own manager on a broker prevents the next step from the given state. */
    private boolean blocks(TopicManagerStatus status, ClusterState state) {
        return switch (state) {
            case IMPORTING -> status.isFailure();
            case READY, DRAINING_TO_BRIDGED ->
                route.to() == ClusterState.BRIDGED && status != TopicManagerStatus.STARTABLE;
            case BRIDGED -> status != TopicManagerStatus.RUNNING;
            case DRAINING_TO_READY, RECOVERING -> false;
        };
    }

    /** Whether we have seen no new heartbeat from the broker for longer than a migration normally allows. */
    private boolean isSilent(int id) {
        Pulse last = pulses.get(id);
        return last != null && System.nanoTime() - last.nanos() > NO_CHANCE.toNanos();
    }

    private Map<Integer, BrokerHeartbeat> beats() {
        Map<Integer, BrokerHeartbeat> beats = new TreeMap<>();
        run.administration().heartbeats(run.clusterId()).forEach(beat -> {
            beats.put(beat.brokerId(), beat);
            String value = pulse(beat);
            pulses.compute(
                    beat.brokerId(),
                    (id, last) ->
                            last != null && last.value().equals(value) ? last : new Pulse(value, System.nanoTime()));
        });
        return beats;
    }

    /**
     * Waits until every active broker has acknowledged the record, and until the leases of all other brokers have
     * certainly expired, so that none of them can act on an earlier revision.
     *
     * <p>Only heartbeats that are written during this call count. An earlier heartbeat may have been left behind by a
     * broker that was then restarted without the plugin. It may also acknowledge a different revision with the same
     * number, which was lost in a failover.
     *
     * @throws CommandException if the deadline passes; the message names the missing brokers and the reasons
     */
    void await(ClusterRecord record, Deadline deadline) {
        poll();
        if (seenAtDrain == null) {
            seenAtDrain = Map.copyOf(seenBefore);
        }
        await(record, deadline, Question.ACKNOWLEDGED);
    }

    /**
     * What we wait for. Both values require the active brokers to acknowledge the record, but only {@code ACKNOWLEDGED}
     * also waits for inactive brokers that might still write.
     */
    private enum Question {
        ACKNOWLEDGED,
        OF_THOSE_THAT_SERVE;

        /**
         * Whether each broker must have written a new heartbeat since the last poll. We do not require that after a
         * rollback, when brokers may be restarted without the plugin. After a cutover, however, a broker without the
         * plugin may be using the topic, and must be reported.
         */
        boolean needsFreshHeartbeat(ClusterRecord record) {
            return this == ACKNOWLEDGED || record.state().sourceOfTruth() == SourceOfTruth.CATALOGUE;
        }
    }

    /**
     * Waits until every active broker has acknowledged the record. Brokers that are down no longer matter at this
     * point. Fails at once if further waiting cannot help, for example because the remaining brokers need a restart.
     */
    void awaitServing(ClusterRecord record, Deadline deadline) {
        await(record, deadline, Question.OF_THOSE_THAT_SERVE);
    }

    private void await(ClusterRecord record, Deadline deadline, Question question) {
        // Leases are measured from here. The record has already been written, so any poll that returned an earlier
        // revision began before this moment.
        long since = knownSince.computeIfAbsent(record.revision(), unused -> System.nanoTime());
        long began = System.nanoTime();
        Predicate<List<Missing>> isHopeless = found ->
                question == Question.OF_THOSE_THAT_SERVE && found.stream().noneMatch(Missing::mayCome);
        Set<String> told = new HashSet<>();
        List<Missing> left =
                deadline.poll(Cancellation.POLL, () -> missing(record, question, System.nanoTime() - since), found -> {
                    if (found.isEmpty() || isHopeless.test(found)) {
                        return true;
                    }
                    // A line that differs only in its count of seconds is no news.
                    found.stream()
                            .map(Missing::line)
                            .filter(line ->
                                    System.nanoTime() - began > USUAL_NANOS && told.add(line.replaceAll("\\d+ s$", "")))
                            .forEach(line -> run.progress().line("waiting: " + line));
                    return run.cancellation().stopped();
                });
        if (left.isEmpty()) {
            return;
        }
        String missing = left.stream().map(Missing::line).collect(Collectors.joining("; "));
        if (isHopeless.test(left)) {
            throw CommandException.refused(missing);
        } else if (run.cancellation().stopped()) {
            throw CommandException.refused("stopped while waiting: " + missing);
        }
        String passed = "the deadline passed: " + missing;
        Exception unasked = left.get(0).unasked();
        throw unasked == null ? CommandException.refused(passed) : CommandException.as(unasked, passed);
    }

    private static boolean acknowledges(BrokerHeartbeat beat, ClusterRecord record) {
        return beat.acknowledgedRevision() == record.revision() && beat.acknowledged() == record.state();
    }

    private boolean hasUnchangedHeartbeat(int id, @Nullable BrokerHeartbeat beat) {
        return beat != null && pulse(beat).equals(seenBefore.get(id));
    }

    /**
     * A reason to wait.
     *
     * @param mayCome whether waiting can help; false if the broker has gone silent, or must first be restarted with
     *     different settings
     * @param unasked the exception, if the request to the store or the brokers failed
     */
    private record Missing(
            String line, boolean mayCome, @Nullable Exception unasked) {
        Missing(String line, boolean mayCome) {
            this(line, mayCome, null);
        }
    }

    private static boolean mayAcknowledge(@Nullable BrokerHeartbeat beat, ClusterRecord record) {
        return beat != null
                && (beat.mode() == Mode.BRIDGE || record.state().sourceOfTruth() == SourceOfTruth.CATALOGUE);
    }

    private Missing stoodStill(int id, ClusterRecord record, Question question) {
        // In a ready cluster a broker writes only one heartbeat a minute.
        boolean mayCome = !record.migrating() || !isSilent(id);
        String why = question == Question.OF_THOSE_THAT_SERVE && mayCome
                ? "; its next heartbeat will show whether it is still running the plugin"
                : ", but has sent no heartbeat since. Check whether it is frozen or was restarted"
                        + " without the plugin";
        return new Missing("broker " + id + " has acknowledged " + StateMeaning.name(record.state()) + why, mayCome);
    }

    private List<Missing> missing(ClusterRecord record, Question question, long waitedNanos) {
        try {
            Map<Integer, BrokerHeartbeat> beats = beats();
            running = run.kafka().activeBrokers();
            List<Missing> missing = new ArrayList<>();
            running.forEach(id -> {
                BrokerHeartbeat beat = beats.get(id);
                String objection = objection(id, beat, record, record.migrating() && isSilent(id));
                if (!objection.isEmpty()) {
                    missing.add(new Missing(objection, mayAcknowledge(beat, record)));
                } else if (question.needsFreshHeartbeat(record) && hasUnchangedHeartbeat(id, beat)) {
                    missing.add(stoodStill(id, record, question));
                }
            });
            if (question == Question.ACKNOWLEDGED) {
                // If the database has lost our revision, we would wait for acknowledgements in vain.
                run.state().requireUnchangedRecord();
                missing.addAll(goneWithoutAcknowledgement(beats, record, waitedNanos));
            }
            return missing;
        } catch (StoreException.Unavailable | StoreException.OutcomeUnknown e) {
            run.cancellation().delayedBy("retrying: " + e.getMessage());
            return List.of(new Missing("the store is not responding: " + e.getMessage(), true, e));
        } catch (CommandException e) {
            e.rethrowUnlessCausedBy(RetriableException.class);
            return List.of(new Missing(String.valueOf(e.getMessage()), true, e));
        }
    }

    /**
     * Returns the inactive brokers that we still have to wait for, because they have not acknowledged the drain. A
     * rollback waits for all of them to come back. A cutover waits only until their leases have expired, after which
     * they cannot write. A broker that stopped after acknowledging the drain cannot write either.
     */
    private List<Missing> goneWithoutAcknowledgement(
            Map<Integer, BrokerHeartbeat> beats, ClusterRecord record, long waitedNanos) {
        List<Missing> missing = new ArrayList<>();
        for (BrokerHeartbeat beat : beats.values()) {
            boolean serves = running.contains(beat.brokerId());
            long left = beat.lease().plus(MARGIN).toNanos() - waitedNanos;
            boolean hasAcknowledged = acknowledges(beat, record)
                    && !pulse(beat).equals(Objects.requireNonNull(seenAtDrain).get(beat.brokerId()));
            if (serves || hasAcknowledged || run.options().absent.contains(beat.brokerId())) {
                continue;
            }
            String gone = "broker " + beat.brokerId() + " is down or frozen; ";
            if (record.state() == ClusterState.DRAINING_TO_BRIDGED) {
                missing.add(new Missing(
                        gone + "start it, because only its journal can show whether the database has lost commits",
                        true));
            } else if (left > 0) {
                long seconds = Duration.ofNanos(left).toSeconds() + 1;
                missing.add(new Missing(gone + "it may still write for another " + seconds + " s", true));
            }
        }
        return missing;
    }
}

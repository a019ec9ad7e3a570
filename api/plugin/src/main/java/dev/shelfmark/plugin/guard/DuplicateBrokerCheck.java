package dev.shelfmark.plugin.guard;

import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.cluster.BrokerRegistration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Ensures that only one process writes as this broker. A process that finds the broker registered to another process
 * asks whether that process is still running ({@link LivenessProbe}), and may only read in the meantime. Kafka has
 * <em>accepted</em> a process once it has registered it and assigned partitions to it. With a poll every 5 s:
 *
 * <table>
 *   <caption>What a starting process finds</caption>
 *   <tr><th>the last process<th>this process
 *   <tr><td>has shut down cleanly<td>registers at its first poll
 *   <tr><td>was killed, and so leaves a question unanswered<td>registers after 10 s
 *   <tr><td>answers twice, before Kafka has accepted this process<td>is refused, and asks again once accepted
 *   <tr><td>answers twice, although Kafka has accepted this process<td>is refused until it restarts
 * </table>
 *
 * <p>Not thread-safe, except for {@link #isRegistered}.
 */
final class DuplicateBrokerCheck {

    private final BrokerIdentity broker;
    private final OwnRegistration registration;
    private final BooleanSupplier isAcceptedByKafka;
    private final LivenessProbe probe;

    private Rivalry rivalry = Rivalry.NONE;
    private String rival = "";
    private boolean wasAcceptedAtFirstQuestion;
    private volatile boolean isRegistered;

    /** What this process knows of a rival: another process with the same broker id. */
    private enum Rivalry {
        /** No rival has answered. */
        NONE,

        /**
         * A rival answered before Kafka had accepted this process, which may be replacing the rival. Kafka accepts a
         * replacement only after the old process has stopped, so we ask again once that has happened.
         */
        UNTIL_ACCEPTED,

        /**
         * A rival answered although Kafka has accepted this process, so the two belong to different clusters. This
         * process is refused until it restarts, because otherwise a test cluster's copy would take over as soon as the
         * original restarts.
         */
        PERMANENT
    }

    /** @param isAcceptedByKafka whether Kafka has registered this process as the broker, and assigned partitions to it */
    DuplicateBrokerCheck(
            BrokerIdentity broker, OwnRegistration registration, BooleanSupplier isAcceptedByKafka, Ticker ticker) {
        this.broker = broker;
        this.registration = registration;
        this.isAcceptedByKafka = isAcceptedByKafka;
        this.probe = new LivenessProbe(broker.poll().multipliedBy(2), ticker);
    }

    /**
     * Whether no other process can be working as this broker. Until that is known, this process may only read.
     * Thread-safe.
     */
    boolean isRegistered() {
        return isRegistered;
    }

    /**
     * Whether another process may be working as this broker, in which case this process must not write in the broker's
     * name.
     */
    boolean isContested() {
        return probe.isWaiting() || rivalry != Rivalry.NONE;
    }

    /**
     * Registers this process, asks whether the registered process is still running, or answers such a question.
     * This can take several polls, and {@link #isRegistered} says whether it has succeeded.
     *
     * @return why this process is refused in favour of a rival; empty as long as no rival is known to be running
     */
    Optional<String> register(String directoryId) {
        boolean mayTry =
                rivalry == Rivalry.NONE || (rivalry == Rivalry.UNTIL_ACCEPTED && isAcceptedByKafka.getAsBoolean());
        if (mayTry) {
            BrokerRegistration found = registration.get();
            boolean isFree = !found.isRunning() || found.process().equals(broker.process());
            boolean isUnanswered = probe.isWaiting() && found.isAsked();
            if (isFree || (isUnanswered && probe.isOverdue())) {
                takeRegistration(directoryId);
            } else if (!isUnanswered) {
                askRival(found);
            }
        }
        return describeRival();
    }

    private Optional<String> describeRival() {
        String found = "another process is running as broker " + broker.brokerId() + " of cluster " + broker.clusterId()
                + ": " + rival + "; this one is " + broker.process() + ". ";
        String ofCopies =
                "If one of them belongs to another cluster with the same id, such as a clone for tests, give that"
                        + " cluster a catalogue and a bucket or prefix of its own (docs/guides/clones.md#clone-a-cluster). ";
        return switch (rivalry) {
            case NONE -> Optional.empty();
            case UNTIL_ACCEPTED ->
                Optional.of(
                        found + ofCopies
                                + "If this process replaces the other, its tiered storage resumes once the other has stopped and Kafka has assigned it a tiered partition");
            case PERMANENT -> Optional.of(found + ofCopies + "Otherwise stop the other process, and restart this one");
        };
    }

    /**
     * Registers this process. The new registration has no question in it, so this also answers any question from a
     * rival.
     */
    private void takeRegistration(String directoryId) {
        BrokerRegistration own = BrokerRegistration.running(broker.process(), directoryId);
        registration.write(own.withRefusal(registration.get().refusal()));
        probe.reset();
        rivalry = Rivalry.NONE;
        isRegistered = true;
    }

    /**
     * Counts the answer to the last question, if any, and asks again unless the answers prove that the rival is
     * running.
     */
    private void askRival(BrokerRegistration found) {
        isRegistered = false;
        rival = found.process();
        if (!probe.hasBegun()) {
            wasAcceptedAtFirstQuestion = isAcceptedByKafka.getAsBoolean();
        }
        probe.onNoQuestion(registration.serverId());
        if (probe.provesLife()) {
            rivalry = wasAcceptedAtFirstQuestion ? Rivalry.PERMANENT : Rivalry.UNTIL_ACCEPTED;
            probe.reset();
            return;
        }
        registration.write(found.withQuestion(broker.process()));
        // Record the question only after the write, because if the write fails, the missing question must not count as
        // an answer.
        probe.onAsked(registration.serverId());
    }

    /**
     * Restarts the wait for an answer, for example because an outage may have kept the other process from answering.
     */
    void restartWait() {
        probe.restartWait();
    }

    /** Releases the registration, so that the next process need not ask. */
    void leave() {
        if (isRegistered) {
            isRegistered = false;
            registration.write(BrokerRegistration.stopped(registration.get().directoryId()));
        }
    }
}

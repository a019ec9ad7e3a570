package dev.shelfmark.plugin.guard;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Refusal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Ensures that only one process works as this broker, and that the other brokers use the same database.
 *
 * <p>Both need a liveness probe, which goes through the database: a process writes a <em>question</em> into a broker's {@link
 * BrokerRegistration}. If the registered process is running, it answers at its next poll by removing the question.
 *
 * <p>Not thread-safe, except for {@link #isRegistered}.
 */
final class DuplicateBrokerGuard {

    /** One answer proves little: a question is also gone after a rollback that the store does not report. */
    private static final int ANSWERS_THAT_PROVE_A_RIVAL = 2;

    private final CatalogueStore store;
    private final BrokerIdentity broker;
    private final BooleanSupplier isAcceptedByKafka;
    private final Ticker ticker;
    private final Set<Integer> askedBrokers = new HashSet<>();

    /** This broker's registration, as this poll has read or written it. */
    private BrokerRegistration registration = BrokerRegistration.NONE;

    /** The id of the server that this poll has read. */
    private String serverId = "";

    /**
     * The server that got the last question. On any other server, a missing question may have been lost instead of
     * answered.
     */
    private String askedServerId = "";

    private Rivalry rivalry = Rivalry.NONE;
    private String rival = "";
    private boolean isAsking;
    private boolean wasAcceptedAtFirstQuestion;
    private int answers;
    private Deadline answerDeadline;
    private boolean hasPublishedRefusal;
    private volatile boolean isRegistered;

    /** What this process knows of a rival: another process with the same broker id. */
    private enum Rivalry {
        /** No rival has answered. */
        NONE,

        /**
         * A rival answered before Kafka had accepted this process, which may be its replacement. Kafka accepts a replacement
         * only after the old process has stopped, so this process asks again then.
         */
        UNTIL_ACCEPTED,

        /**
         * A rival answered although Kafka has accepted this process, so the two belong to different clusters. This process stays
         * out permanently, or a copy for tests would take over as soon as the original restarts.
         */
        PERMANENT
    }

    /** @param isAcceptedByKafka whether Kafka has registered this process as the broker */
    DuplicateBrokerGuard(
            CatalogueStore store, BrokerIdentity broker, BooleanSupplier isAcceptedByKafka, Ticker ticker) {
        this.store = store;
        this.broker = broker;
        this.isAcceptedByKafka = isAcceptedByKafka;
        this.ticker = ticker;
        this.answerDeadline = Deadline.in(Duration.ZERO, ticker);
    }

    /**
     * Whether no other process can be working as this broker. Until that is known, this process may only read.
     * Thread-safe.
     */
    boolean isRegistered() {
        return isRegistered;
    }

    /** Whether another process may be working as this broker, so that this process must not write in its name. */
    boolean isContested() {
        return isAsking || rivalry != Rivalry.NONE;
    }

    /** Takes in a poll. Called before any other method that uses the store. */
    void observe(CoordinationState coordination) {
        registration = coordination.broker(broker.brokerId()).registration();
        serverId = coordination.server().id();
    }

    /**
     * Registers this process, asks whether the registered process is still running, or answers such a question.
     *
     * <p>The registration is free if the last process has stopped, or leaves a question unanswered for two polls. If it answers
     * twice, it is a rival. So this takes several polls, and {@link #isRegistered} says whether it has succeeded.
     *
     * @return why a rival keeps the registration; empty while no rival is known
     */
    Optional<String> register(String directoryId) {
        boolean mayTry =
                rivalry == Rivalry.NONE || (rivalry == Rivalry.UNTIL_ACCEPTED && isAcceptedByKafka.getAsBoolean());
        if (mayTry) {
            boolean isUnanswered = isAsking && registration.isAsked();
            if (!registration.isRunning() || isOwn() || (isUnanswered && answerDeadline.passed())) {
                takeRegistration(directoryId);
            } else if (!isUnanswered) {
                onRivalRegistered();
            }
        }
        String found = "another process works as broker " + broker.brokerId() + " of cluster " + broker.clusterId()
                + ": " + rival + "; this one is " + broker.process() + ". ";
        String ofCopies =
                "If one of them belongs to another cluster with the same id, such as a copy for tests, give that"
                        + " cluster a catalogue and a bucket or prefix of its own (docs/lifecycle.md#copy-a-cluster). ";
        return switch (rivalry) {
            case NONE -> Optional.empty();
            case UNTIL_ACCEPTED ->
                Optional.of(found + ofCopies + "A replacement opens once the other process has stopped, and Kafka has"
                        + " given it a tiered partition");
            case PERMANENT -> Optional.of(found + ofCopies + "Otherwise stop the other process, and restart this one");
        };
    }

    private boolean isOwn() {
        return registration.process().equals(broker.process());
    }

    private void takeRegistration(String directoryId) {
        BrokerRegistration own = BrokerRegistration.running(broker.process(), directoryId);
        write(own.withRefusal(registration.refusal()));
        isAsking = false;
        answers = 0;
        rivalry = Rivalry.NONE;
        isRegistered = true;
    }

    private void onRivalRegistered() {
        isRegistered = false;
        rival = registration.process();
        if (isAsking && serverId.equals(askedServerId)) {
            answers++;
        } else if (!isAsking && answers == 0) {
            wasAcceptedAtFirstQuestion = isAcceptedByKafka.getAsBoolean();
        }
        // If the write below fails, the missing question must not count as an answer.
        isAsking = false;
        if (answers >= ANSWERS_THAT_PROVE_A_RIVAL) {
            rivalry = wasAcceptedAtFirstQuestion ? Rivalry.PERMANENT : Rivalry.UNTIL_ACCEPTED;
            answers = 0;
            return;
        }
        write(registration.withQuestion(broker.process()));
        isAsking = true;
        askedServerId = serverId;
        restartWait();
    }

    /** Begins the wait for an answer again, for example because the other process may not have reached the store either. */
    void restartWait() {
        answerDeadline = Deadline.in(broker.poll().multipliedBy(2), ticker);
    }

    /**
     * Tells the command why this process stays closed. A heartbeat cannot say so, because it would overwrite the
     * working process's heartbeat.
     */
    void publishRefusal(Refusal refusal, Observation now) {
        ProcessRefusal notice = new ProcessRefusal(broker.process(), now.at(), refusal);
        ProcessRefusal last = registration.refusal();
        if (last != null
                && last.process().equals(broker.process())
                && last.refusal().kind() == Refusal.Kind.STRANGER) {
            notice = notice.asOfUnregisteredProcess();
        }
        if (last == null || isDue(last, notice, now.at())) {
            write(registration.withRefusal(notice));
            hasPublishedRefusal = true;
        }
    }

    private boolean isDue(ProcessRefusal last, ProcessRefusal next, Instant now) {
        boolean isOtherNotice = !hasPublishedRefusal
                || last.refusal().kind() != next.refusal().kind()
                || !last.refusal().catalogueId().equals(next.refusal().catalogueId());
        return isOtherNotice || last.at().plus(ProcessRefusal.RENEWAL).isBefore(now);
    }

    /**
     * Withdraws this process's refusal, now that it uses the catalogue. If another process with its id refuses the
     * catalogue, marks that refusal as coming from an unregistered process, so that the command does not close the
     * cluster because of that refusal.
     */
    void onAdmitted() {
        ProcessRefusal notice = registration.refusal();
        if (notice == null || !isRegistered) {
            return;
        }
        if (notice.process().equals(broker.process())) {
            write(registration.withRefusal(null));
            hasPublishedRefusal = false;
        } else if (notice.refusal().kind().blamesCatalogue()) {
            write(registration.withRefusal(notice.asOfUnregisteredProcess()));
        }
    }

    /** Asks other brokers whether they use this database. Returns those that have not answered. */
    List<Integer> ask(List<BrokerRecord> others) {
        List<Integer> missing = new ArrayList<>();
        for (BrokerRecord other : others) {
            BrokerRegistration found = other.registration();
            int id = other.brokerId();
            if (!askedBrokers.contains(id) && !found.isAsked()) {
                store.putRegistration(broker.clusterId(), id, found.withQuestion(broker.process()));
            }
            if (askedBrokers.add(id) || found.isAsked()) {
                missing.add(id);
            }
        }
        return missing;
    }

    /** Releases the registration, so that the next process need not ask. */
    void leave() {
        if (isRegistered) {
            isRegistered = false;
            write(BrokerRegistration.stopped(registration.directoryId()));
        }
    }

    private void write(BrokerRegistration next) {
        if (!next.equals(registration)) {
            store.putRegistration(broker.clusterId(), broker.brokerId(), next);
            registration = next;
        }
    }
}

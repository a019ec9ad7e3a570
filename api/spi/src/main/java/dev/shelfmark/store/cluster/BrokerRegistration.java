package dev.shelfmark.store.cluster;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The process that is registered under a broker id. If a second process starts with the same id, it needs to know
 * whether the first is still running. It therefore writes a <em>question</em> into the registration, which a running
 * process removes at its next poll. This works without comparing clocks.
 *
 * @param state whether a process is registered and running
 * @param process names the process and its host; empty unless the state is {@link State#RUNNING}
 * @param directoryId a random id that identifies the directory in which the last process kept its checkpoints; empty if
 *     unknown
 * @param askedBy the process that wrote the unanswered question; empty if there is none
 * @param refusal why a process with this broker's id keeps tiered storage paused, or null
 */
public record BrokerRegistration(
        State state,
        String process,
        String directoryId,
        String askedBy,
        @Nullable ProcessRefusal refusal) {

    /** The broker has never used the catalogue, or was removed permanently. */
    public static final BrokerRegistration NONE = new BrokerRegistration(State.NONE, "", "", "", null);

    /** Whether a process is registered under the broker id. The names are stored, so they must not change. */
    public enum State {
        /** No process has ever registered, or the broker was removed permanently. */
        NONE,

        /** A process has registered, and has not recorded a shutdown. It may have been killed. */
        RUNNING,

        /** The last process has shut down, or has been silent for minutes. */
        STOPPED
    }

    /** Creates the registration of a running process. */
    public static BrokerRegistration running(String process, String directoryId) {
        return new BrokerRegistration(State.RUNNING, process, directoryId, "", null);
    }

    /** Creates the registration of a broker whose process has ended. */
    public static BrokerRegistration stopped(String directoryId) {
        return new BrokerRegistration(State.STOPPED, "", directoryId, "", null);
    }

    /** Whether the registration names a process that has not shut down. */
    public boolean isRunning() {
        return state == State.RUNNING;
    }

    /** Whether a question is still unanswered. */
    public boolean isAsked() {
        return !askedBy.isEmpty();
    }

    /** Returns why a process with this broker's id keeps tiered storage paused, or empty if none does. */
    public Optional<ProcessRefusal> refusedBecause() {
        return Optional.ofNullable(refusal);
    }

    /** Returns a copy of this registration with a question from {@code asker}. */
    public BrokerRegistration withQuestion(String asker) {
        return new BrokerRegistration(state, process, directoryId, asker, refusal);
    }

    /** Returns a copy of this registration with the given refusal, or with none if it is null. */
    public BrokerRegistration withRefusal(@Nullable ProcessRefusal next) {
        return new BrokerRegistration(state, process, directoryId, askedBy, next);
    }
}

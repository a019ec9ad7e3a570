package dev.shelfmark.kafka;

import dev.shelfmark.catalogue.rules.WriteOutcome;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.jspecify.annotations.Nullable;

/**
 * Translates failures of the catalogue and the store into exceptions that Kafka handles correctly.
 *
 * <p>A read that cannot be answered now throws {@link ReplicaNotAvailableException}, like Kafka's own manager in every
 * supported version. RemoteLogManager's tasks try again later, and consumers get an error that they retry. A
 * RemoteStorageException would reach the application as an unknown server error, and an empty answer would make the
 * consumer reset its offset.
 *
 * <p>A failed write completes its future with a {@link RemoteStorageException}. RemoteLogManager logs it and tries
 * again.
 */
public final class KafkaExceptions {

    private KafkaExceptions() {}

    /**
     * Returns the exception for a read that cannot be answered now. The exception has no cause, which keeps its stack
     * trace short, because brokers log each failed read and consumers retry at once.
     */
    public static ReplicaNotAvailableException notReady(String reason) {
        return new ReplicaNotAvailableException("The catalogue cannot answer now: " + reason);
    }

    /** Returns the exception for a write that the rules refuse. */
    public static RemoteStorageException refused(WriteOutcome.Refused refused) {
        return refused.missing()
                ? new RemoteResourceNotFoundException(refused.reason())
                : new IllegalTransitionException(refused.reason());
    }

    /**
     * Whether a write failed because the rules refused it. Unlike other failures, a refusal shows that the store is
     * reachable.
     */
    public static boolean isRefusal(@Nullable Throwable failure) {
        return failure instanceof IllegalTransitionException
                || failure instanceof RemoteResourceNotFoundException
                || (failure != null && isRefusal(failure.getCause()));
    }

    private static final class IllegalTransitionException extends RemoteStorageException {
        private static final long serialVersionUID = 1;

        IllegalTransitionException(String message) {
            super(message);
        }
    }
}

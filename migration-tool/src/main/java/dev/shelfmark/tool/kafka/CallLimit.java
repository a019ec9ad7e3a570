package dev.shelfmark.tool.kafka;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Limits how long a call to the brokers may take: until a deadline, if one is set. */
final class CallLimit {

    /**
     * The minimum time for a call, so that one made just before the deadline, or to report what is missing at the
     * deadline, can succeed.
     */
    private static final long LEAST_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** After this time the user is told once that the command is waiting for the brokers. */
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final KafkaConnection connection;
    private final Consumer<String> notices;
    private boolean noticed;
    private @Nullable Deadline deadline;

    CallLimit(KafkaConnection connection, Consumer<String> notices) {
        this.connection = connection;
        this.notices = notices;
    }

    void endBy(Deadline end) {
        deadline = end;
    }

    private long nanosLeft() {
        return deadline == null ? Long.MAX_VALUE : Math.max(LEAST_NANOS, deadline.nanosLeft());
    }

    /** The time left in milliseconds, at most {@code most}. */
    long millisLeft(long most) {
        return Math.min(most, TimeUnit.NANOSECONDS.toMillis(nanosLeft()));
    }

    private <T> T await(Future<T> answer) throws ExecutionException, TimeoutException, InterruptedException {
        long most = nanosLeft();
        if (!noticed && most > QUIET_NANOS) {
            try {
                return answer.get(QUIET_NANOS, TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                noticed = true;
                notices.accept("waiting for the brokers at " + connection.bootstrapServers());
            }
        }
        return answer.get(nanosLeft(), TimeUnit.NANOSECONDS);
    }

    /**
     * Waits for an answer.
     *
     * @throws ToolFailure if the call fails or takes too long
     */
    <T> T get(String action, Future<T> answer) {
        try {
            return await(answer);
        } catch (ExecutionException e) {
            throw BrokerErrors.translate(connection, action, e);
        } catch (TimeoutException e) {
            // Reported like a timeout of Kafka's client.
            throw BrokerErrors.translate(connection, action, new org.apache.kafka.common.errors.TimeoutException(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ToolFailure.kafka("interrupted while it tried to " + action, e);
        }
    }
}

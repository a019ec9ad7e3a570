package dev.shelfmark.compat.broker;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Bounded waits for Kafka's clients. */
public final class Kafka {

    static final Duration ANSWER_LIMIT = Duration.ofSeconds(60);

    private Kafka() {}

    /** Returns the result of a request. A failure names the {@code question}. */
    public static <T> T answer(Future<T> future, String question) {
        try {
            return future.get(ANSWER_LIMIT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new IllegalStateException(question + " failed: " + e.getCause(), e.getCause());
        } catch (TimeoutException e) {
            throw new IllegalStateException(question + ": no answer within " + ANSWER_LIMIT, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(question + ": interrupted", e);
        }
    }
}

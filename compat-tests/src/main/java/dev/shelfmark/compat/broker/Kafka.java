package dev.shelfmark.compat.broker;

import dev.shelfmark.compat.harness.Concurrently;
import java.time.Duration;
import java.util.concurrent.Future;

/** Bounded waits for Kafka's clients. */
public final class Kafka {

    static final Duration ANSWER_LIMIT = Duration.ofSeconds(60);

    private Kafka() {}

    /** Returns the result of a request. A failure names the {@code question}. */
    public static <T> T answer(Future<T> future, String question) {
        return Concurrently.result(future, question, ANSWER_LIMIT);
    }
}

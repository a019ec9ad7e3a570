package dev.shelfmark.bench;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.harness.Concurrently;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.awaitility.Awaitility;

/** Gives up a step as soon as its broker dies. The clients of a benchmark are patient, and would wait for half an hour. */
final class BrokerWatch {

    /** The waits within a step have shorter limits of their own. */
    private static final Duration LIMIT = Duration.ofHours(12);

    private static final Duration POLL = Duration.ofMillis(200);
    private static final int LAST_LINES = 20;

    /** A step that needs a running broker. */
    interface Step {
        void run() throws IOException;
    }

    private BrokerWatch() {}

    static void during(Broker broker, Step step) {
        get(broker, () -> {
            step.run();
            return true;
        });
    }

    static <T> T get(Broker broker, Callable<T> step) {
        return get(broker::alive, () -> broker + " has died:\n" + lastLines(broker.logLines("")), step);
    }

    private static String lastLines(List<String> log) {
        return String.join("\n", log.subList(Math.max(0, log.size() - LAST_LINES), log.size()));
    }

    /** The step has a thread of its own that we can leave behind, because some of its waits ignore an interrupt. */
    static <T> T get(BooleanSupplier isAlive, Supplier<String> death, Callable<T> step) {
        FutureTask<T> task = new FutureTask<>(step);
        Thread thread = new Thread(task, "bench-step");
        thread.setDaemon(true);
        thread.start();
        Awaitility.await("a step of the benchmark")
                .atMost(LIMIT)
                .pollInterval(POLL)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .until(() -> task.isDone() || !isAlive.getAsBoolean());
        if (!isAlive.getAsBoolean()) {
            task.cancel(true);
            throw new IllegalStateException(death.get());
        }
        return Concurrently.result(task, "a step of the benchmark", LIMIT);
    }
}

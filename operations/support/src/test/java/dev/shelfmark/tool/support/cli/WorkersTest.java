package dev.shelfmark.tool.support.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.retry.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class WorkersTest {

    private final List<Integer> results = new ArrayList<>();

    @Test
    void theCallerRunsAheadOfBusyThreadsUpToTheBacklog() {
        CompletableFuture<Integer> first = new CompletableFuture<Integer>().orTimeout(1, TimeUnit.MINUTES);
        try (Workers workers = new Workers(1, 3, () -> false)) {
            workers.start(first::join, results::add);
            workers.start(() -> 2, results::add);
            workers.start(() -> 3, results::add);
            assertThat(results).isEmpty();

            first.complete(1);
            workers.start(() -> 4, results::add);
            assertThat(results).startsWith(1);
            workers.finish();
        }
        assertThat(results).containsExactly(1, 2, 3, 4);
    }

    @Test
    void theNextTaskRunsWhileTheCallerHandlesAResultThatWasReadyAtOnce() {
        CompletableFuture<Thread> worker = new CompletableFuture<Thread>().orTimeout(1, TimeUnit.MINUTES);
        CompletableFuture<Integer> second = new CompletableFuture<Integer>().orTimeout(20, TimeUnit.SECONDS);
        try (Workers workers = new Workers(1, 2, () -> false)) {
            workers.start(() -> worker.complete(Thread.currentThread()), first -> results.add(second.join()));
            Deadline.in(Duration.ofMinutes(1)).await(() -> worker.join().getState() == Thread.State.WAITING);

            workers.start(() -> second.complete(2), done -> {});
            workers.finish();
        }
        assertThat(results).containsExactly(2);
    }

    @Test
    void aFailureReachesTheCaller() {
        try (Workers workers = new Workers(2, 2, () -> false)) {
            workers.start(() -> Integer.parseInt("none"), results::add);

            assertThatThrownBy(workers::finish).isInstanceOf(NumberFormatException.class);
        }
    }
}

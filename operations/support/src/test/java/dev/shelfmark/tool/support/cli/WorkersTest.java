package dev.shelfmark.tool.support.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
    void aFailureReachesTheCaller() {
        try (Workers workers = new Workers(2, 2, () -> false)) {
            workers.start(() -> Integer.parseInt("none"), results::add);

            assertThatThrownBy(workers::finish).isInstanceOf(NumberFormatException.class);
        }
    }
}

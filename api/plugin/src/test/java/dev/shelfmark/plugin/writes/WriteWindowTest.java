package dev.shelfmark.plugin.writes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.kafka.KafkaExceptions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.junit.jupiter.api.Test;

final class WriteWindowTest {

    private final WriteWindow window = new WriteWindow(2);
    private final List<CompletableFuture<Void>> started = new ArrayList<>();
    private final List<CompletableFuture<Void>> outcomes =
            Stream.generate(() -> window.submit(this::start)).limit(5).toList();

    private CompletableFuture<Void> start() {
        CompletableFuture<Void> write = new CompletableFuture<>();
        started.add(write);
        return write;
    }

    @Test
    void aQueuedWriteStartsWhenAnEarlierWriteSucceedsOrIsRefused() {
        assertThat(started).hasSize(2);

        started.get(0).complete(null);
        started.get(1).completeExceptionally(KafkaExceptions.refused(new WriteOutcome.Refused(false, "illegal")));

        assertThat(started).hasSize(4);
        assertThat(outcomes.get(0)).isCompleted();
        assertThat(outcomes.get(1)).isCompletedExceptionally();
        assertThat(outcomes.subList(2, 5)).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void queuedWritesFailWhenARunningWriteTimesOut() {
        started.get(0).completeExceptionally(new RemoteStorageException("not written in time"));

        assertThat(started).hasSize(2);
        assertThat(outcomes.get(1)).isNotDone();
        assertThat(outcomes.subList(2, 5)).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(window.submit(() -> CompletableFuture.completedFuture(null))).isCompleted();
    }
}

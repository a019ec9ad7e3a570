package dev.shelfmark.plugin.join;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.plugin.config.PluginEnvironment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the notes' thread by hand, so that a test can count the waits instead of sitting through them. */
class JoinNotesTest {

    private final Uuid topicId = Uuid.randomUuid();
    private final Deque<Runnable> queued = new ArrayDeque<>();
    private WatchedDirectory.Watcher duringAWrite = unused -> {};
    private boolean hangs;
    private int timeouts;
    private Path file;
    private JoinNotes notes;

    @BeforeEach
    void start(@TempDir Path state) {
        file = state.resolve("shelfmark-joins");
        var directory = new WatchedDirectory(
                PluginEnvironment.SYSTEM.stateDirectory(state, state), used -> duringAWrite.beforeUsing(used));
        notes = new JoinNotes(directory, new ManualThread(), new AtomicLong()::incrementAndGet);
        notes.sync();
    }

    @Test
    void aNoteIsNotForgottenIfAnotherAttemptHasBegunSinceItWasExamined() {
        notes.add(partition(0), 500);
        JoinNote examined = notes.of(partition(0)).orElseThrow();
        notes.add(partition(0), 500);

        notes.forget(partition(0), examined);
        notes.sync();

        assertThat(file).hasContent(topicId + " orders 0 500");
    }

    @Test
    void onlyTheFirstLookupWaitsForAHungDiskAndOneWriteSavesAllNotes() {
        hangs = true;
        for (int number = 0; number < 100; number++) {
            notes.add(partition(number), 500);
            notes.sync();
        }
        assertThat(timeouts).isOne();
        assertThat(queued).hasSize(1);
        assertThat(notes.all()).hasSize(100);
        assertThat(notes.problem().orElseThrow()).contains("cannot be written", "has not answered within 5 s");

        hangs = false;
        queued.remove().run();

        assertThat(file).content().hasLineCount(100);
        assertThat(notes.problem()).isEmpty();
        notes.add(partition(100), 500);
        assertThat(file).content().hasLineCount(101);
    }

    @Test
    void theReportLastsUntilTheNotesThatCameDuringAHungWriteAreSavedToo() {
        hangs = true;
        notes.add(partition(0), 500);
        duringAWrite = unused -> notes.add(partition(1), 500);

        queued.remove().run();
        assertThat(file).content().hasLineCount(1);
        assertThat(notes.problem()).isPresent();

        queued.remove().run();
        assertThat(file).content().hasLineCount(2);
        assertThat(notes.problem()).isEmpty();
    }

    @Test
    void lookupsDoNotWaitAgainIfAHungWriteEndsWithAnError() {
        hangs = true;
        notes.add(partition(0), 500);
        duringAWrite = unused -> {
            throw new IOException("Input/output error");
        };
        queued.remove().run();

        notes.add(partition(1), 500);

        assertThat(timeouts).isOne();
        assertThat(notes.problem().orElseThrow()).contains("Input/output error");
    }

    @Test
    void aRepeatedLookupWaitsForTheNoteOfAnInterruptedOne() {
        Thread.currentThread().interrupt();
        notes.add(partition(0), 500);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(notes.problem()).isEmpty();

        notes.add(partition(0), 500);

        assertThat(file).hasContent(topicId + " orders 0 500");
    }

    private TopicIdPartition partition(int number) {
        return new TopicIdPartition(topicId, number, "orders");
    }

    /** Runs its tasks when somebody waits for one, unless the disk hangs. */
    private final class ManualThread extends ScheduledThreadPoolExecutor {

        ManualThread() {
            super(1);
        }

        @Override
        public Future<?> submit(Runnable task) {
            FutureTask<Boolean> future = new FutureTask<>(task, true) {
                @Override
                public Boolean get(long timeout, TimeUnit unit)
                        throws InterruptedException, ExecutionException, TimeoutException {
                    if (Thread.interrupted()) {
                        throw new InterruptedException();
                    }
                    while (!hangs && !isDone()) {
                        queued.remove().run();
                    }
                    timeouts += isDone() ? 0 : 1;
                    return super.get(0, unit);
                }
            };
            queued.add(future);
            return future;
        }
    }
}

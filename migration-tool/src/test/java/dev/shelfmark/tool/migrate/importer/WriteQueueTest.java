package dev.shelfmark.tool.migrate.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.store.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An import's writes run in order, without the reading thread, and end at the first failure. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WriteQueueTest {

    private final List<Long> imported = new ArrayList<>();
    private final WriteQueue writes = new WriteQueue(imported::add);

    /** The first write ends when the test completes this. */
    private final CompletableFuture<Long> first = new CompletableFuture<>();

    @Test
    void aWriteBeginsAfterTheOneBeforeItWithoutBeingAwaited() {
        CompletableFuture<Boolean> beganAfterFirst = new CompletableFuture<>();
        CompletableFuture<Long> second = new CompletableFuture<>();
        writes.add(first::join);
        writes.add(() -> {
            beganAfterFirst.complete(first.isDone());
            return second.join();
        });
        writes.collectEnded();
        assertThat(imported).isEmpty();

        first.complete(10L);
        assertThat(beganAfterFirst.join()).isTrue();
        writes.collectEnded();
        assertThat(imported).containsExactly(10L);

        second.complete(20L);
        writes.awaitAll();
        assertThat(imported).containsExactly(10L, 20L);
    }

    @Test
    void afterAFailureNoQueuedWriteBeginsButANewOneDoes() {
        StoreException.Unavailable away = new StoreException.Unavailable("away", null);
        AtomicBoolean secondBegan = new AtomicBoolean();
        writes.add(first::join);
        writes.add(() -> {
            secondBegan.set(true);
            return 20;
        });

        first.completeExceptionally(away);
        assertThatThrownBy(writes::awaitAll).isSameAs(away);
        writes.add(() -> 30);
        writes.awaitAll();

        assertThat(secondBegan).isFalse();
        assertThat(imported).containsExactly(30L);
    }
}

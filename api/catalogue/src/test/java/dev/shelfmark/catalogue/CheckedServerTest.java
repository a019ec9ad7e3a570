package dev.shelfmark.catalogue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.store.StoreException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which reads count, when the database's server changes before or during them. */
final class CheckedServerTest {

    private final AtomicLong serverChanges = new AtomicLong();
    private final CheckedServer server = new CheckedServer(serverChanges::get);

    @BeforeEach
    void poll() {
        server.accept(serverChanges.get());
    }

    private String readDuring(Runnable event) {
        return server.read(() -> {
            event.run();
            return "rows";
        });
    }

    @Test
    void aPollOfTheSameServerDoesNotDisturbARead() {
        assertThat(readDuring(this::poll)).isEqualTo("rows");
    }

    @Test
    void aNewServerIsNotAskedUntilAPollHasExaminedIt() {
        serverChanges.incrementAndGet();

        assertThat(server.isAccepted()).isFalse();
        assertThatThrownBy(() -> readDuring(() -> {
                    throw new AssertionError("the server was asked");
                }))
                .isInstanceOf(StoreException.Unavailable.class);

        poll();
        assertThat(server.isAccepted()).isTrue();
        assertThat(readDuring(() -> {})).isEqualTo("rows");
    }

    @Test
    void aReadThatOverlapsAFailoverIsDiscardedEvenIfTheNewServerIsAcceptedMeanwhile() {
        assertThatThrownBy(() -> readDuring(() -> {
                    serverChanges.incrementAndGet();
                    poll();
                }))
                .isInstanceOf(StoreException.Unavailable.class);
    }

    @Test
    void aReadThatOverlapsADoubtIsDiscardedEvenIfTheSameServerIsAcceptedAgain() {
        assertThatThrownBy(() -> readDuring(() -> {
                    server.revoke();
                    poll();
                }))
                .isInstanceOf(StoreException.Unavailable.class);
    }
}

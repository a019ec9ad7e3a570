package dev.shelfmark.jdbc.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.shelfmark.jdbc.fixture.Fixtures;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Selection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** When the server terminates a busy pool's sessions, Shelfmark logs one line and HikariCP logs nothing. */
@Timeout(60)
@Tag("integration")
final class LostConnectionsTest {

    private static final int THREADS = 6;

    private final TestDatabase database = TestServer.shared().database();

    /** Again and again, because the pool may be opening one. */
    private void terminateAll() {
        await().until(() -> {
            database.query("select pg_terminate_backend(pid) from pg_stat_activity"
                    + " where datname = current_database() and application_name = 'shelfmark-test'");
            return connections() == 0;
        });
    }

    private long connections() {
        return Long.parseLong(database.query("select count(*) from pg_stat_activity"
                        + " where datname = current_database() and application_name = 'shelfmark-test'")
                .get(0));
    }

    /** Of this test's database only: pools of other tests may still be open, and warn if the machine was suspended. */
    private List<String> losses(CapturedLog log) {
        return log.lines("lost a connection to PostgreSQL at localhost:"
                + database.server().port() + "/" + database.name());
    }

    /** Opens as many connections as there are threads. */
    private static void fill(CatalogueStore store, ExecutorService threads) throws Exception {
        CountDownLatch together = new CountDownLatch(THREADS);
        List<Future<?>> reads = new ArrayList<>();
        for (int i = 0; i < THREADS; i++) {
            reads.add(threads.submit(() -> {
                Fixtures.commit(store, Fixtures.partition(), 1);
                together.countDown();
                assertThat(together.await(10, TimeUnit.SECONDS)).isTrue();
                return Fixtures.commit(store, Fixtures.partition(), 1);
            }));
        }
        for (Future<?> read : reads) {
            // A request on a terminated connection may fail, but must not hang.
            assertThat(catchThrowable(() -> read.get(20, TimeUnit.SECONDS)) instanceof TimeoutException)
                    .isFalse();
        }
    }

    @Test
    void terminatedSessionsAreOneLineInTheLog() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        try (CapturedLog log = new CapturedLog();
                CatalogueStore store = database.store()) {
            for (int round = 0; round < 3; round++) {
                fill(store, threads);
                terminateAll();
            }
            fill(store, threads);
            store.verify();
            assertThat(log.lines("com.zaxxer.hikari")).isEmpty();
            assertThat(losses(log)).hasSize(1);

        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void deadIdleConnectionsAreReplacedWithoutAFailure() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        try (CapturedLog log = new CapturedLog();
                CatalogueStore store = database.store()) {
            fill(store, threads);
            terminateAll();
            // The pool trusts a connection for half a second after its last use.
            long since = System.nanoTime();
            await().until(() -> System.nanoTime() - since > TimeUnit.MILLISECONDS.toNanos(700));
            store.verify();
            store.read(Fixtures.partition(), new Selection.SummaryOnly(), unused -> {});
            assertThat(log.lines("com.zaxxer.hikari")).isEmpty();
            assertThat(losses(log)).hasSize(1);
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void aPoolThatStaysEmptyKeepsItsTimeLimitOnceItConnects() throws Exception {
        try (CatalogueStore store = database.store(JdbcStoreConfig.POOL_WAIT, "1000")) {
            database.server()
                    .execute("postgres", "alter database " + database.name() + " with allow_connections false");
            assertThat(catchThrowable(store::verify)).hasMessageContaining("cannot connect");
            database.server().execute("postgres", "alter database " + database.name() + " with allow_connections true");
            store.verify();
        }
    }
}

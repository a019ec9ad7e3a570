package dev.shelfmark.jdbc.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.shelfmark.jdbc.fixture.Fixtures;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.servers.LocalPostgres;
import dev.shelfmark.servers.PostgresStandby;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.DatabaseServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A store detects a change of server before it runs a request there. */
@Timeout(180)
@Tag("integration")
final class ServerWatchTest {

    private static final String CLUSTER = "c";

    private static DatabaseServer serverOf(CatalogueStore store) {
        store.initCatalogueId(CLUSTER, "id");
        return store.coordination(CLUSTER).orElseThrow().server();
    }

    private static DatabaseServer serverOf(TestDatabase database, String... settings) {
        try (CatalogueStore store = database.store(settings)) {
            return serverOf(store);
        }
    }

    @Test
    void theIdIsTheSameUnderAnotherNameAndDiffersForACopy() {
        TestDatabase database = TestServer.shared().database();
        DatabaseServer server = serverOf(database);

        String otherName = database.url().replace("localhost", "127.0.0.1");
        assertThat(server.hasId(
                        serverOf(database, JdbcStoreConfig.URL, otherName).id()))
                .isTrue();
        assertThat(server.differsFrom(serverOf(TestServer.shared().database()))).isTrue();
        database.execute("alter schema shelfmark rename to other");
        assertThat(server.differsFrom(serverOf(database, JdbcStoreConfig.SCHEMA, "other")))
                .isTrue();
    }

    @Test
    void aServerWithoutTheFunctionsIsUnknownAndWorks() {
        TestDatabase database = TestServer.shared().database();
        database.execute("revoke execute on function pg_catalog.pg_control_system from public");

        assertThat(serverOf(database)).isEqualTo(DatabaseServer.UNKNOWN);
    }

    /** Behind a pooler only a poll sees the other server. Its connection, and all others, may lead to either. */
    @Test
    void aPollThatFindsAnotherServerFailsAndDropsTheConnections() throws SQLException {
        AtomicInteger drops = new AtomicInteger();
        ServerWatch watch = new ServerWatch(new SchemaName("shelfmark"), drops::incrementAndGet);
        DatabaseServer first = new DatabaseServer("first");
        DatabaseServer second = new DatabaseServer("second");
        watch.confirm(first, 0);

        assertThatThrownBy(() -> watch.confirm(second, 0)).isInstanceOf(StoreException.Unavailable.class);
        assertThatThrownBy(() -> watch.confirm(first, 0))
                .as("a late answer")
                .isInstanceOf(StoreException.Unavailable.class);
        watch.confirm(second, 1);

        assertThat(watch.changes()).isOne();
        assertThat(drops).hasValue(1);
        try (Connection connection = TestServer.shared().emptyDatabase().connect()) {
            watch.examine(connection);
        }
        assertThat(watch.changes()).isEqualTo(2);
    }

    @Test
    @Tag("long-plugin")
    void aPromotionIsCountedBeforeAnyRequestRunsAndARestartIsNot() {
        try (LocalPostgres primary = LocalPostgres.startTemporary()) {
            List.of("owner", "broker", "auditor").forEach(role -> primary.createRole(role, role));
            primary.createDatabase("catalogue", "owner");
            TestDatabase database = new TestDatabase(primary, "catalogue");
            database.migrate();
            try (CatalogueStore store = database.store()) {
                DatabaseServer before = serverOf(store);
                try (PostgresStandby standby = new PostgresStandby(primary)) {
                    assertThat(awaitServer(store)).as("after a restart").isEqualTo(before);
                    assertThat(store.serverChanges()).isZero();

                    standby.stopReplication();
                    standby.replacePrimary();
                    standby.promote();

                    PartitionKey key = Fixtures.partition();
                    await().atMost(Duration.ofMinutes(1)).until(() -> {
                        assertThatThrownBy(() -> Fixtures.commit(store, key, 0)).isInstanceOf(StoreException.class);
                        return store.serverChanges() > 0;
                    });
                    assertThat(awaitServer(store).differsFrom(before)).isTrue();
                    assertThat(store.read(key, new Selection.SummaryOnly(), unused -> {})
                                    .version())
                            .isZero();
                    assertThat(store.serverChanges()).isOne();
                }
            }
        }
    }

    private static DatabaseServer awaitServer(CatalogueStore store) {
        return await().atMost(Duration.ofMinutes(1))
                .ignoreExceptionsInstanceOf(StoreException.Unavailable.class)
                .until(() -> store.coordination(CLUSTER).orElseThrow().server(), server -> true);
    }
}

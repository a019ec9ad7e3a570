package dev.shelfmark.jdbc.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.jdbc.fixture.Fixtures;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Safeguard;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A commit must be on the synchronous standby before it counts, or a failover loses it. */
@Timeout(120)
@Tag("integration")
final class ReplicationTest {

    private final PartitionKey key = Fixtures.partition();

    @Test
    void aCommitIsUnconfirmedUntilAStandbyHasIt() throws Exception {
        try (TestServer server = new TestServer()) {
            TestDatabase database = server.database();
            // This would hide the warning, which is the only sign of a cancelled wait.
            database.execute("alter database " + database.name() + " set client_min_messages = error");
            try (CatalogueStore store = database.store(
                            JdbcStoreConfig.STATEMENT_TIMEOUT, "1000", JdbcStoreConfig.SOCKET_TIMEOUT, "2000");
                    StoreAdministration owner = database.administration()) {
                Fixtures.commit(store, key, 0);
                standby(database, "ghost");

                assertThat(cancelled(database, () -> Fixtures.commit(store, key, 1)))
                        .isInstanceOf(StoreException.OutcomeUnknown.class);
                assertThatThrownBy(() -> summary(store))
                        .as("its own commit, read back")
                        .isInstanceOf(StoreException.Unavailable.class)
                        .hasMessageContaining("synchronous_standby_names");
                ClusterRecord ready =
                        new ClusterRecord(key.clusterId(), ClusterState.READY, 1, Instant.EPOCH, "test", "");
                assertThat(cancelled(database, () -> owner.putCluster(ready)))
                        .isInstanceOf(StoreException.OutcomeUnknown.class);

                standby(database, "");
                assertThat(summary(store)).isEqualTo(2);
            }
        }
    }

    @Test
    void brokerRecordsImportsAndTerminatedSessionsAlsoNeedTheStandby() throws Exception {
        try (TestServer server = new TestServer()) {
            TestDatabase database = server.database();
            String cluster = key.clusterId();
            try (CatalogueStore counting = database.store();
                    CatalogueStore committing = database.store();
                    StoreAdministration owner = database.administration();
                    BulkLoader loader = ((LoadClaim.Granted)
                                    owner.claimLoad(cluster, ClusterState.IMPORTING, "test", Duration.ofHours(1)))
                            .loader()) {
                owner.putCluster(new ClusterRecord(cluster, ClusterState.IMPORTING, 1, Instant.EPOCH, "test", ""));
                standby(database, "ghost");

                BrokerRecord brokerRecord = new BrokerRecord(1, 1, BrokerStatus.NONE);
                List<Throwable> ends = Arrays.asList(
                        cancelled(database, () -> counting.putBrokerRecord(cluster, brokerRecord)),
                        cancelled(database, () -> loader.setPosition(0, new BulkLoader.ImportPosition("topic", 1))),
                        ended(database, "pg_terminate_backend", () -> Fixtures.commit(committing, key, 0)));
                Throwable readBack = cancelled(database, () -> summary(committing));
                standby(database, "");

                assertThat(ends).allMatch(StoreException.OutcomeUnknown.class::isInstance);
                assertThat(readBack).hasMessageContaining("synchronous_standby_names");
            }
        }
    }

    @Test
    void commitsThatSkipTheSynchronousStandbyAreReported() {
        try (TestServer server = new TestServer()) {
            TestDatabase database = server.database();
            database.execute("alter database " + database.name() + " set synchronous_commit = local");
            try (CatalogueStore store = database.store()) {
                assertThat(durabilityRisks(store)).doesNotContain("synchronous_commit");

                standby(database, "ghost");

                await().until(() -> durabilityRisks(store).contains("synchronous_commit is local"));
            }
        }
    }

    private static String durabilityRisks(CatalogueStore store) {
        return store.safeguardsOff().getOrDefault(Safeguard.DURABLE_COMMITS, "");
    }

    @Test
    void sessionsDoNotPileUpWhileTheStandbyIsDown() {
        try (TestServer server = new TestServer()) {
            TestDatabase database = server.database();
            try (CatalogueStore store = database.store(
                            JdbcStoreConfig.POOL_MAX_SIZE,
                            "2",
                            JdbcStoreConfig.STATEMENT_TIMEOUT,
                            "1000",
                            JdbcStoreConfig.SOCKET_TIMEOUT,
                            "2000");
                    CatalogueStore otherBroker = database.store()) {
                Fixtures.commit(store, key, 0);
                standby(database, "ghost");

                assertThatThrownBy(() -> Fixtures.commit(store, key, 1))
                        .isInstanceOf(StoreException.OutcomeUnknown.class);
                Concurrently.run(
                        6,
                        request -> assertThatThrownBy(() -> summary(store))
                                .hasMessageContaining("synchronous_standby_names"));
                assertThat(database.query("select pid from pg_stat_activity where usename = 'broker'"))
                        .hasSizeLessThanOrEqualTo(2);
                assertThat(summary(otherBroker))
                        .as("the commit stays invisible")
                        .isEqualTo(1);

                standby(database, "");
                await().ignoreExceptions().until(() -> summary(store) == 2);
            }
        }
    }

    /** PostgreSQL warns like this at each commit when a transaction id wraparound is near. */
    @Test
    void otherWarningsAreLoggedOnceAndStopNothing() {
        TestDatabase database = TestServer.shared().database();
        database.execute("""
                create function shelfmark.warn() returns trigger language plpgsql as
                $$ begin raise warning 'Datenbank muss gevacuumt werden'; return new; end $$;
                create trigger warn before insert or update on shelfmark.topic_partition
                for each row execute function shelfmark.warn()""");
        try (CapturedLog log = new CapturedLog();
                CatalogueStore store = database.store()) {
            Fixtures.commit(store, key, 0);
            Fixtures.commit(store, key, 1);

            assertThat(summary(store)).isEqualTo(2);
            assertThat(log.lines("gevacuumt")).hasSize(1);
        }
    }

    /** Runs a change, cancels its wait for the standby, and returns its failure. */
    private static Throwable cancelled(TestDatabase database, ThrowingCallable change) throws Exception {
        return ended(database, "pg_cancel_backend", change);
    }

    private static Throwable ended(TestDatabase database, String function, ThrowingCallable change) throws Exception {
        CompletableFuture<Throwable> end =
                CompletableFuture.supplyAsync(() -> catchThrowable(change), task -> new Thread(task).start());
        await().atMost(Duration.ofSeconds(60)).until(() -> {
            database.query("select " + function + "(pid) from pg_stat_activity where wait_event = 'SyncRep'");
            return end.isDone();
        });
        return end.get();
    }

    private long summary(CatalogueStore store) {
        return store.read(key, new Selection.SummaryOnly(), unused -> {}).version();
    }

    private static void standby(TestDatabase database, String name) {
        database.execute("alter system set synchronous_standby_names = '" + name + "'");
        database.execute("select pg_reload_conf()");
        await().until(() -> database.query("show synchronous_standby_names").equals(List.of(name)));
    }
}

package dev.shelfmark.jdbc.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;

/** Cluster records on PostgreSQL: revisions, timestamps and unknown states. */
final class ClusterRecordTest {

    private final TestDatabase database = TestServer.shared().database();
    private final Instant now = Instant.parse("2024-03-31T01:59:59.123456Z");

    private ClusterRecord record(ClusterState state, long revision) {
        return new ClusterRecord("cluster-ä", state, revision, now, "Zoë", "it's \"ready\"\n");
    }

    @Test
    void revisionsRiseByOne() {
        try (StoreAdministration administration = database.administration();
                CatalogueStore store = database.store()) {
            assertThat(administration.putCluster(record(ClusterState.IMPORTING, 2)))
                    .isFalse();
            assertThat(administration.putCluster(record(ClusterState.IMPORTING, 1)))
                    .isTrue();
            assertThat(administration.putCluster(record(ClusterState.READY, 1))).isFalse();
            assertThat(administration.putCluster(record(ClusterState.READY, 3))).isFalse();
            assertThat(store.cluster("cluster-ä")).contains(record(ClusterState.IMPORTING, 1));
            assertThat(administration.putCluster(record(ClusterState.RECOVERING, 2)))
                    .isTrue();
            assertThat(administration.putCluster(record(ClusterState.READY, 3))).isTrue();
            assertThat(store.cluster("cluster-ä")).contains(record(ClusterState.READY, 3));
            assertThat(administration.clusters()).containsExactly(record(ClusterState.READY, 3));
            assertThat(store.cluster("CLUSTER-Ä")).isEmpty();
        }
    }

    @Test
    void oneConcurrentWriterOfARevisionWins() {
        try (StoreAdministration administration = database.administration()) {
            for (long revision = 1; revision < 10; revision++) {
                ClusterRecord next = record(ClusterState.READY, revision);
                Callable<Boolean> put = () -> administration.putCluster(next);
                List<Boolean> won = Concurrently.run(Collections.nCopies(4, put));
                assertThat(won).containsOnlyOnce(true);
            }
        }
    }

    @Test
    void timestampsDoNotDependOnTheTimeZone() {
        try (StoreAdministration administration = database.administration()) {
            administration.putCluster(record(ClusterState.READY, 1));
        }
        assertThat(database.query("select to_char(changed_at at time zone 'UTC', 'YYYY-MM-DD HH24:MI:SS.US')"
                        + " from shelfmark.cluster"))
                .containsExactly("2024-03-31 01:59:59.123456");
    }

    @Test
    void anUnknownStateIsCorrupt() {
        database.execute(
                "insert into shelfmark.cluster values ('newer', 'levitating', 1, now(), 'me', '', 'registered_as_new')");
        try (CatalogueStore store = database.store()) {
            assertThatThrownBy(() -> store.cluster("newer"))
                    .isInstanceOf(StoreException.Corrupt.class)
                    .hasMessageContaining("levitating");
        }
    }

    @Test
    void clusterIdsSortBytewise() {
        try (StoreAdministration administration = database.administration()) {
            for (String id : List.of("b", "B", "a", "Z", "_", "ä")) {
                administration.putCluster(new ClusterRecord(id, ClusterState.READY, 1, now, "me", ""));
            }
            assertThat(administration.clusters())
                    .extracting(ClusterRecord::clusterId)
                    .containsExactly("B", "Z", "_", "a", "b", "ä");
        }
    }

    @Test
    void aReadMeasuresTheClockOffset() {
        database.execute(
                "insert into shelfmark.cluster values ('c', 'ready', 1, now(), 'me', '', 'registered_as_new')");
        StoreContext context =
                TestDatabase.context(database.settings("broker"), Duration.ofDays(1), StoreListener.NONE);
        try (Database connections = new Database(JdbcStoreConfig.of(context.config()), context)) {
            ClusterDao clusters = new ClusterDao(connections, Clock.offset(Clock.systemUTC(), Duration.ofHours(-1)));

            assertThat(clusters.find("c")).isPresent();

            assertThat(clusters.clockOffset()).isBetween(Duration.ofMinutes(55), Duration.ofMinutes(65));
        }
    }
}

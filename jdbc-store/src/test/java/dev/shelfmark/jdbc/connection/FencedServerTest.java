package dev.shelfmark.jdbc.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.jdbc.fixture.Fixtures;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.BatchVersionReader;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** A switchover: the old primary becomes read-only and keeps its connections, while a new primary takes over. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("integration")
final class FencedServerTest {

    private final TestServer before = new TestServer();
    private final TestServer after = new TestServer();
    private final TestDatabase old = before.database();
    private final TestDatabase young = after.database();
    private PartitionKey key = Fixtures.partition();

    @AfterAll
    void close() {
        before.close();
        after.close();
    }

    /** Data that both servers have. */
    @BeforeEach
    void aPartition() throws SQLException {
        fence(old, "off");
        key = Fixtures.partition();
        for (TestDatabase database : List.of(old, young)) {
            try (CatalogueStore store = database.store()) {
                Fixtures.commit(store, key, 0);
            }
        }
    }

    private static void fence(TestDatabase database, String value) throws SQLException {
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            statement.execute("set transaction_read_only = off");
            statement.execute("alter system set default_transaction_read_only = " + value);
            statement.execute("select pg_reload_conf()");
        }
        await().until(() -> database.query("show default_transaction_read_only").equals(List.of(value)));
    }

    /** Makes the old primary read-only, and commits on the new primary as another broker. */
    private void switchOver() throws SQLException {
        fence(old, "on");
        try (CatalogueStore elsewhere = young.store()) {
            assertThat(Fixtures.commit(elsewhere, key, 1, Fixtures.segment(0, SegmentState.COPY_SEGMENT_STARTED, 2)))
                    .isEqualTo(new CommitResult.Committed());
        }
    }

    private String url() {
        return "jdbc:postgresql://localhost:" + old.server().port() + ",localhost:"
                + young.server().port() + "/" + old.name();
    }

    private CatalogueStore store() {
        assertThat(young.name()).isEqualTo(old.name());
        return old.store(JdbcStoreConfig.URL, url());
    }

    /** The first attempt may find the old server read-only, and the next one the new server. */
    private static void afterTwoFailuresAtMost(ThrowingCallable work) throws Throwable {
        for (int failures = 0; ; failures++) {
            try {
                work.call();
                return;
            } catch (StoreException.Unavailable e) {
                if (failures == 2) {
                    throw e;
                }
            }
        }
    }

    /** Before PostgreSQL 14, a server does not report that it became read-only; docs/guides/postgresql.md says what to do there. */
    private void assumePostgres14() {
        assumeThat(Integer.parseInt(old.query("show server_version_num").get(0)))
                .isGreaterThanOrEqualTo(140_000);
    }

    @Test
    void readsMoveToTheNewPrimary() throws Throwable {
        assumePostgres14();
        for (Selection selection : List.of(
                new Selection.SummaryOnly(),
                new Selection.All(),
                new Selection.ChangedSince(1),
                new Selection.Holding(5))) {
            aPartition();
            try (CatalogueStore store = store()) {
                assertThat(Fixtures.read(store, key, selection)).isEmpty();
                switchOver();
                afterTwoFailuresAtMost(() -> assertThat(
                                store.read(key, selection, unused -> {}).version())
                        .as(selection.toString())
                        .isEqualTo(2));
            }
        }
    }

    @Test
    void versionChecksAndListingsMoveToTheNewPrimary() throws Throwable {
        assumePostgres14();
        StoreContext context = TestDatabase.context(
                old.settings("auditor", JdbcStoreConfig.URL, url()), Duration.ZERO, StoreListener.NONE);
        try (CatalogueStore store = store();
                CatalogueListing listing = new JdbcStoreProvider().open(context).listing()) {
            BatchVersionReader versions = (BatchVersionReader) store;
            assertThat(versions.versions(key.clusterId(), List.of(key)))
                    .isEqualTo(Map.of(key, new CommitId(1, CommitId.NO_STAMP)));
            assertThat(listing.segments(key, CatalogueListing.Kept.LIVE, null, 10)
                            .items())
                    .isEmpty();
            switchOver();
            afterTwoFailuresAtMost(() -> assertThat(versions.versions(key.clusterId(), List.of(key)))
                    .isEqualTo(Map.of(key, new CommitId(2, CommitId.NO_STAMP))));
            afterTwoFailuresAtMost(() -> assertThat(listing.segments(key, CatalogueListing.Kept.LIVE, null, 10)
                            .items())
                    .hasSize(1));
        }
    }

    @Test
    void commitsMoveToTheNewPrimaryAfterOneRejection() throws Throwable {
        try (CatalogueStore store = store()) {
            store.verify();
            fence(old, "on");
            assertThatThrownBy(() -> Fixtures.commit(store, key, 1))
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageContaining("25006");
            assertThatThrownBy(() -> Fixtures.commit(store, key, 1))
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageContaining("the PostgreSQL server has changed");
            assertThat(store.serverChanges()).isOne();
            assertThat(Fixtures.commit(store, key, 1)).isEqualTo(new CommitResult.Committed());
        }
        assertThat(young.query(
                        "select max(version) from shelfmark.topic_partition where topic_id = '" + key.topicId() + "'"))
                .containsExactly("2");
    }
}

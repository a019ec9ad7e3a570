package dev.shelfmark.jdbc.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.jdbc.fixture.Fixtures;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A login can be read-only on a primary, which is different from a server that a switchover has made read-only. */
final class ReadOnlyLoginTest {

    private final TestDatabase database = TestServer.shared().database();
    private final PartitionKey key = Fixtures.partition();

    @BeforeEach
    void aPartition() {
        try (CatalogueStore store = database.store()) {
            Fixtures.commit(store, key, 0);
        }
    }

    private void makeReadOnly(String role) {
        database.execute(
                "alter role " + role + " in database " + database.name() + " set default_transaction_read_only = on");
    }

    @Test
    void anAuditorReads() {
        makeReadOnly("auditor");

        try (CatalogueListing listing = database.listing("auditor")) {
            listing.verify();
            assertThat(listing.partitions(key.clusterId())).hasSize(1);
            assertThat(listing.read(key, new Selection.All(), row -> {}).version())
                    .isEqualTo(1);
        }
    }

    @Test
    void aCommandChangesNothing() {
        makeReadOnly("broker");

        try (CatalogueStore store = database.store()) {
            assertThatThrownBy(() -> Fixtures.commit(store, key, 1)).isInstanceOf(StoreException.Unavailable.class);
            assertThat(store.listing().summary(key).version()).isEqualTo(1);
        }
    }

    /** The login's setting would hide that a switchover has fenced the server, and a broker must never read from there. */
    @Test
    void aBrokerDoesNotEvenRead() {
        makeReadOnly("broker");
        JdbcStoreProvider provider = new JdbcStoreProvider();
        StoreContext context = new StoreContext(
                provider.configDef().parse(database.settings("broker")),
                Retention.NONE,
                StoreContext.Role.BROKER,
                "shelfmark-broker-1",
                StoreListener.NONE);

        try (CatalogueStore store = provider.open(context)) {
            assertThatThrownBy(() -> store.cluster(key.clusterId())).isInstanceOf(StoreException.Unavailable.class);
        }
    }

    @Test
    void aDatabaseThatIsReadOnlyForEverybodyMayBeAFormerPrimary() {
        database.execute("alter database " + database.name() + " set default_transaction_read_only = on");

        try (CatalogueListing listing = database.listing("auditor")) {
            assertThatThrownBy(listing::verify).isInstanceOf(StoreException.Unavailable.class);
        }
    }
}

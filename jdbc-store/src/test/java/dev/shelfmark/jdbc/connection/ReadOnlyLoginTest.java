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
import dev.shelfmark.store.StoreContext.Role;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A login can be read-only on a primary, which is different from a server that a switchover has made read-only. */
@Tag("integration")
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

    private CatalogueListing open(Role role, String... settings) {
        return openStore(role, settings).listing();
    }

    private CatalogueStore openStore(Role role, String... settings) {
        JdbcStoreProvider provider = new JdbcStoreProvider();
        return provider.open(new StoreContext(
                provider.configDef().parse(database.settings("auditor", settings)),
                Retention.NONE,
                role,
                "shelfmark-test",
                StoreListener.NONE));
    }

    private void assertRefused(Role role, String... settings) {
        try (CatalogueListing listing = open(role, settings)) {
            assertThatThrownBy(listing::verify)
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageContaining("read-only");
        }
    }

    @Test
    void aClientThatOnlyReadsGetsItsAnswers() {
        makeReadOnly("auditor");

        try (CatalogueListing listing = open(Role.READER)) {
            listing.verify();
            assertThat(listing.partitions(key.clusterId())).hasSize(1);
            assertThat(listing.read(key, new Selection.All(), row -> {}).version())
                    .isEqualTo(1);
        }
    }

    /** The login's setting would hide a switchover, and both a broker and {@code clean} delete by what they read. */
    @Test
    void clientsThatMayDeleteDoNotEvenRead() {
        makeReadOnly("auditor");

        assertRefused(Role.BROKER);
        assertRefused(Role.COMMAND);
    }

    @Test
    void amongSeveralHostsThePrimaryCannotBeToldFromAFencedServer() {
        makeReadOnly("auditor");
        String host = "localhost:" + database.server().port();

        assertRefused(Role.READER, JdbcStoreConfig.URL, database.url().replace(host, host + "," + host));
    }

    @Test
    void aDatabaseThatIsReadOnlyForEverybodySaysSoToAClientThatOnlyReads() {
        makeReadOnly("auditor");
        try (CatalogueStore store = openStore(Role.READER)) {
            assertThat(store.administration().isReadOnly())
                    .as("only the login is")
                    .isFalse();
        }
        database.execute("alter role auditor in database " + database.name() + " reset all");
        database.execute("alter database " + database.name() + " set default_transaction_read_only = on");

        try (CatalogueStore store = openStore(Role.READER)) {
            store.listing().verify();

            assertThat(store.listing().partitions(key.clusterId())).hasSize(1);
            assertThat(store.administration().isReadOnly()).isTrue();
        }
    }

    @Test
    void aDatabaseThatIsReadOnlyForEverybodyMayBeAFormerPrimary() {
        database.execute("alter database " + database.name() + " set default_transaction_read_only = on");

        String host = "localhost:" + database.server().port();
        assertRefused(Role.READER, JdbcStoreConfig.URL, database.url().replace(host, host + "," + host));
        assertRefused(Role.BROKER);
        assertRefused(Role.COMMAND);
    }
}

package dev.shelfmark.jdbc.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.StoreAdministration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The catalogue belongs to the owner, whichever of its members creates it. */
@Tag("integration")
final class OwnershipTest {

    private final TestDatabase database = TestServer.shared().emptyDatabase();
    private final String member = "v-token-" + database.name();

    @BeforeEach
    void createMember() {
        database.execute("create role \"%1$s\" login password '%1$s' in role owner".formatted(member));
    }

    private static StoreAdministration loggedIn(TestDatabase database, String role) {
        return database.administration(
                JdbcStoreConfig.USER, role, JdbcStoreConfig.PASSWORD, role, JdbcStoreConfig.GRANT_BROKER, "broker");
    }

    private static List<String> migrateAs(TestDatabase database, String role) {
        try (StoreAdministration administration = loggedIn(database, role)) {
            return administration.migrate();
        }
    }

    /** Drops the member as Vault does when its lease ends. */
    private void assertThatNothingGoesWithTheMember() {
        database.execute("drop owned by \"%1$s\"; drop role \"%1$s\"".formatted(member));
        assertThat(migrateAs(database, "owner")).isEmpty();
        try (CatalogueStore store = database.store()) {
            store.verify();
        }
    }

    @Test
    void aMemberCreatesTablesAndViewsForTheOwner() {
        database.execute("create schema shelfmark authorization owner");
        migrateAs(database, member);
        database.execute("drop function shelfmark.textual_id cascade");
        assertThat(migrateAs(database, member)).containsExactly("audit views");
        assertThatNothingGoesWithTheMember();
    }

    @Test
    void anUpgradeTransfersAMembersCatalogueToTheOwner() {
        migrateAs(database, "owner");
        database.execute("reassign owned by owner to \"%s\"".formatted(member));
        database.execute("alter schema shelfmark owner to owner");

        try (StoreAdministration owner = loggedIn(database, "owner")) {
            assertThatThrownBy(owner::schema)
                    .isInstanceOf(StoreException.AccessDenied.class)
                    .hasMessageContaining("'shelfmark upgrade-schema' once as \"" + member);
            assertThatThrownBy(owner::migrate).hasMessageContaining("belongs to \"" + member);
        }
        try (StoreAdministration administration = loggedIn(database, member)) {
            String step = "ownership: from \"" + member + "\" to owner";
            assertThat(administration.schema().pending()).containsExactly(step);
            assertThat(administration.migrate()).containsExactly(step);
        }
        assertThatNothingGoesWithTheMember();
    }

    @Test
    void aRoleThatWasGrantedTheSchemaKeepsItsTables() {
        database.execute("create schema shelfmark; grant all on schema shelfmark to owner with grant option");
        migrateAs(database, "owner");
        assertThat(migrateAs(database, "owner")).isEmpty();
        assertThat(database.query("select distinct tableowner from pg_tables where schemaname = 'shelfmark'"))
                .containsExactly("owner");
    }

    @Test
    void anAdministratorCreatesMissingSchemasForTheUsualOwner() {
        // A server of its own, because another test's roles.sql creates the same role.
        try (TestServer server = new TestServer()) {
            TestDatabase empty = server.emptyDatabase();
            empty.execute("create role shelfmark_owner login password 'shelfmark_owner' role owner");
            migrateAs(empty, "owner");
            empty.execute("drop owned by owner");
            assertThat(migrateAs(empty, "shelfmark_owner")).isEmpty();
        }
    }
}

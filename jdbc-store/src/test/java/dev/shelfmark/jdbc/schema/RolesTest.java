package dev.shelfmark.jdbc.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.StoreAdministration;
import java.time.Duration;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Each test has a server of its own, because roles belong to the server. The administrator is no superuser. */
final class RolesTest {

    private static final String USUAL_ROLES = "select rolname from pg_roles where rolname like 'shelfmark%'";

    @AutoClose
    private final TestServer server = new TestServer();

    private final TestDatabase database = server.emptyDatabase();

    RolesTest() {
        database.execute("alter role owner createrole");
    }

    private StoreAdministration as(String role, String... settings) {
        return new JdbcStoreProvider()
                .open(TestDatabase.context(database.settings(role, settings), Duration.ZERO, StoreListener.NONE))
                .administration();
    }

    @Test
    void aFailedRunCreatesNoRoleAndALaterRunKeepsEachPassword() {
        try (StoreAdministration administrator = as("owner");
                StoreAdministration broker = as("broker")) {
            assertThatThrownBy(() -> broker.createRoles(UnaryOperator.identity()))
                    .hasMessageContaining("has CREATEROLE");
            database.execute("create schema shelfmark_audit");
            assertThatThrownBy(() -> administrator.createRoles(UnaryOperator.identity()))
                    .isInstanceOf(StoreException.AccessDenied.class)
                    .hasMessageContaining("alter schema shelfmark_audit owner to shelfmark_owner");
            assertThat(database.query(USUAL_ROLES)).isEmpty();

            database.execute("drop schema shelfmark_audit");
            assertThat(administrator.createRoles(UnaryOperator.identity()))
                    .contains("created the role shelfmark_broker");
            assertThat(administrator.createRoles(role -> "another"))
                    .contains("the role shelfmark_broker exists, and keeps its password");
            administrator.migrate();
        }
        try (CatalogueStore store =
                database.store(JdbcStoreConfig.USER, Roles.BROKER, JdbcStoreConfig.PASSWORD, Roles.BROKER)) {
            store.verify();
        }
    }

    @Test
    void theUsualRolesGetNothingOnASchemaThatIsKeptApart() {
        database.execute("grant create on database " + database.name() + " to auditor");
        try (StoreAdministration administrator = as("owner", JdbcStoreConfig.GRANT_BROKER, "broker");
                StoreAdministration otherOwner = as("auditor", JdbcStoreConfig.SCHEMA, "other")) {
            administrator.createRoles(UnaryOperator.identity());
            assertThat(administrator.migrate())
                    .contains("privileges of a broker: broker")
                    .noneMatch(step -> step.contains("shelfmark_"));
            assertThat(otherOwner.migrate()).isNotEmpty().noneMatch(step -> step.contains("privileges"));
        }
    }
}

package dev.shelfmark.jdbc.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.StoreAdministration;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each test has a server of its own, because roles belong to the server. The administrator is no superuser. */
@Tag("integration")
final class RolesTest {

    private static final String BROKER = "shelfmark_broker";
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
                    .hasMessageContaining("Check that this is the right database");
            List<String> steps = administrator.pendingRoles();
            assertThat(steps).contains("create the role shelfmark_broker");
            assertThat(database.query(USUAL_ROLES)).isEmpty();

            database.execute("drop schema shelfmark_audit");
            assertThat(administrator.createRoles(UnaryOperator.identity()))
                    .contains("created the role shelfmark_broker");
            assertThat(administrator.pendingRoles())
                    .as("all steps but the creation of the three roles")
                    .isEqualTo(steps.subList(3, steps.size()));
            assertThat(administrator.createRoles(role -> "another"))
                    .contains("the role shelfmark_broker exists, and keeps its password");
            administrator.migrate();
        }
        try (CatalogueStore store = database.store(JdbcStoreConfig.USER, BROKER, JdbcStoreConfig.PASSWORD, BROKER)) {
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
            assertThat(otherOwner.migrate()).isNotEmpty();
            assertThat(
                            database.query(
                                    "select has_schema_privilege('shelfmark_broker', 'other', 'usage') or has_schema_privilege('shelfmark_auditor', 'other_audit', 'usage')"))
                    .containsExactly("f");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSecondCatalogueGetsRolesOfItsOwnOrNone(boolean inSameDatabase) {
        createRoles();
        grantsOfAnUpgrade();
        TestDatabase second = inSameDatabase ? database : server.emptyDatabase();
        String schema = inSameDatabase ? "staging" : "shelfmark";

        try (StoreAdministration sharing = second.administration(JdbcStoreConfig.SCHEMA, schema)) {
            for (ThrowingCallable step : List.<ThrowingCallable>of(
                    sharing::verifyAdministrator,
                    () -> sharing.createRoles(UnaryOperator.identity()),
                    sharing::migrate)) {
                assertThatThrownBy(step)
                        .hasMessageContainingAll("used in the database " + database.name(), "jdbc.role.prefix");
            }
        }
        try (StoreAdministration apart = second.administration(
                JdbcStoreConfig.SCHEMA, schema, JdbcStoreConfig.ROLE_PREFIX, "shelfmark_staging")) {
            apart.createRoles(UnaryOperator.identity());
        }
        try (StoreAdministration withoutSetting = second.administration(JdbcStoreConfig.SCHEMA, schema)) {
            assertThat(withoutSetting.migrate()).contains("privileges of a broker: shelfmark_staging_broker");
            assertThat(withoutSetting.brokerSettings()).containsEntry(JdbcStoreConfig.USER, "shelfmark_staging_broker");
        }

        String users = """
                select rolname from pg_roles
                where rolname like 'shelfmark%%' and has_schema_privilege(rolname, '%s', 'usage')""";
        assertThat(database.query(users.formatted("shelfmark")))
                .containsExactlyInAnyOrder("shelfmark_owner", "shelfmark_broker", "shelfmark_auditor");
        assertThat(second.query(users.formatted(schema)))
                .containsExactlyInAnyOrder(
                        "shelfmark_staging_owner", "shelfmark_staging_broker", "shelfmark_staging_auditor");
    }

    /** Runs the dry run, and then the real one, which must grant exactly what the dry run has listed. */
    private List<String> grantsOfAnUpgrade(String... settings) {
        try (StoreAdministration administrator = as("owner", settings)) {
            List<String> listed = administrator.pendingGrants();
            assertThat(administrator.migrate())
                    .filteredOn(step -> step.startsWith("privileges"))
                    .isEqualTo(listed);
            return listed;
        }
    }

    private void createRoles() {
        try (StoreAdministration administrator = as("owner")) {
            administrator.createRoles(UnaryOperator.identity());
        }
    }

    @Test
    void anUpgradeLetsTheAuditorAndItsMembersReadAViewThatTheReleaseAdds() {
        createRoles();
        grantsOfAnUpgrade();
        database.execute("create role dashboard in role shelfmark_auditor");
        // As an earlier release has left the schema.
        database.execute("drop view shelfmark_audit.history");
        database.execute("update shelfmark.schema_history set checksum = 1 where description = 'audit views'");
        try (CatalogueStore store = database.store(JdbcStoreConfig.USER, BROKER, JdbcStoreConfig.PASSWORD, BROKER)) {
            store.verify();
            store.listing().verify();
        }

        assertThat(grantsOfAnUpgrade())
                .containsExactly("privileges of an auditor: shelfmark_auditor (select on shelfmark_audit.history)");
        database.execute("set role dashboard; select * from shelfmark_audit.history");
    }

    @Test
    void anAuditorReadsTheViewsAlthoughNewFunctionsAreNotPublic() {
        createRoles();
        database.execute(
                "alter default privileges for role owner, shelfmark_owner revoke execute on functions from public");
        String asAuditor =
                "set role shelfmark_auditor; select * from shelfmark_audit.segments, shelfmark_audit.epoch_coverage,"
                        + " shelfmark_audit.history, shelfmark_audit.partitions, shelfmark_audit.topics";

        grantsOfAnUpgrade();
        database.execute(asAuditor);

        database.execute("revoke execute on all functions in schema shelfmark from shelfmark_auditor");
        assertThat(grantsOfAnUpgrade()).singleElement().asString().contains("execute on function shelfmark.textual_id");
        database.execute(asAuditor);
        assertThat(grantsOfAnUpgrade()).isEmpty();
    }

    /** Leaves a schema as pg_restore does, which brings back the privileges on tables, but not those on the schema. */
    private void forgetPrivilegesOnSchema(String schema) {
        database.execute(
                "update pg_namespace set nspacl = null where nspname in ('%s', '%<s_audit')".formatted(schema));
    }

    /** Leaves what an administrator's 'pg_restore --no-owner --no-acl' does: everything is his, and nothing is granted. */
    private void loadDumpAsAdministrator() {
        assertThat(grantsOfAnUpgrade()).isEmpty();
    }

    private void createRolesInAnotherDatabase() {
        try (StoreAdministration administrator = server.emptyDatabase().administration()) {
            administrator.createRoles(UnaryOperator.identity());
        }
    }

    private void runAdvisedSql(ThrowingCallable refused) {
        String message =
                catchThrowableOfType(StoreException.AccessDenied.class, refused).getMessage();
        assertThat(message).contains("belongs to owner", "'shelfmark upgrade-schema'");
        Matcher sql = Pattern.compile("'([^']*alter schema [^']*)'").matcher(message);
        assertThat(sql.find()).as(message).isTrue();
        database.execute("set role owner; " + sql.group(1));
    }

    private void assertThatBrokersAndTheOwnerGetIn() {
        try (CatalogueStore store = database.store(JdbcStoreConfig.USER, BROKER, JdbcStoreConfig.PASSWORD, BROKER);
                StoreAdministration owner = as("shelfmark_owner")) {
            store.verify();
            assertThat(owner.migrate()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"owner", "shelfmark_owner"})
    void anUpgradeOfADumpWithoutOwnersLeadsToTheCure(String login) {
        loadDumpAsAdministrator();
        createRolesInAnotherDatabase();

        try (StoreAdministration refused = as(login)) {
            assertThatThrownBy(refused::pendingGrants).hasMessageContaining("belongs to owner");
            runAdvisedSql(refused::migrate);
        }
        try (StoreAdministration administrator = as("owner")) {
            administrator.migrate();
        }

        assertThatBrokersAndTheOwnerGetIn();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theScriptLeadsToTheCureForADumpWithoutOwners(boolean serverHasRoles) {
        loadDumpAsAdministrator();
        if (serverHasRoles) {
            createRolesInAnotherDatabase();
        }

        runAdvisedSql(this::createRoles);
        createRoles();
        grantsOfAnUpgrade();

        database.execute("alter role shelfmark_owner password 'shelfmark_owner'");
        assertThatBrokersAndTheOwnerGetIn();
    }

    /** Such a catalogue looks like a loaded dump, once another catalogue has brought the usual roles to the server. */
    @Test
    void aCatalogueWithOnlyTheAdministratorsLoginIsUpgradedOnceThatLoginIsNamed() {
        grantsOfAnUpgrade();
        createRolesInAnotherDatabase();

        assertThatThrownBy(this::grantsOfAnUpgrade).hasMessageContaining(JdbcStoreConfig.GRANT_BROKER);
        grantsOfAnUpgrade(JdbcStoreConfig.GRANT_BROKER, "owner");

        assertThat(grantsOfAnUpgrade()).isEmpty();
    }

    @Test
    void aLoginThatMayNotUseTheSchemaIsToldWhoOwnsIt() {
        grantsOfAnUpgrade();

        try (StoreAdministration stranger = as("auditor")) {
            assertThatThrownBy(stranger::migrate).hasMessageContainingAll("belongs to owner", "log in as the owner");
        }
    }

    /** PostgreSQL's own passwordcheck refuses a hashed password if that is the role's name. */
    @Test
    void aRefusedPasswordLeadsToTheScript() throws IOException {
        database.execute("alter role owner set session_preload_libraries = passwordcheck");

        assertThatThrownBy(this::createRoles)
                .isInstanceOf(StoreException.AccessDenied.class)
                .hasMessageContainingAll("must not equal user name", "no role was created", "roles.sql", "alter role");
        assertThat(database.query(USUAL_ROLES)).isEmpty();

        try (InputStream in = Objects.requireNonNull(Roles.class.getResourceAsStream("roles.sql"))) {
            String script = new String(in.readAllBytes(), StandardCharsets.UTF_8);
            database.execute("set role owner; " + script.replace("\\set ON_ERROR_STOP on", ""));
        }
        database.execute("load 'passwordcheck'; set role owner; alter role shelfmark_owner password 'long enough 1'");
        try (StoreAdministration owner = as("shelfmark_owner", JdbcStoreConfig.PASSWORD, "long enough 1")) {
            assertThat(owner.migrate()).contains("privileges of a broker: shelfmark_broker");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"28000", "XX000", "P0001"})
    void anExtensionsRefusalOfTheScriptIsDefinite(String sqlState) {
        database.execute("""
                create function veto() returns event_trigger language plpgsql
                as $$ begin raise 'against policy' using errcode = '%s'; end $$;
                create event trigger veto on ddl_command_start execute function veto()""".formatted(sqlState));

        assertThatThrownBy(this::createRoles)
                .isInstanceOf(StoreException.AccessDenied.class)
                .hasMessageContaining("against policy; nothing was changed");
        assertThat(database.query(USUAL_ROLES)).isEmpty();
    }

    @Test
    void aBrokersRoleThatIsNamedForASecondCatalogueIsPointedOut() {
        grantsOfAnUpgrade(JdbcStoreConfig.GRANT_BROKER, "broker");

        try (StoreAdministration second =
                as("owner", JdbcStoreConfig.SCHEMA, "second", JdbcStoreConfig.GRANT_BROKER, "broker")) {
            assertThat(second.migrate()).last().asString().startsWith("the role broker is already used in");
            assertThat(second.migrate()).isEmpty();
        }
    }

    @Test
    void aSchemaWithRolesOfItsOwnIsNotOpenedToTheUsualRolesLater() {
        createRoles();
        database.execute(
                "create schema second authorization shelfmark_owner; create schema second_audit authorization shelfmark_owner");
        assertThat(grantsOfAnUpgrade(JdbcStoreConfig.SCHEMA, "second", JdbcStoreConfig.GRANT_BROKER, "broker"))
                .containsExactly("privileges of a broker: broker");

        assertThat(grantsOfAnUpgrade(JdbcStoreConfig.SCHEMA, "second")).isEmpty();
        forgetPrivilegesOnSchema("second");
        assertThat(grantsOfAnUpgrade(JdbcStoreConfig.SCHEMA, "second")).isEmpty();

        assertThat(database.query("select has_table_privilege('shelfmark_broker', 'second.segment', 'delete')"))
                .containsExactly("f");
    }

    @Test
    void aRevokedPrivilegeReturnsOnlyForARoleThatIsNamed() {
        createRoles();
        assertThat(grantsOfAnUpgrade())
                .containsExactly(
                        "privileges of a broker: shelfmark_broker", "privileges of an auditor: shelfmark_auditor");
        database.execute("revoke select on shelfmark.segment from shelfmark_auditor");
        database.execute("revoke update (stamp) on shelfmark.topic_partition from shelfmark_broker");
        database.execute("revoke usage on schema shelfmark from shelfmark_broker");

        assertThat(grantsOfAnUpgrade()).isEmpty();
        assertThat(grantsOfAnUpgrade(JdbcStoreConfig.GRANT_BROKER, BROKER))
                .containsExactly("privileges of a broker: shelfmark_broker (usage on schema shelfmark,"
                        + " update (stamp) on shelfmark.topic_partition)");
    }

    @Test
    void theUsualRolesGetWhatNobodyHasRevoked() {
        createRoles();
        grantsOfAnUpgrade();

        database.execute("drop view shelfmark_audit.history");
        assertThat(grantsOfAnUpgrade())
                .containsExactly("privileges of an auditor: shelfmark_auditor (select on shelfmark_audit.history)");

        forgetPrivilegesOnSchema("shelfmark");
        assertThat(grantsOfAnUpgrade()).hasSize(2).allMatch(line -> line.contains("(usage on schema shelfmark"));

        // As a first run leaves it if it is killed before its grants.
        forgetPrivilegesOnSchema("shelfmark");
        database.execute("update pg_class set relacl = null where relnamespace::regnamespace::text like 'shelfmark%'");
        database.execute(
                "update pg_attribute set attacl = null where attacl is not null and attrelid::regclass::text like 'shelfmark%'");
        assertThat(grantsOfAnUpgrade()).hasSize(2);
        try (CatalogueStore store = database.store(JdbcStoreConfig.USER, BROKER, JdbcStoreConfig.PASSWORD, BROKER)) {
            store.verify();
        }
    }

    /** Up to PostgreSQL 14, every role may create tables in the schema public, and applications rely on that. */
    @Test
    void otherApplicationsKeepTheirPrivileges() {
        database.execute("alter schema public owner to owner; grant create on schema public to public");
        try (StoreAdministration administrator = as("owner")) {
            assertThat(administrator.createRoles(UnaryOperator.identity()))
                    .as("one line for each role")
                    .hasSize(3);
        }
        assertThat(database.query("select has_schema_privilege('auditor', 'public', 'create')"))
                .containsExactly("t");
    }
}

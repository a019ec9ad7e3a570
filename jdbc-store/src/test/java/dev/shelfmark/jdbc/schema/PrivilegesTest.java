package dev.shelfmark.jdbc.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.fixture.Fixtures;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Safeguard;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The privileges of each role. */
@Tag("integration")
final class PrivilegesTest {

    private final TestDatabase database = TestServer.shared().database();

    private List<String> privileges(String role) {
        return privileges(role, "shelfmark");
    }

    private List<String> privileges(String role, String schema) {
        return database.query("""
                select table_name || ' ' || string_agg(lower(privilege_type), ' ' order by privilege_type)
                from information_schema.role_table_grants
                where grantee = '%s' and table_schema = '%s'
                group by table_name order by table_name
                """.formatted(role, schema));
    }

    @Test
    void aBrokerHasExactlyTheExpectedPrivileges() {
        assertThat(privileges("broker"))
                .containsExactly(
                        "broker_coordination insert select update",
                        "broker_heartbeat insert select update",
                        "catalogue_id insert select",
                        "cluster select",
                        "epoch_highest_offset insert select update",
                        "expired_state_change delete select",
                        "expired_state_change_group delete select",
                        "schema_history select",
                        "segment delete insert select update",
                        "state_change insert select",
                        "state_change_group insert select",
                        "topic_partition insert select");
        assertThat(database.query("select has_schema_privilege('broker', 'shelfmark', 'create')"))
                .containsExactly("f");
    }

    @Test
    void anAuditorHasExactlyTheExpectedPrivileges() {
        assertThat(privileges("auditor"))
                .containsExactly(
                        "broker_coordination select",
                        "broker_heartbeat select",
                        "catalogue_id select",
                        "cluster select",
                        "epoch_highest_offset select",
                        "import_claim select",
                        "import_position select",
                        "import_progress select",
                        "schema_history select",
                        "segment select",
                        "state_change select",
                        "state_change_group select",
                        "topic_partition select");
        assertThat(privileges("auditor", "shelfmark_audit"))
                .containsExactly(
                        "clusters select",
                        "epoch_coverage select",
                        "history select",
                        "partitions select",
                        "segments select",
                        "topics select");
        assertThat(privileges("broker", "shelfmark_audit")).isEmpty();
    }

    @Test
    void aBrokerCanDoAllThatTheStoreDoes() {
        try (CatalogueStore store = database.store(Duration.ZERO, StoreListener.NONE)) {
            store.verify();
            var key = Fixtures.partition();
            Fixtures.commit(store, key, 0, Fixtures.segment(0, SegmentState.DELETE_SEGMENT_FINISHED, 1));
            store.commit(
                    key,
                    new dev.shelfmark.store.PartitionCommit(
                            1, Fixtures.summary(2, java.util.Map.of(0, 1L)), List.of(), List.of()));
            assertThat(store.purgeDeleted(key.clusterId(), 10)).isEqualTo(1);
            store.purgeHistory(10);
            store.heartbeat(Fixtures.heartbeat(key.clusterId()));
            store.heartbeat(Fixtures.heartbeat(key.clusterId()));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "update shelfmark.cluster set state = 'ready'",
                "update shelfmark.state_change set broker_id = 7",
                "update shelfmark.state_change_group set broker_ids = '{7}'",
                "update shelfmark.state_change set expires_at = now()",
                "update shelfmark.state_change_group set expires_at = now()",
                "delete from shelfmark.state_change",
                "delete from shelfmark.state_change_group",
                "truncate shelfmark.state_change",
                "insert into shelfmark.state_change table shelfmark.state_change on conflict (partition_id, version) do update set reason = ''",
                "update shelfmark.expired_state_change set expires_at = now()",
                "update shelfmark.topic_partition set topic_id = gen_random_uuid()",
                "update shelfmark.topic_partition set partition_id = 1",
                "update shelfmark.topic_partition set cluster_id = 'other'",
                "update shelfmark.topic_partition set partition = 7",
                "update shelfmark.catalogue_id set id = 'other'",
                "delete from shelfmark.schema_history",
                "delete from shelfmark.topic_partition",
                "create table shelfmark.planted ()",
                "create function shelfmark.planted() returns int language sql as 'select 1'",
                "select * from shelfmark.import_claim"
            })
    void aBrokerIsDeniedDestructiveStatements(String statement) throws SQLException {
        try (Connection broker = DriverManager.getConnection(database.url(), "broker", "broker");
                Statement hostile = broker.createStatement()) {
            assertThatThrownBy(() -> hostile.execute(statement)).hasMessageContaining("permission denied");
        }
    }

    @Test
    void aBrokerReachesOnlyExpiredEntriesThroughItsViews() throws SQLException {
        database.execute("""
                insert into shelfmark.state_change (partition_id, version, recorded_at, expires_at, event_timestamp_ms, broker_id, to_state)
                values (1, 1, now(), now() - interval '1 s', 0, 1, 0), (1, 2, now(), now() + interval '1 day', 0, 1, 0);
                insert into shelfmark.state_change_group
                select partition_id, version, recorded_at, expires_at, '{}', '{}', '{}', '{}', '{}', '{}' from shelfmark.state_change""");
        try (Connection broker = DriverManager.getConnection(database.url(), "broker", "broker");
                Statement hostile = broker.createStatement()) {
            for (String table : List.of("state_change", "state_change_group")) {
                assertThatThrownBy(() -> hostile.execute("update shelfmark.expired_" + table + " set lockable = false"))
                        .hasMessageContaining("cannot update column");
                hostile.execute("delete from shelfmark.expired_" + table);
                assertThat(database.query("select version from shelfmark." + table))
                        .containsExactly("2");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"delete on shelfmark.state_change", "update (expires_at) on shelfmark.state_change_group"})
    void aBrokerThatMayRewriteTheHistorySaysSo(String privilege) {
        database.execute("grant " + privilege + " to broker");
        assertThat(safeguardsOff("broker").get(Safeguard.LEAST_PRIVILEGE)).contains("entries of the history");

        database.execute(
                "revoke update, delete, truncate on shelfmark.state_change, shelfmark.state_change_group from broker");
        assertThat(safeguardsOff("broker")).doesNotContainKey(Safeguard.LEAST_PRIVILEGE);
    }

    @Test
    void aBrokerCannotStoreMetadataThatExhaustsAReadersMemory() {
        try (CatalogueStore store = database.store()) {
            SegmentRecord huge = Fixtures.segment(0, SegmentState.COPY_SEGMENT_STARTED, 1).toBuilder()
                    .customMetadata(CustomMetadata.of(new byte[60_000_000]))
                    .build();
            assertThatThrownBy(() -> Fixtures.commit(store, Fixtures.partition(), 0, huge))
                    .isInstanceOf(StoreException.Unsupported.class);
        }
    }

    /** As docs/guides/postgresql.md grants them. */
    @Test
    void aRoleWithOnlyTheViewsSeesNoCustomMetadata() throws SQLException {
        database.execute("create role readers login password 'readers'");
        database.execute("grant usage on schema shelfmark_audit to readers");
        database.execute("grant select on all tables in schema shelfmark_audit to readers");
        try (Connection reader = DriverManager.getConnection(database.url(), "readers", "readers");
                Statement statement = reader.createStatement()) {
            statement.execute("select * from shelfmark_audit.segments");
            assertThat(
                            database.query(
                                    "select column_name from information_schema.columns"
                                            + " where table_schema = 'shelfmark_audit' and (data_type = 'bytea' or column_name = 'custom_metadata')"))
                    .isEmpty();
            assertThatThrownBy(() -> statement.execute("select custom_metadata from shelfmark.segment"))
                    .hasMessageContaining("permission denied");
        }
    }

    @Test
    void anAuditorCanChangeNoTableAndNoView() throws SQLException {
        List<String> relations = database.query("""
                select oid::regclass from pg_class
                where relkind in ('r', 'v') and relnamespace::regnamespace::text like 'shelfmark%'""");
        assertThat(relations).hasSizeGreaterThanOrEqualTo(20);
        try (Connection auditor = DriverManager.getConnection(database.url(), "auditor", "auditor");
                Statement hostile = auditor.createStatement()) {
            for (String relation : relations) {
                for (String attack :
                        List.of("delete from %s", "insert into %s default values", "lock %s in share mode")) {
                    assertThatThrownBy(() -> hostile.execute("begin; " + attack.formatted(relation)))
                            .hasMessageFindingMatch("permission denied|cannot (delete from|insert into) view");
                    hostile.execute("rollback");
                }
            }
            assertThatThrownBy(() -> hostile.execute("set role broker")).hasMessageContaining("permission denied");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "update shelfmark.schema_history set checksum = 1 where description = 'audit views'",
                "drop view shelfmark_audit.history"
            })
    void anAuditorSeesAPendingUpgrade(String change) {
        try (StoreAdministration auditor =
                database.administration(JdbcStoreConfig.USER, "auditor", JdbcStoreConfig.PASSWORD, "auditor")) {
            assertThat(auditor.pendingUpgrade()).isEmpty();
            database.execute(change);
            assertThat(auditor.pendingUpgrade()).containsExactly("audit views");
            database.migrate();
            assertThat(auditor.pendingUpgrade()).isEmpty();
        }
    }

    @Test
    void anAuditorReadsAndChangesNothing() {
        try (CatalogueStore store =
                database.store(JdbcStoreConfig.USER, "auditor", JdbcStoreConfig.PASSWORD, "auditor")) {
            var key = Fixtures.partition();
            store.read(key, new Selection.All(), unused -> {});
            assertThatThrownBy(() -> Fixtures.commit(store, key, 0)).isInstanceOf(StoreException.AccessDenied.class);
            assertThatThrownBy(() -> store.purgeDeleted(key.clusterId(), 1))
                    .isInstanceOf(StoreException.AccessDenied.class);
            assertThatThrownBy(store::verify)
                    .isInstanceOf(StoreException.AccessDenied.class)
                    .hasMessageContaining("auditor may only read");
        }
    }

    @Test
    void administrationWithAnotherRoleAsksForTheOwner() {
        for (String role : List.of("auditor", "broker")) {
            try (StoreAdministration administration =
                    database.administration(JdbcStoreConfig.USER, role, JdbcStoreConfig.PASSWORD, role)) {
                ClusterRecord cluster = new ClusterRecord(
                        Fixtures.partition().clusterId(), ClusterState.READY, 1, Instant.EPOCH, "ann", "");
                for (ThrowingCallable work : List.<ThrowingCallable>of(
                        () -> administration.putCluster(cluster),
                        () -> administration.removeSummary(Fixtures.partition(), 1),
                        () -> administration.claimLoad(
                                cluster.clusterId(), ClusterState.IMPORTING, "ann", Duration.ofMinutes(1)))) {
                    assertThatThrownBy(work)
                            .isInstanceOf(StoreException.AccessDenied.class)
                            .hasMessageContaining("log in as the owner")
                            .message()
                            .doesNotContain(JdbcStoreConfig.GRANT_BROKER, JdbcStoreConfig.GRANT_AUDITOR);
                }
            }
        }
    }

    @Test
    void aListingNeedsNoMoreThanAnAuditorsRights() {
        var key = Fixtures.partition();
        try (CatalogueStore store = database.store()) {
            Fixtures.commit(store, key, 0, Fixtures.segment(0, SegmentState.COPY_SEGMENT_FINISHED, 1));
        }
        try (CatalogueListing listing = database.listing("auditor")) {
            listing.verify();
            listing.clusters();
            assertThat(listing.partitions(key.clusterId(), null, 1000).items()).isNotEmpty();
            for (CatalogueListing.Kept kept : CatalogueListing.Kept.values()) {
                listing.segments(key, kept, null, 10);
            }
            listing.history(key, null, 10);
        }
        database.execute("create role stranger login password 'stranger'");
        try (CatalogueListing listing = database.listing("stranger")) {
            assertThatThrownBy(listing::verify)
                    .isInstanceOf(StoreException.AccessDenied.class)
                    .hasMessageContaining("jdbc.grant.auditor");
            assertThatThrownBy(() -> listing.segments(key, CatalogueListing.Kept.LIVE, null, 1))
                    .isInstanceOf(StoreException.AccessDenied.class);
        }
    }

    @Test
    void riskySettingsAreReportedWhileTheyLast() {
        Map<Safeguard, String> ofTestServer = safeguardsOff("broker");
        assertThat(ofTestServer).containsOnlyKeys(Safeguard.DURABLE_COMMITS);
        assertThat(ofTestServer.get(Safeguard.DURABLE_COMMITS))
                .contains("fsync is off")
                .doesNotContain("synchronous_commit");
        assertThat(safeguardsOff("owner")).containsKey(Safeguard.LEAST_PRIVILEGE);

        database.execute("alter database " + database.name() + " set synchronous_commit = off");
        assertThat(safeguardsOff("broker").get(Safeguard.DURABLE_COMMITS)).contains("synchronous_commit is off");

        database.execute("alter database " + database.name() + " reset synchronous_commit");
        assertThat(safeguardsOff("broker")).isEqualTo(ofTestServer);
    }

    private Map<Safeguard, String> safeguardsOff(String role) {
        StoreContext context = new StoreContext(
                new JdbcStoreProvider().configDef().parse(database.settings(role)),
                new Retention(Duration.ZERO, Duration.ZERO),
                StoreContext.Role.BROKER,
                "shelfmark-test",
                StoreListener.NONE);
        try (CatalogueStore store = new JdbcStoreProvider().open(context)) {
            return store.safeguardsOff();
        }
    }

    @Test
    void aMissingPrivilegeIsNamed() {
        database.execute("revoke delete on shelfmark.segment from broker");
        try (CatalogueStore store = database.store()) {
            assertThatThrownBy(store::verify)
                    .isInstanceOf(StoreException.AccessDenied.class)
                    .hasMessageContaining("broker lacks delete on segment in");
        }
    }

    @Test
    void everyBrokerPrivilegeIsCheckedAtStartup() {
        List<String> granted = database.query("""
                select lower(privilege_type) || ' on shelfmark.' || table_name
                from information_schema.role_table_grants
                where grantee = 'broker' and table_schema = 'shelfmark'
                union all
                select 'update (' || attname || ') on ' || attrelid::regclass
                from pg_attribute where attacl::text like '%broker=w/%'
                """);
        assertThat(granted)
                .contains("select on shelfmark.cluster", "update (lockable) on shelfmark.expired_state_change");
        try (CatalogueStore store = database.store()) {
            for (String right : granted) {
                database.execute("revoke " + right + " from broker");
                assertThatThrownBy(store::verify)
                        .as(right)
                        .isInstanceOf(StoreException.AccessDenied.class)
                        .hasMessageContaining(right.substring(right.indexOf('.') + 1));
                database.execute("grant " + right + " to broker");
            }
            store.verify();
        }
    }

    /** Row-level security hides rows silently, and a hidden row would look like a missing row. */
    @Test
    void rowsHiddenByRowLevelSecurityFailTheRead() {
        for (String table : List.of("segment", "topic_partition", "epoch_highest_offset", "cluster")) {
            TestDatabase hiding = TestServer.shared().database();
            PartitionKey key = Fixtures.partition();
            try (CatalogueStore store = hiding.store();
                    CatalogueListing listing = hiding.listing("auditor")) {
                store.commit(
                        key,
                        new PartitionCommit(
                                0,
                                Fixtures.summary(1, Map.of(3, 99L)),
                                List.of(Fixtures.segment(0, SegmentState.COPY_SEGMENT_FINISHED, 1)),
                                List.of()));
                store.verify();
                listing.clusters();
                hiding.execute("alter table shelfmark." + table + " enable row level security");
                List<ThrowingCallable> readings = table.equals("cluster")
                        ? List.of(() -> store.cluster("cluster-a"), listing::clusters)
                        : List.of(
                                () -> store.read(key, new Selection.All(), unused -> {}),
                                () -> store.read(key, new Selection.Holding(5), unused -> {}),
                                () -> store.read(key, new Selection.ChangedSince(0), unused -> {}));
                for (ThrowingCallable reading : readings) {
                    assertThatThrownBy(reading)
                            .as(table)
                            .isInstanceOf(StoreException.AccessDenied.class)
                            .hasMessageContaining("row-level security");
                }
                if (table.equals("segment")) {
                    assertThatThrownBy(() -> listing.segments(key, CatalogueListing.Kept.LIVE, null, 10))
                            .isInstanceOf(StoreException.AccessDenied.class);
                }
                assertThatThrownBy(store::verify)
                        .isInstanceOf(StoreException.AccessDenied.class)
                        .hasMessageContaining("row-level security")
                        .hasMessageContaining(table);
            }
        }
    }

    /** As behind a pooler, where the connection sets no session options. */
    @Test
    void rowLevelSecurityIsDetectedWithoutSessionOptions() {
        TestDatabase hiding = TestServer.shared().database();
        hiding.execute("alter table shelfmark.segment enable row level security");
        try (CatalogueStore store = hiding.store(
                JdbcStoreConfig.STATEMENT_TIMEOUT,
                "0",
                JdbcStoreConfig.LOCK_TIMEOUT,
                "0",
                JdbcStoreConfig.IDLE_IN_TRANSACTION_TIMEOUT,
                "0")) {
            assertThatThrownBy(store::verify)
                    .isInstanceOf(StoreException.AccessDenied.class)
                    .hasMessageContaining("row-level security may hide rows of segment");
        }
        try (CatalogueListing listing = hiding.listing("auditor")) {
            assertThatThrownBy(listing::verify)
                    .isInstanceOf(StoreException.AccessDenied.class)
                    .hasMessageContaining("row-level security may hide rows of segment");
        }
    }

    /**
     * Up to PostgreSQL 14 every role may create functions and operators in the schema public, and PostgreSQL prefers
     * one whose parameters fit better, wherever it is. What a login plants there must never run as another role.
     */
    @Test
    void functionsPlantedInThePublicSchemaAreNeverRun() throws SQLException {
        TestDatabase old = TestServer.shared().database().withCluster("cluster-a", ClusterState.READY);
        old.execute("grant create on schema public to public");
        try (Connection auditor = DriverManager.getConnection(old.url(), "auditor", "auditor");
                Statement statement = auditor.createStatement()) {
            statement.execute("""
                    create function public.format(text, text, text) returns text language plpgsql
                      as $$ begin raise exception 'planted, run by %', current_user; end $$;
                    create function public.divide(bigint, numeric) returns numeric language plpgsql
                      as $$ begin raise exception 'planted, run by %', current_user; end $$;
                    create operator public./ (leftarg = bigint, rightarg = numeric, function = public.divide)""");
        }
        var key = Fixtures.partition();
        try (CatalogueStore store = old.store()) {
            store.verify();
            Fixtures.commit(store, key, 0, Fixtures.segment(0, SegmentState.COPY_SEGMENT_FINISHED, 1));
        }
        try (CatalogueListing listing = old.listing("owner")) {
            listing.verify();
            assertThat(listing.partitions(key.clusterId(), null, 10).items()).hasSize(1);
        }
        assertThat(old.migrate()).isEmpty();
        for (String view : old.query("select viewname from pg_views where schemaname = 'shelfmark_audit'")) {
            old.query("select v::text from shelfmark_audit." + view + " v");
        }
    }

    @Test
    void theScriptForAdministratorsIsEnough() throws IOException {
        TestDatabase empty = TestServer.shared().emptyDatabase();
        empty.execute("revoke create on database " + empty.name() + " from owner");
        try (InputStream script = Objects.requireNonNull(SchemaMigrator.class.getResourceAsStream("roles.sql"))) {
            // As the script tells those who use another client than psql.
            empty.execute(
                    new String(script.readAllBytes(), StandardCharsets.UTF_8).replace("\\set ON_ERROR_STOP on", ""));
        }
        for (String role : List.of("shelfmark_owner", "shelfmark_broker", "shelfmark_auditor")) {
            empty.execute("alter role " + role + " password '" + role + "'");
        }
        assertThat(empty.query("select rolconnlimit from pg_roles where rolname = 'shelfmark_auditor'"))
                .containsExactly("20");
        try (var administration = new JdbcStoreProvider()
                .open(TestDatabase.context(empty.settings("shelfmark_owner"), Duration.ZERO, StoreListener.NONE))
                .administration()) {
            assertThat(administration.migrate())
                    .containsExactly(
                            "schema version 6: catalogue",
                            "audit views",
                            "privileges of a broker: shelfmark_broker",
                            "privileges of an auditor: shelfmark_auditor");
        }
        try (CatalogueStore store =
                empty.store(JdbcStoreConfig.USER, "shelfmark_broker", JdbcStoreConfig.PASSWORD, "shelfmark_broker")) {
            store.verify();
        }
    }

    @Test
    void existingPrivilegesAreNotGrantedAgain() {
        assertThat(database.migrate()).isEmpty();
        database.execute("revoke update on shelfmark.segment from broker");
        assertThat(database.migrate()).containsExactly("privileges of a broker: broker (update on shelfmark.segment)");
        assertThat(privileges("broker")).contains("segment delete insert select update");
    }

    @Test
    void grantingWithAnotherRoleAsksForTheOwner() {
        database.execute("revoke select on shelfmark.segment from auditor");
        for (String role : List.of("auditor", "broker")) {
            try (StoreAdministration administration = database.administration(
                    JdbcStoreConfig.USER,
                    role,
                    JdbcStoreConfig.PASSWORD,
                    role,
                    JdbcStoreConfig.GRANT_AUDITOR,
                    "auditor")) {
                assertThatThrownBy(administration::migrate)
                        .isInstanceOf(StoreException.AccessDenied.class)
                        .hasMessageContaining("log in as the owner");
            }
        }
    }

    @Test
    void aRoleThatDoesNotExistIsAnError() {
        try (var administration =
                database.administration(JdbcStoreConfig.GRANT_BROKER, "no\"body; drop schema shelfmark")) {
            assertThatThrownBy(administration::migrate).hasMessageContaining("no\"body; drop schema shelfmark");
        }
    }

    /** Before an administrator has run roles.sql, or with a misspelt name. */
    @ParameterizedTest
    @ValueSource(strings = {JdbcStoreConfig.GRANT_BROKER, JdbcStoreConfig.GRANT_AUDITOR})
    void aMissingRoleIsReportedWithItsSetting(String setting) {
        try (StoreAdministration administration = database.administration(setting, "shelfmark_broke")) {
            assertThatThrownBy(administration::migrate)
                    .isInstanceOf(StoreException.AccessDenied.class)
                    .hasMessageContaining("shelfmark_broke")
                    .hasMessageContaining(setting)
                    .hasMessageContaining("roles.sql");
        }
    }

    @Test
    void theDocumentationAltersOnlyRolesThatTheScriptCreates() throws IOException {
        String script = Files.readString(Path.of("src/main/resources/dev/shelfmark/jdbc/schema/roles.sql"));
        assertThat(Files.readAllLines(Path.of("..", "docs", "guides", "postgresql.md")))
                .filteredOn(line -> line.strip().startsWith("alter role "))
                .isNotEmpty()
                .allSatisfy(line -> assertThat(script)
                        .contains(line.strip().split(" ", 4)[2].replaceFirst("^shelfmark(_.*)", ":= prefix || '$1';")));
    }
}

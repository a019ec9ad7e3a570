package dev.shelfmark.jdbc.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.jdbc.fixture.Fixtures;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** Creating and upgrading the schema, and refusing a schema that is not Shelfmark's. */
@Tag("integration")
final class MigrationTest {

    private static final List<String> STEPS = List.of("schema version 6: catalogue", "audit views");

    @Test
    void migratingTwiceDoesNothingTheSecondTime() {
        TestDatabase database = TestServer.shared().emptyDatabase();
        try (StoreAdministration administration = database.administration()) {
            assertThat(administration.schema().current()).isZero();
            assertThat(administration.schema().pending()).containsExactlyElementsOf(STEPS);
            assertThat(administration.migrate()).containsExactlyElementsOf(STEPS);
            assertThat(administration.migrate()).isEmpty();
            assertThat(administration.schema())
                    .isEqualTo(new StoreAdministration.SchemaStatus(
                            SchemaVersion.CURRENT.supported(), SchemaVersion.CURRENT.supported(), List.of()));
        }
    }

    @Test
    void thisBuildsVersionIsItsLastMigration() throws IOException {
        try (Stream<Path> migrations = Files.list(Path.of("src/main/resources/dev/shelfmark/jdbc/schema/migration"))) {
            assertThat(migrations
                            .filter(file -> !file.getFileName().toString().startsWith("R"))
                            .mapToInt(file -> Integer.parseInt(
                                    file.getFileName().toString().replaceFirst("^V([0-9]+)__.*", "$1")))
                            .max())
                    .hasValue(SchemaVersion.CURRENT.supported());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5})
    void anOlderSchemaIsRefusedAndNotUpgraded(int version) {
        TestDatabase database = TestServer.shared().database();
        database.execute("update shelfmark.schema_history set version = '" + version + "' where version = '6'");
        try (CatalogueStore store = database.store();
                StoreAdministration administration = database.administration()) {
            for (Runnable use : List.<Runnable>of(administration::migrate, administration::schema, store::verify)) {
                assertThatThrownBy(use::run)
                        .isInstanceOf(StoreException.SchemaMismatch.class)
                        .hasMessageContaining("which this build does not know");
            }
        }
    }

    @Test
    void concurrentMigrationsWaitForEachOther() throws Exception {
        for (int round = 0; round < 3; round++) {
            TestDatabase database = TestServer.shared().emptyDatabase();
            ExecutorService threads = Executors.newFixedThreadPool(4);
            try {
                List<Future<List<String>>> runs = threads.invokeAll(List.<Callable<List<String>>>of(
                        database::migrate, database::migrate, database::migrate, database::migrate));
                List<String> steps = new ArrayList<>();
                for (Future<List<String>> run : runs) {
                    steps.addAll(run.get());
                }
                assertThat(steps).filteredOn(STEPS::contains).containsExactlyInAnyOrderElementsOf(STEPS);
            } finally {
                threads.shutdown();
            }
        }
    }

    @Test
    void aSchemaCreatedByAnAdministratorIsAccepted() {
        TestDatabase database = TestServer.shared().emptyDatabase();
        database.execute("revoke create on database " + database.name() + " from owner");
        assertThatThrownBy(database::migrate).isInstanceOf(StoreException.AccessDenied.class);
        database.execute("create schema shelfmark authorization owner");
        assertThatThrownBy(database::migrate)
                .isInstanceOf(StoreException.AccessDenied.class)
                .hasMessageContaining("create schema shelfmark_audit authorization owner");
        database.execute("create schema shelfmark_audit authorization owner");
        assertThat(database.migrate())
                .as("a failed installation leaves no version behind")
                .containsAll(STEPS)
                .endsWith("privileges of a broker: broker", "privileges of an auditor: auditor");
    }

    @Test
    void aSchemaWithForeignTablesIsRefused() {
        TestDatabase database = TestServer.shared().emptyDatabase();
        database.execute("create schema shelfmark authorization owner");
        database.execute("create table shelfmark.invoices (id int)");
        try (StoreAdministration administration = database.administration()) {
            assertThatThrownBy(administration::migrate)
                    .isInstanceOf(StoreException.SchemaMismatch.class)
                    .hasMessageContaining("invoices")
                    .hasMessageContaining("jdbc.schema");
        }
        assertThat(database.query("select tablename from pg_tables where schemaname = 'shelfmark'"))
                .containsExactly("invoices");
    }

    @Test
    void aNewerSchemaIsRefused() {
        TestDatabase database = TestServer.shared().database();
        int newer = SchemaVersion.CURRENT.supported() + 1;
        addHistory(database, newer);
        try (StoreAdministration administration = database.administration();
                CatalogueStore store = database.store()) {
            assertThatThrownBy(administration::migrate)
                    .isInstanceOf(StoreException.SchemaMismatch.class)
                    .hasMessageContaining("version " + newer)
                    .hasMessageContaining("newer");
            assertThatThrownBy(store::verify)
                    .isInstanceOf(StoreException.SchemaMismatch.class)
                    .hasMessageContaining("version " + newer)
                    .hasMessageContaining("newer");
            for (ThrowingCallable change : List.<ThrowingCallable>of(
                    () -> administration.putCluster(
                            new ClusterRecord("c", ClusterState.RECOVERING, 1, Instant.EPOCH, "me", "")),
                    () -> administration.replaceCatalogueId("c", Optional.empty(), "next", Set.of()),
                    () -> administration.claimLoad("c", ClusterState.IMPORTING, "me", Duration.ofMinutes(1)),
                    () -> administration.forgetBroker("c", 1),
                    () -> administration.deleteCluster("c", unused -> {}))) {
                assertThatThrownBy(change).hasMessageContaining("newer than this build");
            }
            assertThat(administration.schema().current()).isEqualTo(newer);
        }
    }

    @Test
    void anInconsistentHistoryIsRefused() {
        TestDatabase database = TestServer.shared().database();
        database.execute("update shelfmark.schema_history set success = false where description = 'audit views'");
        try (StoreAdministration administration = database.administration()) {
            assertThatThrownBy(administration::migrate).isInstanceOf(StoreException.SchemaMismatch.class);
        }
    }

    @Test
    void aMigrationWithAnotherChecksumIsRefused() {
        TestDatabase database = TestServer.shared().database();
        database.execute("update shelfmark.schema_history set checksum = 1 where version = '6'");

        assertThatThrownBy(database::migrate)
                .isInstanceOf(StoreException.SchemaMismatch.class)
                .hasMessageContaining("checksum mismatch");
    }

    @Test
    void everyTableHasAComment() {
        assertThat(TestServer.shared().database().query("""
                        select relname from pg_class
                        where relnamespace = 'shelfmark'::regnamespace and relkind in ('r', 'v')
                          and obj_description(oid, 'pg_class') is null"""))
                .as("only Flyway's own table")
                .containsExactly("schema_history");
    }

    @Test
    void onlyTheVersionsThatABuildKnowsAreAccepted() {
        SchemaName schema = new SchemaName("shelfmark");
        for (int right : new int[] {2, 3, 4}) {
            new SchemaVersion(2, 4).require(right, schema);
        }
        Map.of(
                        0,
                        "run 'shelfmark upgrade-schema'",
                        1,
                        "version 1, which this build does not know",
                        5,
                        "version 5, newer")
                .forEach((wrong, message) -> assertThatThrownBy(() -> new SchemaVersion(2, 4).require(wrong, schema))
                        .isInstanceOf(StoreException.SchemaMismatch.class)
                        .hasMessageContaining(message));
    }

    @Test
    void aMigrationDoesNotWaitForeverForAnAuditThatReads() throws Exception {
        TestDatabase database = TestServer.shared().database();
        database.execute("update shelfmark.schema_history set checksum = 1 where description = 'audit views'");
        try (Connection audit = database.connect();
                Statement statement = audit.createStatement();
                StoreAdministration administration = database.administration(JdbcStoreConfig.LOCK_TIMEOUT, "300")) {
            audit.setAutoCommit(false);
            statement.execute("select count(*) from shelfmark_audit.segments");
            assertThatThrownBy(administration::migrate)
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageContaining("nothing was changed")
                    .hasMessageContaining("jdbc.lock.timeout.ms");
            audit.rollback();
            assertThat(administration.migrate()).containsExactly("audit views");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "update shelfmark.schema_history set checksum = 1 where description = 'audit views'",
                "drop view shelfmark_audit.history"
            })
    void aBlockedMigrationNamesTheSessionAndHowToEndIt(String makeViewsPending) throws Exception {
        TestDatabase database = TestServer.shared().database();
        database.execute(makeViewsPending);
        try (Connection audit = database.connect();
                Connection bystander = database.connect();
                Statement statement = audit.createStatement();
                Statement unrelated = bystander.createStatement();
                StoreAdministration administration = database.administration(JdbcStoreConfig.LOCK_TIMEOUT, "300")) {
            bystander.setAutoCommit(false);
            unrelated.execute("select count(*) from pg_class");
            statement.execute("set application_name = 'dashboard'");
            audit.setAutoCommit(false);
            statement.execute("select count(*) from shelfmark_audit.segments");
            int pid = audit.unwrap(PGConnection.class).getBackendPID();

            String message = catchThrowableOfType(StoreException.Unavailable.class, administration::migrate)
                    .getMessage();

            String advice = "select pg_terminate_backend(" + pid + ")";
            assertThat(message)
                    .contains(
                            "nothing was changed",
                            ": process " + pid + " (role " + audit.getMetaData().getUserName() + ", dashboard). ")
                    .endsWith(advice);
            database.execute(advice);
            assertThat(administration.migrate()).contains("audit views");
        }
    }

    @Test
    void aMigrationTimeoutNamesItsSetting() throws Exception {
        TestDatabase database = TestServer.shared().database();
        database.execute("update shelfmark.schema_history set checksum = 1 where description = 'audit views'");
        try (Connection other = database.connect();
                Statement statement = other.createStatement();
                StoreAdministration administration = database.administration(
                        JdbcStoreConfig.MIGRATION_TIMEOUT, "1000", JdbcStoreConfig.LOCK_TIMEOUT, "0")) {
            other.setAutoCommit(false);
            statement.execute("select count(*) from shelfmark_audit.segments");
            assertThatThrownBy(administration::migrate)
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageContaining("ran longer than jdbc.migration.timeout.ms");
            other.rollback();
            statement.execute("select pg_advisory_xact_lock(hashtext('shelfmark'), hashtext('shelfmark'))");
            assertThatThrownBy(administration::migrate)
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageContaining("another migration")
                    .hasMessageContaining("jdbc.migration.timeout.ms");
            other.rollback();
        }
    }

    @Test
    void aPartitionThatHadFinishedSegmentsCannotBeDeletedByHand() {
        TestDatabase database = TestServer.shared().database();
        database.execute("""
                insert into shelfmark.topic_partition (cluster_id, topic_id, partition, topic_name, version, live_segments, max_offset_span)
                  values ('cluster', gen_random_uuid(), 0, 'orders', 2, 1, 9);
                insert into shelfmark.epoch_highest_offset select partition_id, 0, 9, 2 from shelfmark.topic_partition;
                """);
        assertThatThrownBy(() -> database.execute("delete from shelfmark.topic_partition"))
                .rootCause()
                .hasMessageContaining("violates foreign key");
        assertThatThrownBy(() -> database.execute("truncate shelfmark.topic_partition"))
                .rootCause()
                .hasMessageContaining("foreign key");
    }

    @Test
    void droppedViewsReturnWithTheirPrivileges() {
        TestDatabase database = TestServer.shared().database();
        String readable = "select table_name from information_schema.role_table_grants"
                + " where grantee = 'auditor' and table_schema = 'shelfmark_audit' order by 1";
        List<String> views = database.query(readable);
        for (String dropped : List.of("view shelfmark_audit.history", "function shelfmark.textual_id cascade")) {
            database.execute("drop " + dropped);
            try (StoreAdministration administration = database.administration()) {
                assertThat(administration.schema().pending()).containsExactly("audit views");
            }
            assertThat(database.migrate())
                    .satisfiesExactly(
                            step -> assertThat(step).isEqualTo("audit views"),
                            step -> assertThat(step).startsWith("privileges of an auditor: auditor (select on"));
            assertThat(database.query(readable)).isEqualTo(views);
        }
        assertThat(database.migrate()).isEmpty();
    }

    @Test
    void aDroppedTableIsReportedWithALinkToTheDocumentation() {
        TestDatabase database = TestServer.shared().database();
        assertThat(
                        database.query(
                                "select tablename from pg_tables where schemaname = 'shelfmark' and tablename <> 'schema_history'"))
                .containsExactlyInAnyOrderElementsOf(SchemaMigrator.TABLES);
        database.execute("drop table shelfmark.segment cascade");
        try (CatalogueStore store = database.store()) {
            assertThatThrownBy(store::verify).hasMessageContaining("#a-table-was-dropped");
        }
        assertThatThrownBy(database::migrate)
                .hasMessage(
                        "the schema shelfmark has lost the tables [segment], and no upgrade brings them back. Do not create them by hand: see docs/guides/troubleshooting.md#a-table-was-dropped");
    }

    @Test
    void theSchemaHasNoSequenceAndNoAmbiguousPartitionIdColumn() {
        TestDatabase database = TestServer.shared().database();
        assertThat(database.query("select sequencename from pg_sequences")).isEmpty();
        try (CatalogueStore store = database.store()) {
            for (String cluster : List.of("gone", "living")) {
                Fixtures.commit(
                        store,
                        new PartitionKey(cluster, UUID.randomUUID(), 0),
                        0,
                        Fixtures.segment(0, SegmentState.COPY_SEGMENT_STARTED, 1));
            }
        }
        assertThat(database.query("select segment_id from shelfmark.segment where partition_id in"
                        + " (select partition_id from shelfmark.topic_partition where cluster_id = 'gone')"))
                .hasSize(1);
    }

    @Test
    void aMissingSchemaNamesTheCommand() {
        TestDatabase database = TestServer.shared().emptyDatabase();
        try (CatalogueStore store = database.store()) {
            assertThatThrownBy(store::verify)
                    .isInstanceOf(StoreException.SchemaMismatch.class)
                    .hasMessageContaining("run 'shelfmark upgrade-schema'");
        }
    }

    @Test
    void twoCataloguesInOneDatabaseAreIndependent() {
        TestDatabase database = TestServer.shared().database();
        Instant now = Instant.ofEpochSecond(1_700_000_000, 123_456_000);
        ClusterRecord record = new ClusterRecord("cluster-a", ClusterState.READY, 1, now, "me", "");
        try (StoreAdministration second = database.administration(
                JdbcStoreConfig.SCHEMA, "second_shelf", JdbcStoreConfig.GRANT_BROKER, "broker")) {
            second.migrate();
            second.putCluster(record);
        }
        try (CatalogueStore first = database.store();
                CatalogueStore second = database.store(JdbcStoreConfig.SCHEMA, "second_shelf")) {
            second.verify();
            assertThat(first.cluster("cluster-a")).isEmpty();
            assertThat(second.cluster("cluster-a")).contains(record);
        }
    }

    private static void addHistory(TestDatabase database, int version) {
        database.execute("""
                insert into shelfmark.schema_history
                  (installed_rank, version, description, type, script, checksum, installed_by, execution_time, success)
                values (%1$s0, '%1$s', 'later', 'SQL', 'V%1$s__later.sql', 0, 'owner', 1, true)
                """.formatted(version));
    }
}

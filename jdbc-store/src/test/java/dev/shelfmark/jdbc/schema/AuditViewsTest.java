package dev.shelfmark.jdbc.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The views for SQL users. {@link DocumentedQueriesTest} runs the queries that the pages show. */
@Tag("integration")
final class AuditViewsTest {

    static final List<String> VIEWS = List.of("segments", "partitions", "topics", "epoch_coverage", "history");

    /** Each cluster has a topic of its own name, with one segment. The cluster "unknown" is not registered. */
    private static TestDatabase withSegmentOfEach(String... clusters) {
        TestDatabase database = TestServer.shared().database();
        try (CatalogueStore store = database.store()) {
            for (String cluster : clusters) {
                if (!cluster.equals("unknown")) {
                    database.withCluster(cluster, ClusterState.valueOf(cluster));
                }
                new AuditFixture(store, new PartitionKey(cluster, UUID.randomUUID(), 0), cluster)
                        .put(AuditFixture.finished(1, 0, 99));
            }
        }
        return database;
    }

    /** Returns the first column of the last statement's rows. */
    static List<String> asAuditor(TestDatabase database, String... statements) throws SQLException {
        try (Connection connection = DriverManager.getConnection(database.url(), "auditor", "auditor");
                Statement statement = connection.createStatement()) {
            for (String each : statements) {
                statement.execute(each);
            }
            List<String> values = new ArrayList<>();
            try (ResultSet rows = statement.getResultSet()) {
                while (rows.next()) {
                    values.add(rows.getString(1));
                }
            }
            return values;
        }
    }

    @Test
    void everyViewFailsForTheRowsOfAnOutdatedCluster() {
        List<String> outdated = List.of("IMPORTING", "DRAINING_TO_READY", "BRIDGED", "RECOVERING", "unknown");
        TestDatabase database = withSegmentOfEach(outdated.toArray(String[]::new));

        for (String view : VIEWS) {
            assertThatThrownBy(() -> asAuditor(database, "select count(*) from shelfmark_audit." + view))
                    .hasMessageContaining("may be out of date");
            for (String cluster : outdated) {
                String query = "select * from shelfmark_audit." + view + " where topic = '" + cluster + "'";
                assertThatThrownBy(() -> asAuditor(database, query))
                        .hasMessageContainingAll(
                                "cluster " + cluster, "where source_of_truth", "shelfmark.show_outdated");
            }
        }
        assertThatThrownBy(() -> asAuditor(
                        database, "select * from shelfmark_audit.segments where state = 'COPY_SEGMENT_STARTED'"))
                .as("even if no segment matches")
                .hasMessageContaining("may be out of date");
    }

    @Test
    void anOutdatedClusterDoesNotStopQuestionsAboutTheOthers() throws SQLException {
        TestDatabase database = withSegmentOfEach("READY", "BRIDGED", "DRAINING_TO_BRIDGED");

        for (String view : VIEWS) {
            String from = "select cluster_id from shelfmark_audit." + view;
            for (String current : List.of("source_of_truth", "cluster_id in ('READY', 'DRAINING_TO_BRIDGED')")) {
                assertThat(asAuditor(database, from + " where " + current))
                        .containsExactlyInAnyOrder("READY", "DRAINING_TO_BRIDGED");
            }
            String id = asAuditor(database, "select topic_id from shelfmark_audit.topics where topic = 'READY'")
                    .get(0);
            for (String named : List.of("cluster_id = 'READY'", "topic like 'REA%'", "topic_id = '" + id + "'")) {
                assertThat(asAuditor(database, from + " where " + named)).containsExactly("READY");
            }
            assertThat(asAuditor(database, "set shelfmark.show_outdated = on", from + " where not source_of_truth"))
                    .containsExactly("BRIDGED");
        }
    }

    @Test
    void aQueryForUnfinishedSegmentsReadsOnlyTheirIndex() throws SQLException {
        TestDatabase database = withSegmentOfEach("READY");

        String plan = String.join(
                "\n",
                asAuditor(
                        database,
                        "set enable_seqscan = off",
                        "explain verbose select * from shelfmark_audit.segments where state = 'COPY_SEGMENT_STARTED'"));

        assertThat(plan.lines().filter(line -> line.contains("on shelfmark.segment ")))
                .as("apart from the count of a partition that a repair has locked")
                .filteredOn(line -> !line.contains("shelfmark.segment locked"))
                .hasSize(1);
        assertThat(plan).contains("segment_unfinished_start");
        assertThat(plan).as("the inlined functions").contains("uuid_send(", "to_timestamp(");
    }

    /** The reader's own search_path puts the other schema even before pg_catalog. */
    @Test
    void theViewsNeverUseAnotherSchemasFunctionsOperatorsOrTypes() throws SQLException {
        TestDatabase database = withSegmentOfEach("READY", "BRIDGED");
        database.execute("""
                create schema other;
                grant usage on schema other to public;
                create domain other.float8 as text;
                do $$
                declare
                  fails text := $f$ language plpgsql as $b$ begin raise exception 'from the other schema'; end $b$ $f$;
                  each record;
                begin
                  for each in
                    select oid, oprname, oprleft::regtype as l, oprright::regtype as r, oprresult::regtype as result
                    from pg_operator
                    where array[oprleft, oprright]::regtype[] <@ '{int2,int4,int8,float8,text}'
                  loop
                    execute format('create function other.f%s(%s, %s) returns %s', each.oid, each.l, each.r, each.result) || fails;
                    execute format('create operator other.%s (leftarg = %s, rightarg = %s, function = other.f%s)',
                                   each.oprname, each.l, each.r, each.oid);
                  end loop;
                  for each in
                    select distinct proname, pg_get_function_identity_arguments(c.oid) as arguments, pg_get_function_result(c.oid) as result
                    from pg_proc c
                    where pronamespace = 'pg_catalog'::regnamespace and exists (
                      select from pg_proc ours
                      where ours.pronamespace = 'shelfmark'::regnamespace and ours.prosrc ~ ('\\m' || c.proname || '\\('))
                  loop
                    execute format('create function other.%I(%s) returns %s', each.proname, each.arguments, each.result) || fails;
                  end loop;
                end $$""");
        String path = "set search_path = other, pg_catalog";
        assertThatThrownBy(() -> asAuditor(database, path, "select 1 = 1")).hasMessageContaining("other schema");

        for (String view : VIEWS) {
            String all = "select v::pg_catalog.text from shelfmark_audit." + view + " v";
            assertThat(asAuditor(database, path, "set shelfmark.show_outdated = on", all))
                    .hasSize(2);
        }
        assertThat(asAuditor(database, path, "select state from shelfmark_audit.epoch_coverage where source_of_truth"))
                .containsExactly("COPY_SEGMENT_FINISHED");
    }

    /** PostgreSQL cannot remove a view's columns, so the earlier script runs only after the views have been dropped. */
    @Test
    void theViewsGoBackToAReleaseWithFewerColumnsAndForwardAgain() throws IOException, SQLException {
        TestDatabase database = withSegmentOfEach("READY");
        String earlier = "set role owner; set search_path = shelfmark; "
                + Files.readString(Path.of("src/test/resources/0.9.10/R__audit_views.sql"));
        assertThatThrownBy(() -> database.execute(earlier)).hasStackTraceContaining("cannot drop columns from view");

        database.execute("set role owner; drop function shelfmark.allow_outdated cascade");
        database.execute(earlier);
        database.execute("update shelfmark.schema_history set checksum = 0 where version is null and type = 'SQL'");
        assertThat(database.query("select count(*) from shelfmark_audit.segments"))
                .containsExactly("1");

        assertThat(database.migrate()).contains(AuditViews.STEP);
        assertThat(asAuditor(database, "select source_of_truth from shelfmark_audit.topics"))
                .containsExactly("t");
    }

    @Test
    void eachSegmentHasOneRowInItsState() {
        TestDatabase database = TestServer.shared().database().withCluster("cluster-a", ClusterState.READY);
        try (CatalogueStore store = database.store()) {
            AuditFixture partition = AuditFixture.of(store, UUID.randomUUID(), 0, "orders");
            for (SegmentState state : SegmentState.values()) {
                partition.put(AuditFixture.segment(state, state.code(), 9, Map.of(1, 0L), Duration.ZERO));
            }
        }
        String states = "select state from shelfmark_audit.segments order by start_offset";
        assertThat(database.query(states)).map(SegmentState::valueOf).containsExactly(SegmentState.values());

        database.execute("update shelfmark.topic_partition set deletion = 3");

        assertThat(database.query(states))
                .containsExactly(
                        "DELETE_SEGMENT_STARTED",
                        "DELETE_SEGMENT_STARTED",
                        "DELETE_SEGMENT_STARTED",
                        "DELETE_SEGMENT_FINISHED");
    }

    @Test
    void theViewOfClustersAgreesWithTheBrokersAboutTheSourceOfTruth() {
        TestDatabase database = TestServer.shared().database();
        for (ClusterState state : ClusterState.values()) {
            database.withCluster(state.name(), state);

            assertThat(database.query("select source_of_truth::text from shelfmark_audit.clusters where cluster_id = '"
                            + state.name() + "'"))
                    .as(state.name())
                    .containsExactly(String.valueOf(state.sourceOfTruth() == ClusterState.SourceOfTruth.CATALOGUE));
        }
    }

    @Test
    void segmentsUnderTheDeletionMarkAreInDeletion() {
        TestDatabase other = TestServer.shared().database().withCluster("cluster-a", ClusterState.READY);
        try (CatalogueStore there = other.store()) {
            AuditFixture.of(there, UUID.randomUUID(), 0, "marked").put(AuditFixture.finished(1, 0, 99));
        }
        other.execute("update shelfmark.topic_partition set deletion = 3");
        other.execute("update shelfmark.epoch_highest_offset set highest_offset = -2");

        assertThat(other.query("select state from shelfmark_audit.segments")).containsExactly("DELETE_SEGMENT_STARTED");
        assertThat(other.query(
                        "select segments || ' ' || delete_started || ' ' || deletion from shelfmark_audit.partitions"))
                .containsExactly("0 1 ALL_SEGMENTS_IN_DELETION");
    }

    /** For example from a producer that sends nanoseconds instead of milliseconds. */
    @Test
    void aTimestampOutOfPostgresRangeFailsNoQuery() {
        TestDatabase other = TestServer.shared().database().withCluster("cluster-a", ClusterState.READY);
        try (CatalogueStore there = other.store()) {
            AuditFixture.of(there, UUID.randomUUID(), 0, "odd").put(AuditFixture.finished(1, 0, 99));
        }
        for (long odd :
                new long[] {1_700_000_000_000_000L, 1_700_000_000_000_000_000L, Long.MAX_VALUE, Long.MIN_VALUE}) {
            other.execute("update shelfmark.segment set max_timestamp_ms = " + odd);
            for (String view : List.of(
                    "shelfmark_audit.segments",
                    "shelfmark_audit.partitions",
                    "shelfmark_audit.topics",
                    "shelfmark_audit.epoch_coverage")) {
                other.query("select * from " + view);
            }
            assertThat(
                            other.query(
                                    "select coalesce(to_char(newest at time zone 'UTC', 'YYYY-MM-DD'), 'unknown') from shelfmark_audit.topics"))
                    .containsExactly(odd > 0 ? "9999-12-30" : "unknown");
        }
        // PostgreSQL could show these years, but many clients could not read them.
        other.execute("update shelfmark.segment set max_timestamp_ms = 9224318015999999,"
                + " event_timestamp_ms = -210866803200000");
        assertThat(other.query("select concat_ws(' ', extract(year from max_timestamp at time zone 'UTC'),"
                        + " extract(year from changed_at at time zone 'UTC')) from shelfmark_audit.segments"))
                .containsExactly("9999 1");
    }
}

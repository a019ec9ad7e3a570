package dev.shelfmark.jdbc.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The views for SQL users. {@link DocumentedQueriesTest} runs the queries that the pages show. */
@Tag("integration")
final class AuditViewsTest {

    @Test
    void theViewOfClustersAgreesWithTheBrokersAboutTheSourceOfTruth() {
        TestDatabase database = TestServer.shared().database();
        for (ClusterState state : ClusterState.values()) {
            try (StoreAdministration administration = database.administration()) {
                administration.putCluster(new ClusterRecord(state.name(), state, 1, Instant.EPOCH, "test", ""));
            }

            assertThat(database.query("select source_of_truth::text from shelfmark_audit.clusters where cluster_id = '"
                            + state.name() + "'"))
                    .as(state.name())
                    .containsExactly(String.valueOf(state.sourceOfTruth() == ClusterState.SourceOfTruth.CATALOGUE));
        }
    }

    @Test
    void segmentsUnderTheDeletionMarkAreInDeletion() {
        TestDatabase other = TestServer.shared().database();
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
        TestDatabase other = TestServer.shared().database();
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

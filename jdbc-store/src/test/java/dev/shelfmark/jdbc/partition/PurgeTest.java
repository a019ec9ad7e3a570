package dev.shelfmark.jdbc.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.store.Segments;
import dev.shelfmark.compat.store.TestPartition;
import dev.shelfmark.jdbc.fixture.Fixtures;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.StoreAdministration;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A purge removes only expired tombstones. Only the owner discards unreadable rows. */
final class PurgeTest {

    private final TestDatabase database = TestServer.shared().database();

    @AutoClose
    private final CatalogueStore store = database.store(Duration.ofDays(7), StoreListener.NONE);

    private final PartitionKey key = Fixtures.partition();

    private List<SegmentRecord> put(PartitionKey partition, SegmentState state, int count) {
        PartitionSummary summary = store.read(partition, new Selection.SummaryOnly(), unused -> {});
        List<SegmentRecord> segments = LongStream.rangeClosed(1, count)
                .mapToObj(i -> Fixtures.segment(100 * i, state, summary.version() + i))
                .toList();
        store.commit(
                partition,
                new PartitionCommit(
                        summary.version(),
                        Fixtures.summary(summary.version() + count, Map.of(3, 1L)),
                        segments,
                        List.of()));
        return segments;
    }

    /** Moves all deletions into the past, by the database's clock. */
    private void age(String interval) {
        database.execute("update shelfmark.segment set deleted_at = now() - interval '" + interval
                + "' where deleted_at is not null");
    }

    private List<SegmentRecord> all(PartitionKey partition) {
        return Fixtures.read(store, partition, new Selection.ChangedSince(0));
    }

    @Test
    void tombstonesArePurgedOnlyAfterTheirRetention() {
        List<SegmentRecord> live = put(key, SegmentState.DELETE_SEGMENT_STARTED, 2);
        List<SegmentRecord> deleted = put(key, SegmentState.DELETE_SEGMENT_FINISHED, 3);
        PartitionSummary summary = store.read(key, new Selection.SummaryOnly(), unused -> {});

        assertThat(store.purgeDeleted(key.clusterId(), 10)).isZero();
        age("6 days 23 hours");
        assertThat(store.purgeDeleted(key.clusterId(), 10)).isZero();
        assertThat(all(key)).hasSize(live.size() + deleted.size());
        age("7 days 1 hour");
        assertThat(store.purgeDeleted(key.clusterId(), 2)).isEqualTo(2);
        assertThat(store.purgeDeleted(key.clusterId(), 2)).isEqualTo(1);
        assertThat(store.purgeDeleted(key.clusterId(), 2)).isZero();

        assertThat(all(key)).containsExactlyInAnyOrderElementsOf(live);
        assertThat(store.read(key, new Selection.SummaryOnly(), unused -> {})).isEqualTo(summary);
    }

    @Test
    void retentionCountsFromTheFirstDeletion() {
        SegmentRecord deleted =
                put(key, SegmentState.DELETE_SEGMENT_FINISHED, 1).get(0);
        age("8 days");
        Fixtures.commit(store, key, 1, Fixtures.with(deleted, SegmentState.DELETE_SEGMENT_FINISHED, 2));
        assertThat(store.purgeDeleted(key.clusterId(), 10)).isEqualTo(1);
    }

    @Test
    void aRestoredSegmentIsNotPurged() {
        SegmentRecord deleted =
                put(key, SegmentState.DELETE_SEGMENT_FINISHED, 1).get(0);
        age("8 days");
        Fixtures.commit(store, key, 1, Fixtures.with(deleted, SegmentState.COPY_SEGMENT_STARTED, 2));
        assertThat(store.purgeDeleted(key.clusterId(), 10)).isZero();
        assertThat(Fixtures.read(store, key, new Selection.All())).hasSize(1);
    }

    /** The trigger holds up the purge after PostgreSQL has taken its snapshot, in which the row is still expired. */
    @Test
    void aSegmentThatIsRestoredDuringAPurgeStays() throws Exception {
        SegmentRecord deleted =
                put(key, SegmentState.DELETE_SEGMENT_FINISHED, 2).get(0);
        SegmentRecord restored = Fixtures.with(deleted, SegmentState.COPY_SEGMENT_STARTED, 3);
        age("8 days");
        database.execute("""
                create function shelfmark.hold() returns trigger language plpgsql
                  as 'begin perform pg_advisory_xact_lock(4711); return null; end';
                create trigger hold before delete on shelfmark.segment execute function shelfmark.hold()
                """);
        CompletableFuture<Integer> purged;
        try (Connection holder = database.connect();
                Statement statement = holder.createStatement()) {
            statement.execute("select pg_advisory_lock(4711)");
            purged = CompletableFuture.supplyAsync(
                    () -> store.purgeDeleted(key.clusterId(), 10), task -> new Thread(task).start());
            Awaitility.await("the purge to wait")
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> !database.query("select pid from pg_locks where objid = 4711 and not granted")
                            .isEmpty());
            Fixtures.commit(store, key, 2, restored);
        }

        assertThat(purged.get()).isEqualTo(1);
        assertThat(all(key)).containsExactly(restored);
    }

    /** A commit of one segment is kept in one table, and a larger commit in another. */
    @ParameterizedTest
    @CsvSource({"1, state_change", "2, state_change_group"})
    void aPurgeOfTheHistoryDeletesNeitherAnEarlierNorALaterVersionThanItHasChosen(int size, String table) {
        TestPartition partition = new TestPartition(store, key);
        for (int commit = 0; commit < 3; commit++) {
            partition.put(Segments.finished(size));
        }
        String expire = "update shelfmark." + table + " set expires_at = now() - interval ";
        database.execute(expire + "'1 hour'");
        database.execute(expire + "'2 hours' where version = " + 2 * size);

        assertThat(store.purgeHistory(1)).isEqualTo(1);

        assertThat(database.query("select version from shelfmark." + table + " order by version"))
                .containsExactly(Integer.toString(size), Integer.toString(3 * size));
    }

    @Test
    void aPurgeAffectsOnlyItsCluster() {
        PartitionKey theirs = new PartitionKey("cluster-b", UUID.randomUUID(), 0);
        put(key, SegmentState.DELETE_SEGMENT_FINISHED, 2);
        put(theirs, SegmentState.DELETE_SEGMENT_FINISHED, 3);
        age("8 days");
        assertThat(store.purgeDeleted(theirs.clusterId(), 10)).isEqualTo(3);
        assertThat(all(key)).hasSize(2);
        assertThat(store.purgeDeleted("cluster", 10)).isZero();
    }

    @Test
    void aPurgeSkipsLockedRows() throws SQLException {
        put(key, SegmentState.DELETE_SEGMENT_FINISHED, 3);
        age("8 days");
        try (Connection other = database.connect();
                Statement statement = other.createStatement()) {
            other.setAutoCommit(false);
            statement.execute("select from shelfmark.segment limit 1 for update");
            assertThat(store.purgeDeleted(key.clusterId(), 10)).isEqualTo(2);
            other.rollback();
        }
        assertThat(store.purgeDeleted(key.clusterId(), 10)).isEqualTo(1);
    }

    @Test
    void concurrentPurgesShareTheWork() {
        put(key, SegmentState.DELETE_SEGMENT_FINISHED, 400);
        age("8 days");
        Callable<Integer> purge = () -> store.purgeDeleted(key.clusterId(), 100);
        int purged = Concurrently.run(Collections.nCopies(8, purge)).stream()
                .mapToInt(Integer::intValue)
                .sum();
        assertThat(purged + all(key).size()).isEqualTo(400);
        assertThat(purged).isGreaterThanOrEqualTo(100);
    }

    @Test
    void anUnlimitedRetentionPurgesNothing() {
        put(key, SegmentState.DELETE_SEGMENT_FINISHED, 1);
        age("100 years");
        try (CatalogueStore patient = database.store(Duration.ofSeconds(Long.MAX_VALUE), StoreListener.NONE)) {
            assertThat(patient.purgeDeleted(key.clusterId(), 10)).isZero();
        }
    }

    @Test
    void aRowWithANegativeOffsetIsDiscarded() {
        List<SegmentRecord> live = put(key, SegmentState.COPY_SEGMENT_FINISHED, 2);
        database.execute("update shelfmark.segment set start_offset = -7 where start_offset = 100");

        try (StoreAdministration owner = database.administration()) {
            owner.discardUnreadable(key);
        }

        assertThat(all(key)).containsExactly(live.get(1));
    }
}

package dev.shelfmark.jdbc.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.jdbc.cluster.ClusterDao;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.connection.PostgresDataSource;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.jdbc.listing.ExcerptQuery;
import dev.shelfmark.jdbc.listing.HistorySieve;
import dev.shelfmark.jdbc.listing.JdbcListing;
import dev.shelfmark.jdbc.listing.SearchQuery;
import dev.shelfmark.jdbc.listing.TotalsQuery;
import dev.shelfmark.store.StoreContext.Role;
import dev.shelfmark.store.cluster.ClusterState;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The statements of the broker's paths find their rows through indexes, in a table where that matters: 100000 segments, half of them in
 * one partition. Each is tested with a custom plan, and with the generic plan that the server may choose after a few executions.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("integration")
final class QueryPlanTest {

    private static final String SEQUENTIAL_SCAN = "Seq Scan";
    private static final String COMPILATION = "JIT:";

    /** The parameters of {@link CommitDao#COMMIT} that have one element for each segment, besides its id. */
    private static final Set<String> ONE_A_SEGMENT = Set.of(
            "startOffset",
            "endOffset",
            "maxTimestamp",
            "eventTimestamp",
            "segmentVersion",
            "finishedVersion",
            "size",
            "brokerId",
            "state",
            "live",
            "txnIndexEmpty",
            "leaderEpochs",
            "epochStartOffsets",
            "customMetadata");

    private final TestDatabase database = TestServer.shared().database();

    @BeforeAll
    void fill() {
        database.execute("""
                insert into shelfmark.topic_partition
                  (cluster_id, topic_id, partition, topic_name, version, live_segments, max_offset_span)
                select 'c', ('00000000-0000-0000-0000-' || lpad(to_hex(t), 12, '0'))::uuid, 0, 't' || t,
                       case when t = 1 then 99999 else 19 end, 1, 199
                from generate_series(1, 5001) t;

                insert into shelfmark.segment
                  (partition_id, segment_id, start_offset, end_offset, max_timestamp_ms, event_timestamp_ms, version,
                   finished_version, size_in_bytes, broker_id, state, txn_index_empty, leader_epochs, epoch_start_offsets,
                   custom_metadata, deleted_at, deleted_from)
                select p.partition_id, gen_random_uuid(), 100 * i, 100 * i + 199, 0, 0, 2 * i + 1, 2 * i + 1, 1000, 1,
                       case when i % 10 = 0 then 3 else 1 end, i % 100 <> 1, '{1}', array[100 * i], '\\x00010203',
                       case when i % 10 = 0 then now() - interval '1 day' * (i % 30) end,
                       case when i % 10 = 0 then 'c' end
                from shelfmark.topic_partition p
                cross join lateral generate_series(0, case when p.topic_name = 't1' then 49999 else 9 end) i;

                insert into shelfmark.epoch_highest_offset
                select partition_id, e, 100, e from shelfmark.topic_partition cross join generate_series(1, 20) e where topic_name = 't1' or e = 1;
                """);
        database.execute("""
                insert into shelfmark.state_change
                select p.partition_id, v, now() - interval '1 minute' * (30000 - v), now() + interval '1 minute' * (v - 500), 0,
                       gen_random_uuid(), 1, null, 0
                from shelfmark.topic_partition p
                cross join lateral generate_series(1, case when p.topic_name = 't1' then 30000 else 19 end) v
                where p.topic_name = 't1' or p.topic_id::text like '%7'
                """);
        database.execute("""
                insert into shelfmark.state_change_group
                select p.partition_id, 30000 + 500 * g, now(), now() + interval '1 minute' * (g - 60), array_agg(30000 + 500 * (g - 1) + v),
                       array_agg(0), array_agg(gen_random_uuid()), array_agg(1), array_agg(null::smallint), array_agg(0)
                from shelfmark.topic_partition p
                cross join generate_series(1, 120) g
                cross join generate_series(1, 500) v
                where p.topic_name in ('t1', 't7', 't17')
                group by p.partition_id, g
                """);
        // Nearly every partition has a small one, which is what a plan expects of each.
        database.execute("""
                insert into shelfmark.state_change_group
                select p.partition_id, 50 * g, now(), now() + interval '1 day', array_agg(50 * (g - 1) + v), array_agg(0),
                       array_agg(gen_random_uuid()), array_agg(1), array_agg(null::smallint), array_agg(0)
                from shelfmark.topic_partition p
                cross join lateral generate_series(1, case when p.topic_name = 't13' then 300 else 1 end) g
                cross join lateral generate_series(1, case when p.topic_name = 't13' then 50 else 2 end) v
                where p.topic_name not in ('t1', 't7', 't17', 't27')
                group by p.partition_id, g
                """);
        database.execute("vacuum analyze");
    }

    private Explained explain(String sql, boolean generic, String... more) {
        Explained explained = Explained.of(database, sql, generic, withDefaults(more));
        assertThat(explained.toString())
                .doesNotContain(
                        scanOf("segment"),
                        scanOf("topic_partition"),
                        scanOf("epoch_highest_offset"),
                        scanOf("state_change"));
        return explained;
    }

    private static String scanOf(String table) {
        return SEQUENTIAL_SCAN + " on " + table;
    }

    private static Map<String, String> withDefaults(String... more) {
        Map<String, String> values = new HashMap<>(Map.ofEntries(
                Map.entry("clusterId", "'c'::text"),
                Map.entry("topicId", "'00000000-0000-0000-0000-000000000001'::uuid"),
                Map.entry("partition", "0::int"),
                Map.entry("stamp", "1::bigint"),
                Map.entry("expectedStamp", "1::bigint"),
                Map.entry("since", "0::bigint"),
                Map.entry("segmentIds", "array[]::uuid[]"),
                Map.entry("topicIds", "array[]::uuid[]"),
                Map.entry("partitions", "array[]::int[]"),
                Map.entry("firstOffsets", "array[]::bigint[]"),
                Map.entry("lastOffsets", "array[]::bigint[]"),
                Map.entry("withUnfinished", "array[]::boolean[]"),
                Map.entry("offset", "0::bigint"),
                Map.entry("afterOffset", "0::bigint"),
                Map.entry("afterId", "'00000000-0000-0000-0000-000000000000'::uuid"),
                Map.entry("otherStates", "array[]::int[]"),
                Map.entry("segmentId", "null::uuid"),
                Map.entry("limit", "1::int"),
                Map.entry("retentionMillis", "0::bigint")));
        for (int i = 0; i < more.length; i += 2) {
            values.put(more[i], more[i + 1]);
        }
        values.put("lastOffset", values.get("offset"));
        return values;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void addingUpARangeOfALargePartitionReadsOnlyThatRange(boolean generic) {
        String[] range = {
            "topicIds", "array['00000000-0000-0000-0000-000000000001']::uuid[]",
            "partitions", "array[0]::int[]",
            "first", "2500000::bigint",
            "last", "2510000::bigint",
            "minEventTimestampMs", "0::bigint",
            "maxEventTimestampMs", "0::bigint",
            "maxTimestampMs", "0::bigint",
            "minEndOffset", "0::bigint",
            "newSinceMs", "0::bigint"
        };
        Explained totals = explain(TotalsQuery.TOTALS, generic, range);
        Explained end = explain(
                TotalsQuery.END_OF_RANGE,
                generic,
                "first",
                "2500000::bigint",
                "last",
                Long.MAX_VALUE + "::bigint",
                "rows",
                "100::int");

        assertThat(totals.pages()).as(totals.toString()).isLessThan(150);
        assertThat(end.pages()).as(end.toString()).isLessThan(150);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSearchOfALargePartitionStopsAtAPageAndSkipsWhatCannotMatch(boolean generic) {
        Map<String, Explained> searches = Map.of(
                "a full page", search(SearchQuery.LIVE, generic, "withFinished", "true::boolean"),
                "unfinished", search(SearchQuery.LIVE, generic, "withFinished", "false::boolean"),
                "deleted", search(SearchQuery.DELETED, generic),
                "by id", search(SearchQuery.BY_ID, generic, "segmentId", known() + "::uuid", "live", "true::boolean"));

        searches.forEach((name, explained) ->
                assertThat(explained.pages()).as(name + explained).isLessThan(150));
    }

    private Explained search(String sql, boolean generic, String... more) {
        List<String> values = new ArrayList<>(List.of(more));
        Map.of(
                        "topicIds", "array['00000000-0000-0000-0000-000000000001']::uuid[]",
                        "partitions", "array[0]::int[]",
                        "afterNumber", "100000::bigint",
                        "rows", "10000::int",
                        "page", "100::int")
                .forEach((name, value) -> values.addAll(List.of(name, value)));
        for (String bound : List.of(
                "minEventTimestampMs", "maxEventTimestampMs", "minTimestampMs", "maxTimestampMs", "minEndOffset")) {
            values.addAll(List.of(bound, "0::bigint"));
        }
        return explain(sql, generic, values.toArray(String[]::new));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void checkingAnUnchangedPartitionReadsFewPages(boolean generic) {
        Explained explained = explain(PartitionDao.CHANGES, generic, "since", "99999::bigint");
        assertThat(explained.pages()).as(explained.toString()).isLessThanOrEqualTo(4);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readingAFewChangesUsesTheVersionIndex(boolean generic) {
        Explained explained = explain(PartitionDao.CHANGES, generic, "since", "99989::bigint");
        assertThat(explained.toString()).contains("segment_version");
        assertThat(explained.pages()).as(explained.toString()).isLessThan(20);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readingASummaryReadsFewPages(boolean generic) {
        assertThat(explain(PartitionDao.SUMMARY, generic).pages()).isLessThan(10);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void checkingManyVersionsReadsFewPages(boolean generic) {
        String topicIds = IntStream.rangeClosed(1, 100)
                .mapToObj(topic -> "'" + new UUID(0, topic) + "'")
                .collect(Collectors.joining(",", "array[", "]::uuid[]"));
        String partitions = "array_fill(0, array[100])::int[]";
        Explained explained = explain(PartitionDao.VERSIONS, generic, "topicIds", topicIds, "partitions", partitions);
        assertThat(explained.pages()).as(explained.toString()).isLessThan(600);
    }

    /** The largest partition is in the set with a short range, and 99 small ones whole. Its rows fill 1,000 pages. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSetOfPartitions(boolean generic) {
        String topicIds = IntStream.rangeClosed(1, 100)
                .mapToObj(topic -> "'" + new UUID(0, topic) + "'")
                .collect(Collectors.joining(",", "array[", "]::uuid[]"));
        Explained explained = explain(
                PartitionDao.SET,
                generic,
                "topicIds",
                topicIds,
                "partitions",
                "array_fill(0, array[100])::int[]",
                "firstOffsets",
                "(4999000 || array_fill(-1, array[99]))::bigint[]",
                "lastOffsets",
                "array_fill(9223372036854775807, array[100])::bigint[]",
                "withUnfinished",
                "(false || array_fill(true, array[99]))::boolean[]");
        assertThat(explained.toString()).contains("segment_finished_start", "segment_unfinished_start");
        assertThat(explained.pages()).as(explained.toString()).isLessThan(1_500);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readingByIdReadsFewPages(boolean generic) {
        Explained explained = explain(
                PartitionDao.BY_ID,
                generic,
                "segmentIds",
                "array['00000000-0000-0000-0000-000000000001','00000000-0000-0000-0000-000000000002']::uuid[]");
        assertThat(explained.pages()).as(explained.toString()).isLessThan(20);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOffsetLookupUsesTheIndexOfFinishedSegments(boolean generic) {
        Explained explained = explain(PartitionDao.FINISHED_HOLDING, generic, "offset", "2500050::bigint");
        assertThat(explained.toString()).contains("segment_finished_start");
        assertThat(explained.pages()).as(explained.toString()).isLessThan(20);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLookupSkipsFailedUploads(boolean generic) {
        TestDatabase failing = TestServer.shared().database();
        failing.execute("""
                insert into shelfmark.topic_partition
                  (cluster_id, topic_id, partition, topic_name, version, live_segments, max_offset_span)
                values ('c', '00000000-0000-0000-0000-000000000001', 0, 't', 100000, 100000, 199);

                insert into shelfmark.segment
                  (partition_id, segment_id, start_offset, end_offset, max_timestamp_ms, event_timestamp_ms, version,
                   finished_version, size_in_bytes, broker_id, state, txn_index_empty, leader_epochs, epoch_start_offsets)
                select partition_id, lpad(to_hex(i), 32, '0')::uuid, 0, 199, 0, 0, i, i / 100000, 1000, 1, i / 100000, false, '{1}', '{0}'
                from shelfmark.topic_partition cross join generate_series(1, 100000) i;

                analyze;
                """);
        for (String sql : List.of(PartitionDao.FINISHED_HOLDING, PartitionDao.WITH_TXN_INDEX)) {
            Explained explained = Explained.of(failing, sql, generic, withDefaults());
            // The rows fill 2,000 pages.
            assertThat(explained.pages()).as(explained.toString()).isLessThan(20);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTransactionIndexSearchUsesItsIndex(boolean generic) {
        for (String offset : new String[] {"0", "2500050", "4999999"}) {
            Explained explained = explain(
                    PartitionDao.WITH_TXN_INDEX,
                    generic,
                    "offset",
                    offset + "::bigint",
                    "afterOffset",
                    "-1::bigint",
                    "afterId",
                    "'00000000-0000-0000-0000-000000000000'::uuid",
                    "limit",
                    "5::int");
            assertThat(explained.toString()).contains("segment_live_txn");
            assertThat(explained.pages()).as(explained.toString()).isLessThan(30);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPurgeReadsOnlyExpiredRows(boolean generic) {
        Explained explained =
                explain(PurgeDao.PURGE, generic, "retentionMillis", "864000000::bigint", "limit", "100::int");
        assertThat(explained.toString()).contains("segment_deleted", "segment_pkey on segment");
        assertThat(explained.pages()).as(explained.toString()).isLessThan(1000);

        Explained nothingDue = explain(
                PurgeDao.PURGE, generic, "clusterId", "'b'::text", "retentionMillis", "0::bigint", "limit", "100::int");
        assertThat(nothingDue.pages()).as(nothingDue.toString()).isLessThan(10);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHistoryPurgeUsesTheExpiryIndexes(boolean generic) {
        Explained changes = explain(PurgeDao.PURGE_CHANGES, generic, "limit", "100::int");
        assertThat(changes.toString()).contains("state_change_expiry", "state_change_pkey on state_change");
        assertThat(changes.pages()).as(changes.toString()).isLessThan(1000);
        Explained groups = explain(PurgeDao.PURGE_GROUPS, generic, "limit", "10::int");
        assertThat(groups.toString())
                .contains("state_change_group_expiry", "state_change_group_pkey on state_change_group");
        assertThat(groups.pages()).as(groups.toString()).isLessThan(2000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHistoryPageUsesThePrimaryKeys(boolean generic) {
        for (String after : new String[] {"1000", "15000", "29999", "61234", "89990"}) {
            Explained explained = explain(
                    JdbcListing.HISTORY,
                    generic,
                    "afterVersion",
                    after + "::bigint",
                    "sinceSeconds",
                    "0::float8",
                    "limit",
                    "101::int");
            assertThat(explained.toString()).contains("state_change_pkey", "state_change_group_pkey");
            assertThat(explained.pages()).as(explained.toString()).isLessThan(150);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theSieveGivesUpOnALongHistory(boolean generic) {
        Explained explained = search(HistorySieve.STATEMENT, generic, "sinceSeconds", "0::float8");
        assertThat(explained.toString()).contains("state_change_pkey", "state_change_group_pkey");
        // Each of the hundred large groups has its arrays on pages of their own.
        assertThat(explained.pages()).as(explained.toString()).isLessThan(600);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void loadingASmallPartitionBesideALargeOneReadsFewPages(boolean generic) {
        Explained explained =
                explain(PartitionDao.ALL, generic, "topicId", "'00000000-0000-0000-0000-000000000003'::uuid");
        assertThat(explained.toString()).contains("segment_finished_start", "segment_unfinished_start");
        assertThat(explained.pages()).as(explained.toString()).isLessThan(30);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCommitToTheLargestPartitionReadsFewPages(boolean generic) {
        String known = "'00000000-0000-0000-0000-000000000001'::uuid";
        for (String segment : new String[] {"gen_random_uuid()", known()}) {
            Explained one = explain(CommitDao.COMMIT_ONE, generic, change(known, 99_999, segment, false));
            assertThat(one.pages()).as(one.toString()).isLessThan(60);
            assertThat(one.toString()).contains("segment_pkey on segment", "Insert on state_change ");
            Explained any = explain(CommitDao.COMMIT, generic, change(known, 99_999, segment, true));
            assertThat(any.pages()).as(any.toString()).isLessThan(60);
            assertThat(any.toString())
                    .contains("segment_pkey on segment", "Insert on state_change ", "Insert on state_change_group ");
        }
        Explained first = explain(
                CommitDao.COMMIT,
                generic,
                change("'00000000-0000-0000-0000-0000000fff00'::uuid", 0, "gen_random_uuid()", true));
        assertThat(first.pages()).as(first.toString()).isLessThan(60);
        assertThat(first.toString()).contains("Conflict Resolution: UPDATE", "Tuples Inserted: 1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHistoryPageUnnestsOnlyTheGroupsThatItReturns(boolean generic) {
        Explained explained = explain(
                JdbcListing.HISTORY,
                generic,
                "topicId",
                "'00000000-0000-0000-0000-00000000000d'::uuid",
                "afterVersion",
                "70::bigint",
                "sinceSeconds",
                "0::float8",
                "limit",
                "1001::int");
        // Of the partition's 300 groups, 21 hold the page. A count of buffers would depend on PostgreSQL's version.
        assertThat(explained.loopsOf("Function Scan")).as(explained.toString()).containsOnly(21);
    }

    /** A query for one topic reads no other topic's history. It scans the partitions, because topic names have no index. */
    @Test
    void theHistoryViewOfOneTopicReadsFewPages() {
        database.withCluster("c", ClusterState.READY);
        Explained explained = Explained.of(
                database,
                "select * from shelfmark_audit.history where cluster_id = :clusterId and topic = :topic and partition = :partition order by topic_id, version",
                false,
                withDefaults("topic", "'t27'::text"));
        assertThat(explained.pages()).as(explained.toString()).isLessThan(300);
    }

    /** A segment of the largest partition. */
    private String known() {
        return "'" + database.query("""
                        select segment_id
                        from shelfmark.segment
                        where partition_id = (select partition_id from shelfmark.topic_partition where topic_name = 't1') and start_offset = 5100
                        """).get(0) + "'";
    }

    /** An update of many segments finds each by its key, however large the partition: the custom plan knows their number. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFullCommitOfUpdatesReadsNoMoreThanItsSegments(boolean generic) {
        List<String> ids = database.query("""
                select segment_id
                from shelfmark.segment
                where partition_id = (select partition_id from shelfmark.topic_partition where topic_name = 't1') and deleted_at is null and start_offset > 1000000
                order by start_offset
                limit 500
                """);
        Map<String, String> values =
                withDefaults(change("'00000000-0000-0000-0000-000000000001'::uuid", 99_999, "gen_random_uuid()", true));
        values.put("newSegments", "array[]::uuid[]");
        values.put("segmentId", ids.stream().collect(Collectors.joining("','", "array['", "']::uuid[]")));
        values.forEach((name, value) -> {
            if (value.startsWith("array[") && ONE_A_SEGMENT.contains(name)) {
                String type = value.substring(value.indexOf("::") + 2);
                String element = value.substring("array[".length(), value.indexOf(']'));
                values.put(name, "(array_fill(" + element + "::" + type.replace("[]", "") + ", array[500]))::" + type);
            }
        });
        Explained explained = Explained.of(database, CommitDao.COMMIT, generic, values);
        assertThat(explained.toString()).doesNotContain(scanOf("segment"));
        assertThat(explained.pages()).as(explained.toString()).isLessThan(20 * 500);
    }

    /** Plans that were made for empty tables are kept until the tables are analysed. */
    @Test
    void brokersUseNoSequentialScanEvenInAnEmptyCatalogue() throws SQLException {
        TestDatabase empty = TestServer.shared().database();
        List<String> statements = new ArrayList<>(List.of(
                PartitionDao.SUMMARY,
                PartitionDao.ALL,
                PartitionDao.CHANGES,
                PartitionDao.BY_ID,
                PartitionDao.HOLDING,
                PartitionDao.WITH_TXN_INDEX,
                PartitionDao.VERSIONS,
                PartitionDao.SET,
                PurgeDao.PURGE,
                PurgeDao.PURGE_CHANGES,
                PurgeDao.PURGE_GROUPS,
                CommitDao.COMMIT,
                CommitDao.COMMIT_ONE,
                ClusterDao.FIND));
        PostgresDataSource asBroker = new PostgresDataSource(
                JdbcStoreConfig.of(new JdbcStoreProvider().configDef().parse(empty.settings("broker"))),
                Role.COMMAND,
                "plans");
        for (String statement : statements) {
            Map<String, String> values = withDefaults(change(
                    "'00000000-0000-0000-0000-000000000001'::uuid",
                    0,
                    "gen_random_uuid()",
                    statement.equals(CommitDao.COMMIT)));
            try (Connection connection = asBroker.getConnection()) {
                assertThat(Explained.of(connection, statement, values).toString())
                        .doesNotContain(SEQUENTIAL_SCAN, COMPILATION)
                        .contains("Index");
            }
        }
    }

    /**
     * A commit of one segment of a partition, as expressions by parameter.
     *
     * @param arrays whether the segment and its change are passed as arrays
     */
    private static String[] change(String topicId, long expectedVersion, String segmentId, boolean arrays) {
        long version = expectedVersion + 1;
        String from = arrays ? "array[" : "";
        String to = arrays ? "]" : "";
        String array = arrays ? "[]" : "";
        return new String[] {
            "topicId", topicId,
            "expectedVersion", expectedVersion + "::bigint",
            "version", version + "::bigint",
            "topicName", "'t'::text",
            "liveSegments", "10::bigint",
            "maxOffsetSpan", "199::bigint",
            "deletionCode", "null::smallint",
            "newSegments", "array[gen_random_uuid()]::uuid[]",
            "isNew", "true::boolean",
            "segmentId", from + segmentId + to + "::uuid" + array,
            "startOffset", from + "5000" + to + "::bigint" + array,
            "endOffset", from + "5100" + to + "::bigint" + array,
            "maxTimestamp", from + "0" + to + "::bigint" + array,
            "eventTimestamp", from + "0" + to + "::bigint" + array,
            "segmentVersion", from + version + to + "::bigint" + array,
            "finishedVersion", from + "0" + to + "::bigint" + array,
            "size", from + "1" + to + "::int" + array,
            "brokerId", from + "1" + to + "::int" + array,
            "state", from + "1" + to + "::int" + array,
            "live", from + "true" + to + "::boolean" + array,
            "txnIndexEmpty", from + "true" + to + "::boolean" + array,
            "leaderEpochs", from + "'{1}'" + to + "::text" + array,
            "epochStartOffsets", from + "'{5000}'" + to + "::text" + array,
            "customMetadata", from + "null" + to + "::text" + array,
            "epochs", "array[1]::int[]",
            "offsets", "array[5100]::bigint[]",
            "historyMillis", "1000::bigint",
            "changeVersion", from + version + to + "::bigint" + array,
            "changeTimestamp", from + "0" + to + "::bigint" + array,
            "changeSegment", from + "gen_random_uuid()" + to + "::uuid" + array,
            "changeBroker", from + "1" + to + "::int" + array,
            "changeFrom", from + "null" + to + "::int" + array,
            "changeTo", from + "1" + to + "::int" + array,
            "changeReason", from + "null" + to + "::text" + array
        };
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anExcerptReadsFewPagesOfALargePartition(boolean generic) {
        Explained explained = explain(
                ExcerptQuery.SET,
                generic,
                "topicIds",
                "array['00000000-0000-0000-0000-000000000001']::uuid[]",
                "partitions",
                "array[0]::int[]",
                "upTos",
                "array[150]::bigint[]",
                "froms",
                "array[4999000]::bigint[]",
                "margin",
                "4::int",
                "page",
                "1000::int",
                "rowsOfSet",
                "5000::int");
        assertThat(explained.pages()).as(explained.toString()).isLessThan(80);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aListingPageReadsFewPages(boolean generic) {
        for (String kept : List.of("finished", "unfinished", "deleted")) {
            for (String offset : new String[] {"-1", "2500000", "4999000"}) {
                Explained explained = explain(
                        kept.equals("deleted") ? JdbcListing.DELETED : JdbcListing.LIVE,
                        generic,
                        "afterNumber",
                        offset + "::bigint",
                        "afterId",
                        "'00000000-0000-0000-0000-000000000000'::uuid",
                        "limit",
                        "101::int");
                assertThat(explained.toString()).contains("segment_" + kept + "_start");
                assertThat(explained.pages()).as(explained.toString()).isLessThan(150);
            }
        }
        Explained partitions = explain(
                JdbcListing.PARTITIONS,
                generic,
                "afterId",
                "'00000000-0000-0000-0000-000000000900'::uuid",
                "afterNumber",
                "0::bigint",
                "limit",
                "101::int");
        assertThat(partitions.pages()).as(partitions.toString()).isLessThan(120);
    }
}

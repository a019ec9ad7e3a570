package dev.shelfmark.jdbc.listing;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.admin.CatalogueListing.MAX_PAGE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.jdbc.fixture.Fixtures;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Found;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import dev.shelfmark.store.admin.Excerpt;
import dev.shelfmark.store.admin.Prefetched;
import dev.shelfmark.store.admin.Prefetched.Scope;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A prefetch gives what the pages give, or nothing. It never passes a part of a partition for the whole. */
final class PartitionPrefetchTest {

    private final TestDatabase database = TestServer.shared().database();

    @AutoClose
    private final CatalogueStore store = database.store(Duration.ofDays(7), StoreListener.NONE);

    private final CatalogueListing listing = store.listing();

    /** Returns a new partition whose summary counts one live segment, however many it has. */
    private PartitionKey partitionWith(int segments, SegmentState state) {
        PartitionKey key = Fixtures.partition();
        Fixtures.commit(store, key, 0, Fixtures.segment(0, state, 1));
        database.execute(String.format(Locale.ROOT, """
                insert into shelfmark.segment
                select partition_id, gen_random_uuid(), 0, end_offset, max_timestamp_ms, event_timestamp_ms, s.version,
                       finished_version, size_in_bytes, broker_id, state, txn_index_empty, leader_epochs,
                       epoch_start_offsets, custom_metadata, deleted_at, deleted_from
                from shelfmark.segment s join shelfmark.topic_partition using (partition_id), generate_series(2, %d)
                where topic_id = '%s'""", segments, key.topicId()));
        return key;
    }

    private Prefetched prefetch(PartitionKey key) {
        return listing.prefetch(List.of(key), Scope.SEGMENTS_AND_SUMMARY).get(0);
    }

    private Page<SegmentRecord> page(PartitionKey key, Kept kept) {
        return listing.segments(key, kept, null, MAX_PAGE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "it's \\' <schema> %s :name \"é\" ); --"})
    void everyFieldIsReadForAnyClusterId(String clusterId) {
        PartitionKey key = new PartitionKey(clusterId, UUID.randomUUID(), 7);
        LeaderEpochs epochs = LeaderEpochs.of(new int[] {2, 5}, new long[] {10, 15});
        SegmentRecord segment = SegmentRecord.builder(UUID.randomUUID(), 10, 19, epochs)
                .state(COPY_SEGMENT_FINISHED)
                .maxTimestampMs(101)
                .sizeInBytes(102)
                .txnIndexEmpty(true)
                .brokerId(103)
                .eventTimestampMs(104)
                .version(3)
                .finishedVersion(2)
                .build();
        SegmentRecord deleted = Fixtures.segment(0, DELETE_SEGMENT_FINISHED, 1);
        store.commit(
                key,
                new PartitionCommit(
                        0, Fixtures.summary(3, Map.of(2, 14L, 5, 19L)), List.of(segment, deleted), List.of()));

        assertThat(prefetch(key))
                .isEqualTo(new Prefetched(
                        new Page<>(List.of(new Found<>(segment)), null),
                        new Page<>(List.of(new Found<>(deleted)), null),
                        Fixtures.summary(3, Map.of(2, 14L, 5, 19L))));
    }

    @Test
    void resultsKeepTheOrderOfTheKeysEvenForUnwrittenPartitions() {
        UUID topicId = UUID.randomUUID();
        for (int number : List.of(1, 2, 4, 5, 7, Integer.MAX_VALUE)) {
            Fixtures.commit(
                    store,
                    new PartitionKey("c", topicId, number),
                    0,
                    Fixtures.segment(number, COPY_SEGMENT_FINISHED, 1));
        }
        List<PartitionKey> keys = Stream.of(7, 0, 1, 2, 3, 4, 6, 7, Integer.MAX_VALUE, 2)
                .map(number -> new PartitionKey("c", topicId, number))
                .toList();

        assertThat(listing.prefetch(keys, Scope.SEGMENTS_AND_SUMMARY))
                .containsExactlyElementsOf(keys.stream().map(this::readInPages).toList());
    }

    private Prefetched readInPages(PartitionKey key) {
        return new Prefetched(page(key, Kept.LIVE), page(key, Kept.DELETED), listing.summary(key));
    }

    @ParameterizedTest
    @EnumSource(Scope.class)
    void aSetEndsBeforeThePartitionThatItsLimitCuts(Scope scope) {
        List<PartitionKey> keys = Stream.generate(() -> partitionWith(900, COPY_SEGMENT_STARTED))
                .limit(7)
                .toList();

        assertThat(listing.prefetch(keys, scope))
                .extracting(Prefetched::live)
                .containsExactlyElementsOf(
                        keys.stream().limit(5).map(key -> page(key, Kept.LIVE)).toList());
    }

    @ParameterizedTest
    @EnumSource(names = {"COPY_SEGMENT_FINISHED", "DELETE_SEGMENT_FINISHED"})
    void moreThanAPageIsLeftToThePagesEvenIfTheSummaryCountsLess(SegmentState state) {
        assertThat(prefetch(partitionWith(MAX_PAGE, state)).rows()).isEqualTo(MAX_PAGE + 1);
        assertThat(prefetch(partitionWith(MAX_PAGE + 1, state))).isEqualTo(Prefetched.NOTHING);
        assertThat(prefetch(partitionWith(16 * MAX_PAGE, state))).isEqualTo(Prefetched.NOTHING);
    }

    @ParameterizedTest
    @EnumSource(Scope.class)
    void aPartitionThatIsSkippedAsLargeDoesNotPassForEmpty(Scope scope) {
        PartitionKey key = partitionWith(2, COPY_SEGMENT_FINISHED);
        database.execute("update shelfmark.topic_partition set live_segments = " + (MAX_PAGE + 1));

        assertThat(listing.prefetch(List.of(key), scope)).containsExactly(Prefetched.NOTHING);
    }

    @Test
    void aSummaryWithoutSegmentsAndOffsetsIsRead() {
        PartitionKey key = partitionWith(1, COPY_SEGMENT_FINISHED);
        database.execute("delete from shelfmark.segment; delete from shelfmark.epoch_highest_offset");

        assertThat(prefetch(key)).isEqualTo(readInPages(key));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "segment set state = 9",
                "segment set leader_epochs = array[null]::integer[]",
                "topic_partition set deletion = 9",
                "topic_partition set live_segments = -1"
            })
    void aDamagedPartitionIsLeftToThePagesAndTheNextIsRead(String damage) {
        PartitionKey damaged = partitionWith(2, COPY_SEGMENT_FINISHED);
        database.execute("update shelfmark." + damage);
        PartitionKey sound = partitionWith(2, COPY_SEGMENT_FINISHED);

        assertThat(listing.prefetch(List.of(damaged, sound), Scope.SEGMENTS_AND_SUMMARY))
                .containsExactly(Prefetched.NOTHING, readInPages(sound));
    }

    private List<Optional<Excerpt>> excerpts(List<PartitionKey> keys) {
        return listing.excerpts(keys.stream()
                .map(key -> new Excerpt.Request(key, -1, Long.MAX_VALUE))
                .toList());
    }

    @ParameterizedTest
    @EnumSource(names = {"COPY_SEGMENT_STARTED", "COPY_SEGMENT_FINISHED", "DELETE_SEGMENT_FINISHED"})
    void anExcerptIsCompleteOrDeclined(SegmentState state) {
        List<PartitionKey> keys = List.of(partitionWith(MAX_PAGE + 1, state), partitionWith(MAX_PAGE, state));

        assertThat(excerpts(keys))
                .map(found -> found.map(excerpt -> excerpt.segments().size()))
                .containsExactly(Optional.empty(), Optional.of(MAX_PAGE));
    }

    @Test
    void anExcerptHasTheUnfinishedSegmentsInTheMiddle() {
        PartitionKey key = partitionWith(100, COPY_SEGMENT_FINISHED);
        database.execute("""
                update shelfmark.segment s
                set start_offset = n * 100, end_offset = n * 100 + 99, version = n, state = (n <> 50)::int
                from (select segment_id, row_number() over () as n from shelfmark.segment) numbered
                where numbered.segment_id = s.segment_id""");

        assertThat(excerpts(List.of(key)).get(0).orElseThrow().segments())
                .hasSizeLessThan(20)
                .anyMatch(segment -> segment.state() == COPY_SEGMENT_STARTED);
    }

    @Test
    void aSetOfExcerptsEndsBeforeThePartitionThatDoesNotFit() {
        List<PartitionKey> keys = Stream.generate(() -> partitionWith(900, COPY_SEGMENT_STARTED))
                .limit(7)
                .toList();

        assertThat(excerpts(keys))
                .map(found -> found.orElseThrow().segments().size())
                .containsExactly(900, 900, 900, 900, 900);
    }

    @ParameterizedTest
    @ValueSource(strings = {"segment set state = 9", "topic_partition set deletion = 9"})
    void aDamagedPartitionHasNoExcerpt(String damage) {
        PartitionKey damaged = partitionWith(2, COPY_SEGMENT_FINISHED);
        database.execute("update shelfmark." + damage);

        assertThat(excerpts(List.of(damaged, partitionWith(2, COPY_SEGMENT_FINISHED))))
                .map(Optional::isPresent)
                .containsExactly(false, true);
    }

    @ParameterizedTest
    @ValueSource(strings = {"1 / state > 0", "pg_terminate_backend(pg_backend_pid())"})
    void aStatementThatFailsHalfWayReturnsNoPartialResult(String failure) {
        List<PartitionKey> keys =
                List.of(partitionWith(900, COPY_SEGMENT_FINISHED), partitionWith(1, COPY_SEGMENT_STARTED));
        database.execute("alter table shelfmark.segment enable row level security");
        database.execute("create policy failing on shelfmark.segment using (state = 1 or " + failure + ")");

        assertThatThrownBy(() -> listing.prefetch(keys, Scope.SEGMENTS_AND_SUMMARY))
                .isInstanceOf(StoreException.class);

        database.execute("alter table shelfmark.segment disable row level security");
        assertThat(listing.prefetch(keys, Scope.SEGMENTS_AND_SUMMARY)).hasSize(2);
    }
}

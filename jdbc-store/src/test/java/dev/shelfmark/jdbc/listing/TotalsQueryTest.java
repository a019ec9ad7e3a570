package dev.shelfmark.jdbc.listing;

import static dev.shelfmark.jdbc.listing.TotalsQuery.ROWS_OF_STATEMENT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.jdbc.fixture.Fixtures;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.CatalogueListing.Unreadable;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.PartitionScan;
import dev.shelfmark.store.admin.SegmentCriteria;
import dev.shelfmark.store.admin.SegmentSearch;
import dev.shelfmark.store.admin.Subtotal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The server adds up a bounded number of rows in each statement, and agrees with the listing on which are unreadable. */
@Tag("integration")
final class TotalsQueryTest {

    private static final SegmentCriteria ALL = SegmentCriteria.inStates(EnumSet.allOf(SegmentState.class));

    private final TestDatabase database = TestServer.shared().database();

    @AutoClose
    private final CatalogueStore store = database.store(Duration.ofDays(7), StoreListener.NONE);

    @AutoClose
    private final CatalogueListing listing = database.listing("auditor");

    /** Three segments share each start offset, and one of the three is unfinished. */
    private ListedPartition partitionWith(int segments) {
        PartitionKey key = Fixtures.partition();
        Fixtures.commit(store, key, 0);
        database.execute(String.format(Locale.ROOT, """
                insert into shelfmark.segment
                select partition_id, gen_random_uuid(), first, first + 9, 1, 1, 1, 1, 100, 1, least(i %% 3, 1), true,
                       array[1], array[first]
                from shelfmark.topic_partition, generate_series(0, %d) i, lateral (select 4294960000 + i / 3 * 10 as first) offsets
                where topic_id = '%s'""", segments - 1, key.topicId()));
        return new ListedPartition(key, "orders", 1, segments, PartitionDeletion.NONE);
    }

    @Test
    void aLargePartitionIsAddedUpInRanges() {
        List<Long> counts = new ArrayList<>();

        new PartitionScan(listing, () -> {})
                .addUp(
                        List.of(partitionWith(2 * ROWS_OF_STATEMENT + 100)),
                        ALL,
                        0,
                        (partition, part) -> counts.add(part.sum().segments()));

        // A range takes all segments of its last start offset.
        assertThat(counts).containsExactly(ROWS_OF_STATEMENT + 2L, ROWS_OF_STATEMENT + 2L, 96L);
    }

    @Test
    void aSearchContinuesAfterTheRowsThatAStatementMayExamine() {
        int segments = 2 * ROWS_OF_STATEMENT + 100;
        List<PartitionKey> keys = List.of(
                partitionWith(5).key(),
                partitionWith(segments).key(),
                partitionWith(5).key());
        long lastStart = 4_294_960_000L + (segments - 1) / 3 * 10L;
        SegmentCriteria lastThree = new SegmentCriteria(ALL.states(), 0, 1, 1, lastStart);
        AtomicInteger requests = new AtomicInteger();
        List<SegmentRecord> found = new ArrayList<>();

        new PartitionScan(listing, requests::incrementAndGet)
                .search(keys, Kept.LIVE, new SegmentSearch(lastThree, 0, null))
                .forEachRemaining(pages -> pages.forEach(found::add));

        assertThat(found).extracting(SegmentRecord::startOffset).containsExactly(lastStart, lastStart, lastStart);
        assertThat(requests)
                .as("three for the first two partitions, and one for the last")
                .hasValue(4);
    }

    @Test
    void smallPartitionsShareAStatementUntilItIsFull() {
        List<ListedPartition> partitions =
                List.of(partitionWith(ROWS_OF_STATEMENT - 5), partitionWith(5), partitionWith(1));

        assertThat(listing.totals(partitions, ALL, 0, null))
                .extracting(total -> total.sum().segments())
                .containsExactly(ROWS_OF_STATEMENT - 5L, 5L);
    }

    @Test
    void aRowIsUnreadableForTheTotalsExactlyIfItIsForTheListing() {
        List<String> damages = List.of(
                "state = 9",
                "start_offset = -1",
                "end_offset = -1",
                "leader_epochs = '{}', epoch_start_offsets = '{}'",
                "leader_epochs = '{1}', epoch_start_offsets = '{0,5}'",
                "leader_epochs = '{1,2}', epoch_start_offsets = '{0}'",
                "leader_epochs = '{2,2}', epoch_start_offsets = '{0,5}'",
                "leader_epochs = '{1,3,2}', epoch_start_offsets = '{0,5,6}'",
                "leader_epochs = '{null}'",
                "leader_epochs = '{1,2}', epoch_start_offsets = '{0,null}'",
                "leader_epochs = '{{1}}'",
                "leader_epochs = '{{1,2}}', epoch_start_offsets = '{0,5}'");
        for (String damage : damages) {
            assertThat(unreadableAfter(damage)).as(damage).isEqualTo(1);
        }
        assertThat(unreadableAfter("leader_epochs = '{1,2,7}', epoch_start_offsets = '{0,5,5}'"))
                .isZero();
    }

    private int unreadableAfter(String change) {
        ListedPartition partition = partitionWith(2);
        database.execute("update shelfmark.segment s set " + change + " from shelfmark.topic_partition p"
                + " where p.partition_id = s.partition_id and s.state = 1 and p.topic_id = '"
                + partition.key().topicId() + "'");
        List<String> inListing = new ArrayList<>();
        listing.segments(partition.key(), Kept.LIVE)
                .onUnreadable(row -> inListing.add(row.id()))
                .forEach(row -> {});

        Subtotal total = listing.totals(List.of(partition), ALL, 0, null).get(0);

        assertThat(total.unreadable()).as(change).extracting(Unreadable::id).isEqualTo(inListing);
        assertThat(total.sum().segments()).as(change).isEqualTo(2 - inListing.size());
        return inListing.size();
    }
}

package dev.shelfmark.jdbc.listing;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.jdbc.fixture.Fixtures;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.ChangeSearch;
import dev.shelfmark.store.admin.PartitionScan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A partition is ruled out only after all of its history has been examined. */
final class HistorySieveTest {

    private static final ChangeSearch DELETIONS =
            new ChangeSearch(Long.MIN_VALUE, Set.of(DELETE_SEGMENT_STARTED), null);
    private static final int UNKNOWN_STATE = 9;

    private final TestDatabase database = TestServer.shared().database();

    @AutoClose
    private final CatalogueStore store = database.store(Duration.ofDays(7), StoreListener.NONE);

    private final PartitionKey first = Fixtures.partition();
    private final List<PartitionKey> keys = new ArrayList<>();
    private int requests;

    /** Adds a partition whose changes all begin an upload, except for the last one. */
    private void addPartition(int changes, int lastState) {
        PartitionKey key = new PartitionKey(first.clusterId(), first.topicId(), keys.size());
        keys.add(key);
        Fixtures.commit(store, key, 0, Fixtures.segment(0, COPY_SEGMENT_STARTED, 1));
        database.execute(String.format(Locale.ROOT, """
                insert into shelfmark.state_change
                select partition_id, v, now(), now() + interval '1 day', 0, gen_random_uuid(), 1, null,
                       case when v = %1$d then %2$d else 0 end
                from shelfmark.topic_partition, generate_series(2, %1$d) v
                where topic_id = '%3$s' and partition = %4$d""", changes, lastState, key.topicId(), key.partition()));
    }

    private List<Integer> remaining(ChangeSearch search) {
        List<Boolean> answers = new ArrayList<>();
        new PartitionScan(store.listing(), () -> requests++)
                .mayHaveChanges(keys, search)
                .forEachRemaining(answers::add);
        return IntStream.range(0, keys.size()).filter(answers::get).boxed().toList();
    }

    @Test
    void aStatementStopsAfterThePartitionInWhichItReachesItsLimit() {
        for (int partition = 0; partition < 14; partition++) {
            addPartition(900, partition == 11 ? DELETE_SEGMENT_STARTED.code() : 0);
        }

        assertThat(remaining(DELETIONS)).containsExactly(11);
        assertThat(requests).isEqualTo(2);
    }

    @Test
    void aLongHistoryAndAnUnreadableRowRemain() {
        addPartition(1500, DELETE_SEGMENT_STARTED.code());
        addPartition(2, 0);
        addPartition(2, UNKNOWN_STATE);

        assertThat(remaining(DELETIONS)).containsExactly(0, 2);
    }

    @Test
    void aPartitionThatWasNeverWrittenDoesNotEndTheStatement() {
        keys.add(new PartitionKey(first.clusterId(), first.topicId(), 0));
        addPartition(2, DELETE_SEGMENT_STARTED.code());

        assertThat(remaining(DELETIONS)).containsExactly(1);
        assertThat(requests).isEqualTo(1);
    }

    @Test
    void timesAndIdsRuleOutToo() {
        addPartition(2, 0);

        assertThat(remaining(new ChangeSearch(1, Set.of(), null))).containsExactly(0);
        assertThat(remaining(new ChangeSearch(Long.MAX_VALUE, Set.of(), null))).isEmpty();
        assertThat(remaining(new ChangeSearch(1, Set.of(), new UUID(1, 1)))).isEmpty();
    }
}

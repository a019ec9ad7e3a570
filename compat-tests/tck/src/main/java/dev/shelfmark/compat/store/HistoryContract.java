package dev.shelfmark.compat.store;

import static dev.shelfmark.store.PartitionDeletion.DELETE_PARTITION_FINISHED;
import static dev.shelfmark.store.PartitionDeletion.DELETE_PARTITION_MARKED;
import static dev.shelfmark.store.PartitionDeletion.DELETE_PARTITION_STARTED;
import static dev.shelfmark.store.PartitionDeletion.NONE;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.MetadataEvent.AddSegment;
import dev.shelfmark.catalogue.rules.MetadataEvent.DeletePartition;
import dev.shelfmark.catalogue.rules.MetadataEvent.UpdateSegment;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import dev.shelfmark.store.admin.RecordedChange;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The changes that {@link CatalogueStore#commit} records for {@link CatalogueListing#history}. */
@DisplayName("History: every change is recorded in order, with its broker and time, until it expires")
public abstract class HistoryContract extends StoreContract {

    private static final Duration CLOCK_SKEW = Duration.ofSeconds(5);

    private CatalogueStore keeping(Duration history) {
        return open(new Retention(LONG_RETENTION.deletedSegments(), history), StoreListener.NONE);
    }

    /** A commit without segments that ends at the version of its last change. */
    private static PartitionCommit recording(long expectedVersion, List<StateChange> changes) {
        long version = changes.get(changes.size() - 1).version();
        PartitionSummary summary = new PartitionSummary(version, "t", 0, 0, NONE, new TreeMap<>());
        return new PartitionCommit(expectedVersion, summary, List.of(), changes);
    }

    @Test
    @DisplayName("Each state change of a segment is recorded with its commit time")
    void lifecycle() {
        assertThat(history(partition)).isEmpty();
        Instant began = Instant.now();
        List<StateChange> expected = new ArrayList<>();
        SegmentRecord segment = Segments.started(0, 9);
        for (SegmentState state : SegmentState.values()) {
            PartitionCommit commit = partition.next(Segments.in(state, segment));
            partition.apply(commit);
            expected.addAll(commit.changes());
        }
        assertThat(history(partition)).hasSize(4).isEqualTo(expected);
        assertThat(drain(10, after -> listing().history(partition.key(), after, 10)))
                .allSatisfy(change -> assertThat(change.recordedAt())
                        .isBetween(began.minus(CLOCK_SKEW), Instant.now().plus(CLOCK_SKEW)));
    }

    @Test
    @DisplayName("Exactly the changes that a commit names are recorded, even two of one segment")
    void batch() {
        PartitionCommit next = partition.next(Map.of(3, 9L), Segments.finished(0, 9), Segments.finished(10, 19));
        SegmentRecord twice = next.segments().get(0);
        List<StateChange> changes = List.of(
                new StateChange.OfSegment(2, twice.segmentId(), null, COPY_SEGMENT_STARTED, 5, 50),
                new StateChange.OfSegment(4, UUID.randomUUID(), null, COPY_SEGMENT_FINISHED, 6, 60),
                new StateChange.OfSegment(7, twice.segmentId(), COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED, 7, 70));
        PartitionSummary summary = next.summary();
        partition.apply(new PartitionCommit(
                0,
                new PartitionSummary(
                        9, "t", summary.liveSegments(), summary.maxOffsetSpan(), NONE, summary.highestOffsets()),
                next.segments(),
                changes));
        assertThat(history(partition)).isEqualTo(changes);
    }

    @Test
    @DisplayName("The largest commit and extreme values are recorded")
    void extremes() {
        PartitionCommit most = partition.next(Segments.finished(store().maxSegmentsPerCommit()));
        partition.apply(most);
        assertThat(history(partition)).isEqualTo(most.changes());

        TestPartition far = newPartition();
        long version = 7_000_000_000L;
        List<StateChange> changes = List.of(
                new StateChange.OfSegment(
                        version - 2,
                        new UUID(-1, -1),
                        null,
                        DELETE_SEGMENT_FINISHED,
                        -1,
                        Long.MIN_VALUE,
                        StateChangeReason.TOPIC_DELETION),
                new StateChange.OfSegment(
                        version - 1, new UUID(0, 0), COPY_SEGMENT_FINISHED, COPY_SEGMENT_FINISHED, 0, Long.MAX_VALUE),
                new StateChange.OfPartition(version, NONE, DELETE_PARTITION_MARKED, Integer.MIN_VALUE, -1));
        far.apply(recording(0, changes));
        assertThat(history(far)).isEqualTo(changes);
    }

    @Test
    @DisplayName("The deletion of a partition is recorded")
    void partitionDeletion() {
        List<StateChange> expected = List.of(
                new StateChange.OfPartition(1, NONE, DELETE_PARTITION_MARKED, 3, 30),
                new StateChange.OfPartition(2, DELETE_PARTITION_MARKED, DELETE_PARTITION_STARTED, 4, 40),
                new StateChange.OfPartition(3, DELETE_PARTITION_STARTED, DELETE_PARTITION_FINISHED, 5, 50));
        for (StateChange change : expected) {
            partition.apply(recording(change.version() - 1, List.of(change)));
        }
        assertThat(history(partition)).isEqualTo(expected);
    }

    @Test
    @DisplayName("A conflicting or repeated commit records nothing")
    void conflict() {
        PartitionCommit first = partition.next(Segments.started(0, 9));
        PartitionCommit rival = partition.next(Segments.started(0, 9));
        partition.apply(first);
        assertThat(partition.commit(rival)).isEqualTo(CONFLICT);
        assertThat(partition.commit(first)).isEqualTo(CONFLICT);
        PartitionCommit second = partition.next(Segments.started(10, 19));
        PartitionCommit late = partition.next(Segments.started(10, 19));
        partition.apply(second);
        assertThat(partition.commit(late)).isEqualTo(CONFLICT);
        StateChange early = new StateChange.OfSegment(8, UUID.randomUUID(), null, COPY_SEGMENT_STARTED, 1, 1);
        assertThat(partition.commit(recording(7, List.of(early)))).isEqualTo(CONFLICT);
        assertThat(history(partition))
                .containsExactly(first.changes().get(0), second.changes().get(0));
    }

    @Test
    @DisplayName("The catalogue records applied events, but not refused, ignored or duplicate ones")
    void throughTheCatalogue() {
        PartitionKey key = partition.key();
        SegmentCatalogue catalogue =
                new SegmentCatalogue(store(), CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run);
        SegmentRecord segment = Segments.started(0, 9);
        UUID id = segment.segmentId();
        UUID unknown = UUID.randomUUID();
        List<MetadataEvent> events = List.of(
                new AddSegment(segment),
                new AddSegment(segment), // done already
                new UpdateSegment(unknown, COPY_SEGMENT_FINISHED, null, 9, 1), // refused
                new UpdateSegment(unknown, DELETE_SEGMENT_STARTED, null, 9, 2), // ignored
                new UpdateSegment(id, COPY_SEGMENT_FINISHED, null, 2, 3),
                new UpdateSegment(id, DELETE_SEGMENT_FINISHED, null, 9, 4), // refused
                new UpdateSegment(id, COPY_SEGMENT_FINISHED, null, 3, 5), // again, by another broker
                new DeletePartition(DELETE_PARTITION_MARKED, 4, 6),
                new DeletePartition(DELETE_PARTITION_MARKED, 9, 7)); // done already
        catalogue.writer().write(key, "orders", events, Deadline.in(Duration.ofSeconds(30)));
        catalogue
                .writer()
                .write(
                        key,
                        "orders",
                        List.of(new UpdateSegment(
                                id, DELETE_SEGMENT_STARTED, null, 5, 8, StateChangeReason.EXPIRATION)),
                        Deadline.in(Duration.ofSeconds(30)));
        assertThat(history(listing(), key, 10))
                .containsExactly(
                        new StateChange.OfSegment(
                                1, id, null, COPY_SEGMENT_STARTED, segment.brokerId(), segment.eventTimestampMs()),
                        new StateChange.OfSegment(2, id, COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED, 2, 3),
                        new StateChange.OfSegment(3, id, COPY_SEGMENT_FINISHED, COPY_SEGMENT_FINISHED, 3, 5),
                        new StateChange.OfPartition(4, NONE, DELETE_PARTITION_MARKED, 4, 6),
                        new StateChange.OfSegment(
                                5,
                                id,
                                COPY_SEGMENT_FINISHED,
                                DELETE_SEGMENT_STARTED,
                                5,
                                8,
                                StateChangeReason.EXPIRATION));
    }

    @Test
    @DisplayName("The history costs one row per change and no extra request")
    void cost() {
        CountingListener.Cost kept = costOfALifecycle(LONG_RETENTION.history());
        CountingListener.Cost notKept = costOfALifecycle(Duration.ZERO);
        assertThat(kept.requests()).isEqualTo(notKept.requests()).isEqualTo(4);
        assertThat(kept.rows()).isEqualTo(notKept.rows() + 4);
    }

    private CountingListener.Cost costOfALifecycle(Duration history) {
        CountingListener counted = new CountingListener();
        CatalogueStore store = open(new Retention(LONG_RETENTION.deletedSegments(), history), counted);
        SegmentRecord segment = Segments.started(0, 9);
        partition.put(Segments.started(50, 59));
        return counted.costOf(() -> {
            for (SegmentState state : SegmentState.values()) {
                PartitionCommit next = partition.next(Segments.in(state, segment));
                assertThat(store.commit(partition.key(), next)).isEqualTo(COMMITTED);
            }
        });
    }

    @Test
    @DisplayName("A retention of zero records nothing")
    void disabledHistory() {
        partition.put(Segments.started(0, 9));
        partition.through(keeping(Duration.ZERO)).put(Segments.started(10, 19), Segments.started(20, 29));
        partition.put(Segments.started(30, 39));
        assertThat(history(partition).stream().map(StateChange::version)).containsExactly(1L, 4L);
    }

    @Test
    @DisplayName("Each change is listed once and in order at any page size, even if a page splits a commit")
    void pages() {
        List<StateChange> expected = new ArrayList<>();
        for (int size : new int[] {1, 3, 1, 7, 2, 1}) {
            PartitionCommit commit = partition.next(Segments.finished(size));
            partition.commit(commit);
            expected.addAll(commit.changes());
        }
        CatalogueListing listing = listing();
        for (int limit : new int[] {1, 2, 3, 4, 5, 7, 14, 15, 16, 1000}) {
            assertThat(history(listing, partition.key(), limit))
                    .as("pages of %s", limit)
                    .isEqualTo(expected);
        }
        PartitionCommit later = partition.next(Segments.started(50, 59));
        List<RecordedChange> seen = drain(6, after -> {
            Page<RecordedChange> page = listing.history(partition.key(), after, 6);
            if (after == null) {
                partition.commit(later);
            }
            return page;
        });
        expected.addAll(later.changes());
        assertThat(seen.stream().map(RecordedChange::change))
                .as("with a commit between two pages")
                .containsExactlyElementsOf(expected);
    }

    @Test
    @DisplayName("Expired changes are hidden, and a purge removes only those, up to its limit")
    void purge() {
        TestPartition shortly = partition.through(keeping(Duration.ofSeconds(2)));
        for (int i = 0; i < 3; i++) {
            shortly.put(Segments.started(i, i));
        }
        partition.put(Segments.started(30, 39));
        PartitionSummary summary = partition.summary();
        Awaitility.await()
                .pollInterval(Duration.ofMillis(100))
                .atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(history(partition).stream().map(StateChange::version))
                        .containsExactly(4L));
        int due = harness().recordsExpireByThemselves() ? 0 : 3;
        CatalogueStore purger = open();
        assertThat(purger.purgeHistory(2)).isEqualTo(Math.min(due, 2));
        assertThat(purger.purgeHistory(2)).isEqualTo(Math.max(due - 2, 0));
        assertThat(purger.purgeHistory(2)).isZero();
        assertThat(history(partition).stream().map(StateChange::version)).containsExactly(4L);
        assertThat(partition.summary()).isEqualTo(summary);
        assertThat(partition.all()).hasSize(4);
    }

    @Test
    @DisplayName("The writer's retention sets a change's expiry, not the reader's or the purger's")
    void expiryFixedAtCommit() {
        partition.through(keeping(Duration.ofDays(365_000_000))).put(Segments.started(0, 9));
        keeping(Duration.ofMillis(1)).purgeHistory(1000);
        keeping(Duration.ZERO).purgeHistory(1000);
        assertThat(history(partition)).hasSize(1);
    }
}

package dev.shelfmark.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.shelfmark.audit.AuditException;
import dev.shelfmark.audit.Catalogue;
import dev.shelfmark.audit.Change;
import dev.shelfmark.audit.Changes;
import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.HistoryGapException;
import dev.shelfmark.audit.Partition;
import dev.shelfmark.audit.Segment;
import dev.shelfmark.audit.Topic;
import dev.shelfmark.audit.internal.ListingCatalogue;
import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.compat.harness.CorruptibleHarness;
import dev.shelfmark.compat.store.Segments;
import dev.shelfmark.compat.store.StoreContract;
import dev.shelfmark.compat.store.TestPartition;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collector;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** {@code shelfmark check} on every store, while brokers copy and delete. */
@DisplayName("Audit: check finds planted faults, and none in a healthy, busy catalogue")
abstract class AuditContract extends StoreContract {

    private static final int BUSY_PARTITIONS = 3;
    private static final int UPLOADS = 40;
    private static final int UPLOADS_A_CHECK = 10;
    private static final int KEPT = 8;

    private List<Finding> check(String clusterId) {
        try (CatalogueListing listing = harness().listing(StoreListener.NONE);
                StoreAdministration administration = harness().administration()) {
            return Surveys.findings(clusterId, listing, administration);
        }
    }

    /**
     * Copies and deletes as leaders do, one upload after another, with leader changes in between. It waits for a check now and then: in
     * memory all uploads may be over before the first.
     *
     * @param checks counted down as each check begins
     */
    private Callable<Boolean> leader(PartitionKey key, AtomicInteger working, List<CountDownLatch> checks) {
        SegmentCatalogue catalogue =
                new SegmentCatalogue(open(), CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run);
        return () -> {
            try {
                Deque<UUID> kept = new ArrayDeque<>();
                for (int i = 0; i < UPLOADS; i++) {
                    assertThat(checks.get(i / UPLOADS_A_CHECK).await(30, TimeUnit.SECONDS))
                            .as("a check")
                            .isTrue();
                    long start = i * 10L;
                    int epoch = i / 7;
                    TreeMap<Integer, Long> epochs = new TreeMap<>(Map.of(epoch, start));
                    if ((i + 1) / 7 > epoch) {
                        epochs.put(epoch + 1, start + 6);
                    }
                    UUID id = UUID.randomUUID();
                    write(
                            catalogue,
                            key,
                            new MetadataEvent.AddSegment(
                                    SegmentRecord.builder(id, start, start + 9, LeaderEpochs.of(epochs))
                                            .maxTimestampMs(System.currentTimeMillis())
                                            .sizeInBytes(1000)
                                            .txnIndexEmpty(true)
                                            .brokerId(1)
                                            .eventTimestampMs(System.currentTimeMillis())
                                            .build()));
                    write(catalogue, key, update(id, SegmentState.COPY_SEGMENT_FINISHED));
                    kept.add(id);
                    if (kept.size() > KEPT) {
                        UUID oldest = kept.remove();
                        write(catalogue, key, update(oldest, SegmentState.DELETE_SEGMENT_STARTED));
                        write(catalogue, key, update(oldest, SegmentState.DELETE_SEGMENT_FINISHED));
                    }
                }
                return true;
            } finally {
                working.decrementAndGet();
            }
        };
    }

    private static MetadataEvent update(UUID id, SegmentState state) {
        return new MetadataEvent.UpdateSegment(id, state, null, 1, System.currentTimeMillis());
    }

    private static void write(SegmentCatalogue catalogue, PartitionKey key, MetadataEvent event) {
        assertThat(catalogue.writer().write(key, "busy", List.of(event), Deadline.in(Duration.ofSeconds(30))))
                .containsExactly(new WriteOutcome.Done(true));
    }

    @Test
    @DisplayName("A feed gets each change once while brokers write, and fails once entries have expired")
    void aFeedFollowsTheHistory() throws Exception {
        Filter ofCluster = Filter.all().cluster(newCluster());
        Catalogue catalogue =
                ListingCatalogue.of(store(), closeLater(harness().listing(StoreListener.NONE)), Clock.systemUTC());
        AtomicReference<String> position = new AtomicReference<>(catalogue.newestPosition(ofCluster));
        AtomicInteger working = new AtomicInteger(BUSY_PARTITIONS);
        List<CountDownLatch> polls = Stream.generate(() -> new CountDownLatch(1))
                .limit(UPLOADS / UPLOADS_A_CHECK)
                .toList();
        List<Change> seen = new ArrayList<>();
        Runnable poll = () -> {
            Changes next = catalogue.changesAfter(Objects.requireNonNull(position.get()));
            seen.addAll(next.changes());
            position.set(next.position());
        };
        List<Callable<Boolean>> all = new ArrayList<>(List.of(() -> {
            for (int i = 0; working.get() > 0; i++) {
                polls.get(Math.min(i, polls.size() - 1)).countDown();
                try {
                    poll.run();
                } catch (AuditException e) {
                    assertThat(e.kind()).as("%s", e).isEqualTo(AuditException.Kind.UNAVAILABLE);
                }
            }
            return true;
        }));
        PartitionKey key = null;
        for (int i = 0; i < BUSY_PARTITIONS; i++) {
            key = TestPartition.of(store(), ofCluster.cluster().orElseThrow()).key();
            all.add(leader(key, working, polls));
        }
        Concurrently.run(all);
        poll.run();

        Collector<Change, ?, Map<Partition, List<Long>>> versions =
                Collectors.groupingBy(Change::partition, Collectors.mapping(Change::version, Collectors.toList()));
        assertThat(seen).hasSize(BUSY_PARTITIONS * (4 * UPLOADS - 2 * KEPT));
        assertThat(seen.stream().collect(versions))
                .isEqualTo(catalogue.history(ofCluster).collect(versions));

        CatalogueStore forgetful = open(new Retention(Duration.ofDays(1), Duration.ofSeconds(1)), StoreListener.NONE);
        write(
                new SegmentCatalogue(forgetful, CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run),
                Objects.requireNonNull(key),
                new MetadataEvent.AddSegment(Segments.started(1000, 1009)));
        Awaitility.await()
                .atMost(SLACK)
                .until(() -> catalogue.history(ofCluster).count() == seen.size());
        HistoryGapException gap = assertThrows(HistoryGapException.class, poll::run);
        assertThat(gap.partitions()).extracting(Partition::topicId).containsExactly(TextualId.of(key.topicId()));
        assertThat(catalogue.changesAfter(gap.position()).changes()).isEmpty();
    }

    @Test
    @DisplayName("The history of the last minute does not fetch older entries from a database")
    void aRecentHistoryFetchesNoOlderEntries() {
        TestPartition busy = TestPartition.of(store(), cluster);
        for (int i = 0; i < 20; i++) {
            busy.put(Segments.started(i, i));
        }
        busy.put(Segments.finished(20));
        CatalogueListing listing = closeLater(harness().listing(StoreListener.NONE));
        Instant later = Instant.now().plusSeconds(60);

        assertThat(listing.historySince(busy.key(), later.toEpochMilli(), null, 100)
                        .items())
                .isEmpty();
        assertThat(listing.historySince(busy.key(), later.minusSeconds(3600).toEpochMilli(), null, 100)
                        .items())
                .hasSize(40);
    }

    @Test
    @DisplayName("The record of a gap, ended or not, is listed but counts in no total")
    void theRecordOfAGapCountsInNoTotal() {
        TestPartition partition = TestPartition.of(store(), newCluster());
        SegmentState deleted = SegmentState.DELETE_SEGMENT_FINISHED;
        partition.put(
                of(deleted, 0, 99).toBuilder().brokerId(SegmentRecord.ENDED_GAP).build());
        partition.put(of(deleted, 100, 199));
        partition.put(of(deleted, 200, 299).toBuilder()
                .brokerId(SegmentRecord.GIVEN_UP_GAP)
                .build());
        Catalogue catalogue =
                ListingCatalogue.of(store(), closeLater(harness().listing(StoreListener.NONE)), Clock.systemUTC());
        Filter ofCluster = Filter.all().cluster(partition.key().clusterId());

        for (Filter filter : List.of(
                ofCluster.states(Segment.State.DELETE_SEGMENT_FINISHED),
                ofCluster.states(List.of(Segment.State.values())))) {
            List<Segment> counted = new ArrayList<>();
            List<Topic> topics = catalogue.topics(filter, counted::add);

            assertThat(counted).map(Segment::startOffset).containsExactly(100L);
            assertThat(topics).map(Topic::totals).singleElement().satisfies(totals -> {
                assertThat(totals.segments()).isOne();
                assertThat(totals.startOffset()).hasValue(100);
                assertThat(totals.endOffset()).hasValue(199);
            });
            assertThat(catalogue.topics(filter)).isEqualTo(topics);
            assertThat(catalogue.segments(filter))
                    .filteredOn(Segment::standsForGap)
                    .map(Segment::startOffset)
                    .containsExactlyInAnyOrder(0L, 200L);
        }
    }

    private static SegmentRecord of(SegmentState state, long start, long end) {
        return Segments.in(state, Segments.started(start, end));
    }

    /** Plants faults and returns the expected findings. */
    private Map<String, FindingCause> plant(String clusterId) {
        Map<FindingCause, SegmentRecord[]> faults = Map.of(
                FindingCause.INNER_GAP,
                new SegmentRecord[] {Segments.finished(0, 9), Segments.finished(20, 29)},
                FindingCause.DANGLING_COPY,
                new SegmentRecord[] {Segments.finished(0, 9), Segments.started(10, 19)},
                FindingCause.DANGLING_DELETE,
                new SegmentRecord[] {Segments.finished(0, 9), of(SegmentState.DELETE_SEGMENT_STARTED, 5, 9)},
                FindingCause.EPOCHS_OUTSIDE_SEGMENT,
                new SegmentRecord[] {
                    Segments.in(
                            SegmentState.COPY_SEGMENT_FINISHED,
                            Segments.started(UUID.randomUUID(), 5, 9, LeaderEpochs.of(3, 2)))
                },
                FindingCause.PURGE_BACKLOG,
                new SegmentRecord[] {of(SegmentState.DELETE_SEGMENT_FINISHED, 0, 9), Segments.finished(10, 19)});
        Map<String, FindingCause> expected = new HashMap<>();
        faults.forEach((kind, segments) -> {
            TestPartition partition = TestPartition.of(store(), clusterId);
            for (SegmentRecord segment : segments) {
                assertThat(partition.commit(partition.next(Map.of(3, segment.endOffset()), segment)))
                        .isEqualTo(new CommitResult.Committed());
            }
            expected.put(TextualId.of(partition.key().topicId()), kind);
        });
        TestPartition tooLow = TestPartition.of(store(), clusterId);
        tooLow.commit(tooLow.next(Map.of(3, 8L), Segments.finished(0, 9)));
        expected.put(TextualId.of(tooLow.key().topicId()), FindingCause.HIGHEST_OFFSET_TOO_LOW);
        if (harness() instanceof CorruptibleHarness spoilable) {
            TestPartition spoiled = TestPartition.of(store(), clusterId);
            SegmentRecord segment = spoiled.putOne(of(SegmentState.DELETE_SEGMENT_STARTED, 0, 9));
            spoilable.corruptSegmentState(spoiled.key(), segment.segmentId());
            expected.put(TextualId.of(spoiled.key().topicId()), FindingCause.UNREADABLE_ROW);
        }
        return expected;
    }

    @Test
    @DisplayName("Every check finds each planted fault once, and does not report work in flight")
    void reportsPlantedFaultsButNotWorkInFlight() throws Exception {
        String clusterId = newCluster();
        Map<String, FindingCause> expected = plant(clusterId);
        AtomicInteger working = new AtomicInteger(BUSY_PARTITIONS);
        List<CountDownLatch> checks = Stream.generate(() -> new CountDownLatch(1))
                .limit(UPLOADS / UPLOADS_A_CHECK)
                .toList();
        List<Callable<Boolean>> all = new ArrayList<>();
        all.add(() -> {
            for (CountDownLatch begun : checks) {
                begun.countDown();
                runCheck(clusterId, expected);
            }
            while (working.get() > 0) {
                runCheck(clusterId, expected);
            }
            runCheck(clusterId, expected);
            return true;
        });
        for (int i = 0; i < BUSY_PARTITIONS; i++) {
            all.add(leader(TestPartition.of(store(), clusterId).key(), working, checks));
        }
        Concurrently.run(all);
    }

    private void runCheck(String clusterId, Map<String, FindingCause> expected) {
        Map<String, FindingCause> found = new HashMap<>();
        for (Finding anomaly : check(clusterId)) {
            assertThat(found.put(anomaly.place().topicId(), anomaly.cause()))
                    .as("a second anomaly of one fault: %s", anomaly)
                    .isNull();
        }
        assertThat(found).isEqualTo(expected);
    }
}

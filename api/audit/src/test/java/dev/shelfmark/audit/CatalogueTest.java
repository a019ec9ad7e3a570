package dev.shelfmark.audit;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.shelfmark.audit.AuditException.Kind;
import dev.shelfmark.audit.internal.ListingCatalogue;
import dev.shelfmark.audit.internal.SettingsFile;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.Matches;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.admin.SegmentSearch;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The API on the store in memory. The stores' contracts ensure that the other stores list and add up in the same way. */
final class CatalogueTest {

    private static final Instant NOW = Instant.parse("2026-06-01T00:00:00Z");
    private static final Clock CLOCK = Clock.fixed(NOW, ZoneOffset.UTC);
    private static final Filter ORDERS = Filter.all().topic("orders");

    private final InMemoryCatalogueStore.Database database = new InMemoryCatalogueStore.Database(CLOCK);
    private final CatalogueStore store = new InMemoryCatalogueStore(
            database, new Retention(Duration.ofDays(7), Duration.ofDays(7)), StoreListener.NONE);
    private final PartitionKey orders0 = new PartitionKey("c", new UUID(1, 1), 0);
    private final PartitionKey orders1 = new PartitionKey("c", new UUID(1, 1), 1);
    private final PartitionKey payments = new PartitionKey("c", new UUID(2, 2), 0);
    private final Catalogue catalogue = ListingCatalogue.of(store, new WatchedListing(), CLOCK);

    private int pagesOfSegments;
    private int pagesOfPartitions;
    private int searches;
    private int listsOfClusters;
    private final List<PartitionKey> historiesRead = new ArrayList<>();
    private int mostIdsBetweenCommits = Integer.MAX_VALUE;
    private UnaryOperator<CatalogueListing.Listed<SegmentRecord>> damage = UnaryOperator.identity();

    @BeforeEach
    void register() {
        database.putCluster(new ClusterRecord("c", ClusterState.READY, 1, NOW, "test", ""));
    }

    private static Instant daysAgo(int days) {
        return NOW.minus(Duration.ofDays(days));
    }

    private void apply(PartitionKey key, List<MetadataEvent> events) {
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        PartitionSummary summary = store.read(key, new Selection.All(), row -> rows.put(row.segmentId(), row));
        PartitionUpdate update = new PartitionUpdate(summary, rows::get);
        events.forEach(event -> update.apply(key.equals(payments) ? "payments" : "orders", event));
        store.commit(key, update.commit().orElseThrow());
    }

    /** Adds a segment of ten offsets and 100 bytes, and takes it through the states up to the given one. */
    private String put(PartitionKey key, long start, int epoch, int ageInDays, SegmentState state) {
        long time = daysAgo(ageInDays).toEpochMilli();
        SegmentRecord segment = SegmentRecord.builder(
                        UUID.randomUUID(), start, start + 9, LeaderEpochs.of(epoch, start))
                .sizeInBytes(100)
                .maxTimestampMs(time)
                .eventTimestampMs(time)
                .build();
        List<MetadataEvent> events = new ArrayList<>(List.of(new MetadataEvent.AddSegment(segment)));
        for (int code = 1; code <= state.code(); code++) {
            events.add(new MetadataEvent.UpdateSegment(
                    segment.segmentId(),
                    SegmentState.ofCode(code),
                    CustomMetadata.of(new byte[] {4, 2}),
                    7,
                    time,
                    code > 1 ? StateChangeReason.EXPIRATION : null));
        }
        apply(key, events);
        return TextualId.of(segment.segmentId());
    }

    private void fill() {
        put(orders0, 0, 1, 40, DELETE_SEGMENT_FINISHED);
        put(orders0, 10, 1, 30, DELETE_SEGMENT_STARTED);
        put(orders0, 20, 1, 20, COPY_SEGMENT_FINISHED);
        put(orders0, 30, 1, 0, COPY_SEGMENT_FINISHED);
        put(orders0, 40, 1, 0, COPY_SEGMENT_STARTED);
        put(orders1, 100, 1, 10, COPY_SEGMENT_FINISHED);
        put(payments, 200, 1, 50, COPY_SEGMENT_FINISHED);
    }

    private List<Long> starts(Filter filter) {
        return catalogue.segments(filter).map(Segment::startOffset).toList();
    }

    private static void assertFails(Kind kind, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        AuditException.class, e -> assertThat(e.kind()).isEqualTo(kind));
    }

    @Test
    void eachConditionNarrowsTheSegments() {
        fill();

        assertThat(starts(Filter.all())).containsExactly(10L, 20L, 30L, 40L, 100L, 200L);
        assertThat(starts(Filter.all().topic("pay*"))).containsExactly(200L);
        assertThat(starts(ORDERS.partition(1))).containsExactly(100L);
        assertThat(starts(ORDERS.olderThan(daysAgo(20)))).containsExactly(10L);
        assertThat(starts(ORDERS.since(daysAgo(20)).until(NOW))).containsExactly(20L, 100L);
        assertThat(starts(ORDERS.partition(0).fromOffset(39))).containsExactly(30L, 40L);
        assertThat(starts(ORDERS.states(Segment.State.DELETE_SEGMENT_FINISHED, Segment.State.COPY_SEGMENT_STARTED)))
                .containsExactly(40L, 0L);
        assertThat(starts(ORDERS.since(Instant.MIN).until(Instant.MAX))).hasSize(5);
        assertThat(starts(Filter.all().topic("unknown"))).isEmpty();
    }

    @Test
    void totalsCountFinishedSegmentsByDefault() {
        fill();

        List<Topic> topics = catalogue.topics(Filter.all());

        assertThat(topics).extracting(Topic::name).containsExactly("orders", "payments");
        assertThat(topics.get(0).totals())
                .isEqualTo(new Totals(
                        3,
                        300,
                        100,
                        OptionalLong.of(20),
                        OptionalLong.of(109),
                        Optional.of(daysAgo(20)),
                        Optional.of(NOW)));
        assertThat(topics.get(0).partitions())
                .extracting(
                        each -> each.partition().toString(),
                        each -> each.totals().segments(),
                        PartitionTotals::liveSegments)
                .containsExactly(tuple("orders-0", 2L, 4L), tuple("orders-1", 1L, 1L));
    }

    @Test
    void totalsAgreeWithTheSegmentsOfTheSameFilter() {
        fill();
        Filter finished = Filter.all().states(Segment.State.COPY_SEGMENT_FINISHED);
        for (Filter filter : List.of(
                finished.olderThan(daysAgo(15)),
                finished.fromOffset(30),
                finished.segment(put(payments, 210, 1, 0, COPY_SEGMENT_FINISHED)),
                Filter.all().states(Set.of(Segment.State.values())))) {
            List<Segment> counted = new ArrayList<>();
            List<Topic> topics = catalogue.topics(filter, counted::add);

            assertThat(counted)
                    .as("%s", filter)
                    .isNotEmpty()
                    .isEqualTo(catalogue.segments(filter).toList());
            assertThat(catalogue.topics(filter)).as("%s", filter).isEqualTo(topics);
            assertThat(topics.stream()
                            .mapToLong(topic -> topic.totals().segments())
                            .sum())
                    .isEqualTo(counted.size());
        }
    }

    @Test
    void underTheDeletionMarkNoSegmentIsFinished() {
        UUID id = TextualId.parse(put(orders0, 0, 1, 1, COPY_SEGMENT_FINISHED));
        apply(orders0, List.of(new MetadataEvent.MarkSegments(List.of(id), NOW.toEpochMilli())));
        Partition partition = catalogue.partitions(ORDERS).get(0);

        assertThat(catalogue.segments(ORDERS))
                .extracting(Segment::state)
                .containsExactly(Segment.State.DELETE_SEGMENT_STARTED);
        assertThat(starts(ORDERS.states(Segment.State.DELETE_SEGMENT_STARTED))).containsExactly(0L);
        assertThat(starts(ORDERS.states(Segment.State.COPY_SEGMENT_FINISHED))).isEmpty();
        assertThat(catalogue.topics(ORDERS).get(0).totals().segments()).isZero();
        assertThat(catalogue
                        .topics(ORDERS.states(Segment.State.DELETE_SEGMENT_STARTED))
                        .get(0)
                        .totals()
                        .segments())
                .isOne();
        assertThat(catalogue.lookUp(partition, 5).segment()).isEmpty();
        assertThat(catalogue.lookUpTime(partition, Instant.EPOCH, 0).segment()).isEmpty();
        assertThat(catalogue.history(ORDERS))
                .extracting(change -> change.segment().orElseThrow().state())
                .containsOnly(Segment.State.DELETE_SEGMENT_STARTED);
    }

    @Test
    void aLookupAnswersLikeABroker() {
        put(orders0, 0, 1, 3, COPY_SEGMENT_FINISHED);
        String uploadedAgain = put(orders0, 0, 1, 2, COPY_SEGMENT_FINISHED);
        String ofLaterEpoch = put(orders0, 5, 2, 1, COPY_SEGMENT_FINISHED);
        Partition partition = catalogue.partitions(ORDERS).get(0);
        assertThat(catalogue.lookUpTime(partition, daysAgo(1), 0).segment().map(Segment::id))
                .contains(ofLaterEpoch);
        assertThat(catalogue.lookUp(partition, 7, 1).segment().map(Segment::id)).contains(uploadedAgain);
        assertThat(catalogue.lookUp(partition, 4).segment().map(Segment::id)).contains(uploadedAgain);
        assertThat(catalogue.lookUp(partition, 7).segment().map(Segment::id)).contains(ofLaterEpoch);
        assertThat(catalogue.lookUp(partition, 7).candidates())
                .extracting(Lookup.Candidate::answer)
                .containsExactly(true, false, false);
        assertThat(catalogue.lookUp(partition, 15).segment()).isEmpty();

        put(orders0, 5, 3, 0, COPY_SEGMENT_STARTED);

        assertThat(catalogue.lookUpTime(partition, daysAgo(1), 0).candidates())
                .as("once epoch 3 has begun to upload the same offsets")
                .extracting(Lookup.Candidate::answer)
                .containsExactly(false);
        assertThat(catalogue.lookUp(partition, 7).segment()).isEmpty();
    }

    @Test
    void aSegmentBeyondTheUploadsOfTheNewLeaderIsAbandonedByOffsetAsByTime() {
        String kept = put(orders0, 0, 0, 9, COPY_SEGMENT_FINISHED);
        put(orders0, 10, 0, 8, COPY_SEGMENT_FINISHED);
        put(orders0, 20, 0, 2, COPY_SEGMENT_FINISHED);
        put(orders0, 10, 1, 5, COPY_SEGMENT_FINISHED);
        Partition partition = catalogue.partitions(ORDERS).get(0);

        for (Lookup lookup : List.of(catalogue.lookUp(partition, 20), catalogue.lookUpTime(partition, daysAgo(3), 0))) {
            assertThat(lookup.segment()).isEmpty();
            assertThat(lookup.candidates())
                    .singleElement()
                    .extracting(Lookup.Candidate::why)
                    .asString()
                    .contains("abandoned");
        }
        assertThat(catalogue.lookUp(partition, 9).segment().map(Segment::id)).contains(kept);
    }

    @ParameterizedTest
    @EnumSource(ClusterState.class)
    void everyQuestionFailsUnlessTheCatalogueIsTheSourceOfTruth(ClusterState state) {
        fill();
        Partition partition = catalogue.partitions(ORDERS).get(0);
        database.putCluster(new ClusterRecord("c", state, 2, NOW, "test", ""));
        database.putCluster(new ClusterRecord("current", ClusterState.READY, 1, NOW, "test", ""));
        String position = catalogue.newestPosition(Filter.all());
        List<Consumer<Catalogue>> questions = List.of(
                asked -> asked.partitions(ORDERS),
                asked -> asked.topics(ORDERS),
                asked -> asked.topics(ORDERS, segment -> {}),
                asked -> asked.segments(Filter.all().topic("created since")),
                asked -> asked.lookUp(partition, 25),
                asked -> asked.lookUp(partition, 25, 1),
                asked -> asked.lookUpTime(partition, NOW, 0),
                asked -> asked.history(ORDERS).forEach(change -> {}),
                asked -> asked.changesAfter(position));

        for (Consumer<Catalogue> question : questions) {
            if (state.sourceOfTruth() == ClusterState.SourceOfTruth.CATALOGUE) {
                question.accept(catalogue);
            } else {
                assertFails(Kind.OUTDATED, () -> question.accept(catalogue.onUnreadable(row -> {})));
                assertThatThrownBy(() -> question.accept(catalogue))
                        .hasMessageContainingAll("cluster c", "allowingOutdated");
            }
            question.accept(catalogue.allowingOutdated().onUnreadable(row -> {}));
        }
        assertThat(catalogue.topics(Filter.all().cluster("current"))).isEmpty();
        assertThat(catalogue.allowingOutdated().segments(ORDERS)).hasSize(5);
    }

    @Test
    void theHistoryAndAFeedFirstDeliverWhatWasRecorded() {
        put(orders0, 0, 1, 1, COPY_SEGMENT_FINISHED);
        database.putCluster(new ClusterRecord("c", ClusterState.BRIDGED, 2, NOW, "test", ""));
        List<Change> delivered = new ArrayList<>();

        assertFails(Kind.OUTDATED, () -> catalogue.history(ORDERS).forEach(delivered::add));
        Changes last = catalogue.changesAfter(catalogue.oldestPosition(ORDERS));

        assertThat(last.changes()).hasSize(2).isEqualTo(delivered);
        assertThat(last.hasMore()).isTrue();
        assertFails(Kind.OUTDATED, () -> catalogue.changesAfter(last.position()));
    }

    @Test
    void theStoreFiltersSegmentsAndOnlyOnePartitionsHistoryIsReadForASegment() {
        fill();
        String id = put(orders1, 110, 1, 0, DELETE_SEGMENT_FINISHED);

        assertThat(starts(Filter.all().states(Segment.State.COPY_SEGMENT_STARTED)))
                .containsExactly(40L);
        assertThat(searches).isPositive();
        assertThat(catalogue.history(Filter.all().segment(id))).hasSize(4);
        assertThat(historiesRead).containsExactly(orders1);
    }

    @Test
    void theHistorySaysWhoDeletedASegment() {
        put(orders0, 10, 1, 1, COPY_SEGMENT_FINISHED);
        String id = put(orders0, 0, 1, 40, DELETE_SEGMENT_FINISHED);

        assertThat(catalogue.history(ORDERS)).extracting(Change::version).containsExactly(1L, 2L, 3L, 4L, 5L, 6L);
        assertThat(catalogue.history(ORDERS.segment(id))).hasSize(4);
        assertThat(catalogue.history(ORDERS.until(NOW))).isEmpty();
        assertThat(catalogue.history(ORDERS.states(Segment.State.DELETE_SEGMENT_STARTED)))
                .extracting(
                        Change::brokerId,
                        Change::from,
                        Change::reason,
                        change -> change.segment().map(Segment::endOffset))
                .containsExactly(tuple(
                        7,
                        Optional.of(Change.State.COPY_SEGMENT_FINISHED),
                        Optional.of(Change.Reason.EXPIRATION),
                        Optional.of(9L)));
        assertThatThrownBy(() -> catalogue.history(ORDERS.olderThan(NOW))).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aStreamReadsOnlyAsFarAsItIsConsumed() {
        IntStream.range(0, 5).forEach(i -> put(orders0, 10L * i, 1, 1, COPY_SEGMENT_FINISHED));
        put(orders1, 0, 1, 1, COPY_SEGMENT_FINISHED);

        Iterator<Segment> segments = catalogue.segments(ORDERS).iterator();
        assertThat(pagesOfSegments).isZero();
        assertThat(List.of(segments.next(), segments.next(), segments.next())).hasSize(3);
        assertThat(pagesOfSegments).isEqualTo(2);
    }

    @Test
    void theFilterOfOnePartitionDoesNotSearchTheCluster() {
        fill();
        Partition partition = catalogue.partitions(ORDERS).get(1);
        pagesOfPartitions = 0;

        assertThat(starts(Filter.of(partition))).containsExactly(100L);
        assertThat(pagesOfPartitions).isZero();
        assertThat(catalogue.partitions(Filter.of(partition).partition(9))).isEmpty();
    }

    @Test
    void anUnreadableRowFailsTheCallUnlessAHandlerTakesIt() {
        fill();
        damage = item -> item instanceof CatalogueListing.Found<SegmentRecord> found
                        && found.value().startOffset() == 20
                ? new CatalogueListing.Unreadable<>("x", "unknown state")
                : item;
        List<UnreadableRow> told = new ArrayList<>();
        Catalogue tolerant = catalogue.onUnreadable(told::add);

        assertFails(Kind.UNREADABLE, () -> starts(ORDERS));
        assertFails(Kind.UNREADABLE, () -> catalogue.topics(ORDERS));
        assertThat(tolerant.segments(ORDERS)).extracting(Segment::startOffset).containsExactly(10L, 30L, 40L, 100L);
        assertThat(tolerant.topics(ORDERS).get(0).totals().segments()).isEqualTo(2);
        assertThat(told).extracting(UnreadableRow::reason).containsExactly("unknown state", "unknown state");
    }

    @Test
    void aStoreThatFailsInTheMiddleOfAStreamEndsItWithAnException() {
        fill();
        Iterator<Segment> segments = catalogue.segments(ORDERS).iterator();
        assertThat(segments.next().startOffset()).isEqualTo(10);
        damage = item -> {
            throw new StoreException.Unavailable("the server has gone", null);
        };

        assertFails(Kind.UNAVAILABLE, () -> segments.forEachRemaining(segment -> {}));
    }

    @Test
    void aStreamThatHasFailedDoesNotContinueWithoutAPartition() {
        fill();
        Iterator<Segment> segments = catalogue.segments(ORDERS).iterator();
        damage = item -> {
            throw new StoreException.Unavailable("the server has gone", null);
        };
        assertFails(Kind.UNAVAILABLE, segments::hasNext);
        damage = UnaryOperator.identity();

        assertFails(Kind.UNAVAILABLE, segments::hasNext);
        assertThat(starts(ORDERS)).hasSize(5);
    }

    @Test
    void aStreamOfAClosedCatalogueIsAMistakeRatherThanAnOutage() {
        fill();
        Iterator<Segment> segments =
                catalogue.onUnreadable(row -> {}).segments(ORDERS).iterator();
        catalogue.close();

        assertThatThrownBy(segments::hasNext).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(catalogue::clusters).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void theHistoryOfABusyPartitionIsReadInSmallerPieces() {
        fill();
        mostIdsBetweenCommits = 2;

        assertThat(catalogue.history(ORDERS))
                .hasSize(14)
                .allMatch(change -> change.segment().isPresent());
    }

    @Test
    void anUnknownClusterIsNotAnEmptyOne() {
        assertThat(catalogue.clusters()).containsExactly(new Cluster("c", "ready", NOW, true));
        assertFails(Kind.UNKNOWN_CLUSTER, () -> catalogue.topics(Filter.all().cluster("other")));
    }

    @Test
    void aCopyOfTheMetadataTopicComesWithAWarning() {
        assertThat(catalogue.warnings(Filter.all())).isEmpty();

        database.putCluster(new ClusterRecord("c", ClusterState.BRIDGED, 2, NOW, "test", ""));

        assertThat(catalogue.warnings(Filter.all())).hasSize(1);
        assertThat(catalogue.clusters()).extracting(Cluster::sourceOfTruth).containsExactly(false);
    }

    @Test
    void whatBrokersDoubtComesWithAWarning() {
        fill();
        store.initCatalogueId("c", "id");
        BrokerStatus quarantining = BrokerStatus.of("id")
                .withQuarantine(QuarantineNotice.of(
                        List.of(
                                new QuarantinedPartition(orders1, "orders", Quarantine.lostCommits(Long.MAX_VALUE)),
                                new QuarantinedPartition(payments, "payments", Quarantine.lostCommits(1))),
                        0));
        store.putBrokerRecord("c", new BrokerRecord(1, 1, quarantining));

        assertThat(catalogue.warnings(Filter.all())).singleElement().asString().contains("orders-1");
        assertThat(catalogue.warnings(ORDERS.partition(0))).isEmpty();

        Refusal refusal = new Refusal(Refusal.Kind.OLDER_CATALOGUE, "id", Set.of(), "it is older");
        store.putBrokerRecord("c", new BrokerRecord(2, 1, BrokerStatus.of("id").withPause(refusal)));

        assertThat(catalogue.warnings(ORDERS.partition(0)))
                .singleElement()
                .asString()
                .contains(refusal.reason());
    }

    @Test
    void aQuestionAboutAQuarantinedPartitionFailsUntilTheQuarantineEnds() {
        fill();
        store.initCatalogueId("c", "id");
        Partition doubted = catalogue.partitions(ORDERS.partition(1)).get(0);
        Partition healthy = catalogue.partitions(ORDERS.partition(0)).get(0);
        Quarantine quarantine =
                Quarantine.lostCommits(store.listing().summary(orders1).version() + 1);
        QuarantineNotice notice =
                QuarantineNotice.of(List.of(new QuarantinedPartition(orders1, "orders", quarantine)), 0);
        store.putBrokerRecord("c", new BrokerRecord(1, 1, BrokerStatus.of("id").withQuarantine(notice)));
        List<Consumer<Catalogue>> questions = List.of(
                each -> each.partitions(ORDERS),
                each -> each.topics(ORDERS),
                each -> each.segments(Filter.all()),
                each -> each.history(ORDERS).forEach(change -> {}),
                each -> each.lookUp(doubted, 100),
                each -> each.lookUpTime(doubted, NOW, 0));

        for (Consumer<Catalogue> question : questions) {
            assertFails(Kind.OUTDATED, () -> question.accept(catalogue));
            assertThatThrownBy(() -> question.accept(catalogue))
                    .hasMessageContainingAll("orders-1", "shelfmark repair", "allowingOutdated");
            question.accept(catalogue.allowingOutdated());
        }
        assertThat(starts(ORDERS.partition(0))).containsExactly(10L, 20L, 30L, 40L);
        assertThat(starts(Filter.all().topic("payments"))).containsExactly(200L);
        catalogue.lookUp(healthy, 20);
        assertThat(catalogue.changesAfter(catalogue.oldestPosition(ORDERS)).changes())
                .as("a feed reports lost changes as a gap instead")
                .isNotEmpty();

        put(orders1, 110, 1, 0, COPY_SEGMENT_FINISHED);
        questions.forEach(question -> question.accept(catalogue));
    }

    @Test
    void aLookupListsNoClustersUnlessItsOwnIsUnknown() {
        fill();
        Partition partition = catalogue.partitions(ORDERS).get(0);
        listsOfClusters = 0;

        catalogue.lookUp(partition, 20);

        assertThat(listsOfClusters).isZero();
        assertFails(Kind.UNKNOWN_CLUSTER, () -> catalogue.warnings(Filter.all().cluster("other")));
    }

    @Test
    void aQuestionFailsWhileBrokersRefuseTheCatalogue() {
        fill();
        store.initCatalogueId("c", "id");
        Refusal refusal = new Refusal(Refusal.Kind.OLDER_CATALOGUE, "id", Set.of(), "it is older");
        store.putBrokerRecord("c", new BrokerRecord(2, 1, BrokerStatus.of("id").withPause(refusal)));

        assertFails(Kind.OUTDATED, () -> catalogue.segments(ORDERS));
        assertThat(catalogue.allowingOutdated().segments(ORDERS)).hasSize(5);
    }

    @Test
    void readingTheCustomMetadataDoesNotChangeASegment() {
        put(orders0, 0, 1, 1, COPY_SEGMENT_FINISHED);
        Segment segment = catalogue.segments(ORDERS).findFirst().orElseThrow();

        assertThat(segment.customMetadata().orElseThrow().get()).isEqualTo((byte) 4);
        assertThat(catalogue.segments(ORDERS)).containsExactly(segment);
    }

    @Test
    void aByteOrderMarkIsNoPartOfTheFirstKey(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("marked"), "\uFEFFstore=jdbc");

        assertThat(SettingsFile.read(file).pluginSettings()).isEqualTo(Map.of("store", "jdbc"));
    }

    @Test
    void wrongSettingsAreNamedAsSuch() {
        assertFails(Kind.SETTINGS, () -> Catalogue.open(Map.of()));
        assertFails(Kind.SETTINGS, () -> Catalogue.open(Map.of("rlmm.config.store", "jdbc")));
        assertFails(Kind.SETTINGS, () -> Catalogue.open(Path.of("no such file")));
    }

    @Test
    void everyStoredConstantHasOneInTheApi() {
        List<String> ofChanges =
                List.of(Change.State.values()).stream().map(Enum::name).toList();

        assertThat(SegmentState.values()).allSatisfy(state -> Segment.State.valueOf(state.name()));
        assertThat(SegmentState.values()).extracting(Enum::name).isSubsetOf(ofChanges);
        assertThat(PartitionDeletion.values())
                .extracting(Enum::name)
                .filteredOn(name -> name.startsWith("DELETE_"))
                .isSubsetOf(ofChanges);
        assertThat(StateChangeReason.values()).allSatisfy(reason -> Change.Reason.valueOf(reason.name()));
    }

    /** Lists two segments on a page, counts these pages, and lets a test damage their rows. */
    private final class WatchedListing implements CatalogueListing {

        @Override
        public Page<SegmentRecord> segments(PartitionKey key, Kept kept, @Nullable String after, int limit) {
            pagesOfSegments++;
            Page<SegmentRecord> page = store.listing().segments(key, kept, after, 2);
            return new Page<>(page.items().stream().map(damage).toList(), page.next());
        }

        @Override
        public Matches search(List<PartitionKey> keys, Kept kept, SegmentSearch search, @Nullable String after) {
            searches++;
            return CatalogueListing.super.search(keys, kept, search, after);
        }

        @Override
        public void verify() {}

        @Override
        public List<ClusterRecord> clusters() {
            listsOfClusters++;
            return store.listing().clusters();
        }

        @Override
        public Page<ListedPartition> partitions(String clusterId, @Nullable String after, int limit) {
            pagesOfPartitions++;
            return store.listing().partitions(clusterId, after, limit);
        }

        @Override
        public Page<RecordedChange> history(PartitionKey key, @Nullable String after, int limit) {
            historiesRead.add(key);
            return store.listing().history(key, after, limit);
        }

        @Override
        public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
            if (selection instanceof Selection.ById wanted
                    && wanted.segmentIds().size() > mostIdsBetweenCommits) {
                throw new StoreException.PartialCommit("a commit fell into each attempt");
            }
            return store.read(key, selection, segments);
        }

        @Override
        public void close() {}
    }
}

package dev.shelfmark.audit;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.shelfmark.audit.internal.ListingCatalogue;
import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.lang.reflect.Proxy;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What counts as a gap in the history, with a clock that the tests move. */
final class HistoryFeedTest {

    private static final Duration KEPT = Duration.ofDays(7);
    private static final PartitionKey ORDERS = new PartitionKey("c", new UUID(1, 1), 0);
    private static final PartitionKey OTHER = new PartitionKey("c", new UUID(1, 1), 1);

    private record Committed(Instant at, PartitionKey key, PartitionCommit commit, Duration kept) {}

    private Instant now = Instant.parse("2026-06-01T00:00:00Z");
    private final Clock clock = ((InstantSource) () -> now).withZone(ZoneOffset.UTC);
    private final Random random = new Random(1);
    private final List<Committed> log = new ArrayList<>();
    private InMemoryCatalogueStore.Database database = newDatabase();
    private Duration kept = KEPT;
    private boolean importing;
    private long rowsRead;
    private long nextOffset;
    private String position = catalogue().newestPosition(Filter.all());

    private InMemoryCatalogueStore.Database newDatabase() {
        InMemoryCatalogueStore.Database empty = new InMemoryCatalogueStore.Database(clock);
        empty.putCluster(new ClusterRecord("c", ClusterState.READY, 1, now, "test", "", CatalogueCondition.ORDINARY));
        return empty;
    }

    private CatalogueStore store(Duration history) {
        return new InMemoryCatalogueStore(database, new Retention(KEPT, history), new StoreListener() {
            @Override
            public void requested(String operation, long rows, long nanos) {
                rowsRead += rows;
            }

            @Override
            public void retried(String operation, String reason) {}
        });
    }

    private Catalogue catalogue() {
        return ListingCatalogue.of(store(KEPT), store(KEPT).listing(), clock);
    }

    private PartitionSummary commit(PartitionKey key, PartitionUpdate update) {
        now = now.plusSeconds(1);
        PartitionCommit commit = update.commit().orElseThrow();
        apply(
                importing
                        ? new Committed(now, key, commit, Duration.ZERO)
                        : new Committed(now, key, commit.stamped(random), kept));
        return store(KEPT).listing().summary(key);
    }

    private void apply(Committed each) {
        assertThat(store(each.kept()).commit(each.key(), each.commit())).isEqualTo(new CommitResult.Committed());
        log.add(each);
    }

    private Map<UUID, SegmentRecord> rows(PartitionKey key) {
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        store(KEPT).read(key, new Selection.All(), row -> rows.put(row.segmentId(), row));
        return rows;
    }

    private PartitionSummary change(PartitionKey key, Consumer<PartitionUpdate> change) {
        PartitionUpdate update = new PartitionUpdate(store(KEPT).listing().summary(key), rows(key)::get);
        change.accept(update);
        return commit(key, update);
    }

    private void move(PartitionUpdate update, UUID id, SegmentState state) {
        update.apply(
                "orders",
                new MetadataEvent.UpdateSegment(id, state, null, 1, now.toEpochMilli(), StateChangeReason.EXPIRATION));
    }

    private UUID upload(PartitionUpdate update) {
        long start = nextOffset++;
        SegmentRecord segment = SegmentRecord.builder(UUID.randomUUID(), start, start, LeaderEpochs.of(0, start))
                .eventTimestampMs(now.toEpochMilli())
                .build();
        update.apply("orders", new MetadataEvent.AddSegment(segment));
        move(update, segment.segmentId(), COPY_SEGMENT_FINISHED);
        return segment.segmentId();
    }

    /** Makes two changes in one commit. */
    private UUID upload(PartitionKey key) {
        List<UUID> ids = new ArrayList<>();
        change(key, update -> ids.add(upload(update)));
        return ids.get(0);
    }

    private void delete(PartitionKey key, UUID id) {
        change(key, update -> move(update, id, DELETE_SEGMENT_STARTED));
        change(key, update -> move(update, id, DELETE_SEGMENT_FINISHED));
    }

    private PartitionSummary mark(PartitionKey key) {
        return change(
                key,
                update -> update.apply(
                        "orders",
                        new MetadataEvent.MarkSegments(List.copyOf(rows(key).keySet()), now.toEpochMilli())));
    }

    private void beginGeneration(PartitionKey key) {
        change(
                key,
                update -> update.withdrawOffsets(Generations.begin(update.base().version(), now)));
    }

    private void letEverythingExpire() {
        now = now.plus(KEPT).plusSeconds(1);
        store(KEPT).purgeDeleted("c", Integer.MAX_VALUE);
    }

    /** Replaces the database with one that lacks the last commits. */
    private void loseCommits(int count) {
        Instant failover = now;
        List<Committed> replicated = List.copyOf(log.subList(0, log.size() - count));
        log.clear();
        database = newDatabase();
        for (Committed each : replicated) {
            now = each.at();
            apply(each);
        }
        now = failover;
    }

    private List<Long> poll() {
        Changes changes = catalogue().changesAfter(position);
        position = changes.position();
        return changes.changes().stream().map(Change::version).toList();
    }

    /** Expects a gap in these partitions, and accepts it. */
    private void acceptGap(String cause, String... partitions) {
        HistoryGapException gap = assertThrows(HistoryGapException.class, this::poll);
        assertThat(gap.partitions()).map(Partition::toString).containsExactly(partitions);
        assertThat(gap).hasMessageContainingAll(partitions[0], cause);
        position = gap.position();
    }

    @Test
    void aPositionGivesEachLaterChangeOnceAndCanBeUsedAgain() {
        upload(ORDERS);
        String oldest = catalogue()
                .oldestPosition(Filter.all().cluster("c").topic("ord*").partition(0));
        position = catalogue().newestPosition(Filter.all());
        upload(ORDERS);
        upload(OTHER);

        assertThat(poll()).containsExactly(3L, 4L, 1L, 2L);
        assertThat(poll()).isEmpty();
        assertThat(catalogue().changesAfter(oldest).changes())
                .hasSize(4)
                .isEqualTo(catalogue().changesAfter(oldest).changes())
                .isEqualTo(catalogue().history(Filter.all().partition(0)).toList());
    }

    @Test
    void aLongHistoryComesInPiecesAndDoesNotAddToTheCostOfAPoll() {
        for (int i = 0; i < 60; i++) {
            change(ORDERS, update -> {
                for (int j = 0; j < 100; j++) {
                    upload(update);
                }
            });
        }
        upload(OTHER);

        Changes first = catalogue().changesAfter(position);
        Changes second = catalogue().changesAfter(first.position());
        assertThat(List.of(first.hasMore(), second.hasMore())).containsExactly(true, false);
        assertThat(first.changes().size() + second.changes().size()).isEqualTo(12_002);
        assertThat(second.changes().get(0).version()).isEqualTo(first.changes().size() + 1);

        position = second.position();
        upload(ORDERS);
        rowsRead = 0;
        assertThat(poll()).hasSize(2);
        assertThat(rowsRead).isLessThan(10);
    }

    @Test
    void entriesThatExpireAfterTheyWereReadOrBeforeTheOldestPositionAreNoGap() {
        upload(ORDERS);
        poll();
        String oldest = catalogue().oldestPosition(Filter.all());
        letEverythingExpire();
        upload(ORDERS);

        assertThat(poll()).containsExactly(3L, 4L);
        position = oldest;
        assertThat(poll()).containsExactly(3L, 4L);
    }

    @Test
    void entriesThatExpireBetweenThePiecesOfTheOldestHistoryAreAGap() {
        for (int i = 0; i < 60; i++) {
            change(ORDERS, update -> {
                for (int j = 0; j < 100; j++) {
                    upload(update);
                }
            });
        }
        position = catalogue().oldestPosition(Filter.all());
        assertThat(poll()).hasSizeBetween(10_000, 11_000);
        letEverythingExpire();
        upload(ORDERS);

        acceptGap("expired", "orders-0");
        assertThat(poll()).containsExactly(12_001L, 12_002L);
    }

    @Test
    void anEntryThatChangesNoRowIsNotSkippedIfItBecomesVisibleAfterItsSummary() {
        upload(ORDERS);
        poll();
        change(
                ORDERS,
                update -> update.apply(
                        "orders",
                        new MetadataEvent.DeletePartition(
                                PartitionDeletion.DELETE_PARTITION_MARKED, 1, now.toEpochMilli())));
        CatalogueStore current = store(KEPT);
        loseCommits(1);
        CatalogueListing behind = store(KEPT).listing();
        AtomicBoolean isFirstLook = new AtomicBoolean(true);
        CatalogueListing late = (CatalogueListing) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {CatalogueListing.class},
                (proxy, method, arguments) -> method.invoke(
                        method.getName().equals("history") && isFirstLook.getAndSet(false) ? behind : current.listing(),
                        arguments));

        assertThat(ListingCatalogue.of(current, late, clock)
                        .changesAfter(position)
                        .changes())
                .map(Change::version)
                .containsExactly(3L);
    }

    @Test
    void expiredEntriesFailThePollAndTheOfferedPositionLosesNothingElse() {
        UUID id = upload(ORDERS);
        upload(OTHER);
        poll();
        // No row will show this change, and the number of live segments stays the same.
        change(ORDERS, update -> move(update, id, DELETE_SEGMENT_STARTED));
        letEverythingExpire();
        change(ORDERS, update -> move(update, id, DELETE_SEGMENT_FINISHED));
        upload(OTHER);

        acceptGap("expired", "orders-0");
        assertThat(poll()).containsExactly(4L, 3L, 4L);
    }

    @Test
    void theOfferedPositionAcceptsOnlyTheGapThatWasReported() {
        upload(ORDERS);
        upload(OTHER);
        letEverythingExpire();
        acceptGap("expired", "orders-0", "orders-1");
        upload(ORDERS);
        letEverythingExpire();

        acceptGap("expired", "orders-0");
        assertThat(poll()).isEmpty();
    }

    @Test
    void changesThatWereNotRecordedAreAGap() {
        upload(ORDERS);
        poll();
        kept = Duration.ZERO;
        delete(ORDERS, upload(ORDERS));
        kept = KEPT;
        upload(ORDERS);

        acceptGap("not recorded", "orders-0");
        assertThat(poll()).containsExactly(7L, 8L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewGenerationAndTheEndOfTheDeletionMarkAreNoGap(boolean pollsInBetween) {
        upload(ORDERS);
        poll();
        letEverythingExpire();
        List<Long> versions = new ArrayList<>();
        Runnable between = () -> versions.addAll(pollsInBetween ? poll() : List.of());

        PartitionSummary marked = mark(ORDERS);
        between.run();
        DeletionMark.lift(marked, rows(ORDERS), 1, 10, 10, update -> commit(ORDERS, update));
        between.run();
        upload(ORDERS);
        beginGeneration(ORDERS);
        versions.addAll(poll());

        assertThat(versions).containsExactly(marked.version() + 1, marked.version() + 3, marked.version() + 4);
    }

    @Test
    void aNewGenerationDoesNotHideAnExpiredUploadOrDeletion() {
        UUID first = upload(ORDERS);
        UUID second = upload(OTHER);
        poll();
        UUID unseen = upload(ORDERS);
        delete(ORDERS, first);
        delete(OTHER, second);
        letEverythingExpire();
        beginGeneration(ORDERS);
        delete(ORDERS, unseen);
        beginGeneration(OTHER);

        acceptGap("expired", "orders-0", "orders-1");
        assertThat(poll()).hasSize(2);
    }

    /** After the failover, the partition ends below the position's version, at it, or above it. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aDatabaseThatHasGoneBackFailsThePollAndThenGivesOnlyNewChanges(int uploadsSince) {
        upload(ORDERS);
        upload(OTHER);
        upload(ORDERS);
        poll();
        loseCommits(1);
        for (int i = 0; i < uploadsSince; i++) {
            upload(ORDERS);
        }

        acceptGap("has lost changes", "orders-0");
        assertThat(poll()).isEqualTo(List.of(3L, 4L, 5L, 6L).subList(0, 2 * uploadsSince));
        upload(ORDERS);
        assertThat(poll()).hasSize(2);
    }

    @Test
    void aNewGenerationDoesNotHideThatTheDatabaseHasGoneBack() {
        UUID id = upload(ORDERS);
        change(ORDERS, update -> move(update, id, DELETE_SEGMENT_STARTED));
        poll();
        loseCommits(1);
        beginGeneration(ORDERS);

        acceptGap("has lost changes", "orders-0");
        assertThat(poll()).isEmpty();
    }

    @Test
    void aPartitionMayDisappearOnlyAfterItsLastSegment() {
        upload(ORDERS);
        delete(OTHER, upload(OTHER));
        poll();
        loseCommits(log.size());

        acceptGap("no longer has", "orders-0");
        assertThat(poll()).isEmpty();
    }

    @Test
    void aFirstImportIsNoGapButExpiredChangesAfterItAre() {
        moveCluster(ClusterState.IMPORTING);
        position = catalogue().newestPosition(Filter.all());
        importing = true;
        upload(ORDERS);
        assertOutdated();
        upload(ORDERS);
        upload(OTHER);
        importing = false;
        moveCluster(ClusterState.READY);
        now = now.plusSeconds(1);
        upload(ORDERS);
        String beforeCutover = position;

        assertThat(poll()).containsExactly(5L, 6L);
        letEverythingExpire();
        position = beforeCutover;
        acceptGap("expired", "orders-0");
    }

    /** Expects a failure, and then polls as a program does that allows outdated clusters. */
    private void assertOutdated() {
        assertThat(assertThrows(AuditException.class, this::poll).kind()).isEqualTo(AuditException.Kind.OUTDATED);
        Changes changes = catalogue().allowingOutdated().changesAfter(position);
        assertThat(changes.changes()).isEmpty();
        position = changes.position();
    }

    private void moveCluster(ClusterState state) {
        long revision = database.clusters().get(0).revision() + 1;
        assertThat(database.putCluster(new ClusterRecord("c", state, revision, now, "test", "")))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void whatChangedAfterARollbackIsAGapWhenTheClusterReturns(boolean beginsAfterRollback) {
        UUID expiring = upload(ORDERS);
        upload(OTHER);
        poll();
        moveCluster(ClusterState.BRIDGED);
        if (beginsAfterRollback) {
            position = catalogue().newestPosition(Filter.all());
        }
        assertOutdated();
        moveCluster(ClusterState.IMPORTING);
        assertOutdated();
        importing = true;
        delete(ORDERS, expiring);
        importing = false;
        moveCluster(ClusterState.READY);

        acceptGap("not recorded", "orders-0");
        upload(ORDERS);
        assertThat(poll()).containsExactly(5L, 6L);
    }

    @Test
    void aDamagedPositionAndAFilterOfChangesAreRefused() {
        for (String wrong : List.of("", position.substring(0, position.length() - 4), position.replace("1.", "2."))) {
            assertThatThrownBy(() -> catalogue().changesAfter(wrong)).isInstanceOf(IllegalArgumentException.class);
        }
        assertThatThrownBy(() -> catalogue().oldestPosition(Filter.all().since(now)))
                .isInstanceOf(IllegalArgumentException.class);
    }
}

package dev.shelfmark.plugin.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.BoundedReads;
import dev.shelfmark.catalogue.CheckedServer;
import dev.shelfmark.catalogue.ReadCircuitBreaker.ReadPolicy;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Generations;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The order in which the one thread of the replay serves partitions. */
class ReplaySchedulerTest {

    private static final PartitionKey DELETED = new PartitionKey("c", new UUID(1, 1), 0);
    private static final PartitionKey BEHIND = new PartitionKey("c", new UUID(1, 2), 0);
    private static final int SEGMENTS = 200;

    private final InMemoryCatalogueStore.Database database = new InMemoryCatalogueStore.Database(Clock.systemUTC());
    private final CatalogueStore store = new InMemoryCatalogueStore(database, Retention.NONE, StoreListener.NONE);
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final List<PartitionKey> commits = new ArrayList<>();
    private final Journal journal;
    private final JournalWriter writer;
    private final ReplayScheduler scheduler;
    private final Assignments assignments = new Assignments();

    ReplaySchedulerTest(@TempDir Path directory) throws IOException {
        PluginEnvironment environment = PluginEnvironment.SYSTEM;
        journal = new Journal(
                environment.stateDirectory(directory, directory), "c", 1, new ManualThread(), Clock.systemUTC());
        journal.open("catalogue-1");
        ReadPolicy policy = new ReadPolicy(Duration.ofSeconds(5), Duration.ZERO, true);
        BoundedReads reads =
                new BoundedReads(brokersStore(), CheckedServer.unconditional(), Runnable::run, () -> policy);
        assignments.onLeadershipChanges(Map.of(BEHIND, "orders"), Map.of());
        writer = new JournalWriter(journal, reads, key -> Optional.empty(), Clock.systemUTC());
        scheduler = new ReplayScheduler(
                "c",
                journal,
                new JournalReplay(reads, journal, assignments, 1, () -> true, environment),
                new RepairLocks(),
                assignments,
                (key, topic) -> false,
                key -> {},
                () -> ReplayScheduler.Permission.COMMIT,
                tasks::add,
                Ticker.SYSTEM);
    }

    /** Takes one row in each commit. During the first commit, a read finds the other partition behind. */
    private CatalogueStore brokersStore() {
        return (CatalogueStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {CatalogueStore.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("commit")) {
                        beforeCommit((PartitionKey) arguments[0]);
                    }
                    return method.getName().equals("maxSegmentsPerCommit") ? 1 : method.invoke(store, arguments);
                });
    }

    private void beforeCommit(PartitionKey key) {
        if (commits.isEmpty()) {
            scheduler.onLostCommits(BEHIND, journal.watermark(BEHIND), PartitionSummary.NEW);
        }
        commits.add(key);
    }

    @Test
    void aReplayDoesNotWaitUntilADeletionMarkIsLifted() {
        markSegments();
        SegmentRecord lost = segment(0, SegmentState.COPY_SEGMENT_FINISHED);
        journal.append(BEHIND, new JournalEntry.Uploads(Watermark.of(0, 4, 0, Instant.now()), Map.of(), List.of(lost)));

        examine();

        assertThat(commits.indexOf(BEHIND)).isBetween(1, SEGMENTS / 2);
        assertThat(commits).hasSize(SEGMENTS + 1);
        assertThat(store.listing().summary(DELETED).deletion()).isEqualTo(PartitionDeletion.NONE);
        assertThat(store.listing().summary(DELETED).liveSegments()).isEqualTo(SEGMENTS);
        assertThat(scheduler.isIdle()).isTrue();
    }

    @ParameterizedTest(name = "the database has lost the mark: {0}")
    @ValueSource(booleans = {false, true})
    void theLostEndOfAMarkedDeletionIsReplayed(boolean isMarkLost) {
        Map<UUID, SegmentRecord> rows = addSegments();
        PartitionUpdate mark = decide(new MetadataEvent.MarkSegments(List.copyOf(rows.keySet()), 1), rows);
        if (!isMarkLost) {
            store.commit(DELETED, mark.commit().orElseThrow());
        }
        writer.beforeAcknowledging(DELETED, mark);
        Map<UUID, SegmentState> finished = new HashMap<>();
        rows.keySet().forEach(id -> finished.put(id, SegmentState.DELETE_SEGMENT_FINISHED));
        journal.append(
                DELETED,
                new JournalEntry.Deletions(
                        Watermark.NONE, journal.watermark(DELETED).generation(), 0, finished));

        examine();

        PartitionSummary summary = store.listing().summary(DELETED);
        assertThat(summary.liveSegments()).isZero();
        assertThat(summary.deletion()).isEqualTo(PartitionDeletion.NONE);
        assertThat(journal.watermark(DELETED).isReachedBy(summary)).isTrue();
    }

    @Test
    void aLostDeletionAlsoRemovesRowsThatRetentionHadDeletedBeforeIt() {
        Map<UUID, SegmentRecord> rows = addSegments();
        // The end of an earlier deletion, from before tiering was turned on again, began at offset 0.
        journal.append(
                DELETED,
                new JournalEntry.Deletions(
                        Watermark.NONE, 0, 0, Map.of(new UUID(9, 9), SegmentState.DELETE_SEGMENT_FINISHED)));
        Map<UUID, SegmentState> marked = new HashMap<>();
        rows.values().stream()
                .filter(row -> row.startOffset() >= 50)
                .forEach(row -> marked.put(row.segmentId(), SegmentState.DELETE_SEGMENT_STARTED));
        journal.append(
                DELETED, new JournalEntry.Deletions(Watermark.atVersion(Generations.firstVersion(2)), 0, 50, marked));

        examine();

        assertThat(store.listing().summary(DELETED).liveSegments()).isEqualTo(SEGMENTS - 50);
        assertThat(journal.watermark(DELETED).isReachedBy(store.listing().summary(DELETED)))
                .isTrue();
    }

    /** Kafka's thread gives up if other commits keep it out for some seconds. */
    @Test
    void theMarkIsNotLiftedWhileKafkaIsStillDeleting() {
        assignments.onDeletionBegun(DELETED);
        markSegments();

        examine();
        assertThat(commits).isEmpty();

        assignments.onStopped(DELETED);
        examine();
        assertThat(store.listing().summary(DELETED).deletion()).isEqualTo(PartitionDeletion.NONE);
    }

    private void examine() {
        scheduler.examineSoon(List.of(DELETED));
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private Map<UUID, SegmentRecord> addSegments() {
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        for (int offset = 0; offset < SEGMENTS; offset++) {
            commit(new MetadataEvent.AddSegment(segment(offset, SegmentState.COPY_SEGMENT_STARTED)), rows);
        }
        return rows;
    }

    private void markSegments() {
        Map<UUID, SegmentRecord> rows = addSegments();
        writer.beforeAcknowledging(
                DELETED, commit(new MetadataEvent.MarkSegments(List.copyOf(rows.keySet()), 1), rows));
    }

    private PartitionUpdate decide(MetadataEvent event, Map<UUID, SegmentRecord> rows) {
        PartitionUpdate update = new PartitionUpdate(store.listing().summary(DELETED), rows::get);
        update.apply("deleted", event);
        return update;
    }

    private PartitionUpdate commit(MetadataEvent event, Map<UUID, SegmentRecord> rows) {
        PartitionUpdate update = decide(event, rows);
        store.commit(DELETED, update.commit().orElseThrow());
        update.segments().forEach(row -> rows.put(row.segmentId(), row));
        return update;
    }

    private static SegmentRecord segment(long offset, SegmentState state) {
        return SegmentRecord.builder(new UUID(3, offset), offset, offset, LeaderEpochs.of(4, offset))
                .state(state)
                .build();
    }
}

package dev.shelfmark.plugin.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.BoundedReads;
import dev.shelfmark.catalogue.StoreHealth.ReadPolicy;
import dev.shelfmark.catalogue.StoreTrust;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.PartitionKey;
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
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;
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
    private ReplayScheduler.Permission permission = ReplayScheduler.Permission.COMMIT;
    private Instant now = Instant.now();

    ReplaySchedulerTest(@TempDir Path directory) throws IOException {
        PluginEnvironment environment = PluginEnvironment.SYSTEM;
        InstantSource clock = () -> now;
        journal = new Journal(
                environment.stateDirectory(directory), "c", 1, Runnable::run, clock.withZone(ZoneOffset.UTC));
        journal.open("catalogue-1");
        ReadPolicy policy = new ReadPolicy(Duration.ofSeconds(5), Duration.ZERO, true);
        BoundedReads reads = new BoundedReads(brokersStore(), StoreTrust.unconditional(), Runnable::run, () -> policy);
        Assignments assignments = new Assignments();
        assignments.onLeadershipChanges(Map.of(BEHIND, "orders"), Map.of());
        writer = new JournalWriter(journal, reads, key -> Optional.empty(), Clock.systemUTC());
        scheduler = new ReplayScheduler(
                "c",
                journal,
                new JournalReplay(reads, journal, assignments, 1, () -> true, environment),
                new RepairLocks(),
                assignments,
                key -> {},
                () -> permission,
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
            scheduler.onBehind(BEHIND, journal.watermark(BEHIND), PartitionHead.NEW);
        }
        commits.add(key);
    }

    @ParameterizedTest(name = "Kafka has reported the deletions as finished: {0}")
    @ValueSource(booleans = {false, true})
    void aReplayDoesNotWaitForAllRowsOfAMarkedDeletion(boolean isFinished) {
        List<UUID> marked = markSegments();
        if (isFinished) {
            assertThat(writer.deferDeletions(DELETED, marked)).isTrue();
        }
        SegmentRecord lost = segment(0, SegmentState.COPY_SEGMENT_FINISHED);
        journal.append(BEHIND, new JournalEntry.Uploads(Watermark.of(0, 4, 0, Instant.now()), Map.of(), List.of(lost)));

        examine();

        assertThat(commits.indexOf(BEHIND)).isBetween(1, SEGMENTS / 2);
        assertThat(commits).hasSize(SEGMENTS + 1);
        assertThat(store.listing().head(DELETED).deletion()).isEqualTo(PartitionDeletion.NONE);
        assertThat(store.listing().head(DELETED).liveSegments()).isEqualTo(isFinished ? 0 : SEGMENTS);
        assertThat(journal.unwrittenLine(DELETED)).isNull();
        assertThat(scheduler.isIdle()).isTrue();
    }

    @Test
    void aDrainWaitsOnlyForDeferredDeletionsWhoseRowsAreLive() {
        List<UUID> marked = markSegments();
        writer.deferDeletions(DELETED, marked);
        permission = ReplayScheduler.Permission.READ;
        examine();
        assertThat(journal.hasUnwrittenDeletions()).isTrue();

        permission = ReplayScheduler.Permission.COMMIT;
        examine();
        // Tiering is turned on again. After a restart, the journal takes the deletions for unwritten.
        commit(new MetadataEvent.AddSegment(segment(SEGMENTS, SegmentState.COPY_SEGMENT_STARTED)), new HashMap<>());
        writer.deferDeletions(DELETED, marked);
        permission = ReplayScheduler.Permission.READ;
        examine();

        assertThat(journal.hasUnwrittenDeletions()).isFalse();
    }

    /** Kafka's thread then writes the rows itself, and gives up if other commits keep it out for some seconds. */
    @Test
    void theMarkIsNotLiftedRightAfterTheJournalHadNoRoomForTheDeletions() {
        markSegments();
        List<UUID> tooMany =
                LongStream.range(0, 340_000).mapToObj(id -> new UUID(3, id)).toList();
        assertThat(writer.deferDeletions(DELETED, tooMany)).isFalse();

        examine();
        assertThat(commits).isEmpty();

        now = now.plus(Duration.ofMinutes(1));
        examine();
        assertThat(store.listing().head(DELETED).deletion()).isEqualTo(PartitionDeletion.NONE);
    }

    private void examine() {
        scheduler.examineSoon(List.of(DELETED));
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private List<UUID> markSegments() {
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        for (int offset = 0; offset < SEGMENTS; offset++) {
            commit(new MetadataEvent.AddSegment(segment(offset, SegmentState.COPY_SEGMENT_STARTED)), rows);
        }
        List<UUID> ids = List.copyOf(rows.keySet());
        writer.beforeAcknowledging(DELETED, commit(new MetadataEvent.MarkSegments(ids, 1), rows));
        return ids;
    }

    private PartitionUpdate commit(MetadataEvent event, Map<UUID, SegmentRecord> rows) {
        PartitionUpdate update = new PartitionUpdate(store.listing().head(DELETED), rows::get);
        update.apply("deleted", event);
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

package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.store.TestPartition.Snapshot;
import dev.shelfmark.store.BatchVersionReader;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** {@link dev.shelfmark.store.CatalogueStore#read} and each {@link Selection}. */
@DisplayName("Reading: a partition's summary and a selection of its segments, all at one version")
public abstract class ReadingContract extends StoreContract {

    static final Comparator<SegmentRecord> BY_POSITION = Comparator.comparingLong(SegmentRecord::startOffset)
            .thenComparing(segment -> segment.segmentId().getMostSignificantBits(), Long::compareUnsigned)
            .thenComparing(segment -> segment.segmentId().getLeastSignificantBits(), Long::compareUnsigned);

    @Test
    @DisplayName("A new partition has PartitionSummary.NEW and no segments")
    void newPartitionIsNew() {
        for (String clusterId : List.of(cluster, newClusterId())) {
            TestPartition partition = TestPartition.of(store(), clusterId);
            for (Selection selection : everySelection(UUID.randomUUID())) {
                assertThat(partition.read(selection)).isEqualTo(Snapshot.NEW);
            }
        }
    }

    /** One selection of each kind. All but the first match a finished segment with this id and offset 5. */
    static List<Selection> everySelection(UUID id) {
        return List.of(
                new Selection.SummaryOnly(),
                new Selection.All(),
                new Selection.ChangedSince(0),
                new Selection.ById(Set.of(id)),
                new Selection.Holding(5),
                new Selection.Overlapping(0, 5),
                new Selection.WithTxnIndex(5, 10, null));
    }

    @Test
    @DisplayName("ChangedSince: every segment changed after a version, the deleted ones included, and no other")
    void changedSince() {
        Map<UUID, SegmentRecord> current = new LinkedHashMap<>();
        List<SegmentState> states = List.of(SegmentState.values());
        for (int i = 0; i < 12; i++) {
            long start = i * 10L;
            SegmentState state = states.get(i % states.size());
            for (SegmentRecord written : partition.put(
                    Segments.in(state, Segments.started(start, start + 9)), Segments.finished(start, start + 4))) {
                current.put(written.segmentId(), written);
            }
        }
        for (SegmentRecord old : List.copyOf(current.values()).subList(0, 5)) {
            SegmentRecord gone = partition.putOne(Segments.in(SegmentState.DELETE_SEGMENT_FINISHED, old));
            current.put(gone.segmentId(), gone);
        }
        long version = partition.summary().version();
        assertThat(version).isEqualTo(29);
        for (long since = 0; since <= version + 1; since++) {
            long known = since;
            Snapshot changes = partition.read(new Selection.ChangedSince(known));
            assertThat(changes.summary().version()).isEqualTo(version);
            assertThat(changes.summary().liveSegments())
                    .isEqualTo(partition.all().size());
            assertThat(changes.segments())
                    .containsExactlyInAnyOrderElementsOf(current.values().stream()
                            .filter(segment -> segment.version() > known)
                            .toList());
        }
    }

    @Test
    @DisplayName("SummaryOnly and All have every highest offset; ChangedSince has at least those raised since")
    void highestOffsets() {
        for (int epoch = 0; epoch < 6; epoch++) {
            partition.commit(partition.next(Map.of(epoch, epoch * 10L), Segments.finished(epoch, epoch)));
        }
        Map<Integer, Long> everything = partition.summary().highestOffsets();
        assertThat(everything).isEqualTo(Map.of(0, 0L, 1, 10L, 2, 20L, 3, 30L, 4, 40L, 5, 50L));
        assertThat(partition.select(new Selection.SummaryOnly())).isEmpty();
        assertThat(partition.read(new Selection.All()).summary()).isEqualTo(partition.summary());
        for (int since = 0; since <= 6; since++) {
            Map<Integer, Long> raised = new TreeMap<>(everything).tailMap(since);
            Map<Integer, Long> answer =
                    partition.read(new Selection.ChangedSince(since)).summary().highestOffsets();
            assertThat(answer).containsAllEntriesOf(raised);
            assertThat(everything).containsAllEntriesOf(answer);
        }
    }

    @Test
    @DisplayName("ById: the segments with these ids, as many as one commit can change; unknown ids are left out")
    void byId() {
        List<SegmentRecord> written = partition.put(Segments.finished(store().maxSegmentsPerCommit()));
        SegmentRecord deleted = partition.putOne(Segments.deleted(10, 19));
        Set<UUID> ids = written.stream().map(SegmentRecord::segmentId).collect(Collectors.toSet());
        assertThat(partition.select(new Selection.ById(ids))).containsExactlyInAnyOrderElementsOf(written);
        assertThat(partition.select(new Selection.ById(Set.of(deleted.segmentId(), UUID.randomUUID()))))
                .containsExactly(deleted);
        assertThat(partition.select(new Selection.ById(Set.of()))).isEmpty();
    }

    @Test
    @DisplayName("Holding: the live segments that contain the offset, regardless of length and epoch")
    void holding() {
        List<SegmentRecord> live = new ArrayList<>(partition.put(
                Segments.finished(0, 0),
                Segments.finished(1, 40),
                Segments.started(1, 40),
                Segments.finished(10, 12),
                Segments.in(SegmentState.DELETE_SEGMENT_STARTED, Segments.started(12, 30)),
                Segments.finished(41, 41),
                Segments.finished(43, 50)));
        partition.put(Segments.deleted(0, 60), Segments.deleted(42, 42));
        // The span grows in the very commit whose segment needs it.
        live.add(partition.putOne(Segments.finished(5, 200)));
        for (long offset = 0; offset <= 202; offset++) {
            long sought = offset;
            assertThat(partition.select(new Selection.Holding(offset)))
                    .as("holding " + offset)
                    .containsExactlyInAnyOrderElementsOf(live.stream()
                            .filter(segment -> segment.holds(sought))
                            .toList());
            assertThat(partition.select(new Selection.Overlapping(offset, offset + 12)))
                    .as("overlapping 13 offsets from " + offset)
                    .containsExactlyInAnyOrderElementsOf(live.stream()
                            .filter(segment -> segment.finished() && segment.endOffset() >= sought)
                            .filter(segment -> segment.startOffset() <= sought + 12)
                            .toList());
        }
        assertThat(partition.select(new Selection.Holding(Long.MAX_VALUE))).isEmpty();
    }

    @Test
    @DisplayName("WithTxnIndex: ascending by start offset and then by id as an unsigned number, page by page")
    void withTxnIndex() {
        List<SegmentRecord> changes = new ArrayList<>();
        for (long high : List.of(0L, 1L, Long.MAX_VALUE, Long.MIN_VALUE, -1L)) {
            for (long low : List.of(1L, Long.MIN_VALUE, -1L)) {
                changes.add(Segments.in(
                        SegmentState.COPY_SEGMENT_FINISHED,
                        Segments.started(new UUID(high, low), 10, 19, LeaderEpochs.of(1, 10))));
            }
        }
        LongStream.range(0, 8).forEach(i -> changes.add(Segments.finished(i, 30 - i)));
        changes.add(Segments.withoutTxnIndex(Segments.finished(3, 30)));
        changes.add(Segments.in(SegmentState.DELETE_SEGMENT_STARTED, Segments.started(25, 26)));
        changes.add(Segments.deleted(26, 27));
        List<SegmentRecord> written = partition.put(changes.toArray(new SegmentRecord[0]));
        for (long offset : new long[] {0, 18, 19, 20, 23, 26, 27, 30, 31}) {
            List<SegmentRecord> expected = written.stream()
                    .filter(segment -> segment.finished() && !segment.txnIndexEmpty())
                    .filter(segment -> segment.endOffset() >= offset)
                    .sorted(BY_POSITION)
                    .toList();
            for (int limit : new int[] {1, 2, 7, 100}) {
                assertThat(pages(partition, offset, limit))
                        .as("from " + offset + ", " + limit + " at a time")
                        .isEqualTo(expected);
            }
        }
    }

    private static List<SegmentRecord> pages(TestPartition partition, long offset, int limit) {
        List<SegmentRecord> all = new ArrayList<>();
        Selection.@Nullable Position after = null;
        while (true) {
            List<SegmentRecord> page = partition.select(new Selection.WithTxnIndex(offset, limit, after));
            assertThat(page).hasSizeLessThanOrEqualTo(limit);
            all.addAll(page);
            if (page.size() < limit) {
                return all;
            }
            SegmentRecord last = page.get(page.size() - 1);
            after = new Selection.Position(last.startOffset(), last.segmentId());
        }
    }

    @Test
    @DisplayName("A read sees every acknowledged commit of any process")
    void stronglyConsistent() {
        TestPartition writer = partition;
        TestPartition reader = writer.through(open());
        for (int i = 0; i < 25; i++) {
            SegmentRecord written = writer.putOne(Segments.finished(i, i));
            assertThat(reader.read(new Selection.SummaryOnly()).summary()).isEqualTo(writer.summary());
            assertThat(reader.select(new Selection.ChangedSince(i))).containsExactly(written);
            assertThat(reader.select(new Selection.Holding(i))).containsExactly(written);
            assertThat(reader.select(new Selection.WithTxnIndex(i, 5, null))).containsExactly(written);
            assertThat(reader.select(new Selection.ById(Set.of(written.segmentId()))))
                    .containsExactly(written);
            assertThat(reader.all()).hasSize(i + 1).contains(written);
            TestPartition turn = writer;
            writer = reader;
            reader = turn;
        }
    }

    @Test
    @DisplayName("The consumer runs on the calling thread; its exception ends the read and leaks no connection")
    void consumerFails() {
        List<SegmentRecord> written = partition.put(Segments.finished(0, 9), Segments.finished(10, 19));
        for (int i = 0; i < 40; i++) {
            List<Thread> calls = new ArrayList<>();
            assertThatThrownBy(() -> store().read(partition.key(), new Selection.All(), segment -> {
                        calls.add(Thread.currentThread());
                        throw new IllegalStateException("enough");
                    }))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessage("enough");
            assertThat(calls).containsExactly(Thread.currentThread());
        }
        assertThat(partition.all()).containsExactlyInAnyOrderElementsOf(written);
    }

    @Test
    @DisplayName("readSet: each partition is as its own read returns it, also a new one")
    void sets() {
        List<Selection.InSet> kinds = List.of(
                new Selection.SummaryOnly(),
                new Selection.All(),
                new Selection.Overlapping(19, 30),
                new Selection.Overlapping(-1, 0),
                new Selection.Overlapping(35, Long.MAX_VALUE));
        UUID topic = UUID.randomUUID();
        Map<PartitionKey, Selection.InSet> selections = new LinkedHashMap<>();
        for (Selection.InSet kind : kinds) {
            TestPartition member = new TestPartition(store(), new PartitionKey(cluster, topic, selections.size()));
            member.put(Segments.finished(5 + selections.size()));
            member.put(Segments.started(20, 29), Segments.deleted(20, 29));
            member.apply(member.next(Map.of(3, 49L, 4, 50L + selections.size())).stamped(new Random()));
            selections.put(member.key(), kind);
            selections.put(new PartitionKey(cluster, topic, selections.size()), kind);
        }
        new TestPartition(store(), new PartitionKey(newCluster(), topic, 1)).put(Segments.finished(0, 9));

        Map<PartitionKey, Snapshot> set = TestPartition.readSet(open(), selections);

        assertThat(set.keySet()).isEqualTo(selections.keySet());
        set.forEach((key, snapshot) -> {
            Snapshot alone = new TestPartition(store(), key).read(Objects.requireNonNull(selections.get(key)));
            assertThat(snapshot.summary()).isEqualTo(alone.summary());
            assertThat(snapshot.segments()).containsExactlyInAnyOrderElementsOf(alone.segments());
        });
        assertThat(TestPartition.readSet(store(), Map.of())).isEmpty();
    }

    @Test
    @DisplayName("In untidy partitions, every selection returns what a filter over all rows would")
    void untidySelections() {
        List<UntidyPartition> partitions = UntidyPartition.write(store(), cluster, 4);
        partitions.forEach(each -> each.assertSelections(this::store));

        // The partitions take turns at each kind of selection.
        for (int round = 0; round < 32; round++) {
            Map<PartitionKey, Selection.InSet> selections = new LinkedHashMap<>();
            Map<PartitionKey, List<SegmentRecord>> expected = new LinkedHashMap<>();
            for (UntidyPartition each : partitions) {
                Selection.Overlapping range = each.anyRange();
                int kind = Math.min(2, (round + selections.size()) % 4);
                selections.put(
                        each.key(),
                        List.of(new Selection.SummaryOnly(), new Selection.All(), range)
                                .get(kind));
                expected.put(
                        each.key(),
                        List.of(List.<SegmentRecord>of(), each.rows(Kept.LIVE), each.rowsIn(range))
                                .get(kind));
            }
            Map<PartitionKey, Snapshot> set = TestPartition.readSet(store(), selections);
            for (UntidyPartition each : partitions) {
                Snapshot read = Objects.requireNonNull(set.get(each.key()));
                assertThat(read.summary()).isEqualTo(each.summary());
                assertThat(read.segments())
                        .as("%s of %s", selections.get(each.key()), each)
                        .containsExactlyInAnyOrderElementsOf(expected.get(each.key()));
            }
        }
        if (store() instanceof BatchVersionReader batch) {
            List<PartitionKey> keys = new ArrayList<>(List.of(partition.key()));
            partitions.forEach(each -> keys.add(each.key()));
            assertThat(batch.versions(cluster, keys))
                    .isEqualTo(partitions.stream()
                            .collect(Collectors.toMap(
                                    UntidyPartition::key, each -> each.summary().lastCommit())));
        }
    }

    @Test
    @DisplayName("A large partition is read completely")
    void largePartition() {
        List<SegmentRecord> written = partition.put(Segments.finished(1_500));
        Snapshot all = partition.through(open()).read(new Selection.All());
        assertThat(all.summary().liveSegments()).isEqualTo(1_500);
        assertThat(Set.copyOf(all.segments())).isEqualTo(Set.copyOf(written));
        assertThat(partition.select(new Selection.ChangedSince(0))).hasSize(1_500);
        assertThat(pages(partition, 0, 1_000)).isEqualTo(written);
    }

    @Test
    @DisplayName("Cluster id, topic id and number together identify a partition")
    void partitionsAreIsolated() {
        UUID topic = UUID.randomUUID();
        UUID segmentId = UUID.randomUUID();
        List<TestPartition> partitions = List.of(
                new TestPartition(store(), new PartitionKey(cluster, topic, 0)),
                new TestPartition(store(), new PartitionKey(cluster, topic, 1)),
                new TestPartition(store(), new PartitionKey(cluster, UUID.randomUUID(), 0)),
                new TestPartition(store(), new PartitionKey(newCluster(), topic, 0)));
        Map<TestPartition, SegmentRecord> written = new LinkedHashMap<>();
        for (TestPartition partition : partitions) {
            long start = written.size() * 10L;
            assertThat(partition.read(new Selection.All())).isEqualTo(Snapshot.NEW);
            written.put(
                    partition,
                    partition.putOne(Segments.started(segmentId, start, start + 9, LeaderEpochs.of(1, start))));
        }
        written.forEach((partition, segment) -> {
            assertThat(partition.all()).containsExactly(segment);
            assertThat(partition.summary().version()).isEqualTo(1);
        });
    }
}

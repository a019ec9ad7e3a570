package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Every field is read back exactly as it was written. */
@DisplayName("Fidelity: a store keeps records unchanged and does not interpret them")
public abstract class FidelityContract extends StoreContract {

    private static final long FAR = Long.MAX_VALUE - 1;
    private static final UUID HIGH_BITS = new UUID(0x8000_0000_0000_0001L, 0xFFFF_FFFF_FFFF_FFFFL);

    @TestFactory
    @DisplayName("Every field of a segment round-trips through every selection and the listing")
    Stream<DynamicTest> segmentFields() {
        CatalogueListing listing = listing();
        Map<String, SegmentRecord> odd = new LinkedHashMap<>();
        for (SegmentState state : SegmentState.values()) {
            odd.put("state " + state, Segments.in(state, Segments.started(0, 9)));
            SegmentRecord full = Segments.with(custom(256), epochs(0, 9, Map.of(1, 0L, 2, 0L, 3, 5L)));
            odd.put("every field in " + state, Segments.in(state, Segments.withoutTxnIndex(full)));
        }
        odd.put("custom metadata of no bytes", Segments.with(custom(0), Segments.started(0, 9)));
        odd.put("custom metadata of 16 KiB", Segments.with(custom(16_384), Segments.started(0, 9)));
        odd.put("id with high bits", Segments.started(HIGH_BITS, 0, 9, LeaderEpochs.of(0, 0)));
        odd.put("id of zeros but the last bit", Segments.started(new UUID(0, 1), 0, 9, LeaderEpochs.of(0, 0)));
        odd.put("a single offset", Segments.started(0, 0));
        odd.put("the highest offsets", Segments.started(FAR - 10, FAR));
        odd.put("the longest segment", Segments.started(0, FAR));
        odd.put("highest epoch", epochs(0, 9, Map.of(Integer.MAX_VALUE, 0L)));
        odd.put("empty epoch at the end", epochs(0, 9, Map.of(1, 0L, 2, 10L)));
        odd.put("epochs that begin before the segment", epochs(100, 200, Map.of(1, 90L, 2, 150L)));
        odd.put("a thousand epochs", epochs(0, 5_000, thousandEpochs()));
        odd.put("no timestamps", numbers(-1, 0, 0, -1, true));
        odd.put("the highest numbers", numbers(FAR, Integer.MAX_VALUE, Integer.MAX_VALUE, FAR, false));
        odd.put("the lowest numbers", numbers(Long.MIN_VALUE + 1, 0, -1, Long.MIN_VALUE + 1, true));
        return odd.entrySet().stream()
                .map(entry ->
                        DynamicTest.dynamicTest(entry.getKey(), () -> assertRoundTrip(entry.getValue(), listing)));
    }

    private void assertRoundTrip(SegmentRecord segment, CatalogueListing listing) {
        partition = newPartition();
        SegmentRecord written = partition.putOne(segment);
        TestPartition elsewhere = partition.through(open());
        List<SegmentRecord> ifLive = segment.state().live() ? List.of(written) : List.of();
        assertThat(elsewhere.select(new Selection.ById(Set.of(segment.segmentId()))))
                .containsExactly(written);
        assertThat(elsewhere.select(new Selection.ChangedSince(0))).containsExactly(written);
        assertThat(elsewhere.all()).isEqualTo(ifLive);
        assertThat(elsewhere.select(new Selection.Holding(segment.endOffset()))).isEqualTo(ifLive);
        assertThat(elsewhere.select(new Selection.WithTxnIndex(segment.endOffset(), 5, null)))
                .isEqualTo(segment.txnIndexEmpty() || !segment.finished() ? List.of() : ifLive);
        Kept kept = segment.state().live() ? Kept.LIVE : Kept.DELETED;
        assertThat(segments(listing, partition.key(), kept, 3)).containsExactly(written);
    }

    @TestFactory
    @DisplayName("Every field of a summary round-trips")
    Stream<DynamicTest> summaryFields() {
        NavigableMap<Integer, Long> many = new TreeMap<>();
        IntStream.range(0, 500).forEach(epoch -> many.put(epoch, epoch * 1_000L - 1));
        Map<String, PartitionSummary> odd = new LinkedHashMap<>();
        for (PartitionDeletion deletion : PartitionDeletion.values()) {
            odd.put("deletion " + deletion, new PartitionSummary(1, "t", 0, 0, deletion, new TreeMap<>()));
        }
        odd.put("a very high version", summary(FAR, "t", 0, 0, Map.of()));
        odd.put("many live segments", summary(1, "t", FAR, 0, Map.of()));
        odd.put("the longest span", summary(1, "t", 1, FAR, Map.of(0, FAR)));
        odd.put("nothing before the first epoch's end", summary(1, "t", 1, 0, Map.of(0, -1L)));
        odd.put("many epochs", summary(1, "t", 1, 0, many));
        odd.put("highest epoch", summary(1, "t", 1, 0, Map.of(Integer.MAX_VALUE, 7L)));
        for (String topic :
                List.of("", "a.b_c-D", "x".repeat(249), "été-名前-Ω-🎉", "it's \"100%\" \\; --", " lead and trail ")) {
            odd.put("topic '" + topic + "'", summary(1, topic, 0, 0, Map.of()));
        }
        return odd.entrySet().stream()
                .map(entry -> DynamicTest.dynamicTest(entry.getKey(), () -> {
                    partition = newPartition();
                    partition.apply(new PartitionCommit(0, entry.getValue(), List.of(), List.of()));
                    assertThat(partition.through(open()).summary()).isEqualTo(entry.getValue());
                }));
    }

    @Test
    @DisplayName("A record completely replaces the one with the same id")
    void replaces() {
        SegmentRecord first = partition.putOne(Segments.with(custom(10), epochs(0, 99, thousandEpochs())));
        UUID id = first.segmentId();
        SegmentRecord second = partition.putOne(Segments.in(
                SegmentState.COPY_SEGMENT_FINISHED, Segments.started(id, 50, 60, LeaderEpochs.of(2_000, 50))));
        assertThat(partition.all()).containsExactly(second);
        assertThat(partition.select(new Selection.Holding(10))).isEmpty();
        assertThat(partition.select(new Selection.Holding(55))).containsExactly(second);
        SegmentRecord third = partition.putOne(Segments.with(custom(0), second));
        assertThat(partition.all()).containsExactly(third);
        SegmentRecord fourth = partition.putOne(Segments.with(null, third));
        assertThat(partition.all()).containsExactly(fourth);
    }

    @Test
    @DisplayName("Updating several segments at once changes their mutable fields and keeps the rest")
    void batchUpdate() {
        SegmentRecord bare = Segments.with(null, Segments.started(0, 9));
        SegmentRecord full = Segments.with(custom(300), epochs(0, 5_000, thousandEpochs()));
        SegmentRecord far = Segments.withoutTxnIndex(Segments.started(HIGH_BITS, FAR - 10, FAR, LeaderEpochs.of(7, 3)));
        List<SegmentRecord> now = partition.put(bare, full, far);
        for (SegmentState state : List.of(
                SegmentState.COPY_SEGMENT_FINISHED,
                SegmentState.DELETE_SEGMENT_STARTED,
                SegmentState.DELETE_SEGMENT_FINISHED)) {
            List<SegmentRecord> next = new ArrayList<>();
            for (SegmentRecord segment : now) {
                next.add(segment.toBuilder()
                        .state(state)
                        .brokerId(segment.brokerId() + 1)
                        .eventTimestampMs(segment.eventTimestampMs() + 5)
                        .customMetadata(segment.customMetadata() == null ? custom(next.size() + 1) : null)
                        .build());
            }
            PartitionCommit commit = partition.next(next.toArray(SegmentRecord[]::new));
            partition.apply(commit);
            now = commit.segments();
            TestPartition elsewhere = partition.through(open());
            assertThat(elsewhere.select(new Selection.ChangedSince(commit.expectedVersion())))
                    .containsExactlyInAnyOrderElementsOf(now);
            assertThat(elsewhere.all()).hasSize(state.live() ? 3 : 0);
            assertThat(elsewhere.summary()).isEqualTo(commit.summary());
            assertThat(partition.commit(commit)).as("again").isEqualTo(CONFLICT);
        }
    }

    @Test
    @DisplayName("In a batch, a restarted copy completely replaces its record")
    void batchReplace() {
        List<SegmentRecord> first = partition.put(
                Segments.with(custom(10), epochs(0, 99, thousandEpochs())),
                Segments.started(100, 199),
                Segments.started(200, 299));
        UUID id = first.get(0).segmentId();
        PartitionCommit anew = partition.next(
                Segments.started(id, 50, 60, LeaderEpochs.of(2_000, 50)),
                Segments.in(SegmentState.COPY_SEGMENT_FINISHED, first.get(1)));
        partition.apply(anew);
        assertThat(partition.all())
                .containsExactlyInAnyOrder(
                        anew.segments().get(0), anew.segments().get(1), first.get(2));
        assertThat(partition.select(new Selection.Holding(10))).isEmpty();
    }

    @Test
    @DisplayName("A huge record is either stored completely, or refused as Unsupported with nothing applied")
    void hugeRecord() {
        SegmentRecord huge = Segments.with(custom(1_000_000), Segments.finished(0, 9));
        PartitionCommit commit = partition.next(huge, Segments.finished(10, 19));
        try {
            partition.apply(commit);
        } catch (StoreException.Unsupported refused) {
            assertThat(partition.summary()).isEqualTo(PartitionSummary.NEW);
            assertThat(partition.all()).isEmpty();
            return;
        }
        assertThat(partition.all()).containsExactlyInAnyOrderElementsOf(commit.segments());
    }

    private static CustomMetadata custom(int size) {
        byte[] bytes = new byte[size];
        for (int i = 0; i < size; i++) {
            bytes[i] = (byte) i;
        }
        return CustomMetadata.of(bytes);
    }

    private static Map<Integer, Long> thousandEpochs() {
        Map<Integer, Long> epochs = new TreeMap<>();
        IntStream.range(0, 1_000).forEach(epoch -> epochs.put(epoch, epoch * 5L));
        return epochs;
    }

    private static SegmentRecord epochs(long start, long end, Map<Integer, Long> epochs) {
        return Segments.started(UUID.randomUUID(), start, end, LeaderEpochs.of(new TreeMap<>(epochs)));
    }

    private static SegmentRecord numbers(
            long maxTimestampMs, int size, int brokerId, long eventTimestampMs, boolean txnIndexEmpty) {
        return SegmentRecord.builder(UUID.randomUUID(), 5, 9, LeaderEpochs.of(0, 5))
                .state(SegmentState.COPY_SEGMENT_FINISHED)
                .maxTimestampMs(maxTimestampMs)
                .sizeInBytes(size)
                .txnIndexEmpty(txnIndexEmpty)
                .brokerId(brokerId)
                .eventTimestampMs(eventTimestampMs)
                .build();
    }

    private static PartitionSummary summary(
            long version, String topic, long live, long span, Map<Integer, Long> highest) {
        return new PartitionSummary(version, topic, live, span, PartitionDeletion.NONE, new TreeMap<>(highest));
    }
}

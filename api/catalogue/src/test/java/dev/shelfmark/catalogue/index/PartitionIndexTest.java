package dev.shelfmark.catalogue.index;

import static dev.shelfmark.catalogue.Segments.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.Segments;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The index against a plain list, over random histories: same segments, same order, same answers. */
class PartitionIndexTest {

    private static final Comparator<SegmentRecord> ORDER = Comparator.comparingLong(SegmentRecord::startOffset)
            .thenComparing(
                    Comparator.comparingLong(SegmentRecord::finishedVersion).reversed())
            .thenComparing(segment -> segment.segmentId().toString());

    /** The logs begin just before their offsets outgrow 32 bits. */
    private static final long FIRST_OFFSET = (1L << 32) - 30;

    @ParameterizedTest
    @ValueSource(ints = {5_000, 20_000})
    void deletingAllSegmentsInListOrderScansFewChunksEach(int segments) {
        IndexEditor editor = new IndexEditor();
        for (int number = 0; number < segments; number++) {
            editor.put(Segments.segment(number, number, number, Map.of(0, (long) number)));
        }
        assertThat(editor.index(PartitionSummary.NEW).size()).isEqualTo(segments);
        long before = editor.scannedChunks();

        int perCommit = 10;
        for (SegmentState state : List.of(SegmentState.DELETE_SEGMENT_STARTED, SegmentState.DELETE_SEGMENT_FINISHED)) {
            for (int first = 0; first < segments; first += perCommit) {
                List<SegmentRecord> commit = new ArrayList<>();
                for (int number = first; number < first + perCommit; number++) {
                    commit.add(editor.find(id(number)).orElseThrow().toBuilder()
                            .state(state)
                            .build());
                }
                commit.forEach(editor::put);
            }
        }

        assertThat(editor.index(PartitionSummary.NEW).size()).isZero();
        assertThat(editor.scannedChunks() - before).isBetween(2L * segments, 3L * segments);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void matchesANaiveImplementation(long seed) {
        Random random = new Random(seed);
        IndexEditor editor = new IndexEditor();
        Map<UUID, SegmentRecord> plain = new HashMap<>();
        // Small spaces make ties, overlaps and removals of the same segments frequent; a large one fills many chunks.
        int ids = seed % 2 == 0 ? 40 : 1_500;
        long offsets = seed % 2 == 0 ? 60 : 20_000;
        long span = 0;
        for (int round = 0; round < 60; round++) {
            // A few changes leave most chunks as they are; very many are merged in several batches.
            int changes = random.nextInt(round % 2 == 0 ? 2 * ids : 4);
            for (int i = 0; i < changes; i++) {
                SegmentRecord next = randomSegment(random, ids, offsets, FIRST_OFFSET + round * 10_000L + i, seed > 4);
                span = Math.max(span, next.endOffset() - next.startOffset());
                editor.put(next);
                if (next.state().live()) {
                    plain.put(next.segmentId(), next);
                } else {
                    plain.remove(next.segmentId());
                }
                if (changes < 4) {
                    assertThat(editor.find(next.segmentId()))
                            .isEqualTo(Optional.ofNullable(plain.get(next.segmentId())));
                }
            }
            PartitionSummary summary =
                    new PartitionSummary(round + 1, "t", plain.size(), span, PartitionDeletion.NONE, new TreeMap<>());
            compare(editor, editor.index(summary), plain, random, ids, offsets);
        }
    }

    private static PartitionIndex index(SegmentRecord... segments) {
        IndexEditor editor = new IndexEditor();
        List.of(segments).forEach(editor::put);
        return editor.index(
                new PartitionSummary(9, "t", segments.length, 100, PartitionDeletion.NONE, new TreeMap<>()));
    }

    private static SegmentRecord finished(int number, long start, long end, int version, Map<Integer, Long> epochs) {
        return SegmentRecord.builder(id(number), start, end, LeaderEpochs.of(new TreeMap<>(epochs)))
                .state(SegmentState.COPY_SEGMENT_FINISHED)
                .maxTimestampMs(1)
                .sizeInBytes(1)
                .txnIndexEmpty(true)
                .brokerId(1)
                .eventTimestampMs(1)
                .version(version)
                .finishedVersion(version)
                .build();
    }

    /** No broker reports epochs beyond its segment; an imported record that does must still give one answer, and no endless search. */
    @Test
    void aLookupStaysWithinASegmentWhoseEpochsExceedIt() {
        PartitionIndex index = index(finished(1, 10, 19, 1, Map.of(0, 5L, 1, 30L)));
        Function<SegmentRecord, UUID> reader = SegmentRecord::segmentId;
        assertThat(index.lookup(0, 25, reader)).isEmpty();
        assertThat(index.lookup(0, 7, reader)).isEmpty();
        assertThat(index.lookup(0, 10, reader)).isPresent();
        assertThat(index.lookup(0, 11, reader)).isPresent();
        assertThat(index.lookup(0, 12, reader)).isPresent();
        assertThat(index.lookup(0, 25, reader)).isEmpty();
        assertThat(index.lookup(0, 7, reader)).isEmpty();
    }

    @Test
    void followsAnEpochsFinishedSegmentsUntilTheyBreakOff() {
        PartitionIndex index = index(
                finished(1, 0, 9, 1, Map.of(0, 0L)),
                finished(2, 5, 19, 2, Map.of(0, 5L, 1, 15L)),
                Segments.segment(3, 20, 29, Map.of(1, 20L)).toBuilder()
                        .state(SegmentState.COPY_SEGMENT_STARTED)
                        .finishedVersion(0)
                        .build(),
                finished(4, 20, 29, 4, Map.of(2, 20L)),
                finished(5, 30, 39, 5, Map.of(1, 30L)));

        assertThat(index.firstMissing(0, 0)).as("where the epoch ends").isEqualTo(15);
        assertThat(index.firstMissing(1, 15))
                .as("where there is only a failed upload, and a segment of another epoch")
                .isEqualTo(20);
        assertThat(index.firstMissing(1, 25)).isEqualTo(25);
        assertThat(index.firstMissing(1, 30)).isEqualTo(40);
    }

    @Test
    void followsSegmentsAcrossChunks() {
        int lost = 2 * SegmentChunk.MAX_SIZE;
        PartitionIndex index = index(IntStream.range(0, 3 * SegmentChunk.MAX_SIZE)
                .filter(number -> number != lost)
                .mapToObj(number -> finished(number, number * 10L, number * 10L + 9, 1, Map.of(0, number * 10L)))
                .toArray(SegmentRecord[]::new));

        assertThat(index.firstMissing(0, 3)).isEqualTo(lost * 10L);
        assertThat(index.firstMissing(0, lost * 10L + 10)).isEqualTo(3 * SegmentChunk.MAX_SIZE * 10L);
    }

    /** Kafka continues after the end of the segment that it got, and would loop forever. */
    @Test
    void skipsTheTransactionIndexOfASegmentThatEndsBeforeTheOffset() {
        SegmentRecord segment = Segments.segment(1, 10, 19, Map.of(0, 10L, 1, 30L));
        PartitionIndex index = index(
                segment.toBuilder()
                        .state(SegmentState.COPY_SEGMENT_FINISHED)
                        .maxTimestampMs(1)
                        .sizeInBytes(1)
                        .txnIndexEmpty(false)
                        .customMetadata(null)
                        .brokerId(1)
                        .eventTimestampMs(1)
                        .version(1)
                        .finishedVersion(1)
                        .build(),
                finished(2, 20, 29, 2, Map.of(1, 20L)));
        assertThat(index.nextWithTxnIndex(0, 19, SegmentRecord::startOffset)).contains(10L);
        assertThat(index.nextWithTxnIndex(0, 20, SegmentRecord::startOffset)).isEmpty();
    }

    /** All segments are as long as the longest, and have the same offsets, so the first chunk only just reaches the offset. */
    @Test
    void aSearchBeginsWithTheFirstOfSeveralChunksThatStartAtTheSameOffset() {
        PartitionIndex index = index(IntStream.range(0, 2 * SegmentChunk.MAX_SIZE)
                .mapToObj(number -> finished(number, 10, 110, 1_000 - number, Map.of(0, 10L)).toBuilder()
                        .txnIndexEmpty(number > 0)
                        .build())
                .toArray(SegmentRecord[]::new));

        assertThat(index.nextWithTxnIndex(0, 110, SegmentRecord::segmentId)).contains(id(0));
        assertThat(index.lookup(0, 110, SegmentRecord::segmentId)).contains(id(0));
    }

    /** Each upload is merged by itself, so that some belong before a chunk's boundary and some after it. */
    @Test
    void segmentsWithOneStartOffsetStayInOrderAcrossChunks() {
        List<SegmentRecord> uploads = new ArrayList<>();
        for (int number = 1; number <= 3 * SegmentChunk.MAX_SIZE; number++) {
            uploads.add(finished(number, 10, 110, number, Map.of(0, 10L)));
        }
        Collections.shuffle(uploads, new Random(1));
        IndexEditor editor = new IndexEditor();
        List<SegmentRecord> plain = new ArrayList<>();

        for (SegmentRecord upload : uploads) {
            editor.put(upload);
            plain.add(upload);
            plain.sort(ORDER);
            PartitionIndex index = editor.index(new PartitionSummary(
                    uploads.size(), "t", plain.size(), 100, PartitionDeletion.NONE, new TreeMap<>()));

            List<SegmentRecord> listed = new ArrayList<>();
            index.list(segment -> segment).forEachRemaining(listed::add);
            assertThat(listed).isEqualTo(plain);
            assertThat(index.lookup(0, 50, segment -> segment)).contains(plain.get(0));
        }
    }

    /** Many ids differ only in one half, and half of them are negative numbers. */
    private static UUID untidyId(int number) {
        return new UUID(number % 3 - 1, number / 3 - 5);
    }

    /**
     * @param sparse whether epochs rise along the log and all else that a chunk sums up is rare, so that a single segment
     *     decides whether a search may skip its chunk
     */
    private static SegmentRecord randomSegment(Random random, int ids, long offsets, long version, boolean sparse) {
        int oneIn = sparse ? ids / 15 : 3;
        long start = FIRST_OFFSET + random.nextLong(offsets);
        long end = start + random.nextInt(random.nextInt(20) == 0 ? (int) (offsets / 4) + 1 : 12);
        TreeMap<Integer, Long> epochs = new TreeMap<>();
        int epoch = random.nextInt(oneIn) == 0 ? random.nextInt(4) : (int) ((start - FIRST_OFFSET) * 4 / offsets);
        // The first epoch begins later if the log start offset lay within the segment when it was uploaded.
        long first = random.nextInt(oneIn) == 0 ? random.nextLong(start, end + 1) : start;
        epochs.put(epoch, first);
        for (long at = first; random.nextInt(oneIn) == 0 && at <= end; ) {
            at += random.nextInt(4);
            epochs.put(++epoch, Math.min(at, end));
        }
        SegmentState state = SegmentState.ofCode(random.nextInt(4));
        return SegmentRecord.builder(untidyId(random.nextInt(ids)), start, end, LeaderEpochs.of(epochs))
                .state(state)
                .maxTimestampMs(random.nextLong())
                .sizeInBytes(random.nextInt(Integer.MAX_VALUE))
                .txnIndexEmpty(random.nextInt(oneIn) > 0)
                .customMetadata(random.nextInt(oneIn) == 0 ? CustomMetadata.of(new byte[] {(byte) version}) : null)
                .brokerId(random.nextInt(9))
                .eventTimestampMs(random.nextLong())
                .version(version)
                .finishedVersion(state == SegmentState.COPY_SEGMENT_STARTED ? 0 : version)
                .build();
    }

    private static void compare(
            IndexEditor editor,
            PartitionIndex index,
            Map<UUID, SegmentRecord> plain,
            Random random,
            int ids,
            long offsets) {
        List<SegmentRecord> sorted = plain.values().stream().sorted(ORDER).toList();
        assertThat(index.size()).isEqualTo(sorted.size());
        assertThat(all(index.list(Function.identity()))).isEqualTo(sorted);
        for (int number = 0; number < ids; number++) {
            assertThat(editor.find(untidyId(number))).isEqualTo(Optional.ofNullable(plain.get(untidyId(number))));
        }
        for (int epoch = 0; epoch < 6; epoch++) {
            int e = epoch;
            List<SegmentRecord> ofEpoch = sorted.stream()
                    .filter(segment -> segment.leaderEpochs().toMap().containsKey(e))
                    .toList();
            assertThat(all(index.list(epoch, Function.identity()))).isEqualTo(ofEpoch);
            assertThat(index.sizeInBytes(epoch))
                    .isEqualTo(ofEpoch.stream()
                            .mapToLong(SegmentRecord::sizeInBytes)
                            .sum());
            assertThat(Optional.ofNullable(index.highestOffsets().get(epoch)))
                    .isEqualTo(ofEpoch.stream()
                            .filter(SegmentRecord::finished)
                            .map(segment -> end(segment, e))
                            .max(Long::compare));
            long offset = 0;
            for (int probe = 0; probe < 60; probe++) {
                // Seek to a random offset and read on from there, as consumers do.
                offset = probe % 6 == 0 ? FIRST_OFFSET + random.nextLong(offsets + 20) - 2 : offset + random.nextInt(2);
                long at = offset;
                assertThat(index.lookup(epoch, offset, Function.identity()))
                        .as("epoch %d, offset %d", epoch, offset)
                        .isEqualTo(ofEpoch.stream()
                                .filter(segment -> segment.state() == SegmentState.COPY_SEGMENT_FINISHED)
                                .filter(segment -> start(segment, e) <= at && at <= end(segment, e))
                                .max(Comparator.comparingLong(SegmentRecord::finishedVersion)));
                assertThat(index.nextWithTxnIndex(epoch, offset, Function.identity()))
                        .as("epoch %d, txn index from %d", epoch, offset)
                        .isEqualTo(ofEpoch.stream()
                                .filter(segment -> segment.state() == SegmentState.COPY_SEGMENT_FINISHED)
                                .filter(segment -> !segment.txnIndexEmpty())
                                .filter(segment -> end(segment, e) >= at && start(segment, e) <= end(segment, e))
                                .findFirst());
                long missing = index.firstMissing(epoch, offset);
                assertThat(LongStream.range(at, Math.min(missing, at + 20)))
                        .as("epoch %d, from %d to %d", epoch, offset, missing)
                        .allMatch(held ->
                                index.lookup(e, held, Function.identity()).isPresent());
            }
        }
    }

    private static long start(SegmentRecord segment, int epoch) {
        LeaderEpochs epochs = segment.leaderEpochs();
        return epochs.startOffset(epochs.position(epoch));
    }

    private static long end(SegmentRecord segment, int epoch) {
        Map.Entry<Integer, Long> next = segment.leaderEpochs().toMap().higherEntry(epoch);
        return next == null ? segment.endOffset() : next.getValue() - 1;
    }

    private static List<SegmentRecord> all(Iterator<SegmentRecord> segments) {
        List<SegmentRecord> list = new ArrayList<>();
        segments.forEachRemaining(list::add);
        return list;
    }
}

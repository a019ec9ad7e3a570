package dev.shelfmark.catalogue;

import static dev.shelfmark.catalogue.Segments.PARTITION;
import static dev.shelfmark.catalogue.Segments.TOPIC;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A random log of several pages and chunks, against a plain list. Every answer must be the same from the cache of the
 * leader that has written the log, from a cache that catches up with the changes, and from the store.
 */
final class LongLogTest {

    private final Random random = new Random();
    private final CatalogueStore store = new InMemoryCatalogueStore(
            new InMemoryCatalogueStore.Database(Clock.systemUTC()), Retention.NONE, StoreListener.NONE);
    private final SegmentCatalogue leader = newCatalogue();
    private final SegmentCatalogue follower = newCatalogue();

    /** The segments in the order of their offsets. They do not overlap, and each has one epoch. */
    private final List<SegmentRecord> log = new ArrayList<>();

    private final Map<Integer, Long> highest = new HashMap<>();
    private long nextOffset = (1L << 32) - 500;
    private int epoch;

    private SegmentCatalogue newCatalogue() {
        return new SegmentCatalogue(store, CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void everyWayOfReadingGivesTheAnswersOfThePlainList(long seed) {
        random.setSeed(seed);
        leader.onBecomeLeader(Set.of(PARTITION));
        for (int round = 0; round < 3; round++) {
            assertLists(leader);
            assertLists(follower);
            // More than a page of an epoch's segments have a transaction index, and all come before the next epoch's.
            upload(90 + random.nextInt(20), 1);
            epoch += 1 + random.nextInt(2);
            upload(1 + random.nextInt(70), 25);
            deleteSome();
        }
        for (Supplier<SegmentCatalogue> reader :
                List.<Supplier<SegmentCatalogue>>of(() -> leader, () -> follower, this::newCatalogue)) {
            assertLists(reader.get());
            log.forEach(segment -> assertLookups(reader, segment));
        }
    }

    private void upload(int count, int oneWithTxnIndexIn) {
        List<MetadataEvent> events = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            int number = log.size();
            long end = nextOffset + random.nextLong(random.nextInt(100) == 0 ? 1L << 34 : 20);
            SegmentRecord segment = Segments.segment(number, nextOffset, end, Map.of(epoch, nextOffset)).toBuilder()
                    .sizeInBytes(Integer.MAX_VALUE - number)
                    .txnIndexEmpty(random.nextInt(oneWithTxnIndexIn) > 0)
                    .build();
            events.add(new MetadataEvent.AddSegment(segment));
            log.add(segment);
            if (random.nextInt(10) > 0) {
                events.add(move(number, COPY_SEGMENT_FINISHED));
                highest.put(epoch, end);
            }
            nextOffset = end + 1 + random.nextInt(2);
        }
        write(events);
    }

    private void deleteSome() {
        List<MetadataEvent> events = new ArrayList<>();
        for (int number = 0; number < log.size(); number += 1 + random.nextInt(40)) {
            if (log.get(number).state().live()) {
                events.add(move(number, DELETE_SEGMENT_STARTED));
                if (random.nextBoolean()) {
                    events.add(move(number, DELETE_SEGMENT_FINISHED));
                }
            }
        }
        write(events);
    }

    private MetadataEvent move(int number, SegmentState state) {
        log.set(number, log.get(number).toBuilder().state(state).build());
        return Segments.to(number, state);
    }

    private void write(List<MetadataEvent> events) {
        assertThat(leader.writer().write(PARTITION, TOPIC, events, Deadline.in(Duration.ofMinutes(1))))
                .hasSameSizeAs(events)
                .hasOnlyElementsOfType(WriteOutcome.Done.class);
    }

    private Stream<SegmentRecord> live(int ofEpoch) {
        return log.stream()
                .filter(segment ->
                        segment.state().live() && segment.leaderEpochs().epoch(0) == ofEpoch);
    }

    private void assertLists(SegmentCatalogue catalogue) {
        assertThat(catalogue.highestOffsets(PARTITION)).isEqualTo(highest);
        List<UUID> all = new ArrayList<>();
        for (int each = 0; each <= epoch; each++) {
            List<UUID> ids = live(each).map(SegmentRecord::segmentId).toList();
            all.addAll(ids);
            assertThat(catalogue.list(PARTITION, each, SegmentRecord::segmentId))
                    .toIterable()
                    .isEqualTo(ids);
            assertThat(catalogue.sizeInBytes(PARTITION, each))
                    .isEqualTo(live(each).mapToLong(SegmentRecord::sizeInBytes).sum());
        }
        assertThat(catalogue.list(PARTITION, SegmentRecord::segmentId))
                .toIterable()
                .isEqualTo(all);
    }

    /** We ask from every segment, so that a later epoch's first match comes to lie at every position of a page. */
    private void assertLookups(Supplier<SegmentCatalogue> reader, SegmentRecord segment) {
        int own = segment.leaderEpochs().epoch(0);
        long offset = random.nextBoolean() ? segment.startOffset() : segment.endOffset();
        assertThat(reader.get()
                        .lookupOr(PARTITION, own, offset, Optional::empty)
                        .map(SegmentRecord::segmentId))
                .isEqualTo(Optional.of(segment).filter(SegmentRecord::finished).map(SegmentRecord::segmentId));
        for (int asked : highest.keySet()) {
            assertThat(reader.get().nextWithTxnIndex(PARTITION, asked, offset, SegmentRecord::segmentId))
                    .as("epoch %d from offset %d", asked, offset)
                    .isEqualTo(live(asked)
                            .filter(next -> next.finished() && !next.txnIndexEmpty() && next.endOffset() >= offset)
                            .map(SegmentRecord::segmentId)
                            .findFirst());
        }
    }
}

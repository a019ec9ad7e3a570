package dev.shelfmark.catalogue;

import static dev.shelfmark.catalogue.Segments.PARTITION;
import static dev.shelfmark.catalogue.Segments.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.ReadCircuitBreaker.ReadPolicy;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the polls of followers cost, and how late they see a change. */
class FollowedPartitionsTest {

    private static final Duration LONG = Duration.ofHours(1);

    private final AtomicLong clock = new AtomicLong();
    private final InMemoryCatalogueStore.Database database = WatchedStore.database();
    private final WatchedStore batching = new WatchedStore.OfVersions(database, LONG);
    private final WatchedStore single = new WatchedStore(database, LONG);
    private final SegmentCatalogue leader = catalogue(new WatchedStore(database, LONG));

    private SegmentCatalogue catalogue(WatchedStore store) {
        ReadPolicy policy = new ReadPolicy(LONG, Duration.ZERO, true);
        return new SegmentCatalogue(
                new BoundedReads(
                        store, CheckedServer.unconditional(), Runnable::run, () -> policy, clock::incrementAndGet),
                PartitionGuard.NONE,
                CatalogueSettings.defaults(),
                CatalogueListener.NONE,
                Runnable::run);
    }

    private static List<PartitionKey> partitions(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> new PartitionKey(PARTITION.clusterId(), PARTITION.topicId(), i))
                .toList();
    }

    private void upload(PartitionKey key, int offset) {
        leader.writer()
                .write(
                        key,
                        TOPIC,
                        List.of(Segments.add(offset, offset, offset), Segments.finish(offset)),
                        Deadline.in(LONG));
    }

    private static void poll(SegmentCatalogue follower, List<PartitionKey> partitions, int rounds) {
        for (int round = 0; round < rounds; round++) {
            partitions.forEach(follower::pollHighestOffsets);
        }
    }

    @ParameterizedTest
    @CsvSource({"100, 10", "2500, 25"})
    void oneStatementServesAThousandPolls(int count, int statements) {
        SegmentCatalogue follower = catalogue(batching);
        poll(follower, partitions(count), 1);
        batching.asked.clear();

        poll(follower, partitions(count), 10);

        assertThat(batching.asked).hasSize(statements).allMatch(asked -> asked.startsWith("versions of"));
    }

    @Test
    void aChangeIsSeenAtMostOnePollLateAndCostsOneRead() {
        SegmentCatalogue follower = catalogue(batching);
        List<PartitionKey> partitions = partitions(5);
        poll(follower, partitions, 1);
        follower.pollHighestOffsets(partitions.get(0));
        upload(PARTITION, 7);
        poll(follower, partitions.subList(1, 5), 1);
        batching.asked.clear();

        assertThat(partitions.stream().map(follower::pollHighestOffsets))
                .containsExactly(Map.of(), Map.of(), Map.of(), Map.of(0, 7L), Map.of());
        assertThat(batching.asked).containsExactly("versions of 5", "SummaryOnly");
    }

    @Test
    void withoutBatchedChecksAnIdlePartitionIsReadAtEveryEighthPoll() {
        SegmentCatalogue follower = catalogue(single);
        poll(follower, List.of(PARTITION), 8);
        single.asked.clear();
        poll(follower, List.of(PARTITION), 80);
        assertThat(single.asked).hasSize(10);

        upload(PARTITION, 7);
        poll(follower, List.of(PARTITION), 7);
        assertThat(follower.pollHighestOffsets(PARTITION)).isEqualTo(Map.of(0, 7L));
        upload(PARTITION, 8);
        assertThat(follower.pollHighestOffsets(PARTITION)).as("no longer idle").isEqualTo(Map.of(0, 8L));
    }

    @Test
    void aCachedPollResultExpiresAfterFiveMinutes() {
        SegmentCatalogue follower = catalogue(single);
        poll(follower, List.of(PARTITION), 8);
        upload(PARTITION, 7);
        clock.addAndGet(Duration.ofMinutes(5).toNanos());
        assertThat(follower.pollHighestOffsets(PARTITION)).isEqualTo(Map.of(0, 7L));
    }

    @Test
    void aPollDetectsALostVersionThatOtherCommitsHaveReused() {
        SegmentCatalogue follower = catalogue(batching);
        upload(PARTITION, 7);
        poll(follower, partitions(5), 2);
        batching.reference = new WatchedStore(WatchedStore.database(), LONG).reference;

        catalogue(batching)
                .writer()
                .write(PARTITION, TOPIC, List.of(Segments.add(3, 3, 3), Segments.finish(3)), Deadline.in(LONG));

        assertThat(follower.pollHighestOffsets(PARTITION)).isEqualTo(Map.of(0, 3L));
    }

    @Test
    void whatWasPrefetchedForAFirstPollExpiresAfterAMinute() {
        List<PartitionKey> followed = partitions(2);
        SegmentCatalogue follower = catalogue(single);
        follower.onBecomeFollower(Set.copyOf(followed));
        follower.pollHighestOffsets(followed.get(0));
        upload(followed.get(1), 7);

        clock.addAndGet(Duration.ofMinutes(1).toNanos());

        assertThat(follower.pollHighestOffsets(followed.get(1))).containsEntry(0, 7L);
    }
}

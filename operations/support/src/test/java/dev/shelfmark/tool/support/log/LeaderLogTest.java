package dev.shelfmark.tool.support.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.Sets;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.storage.reader.ReconstructedLog;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.BrokerStandIn;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import dev.shelfmark.tool.support.kafka.LogHistory;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import dev.shelfmark.tool.support.log.LeaderLog.Membership;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads random histories through Kafka's protocol, and compares the model's answers with what has really happened. */
@Timeout(120)
final class LeaderLogTest {

    private static final int HISTORIES = 2_000;

    @AutoClose
    private final BrokerStandIn broker = new BrokerStandIn();

    @AutoClose
    private final Brokers brokers =
            new KafkaBrokers(new KafkaConnection(broker.address(), new Properties()), notice -> {});

    LeaderLogTest() throws IOException {}

    @Test
    void exactlyTheLiveSegmentsBelongToTheLog() {
        Map<TopicPartition, LogHistory> histories = LogHistory.putInto(broker, "orders", HISTORIES, false);
        Multiset<Boolean> seen = HashMultiset.create();

        LeaderLog.require(brokers, histories.keySet()).forEach((partition, log) -> {
            LogHistory history = Objects.requireNonNull(histories.get(partition));
            for (SegmentRecord segment : history.segments()) {
                assertThat(log.contains(segment)).as("%s in %s", segment, log).isEqualTo(history.isLive(segment));
                seen.add(history.isLive(segment));
                for (long offset = segment.startOffset(); offset <= segment.endOffset(); offset++) {
                    int epoch = history.epochIn(segment, offset);
                    assertThat(log.mayHave(epoch, offset))
                            .as("offset %s in epoch %s of %s", offset, epoch, log)
                            .isEqualTo(history.has(epoch, offset));
                }
            }
        });

        assertThat(List.of(seen.count(true), seen.count(false))).allMatch(count -> count > HISTORIES);
    }

    @Test
    void aLateLeaderNeitherVouchesForAnAbandonedSegmentNorDisownsALiveRecord() {
        Map<TopicPartition, LogHistory> histories = LogHistory.putInto(broker, "orders", HISTORIES, true);

        LeaderLog.require(brokers, histories.keySet()).forEach((partition, log) -> {
            LogHistory history = Objects.requireNonNull(histories.get(partition));
            assertThat(history.segments().stream().filter(log::contains))
                    .as("%s", log)
                    .allMatch(history::isLive);
            assertThat(history.segments().stream().filter(history::isLive))
                    .as("%s", log)
                    .allMatch(segment -> log.mayHave(segment.leaderEpochs().lastEpoch(), segment.endOffset()))
                    .allMatch(segment -> log.membershipOf(segment) == Membership.WHOLE);
        });

        assertThat(histories.values()).filteredOn(LogHistory::isLate).hasSizeGreaterThan(HISTORIES / 10);
    }

    @Test
    void aSegmentIsCutOrAbandonedByTheRecordsThatTheLogStillHas() {
        Map<TopicPartition, LogHistory> histories = LogHistory.putInto(broker, "orders", HISTORIES, false);
        Multiset<Membership> seen = HashMultiset.create();

        LeaderLog.require(brokers, histories.keySet()).forEach((partition, log) -> {
            LogHistory history = Objects.requireNonNull(histories.get(partition));
            for (SegmentRecord segment : history.segments()) {
                Membership ifNotLive =
                        heldBy(segment, history).findAny().isPresent() ? Membership.CUT : Membership.ABANDONED;
                Membership ifRetained = history.isLive(segment) ? Membership.WHOLE : ifNotLive;
                assertThat(log.membershipOf(segment))
                        .as("%s in %s", segment, log)
                        .isEqualTo(segment.endOffset() < history.start() ? Membership.EXPIRED : ifRetained);
                seen.add(log.membershipOf(segment));
            }
        });

        assertThat(List.of(seen.count(Membership.CUT), seen.count(Membership.ABANDONED)))
                .allMatch(count -> count > HISTORIES / 10);
    }

    /** A third of the segments are lost, and the leader counts its whole log as tiered. */
    @Test
    void theGapsAreExactlyTheRecordsThatNoSegmentHoldsInTheirEpoch() {
        Map<TopicPartition, LogHistory> histories = LogHistory.putInto(broker, "orders", HISTORIES, false);
        Set<TopicPartition> withHiddenGap = new HashSet<>();

        LeaderLog.require(brokers, histories.keySet()).forEach((partition, log) -> {
            LogHistory history = Objects.requireNonNull(histories.get(partition));
            SplittableRandom random = new SplittableRandom(partition.partition());
            List<SegmentRecord> left = history.segments().stream()
                    .filter(segment -> random.nextInt(3) > 0)
                    .toList();
            Set<Long> held = left.stream()
                    .flatMapToLong(segment -> heldBy(segment, history))
                    .boxed()
                    .collect(Collectors.toSet());

            List<Gap> gaps = new GapFinder(new TopicIdPartition(Uuid.ONE_UUID, partition), List.of())
                    .inLog(log, new TieredOffsets(log.end(), log.end() - 1), Map.of(), left);

            List<Long> missing = new ArrayList<>();
            for (Gap gap : gaps) {
                assertThat(gap.isPassed()).as("%s in %s", gap, log).isEqualTo(held.contains(gap.end()));
                assertThat(gap.beginsLog()).as("%s in %s", gap, log).isEqualTo(gap.start() == history.start());
                TreeMap<Long, Integer> epochs = new TreeMap<>();
                gap.epochs().forEach((epoch, first) -> epochs.put(first, epoch));
                LongStream.range(gap.start(), gap.end())
                        .filter(offset -> history.has(epochs.floorEntry(offset).getValue(), offset))
                        .forEach(missing::add);
            }
            assertThat(Gap.count(gaps)).as("%s in %s", gaps, log).isEqualTo(missing.size());
            assertThat(missing)
                    .as("%s", log)
                    .isEqualTo(LongStream.range(history.start(), log.end())
                            .filter(offset -> !held.contains(offset))
                            .boxed()
                            .toList());
            if (missing.stream().anyMatch(offsetsOf(left.stream(), 0)::contains)) {
                withHiddenGap.add(partition);
            }
        });

        assertThat(withHiddenGap).hasSizeGreaterThan(HISTORIES / 10);
    }

    private static LongStream heldBy(SegmentRecord segment, LogHistory history) {
        return LongStream.rangeClosed(segment.startOffset(), segment.endOffset())
                .filter(offset -> history.has(history.epochIn(segment, offset), offset));
    }

    @Test
    void theReconstructedLogHasEveryTieredRecordOfTheLeaderAndNoOther() {
        Map<TopicPartition, LogHistory> histories = LogHistory.putInto(broker, "orders", HISTORIES, false);

        LeaderLog.require(brokers, histories.keySet()).forEach((partition, log) -> {
            LogHistory history = Objects.requireNonNull(histories.get(partition));
            List<Long> read = new ArrayList<>();
            for (ReconstructedLog.Slice slice : new ReconstructedLog(history.segments(), log).slices()) {
                LongStream.range(slice.offsets().start(), slice.offsets().end())
                        .forEach(offset ->
                                read.add(history.has(history.epochIn(slice.segment(), offset), offset) ? offset : -1));
            }
            assertThat(read)
                    .as("%s", log)
                    .isEqualTo(history.segments().stream()
                            .flatMapToLong(segment -> LongStream.rangeClosed(segment.startOffset(), segment.endOffset())
                                    .filter(offset -> history.has(history.epochIn(segment, offset), offset)))
                            .distinct()
                            .sorted()
                            .boxed()
                            .toList());
        });
    }

    @Test
    void retentionCountsEveryTieredRecordAndKeepsWhatTheLimitsPromise() {
        Map<TopicPartition, LogHistory> histories = LogHistory.putInto(broker, "orders", HISTORIES, false);
        Multiset<String> seen = HashMultiset.create();

        LeaderLog.require(brokers, histories.keySet()).forEach((partition, log) -> {
            LogHistory history = Objects.requireNonNull(histories.get(partition));
            List<SegmentRecord> segments =
                    history.segments().stream().filter(log::contains).toList();
            CountedLog counted = CountedLog.withPlugin(segments, log.start(), 0);
            Set<Long> tiered = offsetsOf(history.segments().stream().filter(history::isLive), history.start());
            assertThat(offsetsOf(counted.segments().stream(), history.start()))
                    .as("%s", log)
                    .isEqualTo(tiered);

            int limit = partition.partition() % 40;
            var bySize = counted.cycle(new RetentionLimits(-1, (long) limit * LogHistory.RECORD_BYTES), Instant.EPOCH);
            long countedTwice = counted.bytes() / LogHistory.RECORD_BYTES
                    - offsetsOf(counted.segments().stream(), 0).size();
            long kept = tiered.stream()
                    .filter(offset -> offset >= bySize.newStart())
                    .count();
            assertThat(kept + countedTwice).as("%s", log).isGreaterThanOrEqualTo(Math.min(limit, tiered.size()));
            assertThat(bySize.oldestKept() == null
                            || bySize.bytesAfterOldest() < (long) limit * LogHistory.RECORD_BYTES)
                    .isTrue();

            // A record's timestamp is its offset, so the records below the offset "limit" are too old.
            var byTime = counted.cycle(new RetentionLimits(0, -1), Instant.ofEpochMilli(limit));
            assertThat(byTime.newStart())
                    .as("%s", log)
                    .isEqualTo(counted.segments().stream()
                            .mapToLong(segment -> segment.endOffset() + 1)
                            .filter(end -> end <= limit)
                            .reduce(history.start(), Math::max));
            seen.add(counted.segments().size() < segments.size() ? "second copies" : "none");
            seen.add(bySize.newStart() > log.start() ? "deletions" : "none");
        });

        assertThat(List.of(seen.count("second copies"), seen.count("deletions")))
                .allMatch(count -> count > HISTORIES / 10);
    }

    private static Set<Long> offsetsOf(Stream<SegmentRecord> segments, long from) {
        return segments.flatMapToLong(
                        segment -> LongStream.rangeClosed(Math.max(from, segment.startOffset()), segment.endOffset()))
                .boxed()
                .collect(Collectors.toSet());
    }

    @Test
    void whatIsNotAnsweredIsUnknownAndCostsOnlyItsOwnPartition() {
        Map<TopicPartition, LogHistory> histories = LogHistory.putInto(broker, "orders", HISTORIES, false);
        SplittableRandom random = new SplittableRandom(1);
        // The leader of some partitions is lost before the first request, and that of others between the requests.
        List<Integer> before = Stream.generate(() -> random.nextInt(10) == 0 ? BrokerStandIn.NO_LEADER : 1)
                .limit(HISTORIES)
                .toList();
        List<Integer> after = before.stream()
                .map(leader -> random.nextInt(10) == 0 ? BrokerStandIn.NO_LEADER : leader)
                .toList();
        broker.leaders.put("orders", before);
        broker.onRequest = request -> {
            if (request == ApiKeys.LIST_OFFSETS) {
                broker.leaders.put("orders", after);
            }
        };
        TopicPartition deleted = new TopicPartition("deleted", 0);
        TolerantLeaders leaders = new TolerantLeaders(brokers);

        Map<TopicPartition, Answer<LeaderLog>> logs =
                LeaderLog.ask(leaders, Sets.union(histories.keySet(), Set.of(deleted)));

        assertThat(logs.get(deleted)).matches(log -> log.is(Cause.DELETED));
        histories.forEach((partition, history) -> {
            Answer<LeaderLog> log = Objects.requireNonNull(logs.get(partition));
            if (after.get(partition.partition()) == BrokerStandIn.NO_LEADER) {
                assertThat(log.is(Cause.NO_LEADER) && leaders.isUnanswered(partition))
                        .as("%s", log)
                        .isTrue();
            } else {
                assertThat(history.segments().stream().filter(log.orFail("test")::contains))
                        .isEqualTo(history.segments().stream()
                                .filter(history::isLive)
                                .toList());
            }
        });
    }

    @Test
    void anElectionBetweenTheRequestsIsWaitedFor() {
        Set<TopicPartition> partitions =
                LogHistory.putInto(broker, "orders", 1, false).keySet();
        broker.onRequest = request -> broker.epochError =
                broker.requests.count(ApiKeys.OFFSET_FOR_LEADER_EPOCH) == 1 ? Errors.FENCED_LEADER_EPOCH : Errors.NONE;

        assertThat(LeaderLog.require(brokers, partitions)).containsOnlyKeys(partitions);
    }

    @Test
    void aLeaderThatKeepsRefusingFailsACommandThatNeedsItsLog() {
        Set<TopicPartition> partitions =
                LogHistory.putInto(broker, "orders", 1, false).keySet();
        broker.epochError = Errors.KAFKA_STORAGE_ERROR;

        assertThatThrownBy(() -> LeaderLog.require(brokers, partitions))
                .hasMessage(
                        "cannot read the leader epochs of orders-0, because broker 1 answers with KAFKA_STORAGE_ERROR");
    }

    @ParameterizedTest
    @ValueSource(ints = {20, 2_000})
    void theNumberOfRequestsDoesNotGrowWithThePartitions(int partitions) {
        Set<TopicPartition> all = new HashSet<>();
        for (int topic = 0; topic < 10; topic++) {
            all.addAll(LogHistory.putInto(broker, "orders-" + topic, partitions / 10, false)
                    .keySet());
        }

        assertThat(LeaderLog.require(brokers, all)).hasSize(partitions);

        assertThat(broker.requests.count(ApiKeys.LIST_OFFSETS)).isEqualTo(2);
        assertThat(broker.requests.count(ApiKeys.OFFSET_FOR_LEADER_EPOCH)).isOne();
        assertThat(broker.requests.count(ApiKeys.METADATA)).isLessThan(15);
    }
}

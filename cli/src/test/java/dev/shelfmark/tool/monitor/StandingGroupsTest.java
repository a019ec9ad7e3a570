package dev.shelfmark.tool.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.support.kafka.FetchProbe;
import dev.shelfmark.tool.support.kafka.ReadProbe;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The monitor probes where a group does not move. The topic has 4,000 tiered records, a second apart. */
final class StandingGroupsTest extends WatchedTopic {

    private final long firstMs = shell.now.minus(Duration.ofDays(1)).toEpochMilli();
    private final TreeSet<Long> dates = new TreeSet<>();

    StandingGroupsTest(@TempDir Path directory) throws IOException {
        super(directory);
        partition.produce(40);
        LongStream.range(0, 4_000).forEach(offset -> dates.add(timestampOf(offset)));
        shell.brokers.timestamps.put(partition.id.topicPartition(), dates);
        for (int segment = 0; segment < 40; segment++) {
            partition.upload(Instant.ofEpochMilli(timestampOf(segment * 100L + 99)));
        }
    }

    private long timestampOf(long offset) {
        return firstMs + offset * 1_000;
    }

    private void commit(String group, long offset) {
        shell.brokers.groups.commit(group, partition.id.topicPartition(), offset);
    }

    /** The usual walk through the log hits a segment's last timestamp to the millisecond only by a rare chance. */
    private List<Long> aimedOffsets() {
        return shell.brokers.probes.stream()
                .map(ReadProbe::sinceMs)
                .filter(sinceMs -> (sinceMs - firstMs) % 100_000 == 99_000)
                .map(sinceMs -> (sinceMs - firstMs) / 1_000)
                .toList();
    }

    private void minutes(int count) {
        for (int i = 0; i < count; i++) {
            pass(Duration.ofSeconds(50));
            seconds(10);
        }
    }

    /** A group may have committed just short of the segment at which its consumer waits. */
    @ParameterizedTest
    @CsvSource({"SHELFMARK, 100", "KAFKA, 100", "SHELFMARK, 99"})
    void aLostObjectInFrontOfAGroupIsFoundUntilItIsBack(Manager manager, long committed) {
        shell.brokers.lostOffsets = offset -> offset == 199;
        commit("billing", committed);
        watch(manager, "");
        minutes(14);

        assertThat(findings()).containsExactly("UNREADABLE_TOPIC orders");
        assertThat(gauge("topic_readable", TOPIC)).contains(0.0);
        assertThat(log()).contains("the group billing does not move from offset " + committed + " of orders-7");

        shell.brokers.lostOffsets = offset -> false;
        minutes(6);
        assertThat(findings()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void aStoppedGroupInFrontOfIntactRecordsIsHealthyAndProbedOnceAnHour(Manager manager) {
        commit("billing", 150);
        watch(manager, "");
        minutes(60);

        assertThat(findings()).isEmpty();
        assertThat(aimedOffsets()).containsExactly(199L, 299L);
        minutes(20);
        assertThat(aimedOffsets()).hasSize(4);
    }

    @Test
    void groupsThatMoveOrStandOutsideTheRemoteRecordsAreLeftAlone() {
        partition.produce(1);
        partition.startAt(100);
        partition.delete(0);
        commit("local", 4_000);
        commit("expired", 50);
        watch(Manager.SHELFMARK, "");
        for (int round = 0; round < 4; round++) {
            commit("moving", 200 + round);
            minutes(5);
            commit("moving", 300 + round);
        }

        assertThat(aimedOffsets()).isEmpty();
        assertThat(findings()).isEmpty();
    }

    @Test
    void aLoginThatCannotSeeGroupsGetsOneNote() {
        commit("billing", 100);
        shell.brokers.groups.hidden.add("billing");
        shell.brokers.groups.whyIncomplete = Optional.of("this login lacks Describe on the cluster");
        watch(Manager.SHELFMARK, "");
        minutes(20);

        assertThat(findings()).isEmpty();
        assertThat(gauge("topic_readable", TOPIC)).contains(1.0);
        assertThat(log()).containsOnlyOnce("lacks Describe on the cluster").containsOnlyOnce("Describe on some groups");
    }

    @Test
    void aRoundLooksAtTenOffsetsAndRunningGroupsComeFirst() {
        for (int segment = 0; segment < 36; segment += 2) {
            commit("group-" + segment, segment * 100L);
        }
        shell.brokers.groups.running.add("group-34");
        watch(Manager.SHELFMARK, "");
        minutes(4);
        assertThat(aimedOffsets()).isEmpty();

        minutes(5);
        assertThat(aimedOffsets()).hasSize(20).startsWith(3_499L);
        minutes(5);
        assertThat(aimedOffsets()).hasSize(36).doesNotHaveDuplicates();
    }

    /** Gives offset 50 a timestamp that is newer than all later ones, and returns the offsets that get fetched. */
    private List<Long> fetchesBehindAFutureRecord(Supplier<FetchProbe.Result> answer) {
        dates.removeIf(date -> date >= timestampOf(50));
        dates.add(timestampOf(5_000));
        List<Long> fetched = new ArrayList<>();
        shell.brokers.fetchResults = offset -> {
            fetched.add(offset);
            return answer.get();
        };
        commit("billing", 150);
        watch(Manager.SHELFMARK, "");
        minutes(14);
        return fetched;
    }

    @Test
    void aFetchReachesTheSegmentThatNoTimestampLeadsTo() {
        AtomicReference<FetchProbe.Result> answer = new AtomicReference<>(FetchProbe.Result.FAILED);

        assertThat(fetchesBehindAFutureRecord(answer::get)).containsOnly(150L);
        assertThat(findings()).containsExactly("UNREADABLE_TOPIC orders");

        answer.set(FetchProbe.Result.SERVED);
        minutes(6);
        assertThat(findings()).isEmpty();
    }

    @Test
    void aFetchThatShowsNothingIsOnlyNotedAndNotRepeated() {
        assertThat(fetchesBehindAFutureRecord(() -> FetchProbe.Result.UNKNOWN)).containsExactly(150L);

        assertThat(findings()).isEmpty();
        assertThat(log()).containsOnlyOnce("cannot tell whether the group billing can read on in orders");
    }

    @Test
    void anOffsetThatExpiresDuringItsFetchIsNotLost() {
        fetchesBehindAFutureRecord(() -> {
            if (partition.start == 0) {
                partition.startAt(300);
                IntStream.range(0, 3).forEach(partition::delete);
            }
            return FetchProbe.Result.FAILED;
        });

        assertThat(partition.start).isEqualTo(300);
        assertThat(log().lines()).noneMatch(line -> line.contains("billing"));
    }

    @Test
    void withoutProbesNoGroupIsProbed() {
        commit("billing", 100);
        watch(Manager.SHELFMARK, " --no-probe");
        minutes(20);

        assertThat(shell.brokers.probes).isEmpty();
    }
}

package dev.shelfmark.tool.storage.reader;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Which rows form one log, and which times choose the logs. */
final class SuccessiveLogsTest {
    private static final long HOUR_MS = 3_600_000;

    private static SegmentRecord row(long start, long end, Map<Integer, Long> epochs, long uploadedMs) {
        return SegmentRecord.builder(UUID.randomUUID(), start, end, LeaderEpochs.of(new TreeMap<>(epochs)))
                .state(SegmentState.COPY_SEGMENT_FINISHED)
                .finishedVersion(1)
                .eventTimestampMs(uploadedMs)
                .build();
    }

    private static SegmentRecord row(long start, long end, int epoch) {
        return row(start, end, Map.of(epoch, start), epoch * HOUR_MS);
    }

    private static SegmentRecord deleted(SegmentRecord row) {
        return row.toBuilder().state(SegmentState.DELETE_SEGMENT_FINISHED).build();
    }

    private static SuccessiveLogs split(SegmentRecord... rows) {
        return SuccessiveLogs.of(List.of(rows));
    }

    private static List<String> live(SuccessiveLogs logs) {
        return logs.notServed(SegmentRecord::finished).stream()
                .map(log -> log.offsets().toString())
                .toList();
    }

    @Test
    void anEpochThatBeginsBeforeAllOlderOnesBeginsALog() {
        assertThat(live(split(row(500, 999, 0), row(0, 199, 1), row(200, 299, 2), row(0, 99, 3))))
                .containsExactly("500 to 999", "0 to 299", "0 to 99");
    }

    @Test
    void anUncleanElectionASecondCopyAndAGapContinueTheLog() {
        SegmentRecord first = row(0, 99, 0);

        assertThat(live(split(first, row(100, 199, 0), row(1, 49, 1)))).hasSize(1);
        assertThat(live(split(first, row(0, 149, Map.of(0, 0L, 1, 100L), 0)))).hasSize(1);
        assertThat(live(split(first, row(900, 999, 1)))).hasSize(1);
    }

    @Test
    void anOldReplicaThatComesBackContinuesItsOwnLog() {
        assertThat(live(split(row(0, 99, 0), row(0, 49, 1), row(100, 199, Map.of(0, 100L, 2, 150L), 0))))
                .containsExactly("0 to 199");
    }

    /** Segments of equal size end at the same offsets in both logs. */
    @Test
    void aGapInTheNewLogIsNotFilledFromTheEarlierOne() {
        assertThat(live(split(row(0, 99, 0), row(100, 199, 0), row(0, 99, 1), row(200, 299, 2))))
                .containsExactly("0 to 199", "0 to 299");
    }

    @Test
    void deletedRowsShowWhereAnEpochBegan() {
        SegmentRecord old = row(200, 299, 0);
        SegmentRecord newer = row(250, 349, 1);

        assertThat(live(split(old, deleted(row(0, 249, 1)), newer))).containsExactly("200 to 299", "250 to 349");
        assertThat(live(split(deleted(row(0, 199, 0)), old, deleted(row(150, 199, 1)), row(200, 349, 1))))
                .hasSize(1);
    }

    @Test
    void anUploadThatNeverFinishedBeginsNoLog() {
        SegmentRecord failed =
                deleted(row(0, 99, 1)).toBuilder().finishedVersion(0).build();

        assertThat(split(row(0, 99, 0), failed).notServed(row -> true)).hasSize(1);
    }

    @Test
    void theLeaderShowsALogThatHasNoUploadYet() {
        SegmentRecord old = row(0, 99, 0);

        assertThat(live(split(old).servedFrom(0, 1))).containsExactly("0 to 99");
        assertThat(live(split(old).servedFrom(99, 1))).containsExactly("0 to 99");
        assertThat(split(old).servedFrom(0, 1).served()).isEmpty();
        assertThat(split().servedFrom(0, 1).served()).isEmpty();
    }

    @Test
    void aLateLeaderAndExpiredSegmentsAreNoEarlierLog() {
        SegmentRecord old = row(0, 99, 0);

        for (SuccessiveLogs logs :
                List.of(split(old).servedFrom(0, -1), split(old).servedFrom(100, 1))) {
            assertThat(live(logs)).isEmpty();
            assertThat(logs.served()).containsExactly(old);
        }
    }

    @Test
    void theLeaderSeparatesTheLogsAfterTheFirstRowsHaveBeenPurged() {
        SuccessiveLogs logs = split(row(200, 299, 0), row(300, 399, 0), row(250, 349, 1));

        assertThat(live(logs.servedFrom(250, 1))).containsExactly("200 to 399");
    }

    @Test
    void aLogWhoseDisksHaveComeBackIsServedAgain() {
        SegmentRecord old = row(0, 99, 0);
        SuccessiveLogs logs = split(old, row(0, 79, 3), row(0, 49, 5));

        assertThat(logs.servedFrom(0, 0).served()).containsExactly(old);
        assertThat(live(logs.servedFrom(0, 0))).containsExactly("0 to 79", "0 to 49");
        assertThat(live(logs.servedFrom(0, 3))).containsExactly("0 to 99", "0 to 49");
        assertThat(logs.servedFrom(0, 0).notServed(row -> true))
                .last()
                .matches(log -> log.period().includes(6 * HOUR_MS), "is chosen by the time when the disks came back");
    }

    /** A deleted row no longer tells when it was uploaded, and this log has had records since the time. */
    @Test
    void everyTimeChoosesTheOnlyLogOfADeletedTopicsPartition() {
        SegmentRecord recent = deleted(row(0, 99, Map.of(0, 0L), 9 * HOUR_MS)).toBuilder()
                .maxTimestampMs(8 * HOUR_MS)
                .build();

        assertThat(split(recent).notServed(row -> true))
                .singleElement()
                .matches(log -> log.period().includes(HOUR_MS));
    }

    @Test
    void aBackfilledLogThatHasExpiredDoesNotSeparateThePartitionsOfOneLoss() {
        List<LogChoice.Candidate> candidates = new ArrayList<>();
        for (long lastUploadMs : List.of(HOUR_MS, 2 * HOUR_MS)) {
            split(
                            row(0, 99, Map.of(0, 0L), lastUploadMs),
                            deleted(row(0, 9, 5)).toBuilder().maxTimestampMs(1).build())
                    .servedFrom(10, 5)
                    .notServed(row -> true)
                    .forEach(log -> candidates.add(LogChoice.Candidate.of("orders", log)));
        }

        assertThat(new LogChoice(candidates).times()).hasSize(1);
    }

    @Test
    void randomHistoriesAreSplitOnlyWhereTheDisksWereLostAndOneTimeChoosesEachLoss() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            int logs = 1 + random.nextInt(3);
            List<LogChoice.Candidate> candidates = new ArrayList<>();
            for (int partition = 0; partition < 3; partition++) {
                List<Set<SegmentRecord>> expected = IntStream.range(0, logs)
                        .mapToObj(log -> randomLog(random, log))
                        .toList();
                List<SegmentRecord> rows = new ArrayList<>();
                Iterables.addAll(rows, Iterables.concat(expected));
                Collections.shuffle(rows, random);

                List<SuccessiveLogs.Log> found = SuccessiveLogs.of(rows).notServed(row -> true);

                assertThat(found.stream().map(log -> Set.copyOf(log.rows())).toList())
                        .as("seed %s", seed)
                        .isEqualTo(expected);
                found.forEach(log -> candidates.add(LogChoice.Candidate.of("orders", log)));
            }

            List<Instant> times = new LogChoice(candidates).times();

            assertThat(times).as("seed %s", seed).hasSize(logs);
            for (int i = 0; i < candidates.size(); i++) {
                SuccessiveLogs.Period period = candidates.get(i).period();
                assertThat(times)
                        .filteredOn(time -> period.includes(time.toEpochMilli()))
                        .as("seed %s", seed)
                        .containsExactly(times.get(i % logs));
            }
        }
    }

    /** Uploads within one hour, with clean and unclean elections, second copies and gaps. Only the first may start late. */
    private static Set<SegmentRecord> randomLog(Random random, int number) {
        long start = number == 0 ? 1_000L * random.nextInt(2) : 0;
        NavigableMap<Long, Integer> epochs = new TreeMap<>(Map.of(start, 100 * number));
        Set<SegmentRecord> rows = new HashSet<>();
        long end = start;
        long next = start;
        for (int upload = 0; upload < 8; upload++) {
            end += 1 + random.nextInt(50);
            Map<Integer, Long> own =
                    new TreeMap<>(Map.of(epochs.floorEntry(next).getValue(), next));
            epochs.tailMap(next).forEach((offset, epoch) -> own.put(epoch, offset));
            if (upload == 0 || random.nextInt(5) > 0) {
                rows.add(row(next, end - 1, own, number * HOUR_MS + random.nextLong(HOUR_MS)));
            }
            next = end;
            if (random.nextBoolean()) {
                end = random.nextBoolean() ? end : random.nextLong(start, end) + 1;
                epochs.tailMap(end).clear();
                epochs.put(end, 100 * number + upload + 1);
                next = random.nextLong(start, end + 1);
            }
        }
        return rows;
    }
}

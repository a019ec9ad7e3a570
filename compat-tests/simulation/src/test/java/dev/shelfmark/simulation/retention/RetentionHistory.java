package dev.shelfmark.simulation.retention;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/**
 * One random history of a partition with two replicas. Each cycle runs twice from the same state: first as a rehearsal
 * without the rules for second copies, and then for real. A record that is not too old may go only if it went in the
 * rehearsal too, and if the limit requires that.
 */
final class RetentionHistory implements AutoCloseable {

    private static final int STEPS = 150;
    private static final int LARGEST_SEGMENT = 20;
    private static final int NO_FAILURE = Integer.MAX_VALUE;

    private final Random random;
    private final TieredLog log = new TieredLog();
    private final List<String> notes = new ArrayList<>();
    private final boolean hasEvenSegments;

    /** After an unclean election, Kafka itself leaves gaps and skips segments, so only the rehearsal is a fair judge. */
    private final boolean hasUncleanElections;

    private Replica leader;
    private Replica follower;
    private int epoch;

    /** How far the leader's copy task has got; empty until it first runs. */
    private OptionalLong copied = OptionalLong.empty();

    private int cyclesThatSavedRecords;

    private final class Replica {
        /** The first offset of each local segment. The last segment is active. */
        final NavigableSet<Long> segments = new TreeSet<>(Set.of(0L));

        final Broker real;
        final Broker rehearsal;
        final List<Broker> both;

        Replica(Path directory) throws IOException {
            real = new Broker(log, segments, true, directory);
            rehearsal = new Broker(log, segments, false, directory);
            both = List.of(real, rehearsal);
        }

        long askForHighestOffset(String task) throws RemoteStorageException {
            rehearsal.askForHighestOffset(task);
            return real.askForHighestOffset(task);
        }

        List<RemoteLogSegmentMetadata> closedSegmentsAfter(long offset) {
            List<RemoteLogSegmentMetadata> closed = new ArrayList<>();
            for (long first : segments) {
                Long next = segments.higher(first);
                if (next != null && next > offset + 1) {
                    closed.add(log.segment(first, next - 1, COPY_SEGMENT_FINISHED));
                }
            }
            return closed;
        }

        void dropLocalSegments() {
            Long firstNeeded = segments.floor(Math.max(real.highestTiered() + 1, log.start));
            segments.removeIf(first -> firstNeeded != null && first < firstNeeded);
        }
    }

    RetentionHistory(long seed, Path directory) throws IOException {
        random = new Random(new SplittableRandom(seed).nextLong());
        hasEvenSegments = random.nextInt(3) == 0;
        hasUncleanElections = random.nextInt(3) == 0;
        leader = new Replica(directory);
        follower = new Replica(directory);
    }

    /** Returns in how many cycles the rehearsal gave up more records. */
    int run() throws Exception {
        leader.both.forEach(Broker::lead);
        changeLimits();
        for (int step = 0; step < STEPS; step++) {
            step();
        }
        settle();
        return cyclesThatSavedRecords;
    }

    List<String> notes() {
        return notes;
    }

    private void step() throws Exception {
        log.nowMs += random.nextInt(10);
        switch (random.nextInt(25)) {
            case 0, 1, 2, 3, 4 -> produce();
            case 5, 6, 7 -> copy(true);
            case 8 -> uploadsOfAReplacedLeader().forEach(log::add);
            case 9 -> expireWhileRowsArrive();
            case 10 -> follower.askForHighestOffset("follower");
            case 11, 12 -> (random.nextBoolean() ? leader : follower).dropLocalSegments();
            case 13 -> elect();
            case 14 -> restartLeader();
            case 15 -> changeLimits();
            case 16, 17 -> expire(random.nextInt(4));
            case 18 -> electReplicaWithLostEpochs();
            default -> expire(NO_FAILURE);
        }
    }

    private void changeLimits() {
        log.retentionBytes = random.nextInt(6) == 0 ? -1 : random.nextInt(40, 200);
        log.retentionMs = random.nextBoolean() ? -1 : random.nextInt(100, 400);
    }

    private void produce() {
        long timestamp = log.nowMs - (random.nextInt(3) == 0 ? 500 : 0);
        for (int records = random.nextInt(40); records > 0; records--) {
            log.timestamps.add(random.nextInt(30) == 0 ? log.nowMs : timestamp);
            for (Replica replica : List.of(leader, follower)) {
                long size = log.end() - replica.segments.last();
                if (hasEvenSegments ? log.end() % 10 == 0 : size >= LARGEST_SEGMENT || random.nextInt(10) == 0) {
                    replica.segments.add(log.end());
                }
            }
        }
    }

    private void copy(boolean mayFail) throws RemoteStorageException {
        if (copied.isEmpty()) {
            copied = OptionalLong.of(leader.askForHighestOffset("copy"));
        }
        for (RemoteLogSegmentMetadata segment :
                leader.closedSegmentsAfter(Math.max(copied.getAsLong(), log.start - 1))) {
            boolean isAnswered = !mayFail || random.nextInt(8) > 0;
            boolean isCommitted = isAnswered || random.nextBoolean();
            log.add(
                    isCommitted
                            ? segment
                            : log.segment(segment.startOffset(), segment.endOffset(), COPY_SEGMENT_STARTED));
            leader.both.forEach(broker -> broker.upload(segment, isAnswered));
            if (!isAnswered) {
                return;
            }
            copied = OptionalLong.of(segment.endOffset());
        }
    }

    private List<RemoteLogSegmentMetadata> uploadsOfAReplacedLeader() {
        return follower.closedSegmentsAfter(follower.real.highestTiered()).stream()
                .limit(random.nextInt(1, 12))
                .toList();
    }

    private void elect() throws RemoteStorageException {
        Replica former = leader;
        leader = follower;
        follower = former;
        former.both.forEach(Broker::resign);
        long lowest = Math.max(log.epochFileStart, leader.segments.first());
        if (hasUncleanElections && lowest < log.end() && random.nextBoolean()) {
            truncateTo(random.nextLong(lowest, log.end()));
        }
        beginEpoch();
    }

    private void truncateTo(long end) {
        notes.add("unclean election at " + end);
        log.timestamps.subList((int) end, log.timestamps.size()).clear();
        log.epochs.tailMap(end, true).clear();
        for (Replica replica : List.of(leader, follower)) {
            replica.both.forEach(Broker::restart);
            replica.segments.tailSet(end, false).clear();
            if (replica.segments.isEmpty()) {
                replica.segments.add(end);
            }
        }
    }

    private void beginEpoch() throws RemoteStorageException {
        log.epochs.put(log.end(), ++epoch);
        leader.both.forEach(Broker::lead);
        copied = OptionalLong.empty();
        if (log.start < log.epochFileStart) {
            // Only the real run would wait for the copy task, and so get out of step.
            copy(true);
        }
    }

    private void restartLeader() throws Exception {
        if (!hasUncleanElections && random.nextBoolean()) {
            killLeader();
        }
        leader.both.forEach(Broker::restart);
        beginEpoch();
    }

    /** After a kill, the copy task looks for the start of the log, which must have no hole behind it. */
    private void killLeader() throws Exception {
        leader.both.forEach(Broker::restart);
        leader.both.forEach(Broker::lead);
        leader.dropLocalSegments();
        notes.add("kill: " + log + ", on disk " + leader.segments);
        log.start = 0;
        long found = leader.real.findLogStart();
        assertThat(found)
                .as("the log start offset after a kill")
                .isLessThanOrEqualTo(Math.max(log.epochFileStart, leader.rehearsal.findLogStart()));
        assertThat(LongStream.range(found, Math.min(log.epochFileStart, leader.segments.first())))
                .as("the revived offsets")
                .allMatch(offset ->
                        log.rows.stream().anyMatch(row -> row.startOffset() <= offset && offset <= row.endOffset()));
        log.raiseStart(found);
        log.isStartReadEarly = true;
        expire(0);
        log.isStartReadEarly = false;
    }

    /**
     * A replica that has lost its file of leader epochs knows only the epochs on its disk. That looks like a kill after
     * an expiry, but the earlier records are still wanted. We only ask where its copy task would start the log, and then
     * give the epochs back.
     */
    private void electReplicaWithLostEpochs() throws RemoteStorageException {
        follower.askForHighestOffset("follower");
        follower.dropLocalSegments();
        elect();
        copy(true);
        log.recoveredEpochsStart = leader.segments.first();
        notes.add("lost epochs: " + log + ", on disk " + leader.segments);
        if (LongStream.range(log.start, Math.max(log.epochFileStart, log.recoveredEpochsStart))
                .noneMatch(offset -> log.holding(offset).isEmpty())) {
            assertThat(leader.real.findLogStart())
                    .as("the log start offset after the loss of the epochs")
                    .isLessThanOrEqualTo(Math.max(log.start, leader.rehearsal.findLogStart()));
        }
        log.recoveredEpochsStart = 0;
    }

    private void expireWhileRowsArrive() throws Exception {
        log.arriving.addAll(uploadsOfAReplacedLeader());
        // If only one of the two runs met such a row, their clean-up cycles would get out of step.
        log.arriving.removeIf(row -> row.endOffset() < log.epochFileStart);
        expire(0);
        log.arriving.forEach(log::add);
        log.arriving.clear();
    }

    private void expire(int writes) throws Exception {
        long rehearsed = leader.rehearsal.expire(0);
        long highest = leader.rehearsal.highestTiered();
        notes.add("cycle: " + log + ", on disk " + leader.segments + ", tiered " + highest + ", arriving "
                + log.arriving.size());
        long overlap = bytesThatMayCountWrongly(highest);
        long start = leader.real.expire(writes);

        OptionalLong lastYoung = LongStream.range(log.epochFileStart, start)
                .filter(offset -> !log.isTooOld(offset))
                .max();
        if (lastYoung.isPresent()) {
            // Late rows use up the rehearsal's excess, so it gives up its records only in the next cycle.
            if (log.arriving.isEmpty()) {
                assertThat(lastYoung.getAsLong())
                        .as("the last record given up by size")
                        .isLessThan(rehearsed);
            }
            if (!hasUncleanElections) {
                long kept = log.end() - lastYoung.getAsLong() - 1;
                assertThat(log.retentionBytes)
                        .as("the limit, with the new start %s", start)
                        .isBetween(0L, kept + overlap);
            }
        }
        cyclesThatSavedRecords += start < rehearsed ? 1 : 0;
        log.raiseStart(start);
    }

    private long bytesThatMayCountWrongly(long highestTiered) {
        // An epoch's list cannot show that a late row repeats the records of another epoch. That row's successor may
        // then be chosen too, although it overlaps a segment that has been counted.
        long lateRows = log.arriving.stream()
                .filter(row -> row.segmentLeaderEpochs().size() > 1)
                .mapToLong(row -> row.segmentSizeInBytes() + LARGEST_SEGMENT)
                .sum();
        long expiredButOnDisk = Math.max(0, log.start - Math.max(highestTiered + 1, leader.segments.first()));
        return log.unavoidableOverlap(highestTiered) + lateRows + expiredButOnDisk;
    }

    /** Once the faults have ended, the log must shrink to its limit, and in the end no row may be left. */
    private void settle() throws Exception {
        log.timestamps.add(log.nowMs);
        leader.segments.add(log.end());
        copy(false);
        log.retentionBytes = 40;
        expireRepeatedly();
        if (!hasUncleanElections) {
            assertThat(log.end() - log.start).as("the size").isLessThan(log.retentionBytes + LARGEST_SEGMENT);
            assertThat(log.rows).allMatch(row -> row.endOffset() >= log.start);
        }

        beginEpoch();
        if (hasUncleanElections) {
            growPastAbandonedRows();
        }
        log.timestamps.add(log.nowMs);
        leader.segments.add(log.end());
        copy(false);
        log.nowMs++;
        log.retentionMs = 0;
        expireRepeatedly();
        assertThat(log.rows).isEmpty();
    }

    /** An abandoned segment stays until the log start offset has passed it. */
    private void growPastAbandonedRows() {
        while (log.rows.stream().anyMatch(row -> row.endOffset() >= log.end())) {
            produce();
        }
    }

    /** An unfinished upload uses up a part of each cycle's excess, so this can take a while. */
    private void expireRepeatedly() throws Exception {
        for (int quietCycles = 0; quietCycles < 4; ) {
            int rows = log.rows.size();
            expire(NO_FAILURE);
            quietCycles = log.rows.size() == rows ? quietCycles + 1 : 0;
        }
    }

    @Override
    public void close() {
        leader.both.forEach(Broker::close);
        follower.both.forEach(Broker::close);
    }
}

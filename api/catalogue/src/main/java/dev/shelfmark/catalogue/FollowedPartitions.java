package dev.shelfmark.catalogue;

import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.BatchVersionReader;
import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Answers Kafka's periodic polls for the highest offsets of followed partitions, without a read for each poll.
 *
 * <p>A poll either reads the store or repeats the partition's last answer, which is too low if the leader has since
 * uploaded a segment. That is harmless, because the follower just keeps its local segments a little longer.
 *
 * <ul>
 *   <li>If the store can read many versions at once, a single check covers the next poll of up to 1,000 partitions. A
 *       change is then seen at most one poll late.
 *   <li>Otherwise we back off. A partition that does not change is read at every second poll, then at every fourth, and
 *       finally at every eighth. A change is then seen at most seven polls late.
 * </ul>
 *
 * <p>We count polls rather than time, so that this works however often Kafka's tasks run. Thread-safe.
 */
final class FollowedPartitions {

    private static final int MAX_SKIPPED_POLLS = 7;

    /** No answer is older than this, however seldom Kafka polls. */
    private static final Duration MAX_AGE = Duration.ofMinutes(5);

    private final Map<PartitionKey, Followed> partitions = new ConcurrentHashMap<>();

    private final Ticker ticker;
    private final BatchedVersionCheck batchedCheck;
    private final boolean sharesChecks;

    FollowedPartitions(BoundedReads reads) {

        this.ticker = reads.ticker;
        this.batchedCheck = new BatchedVersionCheck(reads, MAX_AGE);
        this.sharesChecks = reads.store instanceof BatchVersionReader;
    }

    /**
     * Returns a partition's highest offsets by epoch.
     *
     * @param idleTimeout how long a shared check may take
     * @param check decides whether a repeated answer is still allowed
     * @param read reads the partition's summary from the store
     */
    Map<Integer, Long> poll(
            PartitionKey key, Duration idleTimeout, PartitionGuard.Check check, Supplier<PartitionIndex> read) {
        Followed last = partitions.get(key);
        if (last != null && sharesChecks && last.needsCheck()) {
            batchedCheck.check(key.clusterId(), () -> last.needsCheck() ? batchFor(key, last) : Map.of(), idleTimeout);
        }
        if (last != null && last.takeAnswer()) {
            check.requireUnlocked(last.summary);
            return last.highestOffsets;
        }
        long began = ticker.nanoTime();
        PartitionIndex index = read.get();
        int skippedPolls = last == null || sharesChecks ? 0 : last.pollsToSkipAfter(index.summary());
        partitions.put(key, new Followed(index, began, skippedPolls));
        return index.highestOffsets();
    }

    /** Returns the polled partition, together with the other partitions that need a check and will be polled next. */
    private Map<PartitionKey, Followed> batchFor(PartitionKey key, Followed polled) {
        // Copy the time of the last poll, because it may change during the sort.
        record Due(PartitionKey key, Followed partition, long waitedNanos) {}
        long now = ticker.nanoTime();
        Map<PartitionKey, Followed> batch = new HashMap<>(Map.of(key, polled));
        partitions.entrySet().stream()
                .filter(other -> !other.getKey().equals(key) && other.getValue().needsCheck())
                .map(other -> new Due(other.getKey(), other.getValue(), now - other.getValue().polledAtNanos))
                .sorted(Comparator.comparingLong(Due::waitedNanos).reversed())
                .limit(BatchVersionReader.MAX_PARTITIONS - 1)
                .forEach(due -> batch.put(due.key(), due.partition()));
        return batch;
    }

    /** Forgets partitions that this broker no longer follows. */
    void forget(Set<PartitionKey> gone) {
        gone.forEach(partitions::remove);
    }

    /** Makes the next poll of each partition read the store. */
    void clear() {
        partitions.clear();
    }

    /** The last read of a partition, and how many more polls can be answered from it. */
    private final class Followed implements BatchedVersionCheck.Versioned {
        private final PartitionSummary summary;
        private final Map<Integer, Long> highestOffsets;

        /** How many polls could be answered from this read without a check. The backoff roughly doubles it. */
        private final int skippedPolls;

        private volatile long polledAtNanos;
        private long checkedAtNanos;
        private int answersLeft;

        /** Whether a check has found a different version, so that the next poll must read the store. */
        private boolean changed;

        Followed(PartitionIndex index, long readAtNanos, int skippedPolls) {
            this.summary = index.summary();
            this.highestOffsets = index.highestOffsets();
            this.skippedPolls = skippedPolls;
            this.answersLeft = skippedPolls;
            this.polledAtNanos = readAtNanos;
            this.checkedAtNanos = readAtNanos;
        }

        /** Returns how many polls to skip if the next read finds this summary. */
        int pollsToSkipAfter(PartitionSummary next) {
            return next.lastCommit().matches(summary.lastCommit())
                    ? Math.min(2 * skippedPolls + 1, MAX_SKIPPED_POLLS)
                    : 0;
        }

        synchronized boolean needsCheck() {
            return !changed && !mayAnswer();
        }

        /** Counts a poll that is answered from this read. Returns false if the read can no longer be used. */
        synchronized boolean takeAnswer() {
            if (!mayAnswer()) {
                return false;
            }
            answersLeft--;
            polledAtNanos = ticker.nanoTime();
            return true;
        }

        private boolean mayAnswer() {
            return answersLeft > 0 && ticker.nanoTime() - checkedAtNanos < MAX_AGE.toNanos();
        }

        @Override
        public synchronized void confirmVersion(CommitId lastCommit, long atNanos) {
            changed = !lastCommit.matches(summary.lastCommit());
            answersLeft = changed ? 0 : 1;
            checkedAtNanos = atNanos;
        }
    }
}

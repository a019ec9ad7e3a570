package dev.shelfmark.tool.monitor;

import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.ReadProbe;
import java.time.Instant;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Walks through a partition's tiered log in random steps, because a probe that always asked for the same record would
 * keep its answer in the storage plugin's cache.
 *
 * @param first the last probe that read the log's first record; null if that record has expired
 * @param last the probe from which the walk goes on
 * @param hasMoved whether the latest probe read a later record than the first
 * @param misses how many turns in a row have overshot the tiered log, and left a shorter step to the next turn
 */
record ProbePositions(@Nullable ReadProbe first, @Nullable ReadProbe last, boolean hasMoved, int misses) {

    static final ProbePositions NONE = new ProbePositions(null, null, false, 0);

    private static final int STEPS_PER_WALK = 8;

    /**
     * Returns the timestamps to try, which is none if the first record is due. Records may have come in bursts, so that
     * a step can overshoot the tiered log, and each further timestamp therefore takes a shorter one.
     */
    LongStream next(PartitionLog log, Instant now) {
        ReadProbe from = last;
        ThreadLocalRandom random = ThreadLocalRandom.current();
        double offsets = random.nextDouble(0.5, 1.5) * (log.localStart() - log.start()) / STEPS_PER_WALK;
        if (from == null || (first == null && hasMoved) || from.offset() + offsets >= log.localStart()) {
            return LongStream.empty();
        }
        long endMs = log.hasRecordAfter(from.timestampMs()) ? log.newestMs().orElseThrow() : now.toEpochMilli();
        double share = offsets / (Math.max(log.end(), log.localStart()) - from.offset());
        long stepMs = 1 + (long) (share * (endMs - from.timestampMs()));
        return LongStream.iterate(stepMs, ms -> ms > 0, ms -> (long) (ms * random.nextDouble(0.25)))
                .skip(misses)
                .map(ms -> from.timestampMs() + ms);
    }

    ProbePositions after(ReadProbe read) {
        if (read.sinceMs() != ReadProbe.FIRST) {
            return new ProbePositions(first, read, true, 0);
        }
        // If we only went back after a miss, or to learn the age of a new first record, the walk goes on where it was.
        boolean resumes = (misses > 0 || (first == null && hasMoved)) && last != null && last.offset() > read.offset();
        return new ProbePositions(read, resumes ? last : read, false, misses);
    }

    ProbePositions withMiss(boolean missed) {
        return new ProbePositions(first, last, hasMoved, missed ? misses + 1 : 0);
    }

    ProbePositions withLogStart(long start) {
        return first != null && first.offset() < start ? new ProbePositions(null, last, hasMoved, misses) : this;
    }
}

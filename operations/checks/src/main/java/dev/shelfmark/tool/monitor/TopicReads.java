package dev.shelfmark.tool.monitor;

import dev.shelfmark.tool.support.kafka.ReadProbe;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the probes have shown about one topic. After a failure we keep asking for the same record, until it is read.
 *
 * @param probedAt when the last probe was sent, whatever came of it
 * @param readAt when a record was last read
 * @param failure the last probe of the partition that we could not read; null if there is no such partition
 * @param failingSince when that partition's present leader first failed
 * @param failedAt when it last failed
 * @param resumed whether that failure came after a long pause
 * @param confirmed whether the failure has lasted long enough to be reported
 */
record TopicReads(
        Instant probedAt,
        Instant readAt,
        @Nullable ReadProbe failure,
        Instant failingSince,
        Instant failedAt,
        boolean resumed,
        boolean confirmed) {

    static final TopicReads NOT_PROBED = healthy(Instant.EPOCH, Instant.EPOCH);

    /** A busy leader fails a probe too, but not every probe for this long. */
    private static final Duration CONFIRM_AFTER = Duration.ofMinutes(2);

    /** An unconfirmed failure is normally probed again within a minute. */
    private static final Duration LONG_PAUSE = Duration.ofMinutes(3);

    private static TopicReads healthy(Instant probedAt, Instant readAt) {
        return new TopicReads(probedAt, readAt, null, Instant.EPOCH, Instant.EPOCH, false, false);
    }

    /**
     * Returns what we know after another probe.
     *
     * @param stalledAfter how long a leader may take to get ready, for example after its start
     */
    TopicReads after(ReadProbe probe, Instant now, Duration stalledAfter) {
        return switch (probe.result()) {
            case READ -> healthy(now, now);
            case TIMED_OUT -> new TopicReads(now, readAt, probe, now, now, false, confirmed || hasTimedOut());
            case FAILED, NOT_READY -> afterError(probe, now, stalledAfter);
            case NOT_FOUND -> healthy(now, Instant.EPOCH);
            case NOTHING_TO_READ, LEADER_LOST -> probedAt(now);
        };
    }

    boolean hasTimedOut() {
        return failure != null && failure.result() == ReadProbe.Result.TIMED_OUT;
    }

    TopicReads probedAt(Instant now) {
        return new TopicReads(now, readAt, failure, failingSince, failedAt, resumed, confirmed);
    }

    private TopicReads afterError(ReadProbe probe, Instant now, Duration stalledAfter) {
        ReadProbe last = failure;
        if (last == null || !last.isError() || (!confirmed && last.leader() != probe.leader())) {
            boolean failsSecondTry = hasTimedOut() && probe.result() == ReadProbe.Result.FAILED;
            return new TopicReads(now, readAt, probe, now, now, false, confirmed || failsSecondTry);
        }
        // An old error says nothing about the time since, in which the leader may have restarted. But we do not start
        // over twice in a row, because the pauses are also long when many topics fail slowly.
        if (!confirmed && !resumed && now.isAfter(failedAt.plus(LONG_PAUSE))) {
            return new TopicReads(now, readAt, probe, now, now, true, false);
        }
        boolean failsAgain = last.result() == ReadProbe.Result.FAILED && probe.result() == ReadProbe.Result.FAILED;
        Duration patience = failsAgain ? Collections.min(List.of(CONFIRM_AFTER, stalledAfter)) : stalledAfter;
        return new TopicReads(
                now, readAt, probe, failingSince, now, false, confirmed || !now.isBefore(failingSince.plus(patience)));
    }

    /** Forgets the failure, because its partition has no record left that a probe could read. */
    TopicReads withoutFailure() {
        return healthy(probedAt, Instant.EPOCH);
    }
}

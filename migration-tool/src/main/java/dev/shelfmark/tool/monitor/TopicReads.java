package dev.shelfmark.tool.monitor;

import dev.shelfmark.tool.support.kafka.ReadProbe;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the probes have shown about one topic. After a failure we keep probing the same partition, until it is read.
 *
 * @param probedAt when the last probe was sent, whatever came of it
 * @param readAt when a record was last read
 * @param failure the last probe of the partition that we could not read; null if there is no such partition
 * @param failingSince when that partition's present leader first failed
 * @param confirmed whether the failure has lasted long enough to be reported
 */
record TopicReads(
        Instant probedAt, Instant readAt, @Nullable ReadProbe failure, Instant failingSince, boolean confirmed) {

    static final TopicReads NOT_PROBED = new TopicReads(Instant.EPOCH, Instant.EPOCH, null, Instant.EPOCH, false);

    /** A busy leader fails a probe too, but not every probe for this long. */
    private static final Duration CONFIRM_AFTER = Duration.ofMinutes(2);

    /**
     * Returns what we know after another probe.
     *
     * @param stalledAfter how long a leader may take to get ready, for example after its start
     */
    TopicReads after(ReadProbe probe, Instant now, Duration stalledAfter) {
        return switch (probe.result()) {
            case READ -> new TopicReads(now, now, null, Instant.EPOCH, false);
            case TIMED_OUT -> new TopicReads(now, readAt, probe, now, true);
            case FAILED, NOT_READY -> afterError(probe, now, stalledAfter);
            case NOTHING_TO_READ, LEADER_LOST -> probedAt(now);
        };
    }

    TopicReads probedAt(Instant now) {
        return new TopicReads(now, readAt, failure, failingSince, confirmed);
    }

    private TopicReads afterError(ReadProbe probe, Instant now, Duration stalledAfter) {
        ReadProbe last = failure;
        if (last == null || !last.isError() || (!confirmed && last.leader() != probe.leader())) {
            return new TopicReads(now, readAt, probe, now, false);
        }
        boolean failsAgain = last.result() == ReadProbe.Result.FAILED && probe.result() == ReadProbe.Result.FAILED;
        Duration patience = failsAgain ? Collections.min(List.of(CONFIRM_AFTER, stalledAfter)) : stalledAfter;
        return new TopicReads(
                now, readAt, probe, failingSince, confirmed || !now.isBefore(failingSince.plus(patience)));
    }

    /** Forgets the failure, because its partition has no record left that a probe could read. */
    TopicReads withoutFailure() {
        return new TopicReads(probedAt, Instant.EPOCH, null, Instant.EPOCH, false);
    }
}

package dev.shelfmark.tool.audit;

import com.google.common.collect.Iterables;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select segments. */
final class SegmentOptions {

    @Option(
            names = "--state",
            paramLabel = "STATE",
            split = ",",
            description = "Include only segments in these states: ${COMPLETION-CANDIDATES}. By default, 'topics'"
                    + " counts COPY_SEGMENT_FINISHED, and 'segments' shows every state except"
                    + " DELETE_SEGMENT_FINISHED.")
    private Set<SegmentState> states = EnumSet.noneOf(SegmentState.class);

    @Option(
            names = "--since",
            paramLabel = "TIME",
            description = "Include only segments that last changed at or after this time, according to the"
                    + " broker's clock. Examples are 2026-05-03, '2026-05-03 10:15' (UTC) and '6h ago'.")
    private @Nullable Instant since;

    @Option(
            names = "--until",
            paramLabel = "TIME",
            description = "Include only segments that last changed before this time.")
    private @Nullable Instant until;

    @Option(
            names = "--older-than",
            paramLabel = "TIME",
            description = "Include only segments in which every record is older than this time, such as"
                    + " 2026-05-03T10:15:00Z or '90d ago'. The next segment of each partition may also start"
                    + " with some older records.")
    private @Nullable Instant olderThan;

    boolean given() {
        return !states.isEmpty() || since != null || until != null || olderThan != null;
    }

    /** Returns the states that {@code --state} names, or else the command's default. */
    Set<SegmentState> statesOr(Set<SegmentState> byDefault) {
        return states.isEmpty() ? byDefault : states;
    }

    /** Returns the segments that the options about times select. */
    Iterable<SegmentRecord> selectByTime(Iterable<SegmentRecord> segments) {
        return Iterables.filter(
                segments,
                segment -> (since == null || segment.eventTimestampMs() >= since.toEpochMilli())
                        && (until == null || segment.eventTimestampMs() < until.toEpochMilli())
                        && (olderThan == null || segment.maxTimestampMs() < olderThan.toEpochMilli()));
    }
}

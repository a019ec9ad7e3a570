package dev.shelfmark.tool.inspect;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select segments. */
final class SegmentOptions {

    @Option(
            names = "--state",
            paramLabel = "STATE",
            split = ",",
            description =
                    "Only segments in these states: ${COMPLETION-CANDIDATES}. The default is all but DELETE_SEGMENT_FINISHED,"
                            + " of which the store keeps records for a while.")
    private Set<SegmentState> states = EnumSet.noneOf(SegmentState.class);

    @Option(
            names = "--since",
            paramLabel = "WHEN",
            description = "Only segments whose last change, by the broker's clock, was at this moment or later: such as"
                    + " 2026-05-03, '2026-05-03 10:15' (UTC) or '6h ago'.")
    private @Nullable Instant since;

    @Option(
            names = "--until",
            paramLabel = "WHEN",
            description = "Only segments whose last change was before this moment.")
    private @Nullable Instant until;

    @Option(
            names = "--older-than",
            paramLabel = "WHEN",
            description =
                    "Only segments whose newest record is older than this moment, such as 2026-05-03T10:15:00Z or 90d ago:"
                            + " all that they hold is older. In each partition the next segment may begin with older records, too.")
    private @Nullable Instant olderThan;

    boolean given() {
        return !states.isEmpty() || since != null || until != null || olderThan != null;
    }

    /** Passes on the selected segments of a partition: live ones first, so that one deleted meanwhile is not missed. */
    void read(Function<Kept, Iterable<SegmentRecord>> rows, Consumer<SegmentRecord> readable) {
        Consumer<SegmentRecord> selected = segment -> {
            if ((states.isEmpty() || states.contains(segment.state()))
                    && (since == null || segment.eventTimestampMs() >= since.toEpochMilli())
                    && (until == null || segment.eventTimestampMs() < until.toEpochMilli())
                    && (olderThan == null || segment.maxTimestampMs() < olderThan.toEpochMilli())) {
                readable.accept(segment);
            }
        };
        rows.apply(Kept.LIVE).forEach(selected);
        if (states.contains(SegmentState.DELETE_SEGMENT_FINISHED)) {
            rows.apply(Kept.DELETED).forEach(selected);
        }
    }
}

package dev.shelfmark.plugin.broker;

import dev.shelfmark.catalogue.Trail;
import java.util.Iterator;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;

/** Leaves segments out of one list, and says so in the {@link Trail}, with one line for each gap. Not thread-safe. */
final class ShortenedList {

    /** Neighbouring segments that are left out for the same reason. */
    private record Gap(long firstOffset, long lastOffset, int segments, String reason) {}

    private final TopicIdPartition partition;
    private final String name;
    private final Function<RemoteLogSegmentMetadata, String> why;
    private Runnable onShortened;
    private @Nullable Gap gap;

    ShortenedList(
            TopicIdPartition partition,
            String name,
            Function<RemoteLogSegmentMetadata, String> why,
            Runnable onShortened) {
        this.partition = partition;
        this.name = name;
        this.why = why;
        this.onShortened = onShortened;
    }

    /** Filters lazily. A gap is logged before Kafka gets the next segment, because Kafka often stops reading there. */
    Iterator<RemoteLogSegmentMetadata> filter(
            Iterator<RemoteLogSegmentMetadata> all, Predicate<RemoteLogSegmentMetadata> isShown) {
        return Stream.generate(() -> next(all, isShown))
                .takeWhile(segment -> segment != null)
                .iterator();
    }

    private @Nullable RemoteLogSegmentMetadata next(
            Iterator<RemoteLogSegmentMetadata> all, Predicate<RemoteLogSegmentMetadata> isShown) {
        while (all.hasNext()) {
            RemoteLogSegmentMetadata segment = all.next();
            if (isShown.test(segment)) {
                endGap();
                return segment;
            }
            leaveOut(segment);
        }
        endGap();
        return null;
    }

    void leaveOut(RemoteLogSegmentMetadata segment) {
        // A list counts only once.
        onShortened.run();
        onShortened = () -> {};
        if (Trail.isOn()) {
            String reason = why.apply(segment);
            if (gap != null && gap.reason.equals(reason) && segment.startOffset() == gap.lastOffset + 1) {
                gap = new Gap(gap.firstOffset, segment.endOffset(), gap.segments + 1, reason);
            } else {
                endGap();
                gap = new Gap(segment.startOffset(), segment.endOffset(), 1, reason);
            }
        }
    }

    void endGap() {
        if (gap != null) {
            String span = Trail.span(gap.firstOffset, gap.lastOffset, gap.segments);
            Trail.log(
                    partition.topic(),
                    partition.partition(),
                    "left " + span + " out of " + name + ", because " + gap.reason);
            gap = null;
        }
    }
}

package dev.shelfmark.plugin.broker;

import dev.shelfmark.catalogue.rules.SmallestCover;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Finds the segments outside the {@link SmallestCover} while Kafka reads the lists of one cycle. Every list is searched,
 * because copies can arrive at any moment. A copy remains one for the whole cycle, so that two lists never hide two
 * segments in favour of each other. Not thread-safe.
 */
final class SecondCopies {

    /** Bounds the heap. A longer chain of overlaps is split, and the records at the split may count twice. */
    private static final int MAX_READ_AHEAD = 10_000;

    private static final SmallestCover<RemoteLogSegmentMetadata> COVER = new SmallestCover<>(
            RemoteLogSegmentMetadata::startOffset,
            RemoteLogSegmentMetadata::endOffset,
            RemoteLogSegmentMetadata::segmentSizeInBytes);

    private final long logStart;
    private final Predicate<RemoteLogSegmentMetadata> isCandidate;
    private final Set<Uuid> found = new HashSet<>();

    /** @param wouldCount which segments Kafka would count. Only they can stand for each other */
    SecondCopies(long logStart, Predicate<RemoteLogSegmentMetadata> wouldCount) {
        this.logStart = logStart;
        this.isCandidate = segment -> !contains(segment) && wouldCount.test(segment);
    }

    /** Whether a segment that {@link #search} has passed on is a second copy. */
    boolean contains(RemoteLogSegmentMetadata segment) {
        return found.contains(segment.remoteLogSegmentId().id());
    }

    /** Passes a list on unchanged, and reads ahead while segments overlap. It may miss copies if the list is not sorted. */
    Iterator<RemoteLogSegmentMetadata> search(Iterator<RemoteLogSegmentMetadata> byStartOffset) {
        return new Iterator<>() {
            private final Queue<RemoteLogSegmentMetadata> group = new ArrayDeque<>();
            private @Nullable RemoteLogSegmentMetadata ahead = read();

            @Override
            public boolean hasNext() {
                return !group.isEmpty() || ahead != null;
            }

            @Override
            public RemoteLogSegmentMetadata next() {
                if (group.isEmpty() && ahead != null) {
                    readGroupFrom(ahead.startOffset());
                }
                return group.remove();
            }

            private void readGroupFrom(long offset) {
                long end = offset;
                while (ahead != null && ahead.startOffset() <= end && group.size() < MAX_READ_AHEAD) {
                    group.add(ahead);
                    end = Math.max(end, ahead.endOffset());
                    ahead = read();
                }
                if (group.size() > 1) {
                    COVER.secondCopies(group.stream().filter(isCandidate), logStart)
                            .forEach(copy -> found.add(copy.remoteLogSegmentId().id()));
                }
            }

            private @Nullable RemoteLogSegmentMetadata read() {
                return byStartOffset.hasNext() ? byStartOffset.next() : null;
            }
        };
    }
}

package dev.shelfmark.compat.broker;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.UUID;

/** Builds a broker's events, for tests that write to the catalogue directly. */
public final class Events {

    private Events() {}

    /** The start of an upload in leader epoch 0. */
    public static MetadataEvent added(UUID segment, long startOffset, long endOffset) {
        return added(segment, startOffset, endOffset, System.currentTimeMillis());
    }

    static MetadataEvent added(UUID segment, long startOffset, long endOffset, long eventTimestampMs) {
        return new MetadataEvent.AddSegment(
                SegmentRecord.builder(segment, startOffset, endOffset, LeaderEpochs.of(0, startOffset))
                        .maxTimestampMs(eventTimestampMs)
                        .sizeInBytes(1_000_000)
                        .txnIndexEmpty(true)
                        .brokerId(1)
                        .eventTimestampMs(eventTimestampMs)
                        .build());
    }

    /** A segment reaches a state. */
    public static MetadataEvent updated(UUID segment, SegmentState state) {
        return updated(segment, state, System.currentTimeMillis());
    }

    static MetadataEvent updated(UUID segment, SegmentState state, long eventTimestampMs) {
        return new MetadataEvent.UpdateSegment(segment, state, null, 1, eventTimestampMs);
    }
}

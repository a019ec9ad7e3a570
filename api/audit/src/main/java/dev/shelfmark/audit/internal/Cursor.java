package dev.shelfmark.audit.internal;

import dev.shelfmark.store.CommitId;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.RecordedChange;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * How far a feed has got in one partition.
 *
 * @param commit the version that the feed has reached, with its stamp if that is known
 * @param liveSegments the number of live segments at that version, or {@link #UNKNOWN}
 * @param lastEntry the last entry that the feed has passed. If the database has lost it, the database has gone back
 * @param gapsAcceptedUpTo the version up to which entries may be missing, because the caller knows that already
 */
record Cursor(String topicName, CommitId commit, long liveSegments, Entry lastEntry, long gapsAcceptedUpTo) {

    static final long UNKNOWN = -1;

    /** Identifies an entry. The version is not enough, because versions are used again after the database has gone back. */
    record Entry(long version, Instant recordedAt) {
        static final Entry NONE = new Entry(0, Instant.EPOCH);

        static Entry of(RecordedChange entry) {
            return new Entry(entry.change().version(), entry.recordedAt());
        }
    }

    /** Returns the cursor before a partition's first change. */
    static Cursor before(ListedPartition partition) {
        return new Cursor(partition.topicName(), CommitId.NONE, 0, Entry.NONE, 0);
    }

    long version() {
        return commit.version();
    }

    /** Moves on to an entry. */
    Cursor after(RecordedChange entry) {
        long live = liveSegments;
        if (live != UNKNOWN && entry.change() instanceof StateChange.OfSegment change) {
            live += countIfLive(change.to()) - countIfLive(change.from());
        }
        CommitId reached = new CommitId(entry.change().version(), CommitId.NO_STAMP);
        return new Cursor(topicName, reached, live, Entry.of(entry), gapsAcceptedUpTo);
    }

    private static int countIfLive(@Nullable SegmentState state) {
        return state != null && state.live() ? 1 : 0;
    }

    /** Moves on to the partition's last commit. */
    Cursor at(ListedPartition partition) {
        return new Cursor(partition.topicName(), partition.lastCommit(), partition.liveSegments(), lastEntry, 0);
    }

    Cursor acceptingNoGaps() {
        return new Cursor(topicName, commit, liveSegments, lastEntry, 0);
    }

    Cursor acceptingGapsUpTo(long version) {
        return new Cursor(topicName, commit, UNKNOWN, lastEntry, Math.max(version, gapsAcceptedUpTo));
    }
}

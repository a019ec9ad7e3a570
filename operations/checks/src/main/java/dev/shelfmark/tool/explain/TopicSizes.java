package dev.shelfmark.tool.explain;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.SegmentSum;
import dev.shelfmark.tool.explain.Statement.Situation;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.time.Instant;

/** Adds up what the partitions of a topic have in the remote storage and on the leaders' disks. */
final class TopicSizes {

    private final Instant now;
    private SegmentSum remote = SegmentSum.ZERO;
    private SegmentSum expired = SegmentSum.ZERO;
    private long lastUploadMs;
    private long newestRemoteOnlyMs = -1;
    private long localBytes;
    private long waitingBytes;
    private int unknownLocalSizes;
    private boolean mayIncludeExpired;

    TopicSizes(Instant now) {
        this.now = now;
    }

    void add(PartitionFacts partition) {
        PartitionLog log = partition.log();
        mayIncludeExpired |= partition.whyLogIsUnknown() != null;
        for (SegmentRecord segment : partition.segmentsIn(SegmentState.COPY_SEGMENT_FINISHED)) {
            SegmentSum one = SegmentSum.of(segment, Long.MAX_VALUE);
            if (log != null && segment.endOffset() < log.start()) {
                expired = expired.plus(one);
            } else {
                remote = remote.plus(one);
            }
            lastUploadMs = Math.max(lastUploadMs, segment.eventTimestampMs());
            if (log != null && segment.endOffset() < log.localStart()) {
                // A record is no newer than its upload, whatever its timestamp says.
                newestRemoteOnlyMs =
                        Math.max(newestRemoteOnlyMs, Math.min(segment.eventTimestampMs(), segment.maxTimestampMs()));
            }
        }
        if (log == null || partition.uploads().waitingBytes() < 0) {
            unknownLocalSizes++;
        } else {
            localBytes += log.bytes().orElseThrow();
            waitingBytes += partition.uploads().waitingBytes();
        }
    }

    Statement remote() {
        String unreadable = expired.segments() == 0
                ? ""
                : " Below the log start offset, and no longer readable: " + Formats.bytes(expired.bytes()) + " in "
                        + Formats.count(expired.segments(), "segment") + ".";
        if (remote.segments() == 0) {
            return Statement.of(
                    Situation.REMOTE_SIZE,
                    (unreadable.isEmpty() ? "No segments." : "No readable segments.") + unreadable);
        }
        String text = Formats.bytes(remote.bytes()) + " in " + Formats.count(remote.segments(), "segment");
        if (remote.oldestMs() >= 0) {
            text += ", going back to at least " + Formats.time(Instant.ofEpochMilli(remote.oldestMs()));
        }
        return Statement.of(
                Situation.REMOTE_SIZE,
                text + ". The last upload finished " + RelativeTime.of(lastUploadMs, now) + "." + unreadable
                        + (mayIncludeExpired
                                ? " This may include expired segments, because a log start offset is unknown."
                                : ""));
    }

    Statement local(CatalogueStatus catalogue) {
        if (unknownLocalSizes > 0) {
            return Statement.of(
                    Situation.LOCAL_SIZE_UNKNOWN,
                    "The size on disk is not known for " + Formats.count(unknownLocalSizes, "partition") + ".",
                    "To read the size, each partition must have a leader that answers, and the brokers must show their"
                            + " log directories to this login. " + Acls.ADVICE + ".");
        }
        String text = Formats.bytes(localBytes) + " on the leaders' disks";
        if (!catalogue.isSourceOfTruth()) {
            return Statement.of(Situation.LOCAL_SIZE, text + ".");
        }
        text += ", of which " + Formats.bytes(waitingBytes) + " is not tiered yet.";
        if (newestRemoteOnlyMs >= 0) {
            text += " Records after " + Formats.time(Instant.ofEpochMilli(newestRemoteOnlyMs)) + " are read from disk.";
        }
        return Statement.of(Situation.LOCAL_SIZE, text);
    }
}

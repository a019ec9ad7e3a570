package dev.shelfmark.tool.inspect.age;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.DatedOffset;
import dev.shelfmark.tool.support.log.UploadProgress;
import java.time.Clock;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What a search has learnt about one partition: a record that is too old, or the reasons why one may have been missed. Thread-safe. */
final class Evidence {
    private final Set<String> doubts = new LinkedHashSet<>();
    private final long cutOffMs;
    private final Clock clock;
    private @Nullable String proof;
    private volatile boolean hasFutureRecord;

    Evidence(Instant cutOff, Clock clock) {
        this.cutOffMs = cutOff.toEpochMilli();
        this.clock = clock;
    }

    /**
     * Judges a segment without reading it. Its records existed when a broker last reported on the segment, whatever their
     * producers' clocks have said.
     */
    void judge(SegmentRecord row, Supplier<String> place) {
        if (row.maxTimestampMs() >= 0 && row.maxTimestampMs() < cutOffMs) {
            prove("even the newest record " + place.get() + " is from " + time(row.maxTimestampMs()));
        } else if (row.eventTimestampMs() > 0 && row.eventTimestampMs() < cutOffMs) {
            prove("the records " + place.get() + " were uploaded by " + time(row.eventTimestampMs()));
        }
    }

    /** Judges a record, and returns whether it is too old. A timestamp in the future says nothing about a record's age. */
    boolean judge(DatedOffset record, Supplier<String> place) {
        long timestampMs = record.timestampMs();
        if (timestampMs < cutOffMs) {
            prove(name(record, place) + (timestampMs < 0 ? " has no timestamp" : " is from " + time(timestampMs)));
            return true;
        }
        if (!hasFutureRecord && UploadProgress.isInTheFuture(timestampMs, clock.instant())) {
            hasFutureRecord = true;
            doubt(name(record, place) + " is dated " + time(timestampMs)
                    + ", which is in the future, so its age is unknown");
        }
        return false;
    }

    private static String name(DatedOffset record, Supplier<String> place) {
        return "the record at offset " + record.offset() + " " + place.get();
    }

    private static String time(long timestampMs) {
        return Formats.time(Instant.ofEpochMilli(timestampMs));
    }

    private synchronized void prove(String finding) {
        if (proof == null) {
            proof = finding;
        }
    }

    synchronized void doubt(String reason) {
        doubts.add(reason);
    }

    synchronized boolean isProven() {
        return proof != null;
    }

    synchronized AgeVerdict verdictOn(ListedPartition partition) {
        if (proof != null) {
            return new AgeVerdict(partition, AgeVerdict.Result.YES, proof);
        }
        if (doubts.isEmpty()) {
            return new AgeVerdict(partition, AgeVerdict.Result.NO, "every stored record is newer");
        }
        return new AgeVerdict(
                partition,
                AgeVerdict.Result.UNKNOWN,
                doubts.iterator().next()
                        + (doubts.size() > 1 ? " (and " + Formats.count(doubts.size() - 1, "more reason") + ")" : ""));
    }
}

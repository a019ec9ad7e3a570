package dev.shelfmark.tool.explain;

import dev.shelfmark.tool.support.console.Formats;
import java.time.Instant;

/** Formats a timestamp, in milliseconds since 1970, as {@code 5 min ago} or {@code in 2 d}. */
final class RelativeTime {

    private RelativeTime() {}

    /** Formats the time of something that has happened. That time can only be in the future if the clocks differ. */
    static String of(long timestampMs, Instant now) {
        long aheadMs = (timestampMs - now.toEpochMilli()) / 1000 * 1000;
        return timestampMs > now.toEpochMilli() && aheadMs > 0
                ? "at " + Formats.time(Instant.ofEpochMilli(timestampMs)) + " by a clock that is at least "
                        + Formats.duration(aheadMs) + " ahead of this machine's"
                : after(timestampMs, 0, now);
    }

    /** Formats the end of a delay. A setting may be as large as a long, so the sum is a double. */
    static String after(long timestampMs, long delayMs, Instant now) {
        long fromNowMs = (long) ((double) timestampMs - now.toEpochMilli() + delayMs) / 1000 * 1000;
        String distance = Formats.duration(Math.max(1000, Math.abs(fromNowMs)));
        return fromNowMs > 0 ? "in " + distance : distance + " ago";
    }
}

package dev.shelfmark.tool.storage.reader;

import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.Objects;

/**
 * Retries a read until it succeeds or its fault is confirmed, up to four attempts. A dropped connection looks just like
 * a truncated object, so we only believe a fault if two consecutive attempts report the same one.
 */
final class Attempts {

    private static final int MOST = 4;
    private static final Backoff PAUSES = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(2));

    /** An idempotent read. */
    interface Read<T> {
        T run() throws SegmentFault;
    }

    private Attempts() {}

    static <T> T repeat(Read<T> read) throws SegmentFault {
        SegmentFault previous = null;
        for (int attempt = 1; ; attempt++) {
            try {
                return read.run();
            } catch (SegmentFault fault) {
                if (fault.kind() == SegmentFault.Kind.TOO_LARGE || (previous != null && confirms(previous, fault))) {
                    throw fault;
                }
                if (attempt == MOST) {
                    throw new SegmentFault(
                            SegmentFault.Kind.NOT_READ,
                            MOST + " attempts failed, the last with: " + fault.getMessage(),
                            fault);
                }
                if (fault.kind() == SegmentFault.Kind.NOT_READ && !Ticker.SYSTEM.sleep(PAUSES.pause(attempt))) {
                    throw CommandException.refused("stopped before the end");
                }
                previous = fault;
            }
        }
    }

    private static boolean confirms(SegmentFault first, SegmentFault second) {
        return first.kind() == second.kind()
                && switch (second.kind()) {
                    // We write these messages ourselves, and they say where the damage is, so they can be compared.
                    case DAMAGED_RECORDS, DAMAGED_INDEX -> Objects.equals(first.getMessage(), second.getMessage());
                    case NOT_FOUND, NOT_DECRYPTED, ARCHIVED, TOO_LARGE -> true;
                    case NOT_READ -> false;
                };
    }
}

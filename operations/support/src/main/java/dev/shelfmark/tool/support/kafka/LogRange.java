package dev.shelfmark.tool.support.kafka;

/**
 * Where the log of a partition begins and ends.
 *
 * @param start the log start offset, or -1 if unknown
 * @param leaderEpoch the leader epoch of that offset, or -1 if unknown
 * @param end the offset after the last record that all in-sync replicas have, or {@link Long#MAX_VALUE} if unknown
 */
public record LogRange(long start, int leaderEpoch, long end) {

    public static final LogRange UNKNOWN = new LogRange(-1, -1, Long.MAX_VALUE);
}

package dev.shelfmark.tool.support.kafka;

/**
 * Where the log of a partition begins and ends.
 *
 * @param start the log start offset
 * @param leaderEpoch the leader epoch of that offset, or -1 if the leader's epochs begin later
 * @param end the offset after the last record that all in-sync replicas have
 */
public record LogRange(long start, int leaderEpoch, long end) {}

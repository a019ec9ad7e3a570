package dev.shelfmark.tool.support.kafka;

/**
 * Where a record is, and how old.
 *
 * @param timestampMs in milliseconds since 1970, or -1 if the record has no timestamp
 */
public record DatedOffset(long offset, long timestampMs) {}

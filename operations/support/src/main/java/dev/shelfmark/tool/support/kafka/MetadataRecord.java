package dev.shelfmark.tool.support.kafka;

import org.jspecify.annotations.Nullable;

/**
 * A record of the metadata topic, not decoded.
 *
 * @param timestampMs in milliseconds since 1970
 * @param value not copied, and not to be modified; null for a tombstone
 */
@SuppressWarnings("ArrayRecordComponent") // Records are never compared.
public record MetadataRecord(int partition, long offset, long timestampMs, byte @Nullable [] value) {}

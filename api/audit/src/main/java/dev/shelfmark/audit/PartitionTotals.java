package dev.shelfmark.audit;

/**
 * A partition with the totals of its selected segments.
 *
 * @param partition the partition
 * @param totals the totals of the segments that match the filter
 * @param liveSegments how many of the partition's segments were not yet {@link Segment.State#DELETE_SEGMENT_FINISHED} when
 *     the call began, regardless of the filter
 */
public record PartitionTotals(Partition partition, Totals totals, long liveSegments) {}

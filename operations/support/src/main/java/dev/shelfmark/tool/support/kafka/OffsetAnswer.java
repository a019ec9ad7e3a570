package dev.shelfmark.tool.support.kafka;

/**
 * What came of asking a partition's leader for one offset.
 *
 * @param leader the leader's broker id, or -1 if the partition has none or does not exist
 * @param isKnown whether the leader has answered. A known offset can be -1 too, for example if nothing is tiered
 * @param leaderEpoch the leader epoch of the offset, or -1
 */
public record OffsetAnswer(int leader, boolean isKnown, long offset, int leaderEpoch) {

    public static OffsetAnswer unknown(int leader) {
        return new OffsetAnswer(leader, false, -1, -1);
    }
}

package dev.shelfmark.plugin.broker;

/**
 * An offset with its leader epoch. Such pairs are ordered by epoch first, so offset 80 of epoch 5 is above offset 100
 * of epoch 4, as can happen after an unclean election.
 */
public record EpochOffset(int epoch, long offset) {

    /** Represents the absence of an offset, and is below every real offset. */
    public static final EpochOffset NONE = new EpochOffset(-1, -1);

    public boolean isAbove(EpochOffset other) {
        return epoch == other.epoch ? offset > other.offset : epoch > other.epoch;
    }

    public EpochOffset max(EpochOffset other) {
        return other.isAbove(this) ? other : this;
    }
}

package dev.shelfmark.store;

import java.util.UUID;

/** Compares ids as unsigned 128-bit numbers, as databases do. {@link UUID#compareTo} compares signed halves. */
public final class SegmentIdOrder {

    private SegmentIdOrder() {}

    /** Compares two ids, following the contract of {@link java.util.Comparator#compare}. */
    public static int compare(UUID id, UUID other) {
        int byHighHalf = Long.compareUnsigned(id.getMostSignificantBits(), other.getMostSignificantBits());
        return byHighHalf != 0
                ? byHighHalf
                : Long.compareUnsigned(id.getLeastSignificantBits(), other.getLeastSignificantBits());
    }
}

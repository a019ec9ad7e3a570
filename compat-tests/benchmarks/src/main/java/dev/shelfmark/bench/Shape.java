package dev.shelfmark.bench;

import java.util.Locale;

/** How a number of segments is spread over partitions. */
enum Shape {
    /** 1,000 partitions, or fewer if each would have less than ten segments. */
    STANDARD,

    /** Partitions of ten segments. */
    WIDE,

    /** A single partition. */
    DEEP,

    /** A {@link LoadedCatalogue}, which can be far larger than the others because it has no metadata topic. */
    LOADED;

    private static final int FEWEST_SEGMENTS = 10;

    /** Returns a catalogue of this shape with about so many live segments, and no deleted ones. */
    Layout layout(int segments) {
        int partitions = switch (this) {
            case STANDARD -> Math.min(1_000, segments / FEWEST_SEGMENTS);
            case WIDE -> segments / FEWEST_SEGMENTS;
            case DEEP -> 1;
            case LOADED -> throw new IllegalStateException("a loaded catalogue has many topics, so it has no layout");
        };
        return Layout.measured(partitions, segments / partitions);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}

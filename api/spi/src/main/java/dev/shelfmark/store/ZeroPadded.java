package dev.shelfmark.store;

/**
 * Formats numbers with leading zeros, so that the strings sort in numeric order. Unlike {@link String#format}, it
 * produces ASCII digits in every locale.
 */
public final class ZeroPadded {

    /** The number of digits that every {@code int} fits into. */
    public static final int INT = 10;

    /** The number of digits that every {@code long} fits into. */
    public static final int LONG = 19;

    private ZeroPadded() {}

    /** Pads a number with leading zeros to at least the given length. Negative numbers sort before all others. */
    public static String of(long number, int digits) {
        String text = Long.toString(number);
        return "0".repeat(Math.max(0, digits - text.length())) + text;
    }
}

package dev.shelfmark.store;

/**
 * Numbers as text with leading zeros, which sorts like the numbers. The digits are ASCII in every locale, unlike those
 * of {@link String#format}.
 */
public final class ZeroPadded {

    /** The number of digits that every {@code int} fits into. */
    public static final int INT = 10;

    /** The number of digits that every {@code long} fits into. */
    public static final int LONG = 19;

    private ZeroPadded() {}

    /** Returns a number with at least the given number of digits. Negative numbers sort before all others. */
    public static String of(long number, int digits) {
        String text = Long.toString(number);
        return "0".repeat(Math.max(0, digits - text.length())) + text;
    }
}

package dev.shelfmark.tool.support.console;

import java.math.BigInteger;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.TypeConversionException;

/** Parses durations and points in time as users type them. */
public final class Durations {

    private static final Pattern SHORT =
            Pattern.compile("([0-9]+) ?(ms|s|sec|seconds?|m|min|minutes?|h|hours?|d|days?|w|weeks?)");
    private static final Pattern CAPITAL_M = Pattern.compile("([0-9]+) ?M");
    private static final Pattern MOMENT = Pattern.compile("([0-9]{4}-[0-9]{2}-[0-9]{2})(?:[Tt ]([0-9:.]+))? ?(\\S*)");

    // Larger values could overflow sums in Java or in a store.
    private static final Duration LONGEST = Duration.ofDays(36_500);
    private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59Z");

    private Durations() {}

    /** Parses {@code 90s}, {@code 30m}, {@code 6h}, {@code 7d}, or ISO 8601 such as {@code PT6H}. */
    public static Duration age(String text) {
        return duration(text)
                .orElseThrow(() -> new TypeConversionException("'" + text + "' is not a duration of at most "
                        + LONGEST.toDays() + " days: write 30m, 6h or 7d"));
    }

    /**
     * Parses a date with an optional time and zone, or a duration before now. The default zone is UTC, as in our
     * tables.
     */
    public static Instant moment(String text, Instant now) {
        return switch (text) {
            case "now" -> now;
            case "today" -> now.truncatedTo(ChronoUnit.DAYS);
            case "yesterday" -> now.truncatedTo(ChronoUnit.DAYS).minus(Duration.ofDays(1));
            default ->
                duration(text.replaceFirst(" ago$", ""))
                        .map(now::minus)
                        .or(() -> date(text))
                        .orElseThrow(() -> new TypeConversionException("'" + text
                                + "' is not a time between 1970 and 9999: write 2026-05-03, '2026-05-03 10:15' (UTC),"
                                + " 2026-05-03T10:15:00+02:00 or '6h ago'"));
        };
    }

    private static Optional<Instant> date(String text) {
        Matcher parts = MOMENT.matcher(text);
        if (!parts.matches()) {
            return Optional.empty();
        }
        String time = parts.group(2) == null ? "00:00" : parts.group(2).replaceFirst("^(?=.:)", "0");
        try {
            ZoneId zone = ZoneId.of(parts.group(3).isEmpty() ? "UTC" : parts.group(3));
            return Optional.of(LocalDateTime.parse(parts.group(1) + "T" + time)
                            .atZone(zone)
                            .toInstant())
                    .filter(moment -> !moment.isBefore(Instant.EPOCH) && !moment.isAfter(LATEST));
        } catch (DateTimeException e) {
            return Optional.empty();
        }
    }

    /** Many tools mean months by a capital M, and taking it for minutes would select far more than was meant. */
    private static void refuseCapitalM(String text) {
        Matcher parts = CAPITAL_M.matcher(text);
        if (parts.matches()) {
            BigInteger number = new BigInteger(parts.group(1));
            throw new TypeConversionException("'" + text + "' could mean minutes or months: write " + number
                    + "m for minutes, or " + number.multiply(BigInteger.valueOf(30)) + "d for months of 30 days");
        }
    }

    private static Optional<Duration> duration(String text) {
        refuseCapitalM(text);
        Matcher parts = SHORT.matcher(text.toLowerCase(Locale.ROOT));
        try {
            Duration duration = parts.matches()
                    ? unit(parts.group(2)).multipliedBy(Long.parseLong(parts.group(1)))
                    : Duration.parse(text);
            return duration.isNegative() || duration.compareTo(LONGEST) > 0 ? Optional.empty() : Optional.of(duration);
        } catch (DateTimeException | NumberFormatException | ArithmeticException e) {
            return Optional.empty();
        }
    }

    private static Duration unit(String name) {
        return switch (name.charAt(0)) {
            case 's' -> Duration.ofSeconds(1);
            case 'm' -> name.equals("ms") ? Duration.ofMillis(1) : Duration.ofMinutes(1);
            case 'h' -> Duration.ofHours(1);
            case 'd' -> Duration.ofDays(1);
            default -> Duration.ofDays(7);
        };
    }
}

package dev.shelfmark.tool.cli.console;

import java.time.Clock;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses durations and points in time as users type them. */
public final class Durations {

    private static final Pattern SHORT =
            Pattern.compile("([0-9]+) ?(ms|s|sec|seconds?|m|min|minutes?|h|hours?|d|days?|w|weeks?)");
    private static final Pattern MOMENT = Pattern.compile("([0-9]{4}-[0-9]{2}-[0-9]{2})(?:[Tt ]([0-9:.]+))? ?(\\S*)");

    // Larger values could overflow sums in Java or in a store.
    private static final Duration LONGEST = Duration.ofDays(36_500);
    private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59Z");

    private Durations() {}

    /** Parses {@code 90s}, {@code 30m}, {@code 6h}, {@code 7d}, or ISO 8601 such as {@code PT6H}. */
    public static final class AgeConverter implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) {
            return duration(text)
                    .orElseThrow(() -> new TypeConversionException("'" + text + "' is not a duration of at most "
                            + LONGEST.toDays() + " days: write 30m, 6h or 7d"));
        }
    }

    /** Parses a date with or without a time and a zone (UTC, as in tables), or a duration before now. */
    public static final class MomentConverter implements ITypeConverter<Instant> {
        private final Clock clock;

        public MomentConverter(Clock clock) {
            this.clock = clock;
        }

        @Override
        public Instant convert(String text) {
            Optional<Duration> ago = duration(text.equals("now") ? "0s" : text.replaceFirst(" ago$", ""));
            if (ago.isPresent()) {
                return clock.instant().minus(ago.get());
            }
            try {
                Instant moment = moment(text);
                if (moment.isBefore(Instant.EPOCH) || moment.isAfter(LATEST)) {
                    throw new TypeConversionException("'" + text + "' is not a moment from 1970 to 9999");
                }
                return moment;
            } catch (DateTimeException e) {
                throw new TypeConversionException(
                        "'" + text
                                + "' is not a moment: write 2026-05-03, '2026-05-03 10:15' (UTC), 2026-05-03T10:15:00+02:00 or '6h ago'");
            }
        }

        private Instant moment(String text) {
            Instant today = clock.instant().truncatedTo(ChronoUnit.DAYS);
            Matcher parts = MOMENT.matcher(text);
            if (!parts.matches()) {
                return switch (text) {
                    case "today" -> today;
                    case "yesterday" -> today.minus(Duration.ofDays(1));
                    default -> throw new DateTimeException(text);
                };
            }
            return LocalDate.parse(parts.group(1))
                    .atTime(
                            parts.group(2) == null
                                    ? LocalTime.MIDNIGHT
                                    : LocalTime.parse(parts.group(2).replaceFirst("^(?=.:)", "0")))
                    .atZone(ZoneId.of(parts.group(3).isEmpty() ? "UTC" : parts.group(3)))
                    .toInstant();
        }
    }

    static Optional<Duration> duration(String text) {
        return written(text).filter(duration -> !duration.isNegative() && duration.compareTo(LONGEST) <= 0);
    }

    private static Optional<Duration> written(String text) {
        Matcher matcher = SHORT.matcher(text.toLowerCase(Locale.ROOT));
        try {
            if (matcher.matches()) {
                long number = Long.parseLong(matcher.group(1));
                return Optional.of(
                        switch (matcher.group(2)) {
                            case "ms" -> Duration.ofMillis(number);
                            case "s", "sec", "second", "seconds" -> Duration.ofSeconds(number);
                            case "m", "min", "minute", "minutes" -> Duration.ofMinutes(number);
                            case "h", "hour", "hours" -> Duration.ofHours(number);
                            case "w", "week", "weeks" -> Duration.ofDays(number).multipliedBy(7);
                            default -> Duration.ofDays(number);
                        });
            }
            return Optional.of(Duration.parse(text));
        } catch (DateTimeParseException | NumberFormatException | ArithmeticException e) {
            return Optional.empty();
        }
    }
}

package dev.shelfmark.tool.support.console;

import com.google.common.collect.Comparators;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoField;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Formats sizes, numbers, times, durations and paragraphs for people. */
public final class Formats {

    private static final int WIDTH = 120;
    private static final long KIB = 1024;
    private static final String[] UNITS = {"KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
    static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private static final Instant FIRST = Instant.parse("0001-01-01T00:00:00Z");
    private static final Instant LAST = Instant.parse("9999-12-31T23:59:59.999Z");

    private Formats() {}

    /** Formats bytes as {@code 1.5 GiB}. */
    public static String bytes(long bytes) {
        if (bytes < KIB) {
            return bytes + " B";
        }
        double value = bytes;
        int unit = -1;
        do {
            value /= KIB;
            unit++;
        } while (value >= KIB - 0.05 && unit < UNITS.length - 1);
        return Math.round(value * 10) / 10.0 + " " + UNITS[unit];
    }

    /** Formats a number as {@code 1,954}. */
    public static String count(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    /** Formats a number of things as {@code 1 segment} or {@code 1,954 segments}. */
    public static String count(long number, String noun) {
        return count(number) + " " + noun + (number == 1 ? "" : "s");
    }

    /** Lists at most this many of the things, as in {@code a, b, c and 4 more}. */
    public static String some(Collection<?> things, int most) {
        String first = things.stream().limit(most).map(String::valueOf).collect(Collectors.joining(", "));
        return things.size() > most ? first + " and " + count((long) things.size() - most) + " more" : first;
    }

    /** Lists the first ten things, and counts the others. */
    public static String some(Collection<?> things) {
        return some(things, 10);
    }

    /** Formats an instant as {@code 2026-05-03 10:15:00 UTC}. */
    public static String time(Instant instant) {
        return TIME.format(instant) + " UTC";
    }

    /**
     * Formats an instant for programs, always with milliseconds and a year of four digits, so that times have one form
     * and sort as text. Later years do occur, because some producers send microseconds as a record's timestamp.
     */
    public static String exact(Instant instant) {
        // A DateTimeFormatter would take a fifth of the time of a long listing.
        Instant shown = Comparators.max(FIRST, Comparators.min(instant, LAST));
        LocalDateTime time = LocalDateTime.ofEpochSecond(shown.getEpochSecond(), 0, ZoneOffset.UTC);
        byte[] text = "0000-00-00T00:00:00.000Z".getBytes(StandardCharsets.ISO_8859_1);
        putDigits(time.getYear(), text, 4);
        putDigits(time.getMonthValue(), text, 7);
        putDigits(time.getDayOfMonth(), text, 10);
        putDigits(time.getHour(), text, 13);
        putDigits(time.getMinute(), text, 16);
        putDigits(time.getSecond(), text, 19);
        putDigits(shown.get(ChronoField.MILLI_OF_SECOND), text, 23);
        return new String(text, StandardCharsets.ISO_8859_1);
    }

    /** Writes a number so that its last digit stands just before {@code end}. */
    private static void putDigits(int number, byte[] text, int end) {
        int at = end;
        for (int rest = number; rest > 0; rest /= 10) {
            text[--at] = (byte) ('0' + rest % 10);
        }
    }

    /** The day of an instant in UTC. */
    public static LocalDate day(Instant instant) {
        return LocalDate.ofInstant(instant, ZoneOffset.UTC);
    }

    /** Formats milliseconds with at most two units, as {@code 5 min 5 s}. */
    public static String duration(long millis) {
        long[] sizes = {86_400_000, 3_600_000, 60_000, 1_000, 1};
        String[] names = {"d", "h", "min", "s", "ms"};
        for (int i = 0; i < sizes.length; i++) {
            long whole = millis / sizes[i];
            if (whole > 0) {
                long rest = i + 1 < sizes.length ? millis % sizes[i] / sizes[i + 1] : 0;
                return whole + " " + names[i] + (rest > 0 ? " " + rest + " " + names[i + 1] : "");
            }
        }
        return millis + " ms";
    }

    /**
     * Prints a label followed by its text, wrapped at 120 characters or the terminal's width, whichever is smaller.
     * Prints nothing if the text is empty.
     *
     * @param gap the spaces at which lines may break. The text between two separators is never split, so a line may
     *     exceed the width
     */
    public static void wrap(PrintWriter out, String label, int indent, String gap, String unsafeText) {
        if (!unsafeText.isEmpty()) {
            // A line break in a name must not begin a line that looks like one of ours.
            String[] words = EscapingWriter.oneLine(unsafeText).split("(?=" + gap + ")(?<! )", -1);
            fill(out, Math.min(WIDTH, Terminal.widthOf(out)), label, " ".repeat(indent), List.of(words));
        }
    }

    /** Prints as many words on each line as fit. A word begins with the spaces that separate it from the one before. */
    static void fill(PrintWriter out, int width, String firstIndent, String indent, List<String> words) {
        StringBuilder line = new StringBuilder(firstIndent).append(words.get(0));
        for (String word : words.subList(1, words.size())) {
            if (line.length() + word.length() <= width) {
                line.append(word);
            } else {
                Terminal.show(out, line.toString());
                line = new StringBuilder(indent).append(word.stripLeading());
            }
        }
        Terminal.show(out, line.toString().stripTrailing());
    }
}

package dev.shelfmark.tool.check.data;

import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Instant;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A share of all segments, such as part 3 of 30, so that a full read can be spread over several runs. The part depends
 * only on a segment's id, so a segment stays in its part while others come and go.
 *
 * @param number the number of the part, starting at 1
 */
record Share(int number, int parts) {

    private static final Pattern FORM = Pattern.compile("(day|[1-9]\\d{0,5})/([1-9]\\d{0,5})");

    /**
     * Parses {@code 3/30}, or {@code day/30}, which moves on to the next part at midnight UTC and starts again after
     * the last part.
     */
    static Share parse(String text, Instant now) {
        Matcher form = FORM.matcher(text);
        if (form.matches()) {
            int parts = Integer.parseInt(form.group(2));
            int number = form.group(1).equals("day")
                    ? Math.floorMod(Formats.day(now).toEpochDay(), parts) + 1
                    : Integer.parseInt(form.group(1));
            if (number <= parts) {
                return new Share(number, parts);
            }
        }
        throw CommandException.usage("--read-data '" + text + "': give N/M with N from 1 to M, such as 3/30, or day/M");
    }

    boolean contains(UUID segmentId) {
        return Math.floorMod(segmentId.getMostSignificantBits() ^ segmentId.getLeastSignificantBits(), parts)
                == number - 1;
    }
}

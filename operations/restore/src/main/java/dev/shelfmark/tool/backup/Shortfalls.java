package dev.shelfmark.tool.backup;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Collects the reasons why a new backup is incomplete. Each is a sentence without its full stop.
 *
 * @param outages what the brokers cannot tell at the moment, and a later run will have again
 * @param losses what only the operator can judge, because an accident looks the same as a deliberate change
 * @param tolerated what the saved backup lacks too, so that the new one may replace it
 */
record Shortfalls(List<String> outages, List<String> losses, List<String> tolerated) {
    Shortfalls() {
        this(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    }

    boolean allowReplacing() {
        return outages.isEmpty() && losses.isEmpty();
    }

    List<String> all() {
        return Stream.of(tolerated, outages, losses).flatMap(List::stream).toList();
    }
}

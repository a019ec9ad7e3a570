package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.support.console.Formats;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/** Collects what the operator has to know about a plan, and what must be decided before the plan is carried out. */
final class Remarks {
    private final Map<String, SortedSet<String>> notes = new LinkedHashMap<>();
    private final List<String> decisions = new ArrayList<>();

    /** Notes an outcome that is right, or that the operator has chosen, with the topic or group that it concerns. */
    void note(String outcome, String name) {
        notes.computeIfAbsent(outcome, key -> new TreeSet<>()).add(name);
    }

    /** Stops the restore, unless {@code names} is empty. The text is the doubt, the names, and then the way out. */
    void stop(String doubt, Collection<?> names, String wayOut) {
        if (!names.isEmpty()) {
            stop(doubt + ": " + Formats.some(names) + ". " + wayOut);
        }
    }

    void stop(String doubtAndWayOut) {
        decisions.add(doubtAndWayOut);
    }

    /** Returns one line for each outcome. */
    List<String> notes() {
        return notes.entrySet().stream()
                .map(note -> note.getKey() + ": " + Formats.some(note.getValue()))
                .toList();
    }

    List<String> decisions() {
        return List.copyOf(decisions);
    }
}

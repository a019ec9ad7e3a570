package dev.shelfmark.tool.backup;

import java.util.ArrayList;
import java.util.List;

/**
 * Collects the reasons why a new backup must not replace the saved one. Each is a sentence without its full stop.
 *
 * @param outages what the brokers cannot tell at the moment, and a later run will have again
 * @param losses what only the operator can judge, because an accident looks the same as a deliberate change
 */
record Shortfalls(List<String> outages, List<String> losses) {
    Shortfalls() {
        this(new ArrayList<>(), new ArrayList<>());
    }

    boolean isEmpty() {
        return outages.isEmpty() && losses.isEmpty();
    }
}

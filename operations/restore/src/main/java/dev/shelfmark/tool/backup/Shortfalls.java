package dev.shelfmark.tool.backup;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Collects the reasons why a new backup is incomplete. Each is a sentence without its full stop.
 *
 * @param outages what the brokers cannot tell at the moment, and a later run will have again
 * @param concealed what the cluster has, but an ACL or an open transaction hides, perhaps for ever
 * @param losses what only the operator can judge, because an accident looks the same as a deliberate change
 * @param tolerated what the saved backup lacks too, so that the new one may replace it
 */
record Shortfalls(List<String> outages, List<String> concealed, List<String> losses, List<String> tolerated) {
    Shortfalls() {
        this(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    }

    boolean allowReplacing() {
        return outages.isEmpty() && concealed.isEmpty() && losses.isEmpty();
    }

    /** Returns what the backup still lacks once the operator has accepted the cluster's new state. */
    List<String> afterAccepting() {
        return Stream.concat(tolerated.stream(), concealed.stream()).toList();
    }

    List<String> all() {
        return Stream.of(tolerated, outages, concealed, losses)
                .flatMap(List::stream)
                .toList();
    }
}

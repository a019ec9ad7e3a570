package dev.shelfmark.tool.explain;

import dev.shelfmark.tool.support.console.Formats;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * What {@code explain} has found in one partition.
 *
 * @param sinceMs since when, in milliseconds since 1970; 0 if that is not known
 * @param variant tells apart notes of one situation or kind that need different steps
 */
record PartitionNote(int partition, Statement statement, long sinceMs, String variant) {

    private static final int NAMED_PARTITIONS = 8;

    /** Merges the notes of each situation or kind into one statement about the oldest case, so that any topic fits a screen. */
    static List<Statement> merge(List<PartitionNote> notes) {
        Map<List<Object>, List<PartitionNote>> groups = new LinkedHashMap<>();
        for (PartitionNote note : notes) {
            groups.computeIfAbsent(
                            Arrays.asList(note.statement.situation(), note.statement.kind(), note.variant),
                            unused -> new ArrayList<>())
                    .add(note);
        }
        return groups.values().stream().map(PartitionNote::toStatement).toList();
    }

    private static Statement toStatement(List<PartitionNote> group) {
        PartitionNote oldest = Collections.min(group, Comparator.comparingLong(PartitionNote::sinceMs));
        List<Integer> all = group.stream().map(PartitionNote::partition).toList();
        List<Integer> others =
                all.stream().filter(number -> number != oldest.partition).toList();
        return oldest.statement.about(
                all, "Partition " + oldest.partition + ": " + oldest.statement.text() + similar(others));
    }

    private static String similar(List<Integer> partitions) {
        if (partitions.isEmpty()) {
            return "";
        }
        String noun = partitions.size() == 1 ? "partition " : "partitions ";
        return " The same applies to " + noun + Formats.some(partitions, NAMED_PARTITIONS) + ".";
    }
}

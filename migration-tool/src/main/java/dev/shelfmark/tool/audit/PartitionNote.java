package dev.shelfmark.tool.audit;

import dev.shelfmark.tool.audit.Statement.Situation;
import dev.shelfmark.tool.check.FindingType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What {@code explain} has found in one partition.
 *
 * @param sinceMs since when, in milliseconds since 1970; 0 if that is not known
 * @param next the next step; empty if there is none
 * @param variant tells apart notes of one situation that need different steps
 * @param kind what {@code check} reports for it; null if it is not a finding
 */
record PartitionNote(
        int partition,
        Situation situation,
        long sinceMs,
        String text,
        String next,
        String variant,
        @Nullable FindingType kind) {

    private static final int NAMED_PARTITIONS = 8;

    PartitionNote(int partition, Situation situation, long sinceMs, String text, String next, String variant) {
        this(partition, situation, sinceMs, text, next, variant, situation.kind);
    }

    /** Merges the notes of each situation into one statement about the oldest case, so that any topic fits a screen. */
    static List<Statement> merge(List<PartitionNote> notes) {
        Map<List<Object>, List<PartitionNote>> groups = new LinkedHashMap<>();
        for (PartitionNote note : notes) {
            groups.computeIfAbsent(List.of(note.situation, note.variant), unused -> new ArrayList<>())
                    .add(note);
        }
        return groups.values().stream().map(PartitionNote::toStatement).toList();
    }

    private static Statement toStatement(List<PartitionNote> group) {
        PartitionNote oldest = Collections.min(group, Comparator.comparingLong(PartitionNote::sinceMs));
        List<Integer> all = group.stream().map(PartitionNote::partition).toList();
        List<Integer> others =
                all.stream().filter(number -> number != oldest.partition).toList();
        return new Statement(
                oldest.situation,
                "Partition " + oldest.partition + ": " + oldest.text + similar(others),
                oldest.next,
                all,
                oldest.kind);
    }

    private static String similar(List<Integer> partitions) {
        if (partitions.isEmpty()) {
            return "";
        }
        String named =
                partitions.stream().limit(NAMED_PARTITIONS).map(String::valueOf).collect(Collectors.joining(", "));
        int more = partitions.size() - NAMED_PARTITIONS;
        String noun = partitions.size() == 1 ? "partition " : "partitions ";
        return " The same applies to " + noun + named + (more > 0 ? " and " + more + " more." : ".");
    }
}

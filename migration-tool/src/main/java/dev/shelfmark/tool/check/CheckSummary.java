package dev.shelfmark.tool.check;

import java.util.List;
import java.util.Set;

/**
 * How much of a cluster a run has examined, and what it had to leave out.
 *
 * @param partitions the number of partitions with rows or objects
 * @param segments the number of rows
 */
public record CheckSummary(long partitions, long segments, Set<Omission> omissions) {

    /** The kinds of things that a run may be unable to examine. */
    public enum Unexamined {
        /** Whether records are missing before the first segment of a partition, or after the last. */
        COVERAGE,
        /** Whole partitions, because the brokers did not describe them. Their objects were left alone. */
        PARTITIONS,
        /** The whole bucket, because its layout is unknown. */
        OBJECTS,
        /** Checks that need a size: either of a compressed object, or of a local log that is waiting to be uploaded. */
        SIZES,
        /** The summaries of partitions that brokers kept changing during the run. */
        WORK_IN_PROGRESS
    }

    /**
     * Something that a run could not examine.
     *
     * @param reason the explanation for the operator, without a full stop
     */
    public record Omission(Unexamined what, String reason) {}

    public CheckSummary {
        omissions = Set.copyOf(omissions);
    }

    /** Returns whether everything that was asked for was examined, apart from work in progress. */
    public boolean isComplete() {
        return coversAllOffsets() && !omitted(Unexamined.SIZES) && !omitted(Unexamined.OBJECTS);
    }

    /** Returns whether every partition was compared with the offsets that its leader considers tiered. */
    public boolean coversAllOffsets() {
        return !omitted(Unexamined.COVERAGE) && !omitted(Unexamined.PARTITIONS);
    }

    /** Returns a finding for each omission that makes the run incomplete. */
    List<Finding> omissionsAsFindings(String clusterId) {
        return omissions.stream()
                .filter(omission -> omission.what() != Unexamined.WORK_IN_PROGRESS)
                .map(Omission::reason)
                .distinct()
                .sorted()
                .map(reason ->
                        Finding.of(FindingCause.NOT_EXAMINED, new Finding.Place(clusterId, "", "", null), reason))
                .toList();
    }

    /** Returns the reasons of all omissions, sorted. */
    public List<String> warnings() {
        return omissions.stream().map(Omission::reason).distinct().sorted().toList();
    }

    public boolean omitted(Unexamined what) {
        return omissions.stream().anyMatch(omission -> omission.what() == what);
    }
}

package dev.shelfmark.tool.check.finding;

import java.util.List;
import java.util.Set;

/**
 * How much of a cluster a run examined, and what it had to leave out.
 *
 * @param partitions the number of examined partitions that have a summary or objects
 * @param segments the number of examined segments whose upload has finished, and whose deletion has not
 * @param rows the number of rows read, in any state
 */
public record CheckSummary(long partitions, long segments, long rows, Set<Omission> omissions) {

    /** The message for a partition that cannot be fully checked because it has no leader. */
    public static final String NO_LEADER =
            "the partition has no leader, so its tiered offsets are unknown. Start one of its"
                    + " replicas or delete the topic, and then run this again";

    /** The kinds of things that a run may be unable to examine. */
    public enum Unexamined {
        /** Whether records are missing at either end of a partition, or as a result of an unclean election. */
        COVERAGE,
        /**
         * Whole partitions, because they have no stable leader or the brokers hide their topic. Their objects are left
         * alone.
         */
        PARTITIONS,
        /** The bucket, because its keys do not match the configured layout, or because its listing is incomplete. */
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
    public List<Finding> omissionsAsFindings(String clusterId) {
        return omissions.stream()
                .filter(omission -> omission.what() != Unexamined.WORK_IN_PROGRESS)
                .map(Omission::reason)
                .distinct()
                .sorted()
                .map(reason ->
                        Finding.of(FindingCause.NOT_EXAMINED, new Finding.Place(clusterId, "", "", null), reason))
                .toList();
    }

    /** Returns the distinct reasons for the omissions, sorted. */
    public List<String> warnings() {
        return omissions.stream().map(Omission::reason).distinct().sorted().toList();
    }

    public boolean omitted(Unexamined what) {
        return omissions.stream().anyMatch(omission -> omission.what() == what);
    }
}

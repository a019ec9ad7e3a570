package dev.shelfmark.tool.check.run;

import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Chooses the findings of a run that are meant for an operator. Each problem is shown once, and only if
 * somebody can end it. A repair gets all findings, because a gap remains after the row of its lost segment is retired.
 *
 * @param hasCatalogue false if the rows are a copy of Kafka's metadata topic
 * @param hasBucket whether the rows were compared with a bucket
 */
record ShownFindings(boolean hasCatalogue, boolean hasBucket, boolean isQuick) {

    /** Chooses among the findings of one partition, or among those of the whole cluster. */
    List<Finding> among(List<Finding> findings) {
        RangeSet<Long> withoutObjects = TreeRangeSet.create();
        findings.stream()
                .filter(finding -> finding.cause() == FindingCause.ROW_WITHOUT_OBJECT)
                .forEach(finding -> withoutObjects.add(finding.offsets()));
        Optional<Instant> uploadsStalledSince =
                first(FindingCause.STALLED_UPLOAD, findings).map(Finding::since);
        Optional<String> stalledDeletion =
                first(FindingCause.STALLED_DELETION, findings).map(Finding::segmentId);
        return findings.stream()
                .filter(finding -> finding.kind() != FindingType.GAP || !withoutObjects.encloses(finding.offsets()))
                .filter(finding -> !isPartOfStall(finding, uploadsStalledSince, stalledDeletion))
                .filter(this::canBeEnded)
                .toList();
    }

    private static Optional<Finding> first(FindingCause cause, List<Finding> findings) {
        return findings.stream().filter(finding -> finding.cause() == cause).findFirst();
    }

    private static boolean isPartOfStall(
            Finding finding, Optional<Instant> uploadsStalledSince, Optional<String> stalledDeletion) {
        return switch (finding.cause()) {
            case DANGLING_COPY ->
                uploadsStalledSince
                        .filter(since -> !since.isAfter(Objects.requireNonNull(finding.since())))
                        .isPresent();
            case DANGLING_DELETE -> stalledDeletion.equals(Optional.ofNullable(finding.segmentId()));
            default -> false;
        };
    }

    /**
     * Kafka's metadata topic keeps the segments of a deleted topic forever, even after an operator has removed their
     * objects. So that the alert can clear, we ignore such segments once the bucket shows that their objects are gone. A
     * quick check does not list the bucket, so it always ignores them.
     */
    private boolean canBeEnded(Finding finding) {
        if (hasCatalogue) {
            return true;
        }
        return switch (finding.kind()) {
            // Kafka's own manager keeps the highest offsets even in a healthy deletion.
            case LEFTOVER_SEGMENT ->
                finding.cause() != FindingCause.DELETING_WITH_OFFSETS
                        && (hasBucket ? finding.deletableBytes() > 0 : !isQuick);
            // Nobody purges a copy, however long a monitor keeps it.
            case PURGE_BACKLOG -> false;
            default -> true;
        };
    }
}

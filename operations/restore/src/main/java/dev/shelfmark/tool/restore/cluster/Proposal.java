package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.restore.files.Plan;
import java.util.List;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * A plan, together with what the operator needs to know before it is carried out.
 *
 * @param losses one entry for each planned partition
 * @param notes what the plan assumes or leaves out, one line for each cause
 * @param lastSegments the last segment of each planned partition that has any segments
 */
record Proposal(
        Plan plan, List<PartitionLoss> losses, List<String> notes, List<RemoteLogSegmentMetadata> lastSegments) {

    /** Describes the offsets within the planned logs that are not in any segment. */
    List<String> gaps() {
        return losses.stream()
                .flatMap(loss -> loss.gaps().stream().map(loss::describe))
                .toList();
    }

    /** Describes the offsets before the start of the planned logs whose absence nothing explains. */
    List<String> missingStarts() {
        return losses.stream()
                .flatMap(loss -> loss.beforeStart().map(loss::describe).stream())
                .toList();
    }
}

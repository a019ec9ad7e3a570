package dev.shelfmark.tool.restore;

import java.util.List;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * A plan, with what the operator must know before it is carried out.
 *
 * @param losses one for each planned partition
 * @param notes what the plan assumes or leaves out, one line for each cause
 * @param lastSegments the last segment of each planned partition that has one
 */
record Proposal(
        Plan plan, List<PartitionLoss> losses, List<String> notes, List<RemoteLogSegmentMetadata> lastSegments) {

    /** Names the offsets within the planned logs that no segment holds. */
    List<String> gaps() {
        return losses.stream()
                .flatMap(loss -> loss.gaps().stream().map(loss::describe))
                .toList();
    }

    /** Names the offsets that the backup saw before the start of the planned logs. */
    List<String> missingStarts() {
        return losses.stream()
                .flatMap(loss -> loss.beforeStart().map(loss::describe).stream())
                .toList();
    }
}

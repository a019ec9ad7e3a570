package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.List;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;

/**
 * A plan, together with what the operator needs to know before it is carried out.
 *
 * @param rows one entry for each planned partition
 * @param notes what the plan assumes or leaves out, one line for each cause
 * @param decisions what stops the restore, each with its way out
 * @param lastSegments the last segment of each planned partition that has any segments
 */
record Proposal(
        Plan plan,
        List<Row> rows,
        List<String> notes,
        List<String> decisions,
        List<RemoteLogSegmentMetadata> lastSegments) {

    /** A planned partition, and what is known of the lost one. */
    record Row(Plan.Partition partition, LostPartition lost, boolean hasSavedRecords) {
        /** Saved records get new offsets, so comparing offsets would not show what is lost of them. */
        @Nullable
        Long lostAtLeast() {
            return hasSavedRecords ? null : lost.lostAtLeast();
        }
    }

    /** Fails if the operator has to decide something first. */
    void requireDecided() {
        if (!decisions.isEmpty()) {
            throw CommandException.refused(
                            "nothing was changed, because this plan could be wrong, and cannot be corrected later")
                    .withSteps(decisions);
        }
    }
}

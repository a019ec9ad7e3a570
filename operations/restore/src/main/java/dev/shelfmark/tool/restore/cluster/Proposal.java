package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.storage.reader.LogChoice;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.log.EarlierLog;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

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

    /** Fails with the command for each choice if a planned partition has had several logs. */
    void requireOneLog(CommandSpec command) {
        List<Row> startedAgain =
                rows.stream().filter(row -> !row.lost().candidates().isEmpty()).toList();
        if (startedAgain.isEmpty()) {
            return;
        }
        LogChoice choice = new LogChoice(startedAgain.stream()
                .flatMap(row -> row.lost().candidates().stream())
                .toList());
        List<String> steps = new ArrayList<>(choice.steps("restore", command));
        // People paste the last line, but only the operator knows which records are wanted.
        steps.add("Choose one of these commands. Each also restores the partitions that have had only one log ("
                + EarlierLog.GUIDE + ").");
        throw CommandException.refused("nothing was changed, because there are several logs to choose from: "
                        + Formats.some(startedAgain.stream()
                                .map(row -> row.partition().name())
                                .toList())
                        + " started again, as a partition does when its disks are lost")
                .withSteps(steps);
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

package dev.shelfmark.tool.restore.finish;

import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.DeleteRecordsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;

/** Makes sure that the leaders' logs are as the restore has written them. */
final class RestoredLogs {

    private final NewCluster cluster;
    private final Plan plan;

    RestoredLogs(NewCluster cluster, Plan plan) {
        this.cluster = cluster;
        this.plan = plan;
    }

    /**
     * Sets the log start offsets that restored leaders have lost, and returns how many were set. They get lost when a
     * broker's first start fails, because the broker then empties its checkpoint file.
     */
    int restoreStarts() {
        var starts = cluster.offsets(plan.tiered(), OffsetKind.START);
        var localStarts = cluster.offsets(plan.tiered(), OffsetKind.LOCAL_START);
        Map<TopicPartition, RecordsToDelete> forgotten = new HashMap<>();
        for (Plan.Partition partition : plan.tiered()) {
            Plan.Log log = partition.log();
            if (starts.apply(partition).offset() < log.start()
                    && localStarts.apply(partition).offset() == log.end()) {
                forgotten.put(partition.name(), RecordsToDelete.beforeOffset(log.start()));
            }
        }
        if (!forgotten.isEmpty()) {
            cluster.callLeaders(
                    "set log start offsets",
                    forgotten.keySet(),
                    timeoutMs -> cluster.admin()
                            .deleteRecords(forgotten, new DeleteRecordsOptions().timeoutMs(timeoutMs))
                            .all());
        }
        return forgotten.size();
    }

    /**
     * Fails unless each leader has its restored log. A leader with any other log would delete the tiered segments as
     * soon as tiered storage resumes.
     */
    void requireRestored() {
        var starts = cluster.offsets(plan.tiered(), OffsetKind.START);
        var localStarts = cluster.offsets(plan.tiered(), OffsetKind.LOCAL_START);
        List<TopicPartition> wrong = new ArrayList<>();
        for (Plan.Partition partition : plan.tiered()) {
            Plan.Log log = partition.log();
            ListOffsetsResultInfo start = starts.apply(partition);
            if (start.offset() != log.start()
                    || !start.leaderEpoch().equals(Optional.of(log.epochs().firstKey()))
                    || localStarts.apply(partition).offset() != log.end()) {
                wrong.add(partition.name());
            }
        }
        if (!wrong.isEmpty()) {
            throw CommandException.refused("the leaders of " + Formats.some(wrong)
                            + " lack their restored logs and would delete the tiered segments, so tiered storage"
                            + " remains paused")
                    .withSteps(NewCluster.START_AGAIN);
        }
    }
}

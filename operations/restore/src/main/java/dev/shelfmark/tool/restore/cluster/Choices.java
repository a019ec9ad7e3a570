package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.storage.reader.LogChoice;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which the operator decides where the backup and the catalogue leave a doubt. */
final class Choices {
    @Option(
            names = "--exclude",
            split = ",",
            paramLabel = "TOPIC",
            description = "Leave out the topics with these names or ids.")
    Set<String> excluded = new HashSet<>();

    @Option(
            names = "--include",
            split = ",",
            paramLabel = "TOPIC",
            description =
                    "Restore the segments of the topics with these names or ids, although the backup does not vouch for them.")
    Set<String> included = new HashSet<>();

    @Option(
            names = "--partitions",
            split = ",",
            paramLabel = "TOPIC=N",
            description = "The number of partitions that a topic had, if the backup does not show it.")
    Map<String, Integer> partitionCounts = new HashMap<>();

    @Option(
            names = LogChoice.OPTION,
            paramLabel = "TIME",
            description =
                    "If partitions have started again, restore the whole log that each had at this time, such as"
                            + " the time when the disks were lost. If there is a choice, the command prints a time for each log.")
    @Nullable
    Instant uploadedBefore;

    @Option(
            names = "--accept-gaps",
            description =
                    "Also restore partitions that lack segments in the middle or at the end. Implies --accept-later-start.")
    boolean acceptGaps;

    @Option(
            names = "--accept-later-start",
            description = "Also restore partitions that lack their first segments, or all of them, even if"
                    + " neither the backup, the catalogue nor the saved retention explains why.")
    boolean acceptLaterStart;

    @Option(
            names = "--accept-fewer-replicas",
            description = "Also restore topics that had more replicas than the new cluster has brokers.")
    boolean acceptFewerReplicas;

    @Option(
            names = "--accept-incomplete-backup",
            description = "Use a backup that lacks something, such as the groups that an outage was hiding.")
    boolean acceptIncompleteBackup;

    @Option(
            names = BackupChoice.TRUST,
            description = "Use the backup although another has markedly more, or it may date from after the loss.")
    boolean trustBackup;

    @Option(
            names = "--share-groups",
            split = ",",
            paramLabel = "GROUP",
            description = "The share groups whose offsets the backup lacks, or none. They receive all records again.")
    @Nullable
    Set<String> shareGroups;
}

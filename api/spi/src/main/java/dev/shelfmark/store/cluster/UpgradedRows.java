package dev.shelfmark.store.cluster;

import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import java.util.List;

/**
 * Reads rows that were last written before the upgrade to schema version 2: the record of a cluster whose state
 * has not changed, and the record of a broker that has not run. These rows still hold free text. No build writes such
 * rows any more, and a store that began with version 2 or later has none.
 */
public final class UpgradedRows {

    /** Follows the catalogue's id in a status that concerns single partitions only. */
    private static final String IN_PART = " in part";

    private UpgradedRows() {}

    /** Returns the condition of a cluster's record that was stored without one. */
    public static CatalogueCondition condition(ClusterState state, long revision, String note) {
        for (CatalogueCondition condition : CatalogueCondition.values()) {
            if (note.startsWith("[" + condition + "] ")) {
                return condition;
            }
        }
        if (state == ClusterState.READY && revision == 1) {
            return CatalogueCondition.REGISTERED_AS_NEW;
        }
        if (note.equals("'shelfmark repair' has not finished")) {
            return CatalogueCondition.REPAIR_UNFINISHED;
        }
        if (note.startsWith("reconciled with the remote storage")) {
            return CatalogueCondition.RECONCILED;
        }
        if (note.startsWith("replaced by cluster ")) {
            return CatalogueCondition.REPLACED;
        }
        return state == ClusterState.RESTORING && revision == 1
                ? CatalogueCondition.RESTORE_UNFINISHED
                : CatalogueCondition.ORDINARY;
    }

    /**
     * Returns the status of a broker.
     *
     * @param regressedId the id of the catalogue that it refuses, perhaps followed by " in part"; empty for none
     * @param seenIds ids with spaces between them
     * @param reason a sentence, or a line for each partition: topic id, partition, seen version, found version
     * @throws IllegalArgumentException if a line names no partition
     */
    public static BrokerStatus status(String clusterId, String regressedId, String seenIds, String reason) {
        if (regressedId.isEmpty()) {
            return BrokerStatus.NONE;
        }
        if (!regressedId.endsWith(IN_PART)) {
            return BrokerStatus.of(regressedId)
                    .withClosure(
                            new Refusal(Refusal.Kind.OLDER_CATALOGUE, regressedId, TextualId.split(seenIds), reason));
        }
        List<QuarantinedPartition> partitions =
                reason.lines().map(line -> partition(clusterId, line)).toList();
        return BrokerStatus.of(regressedId.replace(IN_PART, "")).withQuarantine(new QuarantineNotice(partitions, 0, 0));
    }

    private static QuarantinedPartition partition(String clusterId, String line) {
        String[] words = line.split(" ", -1);
        if (words.length != 4) {
            throw new IllegalArgumentException("the line '" + line + "' of a broker's notice names no partition");
        }
        return new QuarantinedPartition(
                new PartitionKey(clusterId, TextualId.parse(words[0]), Integer.parseInt(words[1])),
                "",
                Quarantine.rolledBack(Generations.firstVersionAfter(Long.parseLong(words[2]))));
    }

    /**
     * Returns the registration of a broker. Questions and refusals from before the upgrade are ignored.
     *
     * @param process the running process, "stopped", or empty
     */
    public static BrokerRegistration registration(String process) {
        return switch (process) {
            case "" -> BrokerRegistration.NONE;
            case "stopped" -> BrokerRegistration.stopped("");
            default -> BrokerRegistration.running(process, "");
        };
    }
}

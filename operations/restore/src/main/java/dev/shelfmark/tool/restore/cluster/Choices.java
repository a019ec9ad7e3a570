package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.restore.files.SettingsBackup;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the operator has decided where the backup and the catalogue leave a doubt.
 *
 * @param excluded the names or ids of topics to leave out
 * @param included the names or ids of topics whose segments are restored although the backup does not vouch for them
 * @param partitionCounts the number of partitions, by topic name
 * @param shareGroups the share groups that a {@link SettingsBackup} of format 2 lacks; null if the operator has not said
 */
record Choices(
        Set<String> excluded,
        Set<String> included,
        Map<String, Integer> partitionCounts,
        @Nullable Set<String> shareGroups,
        Set<Loss> accepted) {

    static final Choices NONE = new Choices(Set.of(), Set.of(), Map.of(), null, Set.of());

    /** What a restore gives up only if the operator accepts it. */
    enum Loss {
        /** Tiered records before the first segment, or all of a partition's. */
        LATER_START,
        /** Tiered records between segments, or after the last one. */
        GAPS,
        FEWER_REPLICAS,
        /** Whatever the backup says that it lacks. */
        INCOMPLETE_BACKUP
    }
}

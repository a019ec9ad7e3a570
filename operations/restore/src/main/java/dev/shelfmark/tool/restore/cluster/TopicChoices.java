package dev.shelfmark.tool.restore.cluster;

import java.util.Map;
import java.util.Set;

/**
 * The operator's corrections to what the backup and the catalogue say about topics.
 *
 * @param excluded the names or ids of topics to leave out
 * @param included the names or ids of topics to restore although they seem to have been deleted before the backup
 * @param partitionCounts the number of partitions, by topic name
 */
record TopicChoices(Set<String> excluded, Set<String> included, Map<String, Integer> partitionCounts) {
    static final TopicChoices NONE = new TopicChoices(Set.of(), Set.of(), Map.of());
}

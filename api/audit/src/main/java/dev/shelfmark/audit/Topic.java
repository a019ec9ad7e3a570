package dev.shelfmark.audit;

import java.util.List;

/**
 * A topic with the totals of its selected segments. If a topic was deleted and created again, the old and the new topic
 * are listed separately, each with its own id.
 *
 * @param cluster the id of the Kafka cluster
 * @param name the topic's name
 * @param id the topic's id
 * @param totals the totals of all selected partitions together
 * @param partitions the selected partitions that have ever had an upload, ordered by number
 */
public record Topic(String cluster, String name, String id, Totals totals, List<PartitionTotals> partitions) {

    /** Creates a topic with a copy of the list of partitions. */
    public Topic {
        partitions = List.copyOf(partitions);
    }
}

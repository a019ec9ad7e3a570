package dev.shelfmark.tool.rollback;

import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.migrate.comparison.PartitionSets;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;

/** Reads the segments that Kafka's retention adds up, by start offset, from the catalogue or a copy of the metadata topic. */
final class CountedSegments {
    private final Migration run;
    private final CatalogueStore store;

    /** Kafka 3.9 counts a segment until its deletion has finished. */
    private final boolean countsDeletions;

    CountedSegments(Migration run, CatalogueStore store) {
        this.run = run;
        this.store = store;
        this.countsDeletions = !run.kafka().runKafka4();
    }

    /** Returns the partitions that have live segments, under the names that the brokers give their topics. */
    List<TopicIdPartition> partitions(Map<Uuid, TopicInfo> topics) {
        List<TopicIdPartition> partitions = new ArrayList<>();
        for (ListedPartition listed :
                store.listing().partitions(run.clusterId()).beforeEachPage(run.cancellation()::check)) {
            if (listed.liveSegments() > 0) {
                partitions.add(named(listed, topics));
            }
        }
        return partitions;
    }

    /** Kafka's cache identifies a partition by its topic's name as well as its id, and the catalogue may not know that name. */
    static TopicIdPartition named(ListedPartition listed, Map<Uuid, TopicInfo> topics) {
        Uuid id = KafkaMapping.uuid(listed.key().topicId());
        TopicInfo topic = topics.get(id);
        return new TopicIdPartition(id, listed.key().partition(), topic == null ? listed.topicName() : topic.name());
    }

    void readEach(List<TopicIdPartition> partitions, BiConsumer<TopicIdPartition, List<SegmentRecord>> each) {
        new PartitionSets(store, run.cancellation()::check)
                .readEach(run.clusterId(), partitions, (partition, index) -> each.accept(partition, in(index)));
    }

    List<SegmentRecord> in(PartitionIndex index) {
        return Utils.toList(index.list(Function.<SegmentRecord>identity())).stream()
                .filter(row ->
                        row.finished() || (countsDeletions && row.state() == SegmentState.DELETE_SEGMENT_STARTED))
                .sorted(Comparator.comparingLong(SegmentRecord::startOffset))
                .toList();
    }
}

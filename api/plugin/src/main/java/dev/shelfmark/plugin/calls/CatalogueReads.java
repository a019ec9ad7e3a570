package dev.shelfmark.plugin.calls;

import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.plugin.CataloguePlugin;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.plugin.broker.FollowerPolls;
import dev.shelfmark.plugin.broker.MetadataThread;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import java.util.Iterator;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/** The catalogue's answers in Kafka's types. Each method gets the catalogue from the gate, once that has let the call in. */
final class CatalogueReads {

    private final CataloguePlugin plugin;
    private final MetadataThread metadataThread;
    private final FollowerPolls followerPolls;

    CatalogueReads(CataloguePlugin plugin, MetadataThread metadataThread, Ticker ticker) {
        this.metadataThread = metadataThread;
        this.plugin = plugin;
        this.followerPolls = new FollowerPolls(ticker);
    }

    /** A replica fetcher's lookup may be the one with which a replica starts its log. A consumer's drops no local data. */
    Optional<RemoteLogSegmentMetadata> lookup(
            SegmentCatalogue catalogue, TopicIdPartition partition, int epoch, long offset) {
        PartitionKey key = plugin.comparedKey(partition);
        Optional<SegmentRecord> found = catalogue.lookup(key, epoch, offset, Function.identity());
        if (BrokerThread.mayStartAReplica()) {
            found = plugin.failover().journalled(key, found);
        }
        return found.map(toKafka(partition));
    }

    Optional<RemoteLogSegmentMetadata> nextWithTxnIndex(
            SegmentCatalogue catalogue, TopicIdPartition partition, int epoch, long offset) {
        return catalogue.nextWithTxnIndex(plugin.comparedKey(partition), epoch, offset, toKafka(partition));
    }

    Optional<Long> highestOffset(SegmentCatalogue catalogue, TopicIdPartition partition, int epoch) {
        PartitionKey key = plugin.comparedKey(partition);
        Optional<Long> highest = followerPolls.highestOffset(catalogue, key, epoch);
        return plugin.failover().journalled(key, epoch, highest);
    }

    Iterator<RemoteLogSegmentMetadata> list(SegmentCatalogue catalogue, TopicIdPartition partition) {
        PartitionKey key = plugin.comparedKey(partition);
        Iterator<RemoteLogSegmentMetadata> segments = catalogue.list(key, toKafka(partition));
        if (metadataThread.isCalling()) {
            return plugin.listedForDeletion(partition, segments);
        }
        return plugin.metrics().led().trackSize(partition, segments);
    }

    Iterator<RemoteLogSegmentMetadata> list(SegmentCatalogue catalogue, TopicIdPartition partition, int epoch) {
        return catalogue.list(plugin.comparedKey(partition), epoch, toKafka(partition));
    }

    /** Lists a partition for the plugin's own decisions, so that it counts neither as retention nor as a deletion. */
    Iterator<RemoteLogSegmentMetadata> peek(SegmentCatalogue catalogue, TopicIdPartition partition) {
        return catalogue.list(plugin.comparedKey(partition), toKafka(partition));
    }

    long sizeInBytes(SegmentCatalogue catalogue, TopicIdPartition partition, int epoch) {
        return catalogue.sizeInBytes(plugin.comparedKey(partition), epoch);
    }

    void onStopPartitions(Set<TopicIdPartition> partitions) {
        partitions.forEach(partition -> followerPolls.forget(plugin.key(partition)));
    }

    private static Function<SegmentRecord, RemoteLogSegmentMetadata> toKafka(TopicIdPartition partition) {
        return segment -> KafkaMapping.segment(partition, segment);
    }
}

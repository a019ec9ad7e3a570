package dev.shelfmark.tool.migrate.assess;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import dev.shelfmark.tool.audit.SegmentSource;
import dev.shelfmark.tool.migrate.Obstacle;
import dev.shelfmark.tool.migrate.TrialImport;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;

/** Kafka's metadata topic in memory, for {@code explain} on a cluster that has no catalogue. */
public final class MetadataTopicCopy implements SegmentSource {

    private final String clusterId;
    private final CatalogueStore copy;
    private final TrialImport trial;
    private final boolean topicExists;
    private final HeapGuard heap = new HeapGuard();
    private long events;

    /** Each partition's uploads since the last one that finished. The import drops those that Kafka has deleted. */
    private final Map<PartitionKey, Map<Uuid, SegmentRecord>> attempts = new HashMap<>();

    private MetadataTopicCopy(Brokers kafka, ToolContext context, ProgressDisplay progress) {
        this.clusterId = kafka.clusterId();
        this.topicExists = kafka.hasMetadataTopic();
        this.copy = new InMemoryCatalogueStore(
                new InMemoryCatalogueStore.Database(context.clock()), Retention.NONE, StoreListener.NONE);
        this.trial = new TrialImport(kafka, copy, context, progress, (record, event) -> observe(event));
    }

    /**
     * Reads the whole topic.
     *
     * @throws CommandException if topics are tiered, but the metadata topic cannot tell how
     */
    public static SegmentSource read(Brokers kafka, ToolContext context, ProgressDisplay progress) {
        MetadataTopicCopy source = new MetadataTopicCopy(kafka, context, progress);
        if (source.topicExists) {
            source.trial.importAll();
        } else if (kafka.topics().values().stream().anyMatch(TopicInfo::tiered)) {
            throw CommandException.refused(
                    "the cluster has tiered topics, but no topic " + MetadataTopic.NAME
                            + ". If its brokers run Shelfmark, name the store with --config. Otherwise nothing is tiered, because Kafka's"
                            + " own manager could not create that topic: check remote.log.metadata.manager.listener.name, the login in"
                            + " rlmm.config.remote.log.metadata.common.client.*, and that"
                            + " rlmm.config.remote.log.metadata.topic.replication.factor (3 by default) does not exceed the number of brokers");
        }
        return source;
    }

    private void observe(RemoteLogMetadata event) {
        heap.check(++events);
        PartitionKey key = KafkaMapping.key(clusterId, event.topicIdPartition());
        if (event instanceof RemoteLogSegmentMetadata added) {
            attempts.computeIfAbsent(key, unused -> new LinkedHashMap<>())
                    .put(added.remoteLogSegmentId().id(), KafkaMapping.record(added));
        } else if (event instanceof RemoteLogSegmentMetadataUpdate update) {
            if (update.state() == RemoteLogSegmentState.COPY_SEGMENT_FINISHED) {
                attempts.remove(key);
            } else if (attempts.get(key) != null) {
                attempts.get(key)
                        .computeIfPresent(
                                update.remoteLogSegmentId().id(),
                                (id, attempt) -> attempt.toBuilder()
                                        .state(KafkaMapping.state(update.state()))
                                        .eventTimestampMs(update.eventTimestampMs())
                                        .build());
            }
        }
    }

    @Override
    public CatalogueListing listing() {
        return copy.listing();
    }

    @Override
    public void catchUp() {
        if (topicExists) {
            trial.catchUp();
        }
    }

    /** Gives each failed upload the version of the last live segment before it, which puts it in its place among them. */
    @Override
    public Iterable<SegmentRecord> deletedSegments(PartitionKey key) {
        NavigableMap<Long, Long> versionsByTime = new TreeMap<>(Map.of(Long.MIN_VALUE, 0L));
        listing()
                .segments(key, Kept.LIVE)
                .forEach(live -> versionsByTime.merge(live.eventTimestampMs(), live.version(), Math::max));
        return attempts.getOrDefault(key, Map.of()).values().stream()
                .filter(attempt -> !attempt.state().live())
                .map(failed -> failed.toBuilder()
                        .version(Objects.requireNonNull(versionsByTime.floorEntry(failed.eventTimestampMs()))
                                .getValue())
                        .build())
                .toList();
    }

    @Override
    public List<String> problems() {
        if (!topicExists) {
            return List.of("the cluster has no such topic. Brokers need remote.log.storage.system.enable=true to tier");
        }
        return Stream.concat(
                        trial.limitedRetention().map(Obstacle::text).stream(),
                        trial
                                .unreadableRecords()
                                .map(found -> found.problem() + ". Kafka's own manager stops at such a record")
                                .stream())
                .toList();
    }
}

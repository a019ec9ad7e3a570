package dev.shelfmark.tool.assess;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.Prefetched;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.TopicStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.jspecify.annotations.Nullable;

/**
 * A copy of Kafka's metadata topic in memory, which stands in for the catalogue when a command has no database.
 *
 * <p>A request for partitions or segments first asks the brokers for the topic's end offsets, and imports whatever is
 * new. That takes one round trip, as a request to a database does. The checks need rows that are at least as new as
 * what the leaders and the bucket have told them, or they would mistake a concurrent upload or deletion for damage.
 * Several threads may use the copy, and take turns for each request.
 */
public final class MetadataTopicCopy implements TopicCopy {
    private static final int ROWS_PER_PREFETCH = 20_000;

    /** How many empty partitions we keep before dropping those of deleted topics. Each needs about a kilobyte. */
    private static final int MOST_EMPTY_PARTITIONS = 10_000;

    private final Brokers kafka;
    private final CatalogueStore store;
    private final CatalogueListing imported;
    private final EventCounter events;
    private final RecentDeletions deletions;
    private final Map<UUID, Long> firstDeletionAttemptsMs = new ConcurrentHashMap<>();
    private final TrialImport trial;
    private final boolean topicExists;
    private boolean hasHistory;
    private long forgottenPartitions;

    private MetadataTopicCopy(Brokers kafka, boolean topicExists, ToolContext context, ProgressDisplay progress) {
        EventCounter counter = new EventCounter(context.now());
        HeapGuard heap = new HeapGuard();
        this.kafka = kafka;
        this.topicExists = topicExists;
        this.store = new InMemoryCatalogueStore(
                new InMemoryCatalogueStore.Database(context.clock()), Retention.NONE, StoreListener.NONE);
        this.imported = store.listing();
        this.events = counter;
        this.deletions = new RecentDeletions(context.now());
        this.trial = new TrialImport(kafka, store, context, progress, deletions::add, (record, event) -> {
            counter.count(record, event);
            noteDeletionAttempt(event, firstDeletionAttemptsMs);
            heap.check(counter.events());
        });
    }

    private static void noteDeletionAttempt(RemoteLogMetadata event, Map<UUID, Long> firstAttemptsMs) {
        if (event instanceof RemoteLogSegmentMetadataUpdate update) {
            UUID id = KafkaMapping.uuid(update.remoteLogSegmentId().id());
            if (update.state() == RemoteLogSegmentState.DELETE_SEGMENT_STARTED) {
                firstAttemptsMs.putIfAbsent(id, update.eventTimestampMs());
            } else if (update.state() == RemoteLogSegmentState.DELETE_SEGMENT_FINISHED) {
                firstAttemptsMs.remove(id);
            }
        }
    }

    /**
     * Returns an empty copy, after checking that the topic can be read. The import happens on first use. The caller
     * must keep {@code kafka} open until the copy has been closed.
     *
     * @throws CommandException if the metadata topic cannot be read, contains a cutover marker, or is missing even
     *     though the cluster has tiered topics
     */
    public static MetadataTopicCopy open(Brokers kafka, ToolContext context, ProgressDisplay progress) {
        ClusterLayout layout = kafka.layout();
        boolean topicExists = layout.metadataTopicPresence() != TopicStatus.Presence.GONE;
        MetadataTopicCopy copy = new MetadataTopicCopy(kafka, topicExists, context, progress);
        if (topicExists) {
            copy.trial.requireReadableTopic(layout);
        } else if (layout.topics().stream().anyMatch(ClusterLayout.Topic::tiered)) {
            throw CommandException.refused(
                    "the cluster has tiered topics, but no topic " + MetadataTopic.NAME
                            + ". If its brokers run Shelfmark, add --config to read its catalogue. Shelfmark cannot read"
                            + " a third party's metadata manager. With Kafka's own manager, nothing is tiered, because it"
                            + " could not create that topic: check remote.log.metadata.manager.listener.name, the login in"
                            + " rlmm.config.remote.log.metadata.common.client.*, and that"
                            + " rlmm.config.remote.log.metadata.topic.replication.factor (3 by default) does not exceed the number of brokers");
        }
        return copy;
    }

    @Override
    public synchronized void catchUp() {
        if (hasHistory) {
            trial.catchUp();
        } else if (topicExists) {
            trial.importHistory(this::forgetDeletedTopics);
            hasHistory = true;
            deletions.keepAllFromNow();
            trial.examineBeginning();
        }
    }

    @Override
    public synchronized boolean refresh() {
        return !hasHistory || trial.refresh();
    }

    /** Keeps memory from growing with every topic that ever existed, by dropping the deleted topics' empty partitions. */
    private void forgetDeletedTopics() {
        List<ListedPartition> empty = new ArrayList<>();
        for (ListedPartition partition : imported.partitions(kafka.clusterId())) {
            if (partition.liveSegments() == 0) {
                empty.add(partition);
            }
        }
        if (empty.size() <= MOST_EMPTY_PARTITIONS) {
            return;
        }
        Map<Uuid, String> names = new HashMap<>();
        empty.forEach(partition -> names.put(KafkaMapping.uuid(partition.key().topicId()), partition.topicName()));
        Map<Uuid, TopicStatus> statuses = kafka.topicStatuses(names);
        for (ListedPartition partition : empty) {
            PartitionKey key = partition.key();
            Uuid id = KafkaMapping.uuid(key.topicId());
            if (Objects.requireNonNull(statuses.get(id)).presence() == TopicStatus.Presence.GONE
                    && store.administration().removeSummary(key, partition.version())) {
                deletions.forget(key);
                events.forget(new TopicIdPartition(id, key.partition(), partition.topicName()));
                forgottenPartitions++;
            }
        }
    }

    /** Returns how many partitions have events in the topic, but are no longer in the copy. */
    long forgottenPartitions() {
        return forgottenPartitions;
    }

    TrialImport trial() {
        return trial;
    }

    EventCounter events() {
        return events;
    }

    @Override
    public CatalogueStore store() {
        return store;
    }

    @Override
    public synchronized List<String> problems() {
        catchUp();
        return problemsSoFar();
    }

    @Override
    public synchronized List<String> problemsSoFar() {
        if (!topicExists) {
            return List.of("the cluster has no topic " + MetadataTopic.NAME
                    + ". Tiered storage requires remote.log.storage.system.enable=true on the brokers");
        }
        return Stream.of(
                        trial.limitedRetention().map(Obstacle::text),
                        trial.lostRecords(),
                        trial.unreadableRecords()
                                .map(found -> found.problem() + ". Kafka's own manager stops at such a record"))
                .flatMap(Optional::stream)
                .toList();
    }

    @Override
    public Map<UUID, Long> firstDeletionAttemptsMs() {
        return Collections.unmodifiableMap(firstDeletionAttemptsMs);
    }

    @Override
    public synchronized void forgetDeletions(Instant now) {
        deletions.shrink(now);
        forgetDeletedTopics();
    }

    @Override
    public void verify() {
        imported.verify();
    }

    @Override
    public List<ClusterRecord> clusters() {
        return imported.clusters();
    }

    @Override
    public synchronized Page<ListedPartition> partitions(String clusterId, @Nullable String after, int limit) {
        catchUp();
        return imported.partitions(clusterId, after, limit);
    }

    @Override
    public synchronized Page<SegmentRecord> segments(PartitionKey key, Kept kept, @Nullable String after, int limit) {
        if (after == null) {
            catchUp();
        }
        return kept == Kept.LIVE ? imported.segments(key, kept, after, limit) : deletedSegments(key);
    }

    /**
     * Returns the deleted segments as one page. Events can be repeated, so a segment may have been deleted twice, or
     * added again.
     */
    private Page<SegmentRecord> deletedSegments(PartitionKey key) {
        Map<UUID, Listed<SegmentRecord>> deleted = new LinkedHashMap<>();
        deletions.of(key).forEach(segment -> deleted.put(segment.segmentId(), new Found<>(segment)));
        imported.read(key, new Selection.ById(Set.copyOf(deleted.keySet())), live -> deleted.remove(live.segmentId()));
        return new Page<>(List.copyOf(deleted.values()), null);
    }

    @Override
    public synchronized List<Prefetched> prefetch(List<PartitionKey> keys, Prefetched.Scope scope) {
        catchUp();
        List<Prefetched> set = new ArrayList<>();
        int rows = 0;
        while (set.size() < keys.size() && rows < ROWS_PER_PREFETCH) {
            Prefetched next = prefetch(keys.get(set.size()));
            set.add(next);
            rows += next.rows();
        }
        return set;
    }

    private Prefetched prefetch(PartitionKey key) {
        Page<SegmentRecord> live = imported.segments(key, Kept.LIVE, null, MAX_PAGE);
        return live.next() == null
                ? new Prefetched(live, deletedSegments(key), imported.summary(key))
                : new Prefetched(live, null, null);
    }

    @Override
    public Page<RecordedChange> history(PartitionKey key, @Nullable String after, int limit) {
        return imported.history(key, after, limit);
    }

    @Override
    public synchronized PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
        catchUp();
        return imported.read(key, selection, segments);
    }

    @Override
    public synchronized void close() {
        trial.close();
    }
}

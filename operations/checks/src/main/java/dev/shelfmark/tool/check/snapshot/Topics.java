package dev.shelfmark.tool.check.snapshot;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.audit.status.QuarantineStatus;
import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.Excerpt;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.Pages;
import dev.shelfmark.store.admin.PartitionScan;
import dev.shelfmark.store.admin.TopicPattern;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.storage.bucket.ObjectName;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import dev.shelfmark.tool.support.kafka.TopicStatus.Presence;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** A snapshot of a cluster's topics and partitions, which combines what the catalogue and the brokers know. */
public final class Topics {

    private static final Pattern PARTITION = Pattern.compile(ObjectName.ID + "-([0-9]{1,9})");

    private final Sources sources;
    private final @Nullable Brokers brokers;
    private final boolean ownsAllTopics;
    private final ClusterStatus status;
    private final QuarantineStatus quarantineStatus;
    private final Map<UUID, KnownTopic> topics = new HashMap<>();
    private final Map<PartitionKey, ListedPartition> partitions = new LinkedHashMap<>();
    private final Set<UUID> ofOtherClusters = new HashSet<>();
    private final Set<UUID> hidden = new HashSet<>();
    private final Set<String> withoutSettings = new HashSet<>();
    private final Set<UUID> deletedCompletely = new HashSet<>();
    private final Map<UUID, Boolean> deletedSince = new HashMap<>();
    private final List<Finding> unreadable = new ArrayList<>();

    private Topics(Sources sources, ClusterStatus status, boolean ownsAllTopics) {
        this.ownsAllTopics = ownsAllTopics;
        this.sources = sources;
        this.brokers = sources.brokers();
        this.status = status;
        this.quarantineStatus = status.quarantines();
    }

    /**
     * Reads the topics from the catalogue, and then asks the brokers about them. The order matters: if we asked the
     * brokers first, a topic that was created in between would look as if it had been deleted.
     *
     * @param inBucket the partitions that have objects; empty if no bucket is configured
     */
    public static Topics read(Sources sources, CheckOptions options, Set<PartitionKey> inBucket, Instant now) {
        Topics read = new Topics(sources, sources.readStatus(now), options.ownsAllTopics);
        read.listPartitions(options.onlyReads() ? sources.filter().topic() : null);
        Brokers brokers = sources.brokers();
        if (brokers != null) {
            read.askBrokers(
                    brokers, options.onlyReads() ? brokers.topics(read.withoutSettings::add) : brokers.topics());
            read.classifyDeletedTopics(inBucket, options, now);
        }
        return read;
    }

    /**
     * Lists this cluster's partitions, and notes which topics belong to the catalogue's other clusters.
     *
     * @param pattern the topics to list; null for all
     */
    private void listPartitions(@Nullable String pattern) {
        CatalogueListing listing = sources.listing();
        for (ClusterRecord cluster : listing.clusters()) {
            String id = cluster.clusterId();
            Pages<ListedPartition> pages =
                    pattern == null ? listing.partitions(id) : listing.partitions(id, new TopicPattern(pattern));
            for (ListedPartition partition : pages.onUnreadable(row -> addUnreadable(id, row))) {
                if (id.equals(sources.clusterId())) {
                    partitions.put(partition.key(), partition);
                } else {
                    ofOtherClusters.add(partition.key().topicId());
                }
            }
        }
        partitions.forEach((key, partition) -> put(key.topicId(), partition.topicName(), TopicExistence.ASSUMED));
    }

    /** Finds out which deleted topics have left nothing behind, and which were changed recently. */
    private void classifyDeletedTopics(Set<PartitionKey> inBucket, CheckOptions options, Instant now) {
        deletedCompletely.addAll(findCompletelyDeleted(inBucket));
        List<PartitionKey> ofDeletedTopics = partitions.keySet().stream()
                .filter(key -> isOfDeletedTopic(key) && !isDeletedCompletely(key))
                .toList();
        List<PartitionKey> unread = new ArrayList<>();
        for (PartitionKey key : ofDeletedTopics) {
            Optional<Excerpt> latest = options.quick ? readLatestChanges(key) : Optional.empty();
            latest.ifPresentOrElse(
                    excerpt -> markRecentIfChanged(key, excerpt.segments(), options, now), () -> unread.add(key));
        }
        new PartitionScan(sources.listing(), () -> {})
                .readSegments(
                        unread, partition -> markRecentIfChanged(partition.key(), rowsOf(partition), options, now));
    }

    private Optional<Excerpt> readLatestChanges(PartitionKey key) {
        return sources.listing()
                .excerpts(List.of(Excerpt.Request.ofLeftovers(key)))
                .get(0);
    }

    private static List<SegmentRecord> rowsOf(PartitionScan.Partition partition) {
        List<SegmentRecord> rows = new ArrayList<>();
        for (Kept kept : Kept.values()) {
            partition.segments(kept).onUnreadable(reportedLater -> {}).forEach(rows::add);
        }
        return rows;
    }

    private void addUnreadable(String clusterId, CatalogueListing.Unreadable<?> row) {
        Matcher id = PARTITION.matcher(row.id());
        Finding.Place place = id.matches()
                ? new Finding.Place(clusterId, id.group(1), id.group(1), Integer.valueOf(id.group(2)))
                : new Finding.Place(clusterId, row.id(), "", null);
        unreadable.add(Finding.of(FindingCause.UNREADABLE_ROW, place, "cluster " + clusterId + ": " + row.reason()));
    }

    /** Returns a finding for each partition, in any cluster, whose summary is missing or unreadable. */
    public List<Finding> unreadable() {
        return unreadable;
    }

    private KnownTopic put(UUID id, String name, TopicExistence existence) {
        KnownTopic topic = new KnownTopic(name, existence, null, Map.of(), ofOtherClusters.contains(id));
        topics.put(id, topic);
        return topic;
    }

    private void askBrokers(Brokers cluster, Map<Uuid, TopicInfo> listed) {
        if (listed.isEmpty() && !topics.isEmpty()) {
            throw CommandException.kafka(
                    "the brokers list no topics. Either the cluster has none, for example because it has lost its"
                            + " disks (docs/guides/restore.md), or they are hidden from this login. " + Acls.ADVICE,
                    null);
        }
        Map<Uuid, String> names = new HashMap<>();
        topics.forEach((id, topic) -> names.put(KafkaMapping.uuid(id), topic.name()));
        listed.forEach((id, topic) -> names.put(id, topic.name()));
        cluster.topicStatuses(names).forEach((uuid, onBrokers) -> {
            UUID id = KafkaMapping.uuid(uuid);
            String name = Objects.requireNonNull(names.get(uuid));
            switch (onBrokers.presence()) {
                case PRESENT ->
                    topics.put(
                            id,
                            new KnownTopic(
                                    name,
                                    TopicExistence.PRESENT,
                                    listed.get(uuid),
                                    onBrokers.leaders(),
                                    ofOtherClusters.contains(id)));
                case GONE -> put(id, name, TopicExistence.DELETED);
                case HIDDEN -> {
                    put(id, name, TopicExistence.UNCERTAIN);
                    hidden.add(id);
                }
            }
        });
    }

    private boolean isOfDeletedTopic(PartitionKey key) {
        return Objects.requireNonNull(topics.get(key.topicId())).existence() == TopicExistence.DELETED;
    }

    /** Returns the deleted topics that have no live segments, objects or quarantines left. */
    private Set<UUID> findCompletelyDeleted(Set<PartitionKey> inBucket) {
        Set<UUID> ids = partitions.keySet().stream()
                .filter(this::isOfDeletedTopic)
                .map(PartitionKey::topicId)
                .collect(Collectors.toCollection(HashSet::new));
        partitions.values().stream()
                .filter(partition -> partition.liveSegments() > 0)
                .forEach(partition -> ids.remove(partition.key().topicId()));
        inBucket.forEach(key -> ids.remove(key.topicId()));
        quarantineStatus.namedPartitions().forEach(key -> ids.remove(key.topicId()));
        return ids;
    }

    /**
     * Whether nothing is left of a deleted topic except summaries and the rows of deleted segments. We skip such
     * topics, because brokers will not read them again, and there is nothing to repair or to delete.
     */
    public boolean isDeletedCompletely(PartitionKey key) {
        return deletedCompletely.contains(key.topicId());
    }

    /**
     * Marks a deleted topic as recently deleted if a broker has recently changed this partition. Such a change means
     * that the deletion is in progress, or that a clone of the cluster has the topic.
     */
    private void markRecentIfChanged(PartitionKey key, List<SegmentRecord> stored, CheckOptions options, Instant now) {
        ListedPartition summary = Objects.requireNonNull(partitions.get(key));
        List<SegmentRecord> rows = stored.stream()
                .map(row -> summary.isMarked() ? DeletionMark.covered(row, summary.version()) : row)
                .toList();
        TopicExistence existence = TopicExistence.ofDeletedTopic(rows, options, now);
        // The most recently changed partition determines the status of the whole topic.
        if (existence == TopicExistence.RECENTLY_DELETED || isOfDeletedTopic(key)) {
            put(key.topicId(), name(key), existence);
        }
    }

    /**
     * Returns a topic. If only the bucket knows the topic, we ask the brokers for it by the name in its objects,
     * because a query by id cannot distinguish a topic that an ACL hides from a topic of another cluster.
     */
    public KnownTopic topic(UUID id, Supplier<Optional<String>> nameInBucket) {
        if (topics.containsKey(id)) {
            return topics.get(id);
        }
        String name = nameInBucket.get().orElse(null);
        TopicExistence existence = ownsAllTopics ? TopicExistence.ASSUMED : TopicExistence.UNKNOWN;
        if (name == null) {
            // Do not cache this, because another of the topic's partitions may reveal the name.
            return new KnownTopic(TextualId.of(id), existence, null, Map.of(), ofOtherClusters.contains(id));
        }
        if (brokers != null && brokers.topicStatus(KafkaMapping.uuid(id), name).presence() != Presence.GONE) {
            hidden.add(id);
            existence = TopicExistence.UNCERTAIN;
        }
        return put(id, name, existence);
    }

    public Map<UUID, KnownTopic> all() {
        return topics;
    }

    /** Whether a topic is considered to belong to this cluster. */
    public boolean isOurs(UUID id) {
        return topics.containsKey(id) || (ownsAllTopics && !ofOtherClusters.contains(id));
    }

    /** The version that a partition had when it was listed, or 0 if it was not listed. */
    public long version(PartitionKey key) {
        return partitions.containsKey(key) ? partitions.get(key).version() : 0;
    }

    /** The cluster's status, as it was read just before the partitions were listed. */
    public ClusterStatus status() {
        return status;
    }

    /** The quarantines, as they were read just before the partitions were listed. */
    public QuarantineStatus quarantineStatus() {
        return quarantineStatus;
    }

    /** The quarantines that applied to a partition when it was listed. */
    public List<Quarantine> quarantinesOf(PartitionKey key) {
        return quarantineStatus.quarantinesAt(key, version(key));
    }

    /** Whether the brokers say that a partition's topic no longer exists. */
    public boolean isDeleted(PartitionKey key) {
        KnownTopic topic = topics.get(key.topicId());
        return topic != null && topic.existence().isDeleted();
    }

    /**
     * The partitions listed in the catalogue. After {@link CheckOptions#forReadingOnly}, only those of the
     * selected topics.
     */
    public Map<PartitionKey, ListedPartition> listed() {
        return partitions;
    }

    /** The name of a partition's topic, or an empty string if the topic is unknown. */
    public String name(PartitionKey key) {
        KnownTopic topic = topics.get(key.topicId());
        return topic == null ? "" : topic.name();
    }

    public TopicIdPartition partition(PartitionKey key) {
        return new TopicIdPartition(KafkaMapping.uuid(key.topicId()), key.partition(), name(key));
    }

    /** Whether the operator has selected a partition, and the partition does not belong to another cluster. */
    public boolean isSelected(PartitionKey key) {
        boolean foreign = ofOtherClusters.contains(key.topicId()) && !topics.containsKey(key.topicId());
        return !foreign && sources.filter().selects(key, name(key));
    }

    /**
     * Returns the selected partitions. Besides those in the catalogue, this includes partitions that the brokers tier
     * or have quarantined, because the catalogue may have lost them.
     */
    public List<PartitionKey> selected() {
        // Keep the catalogue's order, which is almost sorted already and so makes the later sort cheap.
        Set<PartitionKey> keys = new LinkedHashSet<>(partitions.keySet());
        keys.addAll(tieredWithLeader());
        quarantineStatus.namedPartitions().stream()
                .filter(key -> !quarantinesOf(key).isEmpty())
                .forEach(keys::add);
        return keys.stream().filter(this::isSelected).toList();
    }

    private Set<PartitionKey> tieredWithLeader() {
        Set<PartitionKey> keys = new HashSet<>();
        topics.forEach((id, topic) -> {
            if (topic.info() != null && topic.info().tiered()) {
                for (int number : topic.leaders().keySet()) {
                    keys.add(new PartitionKey(sources.clusterId(), id, number));
                }
            }
        });
        return keys;
    }

    /** The names of the existing topics that have selected partitions. */
    public Set<String> selectedNames() {
        return selected().stream()
                .flatMap(key -> Stream.ofNullable(topics.get(key.topicId())))
                .filter(topic -> topic.existence().exists())
                .map(KnownTopic::name)
                .collect(Collectors.toSet());
    }

    /** The names of the topics that were left out, because an ACL protects their settings. They may be tiered. */
    public Set<String> withoutSettings() {
        return withoutSettings;
    }

    /** Whether an ACL hides a topic from this login. */
    public boolean isHidden(UUID id) {
        return hidden.contains(id);
    }

    /** Asks the brokers whether a topic was deleted since it was listed. The answer is cached. */
    public boolean wasDeletedSince(UUID id) {
        if (!topics.containsKey(id)) {
            return false;
        }
        return deletedSince.computeIfAbsent(id, unused -> {
            String name = Objects.requireNonNull(topics.get(id)).name();
            return Objects.requireNonNull(brokers)
                            .topicStatus(KafkaMapping.uuid(id), name)
                            .presence()
                    == Presence.GONE;
        });
    }

    /**
     * Asks the leaders about the partitions' logs, and returns those that are known. The request goes by topic name, and a name may have
     * been reused, so we ask only about partitions that have a leader under the same topic id.
     */
    public Map<PartitionKey, LeaderLog> logs(Collection<PartitionKey> keys) {
        Map<TopicPartition, PartitionKey> led = new HashMap<>();
        for (PartitionKey key : keys) {
            KnownTopic topic = topics.get(key.topicId());
            if (topic != null && topic.leaders().containsKey(key.partition())) {
                led.put(new TopicPartition(topic.name(), key.partition()), key);
            }
        }
        Map<PartitionKey, LeaderLog> logs = new HashMap<>();
        Leaders leaders = sources.leaders();
        if (leaders != null && !led.isEmpty()) {
            LeaderLog.require(leaders, led.keySet()).forEach((partition, log) -> logs.put(led.get(partition), log));
        }
        return logs;
    }
}

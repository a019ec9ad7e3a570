package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.storage.reader.OffsetRange;
import dev.shelfmark.tool.storage.reader.ReconstructedLog;
import dev.shelfmark.tool.support.cluster.RetentionLimits;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.jspecify.annotations.Nullable;

/** Builds a {@link Plan} from the lost cluster's partitions, its backup and the new nodes. It performs no I/O. */
final class Planner {
    private static final int ASSUMED_REPLICAS = 3;

    /** We assume that a partition number this high comes from a stray object in the bucket rather than from Kafka. */
    private static final int MAX_PARTITIONS = 100_000;

    /** Everything that the backup and the catalogue know about one topic id. */
    private static final class Source {
        final String id;
        final String name;
        final SettingsBackup.@Nullable Topic saved;
        final NavigableMap<Integer, Plan.Log> logs = new TreeMap<>();
        final List<RemoteLogSegmentMetadata> lastSegments = new ArrayList<>();
        final Map<Integer, List<OffsetRange>> gaps = new HashMap<>();

        /** The partitions that start later than in the backup, because Kafka has deleted their first segments since. */
        final Set<Integer> expired = new HashSet<>();

        long lastSeenMs;

        Source(String id, String name, SettingsBackup.@Nullable Topic saved, long lastSeenMs) {
            this.id = id;
            this.name = name;
            this.saved = saved;
            this.lastSeenMs = lastSeenMs;
        }

        boolean isAmong(Set<String> namesOrIds) {
            return namesOrIds.contains(name) || namesOrIds.contains(id);
        }

        List<SettingsBackup.SavedRecord> savedRecords() {
            return saved == null || !lastSegments.isEmpty() ? List.of() : saved.records();
        }

        PartitionLoss lossOf(Plan.Partition partition) {
            SettingsBackup.Log before = savedLog(partition.number());
            // Saved records are restored with new offsets, so comparing offsets would not show what is lost.
            if (saved == null || !savedRecords().isEmpty()) {
                before = SettingsBackup.Log.withoutEnd(partition.log().start());
            } else if (expired.contains(partition.number())) {
                before = new SettingsBackup.Log(partition.log().start(), before.end());
            }
            return new PartitionLoss(partition, before, gaps.getOrDefault(partition.number(), List.of()));
        }

        /** Returns a saved setting, or an empty string. */
        String savedSetting(String key) {
            return saved == null ? "" : saved.config().getOrDefault(key, "");
        }

        SettingsBackup.Log savedLog(int partition) {
            return saved != null && partition < saved.partitions().size()
                    ? saved.partitions().get(partition)
                    : SettingsBackup.Log.UNKNOWN;
        }
    }

    private final SettingsBackup backup;
    private final List<Node> brokers;
    private final BrokerDefaults defaults;
    private final MinInSyncReplicas minInSync;
    private final Map<String, Source> sources = new ConcurrentHashMap<>();
    private final Map<Integer, Integer> replicaCounts = new HashMap<>();
    private final Map<String, SortedSet<String>> notes = new LinkedHashMap<>();
    private int placed;

    Planner(SettingsBackup backup, List<Node> nodes) {
        this.backup = backup;
        this.brokers = nodes.stream().filter(Node::broker).toList();
        this.defaults = new BrokerDefaults(brokers.stream().map(Node::settings).toList());
        this.minInSync = new MinInSyncReplicas(nodes, this::note);
        backup.topics()
                .forEach(topic ->
                        sources.put(topic.id(), new Source(topic.id(), topic.name(), topic, backup.takenAtMs())));
    }

    /** Returns the saved log start offset of a partition, or 0. Thread-safe. */
    long logStart(PartitionKey key) {
        Source source = sources.get(TextualId.of(key.topicId()));
        return source == null ? 0 : source.savedLog(key.partition()).start();
    }

    /**
     * Returns whether a log of a saved topic starts later than the backup says. If the backup has no start for the
     * partition, any start above 0 needs an explanation. Thread-safe.
     */
    boolean startsLaterThanSaved(PartitionKey key, TieredLog log) {
        Source source = sources.get(TextualId.of(key.topicId()));
        return source != null && source.saved != null && log.plan().start() > logStart(key);
    }

    /** Returns a partition's saved retention limits, treating an unknown limit as unlimited. Thread-safe. */
    RetentionLimits savedRetention(PartitionKey key) {
        Source source = sources.get(TextualId.of(key.topicId()));
        Map<String, String> config = source == null || source.saved == null ? Map.of() : source.saved.config();
        return new RetentionLimits(
                limit(config, TopicConfig.RETENTION_MS_CONFIG), limit(config, TopicConfig.RETENTION_BYTES_CONFIG));
    }

    private static long limit(Map<String, String> config, String key) {
        String value = config.get(key);
        return value != null && accepted(key, value) ? Long.parseLong(value.strip()) : -1;
    }

    /**
     * Notes that retention has deleted the records before a partition's log start, so that they do not count as lost.
     */
    void markExpired(PartitionKey key) {
        Source source = Objects.requireNonNull(sources.get(TextualId.of(key.topicId())));
        source.expired.add(key.partition());
    }

    /** Adds a partition that was found in the catalogue. */
    void add(ListedPartition partition, TieredLog log) {
        int number = partition.key().partition();
        Source source = sources.computeIfAbsent(
                TextualId.of(partition.key().topicId()), id -> new Source(id, partition.topicName(), null, 0));
        source.logs.put(number, log.plan());
        source.gaps.put(number, log.lineage().gaps());
        log.lineage().last().ifPresent(last -> {
            TopicIdPartition name = new TopicIdPartition(Uuid.fromString(source.id), number, source.name);
            source.lastSegments.add(KafkaMapping.segment(name, last));
            source.lastSeenMs = Math.max(source.lastSeenMs, last.eventTimestampMs());
        });
    }

    /** Builds the plan. Call this once, after all partitions have been added. */
    Proposal plan(String lostClusterId, TopicChoices choices, Instant now) {
        List<Plan.Topic> topics = new ArrayList<>();
        List<PartitionLoss> losses = new ArrayList<>();
        List<RemoteLogSegmentMetadata> lastSegments = new ArrayList<>();
        for (Source source : choose(choices)) {
            Plan.Topic topic = topic(source, choices);
            topics.add(topic);
            topic.partitions().forEach(partition -> losses.add(source.lossOf(partition)));
            lastSegments.addAll(source.lastSegments);
        }
        minInSync.noteLowerDefault(backup);
        // Producer ids must not be reused, because a broker that remembers an id would acknowledge the new producer's
        // records as duplicates and drop them. No cluster uses 1,000 ids per millisecond, so this value is safe even if
        // the lost cluster was itself restored.
        long firstProducerId = now.toEpochMilli() * 1_000;
        Plan plan = new Plan(
                JsonFile.VERSION,
                lostClusterId,
                Uuid.randomUuid().toString(),
                firstProducerId,
                topics,
                backup.acls(),
                backup.quotas(),
                new GroupPositions(backup, topics, this::note).plan(),
                Map.of(),
                Map.of(),
                Plan.UNKNOWN_PARTITIONS,
                0);
        return new Proposal(plan, losses, notes(), lastSegments);
    }

    private Collection<Source> choose(TopicChoices choices) {
        requireKnown("--exclude", choices.excluded());
        requireKnown("--include", choices.included());
        Map<String, Source> byName = new TreeMap<>();
        List<Source> newestFirst = sources.values().stream()
                .sorted(Comparator.comparingLong(source -> -source.lastSeenMs))
                .toList();
        for (Source source : newestFirst) {
            String both = source.name + " (" + source.id + ")";
            if (source.isAmong(choices.excluded())) {
                note("topics left out by --exclude", both);
            } else if (source.saved == null && source.lastSegments.isEmpty()) {
                note("topics left out, because they have no segments and are not in the backup", both);
            } else if (seemsDeletedBeforeBackup(source) && !source.isAmong(choices.included())) {
                note(
                        "topics left out, because they were deleted before the backup (if they were only hidden from its login,"
                                + " add --include)",
                        both);
            } else if (!Topic.isValid(source.name)
                    || Topic.isInternal(source.name)
                    || source.logs.ceilingKey(MAX_PARTITIONS) != null) {
                throw CommandException.refused("the topic " + both
                        + " has a name or a partition that Kafka does not allow; give a --settings-backup that names it, or add --exclude="
                        + source.id);
            } else if (byName.putIfAbsent(source.name, source) != null) {
                note("topics left out, because a newer topic has the same name", both);
            }
        }
        for (String name : choices.partitionCounts().keySet()) {
            if (!byName.containsKey(name)) {
                throw CommandException.usage("--partitions: the plan has no topic " + name);
            }
        }
        return byName.values();
    }

    private void requireKnown(String option, Set<String> namesOrIds) {
        Set<String> unknown = new TreeSet<>(namesOrIds);
        sources.values().forEach(source -> unknown.removeAll(List.of(source.name, source.id)));
        if (!unknown.isEmpty()) {
            throw CommandException.usage(option + ": the cluster has no topic " + Formats.some(unknown));
        }
    }

    /** A topic whose last upload is older than the backup would be in the backup, unless the topic had been deleted. */
    private boolean seemsDeletedBeforeBackup(Source source) {
        return source.saved == null && !backup.equals(SettingsBackup.NONE) && source.lastSeenMs < backup.takenAtMs();
    }

    private Plan.Topic topic(Source source, TopicChoices choices) {
        SettingsBackup.Topic saved = source.saved;
        Map<String, String> config = saved == null ? new TreeMap<>() : validSettings(saved);
        Set<String> inherited = saved == null ? Set.of() : saved.inherited();
        Map<String, String> retention = Map.of();
        noteContents(source);
        if (!source.lastSegments.isEmpty()) {
            config.put("remote.storage.enable", "true");
            config.put("cleanup.policy", "delete");
            retention = suspendRetention(config);
        }
        for (String key : inherited) {
            if (!retention.containsKey(key) && defaultsOf(key).allGive(key, config.getOrDefault(key, ""))) {
                config.remove(key);
            }
        }
        int replicas = replicationFactor(source);
        List<Plan.Partition> partitions = IntStream.range(0, partitionCount(source, choices))
                .mapToObj(number -> partition(source, number, replicas))
                .toList();
        return new Plan.Topic(source.name, source.id, config, retention, inherited, partitions, source.savedRecords());
    }

    /** Notes a topic that does not simply come back with its tiered records. */
    private void noteContents(Source source) {
        if (!source.lastSegments.isEmpty()) {
            if (source.savedSetting(TopicConfig.CLEANUP_POLICY_CONFIG).contains(TopicConfig.CLEANUP_POLICY_COMPACT)) {
                note(
                        "compacted topics that come back with cleanup.policy=delete and the segments from a time when"
                                + " they were tiered, so their values may be stale, and their saved records are not"
                                + " written (to leave one out, add --exclude)",
                        source.name);
            }
        } else if (!source.savedRecords().isEmpty()) {
            note("topics that are restored from the records in the backup, with new offsets", source.name);
        } else if (Boolean.parseBoolean(source.savedSetting(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG))) {
            note(
                    "tiered topics that will be empty, because no segment was found (if their objects are archived or"
                            + " missing, restore them and run 'shelfmark repair' with the bucket now, because they"
                            + " cannot be added later)",
                    source.name);
        } else {
            note("topics that will be empty, because they are compacted or nothing was tiered", source.name);
        }
    }

    private BrokerDefaults defaultsOf(String key) {
        return key.equals(MinInSyncReplicas.KEY) ? minInSync.defaults() : defaults;
    }

    /**
     * Makes retention unlimited, and returns the previous limits. Otherwise Kafka might delete restored segments at
     * once, because of the new brokers' defaults or because a limit was raised after the backup.
     */
    private static Map<String, String> suspendRetention(Map<String, String> config) {
        Map<String, String> retention = new TreeMap<>();
        for (String key : RetentionChange.KEYS) {
            Optional.ofNullable(config.put(key, RetentionChange.UNLIMITED))
                    .ifPresent(value -> retention.put(key, value));
        }
        return retention;
    }

    private int replicationFactor(Source source) {
        SettingsBackup.Topic saved = source.saved;
        int wanted = saved == null ? ASSUMED_REPLICAS : saved.replicationFactor();
        int replicas = Math.min(wanted, brokers.size());
        if (saved == null) {
            note(
                    "topics that are not in the backup; assuming replication factor " + replicas
                            + ", default settings, unlimited retention, and no partitions after the last tiered one",
                    source.name);
            return replicas;
        }
        if (replicas < wanted) {
            note("topics that get fewer replicas than they had, because there are too few brokers", source.name);
        }
        minInSync.noteLowerValue(saved, replicas);
        return replicas;
    }

    /**
     * Returns how many partitions a topic gets. The operator can raise the count, because a partition without tiered
     * segments leaves no trace, and with too few partitions, producers would send keys to the wrong ones.
     */
    private int partitionCount(Source source, TopicChoices choices) {
        int saved = source.saved == null ? 0 : source.saved.partitions().size();
        int known = Math.max(saved, source.logs.isEmpty() ? 0 : source.logs.lastKey() + 1);
        Integer given = choices.partitionCounts().get(source.name);
        if (given == null) {
            if (source.saved != null && known > saved) {
                note(
                        "topics that have gained partitions since the backup, and may have had more partitions"
                                + " without tiered segments (if so, add --partitions TOPIC=N)",
                        source.name + " (from " + saved + " to at least " + known + ")");
            }
            return known;
        }
        if (given < known || given > MAX_PARTITIONS) {
            throw CommandException.usage("--partitions: " + source.name + " needs at least " + known + " and at most "
                    + MAX_PARTITIONS + " partitions, not " + given);
        }
        return given;
    }

    private Plan.Partition partition(Source source, int number, int replicas) {
        SettingsBackup.Log saved = source.savedLog(number);
        Plan.Log log = source.logs.computeIfAbsent(
                number,
                untiered -> new TieredLog(PartitionSummary.NEW, new ReconstructedLog(List.of(), saved.start())).plan());
        if (log.segments() == 0 && !source.lastSegments.isEmpty()) {
            note("partitions that will be empty, because they have no readable segment", source.name + "-" + number);
        }
        if (source.expired.contains(number)) {
            note("partitions whose first records have expired", source.name + "-" + number);
        }
        return new Plan.Partition(source.name, source.id, number, place(replicas), log, saved.end());
    }

    /**
     * Returns the saved settings that are valid in the new cluster. We have to check them ourselves, because
     * controllers do not validate their bootstrap records, and the backup may come from an older Kafka version.
     */
    private Map<String, String> validSettings(SettingsBackup.Topic topic) {
        Map<String, String> valid = new TreeMap<>();
        topic.config().forEach((key, value) -> {
            // Replication throttles refer to the ids of the old brokers.
            if (accepted(key, value) && !key.endsWith(".throttled.replicas")) {
                valid.put(key, value);
            } else {
                note("topics that lose " + key + "=" + value + ", which does not fit the new cluster", topic.name());
            }
        });
        return valid;
    }

    private static boolean accepted(String key, String value) {
        ConfigDef.ConfigKey definition = LogConfig.configKeys().get(key);
        return definition != null
                && new ConfigDef()
                        .define(definition).validate(Map.of(key, value)).stream()
                                .allMatch(checked -> checked.errorMessages().isEmpty());
    }

    /**
     * Assigns a partition's replicas. Leaders go round robin. Each further replica goes to the rack with the fewest
     * replicas of this partition, and within that rack to the broker with the fewest replicas.
     */
    private List<Integer> place(int replicas) {
        List<Node> free = new ArrayList<>(brokers);
        Collections.rotate(free, -placed++);
        List<Integer> chosen = new ArrayList<>();
        List<String> racks = new ArrayList<>();
        Comparator<Node> best = Comparator.<Node>comparingInt(
                        node -> Collections.frequency(racks, node.get("broker.rack")))
                .thenComparingInt(node -> replicaCounts.getOrDefault(node.id(), 0));
        while (chosen.size() < replicas) {
            Node next = chosen.isEmpty() ? free.get(0) : Collections.min(free, best);
            free.remove(next);
            chosen.add(next.id());
            racks.add(next.get("broker.rack"));
            replicaCounts.merge(next.id(), 1, Integer::sum);
        }
        return chosen;
    }

    private void note(String what, String name) {
        notes.computeIfAbsent(what, key -> new TreeSet<>()).add(name);
    }

    /** Returns what the plan assumes or leaves out, one line for each cause. */
    private List<String> notes() {
        return notes.entrySet().stream()
                .map(note -> note.getKey() + ": " + Formats.some(note.getValue()))
                .toList();
    }
}

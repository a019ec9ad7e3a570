package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Maps;
import com.google.common.collect.SetMultimap;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MetadataTopic.Offsets;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.io.Writer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.server.log.remote.metadata.storage.RemoteLogMetadataTopicPartitioner;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.jspecify.annotations.Nullable;

/** A cluster whose metadata topic stands in memory, written with Kafka's own serde. */
public final class MemoryBrokers implements Brokers {

    public static final int LED_PARTITIONS = 16;

    private final String clusterId;
    private final Uuid topicId = Uuid.randomUuid();
    private final RemoteLogMetadataTopicPartitioner partitioner;
    private final RemoteLogMetadataSerde serde = new RemoteLogMetadataSerde();
    private final List<List<MetadataRecord>> partitions = new ArrayList<>();
    private final Map<Integer, Long> starts = new HashMap<>();
    public final Map<Uuid, TopicInfo> topics = new HashMap<>();
    public Optional<MetadataTopic> described = Optional.empty();
    public Map<Integer, Boolean> registered = new TreeMap<>(Map.of(1, true));
    public final Map<TopicIdPartition, Long> localStarts = new HashMap<>();
    public final Map<TopicPartition, Long> latestTiered = new HashMap<>();
    public final Map<TopicPartition, LogRange> logRanges = new HashMap<>();
    /** The leader epoch with which a log begins, unless {@link #logRanges} names another. */
    public int firstEpoch;
    /** For partitions of topics: the first offset that is as new as each time; the last entry is the end. */
    public final Map<TopicPartition, NavigableMap<Long, Long>> offsets = new HashMap<>();

    public final Map<TopicIdPartition, PartitionLog> logs = new HashMap<>();
    /** The timestamps of each partition's records. */
    public final Map<TopicPartition, NavigableSet<Long>> timestamps = new HashMap<>();
    /** Names of topics that this login may not see. */
    public final Set<String> hidden = new HashSet<>();
    /** Names of topics that are left out of the list of all topics. */
    public final Set<String> unlisted = new HashSet<>();
    /** Names of topics whose partitions have no leader. */
    public final Set<String> leaderless = new HashSet<>();

    /** The leader of every partition, or null for none. */
    public @Nullable Integer leader = 1;
    /** Done whenever somebody has asked for topics, before he has the answer. */
    public Runnable onTopicStatuses = () -> {};

    public boolean away;
    /** Done whenever somebody asks which brokers there are. */
    public Runnable onRegistered = () -> {};

    /** Runs before each answer about where logs begin and end. */
    public Runnable onLogRanges = () -> {};

    /** Runs before the search for partitions without a leader. */
    public Runnable onLeaderLookup = () -> {};

    public Runnable onLogs = () -> {};

    public Runnable onEpochEnds = () -> {};

    /** Runs whenever the leaders are asked which offsets are tiered. */
    public Runnable onTieredOffsets = () -> {};
    /** Done whenever somebody has asked for the topic, before he has the answer. */
    public Runnable onDescribed = () -> {};
    /** Done whenever somebody reads. */
    public Runnable onPoll = () -> {};

    /** Done before each record that a writer sends, and before each partition from which it deletes. */
    public Runnable onChange = () -> {};

    /** Whether the client's settings keep a producer from being created. */
    public boolean rejectsProducer;
    /** How many records readers were given. */
    public final AtomicLong polled = new AtomicLong();

    Duration stall = Duration.ofMinutes(1);
    int recordsPerPoll = 7;
    private boolean created;

    /** What this login may not do with the metadata topic. */
    public final EnumSet<AclOperation> denied = EnumSet.noneOf(AclOperation.class);
    /** The replicas of every partition. */
    public List<Integer> replicas = List.of(1);
    /** The replicas of the metadata topic, if they differ. */
    public @Nullable List<Integer> metadataReplicas;
    /** The leader of the metadata topic's partitions, or null for none. */
    public @Nullable Integer metadataLeader = 1;

    /** The settings with which brokers run, as far as this login may read them. */
    public final Map<Integer, Map<String, String>> settings = new ConcurrentHashMap<>();

    public final Set<Integer> outOfSync = ConcurrentHashMap.newKeySet();

    public final Map<TopicPartition, Map<Integer, Long>> replicaSizes = new HashMap<>();

    /** What a leader answers to a fetch of an offset. Commands ask only for offsets that seem to be lost. */
    public LongFunction<FetchProbe.Result> fetchResults = offset -> FetchProbe.Result.OUT_OF_RANGE;

    /** Replaces {@link #fetchResults} if the answer depends on the partition. */
    public BiFunction<TopicPartition, Long, FetchProbe.Result> fetches =
            (partition, offset) -> fetchResults.apply(offset);

    /** Where the records begin that a leader returns if it passes a gap. */
    public long passesTo = Long.MAX_VALUE;

    public final MemoryGroups groups = new MemoryGroups();

    public int minInSync = 1;
    public boolean uncleanElection;
    public long retentionMs = -1;
    public int maxMessageBytes = 1_048_588;
    public String cleanupPolicy = "delete";

    public MemoryBrokers(String clusterId, int metadataPartitions) {
        this.clusterId = clusterId;
        this.partitioner = new RemoteLogMetadataTopicPartitioner(metadataPartitions);
        for (int i = 0; i < metadataPartitions; i++) {
            partitions.add(new ArrayList<>());
        }
    }

    /** A tiered topic with unlimited retention and Kafka's other defaults, unless a "key=value" says otherwise. */
    public static TopicInfo tiered(String name, String... settings) {
        Map<String, String> all = new HashMap<>(Map.of(
                "remote.storage.enable",
                "true",
                "segment.ms",
                "604800000",
                "segment.bytes",
                "1073741824",
                "local.retention.ms",
                "-2",
                "local.retention.bytes",
                "-2",
                "cleanup.policy",
                "delete"));
        Stream.of(settings).map(setting -> setting.split("=", 2)).forEach(pair -> all.put(pair[0], pair[1]));
        return new TopicInfo(
                name,
                new Config(all.entrySet().stream()
                        .map(setting -> new ConfigEntry(setting.getKey(), setting.getValue()))
                        .toList()));
    }

    /** Appends as Kafka's producer does. */
    public void write(RemoteLogMetadata metadata) {
        TopicIdPartition partition = metadata.topicIdPartition();
        topics.putIfAbsent(partition.topicId(), tiered(partition.topic()));
        write(partitioner.metadataPartition(partition), serde.serialize(metadata));
    }

    /** Reports that a segment has reached these states, one after the other. */
    public void report(TopicIdPartition partition, SegmentRecord segment, SegmentState... states) {
        for (SegmentState state : states) {
            RemoteLogSegmentMetadata now = KafkaMapping.segment(
                    partition, segment.toBuilder().state(state).build());
            write(
                    state == SegmentState.COPY_SEGMENT_STARTED
                            ? now
                            : new RemoteLogSegmentMetadataUpdate(
                                    now.remoteLogSegmentId(),
                                    now.eventTimestampMs(),
                                    now.customMetadata(),
                                    now.state(),
                                    now.brokerId()));
        }
    }

    /** Appends these bytes to a metadata partition. */
    public synchronized void write(int partition, byte @Nullable [] value) {
        List<MetadataRecord> log = partitions.get(partition);
        log.add(new MetadataRecord(partition, log.size(), 1_000L * log.size(), value));
    }

    /** Deletes the metadata topic. */
    public synchronized void deleteMetadataTopic() {
        partitions.forEach(List::clear);
        starts.clear();
        created = false;
    }

    /** Removes records from the summary, as retention does. */
    public void truncate(int partition, long start) {
        starts.put(partition, start);
    }

    /** The topic without its last records: as it was when only so many were there in all. */
    public synchronized MetadataTopic upTo(long records) {
        long left = records;
        List<Offsets> offsets = new ArrayList<>();
        for (int i = 0; i < partitions.size(); i++) {
            long end = Math.min(left, partitions.get(i).size());
            offsets.add(new Offsets(i, starts.getOrDefault(i, 0L), end));
            left -= end;
        }
        return new MetadataTopic(
                topicId,
                offsets,
                tiered(
                        MetadataTopic.NAME,
                        "remote.storage.enable=false",
                        "retention.ms=" + retentionMs,
                        "max.message.bytes=" + maxMessageBytes,
                        "min.insync.replicas=" + minInSync,
                        "unclean.leader.election.enable=" + uncleanElection,
                        "cleanup.policy=" + cleanupPolicy));
    }

    /** How many records there are. */
    public synchronized long size() {
        return partitions.stream().mapToLong(List::size).sum();
    }

    /** Every record that is not deleted, metadata partition after metadata partition. */
    public synchronized List<MetadataRecord> records() {
        return partitions.stream()
                .flatMap(List::stream)
                .filter(record -> record.offset() >= starts.getOrDefault(record.partition(), 0L))
                .toList();
    }

    @Override
    public void endBy(@Nullable Deadline deadline) {}

    @Override
    public String clusterId() {
        if (away) {
            throw CommandException.kafka("no answer from the brokers at nowhere:1", null);
        }
        return clusterId;
    }

    /** Gives a partition a log, and makes the other answers about the partition and its topic agree with it. */
    public void putLog(TopicIdPartition partition, PartitionLog log) {
        logs.put(partition, log);
        topics.put(partition.topicId(), log.topic());
        if (log.topic().tiered()) {
            localStarts.put(partition, log.localStart());
        }
    }

    @Override
    public Map<Uuid, TopicInfo> topics() {
        Map<Uuid, TopicInfo> seen = new HashMap<>(topics);
        seen.values().removeIf(topic -> hidden.contains(topic.name()) || unlisted.contains(topic.name()));
        return seen;
    }

    @Override
    public Map<Uuid, TopicInfo> topics(Consumer<String> denied) {
        return topics();
    }

    @Override
    public Map<Uuid, TopicStatus> topicStatuses(Map<Uuid, String> names) {
        Map<Uuid, TopicStatus> statuses = new HashMap<>();
        onTopicStatuses.run();
        names.forEach((id, name) -> {
            if (hidden.contains(name)) {
                statuses.put(id, TopicStatus.of(TopicStatus.Presence.HIDDEN));
            } else if (!topics.containsKey(id)) {
                statuses.put(id, TopicStatus.of(TopicStatus.Presence.GONE));
            } else {
                Map<Integer, Integer> leaders = new HashMap<>();
                Integer leads = leaderless.contains(name) ? null : leader;
                logs.keySet().stream()
                        .filter(partition ->
                                leads != null && partition.topicId().equals(id))
                        .forEach(partition -> leaders.put(partition.partition(), leads));
                for (int i = 0; leads != null && i < LED_PARTITIONS; i++) {
                    leaders.put(i, leads);
                }
                statuses.put(id, new TopicStatus(TopicStatus.Presence.PRESENT, leaders));
            }
        });
        return statuses;
    }

    @Override
    public Set<TopicIdPartition> tieredPartitions() {
        onTieredOffsets.run();
        return Set.copyOf(localStarts.keySet());
    }

    @Override
    public Set<TopicIdPartition> leaderlessTieredPartitions() {
        onLeaderLookup.run();
        return localStarts.keySet().stream()
                .filter(partition -> leader == null || leaderless.contains(partition.topic()))
                .collect(Collectors.toSet());
    }

    public Set<Integer> before39 = Set.of();

    @Override
    public Map<TopicIdPartition, Answer<PartitionLog>> logs(Collection<String> names, Set<TopicPartition> skipped) {
        onLogs.run();
        Map<TopicIdPartition, PartitionLog> asked = new HashMap<>(logs);
        asked.keySet().removeIf(partition -> !names.contains(partition.topic()));
        timesOut(
                asked.values().stream()
                        .map(PartitionLog::partition)
                        .filter(partition -> !skipped.contains(partition))
                        .toList(),
                OffsetKind.START,
                OffsetKind.LOCAL_START,
                OffsetKind.END);
        return Map.copyOf(Maps.transformValues(asked, log -> answerWith(log, skipped.contains(log.partition()))));
    }

    /** A test gives a log the leader -1 to say that it has none. */
    private Answer<PartitionLog> answerWith(PartitionLog log, boolean isSkipped) {
        if (log.leader() < 0) {
            return Unknown.LEADERLESS.answer();
        }
        return Stream.of(OffsetKind.START, OffsetKind.LOCAL_START, OffsetKind.END)
                .filter(kind -> isSkipped || unanswered.containsEntry(log.partition(), kind))
                .findFirst()
                .map(kind -> kind.silenceOf(log.leader()).<PartitionLog>answer())
                .orElse(Answer.of(log));
    }

    /** How leaders answer a probe of a partition that has records only in the remote storage. */
    public volatile Function<TopicPartition, ReadProbe.Result> probeResults = partition -> ReadProbe.Result.READ;

    /** The offsets at which probes fail. A record's offset is its place among the {@link #timestamps}. */
    public LongPredicate lostOffsets = offset -> false;

    /** Probes skip the offsets before this one, as a leader does if it knows no segment for them. */
    public long firstOffsetInASegment;

    /** The probes that have reached the remote storage. */
    public final List<ReadProbe> probes = new CopyOnWriteArrayList<>();

    /** The offsets for which a partition's leader lets a request time out. */
    public final SetMultimap<TopicPartition, OffsetKind> unanswered = HashMultimap.create();

    /** How many requests have timed out for that reason. */
    public int timeouts;

    /** Lets a partition's leader answer nothing at all. */
    public void hang(TopicPartition partition) {
        unanswered.putAll(partition, EnumSet.allOf(OffsetKind.class));
    }

    private boolean timesOut(Collection<TopicPartition> asked, OffsetKind... kinds) {
        boolean timesOut =
                asked.stream().anyMatch(partition -> !Collections.disjoint(unanswered.get(partition), List.of(kinds)));
        timeouts += timesOut ? 1 : 0;
        return timesOut;
    }

    @Override
    public Map<TopicPartition, Answer<ListOffsetsResultInfo>> offsets(Set<TopicPartition> partitions, OffsetKind kind) {
        var answers = askLeaders(partitions, kind);
        Answer.required("list the offsets of", answers);
        return answers;
    }

    @Override
    public Map<TopicPartition, Answer<ListOffsetsResultInfo>> askLeaders(
            Set<TopicPartition> partitions, OffsetKind kind) {
        if (kind == OffsetKind.START && !partitions.isEmpty()) {
            onLogRanges.run();
        }
        timesOut(partitions, kind);
        return Maps.toMap(partitions, partition -> answer(partition, kind));
    }

    /** @param epoch -1 for none */
    static Answer<ListOffsetsResultInfo> offset(long offset, int epoch) {
        return Answer.of(
                new ListOffsetsResultInfo(offset, -1, Optional.of(epoch).filter(known -> known >= 0)));
    }

    private Answer<ListOffsetsResultInfo> answer(TopicPartition partition, OffsetKind kind) {
        if (leader == null || leaderless.contains(partition.topic())) {
            return Unknown.LEADERLESS.answer();
        }
        int leads = logOf(partition).map(PartitionLog::leader).orElse(leader);
        LogRange range = rangeOf(partition);
        long offset = switch (kind) {
            case START -> range.start();
            case END -> range.end();
            case LOCAL_START ->
                localStarts.entrySet().stream()
                        .filter(start -> start.getKey().topicPartition().equals(partition))
                        .mapToLong(Map.Entry::getValue)
                        .findAny()
                        .orElse(0);
            case LATEST_TIERED -> latestTiered.getOrDefault(partition, -1L);
        };
        if (kind == OffsetKind.LATEST_TIERED && before39.contains(leads)) {
            return new Unknown(Cause.TOO_OLD, "broker " + leads + " is too old").answer();
        }
        return unanswered.containsEntry(partition, kind)
                ? kind.silenceOf(leads).answer()
                : offset(offset, range.leaderEpoch());
    }

    private LogRange rangeOf(TopicPartition partition) {
        return logRanges.getOrDefault(partition, new LogRange(0, firstEpoch, Long.MAX_VALUE));
    }

    private Optional<PartitionLog> logOf(TopicPartition partition) {
        return logs.values().stream()
                .filter(each -> each.partition().equals(partition))
                .findAny();
    }

    public boolean kafka4 = true;

    @Override
    public boolean runKafka4() {
        return kafka4;
    }

    @Override
    public Map<TopicPartition, Map<Integer, Long>> replicaSizes(String topic) {
        return replicaSizes;
    }

    /** The offset after the last record of each leader epoch that has ended, in all partitions. The next epoch ends with the log. */
    public final Map<Integer, Long> epochEnds = new HashMap<>();

    /** How often the leaders were asked for their epochs. */
    public int epochRequests;

    @Override
    public Map<TopicPartition, Answer<NavigableMap<Integer, Long>>> epochEnds(
            Map<TopicPartition, Integer> firstEpochs) {
        if (firstEpochs.isEmpty()) {
            return Map.of();
        }
        epochRequests++;
        onEpochEnds.run();
        timesOut(firstEpochs.keySet(), OffsetKind.START);
        return Maps.toMap(firstEpochs.keySet(), partition -> {
            if (!exists(partition)) {
                return Unknown.DELETED.answer();
            }
            NavigableMap<Integer, Long> ends = new TreeMap<>(epochEnds);
            ends.put(
                    Math.max(rangeOf(partition).leaderEpoch(), ends.isEmpty() ? 0 : ends.lastKey() + 1),
                    rangeOf(partition).end());
            // A leader forgets the epochs before that of its log's start.
            ends.headMap(Math.min(ends.lastKey(), rangeOf(partition).leaderEpoch()))
                    .clear();
            return answer(partition, OffsetKind.START).map(start -> ends);
        });
    }

    private boolean exists(TopicPartition partition) {
        return topics.values().stream().anyMatch(topic -> topic.name().equals(partition.topic()))
                || localStarts.keySet().stream()
                        .anyMatch(id -> id.topicPartition().equals(partition));
    }

    /** The offset of the first record with each timestamp. */
    public final NavigableMap<Long, Long> offsetsByTimestamp = new TreeMap<>();

    /** How often {@link #firstRecordSince} was called. */
    public int offsetLookups;

    @Override
    public Answer<ListOffsetsResultInfo> firstRecordSince(TopicPartition partition, long timestampMs) {
        offsetLookups++;
        Map.Entry<Long, Long> first = offsetsByTimestamp.ceilingEntry(timestampMs);
        Long dated = timestamps.getOrDefault(partition, new TreeSet<>()).ceiling(timestampMs);
        return answer(partition, OffsetKind.END)
                .map(answers -> new ListOffsetsResultInfo(
                        first == null ? -1 : first.getValue(), dated == null ? -1 : dated, Optional.empty()));
    }

    /** The records on the leaders' disks, as far as a test cares about their timestamps. */
    public final ListMultimap<TopicPartition, DatedOffset> localRecords = ArrayListMultimap.create();

    @Override
    public Map<Integer, Boolean> registeredBrokers() {
        onRegistered.run();
        return registered;
    }

    @Override
    public Map<Integer, Config> brokerSettings(Set<Integer> brokers) {
        Map<Integer, Config> asked = new HashMap<>();
        settings.forEach((id, values) -> asked.put(
                id,
                new Config(values.entrySet().stream()
                        .map(setting -> new ConfigEntry(setting.getKey(), setting.getValue()))
                        .toList())));
        asked.keySet().retainAll(brokers);
        return asked;
    }

    private final MemoryReplicas replicaLogs = new MemoryReplicas(this);

    @Override
    public MemoryReplicas replicas() {
        return replicaLogs;
    }

    @Override
    public ClusterLayout layout() {
        List<ClusterLayout.Topic> all = new ArrayList<>();
        topics().forEach((id, topic) -> all.add(new ClusterLayout.Topic(
                topic.name(),
                id,
                false,
                layoutOf(id, topic.name(), LED_PARTITIONS, leader, replicas),
                EnumSet.allOf(AclOperation.class),
                topic)));
        if (metadataTopic().exists()) {
            Set<AclOperation> allowed = EnumSet.complementOf(denied);
            TopicInfo settings = allowed.contains(AclOperation.DESCRIBE_CONFIGS) ? upTo(0).settings() : null;
            all.add(new ClusterLayout.Topic(
                    MetadataTopic.NAME,
                    topicId,
                    false,
                    layoutOf(
                            topicId,
                            MetadataTopic.NAME,
                            partitions.size(),
                            metadataLeader,
                            metadataReplicas == null ? replicas : metadataReplicas),
                    allowed,
                    settings));
        }
        TopicStatus.Presence absence =
                denied.contains(AclOperation.DESCRIBE) ? TopicStatus.Presence.HIDDEN : TopicStatus.Presence.GONE;
        TopicStatus.Presence presence = metadataTopic().exists() ? TopicStatus.Presence.PRESENT : absence;
        return new ClusterLayout(Map.copyOf(registered), all, presence, hidden.isEmpty());
    }

    private Map<TopicPartition, Assignment> layoutOf(
            Uuid id, String topic, int count, @Nullable Integer ledBy, List<Integer> holders) {
        Set<Integer> inSync = holders.stream()
                .filter(broker -> registered.getOrDefault(broker, false) && !outOfSync.contains(broker))
                .collect(Collectors.toSet());
        return Maps.toMap(
                IntStream.range(0, count)
                        .mapToObj(number -> new TopicPartition(topic, number))
                        .toList(),
                partition -> new Assignment(id, ledBy == null ? -1 : ledBy, holders, inSync, Set.of()));
    }

    @Override
    public MetadataTopicClient metadataTopic() {
        return new Topic();
    }

    @Override
    public RecordReads reads() {
        return new Reads();
    }

    @Override
    public Groups groups() {
        return groups;
    }

    @Override
    public void close() {}

    private final class Topic implements MetadataTopicClient {
        @Override
        public Optional<MetadataTopic> describe() {
            if (exists() && metadataLeader == null) {
                throw CommandException.kafka("the brokers did not list the offsets of " + MetadataTopic.NAME, null);
            }
            Optional<MetadataTopic> topic =
                    described.isPresent() || (size() == 0 && !created) ? described : Optional.of(upTo(Long.MAX_VALUE));
            onDescribed.run();
            return topic;
        }

        @Override
        public boolean exists() {
            return described.isPresent() || size() > 0 || created;
        }

        @Override
        public MetadataReader reader() {
            return new MetadataReader(new KafkaConnection("memory:1", new Properties()), new Reader(), stall);
        }

        @Override
        public void write(Consumer<Writer> writing) {
            if (rejectsProducer) {
                throw CommandException.usage("the producer's settings are wrong");
            }
            writing.accept((partition, value) -> {
                onChange.run();
                MemoryBrokers.this.write(partition, value);
            });
        }

        @Override
        public void deleteBefore(Map<Integer, Long> offsets) {
            offsets.forEach((partition, offset) -> {
                onChange.run();
                starts.merge(partition, offset, Math::max);
            });
        }

        @Override
        public void create(int count, short replicationFactor) {
            if (count != partitions.size()) {
                throw new IllegalArgumentException("this cluster was made for " + partitions.size() + " partitions");
            }
            if (!mayCreate()) {
                throw CommandException.refused("the brokers do not let this login create the topic");
            }
            created = true;
        }

        @Override
        public boolean mayCreate() {
            return !denied.contains(AclOperation.CREATE);
        }
    }

    private final class Reads implements RecordReads {
        @Override
        public ReadProbe probe(TopicPartition partition, long sinceMs, Set<Integer> spared) {
            PartitionLog log = logOf(partition).orElse(null);
            if (timesOut(Set.of(partition), OffsetKind.LOCAL_START)) {
                return ReadProbe.of(partition, sinceMs, -1, ReadProbe.Result.NOTHING_TO_READ);
            }
            if (log == null || !log.hasRemoteOnlyRecords() || spared.contains(log.leader())) {
                return ReadProbe.of(
                        partition, sinceMs, log == null ? -1 : log.leader(), ReadProbe.Result.NOTHING_TO_READ);
            }
            NavigableSet<Long> dates = timestamps.getOrDefault(partition, new TreeSet<>());
            long offset = Math.max(
                    Math.max(log.start(), firstOffsetInASegment),
                    dates.headSet(sinceMs).size());
            if (offset >= log.localStart()) {
                return ReadProbe.of(partition, sinceMs, log.leader(), ReadProbe.Result.NOT_FOUND);
            }
            ReadProbe.Result result =
                    lostOffsets.test(offset) ? ReadProbe.Result.FAILED : probeResults.apply(partition);
            long timestampMs = dates.stream().skip(offset).findFirst().orElse(-1L);
            ReadProbe probe = result == ReadProbe.Result.READ
                    ? new ReadProbe(partition, sinceMs, log.leader(), result, offset, timestampMs)
                    : ReadProbe.of(partition, sinceMs, log.leader(), result);
            probes.add(probe);
            return probe;
        }

        @Override
        public void scanUntil(PartitionLog log, Predicate<DatedOffset> isFound, Runnable step) {
            if (denied.contains(AclOperation.READ)) {
                throw CommandException.kafka("this login may not read " + log.partition(), null);
            }
            for (DatedOffset record : localRecords.get(log.partition())) {
                if (isFound.test(record)) {
                    return;
                }
            }
        }

        @Override
        public FetchProbe fetch(TopicIdPartition partition, long offset) {
            FetchProbe.Result result = fetches.apply(partition.topicPartition(), offset);
            long first = switch (result) {
                case SERVED -> offset;
                case PASSED -> passesTo;
                default -> Long.MAX_VALUE;
            };
            return new FetchProbe(result, first, "the test says so");
        }
    }

    private final class Reader extends MockConsumer<byte[], byte[]> {
        Reader() {
            super("none");
        }

        @Override
        public synchronized Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> asked) {
            Map<Integer, Long> ends = metadataTopic().describe().orElseThrow().ends();
            return asked.stream()
                    .collect(Collectors.toMap(
                            partition -> partition,
                            partition -> Objects.requireNonNull(ends.get(partition.partition()))));
        }

        @Override
        public synchronized ConsumerRecords<byte[], byte[]> poll(Duration wait) {
            onPoll.run();
            TopicPartition assigned = assignment().iterator().next();
            synchronized (MemoryBrokers.this) {
                List<MetadataRecord> log = partitions.get(assigned.partition());
                int from = Math.toIntExact(position(assigned));
                if (from < starts.getOrDefault(assigned.partition(), 0L)) {
                    throw new OffsetOutOfRangeException(Map.of(assigned, (long) from));
                }
                for (int i = from; i < Math.min(log.size(), from + recordsPerPoll); i++) {
                    addRecord(new ConsumerRecord<>(
                            assigned.topic(),
                            assigned.partition(),
                            i,
                            null,
                            log.get(i).value()));
                    polled.incrementAndGet();
                }
            }
            return super.poll(wait);
        }
    }
}

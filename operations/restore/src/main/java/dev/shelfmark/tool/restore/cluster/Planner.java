package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.cli.CommandKeys;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.log.EarlierLog;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/** Builds a {@link Plan} from the lost cluster's topics and the new nodes. It performs no I/O. */
final class Planner {
    private static final int ASSUMED_REPLICAS = 3;

    private final LostTopics lost;
    private final SettingsBackup backup;
    private final List<Node> brokers;
    private final Choices choices;
    private final Remarks remarks = new Remarks();
    private final PlannedSettings settings;
    private final ReplicaPlacement placement;

    private final List<Proposal.Row> rows = new ArrayList<>();
    private final List<RemoteLogSegmentMetadata> lastSegments = new ArrayList<>();
    private final List<String> withFewerReplicas = new ArrayList<>();
    private final List<String> guessedPartitions = new ArrayList<>();
    private final Set<String> withoutSavedStart = new TreeSet<>();

    private Planner(LostTopics lost, List<Node> nodes, Choices choices) {
        this.lost = lost;
        this.backup = lost.backup();
        this.brokers = nodes.stream().filter(Node::broker).toList();
        this.choices = choices;
        this.settings = new PlannedSettings(backup, nodes, remarks);
        this.placement = new ReplicaPlacement(brokers);
    }

    static Proposal propose(String lostClusterId, LostTopics lost, List<Node> nodes, Choices choices, Instant now) {
        return new Planner(lost, nodes, choices).propose(lostClusterId, now);
    }

    private Proposal propose(String lostClusterId, Instant now) {
        List<Plan.Topic> topics = new TopicSelection(lost, choices, remarks)
                .choose().stream().map(this::topic).toList();
        for (String name : choices.partitionCounts.keySet()) {
            if (lost.all().stream().noneMatch(topic -> topic.name.equals(name))) {
                throw CommandException.usage("--partitions: the cluster has no topic " + name);
            }
        }
        // Producer ids must not be reused, because a broker that remembers an id would acknowledge the new producer's
        // records as duplicates and drop them. No cluster uses 1,000 ids per millisecond, so this value is safe even if
        // the lost cluster was itself restored.
        long firstProducerId = now.toEpochMilli() * 1_000;
        GroupPositions positions = new GroupPositions(backup, topics, rows, remarks);
        Plan plan = new Plan(
                JsonFile.VERSION,
                lostClusterId,
                Uuid.randomUuid().toString(),
                firstProducerId,
                topics,
                backup.acls(),
                backup.quotas(),
                positions.plan(backup.groups()),
                positions.plan(backup.shareGroups()),
                shareGroupSettings(),
                Node.metadataTopicPartitions(brokers),
                settings.minInSyncToSet());
        stopAtIncompleteBackup();
        stopAtGuesses();
        AbsentSegments.remark(rows, choices, remarks);
        return new Proposal(plan, rows, remarks.notes(), remarks.decisions(), lastSegments);
    }

    private Plan.Topic topic(LostTopic topic) {
        boolean isCompacted = topic.isCompacted() && !topic.isAmong(choices.included);
        boolean hasSegments = topic.hasSegments() && !isCompacted;
        if (topic.hasSegments() && isCompacted) {
            remarks.note(
                    "compacted topics whose segments are left out, because they date from an earlier cleanup.policy",
                    topic.name);
        }
        List<SettingsBackup.SavedRecord> records =
                topic.saved == null || hasSegments ? List.of() : topic.saved.records();
        if (!records.isEmpty()) {
            remarks.note("topics that are restored from the records in the backup, with new offsets", topic.name);
        } else if (!hasSegments) {
            remarks.note("topics that will be empty, because they have neither segments nor saved records", topic.name);
        }
        int replicas = replicationFactor(topic);
        int count = partitionCount(topic);
        List<Plan.Partition> partitions = new ArrayList<>();
        for (int number = 0; number < count; number++) {
            LostPartition found = topic.partition(number);
            LostPartition source = isCompacted ? found.withoutSegments() : found;
            Plan.Partition partition = new Plan.Partition(
                    topic.name,
                    topic.id,
                    number,
                    placement.next(replicas),
                    source.log(),
                    source.saved().end());
            partitions.add(partition);
            rows.add(new Proposal.Row(partition, source, !records.isEmpty()));
            addSegments(topic, partition, source);
        }
        return settings.applyTo(topic, hasSegments, partitions, records);
    }

    private void addSegments(LostTopic topic, Plan.Partition partition, LostPartition source) {
        if (topic.saved != null && source.missingFrom() > source.saved().start()) {
            remarks.note(
                    "partitions whose first records have expired",
                    partition.name().toString());
        }
        if (!source.candidates().isEmpty()) {
            remarks.note(
                    "partitions that started again, and whose other logs are left out (" + EarlierLog.GUIDE + ")",
                    partition.name().toString());
        }
        SegmentRecord last = source.lastSegment();
        if (last == null) {
            return;
        }
        lastSegments.add(KafkaMapping.segment(new TopicIdPartition(Uuid.fromString(topic.id), partition.name()), last));
        if (partition.number() < topic.savedPartitions()
                && source.saved().equals(SettingsBackup.Log.UNKNOWN)
                && !topic.isAmong(choices.included)) {
            withoutSavedStart.add(topic.name);
        }
    }

    private int replicationFactor(LostTopic topic) {
        int wanted = topic.saved == null ? ASSUMED_REPLICAS : topic.saved.replicationFactor();
        int replicas = Math.min(wanted, brokers.size());
        if (topic.saved == null) {
            remarks.note(
                    "topics that are not in the backup; assuming replication factor " + replicas
                            + ", default settings and unlimited retention",
                    topic.name);
        } else if (replicas < wanted) {
            withFewerReplicas.add(topic.name + " (" + wanted + ")");
        }
        return replicas;
    }

    private int partitionCount(LostTopic topic) {
        int known = Math.toIntExact(topic.knownPartitions());
        Integer given = choices.partitionCounts.get(topic.name);
        if (given == null) {
            if (known > topic.savedPartitions()) {
                guessedPartitions.add(topic.name + "=" + known);
            }
            return known;
        }
        if (given < known || given > TopicSelection.MAX_PARTITIONS) {
            throw CommandException.usage("--partitions: " + topic.name + " needs at least " + known + " and at most "
                    + TopicSelection.MAX_PARTITIONS + " partitions, not " + given);
        }
        return given;
    }

    /** A share group without an offset starts at the log's end by default, so a named one gets every record instead. */
    private Map<String, Map<String, String>> shareGroupSettings() {
        Set<String> named = choices.shareGroups;
        if (named == null && backup.version() < JsonFile.VERSION) {
            // No line to paste, because only the operator knows the names, and "none" would lose their records.
            remarks.stop("The backup's format has no share groups, so they would skip the restored records. Find out"
                    + " whether any application used one. The value none is right only if none did. Otherwise,"
                    + " name the groups in --share-groups, so that they receive all records again.");
        }
        Map<String, Map<String, String>> all = new TreeMap<>(backup.shareGroupSettings());
        for (String group : named == null || named.equals(Set.of(CommandKeys.NONE)) ? Set.<String>of() : named) {
            Map<String, String> own = new TreeMap<>(all.getOrDefault(group, Map.of()));
            own.put("share.auto.offset.reset", "earliest");
            all.put(group, own);
        }
        return all;
    }

    private void stopAtIncompleteBackup() {
        if (choices.acceptIncompleteBackup
                || backup.omissions().stream().allMatch(omission -> omission.endsWith(SettingsBackup.TOPIC_IS_GONE))) {
            backup.omissions().forEach(omission -> remarks.note("the backup is incomplete", omission));
        } else {
            remarks.stop(
                    "The backup is incomplete, and a group that it lacks would skip the restored records. Its run reported",
                    backup.omissions(),
                    "Use a whole backup (docs/guides/backup.md#choose-a-backup). If you have no better one,"
                            + " add:\n--accept-incomplete-backup");
        }
    }

    private void stopAtGuesses() {
        if (lost.hasBackup()) {
            remarks.stop(
                    "These topics are newer than the backup or have grown since, and had at least this many partitions",
                    guessedPartitions,
                    "A partition without segments leaves no trace, and with too few, producers would send keys to other"
                            + " partitions. Correct the numbers if necessary, and add:\n--partitions="
                            + String.join(",", guessedPartitions));
        } else {
            guessedPartitions.forEach(
                    guess -> remarks.note("assuming no partitions after the last tiered one (--partitions)", guess));
        }
        remarks.stop(
                "The backup may lack a log start offset of these topics, so records that were deleted on purpose could"
                        + " come back",
                withoutSavedStart,
                "Use another backup (docs/guides/backup.md#choose-a-backup). If all records in the bucket"
                        + " may come back, add:\n--include=" + String.join(",", withoutSavedStart));
        if (choices.acceptFewerReplicas) {
            withFewerReplicas.forEach(topic -> remarks.note("topics that get fewer replicas than they had", topic));
        } else {
            remarks.stop(
                    "These topics had more replicas than the new cluster has brokers",
                    withFewerReplicas,
                    "Give the files of all brokers in --nodes. If acks=all may wait for fewer replicas, add:"
                            + "\n--accept-fewer-replicas");
        }
    }
}

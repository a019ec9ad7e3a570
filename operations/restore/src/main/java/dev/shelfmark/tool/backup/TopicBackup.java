package dev.shelfmark.tool.backup;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Assignment;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.HiddenTopics;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TopicListing;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;

/** Reads the topics for a backup, with their settings, their offsets and the records of {@code --save-records}. */
final class TopicBackup {
    /**
     * The settings that decide which records a topic accepts, which time they get, and when they are deleted. We save
     * them even if a topic inherits them, because the new cluster may have different defaults.
     */
    private static final Set<String> ALWAYS_SAVED = Set.of(
            "min.insync.replicas",
            "max.message.bytes",
            "message.timestamp.type",
            "cleanup.policy",
            "retention.ms",
            "retention.bytes",
            "local.retention.ms",
            "local.retention.bytes",
            "delete.retention.ms",
            "min.compaction.lag.ms");

    /** The records of all topics together. In Base64, they leave a twelfth of the file for everything else. */
    private static final long MAX_RECORD_BYTES = 176 * 1024 * 1024;

    private final KafkaClients kafka;
    private final Brokers cluster;
    private final EarlierRuns earlier;
    private final Shortfalls shortfalls;
    private final Messages messages;

    TopicBackup(KafkaClients kafka, Brokers cluster, EarlierRuns earlier, Shortfalls shortfalls, Messages messages) {
        this.kafka = kafka;
        this.cluster = cluster;
        this.earlier = earlier;
        this.shortfalls = shortfalls;
        this.messages = messages;
    }

    /**
     * Returns the topics by name.
     *
     * @param wait how long to wait for the open transactions in all of {@code withRecords} together
     */
    List<SettingsBackup.Topic> read(Set<String> withRecords, Duration wait) {
        Map<String, TopicListing> listed = new HashMap<>(kafka.topics());
        listed.remove(MetadataTopic.NAME);
        Map<String, TopicDescription> described = new HashMap<>();
        kafka.describe(listed.keySet()).forEach(topic -> described.put(topic.name(), topic));
        Function<String, TopicInfo> settings = kafka.settings(described.keySet());
        LogOffsets logs = new LogOffsets(cluster, described.values(), settings);
        Set<String> names = withoutDeleted(listed, name -> {
            TopicDescription topic = described.get(name);
            return topic != null && hasSettings(settings.apply(name)) && logs.isComplete(topic);
        });
        Set<String> hidden = HiddenTopics.find(kafka, listed.keySet());
        if (!hidden.isEmpty()) {
            shortfalls.add("the backup lacks topics, because the login may not describe " + Formats.some(hidden) + ". "
                    + Acls.ADVICE);
        }
        withRecords.stream()
                .filter(name -> !names.contains(name) && !hidden.contains(name))
                .forEach(this::reportMissing);
        logs.reportUnanswered(names, shortfalls, messages);
        Deadline transactions = Deadline.in(wait);
        List<SettingsBackup.Topic> topics = new ArrayList<>();
        long room = MAX_RECORD_BYTES;
        for (String name : names) {
            TopicDescription topic = described.get(name);
            TopicInfo info = settings.apply(name);
            if (topic == null || !hasSettings(info)) {
                shortfalls.add("the backup lacks the topic " + name + ", because it is being created or deleted");
                continue;
            }
            List<SettingsBackup.SavedRecord> records =
                    withRecords.contains(name) ? records(topic, info, logs, transactions) : List.of();
            long bytes = records.stream().mapToLong(CompactedRecords::size).sum();
            if (bytes > room) {
                shortfalls.add("the backup lacks the records of " + name + ", because the file is full");
                records = List.of();
            } else {
                room -= bytes;
            }
            String id = topic.topicId().toString();
            topics.add(new SettingsBackup.Topic(
                    topic.name(),
                    id,
                    replicationFactor(topic),
                    settings(info.config()),
                    inherited(info.config()),
                    KafkaClients.partitions(topic).stream()
                            .map(partition -> earlier.continued(id, partition.partition(), logs.of(partition)))
                            .toList(),
                    records));
        }
        return topics;
    }

    /**
     * Leaves out the topics that were deleted while we read them, because their missing offsets would be taken for an
     * outage, and those of a new topic with the same name for a loss. A topic that was read whole stays even if it is no
     * longer listed, because the list may come from a broker with outdated metadata.
     */
    private Set<String> withoutDeleted(Map<String, TopicListing> before, Predicate<String> wasReadWhole) {
        Map<String, TopicListing> now = kafka.topics();
        Set<String> names = new TreeSet<>();
        before.forEach((name, earlierListing) -> {
            TopicListing listing = now.get(name);
            if (listing == null ? wasReadWhole.test(name) : listing.topicId().equals(earlierListing.topicId())) {
                names.add(name);
            }
        });
        return names;
    }

    private static boolean hasSettings(TopicInfo topic) {
        return !topic.config().entries().isEmpty();
    }

    /** A deleted topic must not fail the runs for ever, unlike a typo. Its omission tells the later runs which it is. */
    private void reportMissing(String name) {
        String lack = "the backup lacks the records of " + name + ", because the brokers ";
        String gone = lack + SettingsBackup.TOPIC_IS_GONE;
        if (earlier.all()
                        .anyMatch(run ->
                                run.omissions().contains(gone) || namesIn(run).anyMatch(name::equals))
                || namesIn(earlier.saved()).anyMatch(name::equals)) {
            shortfalls.tolerate(gone);
        } else {
            shortfalls.add(lack + "show no such topic. Correct --save-records");
        }
    }

    private static Stream<String> namesIn(SettingsBackup backup) {
        return backup.topics().stream().map(SettingsBackup.Topic::name);
    }

    private List<SettingsBackup.SavedRecord> records(
            TopicDescription topic, TopicInfo info, LogOffsets logs, Deadline transactions) {
        if (!info.cleanupPolicy().contains(TopicConfig.CLEANUP_POLICY_COMPACT)) {
            return earlierRecords(topic, "the topic is not compacted. Enable tiering for it instead");
        }
        if (!Assignment.of(topic).values().stream().allMatch(Assignment::hasLeader)) {
            return earlierRecords(topic, "a partition has no leader");
        }
        try {
            return currentRecords(topic, logs, transactions);
        } catch (CommandException e) {
            return earlierRecords(
                    topic,
                    CommandException.isRetriable(e) ? "a leader does not serve them" : String.valueOf(e.getMessage()));
        }
    }

    private List<SettingsBackup.SavedRecord> earlierRecords(TopicDescription topic, String why) {
        shortfalls.add("the backup lacks the current records of " + topic.name() + ", because " + why);
        return earlier.records(topic.topicId().toString());
    }

    private List<SettingsBackup.SavedRecord> currentRecords(
            TopicDescription topic, LogOffsets logs, Deadline transactions) {
        // Only the transactions that began before these ends count, or a busy topic would never be complete.
        Map<TopicPartition, Long> ends = KafkaClients.partitions(topic).stream()
                .collect(Collectors.toMap(
                        partition -> partition, partition -> logs.of(partition).end()));
        CommittedRecords committed = new CommittedRecords(kafka, topic.name());
        committed.awaitTransactions(ends, transactions, messages).forEach((partition, stableEnd) -> {
            String lack = "the backup lacks the records of " + partition + " from offset " + stableEnd
                    + " on, because an open transaction hides them. Give --wait a longer time, or run"
                    + " 'kafka-transactions.sh find-hanging'";
            if (earlier.records(topic.topicId().toString()).isEmpty()) {
                shortfalls.tolerate(lack);
            } else {
                shortfalls.add(lack);
            }
        });
        return CompactedRecords.read(action -> committed.forEach(KafkaClients.partitions(topic), action));
    }

    /** Takes the minimum, because a partition has extra replicas while it is being reassigned. */
    private static int replicationFactor(TopicDescription topic) {
        return topic.partitions().stream()
                .mapToInt(partition -> partition.replicas().size())
                .min()
                .orElseThrow();
    }

    private static Set<String> inherited(Config config) {
        return config.entries().stream()
                .filter(entry -> entry.source() != ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
                .map(ConfigEntry::name)
                .filter(ALWAYS_SAVED::contains)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Map<String, String> settings(Config config) {
        return config.entries().stream()
                .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG
                        || ALWAYS_SAVED.contains(entry.name()))
                .filter(entry -> entry.value() != null)
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }
}

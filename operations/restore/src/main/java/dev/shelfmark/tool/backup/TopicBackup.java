package dev.shelfmark.tool.backup;

import com.google.common.collect.Iterables;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Brokers;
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
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** Reads the topics for a backup, with their settings, their offsets and the records of {@code --save-records}. */
record TopicBackup(KafkaClients kafka, Brokers cluster, EarlierRuns earlier, Shortfalls shortfalls, Messages messages) {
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

    /**
     * Returns the topics by name.
     *
     * @param wait how long to wait for the open transactions in all of {@code withRecords} together
     */
    List<SettingsBackup.Topic> read(Set<String> withRecords, Duration wait) {
        Map<String, TopicListing> listed = new HashMap<>(kafka.topics());
        listed.remove(MetadataTopic.NAME);
        requireKnown(withRecords, listed.keySet());
        Map<String, TopicDescription> described = new HashMap<>();
        for (List<String> batch : Iterables.partition(listed.keySet(), KafkaClients.PER_REQUEST)) {
            kafka.describe(batch).forEach(topic -> described.put(topic.name(), topic));
        }
        Function<String, TopicInfo> settings = kafka.settings(described.keySet());
        LogOffsets logs = new LogOffsets(cluster, described.values(), settings);
        Set<String> names = withoutDeleted(listed, name -> {
            TopicDescription topic = described.get(name);
            return topic != null && hasSettings(settings.apply(name)) && logs.isComplete(topic);
        });
        reportHidden(names);
        logs.reportUnanswered(names, shortfalls, messages);
        Deadline transactions = Deadline.in(wait);
        List<SettingsBackup.Topic> topics = new ArrayList<>();
        for (String name : names) {
            TopicDescription topic = described.get(name);
            TopicInfo info = settings.apply(name);
            if (topic == null || !hasSettings(info)) {
                throw CommandException.kafka("the topic " + name + " is being created or deleted; try again", null);
            }
            topics.add(new SettingsBackup.Topic(
                    topic.name(),
                    topic.topicId().toString(),
                    replicationFactor(topic),
                    settings(info.config()),
                    inherited(info.config()),
                    KafkaClients.partitions(topic).stream().map(logs::of).toList(),
                    withRecords.contains(topic.name()) ? records(topic, info, logs, transactions) : List.of()));
        }
        return earlier.continued(topics);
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

    /** A missing topic whose records were saved is no typo, but a loss that {@link Succession} reports. */
    private void requireKnown(Set<String> withRecords, Set<String> names) {
        for (String name : withRecords) {
            if (!names.contains(name) && !hasSavedRecords(name)) {
                throw CommandException.usage("--save-records: the brokers show no topic " + name);
            }
        }
    }

    private boolean hasSavedRecords(String name) {
        return Stream.of(earlier.saved, earlier.newer)
                .flatMap(backup -> backup.topics().stream())
                .anyMatch(topic -> topic.name().equals(name) && !topic.records().isEmpty());
    }

    /** Tells hidden topics from deleted ones, because Kafka's list omits both, and so do the groups' offsets. */
    private void reportHidden(Set<String> shown) {
        List<String> gone = earlier.saved.topics().stream()
                .map(SettingsBackup.Topic::name)
                .filter(name -> !shown.contains(name))
                .toList();
        Set<String> hidden = new TreeSet<>();
        for (List<String> batch : Iterables.partition(gone, KafkaClients.PER_REQUEST)) {
            kafka.admin().describeTopics(batch).topicNameValues().forEach((name, answer) -> {
                try {
                    kafka.getUnless(UnknownTopicOrPartitionException.class, "describe the topic " + name, answer);
                } catch (CommandException e) {
                    if (!(e.getCause() instanceof TopicAuthorizationException)) {
                        throw e;
                    }
                    hidden.add(name);
                }
            });
        }
        if (!hidden.isEmpty()) {
            shortfalls
                    .concealed()
                    .add("this login may no longer describe the topics " + Formats.some(hidden) + ". " + Acls.ADVICE);
        }
    }

    private List<SettingsBackup.SavedRecord> records(
            TopicDescription topic, TopicInfo info, LogOffsets logs, Deadline transactions) {
        if (!info.cleanupPolicy().contains(TopicConfig.CLEANUP_POLICY_COMPACT)) {
            throw CommandException.usage("--save-records: the topic " + topic.name()
                    + " is not compacted, but only the latest record for each key would be saved. Enable"
                    + " tiering for the topic instead");
        }
        if (topic.partitions().stream()
                .anyMatch(partition ->
                        partition.leader() == null || partition.leader().isEmpty())) {
            return earlierRecords(topic, "a partition has no leader");
        }
        try {
            return currentRecords(topic, logs, transactions);
        } catch (CommandException e) {
            if (!CommandException.isRetriable(e)) {
                throw e;
            }
            return earlierRecords(topic, "a leader does not serve them");
        }
    }

    private List<SettingsBackup.SavedRecord> earlierRecords(TopicDescription topic, String why) {
        shortfalls.outages().add("the backup lacks the current records of " + topic.name() + ", because " + why);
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
            (hasSavedRecords(topic.name()) ? shortfalls.concealed() : shortfalls.tolerated()).add(lack);
        });
        CompactedRecords records = new CompactedRecords(topic.name());
        committed.forEach(KafkaClients.partitions(topic), records::add);
        return records.toList();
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

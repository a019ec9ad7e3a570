package dev.shelfmark.tool.backup;

import com.google.common.collect.Iterables;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.ConfigOption;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code shelfmark backup-settings}: saves the metadata that would be lost together with the Kafka cluster's disks. */
@Command(
        name = "backup-settings",
        description = {
            "Saves everything that 'shelfmark restore cluster' cannot recover from the remote"
                    + " storage: partition counts, replication factors, topic settings, log start offsets,"
                    + " ACLs, quotas and group offsets. Passwords are never saved, and records are only saved"
                    + " with --save-records.",
            "Run the command on a schedule, and store the file somewhere other than the brokers. Kafka silently"
                    + " omits the topics and groups that the login may not describe. " + Acls.ADVICE + "."
        },
        footer = {"", "Example:", "  shelfmark backup-settings --file settings.json"})
public final class BackupSettingsCommand implements Runnable {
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

    /** Not used directly, but the other mixins read the configuration file through this option. */
    @Mixin
    final ConfigOption config = new ConfigOption();

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Option(
            names = "--file",
            required = true,
            paramLabel = "FILE",
            description =
                    "The file to write. An earlier backup of the same cluster is replaced atomically. If an outage"
                            + " leaves the new backup incomplete, it goes to FILE.incomplete instead, and the command exits with 1.")
    private Path file = Path.of("");

    @Option(
            names = "--save-records",
            split = ",",
            paramLabel = "TOPIC",
            description = "Also save the latest record for each key in these compacted topics, such as _schemas,"
                    + " up to 16 MiB per topic.")
    private Set<String> saveRecords = new TreeSet<>();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private boolean isIncomplete;

    @Override
    public void run() {
        ResultFile result = new ResultFile("--file", file);
        KafkaConnection connection = brokers.required();
        try (KafkaClients kafka = new KafkaClients(connection, err());
                Brokers cluster = ToolContext.of(spec).brokers().connect(connection)) {
            String clusterId = kafka.clusterId();
            long takenAtMs = ToolContext.of(spec).clock().millis();
            // Groups come first, because an application skips records if its position is newer than its saved state.
            Map<String, List<SettingsBackup.Position>> groups = groups(kafka);
            SettingsBackup backup = new SettingsBackup(
                    JsonFile.VERSION,
                    clusterId,
                    connection.bootstrapServers(),
                    takenAtMs,
                    // We do without some offsets rather than fail, because a cluster in trouble needs its backup most.
                    topics(kafka, new TolerantLeaders(cluster)),
                    acls(kafka),
                    quotas(kafka),
                    groups,
                    Map.of(),
                    Map.of());
            requireReplaceable(file, backup);
            if (isIncomplete) {
                Path aside = saveAside(backup);
                throw CommandException.refused("the backup is incomplete, so it was saved in " + aside
                        + backup.counts() + " instead of " + file + ". Run the command again when those partitions are"
                        + " back (docs/guides/restore.md#a-backup-during-an-outage)");
            }
            JsonFile.write(result, backup);
            spec.commandLine()
                    .getOut()
                    .println("saved cluster " + backup.clusterId() + " in " + file + backup.counts());
        }
    }

    private Messages err() {
        return spec.commandLine().getErr()::println;
    }

    /** Reports something without which a restore would bring back deleted records, or lose the position of a group. */
    private void reportMissing(String what) {
        isIncomplete = true;
        err().warning("the backup lacks " + what);
    }

    private Path saveAside(SettingsBackup backup) {
        ResultFile aside = new ResultFile("--file", Path.of(file + ".incomplete"));
        requireReplaceable(aside.file(), backup);
        JsonFile.write(aside, backup);
        return aside.file();
    }

    /**
     * Refuses to overwrite a backup with one of a different cluster, or of a cluster that has none of the saved topics.
     * After a disaster, a scheduled backup may find an empty cluster at the old address, possibly even with the old id,
     * and would otherwise destroy the file that the restore needs.
     */
    public static void requireReplaceable(Path file, SettingsBackup next) {
        if (file.toFile().length() == 0) {
            return;
        }
        SettingsBackup saved = JsonFile.read(file, SettingsBackup.class, "backup-settings");
        if (!saved.clusterId().equals(next.clusterId())) {
            throw CommandException.refused(
                    file + " is the backup of cluster " + saved.clusterId() + ", but the brokers belong to cluster "
                            + next.clusterId()
                            + ". Move the file away, together with any .incomplete file of that cluster, or choose another file name");
        }
        Set<String> ids = saved.topics().stream().map(SettingsBackup.Topic::id).collect(Collectors.toSet());
        if (!ids.isEmpty() && next.topics().stream().noneMatch(topic -> ids.contains(topic.id()))) {
            throw CommandException.refused("the brokers show none of the topics in " + file
                    + ". If their disks were lost, you will need that file for the restore. Move it away, or"
                    + " choose another file name");
        }
    }

    private List<SettingsBackup.Topic> topics(KafkaClients kafka, TolerantLeaders leaders) {
        Set<String> names = new TreeSet<>(kafka.topics().keySet());
        names.remove(MetadataTopic.NAME);
        for (String name : saveRecords) {
            if (!names.contains(name)) {
                throw CommandException.usage("--save-records: the brokers show no topic " + name);
            }
        }
        List<TopicDescription> described = new ArrayList<>();
        Iterables.partition(names, KafkaClients.PER_REQUEST).forEach(batch -> described.addAll(kafka.describe(batch)));
        if (described.size() < names.size()) {
            throw CommandException.kafka("topics are being created or deleted; try again", null);
        }
        Function<String, TopicInfo> settings = kafka.settings(names);
        Map<TopicPartition, SettingsBackup.Log> logs = logs(leaders, described);
        List<SettingsBackup.Topic> topics = new ArrayList<>();
        for (TopicDescription topic : described) {
            TopicInfo info = settings.apply(topic.name());
            if (info.config().entries().isEmpty()) {
                throw CommandException.kafka(
                        "the topic " + topic.name() + " is being created or deleted; try again", null);
            }
            topics.add(topic(topic, info, logs, records(kafka, topic, info, logs)));
        }
        return topics;
    }

    /** Keeps a known start even if the end is unknown, or a restore would bring back records that were deleted. */
    private Map<TopicPartition, SettingsBackup.Log> logs(TolerantLeaders leaders, List<TopicDescription> topics) {
        Set<TopicPartition> partitions = topics.stream()
                .flatMap(topic -> KafkaClients.partitions(topic).stream())
                .collect(Collectors.toSet());
        Map<TopicPartition, Long> starts = leaders.logStarts(partitions);
        Map<TopicPartition, SettingsBackup.Log> logs = new HashMap<>();
        leaders.logRanges(partitions)
                .forEach((partition, range) -> logs.put(
                        partition,
                        range.start() < 0
                                ? SettingsBackup.Log.withoutEnd(Math.max(0, starts.getOrDefault(partition, 0L)))
                                : new SettingsBackup.Log(range.start(), range.end())));
        Predicate<TopicPartition> hasStart = partition -> starts.getOrDefault(partition, -1L) >= 0;
        leaders.explain(hasStart).forEach(why -> err().warning("the backup lacks offsets of " + why));
        leaders.explain(hasStart.negate()).forEach(why -> reportMissing("the log start offset of " + why));
        return logs;
    }

    private List<SettingsBackup.SavedRecord> records(
            KafkaClients kafka, TopicDescription topic, TopicInfo info, Map<TopicPartition, SettingsBackup.Log> logs) {
        if (!saveRecords.contains(topic.name())) {
            return List.of();
        }
        if (!info.cleanupPolicy().contains(TopicConfig.CLEANUP_POLICY_COMPACT)) {
            throw CommandException.usage("--save-records: the topic " + topic.name()
                    + " is not compacted, but only the latest record for each key would be saved. Enable"
                    + " tiering for the topic instead");
        }
        return CompactedRecords.read(kafka, topic.name(), KafkaClients.partitions(topic), (partition, stableEnd) -> {
            // The log's end was read first, so records that were written in the meantime cause no warning.
            if (stableEnd
                    < logs.getOrDefault(partition, SettingsBackup.Log.UNKNOWN).end()) {
                err().warning("the backup lacks the records of " + partition + " from offset " + stableEnd
                        + " on, because an open transaction hides them. A backup after its end will have them");
            }
        });
    }

    private static SettingsBackup.Topic topic(
            TopicDescription topic,
            TopicInfo info,
            Map<TopicPartition, SettingsBackup.Log> logs,
            List<SettingsBackup.SavedRecord> records) {
        // Take the minimum, because a partition has extra replicas while it is being reassigned.
        int replicas = topic.partitions().stream()
                .mapToInt(partition -> partition.replicas().size())
                .min()
                .orElseThrow();
        return new SettingsBackup.Topic(
                topic.name(),
                topic.topicId().toString(),
                replicas,
                settings(info.config()),
                inherited(info.config()),
                KafkaClients.partitions(topic).stream().map(logs::get).toList(),
                records);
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

    private static List<SettingsBackup.Acl> acls(KafkaClients kafka) {
        var answer = kafka.admin().describeAcls(AclBindingFilter.ANY).values();
        return kafka.getUnless(SecurityDisabledException.class, "list the ACLs", answer).orElse(List.of()).stream()
                .map(acl -> new SettingsBackup.Acl(
                        acl.pattern().resourceType(),
                        acl.pattern().name(),
                        acl.pattern().patternType(),
                        acl.entry().principal(),
                        acl.entry().host(),
                        acl.entry().operation(),
                        acl.entry().permissionType()))
                .toList();
    }

    private static List<SettingsBackup.Quota> quotas(KafkaClients kafka) {
        var quotas = kafka.get(
                "list the quotas",
                kafka.admin().describeClientQuotas(ClientQuotaFilter.all()).entities());
        return quotas.entrySet().stream()
                .map(quota -> new SettingsBackup.Quota(quota.getKey().entries(), quota.getValue()))
                .toList();
    }

    /** Looks at the groups' partitions before and after the listing, because a leader may come or go meanwhile. */
    private List<String> groupIds(KafkaClients kafka) {
        OffsetsTopic before = OffsetsTopic.describe(kafka);
        Collection<GroupListing> listed =
                kafka.get("list the groups", kafka.admin().listGroups().all());
        Set<TopicPartition> leaderless = new LinkedHashSet<>(before.leaderless());
        leaderless.addAll(OffsetsTopic.describe(kafka).leaderless());
        if (!leaderless.isEmpty()) {
            reportMissing("any groups that are stored in " + Formats.some(leaderless) + ", because there is no leader");
        }
        if (before.isHidden()) {
            err().warning("this login may not describe " + OffsetsTopic.NAME
                    + ", so the command cannot tell whether an outage is hiding groups. " + Acls.ADVICE);
        }
        Predicate<GroupListing> isShare = group -> group.type().equals(Optional.of(GroupType.SHARE));
        List<String> shareGroups = listed.stream()
                .filter(isShare)
                .map(GroupListing::groupId)
                .sorted()
                .toList();
        if (!shareGroups.isEmpty()) {
            err().warning("share groups are not saved, so after a restore they would skip the restored records: "
                    + Formats.some(shareGroups) + " (docs/guides/restore.md#what-comes-back)");
        }
        return listed.stream()
                .filter(isShare.negate())
                .map(GroupListing::groupId)
                .toList();
    }

    private Map<String, List<SettingsBackup.Position>> groups(KafkaClients kafka) {
        Map<String, List<SettingsBackup.Position>> groups = new TreeMap<>();
        for (List<String> batch : Iterables.partition(groupIds(kafka), KafkaClients.PER_REQUEST)) {
            var asked = batch.stream().collect(Collectors.toMap(id -> id, id -> new ListConsumerGroupOffsetsSpec()));
            kafka.get(
                            "read the groups' offsets",
                            kafka.admin().listConsumerGroupOffsets(asked).all())
                    .forEach((group, offsets) -> groups.put(group, positions(offsets)));
        }
        return groups;
    }

    private static List<SettingsBackup.Position> positions(Map<TopicPartition, OffsetAndMetadata> offsets) {
        List<SettingsBackup.Position> positions = new ArrayList<>();
        offsets.forEach((partition, committed) -> {
            if (committed != null) {
                positions.add(new SettingsBackup.Position(
                        partition.topic(),
                        partition.partition(),
                        committed.offset(),
                        committed.leaderEpoch().orElse(-1),
                        committed.metadata()));
            }
        });
        return positions;
    }
}

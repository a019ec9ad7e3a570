package dev.shelfmark.tool.restore;

import dev.shelfmark.tool.cli.BrokerOptions;
import dev.shelfmark.tool.cli.ResultFile;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.KafkaClients;
import dev.shelfmark.tool.kafka.KafkaConnection;
import dev.shelfmark.tool.kafka.MetadataTopic;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code shelfmark backup}: saves what only the Kafka cluster knows. */
@Command(
        name = "backup",
        description = {
            "Saves what 'shelfmark restore cluster' cannot find in the remote storage: partition counts, replication factors, topic settings, log start offsets, ACLs, quotas and group offsets. It saves no records and no passwords.",
            "Run it from a timer, and keep the file away from the brokers. The login needs Describe and DescribeConfigs on the cluster and all topics, and Describe on all groups: Kafka hides the others."
        },
        footer = {"", "Example:", "  shelfmark backup --bootstrap-server broker:9092 --file backup.json"})
public final class BackupCommand implements Callable<Integer> {
    /** Saved even if inherited, because the new brokers may have other defaults. */
    private static final Set<String> DELETING =
            Set.of("cleanup.policy", "retention.ms", "retention.bytes", "local.retention.ms", "local.retention.bytes");

    private static final int PER_REQUEST = 500;

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Option(
            names = "--file",
            required = true,
            paramLabel = "FILE",
            description = "The file to write. An earlier backup of the same cluster is replaced atomically.")
    private Path file = Path.of("");

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() {
        ToolContext context = ToolContext.of(spec);
        new ResultFile("--file", file);
        KafkaConnection connection = brokers.required();
        try (KafkaClients kafka =
                new KafkaClients(connection, spec.commandLine().getErr()::println)) {
            String clusterId = kafka.get(
                    "read the cluster's id", kafka.admin().describeCluster().clusterId());
            Backup backup = new Backup(
                    JsonFile.VERSION,
                    clusterId,
                    connection.bootstrapServers(),
                    context.clock().millis(),
                    topics(kafka),
                    acls(kafka),
                    quotas(kafka),
                    groups(kafka));
            requireReplaceable(file, backup);
            JsonFile.write(file, backup);
            spec.commandLine()
                    .getOut()
                    .println("saved cluster " + clusterId + " in " + file + " (topics: "
                            + backup.topics().size() + ", groups: "
                            + backup.groups().size() + ", ACLs: "
                            + backup.acls().size() + ", quotas: "
                            + backup.quotas().size() + ")");
        }
        return ExitCode.OK.code();
    }

    /** After a disaster the timer may find an empty cluster at the old address, even one with the old id. */
    static void requireReplaceable(Path file, Backup next) {
        if (!Files.exists(file) || (Files.isRegularFile(file) && file.toFile().length() == 0)) {
            return;
        }
        if (!Files.isRegularFile(file)) {
            throw ToolFailure.usage("--file: " + file + " is not a regular file; name another one");
        }
        Backup saved = JsonFile.read(file, Backup.class, "backup");
        if (!saved.clusterId().equals(next.clusterId())) {
            throw ToolFailure.refused(
                    file + " is the backup of cluster " + saved.clusterId() + ", but the brokers form cluster "
                            + next.clusterId() + "; move the file away, or name another one");
        }
        Set<String> ids = saved.topics().stream().map(Backup.Topic::id).collect(Collectors.toSet());
        if (!ids.isEmpty() && next.topics().stream().noneMatch(topic -> ids.contains(topic.id()))) {
            throw ToolFailure.refused("the brokers show none of the topics in " + file
                    + ". If their disks were lost, a restore needs that file; move it away, or name another one");
        }
    }

    private static List<Backup.Topic> topics(KafkaClients kafka) {
        List<String> names = kafka
                .get("list the topics", kafka.admin().listTopics().names())
                .stream()
                .filter(name -> !name.equals(MetadataTopic.NAME))
                .sorted()
                .toList();
        return Batches.of(names, PER_REQUEST).stream()
                .flatMap(batch -> topics(kafka, batch).stream())
                .toList();
    }

    private static List<Backup.Topic> topics(KafkaClients kafka, List<String> names) {
        var described = kafka.get(
                        "describe the topics",
                        kafka.admin().describeTopics(names).allTopicNames())
                .values();
        var resources = names.stream().map(BackupCommand::resource).toList();
        var configs = kafka.get(
                "read the topics' settings",
                kafka.admin().describeConfigs(resources).all());
        var starts = offsets(kafka, described, OffsetSpec.earliest());
        var ends = offsets(kafka, described, OffsetSpec.latest());
        List<Backup.Topic> topics = new ArrayList<>();
        for (TopicDescription topic : described) {
            List<Backup.Log> logs = IntStream.range(0, topic.partitions().size())
                    .mapToObj(number -> new TopicPartition(topic.name(), number))
                    .map(partition -> new Backup.Log(
                            starts.getOrDefault(partition, Backup.Log.UNKNOWN.start()),
                            ends.getOrDefault(partition, Backup.Log.UNKNOWN.end())))
                    .toList();
            // A partition that is being moved has more replicas.
            int replicas = topic.partitions().stream()
                    .mapToInt(partition -> partition.replicas().size())
                    .min()
                    .orElseThrow();
            Config config = Objects.requireNonNull(configs.get(resource(topic.name())));
            topics.add(new Backup.Topic(topic.name(), topic.topicId().toString(), replicas, settings(config), logs));
        }
        return topics;
    }

    private static ConfigResource resource(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }

    private static Map<String, String> settings(Config config) {
        return config.entries().stream()
                .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG
                        || DELETING.contains(entry.name()))
                .filter(entry -> entry.value() != null)
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    /** Leaves out partitions without a leader: a cluster in trouble needs its backup most. */
    private static Map<TopicPartition, Long> offsets(
            KafkaClients kafka, Collection<TopicDescription> topics, OffsetSpec which) {
        Map<TopicPartition, OffsetSpec> asked = new HashMap<>();
        for (TopicDescription topic : topics) {
            topic.partitions().stream()
                    .filter(partition ->
                            partition.leader() != null && !partition.leader().isEmpty())
                    .forEach(partition -> asked.put(new TopicPartition(topic.name(), partition.partition()), which));
        }
        Map<TopicPartition, Long> offsets = new HashMap<>();
        kafka.get("list offsets", kafka.admin().listOffsets(asked).all())
                .forEach((partition, found) -> offsets.put(partition, found.offset()));
        return offsets;
    }

    private static List<Backup.Acl> acls(KafkaClients kafka) {
        try {
            return kafka
                    .get(
                            "list the ACLs",
                            kafka.admin().describeAcls(AclBindingFilter.ANY).values())
                    .stream()
                    .map(acl -> new Backup.Acl(
                            acl.pattern().resourceType(),
                            acl.pattern().name(),
                            acl.pattern().patternType(),
                            acl.entry().principal(),
                            acl.entry().host(),
                            acl.entry().operation(),
                            acl.entry().permissionType()))
                    .toList();
        } catch (ToolFailure e) {
            if (e.getCause() instanceof SecurityDisabledException) {
                return List.of();
            }
            throw e;
        }
    }

    private static List<Backup.Quota> quotas(KafkaClients kafka) {
        var quotas = kafka.get(
                "list the quotas",
                kafka.admin().describeClientQuotas(ClientQuotaFilter.all()).entities());
        return quotas.entrySet().stream()
                .map(quota -> new Backup.Quota(quota.getKey().entries(), quota.getValue()))
                .toList();
    }

    private static Map<String, List<Backup.Position>> groups(KafkaClients kafka) {
        List<String> ids = kafka
                .get("list the groups", kafka.admin().listGroups().all())
                .stream()
                .filter(group -> !group.type().equals(Optional.of(GroupType.SHARE)))
                .map(GroupListing::groupId)
                .toList();
        Map<String, List<Backup.Position>> groups = new TreeMap<>();
        for (List<String> batch : Batches.of(ids, PER_REQUEST)) {
            var asked = batch.stream().collect(Collectors.toMap(id -> id, id -> new ListConsumerGroupOffsetsSpec()));
            kafka.get(
                            "read the groups' offsets",
                            kafka.admin().listConsumerGroupOffsets(asked).all())
                    .forEach((group, offsets) -> groups.put(group, positions(offsets)));
        }
        return groups;
    }

    private static List<Backup.Position> positions(Map<TopicPartition, OffsetAndMetadata> offsets) {
        List<Backup.Position> positions = new ArrayList<>();
        offsets.forEach((partition, committed) -> {
            if (committed != null) {
                positions.add(new Backup.Position(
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

package dev.shelfmark.tool.restore.cluster;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.storage.reader.StoragePlugin;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ClientQuotaRecord;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.ProducerIdsRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAclWithId;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.raft.DynamicVoters;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.apache.kafka.storage.internals.checkpoint.CleanShutdownFileHandler;

/**
 * Writes the directories that the new nodes start from. {@link KafkaHome} runs this class in a separate JVM whose class
 * path has only Kafka's jars and {@link KafkaHome#ownJars}, so it must not use any other library or module.
 */
final class NodeWriter {
    /** The file in the job's directory that says why the process failed. */
    static final String FAILURE = "failure";

    /**
     * The value that the controller assumes as the previous epoch of a broker that it has never seen. If the clean
     * shutdown file held any other value, the first registration would count as an unclean shutdown, and no replica
     * would stay in sync.
     */
    private static final long NEVER_REGISTERED = -2;

    /** Enough for more than a million producers in one partition. */
    private static final int LARGEST_SNAPSHOT_MIB = 64;

    private static final int REQUESTS = 16;
    private static final int READ_ATTEMPTS = 4;
    private static final Backoff READ_PAUSES = new Backoff(Duration.ofMillis(500), Duration.ofSeconds(2));

    /**
     * Describes what to write. A job contains secrets, so it is passed on standard input.
     *
     * @param lastSegments the last segment of each partition, in the format of Kafka's metadata topic
     * @param scram values in the format of {@code kafka-storage.sh format --add-scram}
     */
    record Job(String directory, Plan plan, List<Node> nodes, List<byte[]> lastSegments, List<String> scram) {}

    private final Job job;
    private final Path root;
    private final Map<TopicPartition, List<Path>> replicas = new HashMap<>();

    private NodeWriter(Job job) {
        this.job = job;
        this.root = Path.of(job.directory());
    }

    public static void main(String[] args) throws IOException {
        // Kafka uses the default locale's digits in the names of the metadata log's directory and snapshot.
        Locale.setDefault(Locale.Category.FORMAT, Locale.ROOT);
        Job job = new ObjectMapper().readValue(System.in, Job.class);
        ExitCode exit = ExitCode.OK;
        try {
            new NodeWriter(job).write();
        } catch (CommandException e) {
            Files.writeString(Path.of(job.directory(), FAILURE), String.valueOf(e.getMessage()));
            exit = e.exitCode();
        }
        // Exit explicitly, because the storage plugin may have left threads running.
        System.exit(exit.code());
    }

    private void write() {
        // Every controller gets the same records, because any of them may win the first election.
        List<ApiMessageAndVersion> records = records(job.plan());
        String voters = job.nodes().stream()
                .filter(Node::controller)
                .map(node -> node.id() + "@" + node.controllerAddress() + ":" + Uuid.randomUuid())
                .collect(Collectors.joining(","));
        for (Node node : job.nodes()) {
            try {
                format(node, records, voters);
                if (node.broker()) {
                    seed(node);
                }
            } catch (Exception | LinkageError e) {
                boolean mayQuotePassword = Stream.of(e.getStackTrace())
                        .anyMatch(frame -> frame.getClassName().contains("ScramParser"));
                throw CommandException.usage(
                        mayQuotePassword
                                ? "--scram-file: each line must look like SCRAM-SHA-256=[name=alice,password=secret]"
                                : "cannot write the directories for " + node + ": " + reason(e),
                        e);
            }
        }
        addProducerSnapshots(
                job.nodes().stream().filter(Node::broker).findFirst().orElseThrow());
    }

    /** Returns the bootstrap records. {@link MetadataSize} has to know their fields. */
    static List<ApiMessageAndVersion> records(Plan plan) {
        List<ApiMessage> records = new ArrayList<>();
        for (Plan.Topic topic : plan.topics()) {
            records.add(new TopicRecord().setName(topic.name()).setTopicId(Uuid.fromString(topic.id())));
            topic.config()
                    .forEach((key, value) -> records.add(new ConfigRecord()
                            .setResourceType(ConfigResource.Type.TOPIC.id())
                            .setResourceName(topic.name())
                            .setName(key)
                            .setValue(value)));
            topic.partitions()
                    .forEach(partition -> records.add(new PartitionRecord()
                            .setTopicId(Uuid.fromString(topic.id()))
                            .setPartitionId(partition.number())
                            .setReplicas(partition.replicas())
                            .setIsr(partition.replicas())
                            .setDirectories(
                                    Collections.nCopies(partition.replicas().size(), DirectoryId.MIGRATING))
                            .setLeader(-1)
                            .setLeaderEpoch(partition.log().leaderEpoch())
                            .setPartitionEpoch(partition.log().leaderEpoch())));
        }
        for (SettingsBackup.Acl acl : plan.acls()) {
            StandardAcl entry = new StandardAcl(
                    acl.resourceType(),
                    acl.resourceName(),
                    acl.patternType(),
                    acl.principal(),
                    acl.host(),
                    acl.operation(),
                    acl.permission());
            records.add(new StandardAclWithId(Uuid.randomUuid(), entry).toRecord());
        }
        for (SettingsBackup.Quota quota : plan.quotas()) {
            var entity = quota.entity().entrySet().stream()
                    .map(part -> new ClientQuotaRecord.EntityData()
                            .setEntityType(part.getKey())
                            .setEntityName(part.getValue()))
                    .toList();
            quota.values()
                    .forEach((key, value) -> records.add(new ClientQuotaRecord()
                            .setEntity(entity)
                            .setKey(key)
                            .setValue(value)));
        }
        records.add(
                new ProducerIdsRecord().setBrokerId(-1).setBrokerEpoch(-1).setNextProducerId(plan.firstProducerId()));
        // PartitionRecord needs version 1, which added the directories field.
        return records.stream()
                .map(record -> new ApiMessageAndVersion(record, (short) (record instanceof PartitionRecord ? 1 : 0)))
                .toList();
    }

    private void format(Node node, List<ApiMessageAndVersion> records, String voters) throws Exception {
        Formatter formatter = new Formatter()
                .setClusterId(job.plan().clusterId())
                .setNodeId(node.id())
                .setControllerListenerName(node.controllerListener())
                .setMetadataLogDirectory(
                        node.written(root, node.metadataDirectory()).toString())
                .setHasDynamicQuorum(node.dynamicQuorum())
                .setWriteBootstrapSnapshot(node.controller() || node.dynamicQuorum());
        node.directories()
                .forEach(directory ->
                        formatter.addDirectory(node.written(root, directory).toString()));
        if (node.controller()) {
            formatter.setAdditionalBootstrapRecords(records).setScramArguments(job.scram());
        }
        if (node.dynamicQuorum()) {
            // Brokers need the list of voters too. If the first leader is deposed before it commits, brokers truncate
            // its voters record, and Kafka then skips the next leader's voters record at the same offset. Without this
            // copy, the brokers would not find any controller.
            formatter.setInitialControllers(DynamicVoters.parse(voters));
        }
        formatter.run();
    }

    /** Writes a broker's log directories as if it had tiered everything, deleted its local copies, and shut down. */
    private void seed(Node broker) throws Exception {
        List<Plan.Partition> own = job.plan().partitions().stream()
                .filter(partition -> partition.replicas().contains(broker.id()))
                .toList();
        List<String> directories = broker.logDirectories();
        for (int first = 0; first < directories.size(); first++) {
            Path directory = broker.written(root, directories.get(first));
            List<String> starts = new ArrayList<>();
            List<String> ends = new ArrayList<>();
            for (int i = first; i < own.size(); i += directories.size()) {
                Plan.Partition partition = own.get(i);
                seed(partition, directory);
                String name = partition.topic() + " " + partition.number() + " ";
                starts.add(name + partition.log().start());
                ends.add(name + partition.log().end());
            }
            checkpoint(directory.resolve("log-start-offset-checkpoint"), starts);
            checkpoint(directory.resolve("recovery-point-offset-checkpoint"), ends);
            checkpoint(directory.resolve("replication-offset-checkpoint"), ends);
            new CleanShutdownFileHandler(directory.toString()).write(NEVER_REGISTERED);
        }
    }

    private void seed(Plan.Partition partition, Path logDirectory) throws IOException {
        Path directory = logDirectory.resolve(partition.name().toString());
        Files.createDirectory(directory);
        Files.createFile(file(directory, partition.log().end(), "log"));
        // Without an index the broker logs an error and recovers the segment.
        Files.createFile(file(directory, partition.log().end(), "index"));
        Files.writeString(directory.resolve("partition.metadata"), "version: 0\ntopic_id: " + partition.topicId());
        checkpoint(
                directory.resolve("leader-epoch-checkpoint"),
                partition.log().epochs().entrySet().stream()
                        .map(epoch -> epoch.getKey() + " " + epoch.getValue())
                        .toList());
        replicas.computeIfAbsent(partition.name(), name -> new ArrayList<>()).add(directory);
    }

    private static Path file(Path directory, long offset, String suffix) {
        return directory.resolve(String.format(Locale.ROOT, "%020d.%s", offset, suffix));
    }

    /**
     * Writes a checkpoint file. Kafka's own writer syncs each file to disk, which is slow, and unnecessary for files
     * that will be copied elsewhere anyway.
     */
    private static void checkpoint(Path file, List<String> entries) throws IOException {
        Files.write(
                file,
                Stream.concat(Stream.of("0", Integer.toString(entries.size())), entries.stream())
                        .toList());
    }

    /**
     * Gives each replica the producer snapshot of its last tiered segment. Without that snapshot, records whose abort
     * marker was never tiered would count as committed. We fetch the snapshot through the brokers' storage plugin,
     * because it may be encrypted.
     */
    private void addProducerSnapshots(Node broker) {
        RemoteLogMetadataSerde serde = new RemoteLogMetadataSerde();
        StoragePlugin storage = StoragePlugin.start(broker.file(), broker.settings());
        try (Workers workers = new Workers(REQUESTS, 4 * REQUESTS, () -> false)) {
            for (byte[] last : job.lastSegments()) {
                RemoteLogSegmentMetadata segment = (RemoteLogSegmentMetadata) serde.deserialize(last);
                workers.start(() -> producerSnapshot(storage, segment, broker), snapshot -> save(segment, snapshot));
            }
            workers.finish();
        }
    }

    private void save(RemoteLogSegmentMetadata segment, byte[] snapshot) {
        TopicPartition partition = segment.topicIdPartition().topicPartition();
        for (Path replica : Objects.requireNonNull(replicas.get(partition))) {
            try {
                Files.write(file(replica, segment.endOffset() + 1, "snapshot"), snapshot);
            } catch (IOException e) {
                throw CommandException.usage("cannot write into " + replica + ": " + FileErrors.reason(e), e);
            }
        }
    }

    /** Fetches a segment's producer snapshot, with retries because some of thousands of reads are bound to time out. */
    static byte[] producerSnapshot(StoragePlugin storage, RemoteLogSegmentMetadata segment, Node broker) {
        Thread.currentThread().setContextClassLoader(storage.classLoader());
        for (int attempt = 1; ; attempt++) {
            try (InputStream content =
                    storage.manager().fetchIndex(segment, RemoteStorageManager.IndexType.PRODUCER_SNAPSHOT)) {
                byte[] snapshot = content.readNBytes(LARGEST_SNAPSHOT_MIB << 20);
                if (content.read() >= 0) {
                    throw new IOException(
                            "its producer snapshot is larger than the limit of " + LARGEST_SNAPSHOT_MIB + " MiB");
                }
                return snapshot;
            } catch (IOException | RemoteStorageException | RuntimeException | LinkageError e) {
                if (attempt == READ_ATTEMPTS) {
                    throw unreadable(segment, broker, storage.withoutSecrets(e));
                }
                Ticker.SYSTEM.sleep(READ_PAUSES.pause(attempt));
            }
        }
    }

    private static CommandException unreadable(RemoteLogSegmentMetadata segment, Node broker, Throwable cause) {
        return CommandException.storage(
                "cannot read the last segment of " + segment.topicIdPartition().topicPartition()
                        + " with the settings in " + broker + " after " + READ_ATTEMPTS + " attempts: "
                        + cause.getMessage() + "; check the connection to the bucket, its permissions and the plugin's"
                        + " encryption keys, or run 'shelfmark check --verify-keys'",
                cause);
    }

    private static String reason(Throwable failure) {
        Throwable cause = failure.getCause();
        return cause != null ? reason(cause) : failure.toString().replaceAll("\\R", " ");
    }
}

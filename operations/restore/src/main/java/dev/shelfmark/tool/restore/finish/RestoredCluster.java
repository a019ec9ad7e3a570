package dev.shelfmark.tool.restore.finish;

import com.google.common.collect.Lists;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.backup.CompactedRecords;
import dev.shelfmark.tool.backup.OffsetsTopic;
import dev.shelfmark.tool.restore.cluster.BrokerDefaults;
import dev.shelfmark.tool.restore.cluster.KafkaHome;
import dev.shelfmark.tool.restore.cluster.RetentionChange;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AbortTransactionOptions;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.AlterConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DeleteRecordsOptions;
import org.apache.kafka.clients.admin.DescribeProducersOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.RetriableException;

/**
 * The steps that {@code restore finish} performs on the new cluster once it has started. Every step is idempotent, and
 * reports failure with a {@link CommandException}.
 */
final class RestoredCluster {
    private static final Duration PAUSE = Duration.ofMillis(200);

    /** By default, a broker queues up to 100 remote reads and rejects any further ones. */
    private static final int READS_AT_ONCE = 50;

    private static final Map<String, Object> READER =
            Map.of("isolation.level", "read_uncommitted", "max.partition.fetch.bytes", 64 * 1024);

    private static final String START_AGAIN =
            "; stop all nodes, empty their directories, copy the restored ones with their hidden files, and start the nodes again";

    private final KafkaClients kafka;
    private final Admin admin;
    private final Plan plan;
    private final Duration timeout;
    private final ProgressDisplay progress;
    private final BooleanSupplier stopped;

    RestoredCluster(
            KafkaClients kafka, Plan plan, Duration timeout, ProgressDisplay progress, BooleanSupplier stopped) {
        this.kafka = kafka;
        this.admin = kafka.admin();
        this.plan = plan;
        this.timeout = timeout;
        this.progress = progress;
        this.stopped = stopped;
    }

    /**
     * Waits until the cluster answers, checks that it has the planned id, and returns the names of the planned topics
     * that are missing.
     */
    SortedSet<String> findMissingTopics() {
        String clusterId = callWithRetries(
                "read the cluster's id", () -> admin.describeCluster().clusterId());
        if (!clusterId.equals(plan.clusterId())) {
            throw CommandException.refused("the brokers belong to cluster " + clusterId + ", not the restored cluster "
                    + plan.clusterId() + ", whose nodes run Kafka " + KafkaHome.SUPPORTED
                    + "; correct --bootstrap-server or --from");
        }
        Set<String> ids = callWithRetries(
                        "list the topics", () -> admin.listTopics().listings())
                .stream()
                .map(topic -> topic.topicId().toString())
                .collect(Collectors.toSet());
        return plan.topics().stream()
                .filter(topic -> !ids.contains(topic.id()))
                .map(Plan.Topic::name)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Fails unless the cluster has every planned topic. */
    void requireAllTopics() {
        Set<String> missing = findMissingTopics();
        if (!missing.isEmpty()) {
            throw CommandException.refused("the cluster lacks the topics " + Formats.some(missing)
                    + ". Unless they were deleted or are hidden from this login, a controller did not start from its restored directory"
                    + START_AGAIN);
        }
    }

    /** Returns a view of the same cluster in which every step skips the given topics. */
    RestoredCluster without(Set<String> topics) {
        return new RestoredCluster(kafka, plan.without(topics), timeout, progress, stopped);
    }

    /** Waits until every partition has a leader. */
    void awaitLeaders() {
        Deadline deadline = Deadline.in(timeout);
        for (List<Plan.Partition> waiting = leaderless(); !waiting.isEmpty(); waiting = leaderless()) {
            if (deadline.passed()) {
                throw noLeader(waiting);
            }
            pause("partitions without a leader: " + waiting.size());
        }
    }

    /**
     * Explains why partitions have no leader. Each broker is removed from the ISR when it first registers, except for
     * the last one, so only the broker that registered last can become the leader.
     */
    private CommandException noLeader(List<Plan.Partition> partitions) {
        String noLeader = "no broker leads "
                + Formats.some(partitions.stream().map(Plan.Partition::name).toList());
        Set<Integer> absent = new TreeSet<>();
        partitions.forEach(partition -> absent.addAll(partition.replicas()));
        absent.removeAll(runningBrokers());
        if (absent.isEmpty()) {
            return CommandException.refused(
                    noLeader + ", although all of their brokers are running. This means that the broker that started"
                            + " last was formatted, had incomplete directories, or could not register at its first start"
                            + START_AGAIN);
        }
        return CommandException.refused(noLeader + ", because these brokers are not running: " + Formats.some(absent)
                + ". Start them from their restored directories. If you cannot, elect other replicas with"
                + " 'kafka-leader-election.sh --election-type unclean --all-topic-partitions'. Then"
                + " run this again");
    }

    private List<Integer> runningBrokers() {
        return callWithRetries("list the brokers", () -> admin.describeCluster().nodes()).stream()
                .map(broker -> broker.id())
                .toList();
    }

    private List<Plan.Partition> leaderless() {
        List<String> names = plan.topics().stream().map(Plan.Topic::name).toList();
        var described = callWithRetries(
                "describe the topics", () -> admin.describeTopics(names).allTopicNames());
        Set<TopicPartition> led = KafkaClients.leaders(described.values()).keySet();
        return plan.partitions().stream()
                .filter(partition -> !led.contains(partition.name()))
                .toList();
    }

    /**
     * Sets the log start offsets that restored leaders have lost, and returns how many were set. They get lost when a
     * broker's first start fails, because the broker then empties its checkpoint file.
     */
    int restoreLogStarts() {
        var starts = offsets(OffsetSpec.earliest());
        var localStarts = offsets(OffsetSpec.earliestLocal());
        Map<TopicPartition, RecordsToDelete> forgotten = new HashMap<>();
        for (Plan.Partition partition : plan.tiered()) {
            Plan.Log log = partition.log();
            if (starts.apply(partition).offset() < log.start()
                    && localStarts.apply(partition).offset() == log.end()) {
                forgotten.put(partition.name(), RecordsToDelete.beforeOffset(log.start()));
            }
        }
        if (!forgotten.isEmpty()) {
            callLeaders(
                    "set log start offsets",
                    forgotten.keySet(),
                    timeoutMs -> admin.deleteRecords(forgotten, new DeleteRecordsOptions().timeoutMs(timeoutMs))
                            .all());
        }
        return forgotten.size();
    }

    /** Writes the saved records of compacted topics, and warns if a client has already written to such a topic. */
    void writeSavedRecords(Consumer<String> report) {
        for (Plan.Topic topic : plan.topics()) {
            if (!topic.records().isEmpty()) {
                showStep("writing the records of " + topic.name());
                CompactedRecords.write(kafka, topic);
                report.accept(topic.name() + ": wrote "
                        + Formats.count(topic.records().size(), "saved record"));
                long unsaved = CompactedRecords.countUnsaved(kafka, topic);
                if (unsaved > 0) {
                    progress.warning(topic.name() + ": a client wrote " + Formats.count(unsaved, "record")
                            + " before the restore had finished, which may for example have reused a schema id. The"
                            + " saved records have replaced those with the same key. Check the remaining records, and"
                            + " restart that client");
                }
            }
        }
    }

    /**
     * Fails unless each leader has its restored log. A leader with any other log would delete the tiered segments as soon as tiered storage resumes.
     */
    void requireRestoredLogs() {
        var starts = offsets(OffsetSpec.earliest());
        var localStarts = offsets(OffsetSpec.earliestLocal());
        List<TopicPartition> wrong = new ArrayList<>();
        for (Plan.Partition partition : plan.tiered()) {
            Plan.Log log = partition.log();
            ListOffsetsResultInfo start = starts.apply(partition);
            if (start.offset() != log.start()
                    || !start.leaderEpoch().equals(Optional.of(log.epochs().firstKey()))
                    || localStarts.apply(partition).offset() != log.end()) {
                wrong.add(partition.name());
            }
        }
        if (!wrong.isEmpty()) {
            throw CommandException.refused("the leaders of " + Formats.some(wrong)
                    + " lack their restored logs and would delete the tiered segments, so tiered storage"
                    + " remains paused" + START_AGAIN);
        }
    }

    private Function<Plan.Partition, ListOffsetsResultInfo> offsets(OffsetSpec which) {
        var asked = plan.tiered().stream().collect(Collectors.toMap(Plan.Partition::name, partition -> which));
        var found = callLeaders(
                "list offsets",
                asked.keySet(),
                timeoutMs -> admin.listOffsets(asked, new ListOffsetsOptions().timeoutMs(timeoutMs))
                        .all());
        return partition -> Objects.requireNonNull(found.get(partition.name()));
    }

    /**
     * Commits the saved offsets, overwriting any that a group already has, and returns how many groups were changed.
     * Tiered records cannot be read while tiered storage is paused, so a consumer that connected too early will have
     * skipped them.
     */
    int commitOffsets() {
        OffsetsTopic offsetsTopic = callWithRetries(
                "describe " + OffsetsTopic.NAME, () -> CompletableFuture.completedFuture(OffsetsTopic.describe(kafka)));
        int changed = 0;
        for (var group : plan.groups().entrySet()) {
            String id = group.getKey();
            var present = callLeaders(
                    "read the offsets of group " + id,
                    offsetsTopic.partitionOf(id),
                    timeoutMs -> admin.listConsumerGroupOffsets(
                                    id, new ListConsumerGroupOffsetsOptions().timeoutMs(timeoutMs))
                            .partitionsToOffsetAndMetadata());
            Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
            for (SettingsBackup.Position saved : group.getValue()) {
                Optional<Integer> epoch = Optional.of(saved.leaderEpoch()).filter(known -> known >= 0);
                offsets.put(
                        new TopicPartition(saved.topic(), saved.partition()),
                        new OffsetAndMetadata(saved.offset(), epoch, saved.metadata()));
            }
            offsets.entrySet().removeIf(saved -> {
                OffsetAndMetadata committed = present.get(saved.getKey());
                return committed != null
                        && committed.offset() == saved.getValue().offset();
            });
            if (!offsets.isEmpty()) {
                callLeaders(
                        "commit offsets for group " + id + " (its consumers must be stopped)",
                        offsetsTopic.partitionOf(id),
                        timeoutMs -> admin.alterConsumerGroupOffsets(
                                        id, offsets, new AlterConsumerGroupOffsetsOptions().timeoutMs(timeoutMs))
                                .all());
                changed++;
            }
        }
        return changed;
    }

    /**
     * Aborts the transactions that began in a tiered segment but whose end was lost. Their outcome is unknown, and no
     * coordinator would ever complete them.
     */
    void abortOpenTransactions(Consumer<String> report) {
        for (List<Plan.Partition> batch : Lists.partition(plan.tiered(), KafkaClients.PER_REQUEST)) {
            List<TopicPartition> names =
                    batch.stream().map(Plan.Partition::name).toList();
            var producers = callLeaders(
                    "describe the producers",
                    names,
                    timeoutMs -> admin.describeProducers(names, new DescribeProducersOptions().timeoutMs(timeoutMs))
                            .all());
            producers.forEach(
                    (partition, state) -> state.activeProducers().forEach(each -> abort(partition, each, report)));
        }
    }

    private void abort(TopicPartition partition, ProducerState producer, Consumer<String> report) {
        OptionalLong start = producer.currentTransactionStartOffset();
        if (start.isPresent() && producer.producerId() < plan.firstProducerId()) {
            int coordinator = producer.coordinatorEpoch().orElse(0);
            var open = new AbortTransactionSpec(
                    partition, producer.producerId(), (short) producer.producerEpoch(), coordinator);
            callLeaders(
                    "abort a transaction in " + partition,
                    List.of(partition),
                    timeoutMs -> admin.abortTransaction(open, new AbortTransactionOptions().timeoutMs(timeoutMs))
                            .all());
            report.accept("aborted the transaction from offset " + start.getAsLong() + " of " + partition
                    + ", whose end was not tiered");
        }
    }

    /**
     * Reads the first and the last restored record of each partition that still has restored records, and returns the
     * number of such partitions.
     */
    int readEnds() {
        var starts = offsets(OffsetSpec.earliest());
        List<Plan.Partition> partitions = plan.tiered().stream()
                .filter(partition ->
                        starts.apply(partition).offset() < partition.log().end())
                .toList();
        kafka.consume("serve the tiered records", READER, consumer -> {
            for (List<Plan.Partition> batch : Lists.partition(partitions, READS_AT_ONCE)) {
                read(consumer, batch, partition -> starts.apply(partition).offset());
                read(consumer, batch, partition -> partition.log().end() - 1);
            }
        });
        return partitions.size();
    }

    private void read(
            KafkaConsumer<byte[], byte[]> consumer,
            List<Plan.Partition> partitions,
            Function<Plan.Partition, Long> offset) {
        Map<TopicPartition, Long> waiting = new HashMap<>();
        partitions.forEach(partition -> waiting.put(partition.name(), offset.apply(partition)));
        consumer.assign(waiting.keySet());
        waiting.forEach(consumer::seek);
        Deadline deadline = Deadline.in(timeout);
        while (!waiting.isEmpty()) {
            if (deadline.passed()) {
                throw CommandException.kafka(
                        "the brokers did not return any tiered records of " + Formats.some(waiting.keySet())
                                + ". Look for the reason in their logs, check their access to the catalogue and the"
                                + " bucket, and run this again",
                        null);
            }
            showStep("reading " + partitions.get(0).name());
            consumer.assign(waiting.keySet());
            consumer.poll(PAUSE);
            // Check the position rather than the records, because poll() does not return transaction markers.
            waiting.entrySet().removeIf(sought -> consumer.position(sought.getKey()) > sought.getValue());
        }
    }

    /** Decides for each topic with restored segments which of its saved limits can be set again. */
    List<RetentionChange> planRetention() {
        Set<String> tiered = plan.tiered().stream().map(Plan.Partition::topic).collect(Collectors.toSet());
        Function<String, TopicInfo> current = kafka.settings(tiered);
        BrokerDefaults defaults = brokerDefaults();
        return plan.topics().stream()
                .filter(topic -> tiered.contains(topic.name()))
                .map(topic ->
                        RetentionChange.of(topic, current.apply(topic.name()).config(), defaults))
                .toList();
    }

    private BrokerDefaults brokerDefaults() {
        List<ConfigResource> brokers = runningBrokers().stream()
                .map(id -> new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(id)))
                .toList();
        var configs = callWithRetries(
                "describe the brokers' settings",
                () -> admin.describeConfigs(brokers).all());
        return new BrokerDefaults(configs.values().stream()
                .map(config -> config.entries().stream()
                        .filter(entry -> entry.value() != null)
                        .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value)))
                .toList());
    }

    /**
     * Applies the saved limits, after which brokers delete whatever has expired. All changes are validated first, so
     * nothing is changed if Kafka rejects the limits of any topic.
     */
    void resumeRetention(List<RetentionChange> planned) {
        // Check again, because Kafka cannot change a setting conditionally, and the forecast may have taken a while.
        if (!Set.copyOf(planRetention()).containsAll(planned)) {
            throw CommandException.refused(
                    "someone has just changed a topic's retention, so retention was not resumed for any"
                            + " topic; run this again");
        }
        List<Map<ConfigResource, Collection<AlterConfigOp>>> requests =
                Lists.partition(planned, KafkaClients.PER_REQUEST).stream()
                        .map(this::acceptedOperations)
                        .toList();
        for (Map<ConfigResource, Collection<AlterConfigOp>> request : requests) {
            callWithRetries(
                    "set the topics' retention",
                    () -> admin.incrementalAlterConfigs(request).all());
        }
    }

    /**
     * Returns the operations for these changes, after Kafka has validated them. Whether Kafka rejects a local limit
     * that exceeds the total limit depends on where the local limit is set, so we lower the local limit only if the
     * first attempt is rejected.
     */
    private Map<ConfigResource, Collection<AlterConfigOp>> acceptedOperations(List<RetentionChange> changes) {
        Map<ConfigResource, Collection<AlterConfigOp>> operations = new HashMap<>();
        changes.forEach(change -> operations.put(change.resource(), change.operations()));
        var firstAnswers = validate(operations);
        for (RetentionChange change : changes) {
            var accepted =
                    Objects.requireNonNull(firstAnswers.get(change.resource())).thenApply(unused -> true);
            if (kafka.getUnless(InvalidConfigurationException.class, acceptRetentionOf(change.resource()), accepted)
                    .isEmpty()) {
                operations.put(change.resource(), change.operationsWithLocalLimits());
            }
        }
        validate(operations).forEach((topic, answer) -> kafka.get(acceptRetentionOf(topic), answer));
        return operations;
    }

    private Map<ConfigResource, KafkaFuture<Void>> validate(Map<ConfigResource, Collection<AlterConfigOp>> operations) {
        return admin.incrementalAlterConfigs(operations, new AlterConfigsOptions().validateOnly(true))
                .values();
    }

    private static String acceptRetentionOf(ConfigResource topic) {
        return "accept the saved retention of " + topic.name() + " (--keep-retention skips a topic)";
    }

    /**
     * Like {@link #callWithRetries}, for a request that goes to the leaders of some partitions.
     *
     * @param request receives its time limit in milliseconds
     */
    private <T> T callLeaders(String action, Collection<TopicPartition> partitions, IntFunction<Future<T>> request) {
        return callWithRetries(
                action,
                () -> request.apply(kafka.awaitLeaders(action, partitions).timeoutMs()));
    }

    /** Sends a request, and retries retriable errors until the timeout, because the brokers may still be starting. */
    private <T> T callWithRetries(String action, Supplier<Future<T>> request) {
        Deadline deadline = Deadline.in(timeout);
        while (true) {
            try {
                return kafka.get(action, request.get());
            } catch (CommandException e) {
                if (deadline.passed() || !(e.getCause() instanceof RetriableException)) {
                    throw e;
                }
                pause("waiting to " + action);
            }
        }
    }

    private void pause(String text) {
        showStep(text);
        LockSupport.parkNanos(PAUSE.toNanos());
    }

    private void showStep(String text) {
        if (stopped.getAsBoolean()) {
            throw CommandException.refused("stopped; run this again to finish the restore");
        }
        progress.showStatus(() -> text);
    }
}

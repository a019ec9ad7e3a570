package dev.shelfmark.tool.restore.finish;

import com.google.common.collect.Maps;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.backup.CommittedRecords;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup.SavedRecord;
import dev.shelfmark.tool.support.console.Shell;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.ReplicationWait;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;

/**
 * Writes the saved records of compacted topics, which get new offsets. We first read what a topic holds, so that a run
 * that follows a failed or killed one writes only the rest.
 */
final class SavedRecords {
    /** More than a batch with one record needs, not counting the record's key, value and headers. */
    private static final int BYTES_PER_BATCH = 128;

    private static final int BYTES_PER_HEADER = 10;

    /** Twice what a backup saves of one topic. */
    private static final int MAX_REQUEST_BYTES = 32 * 1024 * 1024;

    private final NewCluster cluster;
    private final Plan plan;
    private final String forKafkasTools;

    /** @param forKafkasTools the options with which Kafka's own tools reach the cluster */
    SavedRecords(NewCluster cluster, Plan plan, String forKafkasTools) {
        this.cluster = cluster;
        this.plan = plan;
        this.forKafkasTools = forKafkasTools;
    }

    /** What is left to do for a topic. */
    record Pending(TopicInfo topic, List<SavedRecord> missing, long foreign) {}

    /** Reads the topics, and fails if the brokers would reject a missing record's timestamp. */
    List<Pending> pending() {
        List<Pending> all = new ArrayList<>();
        for (Plan.Topic topic : plan.topics()) {
            if (!topic.records().isEmpty()) {
                TopicContents contents = new TopicContents(topic.records());
                read(topic, contents);
                TopicInfo settings =
                        cluster.kafka().settings(List.of(topic.name())).apply(topic.name());
                Pending pending = new Pending(settings, contents.missing(), contents.foreign());
                requireAcceptedTimes(pending, Instant.now(), forKafkasTools);
                all.add(pending);
            }
        }
        return all;
    }

    private void read(Plan.Topic topic, TopicContents contents) {
        Map<TopicPartition, Long> firstOffsets = topic.partitions().stream()
                .collect(Collectors.toMap(
                        Plan.Partition::name, partition -> partition.log().end()));
        var replication = new ReplicationWait(
                cluster.kafka(),
                topic.name(),
                plan.firstProducerId(),
                () -> cluster.showStep("reading " + topic.name()));
        Map<TopicPartition, Long> ends =
                Maps.transformValues(replication.await(firstOffsets, Deadline.in(cluster.timeout())), LogRange::end);
        CommittedRecords records = new CommittedRecords(cluster.kafka(), topic.name());
        if (!records.awaitTransactions(ends, Deadline.in(cluster.timeout()), cluster.progress())
                .isEmpty()) {
            throw CommandException.refused("a client has an open transaction in " + topic.name()
                    + ", which hides whether the saved records are there. Stop that client, and run this again");
        }
        records.forEach(List.copyOf(ends.keySet()), contents::add);
    }

    /** Names the setting by which the brokers would reject a record, because their own error does not. */
    static void requireAcceptedTimes(Pending pending, Instant now, String forKafkasTools) {
        Config config = pending.topic().config();
        ConfigEntry type = config.get(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG);
        if (type == null || !"CreateTime".equals(type.value())) {
            return;
        }
        Map<String, String> exceeded = new TreeMap<>();
        for (SavedRecord saved : pending.missing()) {
            long ageMs = now.toEpochMilli() - saved.timestampMs();
            ConfigEntry limit = config.get(
                    ageMs < 0
                            ? TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG
                            : TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG);
            if (saved.timestampMs() >= 0 && limit != null && Math.abs(ageMs) > Long.parseLong(limit.value())) {
                exceeded.put(limit.name(), limit.value());
            }
        }
        if (!exceeded.isEmpty()) {
            String name = pending.topic().name();
            String alter =
                    "kafka-configs.sh " + forKafkasTools + " --alter --topic " + Shell.quote(name) + " --add-config ";
            throw CommandException.refused("the timestamps of some saved records of " + name
                            + " are further from the present than its " + settings(exceeded) + " allows")
                    .withSteps(List.of(
                            "Lift the limit:\n" + alter
                                    + settings(Maps.transformValues(exceeded, limit -> Long.MAX_VALUE)),
                            "Run this command again.",
                            "Set the limit back:\n" + alter + settings(exceeded)));
        }
    }

    private static String settings(Map<String, ?> values) {
        return values.entrySet().stream().map(Object::toString).collect(Collectors.joining(","));
    }

    /**
     * Writes a topic's missing records in their order. The topic may have accepted a large record only because it was
     * compressed. Such a record is therefore sent alone, so that no other is repeated or overtakes it if it is rejected.
     */
    void write(Pending pending) {
        String topic = pending.topic().name();
        cluster.showStep("writing the records of " + topic);
        List<SavedRecord> fitting = new ArrayList<>();
        for (SavedRecord saved : pending.missing()) {
            if (largestBatchOf(saved) <= pending.topic().maxMessageBytes()) {
                fitting.add(saved);
            } else {
                send(topic, fitting, "none");
                fitting.clear();
                sendAlone(topic, saved);
            }
        }
        send(topic, fitting, "none");
    }

    private void sendAlone(String topic, SavedRecord saved) {
        try {
            send(topic, List.of(saved), "none");
        } catch (CommandException e) {
            e.rethrowUnlessCausedBy(RecordTooLargeException.class);
            // We do not begin with compression, because that makes other records slightly larger.
            send(topic, List.of(saved), "zstd");
        }
    }

    private void send(String topic, List<SavedRecord> records, String compression) {
        if (!records.isEmpty()) {
            cluster.kafka()
                    .produce(
                            "write the saved records of " + topic,
                            Map.of("compression.type", compression, "max.request.size", MAX_REQUEST_BYTES),
                            records.stream()
                                    .map(saved -> toProducerRecord(topic, saved))
                                    .toList());
        }
    }

    private static long largestBatchOf(SavedRecord saved) {
        long bytes = BYTES_PER_BATCH + (long) saved.key().length + saved.value().length;
        for (Header header : headers(saved)) {
            bytes += BYTES_PER_HEADER
                    + (long) header.key().getBytes(StandardCharsets.UTF_8).length
                    + (header.value() == null ? 0 : header.value().length);
        }
        return bytes;
    }

    private static List<Header> headers(SavedRecord saved) {
        List<Header> headers = new ArrayList<>();
        saved.headers().forEach(header -> header.forEach((key, value) -> headers.add(new RecordHeader(key, value))));
        return headers;
    }

    private static ProducerRecord<byte[], byte[]> toProducerRecord(String topic, SavedRecord saved) {
        Long timestamp = saved.timestampMs() < 0 ? null : saved.timestampMs();
        return new ProducerRecord<>(topic, saved.partition(), timestamp, saved.key(), saved.value(), headers(saved));
    }
}

package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.MetadataReader;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.MetadataTopic.Offsets;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Keeps Kafka's own manager from using the metadata topic while the catalogue is the source of truth. The cutover
 * marker is one plain-text record in each partition. Kafka's own manager cannot parse it and never becomes ready, so a
 * broker that starts with its old settings cannot serve reads or delete data on the basis of outdated metadata.
 */
public final class CutoverMarker {
    /**
     * Kafka reads the first letter as a version, and logs "unknown frame version 83". Our documentation quotes that.
     * These bytes must never change, because every release has to recognise the marker of every other.
     */
    private static final String MARK = "Shelfmark fence: ";

    private static final String TEXT = MARK
            + "the metadata of this cluster's tiered segments has moved to a Shelfmark catalogue, and this topic is out"
            + " of date. This record stops Kafka's own manager on purpose. Do not delete it or the topic:"
            + " brokers would delete tiered data. Start the broker with the Shelfmark plugin. To return to Kafka's own"
            + " manager, run 'shelfmark rollback'.";

    /** The message that tells the operator that the cutover marker is in place. */
    public static final String IN_PLACE =
            MetadataTopic.NAME + " is marked as out of date: Kafka's own manager cannot use it any more";

    /** The message that follows {@link #putFirst}. */
    public static final String WRITTEN =
            "wrote the cutover marker: a broker without the plugin cannot delete tiered data";

    private static final Duration FOR_A_NEW_TOPIC = Duration.ofSeconds(30);
    private static final Duration POLL = Duration.ofMillis(200);
    private static final int MOST_REPLICAS = 3;

    private CutoverMarker() {}

    /** Whether a record is a cutover marker. */
    public static boolean is(MetadataRecord record) {
        byte[] value = record.value();
        return value != null && new String(value, StandardCharsets.US_ASCII).startsWith(MARK);
    }

    /** Counts the partitions that end with a cutover marker. */
    public static int count(Brokers kafka, MetadataTopic topic) {
        return countAt(kafka, topic, offsets -> Math.max(offsets.start(), offsets.end() - 1));
    }

    /**
     * Whether the topic has records, and no partition begins or ends with a marker. We look at both ends, because an
     * unfinished rollback leaves records after the marker.
     */
    static boolean hasOnlyMetadata(Brokers kafka, MetadataTopic topic) {
        return topic.records() > 0 && count(kafka, topic) == 0 && countAt(kafka, topic, Offsets::start) == 0;
    }

    private static int countAt(Brokers kafka, MetadataTopic topic, ToLongFunction<Offsets> position) {
        List<MetadataRecord> found = new ArrayList<>();
        try (MetadataReader reader = kafka.metadataTopic().reader()) {
            for (Offsets offsets : topic.partitions()) {
                long from = position.applyAsLong(offsets);
                long end = Math.min(from + 1, offsets.end());
                reader.read(offsets.partition(), from, end, (records, next) -> found.addAll(records));
            }
        }
        return (int) found.stream().filter(CutoverMarker::is).count();
    }

    /**
     * Whether Kafka's own manager may be keeping metadata in the topic, because some partition ends with a record that is
     * not a cutover marker.
     */
    public static boolean topicMayBeInUse(Brokers kafka) {
        MetadataTopic topic = kafka.metadataTopic().describe().orElse(null);
        if (topic == null) {
            return false;
        }
        long withRecords = topic.partitions().stream()
                .filter(offsets -> offsets.end() > offsets.start())
                .count();
        return withRecords > 0 && count(kafka, topic) < withRecords;
    }

    /** Whether the topic holds metadata, or has ever held any. */
    public static boolean topicHasHistory(Brokers kafka) {
        return kafka.metadataTopic()
                        .describe()
                        .filter(topic -> topic.removed() > 0)
                        .isPresent()
                || topicMayBeInUse(kafka);
    }

    /**
     * Returns a warning if the topic's retention would delete a marker, as it does if the brokers have auto-created the
     * topic. A ready cluster should get its marker all the same, because it is unprotected without one.
     */
    public static Optional<String> expiryWarning(Brokers kafka) {
        return kafka.metadataTopic()
                .describe()
                .flatMap(topic -> MetadataTopic.whyRecordsExpire(topic.settings()))
                .map(why -> "the cutover marker will not last, because " + why + ". " + MetadataTopic.RETENTION_ADVICE);
    }

    /**
     * Writes the marker of a cluster that has never used Kafka's own manager, as long as the cluster's record stays
     * the same.
     *
     * @param newTopic the number of partitions with which to create the topic, or empty if the topic exists
     */
    public static void putFirst(
            Brokers kafka, Optional<Integer> newTopic, ClusterRecords records, ClusterRecord cluster) {
        newTopic.ifPresent(partitions -> createTopic(kafka, partitions, () -> {}));
        MetadataTopic topic = kafka.metadataTopic()
                .describe()
                .orElseThrow(() -> CommandException.kafka("the brokers do not know the new topic yet", null));
        put(kafka, topic, () -> {
            if (!records.get(cluster.clusterId()).equals(cluster)) {
                throw CommandException.refused("someone else changed the cluster's record meanwhile");
            }
        });
    }

    /**
     * Appends a cutover marker to each partition.
     *
     * @param beforeEach throws if the cluster's record has changed, so that a suspended command cannot mark the topic after a
     *     rollback
     */
    public static void put(Brokers kafka, MetadataTopic topic, Runnable beforeEach) {
        kafka.metadataTopic().write(writer -> {
            for (Offsets offsets : topic.partitions()) {
                beforeEach.run();
                writer.accept(offsets.partition(), TEXT.getBytes(StandardCharsets.US_ASCII));
            }
        });
    }

    /**
     * Creates the metadata topic that the marker needs, and waits for up to 30 seconds until the brokers know it.
     *
     * @param checkCancelled throws if the command was stopped
     */
    public static void createTopic(Brokers kafka, int partitions, Runnable checkCancelled) {
        int running = kafka.activeBrokers().size();
        kafka.metadataTopic().create(partitions, (short) Math.min(MOST_REPLICAS, running));
        Deadline.in(FOR_A_NEW_TOPIC).await(POLL, () -> {
            checkCancelled.run();
            return isKnown(kafka);
        });
    }

    private static boolean isKnown(Brokers kafka) {
        try {
            return kafka.metadataTopic().describe().isPresent();
        } catch (CommandException e) {
            // Describing the topic fails until all brokers know it. If the failure lasts, the caller's next request
            // will report it.
            return false;
        }
    }
}

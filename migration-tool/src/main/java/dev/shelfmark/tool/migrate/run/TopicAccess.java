package dev.shelfmark.tool.migrate.run;

import dev.shelfmark.tool.migrate.shared.Cancellation;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.Map;

/**
 * The operations on Kafka's metadata topic that {@code migrate} and {@code rollback} need. Nothing is cached, so each
 * call asks the brokers.
 */
public final class TopicAccess {

    private final Brokers kafka;
    private final StateChanges state;
    private final Cancellation cancellation;

    public TopicAccess(Brokers kafka, StateChanges state, Cancellation cancellation) {
        this.kafka = kafka;
        this.state = state;
        this.cancellation = cancellation;
    }

    /** Describes the metadata topic. Fails if it is missing or compacted. */
    public MetadataTopic describe() {
        MetadataTopic topic = kafka.metadataTopic()
                .describe()
                .orElseThrow(() -> CommandException.refused(
                        "the cluster has no topic " + MetadataTopic.NAME + " any more; run the same command again"));
        TopicRules.compaction(topic.settings()).ifPresent(Obstacle::stopIfError);
        return topic;
    }

    /** Fails unless the metadata topic accepts and keeps all records. Its settings may change while brokers are restarted. */
    public void requireUsable() {
        TopicInfo settings = describe().settings();
        TopicRules.retention(settings).ifPresent(Obstacle::stopIfError);
        TopicRules.messageSize(settings).ifPresent(Obstacle::stopIfError);
    }

    /** Fails if the client's settings keep a consumer from being created. */
    public void requireConsumer() {
        kafka.metadataTopic().reader().close();
    }

    /** Fails if the client's settings keep a producer from being created. Writes nothing. */
    public void requireProducer() {
        kafka.metadataTopic().write(writer -> {});
    }

    /** Creates the metadata topic of a ready cluster that has none, if {@code --metadata-topic-partitions} was given. */
    public void createIfAsked(MigrationOptions options) {
        Integer partitions = options.metadataTopicPartitions;
        if (partitions == null || kafka.metadataTopic().exists()) {
            return;
        }
        CutoverMarker.createTopic(kafka, partitions, cancellation::check);
    }

    /** Counts the partitions that end with a cutover marker. */
    public int countMarkers() {
        return CutoverMarker.count(kafka, describe());
    }

    /** Appends a cutover marker to each partition, and returns each partition's end offset afterwards. */
    public Map<Integer, Long> putMarkers() {
        CutoverMarker.put(kafka, describe(), state::requireUnchangedRecord);
        return describe().ends();
    }

    /** Returns the obstacle for an import that finds a cutover marker, with the steps of a recovery. */
    public Obstacle outdated(String recovery) {
        return Obstacle.error(
                Obstacle.Kind.CUTOVER_MARKER_FOUND,
                "cluster " + kafka.clusterId() + " was migrated before, so " + MetadataTopic.NAME
                        + " is marked as out of date and lacks the segments that were tiered since then",
                "Check whether --config points to the wrong database or to an older copy. If the"
                        + " catalogue is gone, " + recovery);
    }
}

package dev.shelfmark.tool.migrate.run;

import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacle.Kind;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.Optional;

/** Finds settings of the metadata topic that rule out a migration or a rollback. */
public final class TopicRules {
    /** Follows all advice to protect records with a topic's settings. */
    public static final String MANAGED_TOPICS = "If a tool manages the topic, change its settings there, for example in"
            + " Strimzi's KafkaTopic, or the tool will undo the change";

    private static final String TOPIC = "the topic " + MetadataTopic.NAME;

    /**
     * The producer's default {@code batch.size}. A rollback fills its batches up to this size. The cutover marker is
     * smaller.
     */
    private static final int BATCH_BYTES = 16_384;

    private TopicRules() {}

    /**
     * Returns an obstacle if the metadata topic is compacted. Compaction needs keys, and the records have none in the
     * format that this build supports.
     */
    public static Optional<Obstacle> compaction(TopicInfo settings) {
        if (!settings.cleanupPolicy().contains("compact")) {
            return Optional.empty();
        }
        return Optional.of(Obstacle.error(
                Kind.TOPIC_COMPACTED,
                TOPIC + " is compacted (cleanup.policy=" + settings.cleanupPolicy() + ")",
                "If someone set this policy manually, set it to delete. If Kafka set it, the topic uses"
                        + " a newer format (remote.log.metadata.version 1 or 2), which needs a newer Shelfmark"));
    }

    /**
     * Returns an obstacle if the metadata topic deletes old records, which would eventually include the cutover marker.
     */
    public static Optional<Obstacle> retention(TopicInfo settings) {
        return MetadataTopic.whyRecordsExpire(settings)
                .map(why -> Obstacle.error(
                        Kind.TOPIC_RETENTION, why, MetadataTopic.RETENTION_ADVICE + ". " + MANAGED_TOPICS));
    }

    /** Returns an obstacle if the metadata topic would reject the batches that a cutover or a rollback writes. */
    public static Optional<Obstacle> messageSize(TopicInfo settings) {
        long limit = settings.maxMessageBytes();
        if (limit < 0 || limit >= BATCH_BYTES) {
            return Optional.empty();
        }
        return Optional.of(Obstacle.error(
                Kind.TOPIC_MESSAGE_SIZE,
                TOPIC + " has max.message.bytes=" + limit + ", but a cutover and a rollback need " + BATCH_BYTES,
                "Raise it with kafka-configs.sh"));
    }
}

package dev.shelfmark.tool.migrate.preflight;

import dev.shelfmark.tool.migrate.importer.EventDecoder;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.MetadataReader;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.MetadataTopic.Offsets;
import dev.shelfmark.tool.support.kafka.TopicStatus.Presence;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;

/**
 * Finds tiered topics that an ACL hides from this login. Brokers silently omit such a topic from
 * every list, so only the events in the metadata topic reveal its name.
 */
public final class HiddenTopics {

    private static final String AUTHORIZER = "authorizer.class.name";

    private final Migration run;
    private final Map<Uuid, String> withEvents = new ConcurrentHashMap<>();

    public HiddenTopics(Migration run) {
        this.run = run;
    }

    /**
     * Reads the whole metadata topic to find hidden topics. Only a dry run needs this, because a real run sees the
     * events during its import.
     */
    public static Optional<Obstacle> search(Migration run) {
        if (hasNoAuthorizer(run)) {
            return Optional.empty();
        }
        HiddenTopics hidden = new HiddenTopics(run);
        // Skip unreadable records, because the import will report them.
        EventDecoder decoder = new EventDecoder(unreadable -> true, hidden::observe);
        MetadataTopic topic = run.topic().describe();
        run.progress().startBar(topic.records());
        try (MetadataReader reader = run.kafka().metadataTopic().reader()) {
            for (Offsets offsets : topic.partitions()) {
                reader.read(offsets.partition(), offsets.start(), offsets.end(), (records, position) -> {
                    records.forEach(record -> decoder.decode(record, reason -> {}));
                    run.progress().advance(records.size());
                    run.cancellation().check();
                });
            }
        }
        run.progress().end();
        return hidden.find();
    }

    private static boolean hasNoAuthorizer(Migration run) {
        return run.kafka().brokerSettings(run.knownBrokers()).values().stream()
                .flatMap(settings -> Optional.ofNullable(settings.get(AUTHORIZER)).stream())
                .anyMatch(setting -> setting.value() == null || setting.value().isEmpty());
    }

    /** Returns the names of those of these topics that this login may not describe. */
    public static Set<String> among(Migration run, Map<Uuid, String> topics) {
        return run.kafka().namesOf(topics, Presence.HIDDEN::equals);
    }

    /** Notes the topic of an event. Pass this method to an {@link EventDecoder}. */
    public void observe(MetadataRecord record, RemoteLogMetadata event) {
        TopicIdPartition partition = event.topicIdPartition();
        withEvents.putIfAbsent(partition.topicId(), partition.topic());
    }

    /**
     * Returns a warning if an observed topic is hidden. This cannot be an error, because a deleted topic looks the
     * same.
     */
    public Optional<Obstacle> find() {
        Set<String> names = among(run, withEvents);
        if (names.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(Obstacle.warning(
                Obstacle.Kind.HIDDEN_TOPICS,
                "an ACL hides tiered topics from this login: " + Obstacles.some(names)
                        + ". Their metadata is imported, but the command cannot check that every tiered offset has a segment,"
                        + " or that a restart is safe from late replicas",
                "Unless these topics were deleted, this login must be able to describe them. " + Acls.ADVICE));
    }
}

package dev.shelfmark.tool.migrate.preflight;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.migrate.comparison.PartitionSets;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.run.TopicRules;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.cluster.StaleOffsets;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;

/** The topics whose tiering was turned off under Kafka's own manager, and which would lose records if it came back. */
public final class UntieredTopics {
    private static final int WRITERS = 8;

    private final Migration run;
    private final Instant offAt;

    /** The partitions with {@link StaleOffsets}, and the names of their topics. */
    private final Map<PartitionKey, String> stale = new HashMap<>();

    /** The topics that still have segments, because Kafka has given up their deletion. */
    private final Set<String> withLeftovers = new TreeSet<>();

    /** Compares the brokers' topics with what has been imported. */
    public UntieredTopics(Migration run) {
        this.run = run;
        this.offAt = run.now();
        Map<Uuid, TopicInfo> topics = run.kafka().topics();
        for (ListedPartition partition :
                run.store().listing().partitions(run.clusterId()).beforeEachPage(run.cancellation()::check)) {
            TopicInfo topic = topics.get(KafkaMapping.uuid(partition.key().topicId()));
            if (topic == null || !topic.isTieringOff()) {
                continue;
            }
            if (partition.liveSegments() == 0) {
                stale.put(partition.key(), topic.name());
            } else {
                withLeftovers.add(topic.name());
            }
        }
        new PartitionSets(run.store(), run.cancellation()::check)
                .summaries(List.copyOf(stale.keySet()))
                .forEach((key, summary) -> {
                    if (!StaleOffsets.existIn(summary)) {
                        stale.remove(key);
                    }
                });
    }

    public Set<String> names() {
        Set<String> names = new TreeSet<>(withLeftovers);
        names.addAll(stale.values());
        return names;
    }

    /** Asks the operator to leave tiering off, because only the cutover can make these topics safe. */
    public void warnBeforeCutover() {
        Set<String> names = names();
        if (!names.isEmpty()) {
            run.progress()
                    .note("leave tiering off for " + String.join(", ", names) + " until the migration is complete,"
                            + " because Kafka's own manager would not upload the records that are on disk");
        }
    }

    /**
     * Withdraws the stale offsets, and says what to do about the leftovers. The catalogue then differs from Kafka's cache
     * on purpose, so call this only once the cutover can no longer be undone, and the whole topic has been imported.
     */
    public void makeSafe() {
        if (!stale.isEmpty()) {
            withdraw();
            run.progress()
                    .warning("tiering is off for " + String.join(", ", new TreeSet<>(stale.values())) + ". "
                            + StaleOffsets.KEEP_LOCAL_RECORDS + ". " + TopicRules.MANAGED_TOPICS);
        }
        withLeftovers.forEach(
                topic -> run.progress().warning("after the migration, " + StaleOffsets.leaveTieringOff(topic)));
    }

    private void withdraw() {
        run.state().requireUnchangedRecord();
        try (Workers writers = new Workers(WRITERS, WRITERS, run.cancellation()::stopped)) {
            for (PartitionKey key : stale.keySet()) {
                writers.start(
                        () -> {
                            StaleOffsets.withdraw(run.store(), key, offAt, run.cancellation()::check);
                            return key;
                        },
                        done -> {});
            }
            writers.finish();
        }
    }
}

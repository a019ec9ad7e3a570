package dev.shelfmark.tool.migrate;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.cluster.StaleOffsets;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;

/** Makes it safe to turn tiering on again for the topics whose tiering was turned off under Kafka's own manager. */
final class UntieredTopics {
    private static final int WRITERS = 8;

    private UntieredTopics() {}

    /**
     * Withdraws the {@link StaleOffsets} of these topics. The catalogue then differs from Kafka's cache on purpose, so
     * call this only once the cutover can no longer be undone, and the whole topic has been imported.
     */
    static void withdrawOffsets(Migration run) {
        Instant now = run.context.now();
        Map<Uuid, TopicInfo> topics = run.kafka.topics();
        List<PartitionKey> empty = new ArrayList<>();
        Set<String> withLeftovers = new TreeSet<>();
        for (ListedPartition partition :
                run.store.listing().partitions(run.clusterId).beforeEachPage(run.cancellation::check)) {
            TopicInfo topic = topics.get(KafkaMapping.uuid(partition.key().topicId()));
            if (topic == null || !topic.isTieringOff()) {
                continue;
            }
            if (partition.liveSegments() == 0) {
                empty.add(partition.key());
            } else {
                withLeftovers.add(topic.name());
            }
        }
        withdraw(run, empty, now);
        if (!withLeftovers.isEmpty()) {
            run.progress.warning("Kafka has not deleted all segments of "
                    + Formats.count(withLeftovers.size(), "topic") + " whose tiering is off, and would lose records if"
                    + " tiering came back. After the migration, run 'shelfmark repair --yes --retire "
                    + String.join(",", withLeftovers) + "', and leave tiering off until 'shelfmark check' no longer"
                    + " reports LEFTOVER_SEGMENT");
        }
    }

    private static void withdraw(Migration run, List<PartitionKey> partitions, Instant now) {
        List<PartitionKey> stale = new PartitionSets(run.store, run.cancellation::check)
                .summaries(partitions).entrySet().stream()
                        .filter(partition -> StaleOffsets.existIn(partition.getValue()))
                        .map(Map.Entry::getKey)
                        .toList();
        if (stale.isEmpty()) {
            return;
        }
        run.state.requireUnchangedRecord();
        try (Workers writers = new Workers(WRITERS, WRITERS, run.cancellation::stopped)) {
            for (PartitionKey key : stale) {
                writers.start(
                        () -> {
                            StaleOffsets.withdraw(run.store, key, now, run.cancellation::check);
                            return key;
                        },
                        done -> {});
            }
            writers.finish();
        }
        run.progress.line("withdrew the highest offsets of " + Formats.count(stale.size(), "partition")
                + " whose tiering is off, so that all records on disk are uploaded if tiering comes back");
    }
}

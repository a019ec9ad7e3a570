package dev.shelfmark.tool.migrate;

import dev.shelfmark.tool.support.kafka.MetadataReader;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.MetadataTopic.Offsets;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Keeps Kafka's own manager from using the metadata topic while the catalogue is the source of truth. The cutover marker is one
 * record of plain text in each partition. Kafka's manager stops reading there and never becomes ready, so a broker that
 * starts with its old settings neither answers from outdated metadata nor deletes by it.
 */
final class CutoverMarker {
    /** Kafka takes the first letter for a version, and logs "unknown frame version 83". The pages quote that. */
    private static final String MARK = "Shelfmark fence: ";

    private static final String TEXT = MARK
            + "the metadata of this cluster's tiered segments has moved to a Shelfmark catalogue, and this topic is out"
            + " of date. This record stops Kafka's own metadata manager on purpose. Do not delete it or the topic:"
            + " brokers would delete tiered data. Start the broker with the Shelfmark plugin. To return to Kafka's"
            + " manager, run 'shelfmark rollback'.";

    /** Tells the operator that the cutover marker stands. */
    static final String IN_PLACE =
            MetadataTopic.NAME + " is marked as out of date: Kafka's own manager cannot use it any more";

    private CutoverMarker() {}

    /** Whether a record is a cutover marker. */
    static boolean is(MetadataRecord record) {
        byte[] value = record.value();
        return value != null && new String(value, StandardCharsets.US_ASCII).startsWith(MARK);
    }

    /** Returns the obstacle that a cutover marker is for an import. */
    static Obstacle outdatedTopic(String clusterId) {
        return Obstacle.error(
                Obstacle.Kind.TOPIC_FENCED,
                "cluster " + clusterId + " was migrated before: " + MetadataTopic.NAME
                        + " is marked as out of date, and lacks what was tiered since",
                "If this database is another one or an older copy, check --config. If the catalogue is gone, "
                        + Migration.RECOVERY);
    }

    /** Counts the partitions that end with a cutover marker. */
    static int count(Migration run) {
        List<MetadataRecord> last = new ArrayList<>();
        try (MetadataReader reader = run.kafka.reader()) {
            for (Offsets offsets : run.topic().partitions()) {
                long from = Math.max(offsets.start(), offsets.end() - 1);
                reader.read(offsets.partition(), from, offsets.end(), (records, position) -> last.addAll(records));
            }
        }
        return (int) last.stream().filter(CutoverMarker::is).count();
    }

    /** Appends a cutover marker to each partition, and returns the offset after it by partition. */
    static Map<Integer, Long> put(Migration run) {
        List<Offsets> partitions = run.topic().partitions();
        run.kafka.write(topic -> {
            for (Offsets offsets : partitions) {
                run.requireUnchangedRecord();
                topic.accept(offsets.partition(), TEXT.getBytes(StandardCharsets.US_ASCII));
            }
        });
        return run.topic().ends();
    }
}

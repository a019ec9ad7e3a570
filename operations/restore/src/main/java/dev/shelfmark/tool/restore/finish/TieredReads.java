package dev.shelfmark.tool.restore.finish;

import com.google.common.collect.Lists;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/** Tests that the brokers serve the restored records. */
final class TieredReads {
    /** By default, a broker queues up to 100 remote reads and rejects any further ones. */
    private static final int READS_AT_ONCE = 50;

    private static final Map<String, Object> READER =
            Map.of("isolation.level", "read_uncommitted", "max.partition.fetch.bytes", 64 * 1024);

    private final NewCluster cluster;
    private final Plan plan;

    TieredReads(NewCluster cluster, Plan plan) {
        this.cluster = cluster;
        this.plan = plan;
    }

    /**
     * Reads the first and the last restored record of each partition that still has restored records, and returns the
     * number of such partitions.
     */
    int readEnds() {
        var starts = cluster.offsets(plan.tiered(), OffsetKind.START);
        List<Plan.Partition> partitions = plan.tiered().stream()
                .filter(partition ->
                        starts.apply(partition).offset() < partition.log().end())
                .toList();
        cluster.kafka().consume("serve the tiered records", READER, consumer -> {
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
        boolean areRead = cluster.await("reading " + partitions.get(0).name(), () -> {
            consumer.assign(waiting.keySet());
            consumer.poll(NewCluster.PAUSE);
            // Check the position rather than the records, because poll() does not return transaction markers.
            waiting.entrySet().removeIf(sought -> consumer.position(sought.getKey()) > sought.getValue());
            return waiting.isEmpty();
        });
        if (!areRead) {
            throw CommandException.kafka(
                    "the brokers did not return any tiered records of " + Formats.some(waiting.keySet())
                            + ". Look for the reason in their logs, check their access to the catalogue and the"
                            + " bucket, and run this again",
                    null);
        }
    }
}

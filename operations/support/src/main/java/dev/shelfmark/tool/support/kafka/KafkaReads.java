package dev.shelfmark.tool.support.kafka;

import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;

/** Implements {@link RecordReads} with Kafka's consumer, and with requests to single leaders. */
final class KafkaReads implements RecordReads {

    private final KafkaLeaders leaders;

    KafkaReads(KafkaLeaders leaders) {
        this.leaders = leaders;
    }

    @Override
    public void scanUntil(PartitionLog log, Predicate<DatedOffset> isFound, Runnable step) {
        // Aborted records are stored like any others, and retention may overtake the consumer.
        Map<String, Object> settings = Map.of("isolation.level", "read_uncommitted", "auto.offset.reset", "earliest");
        long start = Math.max(log.start(), log.localStart());
        leaders.kafka.consume(
                "read " + log.partition(),
                settings,
                consumer -> LogScan.read(
                        consumer, log.partition(), start, log.end(), LogScan.STALL, (records, position) -> {
                            step.run();
                            return records.stream()
                                    .noneMatch(record ->
                                            isFound.test(new DatedOffset(record.offset(), record.timestamp())));
                        }));
    }

    @Override
    public ReadProbe probe(TopicPartition partition, long sinceMs, Set<Integer> spared) {
        return new ReadProber(leaders).probe(partition, sinceMs, spared);
    }

    @Override
    public FetchProbe fetch(TopicIdPartition partition, long offset) {
        return FetchProbe.send(
                leaders.kafka.direct, leaders.replicas.leaderOf(partition.topicPartition()), partition, offset);
    }
}

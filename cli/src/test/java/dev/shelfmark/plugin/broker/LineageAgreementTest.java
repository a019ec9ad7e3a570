package dev.shelfmark.plugin.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.support.kafka.BrokerStandIn;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import dev.shelfmark.tool.support.kafka.LogHistory;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** The commands ask a leader for the epochs that the plugin reads from its disk, and both must judge every segment alike. */
final class LineageAgreementTest {

    @Test
    void theCommandsAndThePluginAgreeOnWhichSegmentsBelongToALog() throws IOException {
        try (BrokerStandIn broker = new BrokerStandIn();
                Brokers brokers =
                        new KafkaBrokers(new KafkaConnection(broker.address(), new Properties()), notice -> {})) {
            Map<TopicPartition, LogHistory> histories = LogHistory.putInto(broker, "orders", 2_000, false);
            Map<TopicPartition, LeaderLog> logs = LeaderLog.require(brokers, histories.keySet());

            histories.forEach((partition, history) -> {
                LeaderLog log = Objects.requireNonNull(logs.get(partition));
                Lineage lineage = new Lineage(history.leadersEpochs().entrySet().stream()
                        .map(epoch -> new EpochOffset(epoch.getKey(), epoch.getValue()))
                        .toList());
                TopicIdPartition id = new TopicIdPartition(Uuid.ONE_UUID, partition);
                // The plugin leaves it to its callers to pass over expired segments.
                List<SegmentRecord> retained = history.segments().stream()
                        .filter(segment -> segment.endOffset() >= history.start())
                        .toList();

                assertThat(retained.stream().filter(log::contains))
                        .as("%s", log)
                        .isEqualTo(retained.stream()
                                .filter(segment -> lineage.contains(KafkaMapping.segment(id, segment)))
                                .toList());
            });
        }
    }
}

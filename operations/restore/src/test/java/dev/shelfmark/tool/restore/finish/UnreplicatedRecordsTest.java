package dev.shelfmark.tool.restore.finish;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup.SavedRecord;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.kafka.BrokerStandIn;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.ReplicationWait;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code restore finish} does not read a topic while records of a killed run are above its high watermark. */
final class UnreplicatedRecordsTest {
    private static final long FIRST_PRODUCER_ID = 1_000;

    /** The stand-in's high watermark is this many records past the start. */
    private static final int REPLICATED = (int) (BrokerStandIn.END - BrokerStandIn.START);

    private final ProgressDisplay progress =
            new ProgressDisplay(new PrintWriter(new StringWriter()), false, System::nanoTime);

    @AutoClose
    private final BrokerStandIn broker = new BrokerStandIn();

    UnreplicatedRecordsTest() throws IOException {
        broker.leaders.put("_schemas", List.of(1));
    }

    private KafkaClients connectAfter(long producerId, int appended) {
        broker.support(ApiKeys.DESCRIBE_PRODUCERS, producers(producerId, appended));
        return new KafkaClients(new KafkaConnection(broker.address(), new Properties()), progress);
    }

    @Test
    void aRecordThatOnlyTheLeaderHasStopsTheRun() {
        try (KafkaClients kafka = connectAfter(FIRST_PRODUCER_ID, REPLICATED + 1)) {
            NewCluster cluster = new NewCluster(kafka, Duration.ZERO, progress, () -> false);

            assertThat(catchThrowable(() -> new SavedRecords(cluster, plan(), "").pending()))
                    .hasMessageContaining("have not reached its in-sync replicas");
        }
    }

    @ParameterizedTest
    @CsvSource({FIRST_PRODUCER_ID + "," + REPLICATED, "7, 7000"})
    void replicatedRecordsDoNotNorDoesTheSequenceOfTheLostClustersProducer(long producerId, int appended) {
        TopicPartition partition = new TopicPartition("_schemas", 0);
        try (KafkaClients kafka = connectAfter(producerId, appended)) {
            var ranges = new ReplicationWait(kafka, "_schemas", FIRST_PRODUCER_ID, () -> {})
                    .await(Map.of(partition, BrokerStandIn.START), Deadline.in(Duration.ZERO));

            assertThat(ranges.values()).map(LogRange::end).containsExactly(BrokerStandIn.END);
        }
    }

    @Test
    void theRecordsOfATopicThatIsDeletedMeanwhileDoNotCountAsReplicated() {
        try (KafkaClients kafka = connectAfter(FIRST_PRODUCER_ID, REPLICATED + 1)) {
            var wait = new ReplicationWait(kafka, "_schemas", FIRST_PRODUCER_ID, broker.leaders::clear);
            var firstOffsets = Map.of(new TopicPartition("_schemas", 0), BrokerStandIn.START);

            assertThat(catchThrowable(() -> wait.await(firstOffsets, Deadline.in(Duration.ZERO))))
                    .hasMessageContaining("the topic has been deleted");
        }
    }

    private static DescribeProducersResponseData producers(long producerId, int records) {
        var producer = new ProducerState().setProducerId(producerId).setLastSequence(records - 1);
        var partition = new PartitionResponse().setActiveProducers(List.of(producer));
        return new DescribeProducersResponseData()
                .setTopics(List.of(new TopicResponse().setName("_schemas").setPartitions(List.of(partition))));
    }

    private static Plan plan() {
        var log = new Plan.Log(BrokerStandIn.START, BrokerStandIn.START, new TreeMap<>(), 1_000, 0, 0, 0);
        var partition = new Plan.Partition("_schemas", "id", 0, List.of(1), log, -1);
        var record = new SavedRecord(0, -1, new byte[1], new byte[1], List.of());
        var topic = new Plan.Topic("_schemas", "id", Map.of(), Map.of(), Set.of(), List.of(partition), List.of(record));
        return new Plan(
                JsonFile.VERSION,
                "lost",
                "c",
                FIRST_PRODUCER_ID,
                List.of(topic),
                List.of(),
                List.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                Plan.UNKNOWN_PARTITIONS,
                0);
    }
}

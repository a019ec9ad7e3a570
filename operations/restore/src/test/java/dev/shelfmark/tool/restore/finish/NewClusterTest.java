package dev.shelfmark.tool.restore.finish;

import static dev.shelfmark.tool.support.kafka.BrokerStandIn.NO_LEADER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.kafka.BrokerStandIn;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A partition that loses its leader between two steps of {@code restore finish} makes no step flood the brokers. */
@Execution(ExecutionMode.CONCURRENT)
final class NewClusterTest {

    @AutoClose
    private final BrokerStandIn broker = new BrokerStandIn();

    NewClusterTest() throws IOException {
        broker.leaders.put("orders", List.of(NO_LEADER));
        broker.leaders.put("__consumer_offsets", List.of(NO_LEADER, NO_LEADER, NO_LEADER));
    }

    private static Plan plan() {
        var log = new Plan.Log(0, 200, new TreeMap<>(), 1_000, 2, 0, 4);
        var partition = new Plan.Partition("orders", "id", 0, List.of(1), log, -1);
        var topic = new Plan.Topic("orders", "id", Map.of(), Map.of(), Set.of(), List.of(partition), List.of());
        var groups = Map.of("readers", List.of(new SettingsBackup.Position("orders", 0, 17, 0, "")));
        return new Plan(
                JsonFile.VERSION,
                "lost",
                "c",
                0,
                List.of(topic),
                List.of(),
                List.of(),
                groups,
                Map.of(),
                Map.of(),
                Plan.UNKNOWN_PARTITIONS,
                0);
    }

    private void assertWaitsFor(String partition, Consumer<NewCluster> step) {
        Properties settings = new Properties();
        settings.setProperty("default.api.timeout.ms", "5000");
        ProgressDisplay progress = new ProgressDisplay(new PrintWriter(new StringWriter()), false, System::nanoTime);
        try (KafkaClients kafka = new KafkaClients(new KafkaConnection(broker.address(), settings), progress)) {
            NewCluster cluster = new NewCluster(kafka, Duration.ZERO, progress, () -> false);

            Throwable failure = catchThrowable(() -> step.accept(cluster));

            assertThat(broker.requests.size()).isLessThan(50);
            assertThat(failure).hasMessageEndingWith("there is no leader for " + partition);
        }
    }

    @Test
    void theCheckOfTheLogs() {
        assertWaitsFor("orders-0", cluster -> new RestoredLogs(cluster, plan()).requireRestored());
    }

    @Test
    void theSearchForOpenTransactions() {
        assertWaitsFor("orders-0", cluster -> new OpenTransactions(cluster, plan()).abortAll(line -> {}));
    }

    @Test
    void aGroupWaitsOnlyForThePartitionThatStoresIt() {
        assertWaitsFor("__consumer_offsets-1", cluster -> new GroupOffsets(cluster, plan()).commit());
    }
}

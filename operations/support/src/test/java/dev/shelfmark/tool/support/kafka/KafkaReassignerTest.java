package dev.shelfmark.tool.support.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.shelfmark.tool.support.failure.CommandException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class KafkaReassignerTest {

    private static Brokers connect(BrokerStandIn broker) {
        return new KafkaBrokers(new KafkaConnection(broker.address(), new Properties()), notice -> {});
    }

    @Test
    void theCordonsNeedNoPartitionsOfTheLogDirectories() throws IOException {
        try (BrokerStandIn broker = new BrokerStandIn();
                Brokers brokers = connect(broker)) {
            List<Boolean> asksForNone = new CopyOnWriteArrayList<>();
            broker.answerWith(ApiKeys.DESCRIBE_LOG_DIRS, request -> {
                var topics = ((DescribeLogDirsRequestData) request.data()).topics();
                asksForNone.add(topics != null && topics.isEmpty());
                return new DescribeLogDirsResponseData()
                        .setResults(List.of(
                                new DescribeLogDirsResult().setLogDir("/data").setIsCordoned(true),
                                new DescribeLogDirsResult()
                                        .setLogDir("/failed")
                                        .setErrorCode(Errors.KAFKA_STORAGE_ERROR.code())));
            });

            assertThat(brokers.replicas().reassigner().cordons()).isEqualTo(Map.of(1, true));
            assertThat(asksForNone).containsExactly(true);
        }
    }

    @Test
    void aLoginThatMayNotDescribeTheLogDirectoriesFails() throws IOException {
        try (BrokerStandIn broker = new BrokerStandIn();
                Brokers brokers = connect(broker)) {
            broker.answerWith(
                    ApiKeys.DESCRIBE_LOG_DIRS,
                    request ->
                            new DescribeLogDirsResponseData().setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code()));

            assertThatThrownBy(brokers.replicas().reassigner()::cordons)
                    .isInstanceOf(CommandException.class)
                    .hasCauseInstanceOf(AuthorizationException.class);
        }
    }

    /** Looking for a coordinator would create the topic of the offsets, or wait for its leader. */
    @Test
    void theNotesAreNotFetchedWithoutACoordinator() throws IOException {
        try (BrokerStandIn broker = new BrokerStandIn();
                Brokers brokers = connect(broker)) {
            AtomicInteger lookups = new AtomicInteger();
            broker.answerWith(ApiKeys.FIND_COORDINATOR, request -> {
                lookups.incrementAndGet();
                throw new AssertionError("asked for a coordinator");
            });
            assertThat(brokers.replicas().reassigner().notes()).isEmpty();

            broker.leaders.put(OffsetsTopic.NAME, List.of(BrokerStandIn.NO_LEADER));
            assertThatThrownBy(brokers.replicas().reassigner()::notes).hasMessageContaining("has no leader");
            assertThat(lookups).hasValue(0);
        }
    }

    @Test
    void aBrokerThatIsSlowToDescribeItsLogDirectoriesCountsAsRunning() throws IOException {
        try (BrokerStandIn broker = new BrokerStandIn()) {
            broker.answerWith(ApiKeys.DESCRIBE_LOG_DIRS, request -> {
                Uninterruptibles.sleepUninterruptibly(Duration.ofSeconds(6));
                return new DescribeLogDirsResponseData()
                        .setResults(List.of(new DescribeLogDirsResult().setLogDir("/data")));
            });

            try (Brokers brokers = connect(broker)) {
                assertThat(brokers.replicas().reassigner().cordons()).isEqualTo(Map.of(1, false));
            }
        }
    }
}

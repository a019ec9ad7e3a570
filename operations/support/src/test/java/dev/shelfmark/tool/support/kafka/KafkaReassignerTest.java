package dev.shelfmark.tool.support.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class KafkaReassignerTest {

    @Test
    void aBrokerThatIsSlowToDescribeItsLogDirectoriesCountsAsRunning() throws IOException {
        try (BrokerStandIn broker = new BrokerStandIn()) {
            broker.answerWith(ApiKeys.DESCRIBE_LOG_DIRS, request -> {
                Uninterruptibles.sleepUninterruptibly(Duration.ofSeconds(6));
                return new DescribeLogDirsResponseData()
                        .setResults(List.of(new DescribeLogDirsResult().setLogDir("/data")));
            });

            try (Brokers brokers =
                    new KafkaBrokers(new KafkaConnection(broker.address(), new Properties()), notice -> {})) {
                assertThat(brokers.replicas().reassigner().cordons()).isEqualTo(Map.of(1, false));
            }
        }
    }
}

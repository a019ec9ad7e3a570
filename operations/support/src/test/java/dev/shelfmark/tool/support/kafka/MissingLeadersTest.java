package dev.shelfmark.tool.support.kafka;

import static dev.shelfmark.tool.support.kafka.BrokerStandIn.FROZEN;
import static dev.shelfmark.tool.support.kafka.BrokerStandIn.NO_LEADER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** How the strict calls wait for leaders. Left to itself, Kafka's client would send thousands of requests a second. */
@Execution(ExecutionMode.CONCURRENT)
@Timeout(120)
final class MissingLeadersTest {

    private static final int FEW_REQUESTS = 50;
    private static final int LONG_MS = 600_000;
    private static final int SHORT_MS = 5_000;
    private static final TopicPartition FIRST = new TopicPartition("orders", 0);
    private static final TopicPartition SECOND = new TopicPartition("orders", 1);

    @AutoClose
    private final BrokerStandIn broker = new BrokerStandIn();

    private final List<String> notices = new ArrayList<>();

    MissingLeadersTest() throws IOException {
        broker.leaders.put("orders", List.of(1, NO_LEADER));
        broker.leaders.put(MetadataTopic.NAME, List.of(NO_LEADER));
    }

    private KafkaBrokers connect(int limitMs) {
        Properties settings = new Properties();
        settings.setProperty("default.api.timeout.ms", Integer.toString(limitMs));
        return new KafkaBrokers(new KafkaConnection(broker.address(), settings), notices::add);
    }

    /** A migration waits for a restart to end only if the failure is retriable. */
    private void assertFails(ThrowingCallable call, String cause) {
        CommandException failure = catchThrowableOfType(CommandException.class, call);

        assertThat(broker.requests.count(ApiKeys.METADATA)).isLessThan(FEW_REQUESTS);
        assertThat(failure).hasMessageContaining(cause).matches(CommandException::isRetriable);
        assertThat(failure.exitCode()).isEqualTo(ExitCode.KAFKA);
    }

    private void afterSomeLookups(Runnable change) {
        broker.onRequest = request -> {
            if (broker.requests.count(ApiKeys.METADATA) == 10) {
                change.run();
            }
        };
    }

    @Test
    void aPartitionWithoutALeaderFailsTheCallAfterFewRequests() {
        try (Brokers brokers = connect(SHORT_MS)) {
            assertFails(() -> brokers.logRanges(Set.of(FIRST, SECOND)), "there is no leader for orders-1");
        }
        assertThat(notices).containsExactly("waiting for the brokers at " + broker.address());
    }

    @Test
    void aDeletionOfRecordsWaitsInTheSameWay() {
        try (Brokers brokers = connect(SHORT_MS)) {
            assertFails(
                    () -> brokers.metadataTopic().deleteBefore(Map.of(0, 1L)),
                    "there is no leader for __remote_log_metadata-0");
        }
    }

    @Test
    void theCommandsDeadlineEndsTheWait() {
        try (Brokers brokers = connect(LONG_MS)) {
            brokers.clusterId();
            brokers.endBy(Deadline.in(Duration.ofMillis(SHORT_MS)));

            assertFails(brokers.metadataTopic()::describe, "there is no leader for __remote_log_metadata-0");
        }
    }

    @Test
    void onlyTheRequestedPartitionsNeedALeader() {
        try (Brokers brokers = connect(LONG_MS)) {
            assertThat(brokers.logRanges(Set.of(FIRST))).containsOnlyKeys(FIRST);
        }
    }

    @Test
    void aLeaderThatComesBackIsAsked() {
        afterSomeLookups(() -> broker.leaders.put("orders", List.of(1, 1)));

        try (Brokers brokers = connect(LONG_MS)) {
            assertThat(brokers.logRanges(Set.of(SECOND)))
                    .isEqualTo(Map.of(SECOND, new LogRange(BrokerStandIn.START, -1, BrokerStandIn.END)));
        }
    }

    @Test
    void aTopicThatIsDeletedMeanwhileIsLeftOut() {
        afterSomeLookups(() -> broker.leaders.remove("orders"));

        try (Brokers brokers = connect(LONG_MS)) {
            assertThat(brokers.logRanges(Set.of(FIRST, SECOND))).isEmpty();
        }
    }

    /** The leadership can move to a broker that the metadata does not list for our listener. */
    @Test
    void aLeaderThatLacksOurListenerIsNotTakenForADeletedTopic() {
        broker.leaders.put("orders", List.of(7));

        try (Brokers brokers = connect(SHORT_MS)) {
            assertFails(() -> brokers.logRanges(Set.of(FIRST)), "there is no leader for orders-0");
        }
    }

    @Test
    void aFrozenLeaderIsNamedAsOneThatDoesNotAnswer() {
        try (Brokers brokers = connect(SHORT_MS)) {
            // A client with a connection keeps using it, instead of trying the frozen broker for its lookups.
            brokers.logRanges(Set.of(FIRST));
            broker.leaders.put("orders", List.of(1, FROZEN));

            assertFails(
                    () -> brokers.logRanges(Set.of(SECOND)),
                    "cannot list the offsets of orders-1, because broker 2 does not answer");
        }
    }

    @Test
    void aLeaderThatOnlyWithholdsTheEndIsNamedAsSuch() {
        broker.withholdsEnds = true;

        try (Brokers brokers = connect(SHORT_MS)) {
            assertFails(() -> brokers.logRanges(Set.of(FIRST)), "broker 1 does not report where the log ends");
        }
    }
}

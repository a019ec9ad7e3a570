package dev.shelfmark.tool.support.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.shelfmark.tool.support.failure.CommandException;
import java.io.IOException;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** One broker's "unknown topic" is no proof of a deletion, because its metadata may be stale. */
@Timeout(120)
final class StaleMetadataTest {

    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final Uuid ID = new Uuid(1, "orders".hashCode());

    @AutoClose
    private final BrokerStandIn stale = new BrokerStandIn();

    @AutoClose
    private final BrokerStandIn other = new BrokerStandIn();

    StaleMetadataTest() throws IOException {}

    /** The admin client keeps using its connection to the stale broker, because it has opened that one first. */
    private KafkaBrokers connect(int limitMs) {
        Properties settings = new Properties();
        settings.setProperty("default.api.timeout.ms", Integer.toString(limitMs));
        KafkaBrokers brokers = new KafkaBrokers(new KafkaConnection(stale.address(), settings), notice -> {});
        brokers.clusterId();
        stale.listAlso(other);
        return brokers;
    }

    static Stream<Named<Function<Brokers, Boolean>>> lookups() {
        return Stream.of(
                Named.of(
                        "assignments",
                        brokers -> brokers.replicas()
                                .assignments(List.of("orders"))
                                .containsKey(ORDERS)),
                Named.of("offsets", brokers -> brokers.logRanges(Set.of(ORDERS)).containsKey(ORDERS)),
                Named.of(
                        "status",
                        brokers -> brokers.topicStatus(ID, "orders").presence() == TopicStatus.Presence.PRESENT));
    }

    @ParameterizedTest
    @MethodSource("lookups")
    void aTopicThatAnotherBrokerKnowsIsAskedForAgain(Function<Brokers, Boolean> isFound) {
        other.leaders.put("orders", List.of(1));
        other.onRequest = request -> stale.leaders.putAll(other.leaders);

        try (Brokers brokers = connect(60_000)) {
            assertThat(isFound.apply(brokers)).isTrue();
        }
    }

    @ParameterizedTest
    @MethodSource("lookups")
    void aTopicThatNoBrokerKnowsHasBeenDeleted(Function<Brokers, Boolean> isFound) {
        try (Brokers brokers = connect(60_000)) {
            assertThat(isFound.apply(brokers)).isFalse();
        }
    }

    @Test
    void aLastingDisagreementIsAnErrorThatMayBeRetried() {
        other.leaders.put("orders", List.of(1));

        try (Brokers brokers = connect(5_000)) {
            assertThat(catchThrowableOfType(
                            CommandException.class, () -> brokers.replicas().assignments(List.of("orders"))))
                    .hasMessageContaining("cannot tell whether orders still exists")
                    .matches(CommandException::isRetriable);
        }
    }

    @Test
    void aBrokerThatHasJustStoppedDoesNotPreventTheAnswer() throws IOException {
        try (Brokers brokers = connect(60_000)) {
            other.close();

            assertThat(brokers.metadataTopic().exists()).isFalse();
        }
    }

    @Test
    void aTopicWhoseNameAnotherOneHasTakenIsGone() {
        stale.leaders.put("orders", List.of(1));
        other.leaders.put("orders", List.of(1));

        try (Brokers brokers = connect(60_000)) {
            assertThat(brokers.topicStatus(new Uuid(7, 7), "orders").presence()).isEqualTo(TopicStatus.Presence.GONE);
        }
    }
}

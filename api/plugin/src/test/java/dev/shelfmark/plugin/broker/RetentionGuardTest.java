package dev.shelfmark.plugin.broker;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.retry.Ticker;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RetentionGuardTest {

    private static final TopicIdPartition PARTITION = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");
    private static final Map<Integer, Long> TIERED = Map.of(0, 9L, 1, 19L);

    @ParameterizedTest
    @ValueSource(strings = {"3.9.2", "4.0.2", "4.3.1", "7.9.0-ccs", "8.0.0-ce", "unknown", ""})
    void retentionWaitsForTheHighestOffsetAfterEachElection(String version) {
        RetentionGuard retention = new RetentionGuard(version, Ticker.SYSTEM);
        for (int term = 0; term < 2; term++) {
            retention.onBecomeLeader(Set.of(PARTITION));
            assertThatThrownBy(() -> retention.check(PARTITION, () -> TIERED)).isInstanceOf(RetriableException.class);

            retention.onHighestOffsetKnown(PARTITION);
            retention.onBecomeLeader(Set.of(PARTITION));
            assertThatCode(() -> retention.check(PARTITION, () -> TIERED)).doesNotThrowAnyException();

            retention.onResignation(Set.of(PARTITION));
            retention.onHighestOffsetKnown(PARTITION);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"4.4.0", "4.5.0-SNAPSHOT", "4.10.1", "5.0.0"})
    void retentionDoesNotWaitOnUnaffectedKafkaVersions(String version) {
        RetentionGuard retention = new RetentionGuard(version, Ticker.SYSTEM);
        retention.onBecomeLeader(Set.of(PARTITION));
        assertThatCode(() -> retention.check(PARTITION, () -> TIERED)).doesNotThrowAnyException();
    }

    @Test
    void aFormerFollowerThatIsBehindWaitsForALimitedTime() {
        AtomicLong now = new AtomicLong();
        RetentionGuard retention = new RetentionGuard("4.4.0", now::get);
        retention.onFollowerPoll(PARTITION, 19);
        retention.onBecomeLeader(Set.of(PARTITION));
        assertThatCode(() -> retention.check(PARTITION, () -> TIERED)).doesNotThrowAnyException();

        retention.onFollowerPoll(PARTITION, 9);
        assertThatThrownBy(() -> retention.check(PARTITION, () -> TIERED)).isInstanceOf(RetriableException.class);

        now.addAndGet(Duration.ofMinutes(11).toNanos());
        assertThatCode(() -> retention.check(PARTITION, () -> TIERED)).doesNotThrowAnyException();
    }
}

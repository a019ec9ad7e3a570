package dev.shelfmark.plugin;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.retry.Ticker;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RetentionGuardTest {

    private static final TopicIdPartition PARTITION = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");

    @ParameterizedTest
    @ValueSource(strings = {"3.9.2", "4.0.2", "4.3.1"})
    void waitsForTheHighestOffsetInEachTermOfALeader(String version) {
        RetentionGuard retention = new RetentionGuard(version, Ticker.SYSTEM);
        for (int term = 0; term < 2; term++) {
            retention.onBecomeLeader(Set.of(PARTITION));
            assertThatThrownBy(() -> retention.check(PARTITION)).isInstanceOf(RetriableException.class);

            retention.onHighestOffsetKnown(PARTITION);
            retention.onBecomeLeader(Set.of(PARTITION));
            assertThatCode(() -> retention.check(PARTITION)).doesNotThrowAnyException();

            retention.onResignation(Set.of(PARTITION));
            retention.onHighestOffsetKnown(PARTITION);
        }
    }

    @Test
    void doesNotWaitWhereKafkaCountsRight() {
        RetentionGuard retention = new RetentionGuard("4.4.0", Ticker.SYSTEM);
        retention.onBecomeLeader(Set.of(PARTITION));
        assertThatCode(() -> retention.check(PARTITION)).doesNotThrowAnyException();
    }
}

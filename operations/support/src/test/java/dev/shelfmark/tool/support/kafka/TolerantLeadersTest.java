package dev.shelfmark.tool.support.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class TolerantLeadersTest {

    @ParameterizedTest
    @EnumSource(names = {"START", "END"})
    void partitionsThatFallSilentTogetherShareOneWait(OffsetKind missing) {
        MemoryBrokers brokers = new MemoryBrokers("c", 1);
        TolerantLeaders leaders = new TolerantLeaders(brokers);
        Set<TopicPartition> partitions = IntStream.range(0, 20)
                .mapToObj(number -> new TopicPartition("orders", number))
                .collect(Collectors.toSet());
        leaders.ranges(partitions);

        partitions.forEach(partition -> brokers.unanswered.put(partition, missing));
        partitions.forEach(partition -> leaders.ranges(Set.of(partition)));

        assertThat(partitions).allMatch(leaders::isUnanswered);
        // One for the partition that was asked first, and one for all the others.
        assertThat(brokers.timeouts).isEqualTo(2);
    }
}

package dev.shelfmark.tool.support.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which partition of {@code __consumer_offsets} stores a group. */
final class OffsetsTopicTest {

    /** The hashes of these names are positive, negative, and the one whose absolute value is no {@code int}. */
    @ParameterizedTest
    @CsvSource({"orders-service, 17", "billing, 9", "polygenelubricants, 0"})
    void aGroupIsWhereKafkaPutsIt(String group, int partition) {
        List<TopicPartition> partitions = IntStream.range(0, 50)
                .mapToObj(number -> new TopicPartition(OffsetsTopic.NAME, number))
                .toList();

        assertThat(new OffsetsTopic(false, partitions, Set.copyOf(partitions)).partitionOf(group))
                .containsExactly(new TopicPartition(OffsetsTopic.NAME, partition));
    }
}

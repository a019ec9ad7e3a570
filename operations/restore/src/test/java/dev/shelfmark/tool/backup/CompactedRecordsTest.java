package dev.shelfmark.tool.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What a backup keeps of a compacted topic. */
class CompactedRecordsTest {
    private final CompactedRecords records = new CompactedRecords("_schemas");

    private void add(int partition, String key, @Nullable String value) {
        records.add(record(partition, key, value));
    }

    private static ConsumerRecord<byte[], byte[]> record(int partition, String key, @Nullable String value) {
        byte[] bytes = value == null ? null : value.getBytes(UTF_8);
        return new ConsumerRecord<>("_schemas", partition, 0, key.getBytes(UTF_8), bytes);
    }

    @Test
    void theLastValueOfEachKeyStaysInItsPlaceInTheLog() {
        add(0, "a", "replaced");
        add(0, "b", "first");
        add(0, "c", "deleted");
        add(0, "a", "second");
        add(0, "c", null);
        add(1, "b", "third");

        assertThat(records.toList())
                .map(saved -> new String(saved.value(), UTF_8))
                .containsExactly("first", "second", "third");
    }

    @Test
    void onlyRetainedRecordsCountTowardsTheLimit() {
        String large = "x".repeat(10_000_000);
        add(0, "a", large);
        add(0, "a", large);

        assertThatThrownBy(() -> add(0, "b", large)).hasMessageContaining("_schemas has more than 16");
    }
}

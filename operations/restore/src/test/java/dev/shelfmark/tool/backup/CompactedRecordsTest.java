package dev.shelfmark.tool.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Longs;
import dev.shelfmark.tool.restore.files.SettingsBackup.SavedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What a backup keeps of a compacted topic. */
class CompactedRecordsTest {
    private static final String LARGE = "x".repeat(10_000_000);

    private final List<ConsumerRecord<byte[], byte[]>> log = new ArrayList<>();
    private long end;

    private void add(int partition, String key, @Nullable String value) {
        byte[] bytes = value == null ? null : value.getBytes(UTF_8);
        log.add(new ConsumerRecord<>("_schemas", partition, end++, key.getBytes(UTF_8), bytes));
    }

    private static List<String> values(List<SavedRecord> records) {
        return records.stream().map(saved -> new String(saved.value(), UTF_8)).toList();
    }

    @Test
    void theLastValueOfEachKeyStaysInItsPlaceInTheLog() {
        add(0, "a", "replaced");
        add(0, "b", "first");
        add(0, "c", "deleted");
        add(0, "a", "second");
        add(0, "c", null);
        add(1, "b", "third");

        assertThat(values(CompactedRecords.read(log::forEach))).containsExactly("first", "second", "third");
    }

    @Test
    void onlySavedRecordsCountTowardsTheLimit() {
        List.of("a", "b", "c").forEach(key -> add(0, key, LARGE));
        add(0, "a", null);
        add(0, "b", "small");
        assertThat(CompactedRecords.read(log::forEach)).hasSize(2);

        add(0, "a", LARGE);

        assertThatThrownBy(() -> CompactedRecords.read(log::forEach)).hasMessageContaining("more than 16");
    }

    @Test
    void changesBetweenTheTwoReadingsLoseNoKey() {
        add(0, "a", "compacted away");
        add(0, "b", "first");
        add(0, "c", "deleted");

        List<SavedRecord> saved = CompactedRecords.read(action -> {
            log.forEach(action);
            log.remove(0);
            add(0, "a", "second");
            add(0, "c", null);
            add(0, "d", "third");
        });

        assertThat(values(saved)).containsExactly("first", "second", "third");
    }

    @Test
    void anEndlessTopicIsNotReadToItsEnd() {
        assertThatThrownBy(() -> CompactedRecords.read(action -> LongStream.range(0, Long.MAX_VALUE)
                        .forEach(offset -> action.accept(
                                new ConsumerRecord<>("_schemas", 0, offset, Longs.toByteArray(offset), new byte[0])))))
                .hasMessageContaining("more than 1,000,000 keys");
    }
}

package dev.shelfmark.tool.restore.finish;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.tool.restore.files.SettingsBackup.SavedRecord;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Instant;
import java.util.List;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Which saved records {@code restore finish} still writes, and which it refuses. */
final class SavedRecordsTest {
    private final TopicContents contents = new TopicContents(List.of(saved("a", 0), saved("b", 0), saved("c", 0)));

    private static SavedRecord saved(String key, long timestampMs) {
        return new SavedRecord(0, timestampMs, key.getBytes(UTF_8), "saved".getBytes(UTF_8), List.of());
    }

    private void holds(int partition, String key, @Nullable String value) {
        byte[] bytes = value == null ? null : value.getBytes(UTF_8);
        contents.add(new ConsumerRecord<>("_schemas", partition, 0, key.getBytes(UTF_8), bytes));
    }

    private List<String> missing() {
        return contents.missing().stream()
                .map(saved -> new String(saved.key(), UTF_8))
                .toList();
    }

    @Test
    void aRunWritesOnlyWhatAnEarlierOneHasLeft() {
        holds(0, "noop", null);
        holds(0, "a", "saved");

        assertThat(missing()).containsExactly("b", "c");
        assertThat(contents.foreign()).isZero();
    }

    @Test
    void aClientsRecordsAreCountedAndUndoTheSavedOnes() {
        holds(0, "a", "saved");
        holds(0, "b", "saved");
        holds(0, "a", "other");
        holds(0, "b", null);
        holds(1, "c", "saved");

        assertThat(missing()).containsExactly("a", "b", "c");
        assertThat(contents.foreign()).isEqualTo(3);
    }

    private static void check(String timestampType, long timestampMs) {
        Config config = new Config(List.of(
                new ConfigEntry("message.timestamp.type", timestampType),
                new ConfigEntry("message.timestamp.before.max.ms", "100"),
                new ConfigEntry("message.timestamp.after.max.ms", "10")));
        var pending = new SavedRecords.Pending(new TopicInfo("_schemas", config), List.of(saved("a", timestampMs)), 0);
        SavedRecords.requireAcceptedTimes(pending, Instant.ofEpochMilli(1_000), "");
    }

    @Test
    void theLimitThatRejectsATimestampIsNamed() {
        assertThatThrownBy(() -> check("CreateTime", 899)).hasMessageContaining("before.max.ms=100");
        assertThatThrownBy(() -> check("CreateTime", 1_011)).hasMessageContaining("after.max.ms=10");
        assertThatCode(() -> {
                    check("CreateTime", 900);
                    check("CreateTime", 1_010);
                    check("CreateTime", -1);
                    check("LogAppendTime", 1);
                })
                .doesNotThrowAnyException();
    }
}

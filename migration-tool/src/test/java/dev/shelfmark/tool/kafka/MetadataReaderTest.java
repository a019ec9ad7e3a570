package dev.shelfmark.tool.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class MetadataReaderTest {

    private static final Duration STALL = Duration.ofMillis(50);

    private long position;
    private int empty;

    /** Sends one record a poll, and every second time nothing. */
    private final MetadataReader reader = new MetadataReader() {
        private boolean nothing;

        @Override
        public void seek(int partition, long offset) {
            position = offset;
        }

        @Override
        public List<MetadataRecord> poll(Duration wait) {
            nothing = !nothing;
            if (nothing || position == 3) {
                empty++;
                pause(Duration.ofMillis(5));
                return List.of();
            }
            return List.of(new MetadataRecord(0, position++, 0, null));
        }

        @Override
        public long position() {
            return position;
        }

        @Override
        public void close() {}
    };

    private static void pause(Duration time) {
        LockSupport.parkNanos(time.toNanos());
    }

    @Test
    void theTimeThatTheTakerNeedsIsNotTheBrokers() {
        List<Long> offsets = new ArrayList<>();
        reader.read(0, 0, 3, STALL, (records, now) -> {
            records.forEach(record -> offsets.add(record.offset()));
            pause(STALL.multipliedBy(2));
        });
        assertThat(offsets).containsExactly(0L, 1L, 2L);
    }

    @Test
    void brokersThatSendNothingAreGivenUp() {
        assertThatThrownBy(() -> reader.read(0, 0, 4, STALL, (records, now) -> {}))
                .isInstanceOf(ToolFailure.class)
                .hasMessageContaining("has records from offset 3 on");
        assertThat(empty).isGreaterThan(3);
    }
}

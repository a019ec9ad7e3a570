package dev.shelfmark.tool.support.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class MetadataReaderTest {

    private static final Duration STALL = Duration.ofMillis(500);

    private final MemoryBrokers brokers = new MemoryBrokers("cluster", 1);
    private int empty;

    /** The brokers have three records. They send one a poll, and every second time nothing. */
    MetadataReaderTest() {
        for (int i = 0; i < 3; i++) {
            brokers.write(0, null);
        }
        brokers.stall = STALL;
        brokers.onPoll = () -> {
            brokers.recordsPerPoll = brokers.recordsPerPoll == 0 ? 1 : 0;
            if (brokers.recordsPerPoll == 0) {
                empty++;
                pause(Duration.ofMillis(5));
            }
        };
    }

    private static void pause(Duration time) {
        LockSupport.parkNanos(time.toNanos());
    }

    @Test
    void slowCallerDoesNotCountAsSilentBrokers() {
        List<Long> offsets = new ArrayList<>();
        brokers.metadataTopic().reader().read(0, 0, 3, (records, now) -> {
            records.forEach(record -> offsets.add(record.offset()));
            pause(STALL.multipliedBy(2));
        });
        assertThat(offsets).containsExactly(0L, 1L, 2L);
    }

    @Test
    void silentBrokersTimeOut() {
        assertThatThrownBy(() -> brokers.metadataTopic().reader().read(0, 0, 4, (records, now) -> {}))
                .isInstanceOf(CommandException.class)
                .hasMessageContaining("still has records to read at offset 3.");
        assertThat(empty).isGreaterThan(3);
    }
}
